%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Lints the RabbitMQ driver's Erlang scripts and embeds them in a Python file, because Ansible packs only Python files.
%%
%% Usage: escript scripts/embed-erlang.escript [--check] [DRIVER_DIRECTORY]
%% With --check it writes nothing, and fails if the Python file is out of date.
%%
%% A broker evaluates a script with erl_eval and loads no module. So each function that main/1 needs becomes a fun,
%%
%%     name(X) -> other(X).    becomes    F@name = fun (X) -> F@other(X) end,
%%
%% and the script ends with F@main(Script@inputs). The tokens are copied, so every OTP release gives the same output.
-module(embed_erlang).
-export([main/1]).
-mode(compile).

-define(WIDTH, 120).
-define(LINT, [warn_unused_import, warn_export_vars, warn_shadow_vars, warn_obsolete_guard]).

main(["--check" | Arguments]) -> run(fun check/2, Arguments);
main(Arguments) -> run(fun(Path, Text) -> ok = file:write_file(Path, Text) end, Arguments).

run(Action, []) ->
    run(Action, [filename:dirname(escript:script_name()) ++ "/../plugins/module_utils/_drivers/rabbitmq"]);
run(Action, [Directory]) ->
    Shared = [read(Path) || Path <- filelib:wildcard(Directory ++ "/scripts/shared/*.erl")],
    Scripts = [read(Path) || Path <- filelib:wildcard(Directory ++ "/scripts/*.erl")],
    [check_imports(Module, Shared) || Module <- Shared ++ Scripts],
    Action(Directory ++ "/generated_scripts.py", unicode:characters_to_binary(python(Scripts, Shared))).

check(Path, Text) ->
    file:read_file(Path) =:= {ok, Text}
        orelse fail("~ts is out of date. Run: escript scripts/embed-erlang.escript", [Path]).

fail(Format, Arguments) ->
    io:format(standard_error, Format ++ "~n", Arguments),
    halt(1).

%% --- Reading and linting ---

read(Path) ->
    {ok, Forms} = epp:parse_file(Path, []),
    require_clean(Path, erl_lint:module(Forms, Path, ?LINT)),
    {ok, Source} = file:read_file(Path),
    {ok, Tokens, _} = erl_scan:string(unicode:characters_to_list(Source), 1, [text, return_white_spaces]),
    [fail("~ts: the variable ~ts has an @, which is reserved for generated names", [Path, Name])
     || {var, _, Name} <- Tokens, lists:member($@, atom_to_list(Name))],
    #{path => Path,
      name => list_to_atom(filename:basename(Path, ".erl")),
      exports => [Function || {attribute, _, export, Functions} <- Forms, Function <- Functions],
      imports => [{Module, Function} || {attribute, _, import, {Module, Functions}} <- Forms, Function <- Functions],
      functions => functions(Tokens)}.

%% Warnings count as errors.
require_clean(_, {ok, []}) -> ok;
require_clean(Path, {ok, Warnings}) -> require_clean(Path, {error, [], Warnings});
require_clean(Path, {error, Errors, Warnings}) ->
    fail("~ts", [lists:join("\n", [io_lib:format("~ts:~w: ~ts", [Path, Location, Module:format_error(Problem)])
                                   || {_, Problems} <- Errors ++ Warnings, {Location, Module, Problem} <- Problems])]).

%% Return {Name, Tokens} for each function, and drop the attributes.
functions(Tokens) ->
    case lists:splitwith(fun(Token) -> element(1, Token) =/= dot end, lists:dropwhile(fun is_space/1, Tokens)) of
        {[], []} -> [];
        {[{atom, _, Name} | _] = Function, [_ | Rest]} -> [{Name, Function} | functions(Rest)];
        {_, [_ | Rest]} -> functions(Rest)
    end.

is_space(Token) ->
    element(1, Token) =:= white_space.

