# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kinds of fault: a selection of cosmic-ray's operators, and the operators that it lacks."""

from collections.abc import Iterator

from cosmic_ray.operators.operator import Operator
from cosmic_ray.plugins import get_operator
from parso.tree import Leaf, NodeOrLeaf

# Each comparison is negated, and its boundary is moved.
_COMPARISONS = "Eq_NotEq NotEq_Eq Is_IsNot IsNot_Is Lt_LtE Lt_GtE LtE_Lt LtE_Gt Gt_GtE Gt_LtE GtE_Gt GtE_Lt"
_CORE = (
    *(f"ReplaceComparisonOperator_{change}" for change in _COMPARISONS.split()),
    "NumberReplacer",
    "ReplaceAndWithOr",
    "ReplaceBinaryOperator_Add_Sub",
    "ReplaceBinaryOperator_Sub_Add",
    "ReplaceBreakWithContinue",
    "ReplaceContinueWithBreak",
    "ReplaceFalseWithTrue",
    "ReplaceOrWithAnd",
    "ReplaceTrueWithFalse",
    "ReplaceUnaryOperator_Delete_Not",
)


class _Replace(Operator):
    """An operator that replaces a node with each of some texts."""

    def texts(self, node: NodeOrLeaf) -> tuple[str, ...]:
        raise NotImplementedError

    def mutation_positions(self, node: NodeOrLeaf) -> Iterator[tuple]:
        for _text in self.texts(node):
            yield node.start_pos, node.end_pos

    def mutate(self, node: NodeOrLeaf, index: int) -> Leaf:
        return Leaf(self.texts(node)[index], node.start_pos, node.get_first_leaf().prefix)

    @classmethod
    def examples(cls) -> tuple:
        return ()


class FixCondition(_Replace):
    """Makes the condition of an ``if`` or the guard of a ``case`` always true, and always false."""

    def texts(self, node: NodeOrLeaf) -> tuple[str, ...]:
        if node == "...":  # a case without a guard; see parsing.py
            return ()
        return ("True", "False") if node.get_previous_sibling() in ("if", "elif") else ()


class IgnoreOperand(_Replace):
    """Takes one operand of ``and`` or ``or`` out of the decision."""

    def texts(self, node: NodeOrLeaf) -> tuple[str, ...]:
        if node in ("and", "or"):
            return ()
        return {"and_test": ("True",), "or_test": ("False",)}.get(node.parent.type, ())


class FixResult(_Replace):
    """Makes a predicate return a constant, and a function with an optional result return None."""

    def texts(self, node: NodeOrLeaf) -> tuple[str, ...]:
        if node.get_previous_sibling() != "return" or node in ("True", "False", "None"):
            return ()
        annotation = node.search_ancestor("funcdef").annotation
        result = annotation.get_code().strip() if annotation else ""
        return ("True", "False") if result == "bool" else ("None",) if result.endswith("| None") else ()


class SwapOpposites(_Replace):
    """Swaps ``in`` with ``not in``, ``any`` with ``all``, and ``min`` with ``max``."""

    _OPPOSITES = {"any": "all", "all": "any", "min": "max", "max": "min"}

    def texts(self, node: NodeOrLeaf) -> tuple[str, ...]:
        if node.parent.type == "comparison":
            return {"in": ("not in",), "not in": ("in",)}.get(node.get_code(include_prefix=False), ())
        if node.type == "name" and node.value in self._OPPOSITES and node.get_next_leaf() == "(":
            return (self._OPPOSITES[node.value],)
        return ()


OPERATORS = (
    *(get_operator(f"core/{name}")() for name in _CORE),
    FixCondition(),
    IgnoreOperand(),
    FixResult(),
    SwapOpposites(),
)