%% erl_lint sees one file at a time, and so accepts any import.
check_imports(#{path := Path, imports := Imports}, Shared) ->
    Exported = [{Module, Function} || #{name := Module, exports := Exports} <- Shared, Function <- Exports],
    [fail("~ts: shared/~ts.erl does not export ~ts/~w", [Path, Module, Name, Arity])
     || {Module, {Name, Arity}} <- Imports -- Exported].

%% --- Linking ---

%% Return {Name, Words} for main/1 and for each function that it needs, callees first.
link_script(#{path := Path, functions := Own}, SharedFunctions) ->
    Functions = Own ++ SharedFunctions,
    Names = [Name || {Name, _} <- Functions],
    [fail("~ts: two functions here or in shared/ are named ~ts", [Path, Name]) || Name <- Names -- lists:usort(Names)],
    Translated = maps:from_list([{Name, translate(Tokens, Names)} || {Name, Tokens} <- Functions]),
    Linked = [{Name, binding(Name, maps:get(Name, Translated))} || Name <- callees_first(main, Translated, [], [])],
    lint_expression(Path, lists:append([Words || {_, Words} <- Linked]) ++ [entry_point()]),
    Linked.

entry_point() ->
    "F@main(Script@inputs)".

%% Return the text of each token, `space` for white space, and {function, Name} for each use of a function in Names.
translate([{':', _}, {atom, _, _} = Remote | Rest], Names) ->
    [":", erl_scan:text(Remote) | translate(Rest, Names)];
translate([{atom, _, Name} = Token | [{'(', _} | _] = Rest], Names) ->
    case lists:member(Name, Names) of
        true -> [{function, Name} | translate(Rest, Names)];
        false -> [erl_scan:text(Token) | translate(Rest, Names)]
    end;
translate([{'fun', _}, {white_space, _, _}, {atom, _, Name}, {'/', _}, {integer, _, _} | Rest], Names) ->
    [{function, Name} | translate(Rest, Names)];
translate([{white_space, _, _} | Rest], Names) ->
    [space | translate(Rest, Names)];
translate([Token | Rest], Names) ->
    [erl_scan:text(Token) | translate(Rest, Names)];
translate([], _) ->
    [].

callees_first(Name, Translated, Callers, Done) ->
    case lists:member(Name, Callers ++ Done) of
        true ->
            Done;
        false ->
            Visit = fun(Callee, Visited) -> callees_first(Callee, Translated, [Name | Callers], Visited) end,
            lists:foldl(Visit, Done, [Callee || {function, Callee} <- maps:get(Name, Translated, [])]) ++ [Name]
    end.

%% Only a recursive function becomes a named fun, which is slower to evaluate.
binding(Name, [{function, Name} | AfterName] = Named) ->
    Anonymous = without_clause_names(AfterName),
    Clauses = case lists:member({function, Name}, Anonymous) of true -> Named; false -> Anonymous end,
    words([{function, Name}, space, "=", space, "fun", space] ++ Clauses ++ [space, "end,"], "").

without_clause_names([";", space, {function, _} | Rest]) -> [";", space | without_clause_names(Rest)];
without_clause_names([";", space, space | Rest]) -> without_clause_names([";", space | Rest]);
without_clause_names([Part | Rest]) -> [Part | without_clause_names(Rest)];
without_clause_names([]) -> [].

words([], Word) -> [Word];
words([space | Rest], "") -> words(Rest, "");
words([space | Rest], Word) -> [Word | words(Rest, "")];
words([{function, Name} | Rest], Word) -> words(Rest, Word ++ "F@" ++ atom_to_list(Name));
words([Text | Rest], Word) -> words(Rest, Word ++ Text).

%% Refuse what a module allows and the generated expression does not: macros, records and mutual recursion.
lint_expression(Path, Words) ->
    {ok, Tokens, _} = erl_scan:string(lists:flatten([lists:join(" ", Words), "."])),
    Result = case erl_parse:parse_exprs(Tokens) of
        {ok, Expressions} -> erl_lint:exprs(Expressions, [{'Script@inputs', #{}}]);
        {error, Error} -> {error, [{Path, [Error]}], []}
    end,
    %% The files have passed with warnings as errors, so only errors matter here.
    element(1, Result) =:= ok orelse require_clean(Path ++ " (as one expression)", Result).

%% --- Writing ---

python(Scripts, Shared) ->
    SharedFunctions = lists:append([Functions || #{functions := Functions} <- Shared]),
    IsShared = fun({Name, _}) -> lists:keymember(Name, 1, SharedFunctions) end,
    Linked = [{Name, lists:partition(IsShared, link_script(Script, SharedFunctions))}
              || #{name := Name} = Script <- Scripts],
    Used = lists:usort([Function || {_, {Functions, _}} <- Linked, Function <- Functions]),
    [fail("No script uses the shared function ~ts", [Name])
     || {Name, _} <- SharedFunctions, not lists:keymember(Name, 1, Used)],
    [header(),
     "_SHARED = r\"\"\"\n", lists:join("\n", [wrap(Words) || {_, Words} <- Used]), "\"\"\"\n",
     "_FUNCTIONS = {text.split()[0]: text for text in _SHARED.split(\"\\n\\n\")}\n\n\n",
     "def _link(text: str) -> str:\n",
     "    shared, own = text.split(\"\\n\\n\")\n",
     "    return \"\".join(_FUNCTIONS[name] for name in shared.split()) + own\n\n",
     [constant(Name, Needed, Own) || {Name, {Needed, Own}} <- Linked]].

constant(Name, Needed, Own) ->
    ["\n", string:uppercase(atom_to_list(Name)), " = _link(r\"\"\"\n",
     [wrap([Variable || {_, [Variable | _]} <- Needed]) || Needed =/= []], "\n",
     wrap(lists:append([Words || {_, Words} <- Own]) ++ [entry_point()]), "\"\"\")\n"].

wrap([Line, Word | Rest]) when length(Line) + length(Word) < ?WIDTH -> wrap([Line ++ " " ++ Word | Rest]);
wrap([Line | Rest]) -> [Line, "\n" | wrap(Rest)];
wrap([]) -> [].

header() ->
    %% REUSE-IgnoreStart
    "# Copyright (c) 2026, the selfheal.cluster maintainers\n"
    "# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or "
    "https://www.gnu.org/licenses/gpl-3.0.txt)\n"
    "# SPDX-License-Identifier: GPL-3.0-or-later\n"
    %% REUSE-IgnoreEnd
    "\"\"\"GENERATED from scripts/*.erl. DO NOT EDIT. To update, run: escript scripts/embed-erlang.escript\"\"\"\n\n".
