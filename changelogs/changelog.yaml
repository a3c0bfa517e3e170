---
ancestor: null
releases:
  1.0.0:
    changes:
      breaking_changes:
        - A run fails if a member has not started 30 seconds after the hook ``on_awaiting_start``.
          The option ``start_timeout`` changes that time; with ``0`` the run neither
          waits nor fails.
        - A schedule now uses your project's ``ansible.cfg`` in place of the host's
          ``/etc/ansible/ansible.cfg``. Copy any SSH settings that your hooks need.
        - A schedule that was installed again fails if its state is unusable, as after
          a token has expired. To keep such runs green, set ``schedule_fail_on_state``
          to false.
        - Galera - TLS needs PyMySQL 1.2 or later.
        - If the driver ``erlang`` fenced a RabbitMQ or Mnesia member, restart that
          member to restore its cookie.
        - If you copied a GitHub URL for this collection from the installation guide
          or the example decision environment, replace it with the URL that you cloned.
          That repository does not belong to this project.
        - 'If you copied the example program ``mongodb.py``, replace ``argv`` with
          ``driver_config.program: mongodb``, or copy it again. Older copies could
          add a former member that rolled back acknowledged writes.'
        - If you create the Kubernetes Secret yourself and use ``schedule_kubernetes_sources_in_secret``,
          check whether the pod's volume lists new keys.
        - Install the example alert rules again, so that long deploys and scaling
          to zero fire no alert.
        - Kubernetes - a pod now keeps its default state in its own namespace. If
          an overlay moves the pod, and you gave it access to the old namespace, set
          ``memory`` in each topology to keep that state.
        - Kubernetes - before you turn on ``schedule_kubernetes_pod_monitor``, delete
          a PodMonitor with the schedule's name that you created by hand.
        - Kubernetes - the role ``schedule`` keeps the state in ConfigMaps unless
          ``schedule_memory_claim`` is set, so the account that installs it needs
          permission to update them.
        - RabbitMQ - a stop that would delete transient messages needs ``transient:*``
          in ``policy.accept_loss``. Removing a dead member that has retained MQTT
          messages needs ``plugin:mqtt/retained`` there.
        - Redis Cluster - a primary is not drained if fewer than three would remain.
          To allow that, set ``driver_config.min_primaries``.
        - Redis Cluster - the documented ACL rule has ``+scan`` in place of ``+del``.
          Accounts with the former rule keep working, but list the keys of a crowded
          slot all at once.
        - Some clusters that were reported as ``whole`` are now ``not_whole`` or ``partitioned``,
          and will begin to alert. Examples are a cluster that refuses writes, and
          one whose weights or tags make it weaker than its size suggests. Run ``status``
          before you upgrade the schedule.
      major_changes:
        - Monitoring - results with stable codes, events for Event-Driven Ansible
          and Kubernetes, Prometheus metrics with example alerts, a status page, and
          exit codes for Nagios.
        - Playbooks - ``status`` and ``check`` show the cluster's health and its causes,
          ``converge`` heals the cluster, and ``rolling`` restarts its members without
          losing the quorum or data.
        - Safeguards - a removal needs a delay, a confirmation and a budget. A step
          that did harm is not repeated, and an old copy of your project does not
          undo the changes of a newer one.
        - Sources - Kubernetes, DNS, Ansible inventories, a static list, a command
          of yours, and libcluster's other strategies.
        - Systems - the collection keeps the members of Erlang, Elixir, RabbitMQ,
          etcd, Redis, Valkey, ejabberd and MongoDB clusters in step with the source.
          It checks and restarts Patroni and MariaDB Galera clusters. With the driver
          ``external``, a program of yours adds another system.
        - Unattended runs - the role ``schedule`` installs a periodic run in systemd,
          cron, Kubernetes or AWX, or a loop that joins a new node at once. All controllers
          can share one state, in a directory or in Kubernetes.
      release_summary: The first release, with a stable interface. It reads which
        nodes belong in a cluster, adds the missing ones and removes the dead ones.
        A failed or doubtful discovery never removes a member, and no step is taken
        that the cluster cannot recover from. The porting guide below is only for
        those who ran an untagged commit. For the order of the steps, see "Upgrading"
        on the manual's page "Installing".
      security_fixes:
        - Untagged commits could show a Vault value that a message quoted, such as
          an argument that a ``command`` source repeats on standard error, in the
          live log, a pod's probes and its Events. With ansible-core 2.22, it is now
          masked. If that could have happened to you, change the secret.
        - With AWX and an untagged commit, deleting the state's Secret and running
          the role ``schedule`` made the old token valid again. If you replaced a
          leaked token that way, replace it again. The role now also replaces the
          service account.
    fragments:
      - 1.0.0.yml
    modules:
      - description: Check the program of the driver external against a running cluster
        name: external_check
        namespace: ''
      - description: Wait until a cluster member may stop, and later until it is back
        name: maintenance
        namespace: ''
      - description: Connect missing nodes to a cluster and prune members that no
          longer belong
        name: membership
        namespace: ''
      - description: Show the actual and desired members of a cluster, and the changes
          it needs
        name: membership_info
        namespace: ''
      - description: Pause all changes to a cluster for a given time
        name: membership_pause
        namespace: ''
      - description: Discover the nodes that should be in a cluster
        name: nodes_info
        namespace: ''
      - description: Write the state of clusters as an HTML page and as Prometheus
          metrics
        name: report_files
        namespace: ''
      - description: Copy a topology's state from a directory into the Kubernetes
          API
        name: state_copy
        namespace: ''
    objects:
      role:
        - description: Converge one topology
          name: converge
          namespace: null
        - description: Write a status page and Prometheus metrics for all topologies
            of a play
          name: report
          namespace: null
        - description: Converge topologies periodically
          name: schedule
          namespace: null
    plugins:
      callback:
        - description: Print only the topology table, warnings and failures
          name: summary
          namespace: null
      filter:
        - description: Make Ctrl\-C stop the active runs and let the play finish
          name: interruptible
          namespace: null
        - description: Plan the connects and prunes that would reconcile a cluster
          name: membership_plan
          namespace: null
        - description: Convert a duration to seconds
          name: seconds
          namespace: null
      inventory:
        - description: Topologies and their discovered nodes
          name: nodes
          namespace: null
      lookup:
        - description: Discover the nodes that should be in a cluster
          name: nodes
          namespace: null
    release_date: '2026-12-30'
  1.1.0:
    changes:
      breaking_changes:
        - A list of names in ``config.query`` or ``config.service`` is an error. Use
          ``extra_sources``.
        - An Erlang node that reconnects after its removal stays. Stop it, or set
          ``policy.fence``.
        - 'An explicit ``prune_live: true`` disconnects an unlisted node that runs
          Horde, which can lose the state of processes. By default, that node now
          stays (``reconnects``). Delete the setting unless you need it.'
        - An older commit, as in a retried CI job, no longer removes the members that
          later commits added. To go back on purpose, pass ``converge_make_current=true``
          or ``schedule_make_current=true``.
        - In AWX, the alert job also notifies you of a schedule that is turned off.
        - No etcd member is added on another host while a member's peer URL is on
          ``localhost``.
        - Other RabbitMQ members get the replicas of a removed dead member, also without
          ``driver_config.grow``.
        - RabbitMQ, Patroni and MongoDB clusters can report fewer tolerated failures.
        - The condition ``Available`` of a loop's Deployment is always true. Wait
          with ``kubectl rollout status``, and alert on the number of available replicas.
        - The result key ``events`` also has failures, and changes that no run has
          made.
        - Two servers with one member ID are ``partitioned``. So is a Galera node
          that was bootstrapped again after a crash.
        - '``prune_unauthoritative: true`` lets a schedule remove a member that none
          of its lists has had, such as a node that your own role has joined. By default,
          that member now stays (``never_listed``). Delete the setting unless you
          need it.'
      bugfixes:
        - converge and schedule - an older commit, as in a retried CI job, no longer
          removes the members that later commits added. To go back on purpose, add
          ``converge_make_current=true`` or ``schedule_make_current=true``.
        - erlang driver - a handover links an old side in which a member has restarted
          and reconnected since the last run.
        - erlang driver - a handshake that a node gave up after 7 seconds is no longer
          reported as a rejected cookie.
        - etcd and external drivers - advice that can discard data says what is lost,
          and asks for a backup first.
        - etcd and external drivers - report different servers with one member ID
          as ``partitioned``, and not as one server that is listed twice. Debian's
          etcd package causes this, because it starts etcd before it is configured.
        - etcd driver - add no member on another host while a member's peer URL is
          on ``localhost``, and print the command that corrects the URL.
        - external driver - report a Galera node that was bootstrapped again after
          a crash as ``partitioned``, and a Patroni standby cluster that is listed
          with its source as a separate cluster.
        - external driver - the number of tolerated failures was too high for Patroni
          in quorum mode, and for MongoDB with members of priority 0 or a default
          write concern above the majority.
        - kubernetes strategy - ``port_name`` works with ``lookup=pods``. It made
          every such discovery partial.
        - kubernetes strategy - a list fails if it still has pages left after six
          times ``config.timeout``.
        - membership - ``policy.handover_for`` no longer links two clusters that share
          a state, such as staging and production, and runs no longer report the other
          cluster's nodes as former members.
        - membership - a failed link between Erlang nodes is traced to a TLS certificate
          that does not name its node's host.
        - membership - a list of names in ``config.query`` or ``config.service`` is
          now an error, instead of one DNS query.
        - membership - a partial discovery that lists a member restarts the delay
          before that member's removal.
        - membership - a run no longer fails if a late source lists only stopped members
          of an Erlang cluster that still runs.
        - membership - a running RabbitMQ member that the source has dropped is queried
          at its last address if its name does not resolve.
        - membership - a schedule whose node list is written in its copy of the project
          no longer removes a member that it has seen running and that no list has
          had, such as a node that your own role has joined. Such members now stay,
          with the reason ``never_listed``. Set ``policy.prune_unauthoritative`` to
          ``true`` to remove them as before.
        - membership - advice that discards data of RabbitMQ, ejabberd or Mnesia says
          what is lost, and to make a copy first.
        - membership - an Erlang node is refused (``no_path``) if it cannot reach
          a member that only the other members reach.
        - membership - an Erlang node with all its links gets 30 seconds to synchronise
          before it has to rejoin.
        - membership - an unlisted node that runs Horde now stays, with the reason
          ``reconnects``, because a forced leave can cost the state of processes on
          all members. Set ``policy.prune_live`` to ``true`` to disconnect it anyway.
        - membership - git decides which committed node list is newer. A fresh CI
          checkout, or a colleague who has pulled, is no longer reported as behind
          after a return to an earlier list.
        - membership - if a Redis replica and its primary differ after a restart at
          new addresses, the message counts the keys of both sides, advises a copy
          first, and gives a command for each choice. It no longer leads with a takeover.
        - membership - the failures that a RabbitMQ cluster tolerates (``table.tolerance``)
          now depend on the replicas of its quorum queues, streams and mirrored queues,
          and on ``pause_if_all_down``. The number can be lower than before.
        - membership - the messages for a node name or a state file that is too large
          name the limit.
        - membership - the refusal to remove a listed member names the way to drain
          a pod before a scale-down.
        - membership - the warning ``schedule_behind`` names the nodes that the outdated
          schedule may remove.
        - membership - with the strategy ``dns``, a ClusterIP Service that does not
          answer is no longer blamed on a firewall.
        - membership module - with ``include_not_ready``, a loop gives an unready
          Erlang node a minute to boot before it reports ``connect_failed`` and ``verdict_changed``.
          The verdict and the metrics are unchanged.
        - nodes inventory plugin - a template in a source that used a variable of
          ``vars_from`` no longer breaks ``ansible_version``, which made the playbooks
          fail unless ``discover`` was false.
        - playbooks, roles and plugins - with an ansible-core before 2.19, stop with
          a message that says how to get a newer one.
        - redis_cluster - after a restart of all nodes from append-only files at new
          addresses, a primary is no longer trusted because it has more keys than
          its replica. It may have lost deletions, so the run prints both choices.
        - redis_cluster - each printed command that discards a node's keys comes with
          the advice to copy them first.
        - redis_cluster driver - creating a cluster no longer crashes if the members
          still list the old ID of a reset node.
        - redis_cluster driver - keys could be lost if slots were moved within seconds
          after the sender's configuration epoch had risen, as in a new cluster.
        - schedule role - a loop with its state in ConfigMaps leaves a lost node after
          15 seconds instead of five minutes, and its rollout no longer waits for
          the pod of that node. The Deployment's condition ``Available`` is now always
          true, so wait with ``kubectl rollout status``, and alert on the number of
          available replicas.
        - schedule role - a loop's pod is not ready before its loop runs, even if
          Ansible needs over a minute to start.
        - schedule role - an AWX list that repeats a page now fails.
        - schedule role - in AWX, a project with ``vault_password_file`` in its ``ansible.cfg``
          no longer gets another inventory source with each run of the role. The next
          run removes the duplicates.
        - schedule role - in AWX, alert jobs no longer get the machine, network and
          Kubernetes credentials of ``schedule_awx_credentials``. The next run of
          the role detaches them.
        - schedule role - in AWX, the role checks the user's rights, and the listed
          credentials and notification templates, before it changes anything. It tells
          an organization admin how to install the schedule, and no longer blames
          the Galaxy credential for other errors.
        - schedule role - with ``schedule_kubernetes_wide_roles``, the pod always
          mounts the Secret named after the schedule.
        - status page - the figure "may stop" counts only members.
      minor_changes:
        - check, status and the status page - report scheduled runs that fail or are
          blocked (``schedule_failing``), and a schedule that has stopped (``schedule_overdue``).
          The exit code of ``check`` changes only with ``check_schedule=true``.
        - converge - the new hook ``on_event`` gets every join, departure and failure,
          in order and at least once. A loop runs it at once. The playbook ``test_event``
          and the variable ``schedule_test_event`` send a test event through it.
        - converge - warn if a topology that is in no cluster file has the nodes of
          a paused topology (``paused_elsewhere``).
        - docs - a new page gives a startup probe, for Erlang nodes and Elixir releases,
          that keeps a new pod unready until it has joined. The Kubernetes tutorial
          now uses this probe, the small image and a loop with two replicas.
        - external driver - a program's reply may have the optional fields ``cluster_name``
          and ``max_failures``.
        - membership - ``events`` also has the changes that no run has made, and the
          start and end of a failure, as ``member_joined``, ``member_left``, ``member_failed``,
          ``member_recovered``, ``run_failed`` and ``run_recovered``.
        - membership - a loop prints each finding when it appears, and warns of the
          hooks that run only at its end.
        - membership - a run names the nodes that it links for ``policy.handover_for``,
          in the finding ``old_side_linked``.
        - membership - a running node that reconnects to a mesh after its removal
          now stays, with the reason ``reconnects``. Runs disconnect it again only
          if it restarts, if ``remove`` names it, or if you turn on ``policy.fence``.
          Upgrade all controllers that share a state, because an older release deletes
          the record of such nodes.
        - membership - add the option ``extra_sources``, with which several sources
          of any strategies form one mesh. A source with ``config.allow_empty`` may
          list no nodes. The cluster file, the role, the lookup and the event source
          take both.
        - membership - after a dead RabbitMQ member is removed, other members get
          the replicas of quorum queues and streams that it held, also without ``driver_config.grow``.
          The printed command no longer turns ``grow`` on, which added replicas to
          queues that had few on purpose.
        - membership - an Erlang loop prints the event ``note`` if a DNS cache hides
          new nodes for more than 5 seconds.
        - membership - if two Erlang members lack a link, the younger one now leaves
          and rejoins.
        - membership - new Erlang nodes join while a linked member is silent, instead
          of waiting for ``net_ticktime``.
        - membership module - a loop reports at once that it waits for the lock. If
          the holder of a lock in Kubernetes has not renewed it for 15 seconds, the
          loop connects Erlang nodes without it.
        - nodes inventory - with ``pod_hosts``, tasks run inside the listed pods,
          in the cluster that listed them. With ``topology_hosts=false``, a file has
          no hosts on the controller, and can list the pods of all namespaces.
        - schedule - an installation makes its node list current if the list omits
          no running member. Otherwise it names those members, and ``schedule_make_current=true``
          confirms their removal. That is also needed if a new checkout without a
          commit omits a running member.
        - schedule role - ``schedule_kubernetes_replicas`` runs a loop in several
          pods, with a PodDisruptionBudget.
        - schedule role - add ``schedule_awx_instance_group``, which selects where
          AWX runs the jobs.
        - schedule role - in AWX, the alert job notifies once if no scheduled job
          has run for four intervals and at least 15 minutes, even if the schedule
          was turned off, and once when jobs run again. This needs only the new image.
        - status - show the collection's version, and the schedule's if that differs
          (``memory.schedule_version``).
        - status - the output ends with the last changes and failures, and says whether
          a schedule or a person caused them. ``membership_info`` returns them as
          ``history``.
      release_summary: A hook for every event, several sources for one mesh, and schedules
        that report their own failures. To upgrade, follow "Upgrading" on the manual's
        page "Installing".
    fragments:
      - applications.yml
      - awx-shared.yml
      - awx-sources.yml
      - broker-advice.yml
      - events.yml
      - extra-sources.yml
      - handover.yml
      - late.yml
      - late.yml
      - pod-hosts.yml
      - redis-restarts.yml
      - release.yml
      - replicas.yml
      - safe-advice.yml
      - schedule-copies.yml
      - separate-clusters.yml
      - wait-for-join.yml
    release_date: '2027-01-01'
  1.1.1:
    changes:
      breaking_changes:
        - Earlier releases installed your own files from the checkout, such as a Vault
          password. If you kept secrets there, move them out and change them. Delete
          the old images and tarballs.
      bugfixes:
        - all plugins - the printed command that installs a missing Python library
          now also works if uv installed Ansible.
        - rabbitmq driver - removing a member could stop an idle stream if another
          of its replicas could not start. The removal now waits until most of the
          other replicas run.
        - rabbitmq driver - with ``grow``, replacing a replica on a forgotten node
          could stop a stream or one of its replicas for good. The driver now removes
          the old replica once, and adds a replica only while the stream's others
          run.
      security_fixes:
        - installation - installing or building from a checkout also copied your own
          files from its top directory, such as a Vault password. A system-wide installation
          made them readable by all users, and images included them. If you kept secrets
          anywhere in the checkout, move them out before you upgrade. Then change
          them, and delete the old images and tarballs.
    fragments:
      - install.yml
      - streams.yml
    release_date: '2027-01-01'
  1.1.2:
    changes:
      bugfixes:
        - rabbitmq driver - on RabbitMQ 3.10, rejoining a member that lost its disk
          could stop a quorum queue with two replicas for good. The driver now has
          the leader fill the empty replica, instead of replacing it. ``converge``
          also repairs a queue that has stopped in this way, or because the addition
          of its second replica timed out. Such a queue no longer counts as healthy.
        - rabbitmq driver - with Khepri, an idle quorum queue with two replicas kept
          an empty replica after a member that lost its disk rejoined by itself.
        - redis_cluster driver - on Redis 8, maintenance of a primary with several
          replicas could time out, because one of them kept following the former primary.
          The hand-over now points that replica at the new primary.
    fragments:
      - two-replicas.yml
    release_date: '2027-01-02'
  1.2.0:
    changes:
      breaking_changes:
        - A CouchDB cluster is not ``whole`` while its member list differs from the
          source, and nodes in that list stay connected. To manage only the links,
          set ``driver_config.mesh_only``.
        - A loop's hook now runs delegated tasks on their hosts. With ansible-core
          2.21 or newer, such tasks of ``on_event`` could run on the controller. Check
          what they have changed there.
        - A run by hand whose ``on_event`` differs from the schedule's leaves the
          waiting events to the schedule.
        - If an inventory plugin's expression uses a Vault value that the run cannot
          decrypt, no member is removed. A schedule's trial fails if a hook uses such
          a value. Give the run that password.
        - Jobs that never removed a member may begin to. With the strategy ``inventory``,
          a Vault password file in ``ansible.cfg`` that the job lacks, as in AWX,
          no longer makes the discovery partial. Before you upgrade, check that the
          inventory lists every member.
        - The role ``schedule`` warns of each unknown or unused ``schedule_`` variable.
          List your own in ``topology_own_variables``.
        - '``on_event`` also gets ``trouble_began``, ``trouble_ended`` and ``rejoined``.
          If you copied the chat hook, copy its new ``when`` line after you have upgraded
          the schedule.'
      bugfixes:
        - converge - ``converge_event.host`` is never a topology's own host, whose
          tasks run on the controller.
        - converge - a loop with a DNS source no longer waits for its interval if
          a node got some links before it was listed, while a member is silent.
        - converge - a member of etcd, RabbitMQ or Redis that returns at another address
          leaves and joins in the events.
        - converge - a new first source keeps the topology's state directory and its
          pause, also after a check with that source alone.
        - converge - a run by hand with another hook ``on_event`` leaves the waiting
          events to the schedule.
        - converge - if a change of the sources selects another state, runs warn of
          a pause that they do not obey.
        - converge - in a loop, the hook ``on_event`` now gets the inventory host
          and the SSH settings of a host that was added shortly after another event.
        - converge - nodes that restart between two runs leave and join one at a time,
          so the events empty no load balancer.
        - converge - on a busy controller, a loop's hook gets the current ``members``,
          and no longer starts again for each event.
        - converge - running members get no ``member_left`` while their source fails
          and the other nodes have lost their links.
        - converge - the error for a hook's undefined variable names the variable
          and the remedy, also with ``no_log``.
        - converge - the event ``left`` of an Erlang node has the address that the
          source last gave.
        - converge - the new side of a blue/green deploy gets ``member_joined`` at
          once, even if it has fewer nodes.
        - erlang driver - a CouchDB cluster is not ``whole`` while its member list
          differs from the source. To check only the links, set ``driver_config.mesh_only``.
        - erlang driver - a node that is still in CouchDB's member list is not disconnected.
        - rabbitmq driver - after an interrupted rejoin, a run no longer deletes the
          replicas that a person has added with ``rabbitmq-queues grow``.
        - schedule - in AWX, a new inventory source gets the replacement for a missing
          Vault password file at once if another source has it. The messages about
          an encrypted or missing inventory name a remedy that works with hooks.
        - schedule - the summary of a systemd schedule with the hook ``on_event``
          no longer says "Nobody is notified".
        - schedule - the trial fails if a hook names a Vault value that the schedule
          cannot decrypt.
        - status - a removal that only awaits the confirming query of ``converge``
          is no longer printed as refused, also in a schedule's trial. Results still
          have the reason ``unconfirmed``.
        - strategy inventory - a Vault password file or script that ``ansible.cfg``
          names and that does not work where the run takes place, as in AWX, no longer
          makes the discovery partial. Such jobs never removed a member. They now
          remove the members that the inventory does not list.
        - strategy inventory - a run without any Vault password removes no member
          if a plugin's expression uses an encrypted value. Give the run that password.
        - strategy inventory - the discovery is partial if none of the run's Vault
          passwords decrypts a value that a plugin's ``groups``, ``keyed_groups``
          or ``compose`` uses. Ansible hides that failure, so a listed member could
          be removed.
      minor_changes:
        - converge - a run with the hook ``on_event`` warns if its state ends with
          the job.
        - converge - events for ``on_event`` have the members' ``addresses``, and
          their text gives the cause of a departure or a verdict. The manual has a
          hook that keeps HAProxy up to date.
        - converge - the new events ``trouble_began`` and ``trouble_ended`` report
          a problem that has lasted for about three minutes, with its nodes, cause
          and remedy. The example chat hook now posts these, removals and holds, so
          deploys post nothing. To get that, copy its ``when`` line into your hook
          after you have upgraded the schedule.
        - docs - explain how to go back to an older release, rotate a cookie, use
          ``pod_hosts`` in AWX, and pass SSH's host key check with hosts from SRV
          records.
        - erlang driver - a loop tests a failed path about every 5 seconds, so a mesh
          is linked soon after a partition ends.
        - erlang driver - a new node opens its links to all members at once, so Horde
          loses registered names in far fewer joins.
        - erlang driver - the event ``rejoined`` and the warning ``node_rejoined``
          name a node that had to leave and rejoin, and the cause.
        - erlang driver - the option ``driver_config.other_applications`` names the
          applications that share the source's DNS name.
        - schedule - warn about each ``schedule_`` variable that is unknown, such
          as ``schedule_replicas``, or that the chosen backend or mode does not use.
          To keep such a variable without a warning, list it in ``topology_own_variables``.
        - status - a deploy takes one line of the recent changes, and the result key
          ``history`` has up to 300 events.
      release_summary: A project behaves the same by hand, in a loop and in AWX, and
        hooks get events for lasting trouble. If a hook in a loop delegates tasks,
        read the security fix.
      security_fixes:
        - converge - in a loop and in a schedule's test event, with ansible-core 2.21
          or newer, a task of the hook ``on_event`` with ``delegate_to`` ran on the
          controller unless its host set ``ansible_connection``. It now runs on that
          host. If you have such a hook, check what its tasks have changed on the
          controller.
    fragments:
      - events.yml
      - hook-connection.yml
      - joins.yml
      - one-project.yml
      - replicas.yml
      - schedule-messages.yml
      - summary.yml
    release_date: '2027-01-02'
  1.3.0:
    changes:
      breaking_changes:
        - A checkout no longer removes members by switching to an older branch, or
          by resetting a commit that you have run. To go back on purpose, pass ``converge_make_current=true``.
        - Erlang - a new node also stays out if it cannot reach a member outside ``policy.scope``.
          Its join would have cut that member off.
        - If you delegate the role ``converge``, a loop runs the hook ``on_event``
          only when it ends. Use a play on ``localhost``.
        - RabbitMQ - before a running member leaves, other members get its replicas,
          also without ``driver_config.grow``. That takes disk space, and the removal
          can need several runs.
        - RabbitMQ - runs repair a quorum queue that has lost half of its replicas
          only if it had two. On an untested release series, they warn, and make fewer
          repairs.
        - Redis - ``rolling`` can end with further failovers, which spread the primaries
          over the machines again.
        - Redis - after a restart from append-only files at new addresses, runs reconnect
          a primary that has more keys than its replica. Since 1.1.0, you had to choose
          a side. To keep the replica's data, copy it first.
        - While the state file cannot be read, runs remove no member, and add none
          to a cluster such as etcd (``no_memory``).
        - etcd - if a run is killed or times out as it adds a learner, later runs
          keep that learner. Start it, or put its ID in ``driver_config.lost``.
        - etcd - if the members' URLs have IP addresses, a node that is listed by
          host name is registered by its address too. Its certificate must cover that
          address.
      bugfixes:
        - all playbooks - a shortened message no longer ends inside a command, which
          could then name another node.
        - converge - a member that was added again no longer inherits the expired
          removal delay of its name.
        - converge - a person's removal of an unlisted voter is no longer reported
          as harm from a run's step.
        - converge - a test event has no ``members`` while former members still run,
          so it does not empty a load balancer.
        - converge - the warning about a damaged state file says that a pause or a
          maintenance must be set again.
        - converge - with the state in a directory, a run obeys a pause that was set
          while the run was reading the cluster.
        - ejabberd, exec - a member that a person adds again after an interrupted
          removal gets the whole delay of ``policy.absent_for``.
        - erlang driver - a run does not undo a harmful connect if the topology has
          just been paused, or if the run has lost its lock.
        - erlang driver - runs wait as long as a large mesh gains links. They could
          make nodes leave and rejoin while it formed.
        - etcd driver - a node that the source lists by host name is registered by
          its address if the members are. With certificates for addresses only, it
          was never promoted.
        - etcd driver - add no node while another server, such as ``etcd grpc-proxy``,
          answers on its client port.
        - etcd driver - after a killed run, an unstarted learner that a person has
          added is no longer removed. A promotion that a person made first no longer
          fails the step.
        - membership - a mistaken node list that changed nothing no longer leaves
          the schedule behind.
        - membership - a run from an older git branch no longer removes a member that
          a newer list has added, even if the branch has newer commits or uncommitted
          edits.
        - membership - an Erlang node that cannot reach a member outside the scope
          stays out, instead of cutting it off.
        - membership - an Erlang node that returns under its name after a lost host
          keeps its new links.
        - membership - with ansible-core 2.22, the strategy ``inventory`` notices
          a value that it cannot decrypt even if an encrypted file has a value such
          as ``vault``. The discovery counted as complete.
        - rabbitmq driver - an unlisted, empty replica is reported with the command
          that deletes it, and no longer deleted. An operator's ``add_member`` begins
          with such a replica.
        - 'redis_cluster - messages no longer advise ``redis-cli --cluster fix`` where
          it can lose keys or does nothing: for a divided slot, for unowned slots
          that have keys, and for a member that has keys but no slots.'
        - redis_cluster - runs wait before a failover to a node that has just been
          elected. Redis 7 promoted such a node only for a moment, and lost its writes.
        - redis_cluster driver - after a killed run, slots that a person has taken
          back or given to another primary stay with that owner.
        - redis_cluster driver - after a restart from append-only files at new addresses,
          a primary that has more keys than its replica is reconnected, with a warning.
        - redis_cluster driver - the advice for an open slot moves its keys before
          ``redis-cli --cluster fix``, which deleted the sender's keys on Redis 8.8.
        - rolling - Redis shards return to their former primaries if the failovers
          have left the cluster with fewer tolerated failures.
        - status page - the figure "may stop" now reads "any one of 3", because the
          members may not stop at once.
      minor_changes:
        - converge - while the state file cannot be read, runs remove no member, and
          add none to a cluster that stores a member list (reason ``no_memory``).
          The file may hold a pause. This also applies to a state directory that only
          another user may read.
        - docs - add a porting guide, and mark the options that came after 1.0.0.
          The table of server versions names the release that passed the tests.
        - erlang driver - several new nodes that run Horde join up to a second apart,
          so that Horde loses fewer registered names.
        - rabbitmq driver - a quorum queue that has lost half of its replicas is repaired
          only if it had two. For a larger queue, follow "A queue has no quorum" in
          the manual.
        - rabbitmq driver - before a running member leaves, other members get its
          replicas of quorum queues and streams, also without ``driver_config.grow``.
          The removal can take several runs.
        - rabbitmq driver - on an untested release series, runs warn (``untested_version``),
          only report faults inside a queue's Raft group, and refuse a step for which
          the release lacks a function (``other_version``).
        - redis_cluster driver - warn if a terminating pod has the only copy of its
          slots.
        - rolling - warn if the cluster tolerates fewer failures after the run than
          before it. The module ``maintenance`` has the option ``before`` for this.
      release_summary: Runs respect what a person has done to a cluster, and restarts
        and replacements keep its fault tolerance or warn. Before you upgrade, read
        the manual's page "Porting guide".
      security_fixes:
        - converge - a loop's hook gets the ``group_vars`` and ``host_vars`` beside
          your playbook, and does not ignore a delegation of the role. Its tasks could
          run on the wrong machine.
        - converge - with ansible-core 2.22, a hook's error no longer shows a Vault
          value that has several lines.
    fragments:
      - checks.yml
      - copies.yml
      - harm.yml
      - mesh.yml
      - rel.yml
    release_date: '2027-01-03'
  1.3.1:
    changes:
      breaking_changes:
        - Erlang - while a new node opens its links, the driver suspends Horde's listener
          on that node.
        - In a checkout that git refuses (``safe.directory``), a return to an earlier
          node list needs a confirmation.
        - RabbitMQ - with ``driver_config.grow``, a drained member gets new replicas
          only once you revive it.
        - Redis - a failover to a node that was elected recently waits for up to four
          times ``cluster-node-timeout``, which is a minute with Redis's defaults.
      bugfixes:
        - converge - an inventory submodule that was not updated after ``git pull``
          no longer removes a newer member.
        - converge - in a checkout that git refuses because another user owns it,
          a retried old job or an older branch no longer removes a newer member.
        - erlang driver - Horde no longer loses registered names when the links of
          a new node arrive some milliseconds apart. The driver suspends Horde's ``NodeListener``
          on that node until the last link is up, for at most 5 seconds. Several new
          nodes no longer join a second apart.
        - rabbitmq driver - a broker whose replicas no member can take stays until
          the other replicas have caught up.
        - rabbitmq driver - a dead broker's replica is also replaced if another broker
          hands on its replicas meanwhile.
        - rabbitmq driver - a drained broker can leave. Its stopped replicas counted
          as needed for a quorum.
        - rabbitmq driver - a removal no longer blocks the step that restores another
          member's lost replica.
        - rabbitmq driver - a replica that a drain has stopped is no longer taken
          for lost and replaced.
        - rabbitmq driver - with Mnesia, a new node gets the replicas of an unlisted
          member that runs with an empty disk. Its quorum queues kept one replica
          less, and its streams needed a repair by hand.
        - rabbitmq driver - with ``grow``, a drained broker gets its new replicas
          only once it is revived.
        - redis_cluster driver - ``status`` says that keys are unreadable if only
          the receiver has a migration open.
        - redis_cluster driver - a cut-off replica is no longer reconnected to a primary
          with an append-only file if the keys in each slot could not be counted.
          That could overwrite keys which only the replica had.
        - redis_cluster driver - a member that is cut off from an emptied replica
          no longer hides it by a stale link.
        - redis_cluster driver - a node that may have been elected recently takes
          over only after four times ``cluster-node-timeout``. An earlier failover
          blocked the primary's writes, and timed out.
        - redis_cluster driver - a replica that has restarted empty no longer gives
          ``whole`` while a member cannot reach it. The run reports the replica, and
          replaces its old entry once most members have reached it.
        - redis_cluster driver - after an interrupted slot migration and a failover
          of its sender, the receiver no longer stays down with hidden keys.
        - redis_cluster driver - the warning about primaries on one host no longer
          advises a failover to a replica of a newer release.
        - rolling playbook - Redis shards are also handed back if only the tolerance
          of a zone's failure is lost. If an open slot or other work prevents the
          hand-back, the warning says to wait for that first.
        - rolling playbook - the run also warns of the cluster's risks at its end.
          A resumed run could leave half of the Redis primaries on one host without
          saying so. That warning now names a replica that should take over.
        - schedule role - a schedule that was installed with uncommitted edits no
          longer removes a member that a later run by hand has added back.
        - schedule role - the trial warns if you have paused a topology and the schedule
          will not see that pause.
      release_summary: Joins keep Horde's registered names, and interrupted or overlapping
        work on RabbitMQ and Redis keeps its replicas and keys.
    fragments:
      - copies.yml
      - horde.yml
      - messages.yml
      - rabbitmq.yml
      - redis.yml
      - summary.yml
      - wiped.yml
    release_date: '2027-01-04'
  1.4.0:
    changes:
      breaking_changes:
        - 'A ``maintenance`` task that runs on each server fails if the play lets
          them stop together, as the strategy ``free`` does. Add ``delegate_to: localhost``.'
        - After ``on_event`` has failed, some events pass the failed one. If you copied
          the HAProxy hook, let it skip trouble as the example now does, or the chat's
          task in that file waits for the balancer.
        - Erlang, RabbitMQ and ejabberd - runs connect as remsh-selfheal-N. If you
          have set ``node_name``, let it begin with ``remsh``. In the startup probe,
          replace ``-R`` with ``-h remsh``.
        - If a topology has the name of a group, the tasks of a play for that name
          fail. They used to run on the controller instead of on the group's hosts.
          Rename the group, or the topology, which then starts with a new state.
        - If you have moved a project to AWX, uninstall its old loop, and set ``schedule_awx_notify``.
        - In a ``maintenance`` task that names a topology, ``policy`` changes only
          the keys that it has.
        - MongoDB - a new member is stored under its host name if the members have
          host names. A pod that is stored under its IP address among them makes the
          verdict ``not_whole``; run the command that ``status`` prints.
        - 'On the host of one topology, a task with ``topology: OTHER`` works on that
          other topology.'
        - The ``text`` of a trouble event no longer has the event's type. Use the
          key ``event``. In such an event, ``missed`` is always 0, and ``nodes`` is
          empty if most nodes keep restarting.
        - '``ansible-inventory --list`` shows a topology''s ``ansible_connection``
          as a template, which yields ``local``.'
      bugfixes:
        - A Python inventory script or command that fails is reported with its exception,
          not with the start of its traceback. The suggested ``ansible-inventory``
          command has paths that work in your project, not those of the schedule's
          copy.
        - AWX - the guide no longer imports the inventory for a chat hook, because
          one fully encrypted file in an imported inventory stops all jobs. If you
          followed the earlier steps, set ``schedule_awx_notify``, and uninstall the
          loop that AWX has replaced. That loop undoes AWX's removals.
        - Erlang - Horde on a new node also waits for the links to members that are
          shutting down.
        - Erlang - a node that comes up during a round opens all its links at once,
          like any other node. It used to get a single link, which made Horde lose
          registered names.
        - Erlang, RabbitMQ and ejabberd - runs connect as ``remsh-selfheal-N@127.0.0.1``.
          Under the earlier names, the hash rings of Cachex and libring gave the run
          a share of the application's keys, and requests for those keys failed.
        - Quick deploys cause at most one trouble for an application, instead of one
          for each node.
        - The message about a removed node that has come back names an older schedule
          as a likely cause.
        - The trouble of a member that has stopped begins with that fact, and has
          one remedy.
        - all modules - on the host of one topology, ``topology`` with the name of
          another now selects that other topology.
        - converge playbook - show each topology's diff in the task that reports its
          change.
        - converge role - give the cause of a failure in the ``[ERROR]`` line. With
          ansible-core 2.22, that line said only that a ``failed_when`` expression
          was true.
        - converge role - show the change of a topology with task files as an ordinary
          diff.
        - converge role - with ``ignore_errors``, stop at an invalid option, repeat
          an event whose hook failed, and do not count a failed task file as done.
          Also obey ``ignore_unreachable``.
        - external - a learner gets no vote while a voter in the source reports it
          as unreachable.
        - external - a non-voter is matched to the node with its host name, even if
          the controller cannot resolve that name.
        - maintenance - refuse a task that keeps its record on each server if the
          play does not wait for its hosts, as with the strategy ``free``. Several
          members could stop at once. Otherwise warn of such a task.
        - membership - warn if a task's ``policy`` drops the topology's ``protect``.
        - membership_pause - in check mode, return the pause that the task would set.
        - modules - mask a secret in ``invocation`` even if its key is misspelt, or
          if ``driver_config`` is text that cannot be parsed.
        - modules - mask a secret in the system log of the host that runs the module
          even if the secret contains quotes or a backslash, or if ``driver_config.secrets``
          is given as text.
        - mongodb - a new member is stored under its host name if that fits the members'
          host names. It used to be stored under its address, so a pod lost its vote
          when it was recreated. A pod that is still stored that way makes the verdict
          ``not_whole``, and is reported with the command that renames it. If the
          members or the clients cannot use a new node's name, set its ``host`` in
          ``options.members``.
        - nodes inventory plugin - a play for a group that has the name of a topology
          now fails. If the cluster file was read first, the play ran on the controller
          instead of on the group's hosts.
        - nodes_info - the example that discovers pods now sets ``config.lookup``.
        - on_event - a loop delivers trouble while it cannot write its state, as on
          a full disk.
        - on_event - after a failure, trouble and the other events pass each other.
          An unreachable load balancer used to silence the chat, and a revoked webhook
          used to freeze the balancer. A hook that keeps failing is itself trouble,
          and trouble that has not ended is never dropped.
        - on_event - trouble is delivered even if the host of ``on_awaiting_start``
          stays unreachable.
        - report role - name ``report_page`` and ``report_metrics`` in the error if
          neither is set.
        - rolling - a member that is down counts as trouble once the rolling restart
          has given up, or its process has ended. The member stays in maintenance.
        - schedule role - allow ``item`` in the role's variables if ``include_role``
          has a loop.
        - schedule role - give the cause in ``ansible_failed_result.msg`` for an invalid
          secret, a failed request to Kubernetes, and a removal that AWX does not
          finish.
        - schedule role - with ``ignore_errors``, stop at the first failure. The role
          continued, and could replace a file or an object that it had not created.
      minor_changes:
        - The start page shows how to notice a loop that has stopped.
        - all modules, and the nodes lookup - find a topology of the inventory by
          its name, as in ``topology`` alone. The task then runs on the controller,
          with the topology's options, secrets and state.
        - converge role - in a play for servers, the error shows the play to write.
        - converge, report and schedule roles - show an example in ``ansible-doc``.
        - membership - a removal that has to wait says how many more runs it needs.
          If the task keeps no state, the warning says that a name is the cure.
        - membership, membership_info - the error of ``fail_on`` names the first problem
          that the run found.
        - modules, nodes lookup - ``ansible-doc`` describes each option once, ``config``
          in ``nodes_info`` and the others in ``membership``, and shows its real default
          and choices.
        - nodes inventory plugin - add ``hostnames``, which lets a node share a host
          and its ``host_vars`` with your own inventory.
        - nodes inventory plugin - warn if a play has both machines and topologies
          as its hosts.
        - pause - the message names the paused topology, and the systemd or cron schedule
          that obeys the pause.
        - schedule - the role warns if a hook has a task for another host and the
          schedule has no SSH key. If the test event fails to log in, the error says
          how to give the schedule a key.
        - schedule role - check the options and the host in a few tasks, which halves
          the output of an installation.
        - schedule role - warn if only ``module_defaults`` select the Kubernetes cluster,
          because the role does not use them.
      release_summary: 'Your own playbook comes first: tasks find a topology by its
        name, a play for servers never runs on the controller, and the reference and
        the manual begin with the usual case.'
    fragments:
      - erlang-joins.yml
      - mongodb-names.yml
      - own_playbooks.yml
      - own_plays.yml
      - reference.yml
      - roles.yml
      - schedules.yml
      - trouble.yml
    release_date: '2027-01-04'
  1.5.0:
    changes:
      breaking_changes:
        - A cluster with a member list is ``not_whole`` once a listed node has been
          neither ready nor a working member for 10 minutes. Repair the node, or remove
          it from the source.
        - MongoDB - ``rolling`` refuses to stop a pod that is stored under its IP
          address.
        - RabbitMQ - a running member stays while the members that could take its
          replicas are down, drained or short of memory or disk space.
        - Redis - a rebalance waits if the new shard would be the only one on a single
          host.
        - Redis - after a restart from append-only files at new addresses, runs reconnect
          a primary that has no fewer keys than its replica, even if it lacks some.
          To keep the replica's data, copy it first.
        - Redis - allow the driver's user ``+multi +exec +dbsize``, or runs warn of
          a skipped check. Keys on a primary that does not own their slot make the
          verdict ``not_whole``, and stop slot moves.
      bugfixes:
        - docs - the example child that waits for the join at boot now also waits
          for the names in ``global`` if several nodes join together. Copy it again.
        - erlang - a large mesh forms faster, because the run queries its members
          less often meanwhile.
        - membership - a cluster with a member list, such as etcd or ejabberd, is
          ``not_whole`` once a listed node has been neither ready nor a working member
          for 10 minutes. It used to stay ``whole``, so ``check`` and the example
          alerts were silent. The time counts from the first ``converge`` that finds
          the node so, and needs a lasting state. No step is blocked.
        - mongodb - ``rolling``, ``maintenance`` and ``ok_to_stop`` refuse the stop
          of a pod that is stored under its IP address (``cannot_return``), because
          that member drops out when the pod is recreated.
        - patroni - the run advises ``patronictl reinit`` for a cascading replica
          only once its upstream is on the leader's timeline. A replica that was rebuilt
          before its upstream never streamed.
        - rabbitmq - a join keeps the memory and disk limits that were set with ``rabbitmqctl``.
          The alarm that they had ended used to return, and block all publishers.
        - rabbitmq - a running broker that is no longer listed now stays (reason ``min_tolerance``)
          while the members that could take its replicas or mirrors have an alarm
          or too little disk space, or are drained, terminating or down. It used to
          be removed, which left the queues with one replica less. It also stays if
          RabbitMQ refuses a new replica, or if an unsynchronised mirror would leave
          a queue's messages on one node.
        - rabbitmq - the advice for a paused, stopped or booting Mnesia broker says
          to stop members with an empty disk before a restart, and how to boot if
          the member that ran last is lost.
        - rabbitmq - the advice on a partition also covers a member of the kept side
          that still reports it.
        - rabbitmq - the run no longer advises ``driver_config.grow`` for a queue
          that is waiting for the replica of a removed member.
        - redis_cluster - a Redis 7 primary that is down after a failover during another
          tool's migration makes the verdict ``not_whole`` instead of ``changing``.
          The run prints the command that ends the outage.
        - redis_cluster - a drained primary keeps its last slots while it holds keys
          of other primaries' slots. Those keys used to be discarded.
        - redis_cluster - a new shard gets no slots if it would be the only one on
          a single host or in a single zone, and a swap of replicas avoids that. The
          run prints the commands, also in the warning about existing shards.
        - redis_cluster - a primary gives up a surplus replica only when its other
          replicas have copied the data, and keeps those that are in sync and on other
          hosts.
        - redis_cluster - a primary that has keys in slots which it does not own makes
          the verdict ``not_whole``, and no slot move starts. Clients cannot read
          such keys. Stops and failovers that would delete them are refused. The check
          needs the permissions ``+multi +exec +dbsize``.
        - redis_cluster - a primary that only refuses the driver's commands no longer
          causes advice to promote its replica, and a missing permission to list migrations
          no longer makes it unreachable.
        - redis_cluster - after a restart from append-only files at new addresses,
          a primary is reconnected if it has no fewer keys than its replica in each
          database. The keys in each slot are no longer compared.
      minor_changes:
        - kubernetes - with ``lookup=pods``, a pod with ``hostNetwork`` has the attribute
          ``host_network``.
    fragments:
      - advice-and-last-slots.yml
      - listed-node-outside.yml
      - mesh-polling.yml
      - rabbitmq-limits.yml
      - rabbitmq-old-broker-stays.yml
      - redis-divided-slots.yml
    release_date: '2027-01-04'
  2.0.0:
    changes:
      breaking_changes:
        - A cluster file's unquoted ``1:30``, which YAML reads as 90, is an error.
          So is a ``timeout`` of whole thousands of seconds. Write such values with
          a unit.
        - A cookie file with characters outside ASCII is an error, as it is for Erlang.
          Put such a cookie into ``driver_config.cookie``.
        - A run fails if a value in ``-e`` has an unquoted space. In your own playbook,
          only the collection's variables count. Ansible cut ``for=2 hours`` to a
          pause of 2 seconds. Write ``-e "for='2 hours'"``.
        - Durations no longer take nanoseconds, microseconds, months or years, commas,
          "and", or a small unit before a larger one. Such a value is an error; write
          it as ``365d`` or ``1h30m``.
        - MongoDB - replace each node in ``options.assume_empty`` with ``data:NAME``
          in ``policy.accept_loss``, which can be given for one run. Without ``secrets.key``,
          a node that is stored under a host name also needs ``host:NAME``, because
          a wrong DNS record would erase another server.
        - RabbitMQ - the node of an empty non-durable queue that has consumers may
          stop only if ``policy.accept_loss`` has ``transient:VHOST/NAME``. RabbitMQ
          deletes the queue, and then confirms and drops its messages.
        - '``K8S_AUTH_VERIFY_SSL`` and ``K8S_AUTH_VALIDATE_CERTS`` are read as Ansible
          reads booleans. ``off``, ``n`` and ``f`` now turn the check of the certificate
          off, and an unknown word is an error; set ``true`` or ``false``.'
        - '``driver_config.preset`` is removed. Write ``driver: ejabberd`` instead
          of ``preset: ejabberd``.'
        - '``paused_until`` takes only the forms that the manual shows, with two digits
          for each part after the year. Another form is an error; write it as ``2027-01-24
          08:00`` or ``2027-01-24T08:00:00+01:00``.'
        - check playbook - the exit code is 2 if the schedule fails or has stopped.
          To check only the clusters, add ``-e check_schedule=false``.
        - erlang driver - ``mesh_only`` no longer lets the driver change the links
          of RabbitMQ nodes, which partitioned them. Use the driver ``rabbitmq`` for
          such a cluster.
        - erlang driver - ``policy.fence`` alone no longer removes a running node
          that has loaded Horde, because both sides then ran every process. Stop such
          a node, or set ``policy.prune_live`` too.
        - etcd - runs store the cluster's revision, and change or stop no member once
          it has gone backwards, as after a start of most members with empty disks.
          After a deliberate restore from a snapshot, run ``converge`` once with ``policy.allow_new_cluster``.
        - kubectl's preferences file ``kuberc`` no longer restricts credential plugins.
          If it forbids the plugin in your kubeconfig, remove that ``exec`` entry,
          or give the topology another kubeconfig.
        - nodes inventory - a play for ``cluster_NAME`` fails if the nodes of that
          topology could not be listed, instead of succeeding on no host. To skip
          such a topology, leave its group out of the play's ``hosts``.
        - nodes inventory - replace the pattern ``all:!topologies:!cluster_*`` with
          ``all``, because it now leaves out your own machines that run a node, and
          fails if a discovery does.
        - redis_cluster driver - ``rolling`` and ``maintenance`` do not start a primary
          that is down and has not failed over, unless its replicas have ``appendonly``
          or ``policy.accept_loss`` has ``replica:NODE``. Its replica copied an empty
          primary.
        - redis_cluster driver - a failover is refused if the replica saves snapshots
          less often than its primary. Give both the same ``save``. If ``CONFIG``
          is renamed and ``appendonly`` is off, list ``persistence:*`` in ``policy.accept_loss``.
        - redis_cluster driver - the verdict is ``not_whole`` if Redis could elect
          a replica that is too small, cannot write, or lacks an ACL user of its primary,
          or if the check for ``CLIENT PAUSE`` cannot run. Give replicas their primaries'
          ``maxmemory`` and users, and grant the whole ACL rule.
        - schedule - the trial fails if the schedule's host or image still has release
          1 of the collection. Upgrade it first.
        - schedule role - the role fails if only the play's ``module_defaults`` select
          the Kubernetes cluster, because it would install the schedule and its secrets
          in another cluster. Set ``schedule_kubernetes_context`` or ``schedule_kubernetes_kubeconfig``.
      bugfixes:
        - RabbitMQ - when new brokers form a cluster, the events no longer name the
          broker that the others have joined.
        - The maintenance that a failed rolling restart has left no longer keeps a
          member in ``driver_config.lost`` from being replaced.
        - converge role - a loop ran the hook ``on_event`` on the servers, and not
          on the controller, if their group had the topology's name.
        - kubernetes strategy - a kubeconfig in JSON may be indented with tabs.
        - membership - a running node that awaits its removal no longer becomes a
          guest when you edit the topology's source or ``policy.scope``.
        - nodes inventory - if a topology has the name of the group in its ``config.hosts``
          or ``vars_from``, and the inventory with that group is not passed, a play
          for that name fails instead of running on the controller.
        - redis_cluster driver - ``CLUSTER FAILOVER TAKEOVER`` is no longer advised
          if the primary's configuration epoch would undo it, which discarded the
          replica's data.
        - redis_cluster driver - a dead primary that has failed over is removed even
          while a replica of another shard waits for your choice.
        - schedule - in check mode or without a trial, the role no longer refuses
          a pause that is in the schedule's own state on ``localhost``.
        - schedule - the role no longer overwrites or deletes your own ``*.yml``,
          ``*.cfg`` and ``*.secret`` files in ``/etc/selfheal/NAME``.
        - schedule role - a hook's SSH file in the home directory no longer causes
          a warning if the only hook is ``on_event``, which the trial runs.
        - schedule role - in Kubernetes, a failed trial leaves the installed schedule
          and its secrets as they are.
        - schedule role - with systemd and cron, the trial fails if the disk of the
          state is full.
      minor_changes:
        - modules - a task for a topology of a cluster file no longer compiles the
          driver again, which speeds up plays with many tasks or topologies, and the
          playbook ``rolling``.
        - redis_cluster driver - the run no longer tries a port that the source does
          not list to recognise a bus port, or a second port for ``MIGRATE`` if ``CONFIG
          GET`` is refused.
        - schedule role - ``schedule_test_event`` is true by default, and no longer
          fails without a trial or a hook.
        - schedule role - a new ``schedule_awx_state_namespace`` must have no other
          ConfigMaps, because the jobs' token could change them.
      release_summary: The defaults are safe. A step that can lose data needs proof
        that it will not, and a schedule that installs does its whole job. Read the
        porting guide before you upgrade.
    fragments:
      - caveats-discovery.yml
      - compat.yml
      - first-contact.yml
      - plumbing.yml
      - redis.yml
      - tables.yml
      - timing.yml
      - unattended-caveats.yml
    release_date: '2027-01-05'
  2.0.0-a1:
    changes:
      breaking_changes:
        - An option of a strategy, a driver or the policy that has no effect in its
          topology is an error, which names it. So are a ``policy.scope`` pattern
          that cannot match, and a port in ``driver_config`` that contradicts a static
          list. Keys of ``policy`` and ``driver_config`` that are set for many topologies
          apply where they can, without a warning.
        - If a state file and its copy are damaged, or a state's ConfigMap is, ``converge``
          changes nothing and fails.
        - Runs obey the pause of a topology that has another name and mostly the same
          nodes. The finding ``paused_elsewhere`` is gone.
        - The DNS name of a dual-stack Kubernetes Service gives one node for each
          pod, at its IPv4 address. If the nodes use IPv6, set ``config.types`` to
          ``[AAAA]``.
        - The driver ``erlang`` connects the unready pods of a Service that has ``publishNotReadyAddresses``.
          To prevent that, set ``config.include_not_ready`` to ``false``.
        - The playbook ``pause`` and the module ``membership_pause`` fail if a schedule
          on the same host, or one that was installed from it, would not see the pause.
          The role ``schedule`` fails if the new schedule would miss a pause.
        - The playbook ``rolling`` also refuses service, package and reboot tasks
          without ``delegate_to`` in commands, in the roles of collections and in
          the dependencies of roles. An include whose file is known only during the
          run needs ``delegate_to`` in its ``apply``.
        - The playbook ``rolling`` and the module ``maintenance`` wait until the member
          has restarted if a task has reported a change, and otherwise fail at the
          timeout. For tasks that need no restart, such as a reload, set ``rolling_expect_restart``
          or ``expect_restart`` to ``false``.
        - The playbook ``rolling`` refuses a task that schedules a restart after a
          package task or another restart.
        - With ``lookup`` set to ``pods``, the strategy ``kubernetes`` lists only
          the pods of ``service_name``, and needs the right to list Services. If ``selector``
          is set and the node names contain the Service, nothing changes.
        - all modules - ``policy_override`` adds to ``protect``, and no longer replaces
          it.
        - all modules - ``policy`` and ``driver_config`` are merged by key from every
          place that sets them, and ``protect`` adds up. Delete the keys in ``group_vars``
          that a cluster file has hidden and that must not apply.
        - all modules - a task for a cluster file's topology cannot select another
          state, or be delegated to a remote host. Set the option in the cluster file,
          or the connection in the topology's ``host_vars``.
        - all modules - a task for a cluster file's topology fails if the play's host
          has a ``topology_`` variable that the topology does not see. Move it to
          ``group_vars/topologies``. On a topology's host, the option ``topology``
          must name a topology of the inventory.
        - maintenance - the topology's templates no longer see the server's variables.
          Give the topology ``vars_from``.
        - 'membership - a running Erlang node leaves only with ``prune_live: true``
          in a task without a state and in the filter ``membership_plan``, unless
          you write the list by hand.'
        - membership - keep a running node of a mesh that a generated list has never
          had, such as a FLAME runner, and report it as a ``guest``. To remove it,
          name it in ``remove``, or set ``policy.prune_live`` to ``true``.
        - membership - keep every running member while a bare name in ``policy.protect``
          matches no known node or host (reason ``unplaced``). Write the node's full
          name or address, or delete the entry.
        - membership - wait five minutes before removing a running member, with every
          source except ``static`` and inventory files. Only DNS had that delay. Set
          ``policy.absent_for`` to change it.
        - 'nodes inventory - AWX imports the topologies'' hosts only from a source
          with ``SELFHEAL_CLUSTER_DISCOVER: false``, which installed schedules have.
          Add that variable where your own templates run the collection''s playbooks.'
        - 'nodes inventory - ``all`` and wildcards no longer include topologies. Write
          ``hosts: topologies`` in a play for them.'
        - 'nodes inventory - a node on one of your machines is that host. Beside your
          own inventory, other nodes are in ``all`` only with ``hostnames``, ``pod_hosts``
          or ``topology_hosts: false``.'
        - 'nodes inventory - if a group has the name of a topology, ``hosts: NAME``
          means the group. Give the role ``topology_name: NAME`` there.'
        - rolling playbook - refuse service, package and reboot tasks that are not
          delegated, because they ran on the controller. Add ``delegate_to``.
        - rolling playbook - refuse several topologies without a limit. Add ``--limit
          NAME``, or ``--limit all``.
      bugfixes:
        - A DNS answer with 100 or more records no longer causes a warning about BIND.
        - A Kubernetes Service without ports fails a discovery of SRV records, with
          the cause. It looked empty before.
        - A member that returns from maintenance is connected again during a pause.
        - A name of more than 255 characters, or a list of more than 100,000 nodes,
          is refused at once.
        - A pause stays in force after an edit of the topology's name, source, driver
          or ``policy.scope``, and after damage to the state file.
        - An SRV answer that Consul has cut without the truncation flag is repeated
          over TCP. Its size was measured wrongly.
        - DNS strategies - repeat a nearly full UDP answer over TCP, because Consul
          cuts answers without saying so. If TCP fails, the discovery is partial.
        - Names in ``.hosts.erlang`` that do not resolve block only removals, and
          are reported in one line.
        - Two cluster files with the same topology name and written lists that have
          no node in common get separate states, so that neither can end the other's
          pause.
        - all modules - accept the action group's ``module_defaults`` that only other
          modules of the group use.
        - all modules - apply the ``environment`` of a play for the controller, so
          that its ``KUBECONFIG`` selects the cluster. Refuse a task if the environment
          of the servers' play could select another cluster.
        - erlang driver - Horde's listener also waits for the last link if Horde starts
          during a slow join.
        - erlang driver - no node joins while a member completes no new connection,
          because its acceptor hangs, its cookie was changed or its certificate has
          expired. The join used to cut that member off.
        - erlang driver - the driver is not connected to a booting node when its first
          link comes up, so Cachex's Jump and Mod routers no longer give keys to the
          driver's hidden node.
        - membership - ``remove`` no longer fails for a node that has already stopped
          or left. An unknown name causes only a warning if the cluster has no member
          table, and no other unlisted member that the name could mean.
        - membership - accept the name of a member's inventory host in ``policy.protect``,
          also after the host was deleted.
        - membership - report trouble for a member that keeps losing all its links,
          although each run repairs it.
      minor_changes:
        - 'all modules - find a topology by name with ``topology_hosts: false``, and
          after an import into AWX.'
        - all modules - the hosts of a batch share one run, and report one change.
        - converge role - with ``topology_name``, run once and on the controller in
          a play for any hosts, with the hooks.
        - erlang driver - a healthy Mnesia cluster is ``whole`` by default. The nodes
          of its schema are compared with the source, and a listed node with a schema
          of its own is reported even with ``mesh_only``.
        - membership - add the option ``wait_timeout``, which waits until the nodes
          of the play's current hosts are connected members, and otherwise fails with
          the nodes and the cause.
        - membership, membership_info - add the result keys ``missing`` and ``extra``.
        - membership, membership_info - if no pod accepts a direct connection, the
          error names ``driver_config.transport=port_forward``.
        - nodes inventory - a topology may have the name of a group, and its file
          may lie in the directory that the strategy ``inventory`` reads.
        - nodes_info - return ``generated`` for a list that no person writes.
        - nodes_info - use less CPU time, because a discovery no longer loads the
          code that heals a cluster.
      release_summary: A topology is data. A cluster file changes nothing for your
        other plays, and any play can heal a topology by its name. Read the porting
        guide before you upgrade.
      security_fixes:
        - example hook for a chat - escape ``<``, so that a node's name or an error
          cannot notify a channel. Copy it again.
        - 'kubernetes strategy - leave out the annotations that hold a pod''s manifest.
          With ``lookup: pods``, its secret variables were in the inventory, its cache
          and the result of ``nodes_info``. Delete old caches.'
    fragments:
      - erlang-joins.yml
      - evidence.yml
      - fewer-imports.yml
      - first-task.yml
      - pauses.yml
      - rolling-restarts.yml
      - safe-defaults.yml
      - sources.yml
      - topology-is-data.yml
    release_date: '2027-01-05'
  2.0.0-a2:
    changes:
      breaking_changes:
        - Galera - a node whose ``wsrep_sst_donor`` names no donor may not stop (reason
          ``cannot_return``).
        - MongoDB - a new node must never have run without ``--replSet``, and the
          primary must already resolve its name.
        - MongoDB - a shard without ``options.write_concern`` is not whole, and none
          of its running members may stop.
        - MongoDB - no member is added while a key of ``options.members`` matches
          no node, and a member whose settings differ from that option is reported.
        - RabbitMQ - a node whose passwords were set by hand joins only if the cluster
          has the same hashes, or ``policy.accept_loss`` has ``password:USER``.
        - RabbitMQ - before 3.12, the node of a durable classic queue without a mirror
          may stop only if ``policy.accept_loss`` has ``incoming:VHOST/NAME``. The
          other brokers confirm and drop the queue's messages meanwhile.
        - RabbitMQ - the clean-up by peer discovery is a fault with the AWS backend
          too. ``cleanup:NODE`` in ``policy.accept_loss`` allows a stop without ``force``.
        - erlang driver - a node that runs RabbitMQ may stop only if ``policy.accept_loss``
          has ``unchecked:NODE``.
        - etcd driver - a running member whose flags cannot be read may stop only
          if ``policy.accept_loss`` has ``flags:NAME``.
        - etcd driver - without stored state, a cluster needs ``policy.allow_new_cluster``
          if the listed nodes that do not respond outnumber its members.
        - external driver - more members than ``max_failures`` stop together only
          if ``policy.accept_loss`` has ``together:NAME`` for each.
        - redis_cluster driver - a replica is reconnected only with proof that it
          is not ahead of its primary, or with ``replica:NAME`` in ``policy.accept_loss``.
          Key counts decide nothing, and ``slots:`` entries no longer allow it.
        - redis_cluster driver - a stop, a failover or a slot move is refused if one
          of its checks cannot run. No part of the ACL rule is optional.
        - redis_cluster driver - if ``CONFIG`` is renamed, slot moves and some stops
          need the entry for ``policy.accept_loss`` that the refusal prints.
        - redis_cluster driver - keys move only to a primary that has a ``maxmemory``,
          and a running primary fails over only to a replica that saves at least as
          much to disk.
        - schedule - in AWX, each run of the role writes ``schedule_secrets`` to its
          credentials, so a rotated secret reaches the jobs. ``schedule_awx_update_secrets=false``
          keeps the stored values.
        - schedule - in AWX, the role fails if the jobs cannot keep the state of every
          topology, or if the trial job does not run. The trial now comes before the
          schedule is created. For jobs without a state that only add nodes, set the
          new option ``schedule_awx_joins_only``.
        - schedule - in Kubernetes, the role refuses a cluster file with a password
          in a URL or in a command, such as ``mysql -pSECRET`` or ``redis-cli -a SECRET``,
          and a secret in the arguments or variables of ``schedule_kubernetes_pod_spec``.
          Use ``schedule_secrets`` or Ansible Vault, and ``valueFrom.secretKeyRef``
          in the pod spec.
        - schedule - the backend ``systemd`` needs systemd 251. With 250, runs did
          not get their secrets.
        - schedule - the trial sends a test event through ``on_event`` by default.
          To install without that message, set ``schedule_test_event`` to ``false``.
        - schedule - with systemd and cron, the role fails if the job cannot write
          its metrics or status page. Create the directory, and let the schedule's
          user write there. With systemd, add it to ``ReadWritePaths`` in ``schedule_systemd_settings``.
        - schedule - with systemd, cron and Kubernetes, the role fails where it warned
          that the schedule would not do its job. That covers a trial without a result,
          a source or cluster that the trial cannot read, an outdated node list, and
          a hook without its SSH key, its user or its encrypted variable. It also
          fails if cron is not running, or cannot send the mail of ``schedule_cron_mailto``,
          or if runs on a host could not use the state in a topology's ``memory``.
      bugfixes:
        - MongoDB - ``options.members`` accepts a node's inventory name, address and
          host name as keys.
        - MongoDB - a former standalone server never counts as empty. Its data in
          ``admin`` was erased.
        - MongoDB - a node is added under a host name only if the primary reaches
          it under that name. A wrong DNS record could erase another server.
        - RabbitMQ - a cluster is not whole while a memory alarm lasts, or while no
          member accepts clients. An alarm that ends within 10 seconds is not reported.
        - converge - single runs deliver trouble to the hook ``on_event`` while the
          state cannot be written, as on a full disk. After three minutes, such a
          state is trouble itself.
        - etcd driver - members with different data are detected while clients write.
        - redis_cluster driver - a Redis primary under a lasting ``CLIENT PAUSE``
          is not whole. The driver's user needs ``+pfcount``.
        - redis_cluster driver - a new node no longer loses its function libraries
          by becoming a replica.
        - redis_cluster driver - a node that sends clients to its former address is
          reported, and ``converge`` corrects it.
        - redis_cluster driver - a replica that has restarted at a new address is
          not reconnected while its primary is down, because the primary could return
          with older data and overwrite it.
        - report - a run replaces only the topologies that it has read, in the metrics
          and in the status page. A run with ``--limit`` erased the others, and so
          ended their alerts.
        - schedule - a cron job that is stopped at ``schedule_deadline`` keeps its
          report.
        - schedule - cron sends its mail if ``schedule_cron_mailto`` has blanks between
          the addresses.
        - schedule - the trial no longer shows a node that a generated list has just
          dropped as a guest.
      minor_changes:
        - external driver - requests have the fields ``topology`` and ``nodes``.
        - rolling - a stop that is refused for a loss of data prints the option that
          accepts the loss for one run.
        - schedule - without a system-wide installation, a systemd or cron schedule
          on the controller uses the Ansible and the collection that run the role.
          If they are yours, the schedule runs as you.
      security_fixes:
        - schedule - a webhook's URL, a URL with a credential, and the URL or headers
          of a hook's task with ``no_log`` no longer reach a ConfigMap. A URL with
          a credential is also refused in ``schedule_kubernetes_pod_spec`` and ``schedule_systemd_settings``.
    fragments:
      - awx-state.yml
      - data-proofs.yml
      - etcd-mongodb-defaults.yml
      - rabbitmq-safe-defaults.yml
      - redis-defaults.yml
      - reports.yml
      - schedule-on-hosts.yml
    release_date: '2027-01-05'
  3.0.0:
    changes:
      breaking_changes:
        - A task fails if a template of its topology uses a variable that has another
          value for the play's host. Give both the same value, or add the variable
          to ``own_variables``.
        - A task with its own ``strategy`` and the name of an inventory's topology
          uses that topology's state. It fails if it runs on another host or as another
          user. Remove the strategy, or choose another name.
        - In a hook or in the tasks of ``rolling``, ``groups.all`` includes the topologies,
          whose tasks run on the controller. Use the group of your servers, and not
          the lookup ``inventory_hostnames``.
        - The settings of a cluster file's topology come from the file, from the inventory's
          variables for ``all``, ``topologies`` and its name, and from the call. A
          ``topology_`` variable in a play, in ``vars_files``, in ``set_fact``, in
          a role's files, in your servers' variables or in the ``vars`` of ``import_playbook``
          is refused. Move it to one of those places.
        - converge role - with hooks, it fails if your inventory's ``localhost`` or
          ``127.0.0.1`` is not the controller. Set that host's ``ansible_connection``
          to ``local``, or rename the host.
        - converge, maintenance, membership - runs in check mode no longer count towards
          the delay before a removal. If you relied on them, run ``status`` instead.
        - erlang driver - a custom ``connect`` is always called on an existing member,
          with the new node as its argument. Check that your function works in that
          direction.
        - maintenance, rolling - refuse to stop a RabbitMQ node whose file of definitions
          would overwrite the cluster's passwords, permissions, policies or parameters,
          and a node that has a shared Mnesia table only in its memory. The refusal
          prints the remedy and the override.
        - maintenance, rolling - refuse to stop a member of etcd or RabbitMQ that
          is stored under its pod's IP address. If your tasks keep the pods, name
          the members in ``rolling_will_return``. For etcd, ``driver_config.update_peer_urls``
          allows the stop too.
        - maintenance, rolling - refuse to stop a node that runs CouchDB, because
          nodes without volumes lost most documents. If each node has a lasting volume,
          add ``unchecked:*`` to ``policy.accept_loss``.
        - membership - with a list that you write too, a running node of a mesh stays
          as a ``guest`` unless the state has seen it listed, so a checkout that was
          not pulled no longer disconnects a colleague's new node. To remove a guest,
          name it in ``converge_remove``. If your runs keep no state and should prune
          running nodes, set ``policy.prune_live`` to ``true``, which also prunes
          nodes that run Horde.
        - membership, maintenance, converge - in an AWX job, a task that names a topology
          in your own play fails before its first change unless it can read a lasting
          state. It used to ignore the schedule's pause. Give the template the schedule's
          state and credential, or set ``topology_memory`` to ``false``.
        - membership_plan filter - it prunes a running node of a mesh only if ``policy.prune_live``
          is ``true``, whatever the source.
        - nodes inventory - a topology is a host only in the collection's playbooks.
          In your own plays, give the module or the role the option ``topology``.
          For ``import_playbook``, a bastion or ``become``, set ``topology_hosts``
          to ``true``, and write ``all:!topologies`` for your other plays. A role
          for a bastion or with ``become`` also needs ``delegate_to``.
        - nodes inventory - a topology without nodes has no group, and a play for
          the group of a failed discovery finds no hosts. To fail such a run, set
          ``ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED=true``. A group ``cluster_<topology>``
          that already has your hosts is refused.
        - nodes inventory - beside other inventories, a cluster file adds no host
          and no group of nodes, and queries nothing. For ``cluster_<topology>``,
          ``compose``, ``filters``, ``groups`` or ``keyed_groups``, set ``discover``
          to ``true``. Every node is then in ``all``, and a machine has its ``node_``
          variables in every play.
        - nodes inventory - each topology is stored in an empty group, ``selfheal_topology_<name>``.
          A template that takes a host from every group must skip the empty groups.
        - nodes inventory - in the collection's playbooks, a ``constructed`` inventory
          that follows the cluster file sees the topologies' hosts, and can fail with
          ``strict``. Pass the cluster file last, or rename it to sort last.
        - nodes inventory - your own plays have no ``groups.topologies`` and no ``hostvars``
          of a topology. List the names yourself, or set ``topology_hosts`` to ``true``.
          Run an ad hoc command on ``localhost``, with the argument ``topology``.
        - nodes lookup - in a play for servers, the lookup no longer applies its task's
          ``environment``, and fails if that could select another cluster. Add ``delegate_to``
          with ``localhost``.
        - pause playbook - also reaches a schedule that lists mostly the same nodes
          under another topology name, and fails if it cannot. Run it as root or as
          the schedule's user, or set ``paused_until`` in the schedule's topology.
        - report role - after the role ``converge`` in a play for other hosts, the
          page and the metrics have the topology's name instead of the host's. Update
          any alert that selects a host's name, such as ``localhost``, in the label
          ``topology``.
        - rolling playbook - refuses to start if a task may reboot a machine whose
          members can never all stop. It only warned. Restart only the service, or
          skip these members.
        - rolling playbook - refuses to stop a member if a schedule of the cluster
          uses another state, because that schedule could remove the member. Share
          the schedule's state, or pause the schedule for longer than ``rolling_wait_timeout``
          plus ``rolling_expires_after``. The error has the command. The module ``maintenance``
          only warns.
        - schedule role - refuses to replace a schedule with one that heals none of
          its clusters. A copy of ``schedule.yml`` for staging silently replaced the
          schedule of production. Set another ``schedule_name``, or first use ``schedule_state=absent``.
      bugfixes:
        - A task whose topology needs a cluster file that the run lacks, as in another
          AWX project, names that cause.
        - Templates in the options of a task or of the role see the variables of the
          play's host, so a limit such as ``prune`` is not lost.
        - '``node``, ``converge_remove``, ``rolling_skip`` and ``will_return`` accept
          a member''s address, and any name that the inventory has for its host. A
          name that matches members on several machines is an error.'
        - '``node``, ``converge_remove``, ``rolling_skip`` and ``will_return`` no
          longer accept a short name that also fits another inventory host.'
        - check, converge, status - fail if one of several cluster files cannot be
          read. They still work on the other files.
        - command and inventory strategies - refuse UTF-16 that ends within a character,
          or that is followed by another encoding.
        - command and static strategies - accept ``#`` comments in a list with one
          node per line. ``command`` also reads UTF-16.
        - converge role - with the strategy ``free``, the hook ``on_event`` gets each
          event once.
        - converge, status - a large fleet no longer reads all stored states every
          second. A run still reads them before it changes the cluster, to obey a
          pause under another topology's name. With the state in Kubernetes, a loop
          can take a minute to see such a pause.
        - erlang driver - a custom ``connect`` is now always called on an existing
          member, with the new node as its argument. It was called on either end,
          so a function that erases the joining node could erase members.
        - erlang driver - for dead nodes in a Mnesia schema, prints the one call that
          removes them, or names the tables of which they may hold the only copy.
          It advised stopping Mnesia on a deleted pod.
        - inventory strategy - reads hosts files in UTF-16, or with a byte order mark.
        - kubernetes strategy - a member of etcd, RabbitMQ, Redis or another member
          table stays while its pod is Pending, so that it can return with its volume.
          ``converge_remove`` still removes it.
        - maintenance, rolling - a member of etcd, Redis, MongoDB or Patroni does
          not stop while it serves a backup or a full copy.
        - maintenance, rolling - a member that was ready before its maintenance is
          back only when the source calls it ready again. A pod counted as back as
          soon as it was linked, which could leave an application without a ready
          pod.
        - maintenance, rolling - an etcd member that returns at a new address is back
          only when its peer URL is corrected. Restarting all members in that way
          left them without links.
        - maintenance, rolling - an unlisted member whose host name no longer resolves
          is queried where the source last had it, as in ``converge``.
        - maintenance, rolling - warn if an ejabberd member holds the only running
          replica of a table.
        - membership - ``remove`` accepts the name of the pod in which a member ran,
          also after the pod was deleted.
        - membership - a run by hand that no member has answered no longer puts the
          schedule's node list behind its own.
        - membership - a topology that has never read its cluster, as with a wrong
          cookie, no longer keeps other topologies from removing its nodes for a day.
        - nodes inventory - a cluster file no longer changes other plays. It could
          run a play for a missing group on the controller, put machines into a group
          of ``constructed``, run ``all`` on the nodes if another inventory failed,
          and hide ``host_vars`` that a play had written.
        - nodes inventory - it looks up at most 100 host names of your inventory in
          DNS.
        - pause playbook - names the pause that it replaces or ends, and says "would"
          in check mode.
        - pause playbook - no longer claims to apply to, or fails because of, another
          cluster's schedule whose topology has the same name. ``converge`` no longer
          advises that schedule's cluster file, and ``maintenance`` no longer uses
          its state. Run the role ``schedule`` again, so that it records which cluster
          the schedule manages.
        - paused_until - accepts times such as ``2099-01-24 8:00 UTC``, ``2099/1/24
          8:00 pm`` and ``2099-01-24 08:00 +01``.
        - paused_until - accepts zones such as ``America/New_York`` again, and refuses
          a range such as ``22:00-2:00``.
        - rabbitmq driver - a join keeps the cluster's name and tags. It replaced
          them with those in the new node's configuration.
        - rabbitmq driver - a join needs no ``policy.accept_loss`` for the users of
          ``default_users``, or for a password that was set both on the node and in
          the cluster. The cluster keeps its password, and the run warns.
        - rabbitmq driver - a join no longer imports the new node's ``load_definitions``,
          ``definitions.*`` or ``management.load_definitions`` into the cluster, which
          undid changed passwords. A node whose local files differ from the cluster
          now joins, with a warning.
        - redis_cluster driver - a failover waits while the replica rewrites its append-only
          file, and is refused if the replica has failed to create that file.
        - redis_cluster driver - slots now move to a node without ``maxmemory``, if
          it grows by at most a quarter or gets no fuller than the fullest primary.
          A stock cluster refused every move of a key.
        - rolling playbook - fails before the first stop if a later RabbitMQ member
          has a refusal that cannot clear. It restarted the others, and then waited
          for its timeout.
        - schedule role - a Python warning of a source's command makes the list partial
          in scheduled runs too, so no member is removed.
        - schedule role - a failed installation leaves the previous schedule running.
          In AWX, a mistyped Vault password, image or repository stopped it. So did
          an object that Kubernetes rejected, a cron log that could not be created,
          and a failed change between cron and systemd.
        - schedule role - also refuses an installation that would miss a pause that
          was set for the same nodes from another checkout.
        - schedule role - in AWX, the workflow ``remove`` proposes a member that the
          jobs refuse as ``never_listed``. Its preview, and the template ``status``,
          get the defaults of ``schedule_awx_survey``.
        - static strategy - no longer needs gigabytes of memory to refuse a huge name.
        - static strategy - refuses a list on one line whose ``#`` comment has a semicolon,
          because the comment may hide nodes.
        - status playbook - the history no longer says that healing is paused after
          the pause has ended, and shows separate incidents on separate lines. The
          ``reason`` of a member's event is in the past tense.
      minor_changes:
        - The commands that a report prints have the run's own ``-e`` options, with
          a placeholder for each value.
        - The report prints the command that removes the guests, and the result ``removable``
          includes them. The approval workflow in AWX does not propose them.
        - converge - a removal that waits for its delay has a short message, and no
          longer counts as refused in the table.
        - converge - a scale-down beyond ``policy.max_prune`` advises no approval,
          and has no event ``prune_refused``, while the nodes may still stop by themselves.
        - converge role - a run without hooks or task files has three tasks, and a
          failure prints its cause once.
        - converge role - the option ``topology`` names the topology, as in the modules.
        - converge, maintenance, membership - check mode stores nothing in the state.
          It no longer starts or advances the delay before a removal, and a check
          of a mistaken list claims no nodes. Runs of ``status`` still count towards
          the delay.
        - converge, rolling - one printed command accepts all doubts about a step,
          always through ``converge_policy_override``. For a Redis shard, one command
          removes the primary and its replicas. The result key ``overrides`` has ``risks``.
        - dns and dns_srv strategies - an error that several nameservers or record
          types share is reported once.
        - docs - the tutorial for an application on your hosts covers staging and
          production, with DNS, Vault and one schedule each.
        - erlang driver - if a host runs a node with another basename, the message
          begins with that, and gives the setting.
        - erlang driver - if only some nodes reject the cookie or have another name,
          the advice is to correct those nodes, not the topology.
        - membership - ``ansible-doc`` is half as long, and has all options for Erlang
          with DNS or Kubernetes, including ``config``. The other drivers' options
          are on their pages of the manual, the other strategies' in ``nodes_info``,
          and the shared result keys in ``membership_info``.
        - membership_info - the result key ``source`` describes the source.
        - nodes inventory - warns if a play, a hook or ``rolling_tasks`` uses hosts
          or groups that the cluster file does not add, and names the remedy. A schedule
          fails if its own playbook has a play for a topology that is not a host.
        - report role - it shows the topologies for which the role ``converge`` has
          run in a play for any hosts.
        - schedule - the AWX credential for the state is called ``<schedule_name>
          state``, and keeps its name and ID when its token is replaced, so your own
          templates can use it. The role renames the credential of an existing schedule.
        - schedule role - it refuses a ``schedule_playbook`` with a play that would
          have no hosts.
        - schedule role - its summary names the topologies that the schedule heals,
          and those that it no longer heals.
        - schedule role - with cron or a systemd timer, a run logs only its summary,
          and one line if it has no news. Run the role again to get that.
        - status playbook - lists each node of a mesh with its host or pod, its state
          and the next step, under a heading that names the inventory and the source.
          It prints the command that ends a pause. Of several clusters, a healthy
          one gets only its row.
      release_summary: A step that is known to do harm is refused, and ``status``
        shows each node with its state and the next step. This release needs Python
        3.15 and ansible-core 2.22. Read the porting guide before you upgrade.
    fragments:
      - ansible-as-it-is.yml
      - awx-team-templates.yml
      - claims-and-fleets.yml
      - doubtful-input.yml
      - guests-of-every-source.yml
      - harmful-steps.yml
      - ordinary-input.yml
      - rabbitmq-join-and-mnesia.yml
      - same-cluster.yml
      - schedule-installation.yml
      - short-reference.yml
      - status-and-messages.yml
      - summary.yml
      - upgrade.yml
    release_date: '2027-01-09'
  3.0.0-a1:
    changes:
      breaking_changes:
        - Every other host that runs the modules needs Python 3.15 too, such as a
          bastion or the host of a task with its own ``strategy``. Install it there,
          and set ``ansible_python_interpreter``. The cluster's members still need
          no Python.
        - The Python library kubernetes must be 37 or newer, and urllib3 2.2 or newer.
          A run with an older release fails with the command that upgrades it.
        - The collection needs Python 3.15 and ansible-core 2.22, and refuses to run
          with older versions. Upgrade Python first, because the new collection alone
          would stop an installed schedule. On each controller and on the schedule's
          host, move the virtual environment aside, make it again at the same path
          with ``python3.15 -m venv``, and install the latest ansible-core and libraries.
          Run the role ``schedule`` again with 2.0, and only then install this release.
          Upgrade an image of your own, and the environment of ansible-rulebook, together
          with the collection.
        - membership - with a source such as DNS, ``wait_timeout`` waits for a node
          on every host of a play that has any node. It could succeed for a host whose
          node had not started, so that a bad release reached the next host. Move
          the hosts without a node, such as proxies, into another play.
      bugfixes:
        - converge - the topologies of a large fleet share their search for pauses,
          instead of each reading all states.
      release_summary: The first part of release 3.0. It needs Python 3.15 and ansible-core
        2.22.
    fragments:
      - fleet.yml
      - libraries.yml
      - python.yml
      - wait.yml
    release_date: '2027-01-08'
  3.0.1:
    changes:
      bugfixes:
        - check - the line of a paused topology ends with the pause.
        - erlang, ejabberd and rabbitmq drivers - a healthy node no longer counts
          as unreachable if two runs log in to it under the same random name.
        - membership - a loop that is stopped during its first run no longer marks
          its schedule as failing.
        - membership - the refusal ``no_scope`` suggests the node's own basename.
          After you set the scope, the removal no longer waits for an hour.
        - pause - it prints plain text, and the command that ends the pause.
        - status - if no node can be queried, their state is ``unknown``. Healthy
          nodes were shown as stopped or as not members.
        - status - if one node rejects the cookie, ``-e node`` no longer advises to
          change the topology's cookie, which would lock out the other nodes.
        - status - it prints the command that connects a running node, and its history
          has the pauses.
      release_summary: Corrects advice and states in the output of ``status``, ``check``
        and ``pause``.
    fragments:
      - output.yml
    release_date: '2027-01-09'
  4.0.0-a1:
    changes:
      breaking_changes:
        - 'DNS strategies - a run no longer waits for a second uncached answer. If
          a member has no delay, a later run removes it, and the reason until then
          is ``not_yet``. Behind a cache, a task that keeps no state needs ``policy.confirmations:
          1``, or a name in the option ``topology``.'
        - The DNS strategies need dnspython 2.7 or newer, and every login to the Kubernetes
          API needs the library ``kubernetes`` 37 or newer, also with a token. Runs
          no longer check these versions. With an older dnspython, each DNS discovery
          fails, and removes no member. Before you upgrade the collection, run ``pip
          install --upgrade dnspython kubernetes`` wherever it runs, and rebuild your
          own images.
        - converge role - the variable ``topology_name`` no longer renames the topologies
          of a cluster file, which made them share one state and one pause. If your
          inventory sets it, let any removal, maintenance or ``rolling`` finish before
          you upgrade. Then run the role ``schedule`` again, and repeat ``pause``
          for each topology that must stay paused.
        - 'nodes inventory plugin - a block with two merge keys (``<<``) is refused,
          because PyYAML silently drops the first one, and with it options such as
          ``prune: false``. Write ``<<: [*first, *second]``.'
        - schedule - a systemd or cron schedule that a release before 3.0 installed
          is no longer read. On its host, the role, ``pause`` and ``rolling`` fail,
          and other runs by hand do not share its state. Run the role, which prints
          a command that removes the old job and keeps its state. Run that command,
          and then the role again. In Kubernetes and AWX, the trial needs an image
          of release 3.0 or later.
        - strategy ``inventory`` - hosts are listed in Ansible's own Python, and not
          through a wrapper script named ``ansible-inventory``. If such a wrapper
          on a remote host sets variables that your sources need, such as ``AWS_PROFILE``,
          set them with the task's ``environment`` instead. Otherwise the sources
          may list other hosts.
      bugfixes:
        - DNS strategies - an answer that may be an expired record from a cache no
          longer advances the delay of a removal.
        - DNS strategies - behind a cache with a TTL above a minute, a schedule never
          pruned a member that had left DNS, and ``converge_remove`` failed with ``unconfirmed``.
          Answers now count across runs. A completed delay or a name needs no uncached
          second answer, and the promised time allows for the TTL.
        - converge role - your own variables, such as ``topology_domain``, ``topology_namespace``
          or ``topology_port``, no longer stop a run. Only a near miss of one of the
          collection's variables or of a policy key is refused.
        - 'converge, report, schedule - a role that a play lists twice now runs twice.
          With ``roles: [converge, restart, converge]``, Ansible skipped the second
          call, and the play succeeded with a split cluster.'
        - driver ``erlang`` - a listed node that restarts, rejoins by itself and then
          leaves the source is pruned after the delay. It stayed for good, as a guest.
        - membership module - ``remove`` and ``converge_remove`` accept a host that
          was deleted from the inventory, if the strategy ``inventory`` listed it
          in an earlier run.
        - nodes inventory plugin - ``vars_from`` uses the run's inventory if the sources
          are the same. It listed a cloud again for each host of each task.
        - nodes inventory plugin - a cluster file whose nested YAML aliases stand
          for more than a million values is refused at once. It used to hang the run.
        - nodes inventory plugin - the manual no longer advises importing a cluster
          file and another inventory as one source in AWX. If you do so, give each
          a source of its own. The cluster file hides the failure of a cloud inventory,
          and *Overwrite* then deletes its hosts.
        - nodes inventory plugin - the playbooks that the role ``schedule`` writes
          for AWX pass ``--syntax-check`` and ansible-lint if ``ansible.cfg`` names
          the cluster file, and a play for your own group ``cluster_shop`` runs beside
          a topology ``shop``.
        - nodes inventory plugin - the topologies' hosts are added after all other
          sources are parsed. A later source such as ``constructed`` could fail at
          them, so that servers had the wrong groups and variables in ``rolling``
          and in hooks. The cluster file's name no longer has to sort last.
        - pause, rolling - a directory in ``/etc/selfheal`` without a unit or cron
          job of its name, such as ``/etc/selfheal/secrets``, no longer counts as
          a schedule that would miss the pause.
        - strategies ``dns`` and ``dns_srv`` - a schedule that runs less often than
          every 15 minutes now recognises answers that each list only some nodes.
          While they go on, members are removed only by name.
        - strategy ``inventory`` - a hosts file that is encrypted with Ansible Vault
          no longer makes every discovery partial if one of its values also occurs
          in a path or in one of Ansible's messages.
        - strategy ``inventory`` - a name or address that Ansible has masked, because
          an inventory script calls ``ansible-inventory`` on an encrypted file, is
          no longer taken for a node.
      minor_changes:
        - dns strategies - the error for a CNAME whose target is missing or refused
          names that target.
        - kubernetes strategy - a kubeconfig's text in ``KUBECONFIG`` or ``config.kubeconfig``
          gets the advice to give a path.
        - 'nodes inventory plugin - no longer search your playbooks and ad hoc commands
          for hosts that the cluster file does not add. Ansible warns of a pattern
          such as ``hosts: chat`` that matches no host, and skips the play. An import
          of the collection''s playbooks without ``topology_hosts: true`` still fails,
          and the role ``schedule`` still checks a ``schedule_playbook`` that is on
          the controller.'
        - nodes inventory plugin - the error for an unknown top-level key mentions
          the prefix ``x-`` for YAML anchors.
        - strategy ``kubernetes`` - each list opens its own connection to the API
          server, so it no longer waits for another topology's request or on a connection
          that was dropped while idle. A list takes about 6 ms more CPU time. A login
          with a token now loads the Kubernetes client, which takes about 0.25 s and
          24 MB once in each process.
      release_summary: A pre-release of 4.0. It stops printing a secret that was given
        in place of its file, prunes behind a DNS cache, and reads encrypted and constructed
        inventories correctly. Read the porting guide before you upgrade.
      security_fixes:
        - If an option that names a secret's file was given the secret itself, the
          error quoted it. This affects ``driver_config.cookie_file``, the files in
          ``driver_config.tls``, the TLS files in ``driver_config.options``, ``config.kubeconfig``,
          ``config.ca_cert``, the variable ``KUBECONFIG``, ``schedule_kubernetes_kubeconfig``
          and ``schedule_kubernetes_ca_cert``. The error now names only the option.
          If you have ever made this mistake, **rotate that secret**. It may be stored
          in the output of runs (the journal, cron mail, pod logs, AWX jobs), in the
          state directory or the state's ConfigMap, in ``events_file``, in the report
          page, in the system log of a host that ran the module, and wherever your
          hooks sent their events.
        - kubernetes strategy - if a kubeconfig has a key's content in ``client-key``,
          ``client-certificate`` or ``certificate-authority``, the error no longer
          shows it. Earlier releases wrote it to the output, the history, the status
          page and the hook's event. If you have seen ``File does not exist`` with
          a private key, replace that key.
    fragments:
      - cached-dns.yml
      - cluster-file.yml
      - inventory-variables.yml
      - inventory-wrapper.yml
      - libraries.yml
      - names-and-keys.yml
      - old-schedules.yml
      - roles-twice.yml
      - secret-file-options.yml
      - summary.yml
    release_date: '2027-01-10'
  4.0.0-a2:
    changes:
      breaking_changes:
        - converge, membership - a schedule or a loop never removes a member that
          only another node list has had, even with ``policy.prune_live`` or ``policy.prune_unauthoritative``.
          Name the member in ``converge_remove``. With a written list, it does not
          add again a member that another list has removed, now also in a mesh. To
          bring that member back, run ``converge`` by hand.
        - 'converge, membership - in a mesh, a running member that a static list or
          an INI, YAML or TOML inventory omits now stays, with the reason ``prune_live``.
          Stop the node, or name it in ``converge_remove`` (in a module''s task, ``remove``).
          ``policy.prune_live: true`` removes such members too, but also disconnects
          guests.'
        - converge, membership - runs no longer decide which copy's node list is newer,
          and never run git. Delete ``converge_make_current`` and the module option
          ``make_current``. Pull before a run by hand, because an old checkout can
          remove a member that stays dead for the whole delay.
        - membership, membership_info - the result key ``memory.superseded`` and the
          override with the reason ``superseded`` are gone. Read ``refused`` and ``removable``
          instead.
        - schedule - the trial no longer checks whether the node list is outdated,
          and the role no longer runs git. Delete ``schedule_make_current``, and ``make_current``
          from ``schedule_awx_operations``. To remove a member that the schedule keeps,
          name it in ``converge_remove``.
        - schedule - upgrade a schedule before anyone runs ``converge`` with this
          release on its state. Release 3 takes the list of the last run by hand for
          the newest, so after a run from an old checkout it can remove a newer member.
        - state - a run fails, and stores and changes nothing, if another cluster
          has used its ConfigMap within a day. Two clusters with one topology name
          and ``memory`` in one Kubernetes namespace shared their timers and pauses.
          Rename one of the topologies, or give it another namespace.
      bugfixes:
        - converge - a run by hand promises no time for a removal while a schedule
          still lists the member. It says to install the schedule again, or to name
          the member.
        - converge - a run by hand that does not share the state of its cluster's
          schedule on the same host, as after an edit of the source, keeps the members
          that the schedule lists (``claimed``). The schedule would add them again.
        - converge - after an edit of a topology's source or scope, ``converge_remove``
          no longer waits an hour for the claim of the topology's earlier state, unless
          a schedule still uses that state. The refused run prints the command.
        - converge - the claim of another version of the same topology no longer advises
          deleting that state, which may be the newer one. The warning ``schedule_behind``
          ignores a list in a state that the schedule has left.
        - converge - with the default policy, an old checkout or schedule no longer
          disconnects a newer running member.
        - membership - ``not_yet`` promises no time if a pause, Horde, an unknown
          entry in ``policy.protect`` or another known obstacle would keep the member
          after the delay. It names the obstacle instead.
        - membership - behind a DNS cache, a member is removed at the promised time.
          A state in a ConfigMap no longer takes the runs with cached answers for
          an outage, which restarted the delay.
        - membership - runs by hand between the runs of a slow schedule no longer
          restart the delay of a removal, as they did with a state in a ConfigMap
          or after a reboot.
        - membership, maintenance - a loop loads all its code when it starts, and
          a single run before it takes the lock, so that an upgrade of the collection
          in place does not mix two releases in a change.
        - 'membership_info - with ``policy.absent_for: 0`` behind a DNS cache, report
          ``not_yet`` and its time, as ``membership`` does.'
        - membership_pause - a pause before the first run of a written list no longer
          makes the schedule, or another checkout, start a second state in the same
          directory.
        - schedule - an AWX job no longer advises variables that its template ignores.
          It names the workflow ``remove`` or a survey, or says which prompt a template
          needs, and prints variables as JSON.
        - schedule - if AWX launches the workflow ``remove`` on a schedule, it no
          longer requests approval for a member that only waits for its delay, or
          for the old nodes of a deploy.
        - schedule - runs by hand on the schedule's host share its state as soon as
          it is installed, or installed again after an edit. They also follow it to
          a directory that the schedule's topology names in ``memory``.
        - schedule - the advice to set another ``schedule_name`` also says when the
          topology needs another name.
        - schedule - the trial fails if the runs could not write their ConfigMap,
          for example because of a quota, also with the backends systemd, cron and
          kubernetes.
        - schedule - the trial in AWX no longer writes the state. A refused installation
          for staging could store its nodes in production's state.
      minor_changes:
        - membership - a run on a healthy cluster loads less code, and so takes less
          CPU time.
        - schedule - in AWX, the workflow ``remove`` has a survey for the members
          to propose, so it can remove any member that ``converge_remove`` can, including
          a guest. Run the role again to add the survey.
      release_summary: A pre-release of 4.0. A written node list removes a running
        member of a mesh only by name, and a state in Kubernetes belongs to one cluster.
        Read the porting guide before you upgrade.
    fragments:
      - awx-remove.yml
      - load-less.yml
      - promised-times.yml
      - schedule-trial.yml
      - state-of-one-cluster.yml
      - written-lists.yml
    release_date: '2027-01-10'
  4.0.0-a3:
    changes:
      breaking_changes:
        - membership, membership_info - ``converged`` and its metric are false while
          a node is apart, unreachable, down or unusable. To test only that no step
          is left, check ``refused`` and the ``action`` of each entry of ``nodes``.
        - membership, membership_info - a failed task prints its cause instead of
          its whole result. It returns only ``msg``, ``verdict``, ``failed_on`` and
          its changes, unless its play can read the result, as with ``failed_when``,
          ``until``, ``rescue``, or ``ignore_errors`` and ``register``. If a later
          play or a callback needs the other keys, ``register`` the task in a block
          that has an ``always`` section.
        - membership, membership_info, check - unready pods outside a mesh no longer
          leave the verdict ``whole``. A pod that was a member makes it ``not_whole``
          at once, and a new node after 10 minutes. Without a state, the verdict is
          ``changing`` while most listed nodes are outside. Remove spare nodes that
          are listed as ``not_ready``, and give a ``check`` without a state ``-e check_allow=changing``
          to accept a large scale-up.
        - membership, role converge - ``changed`` is reported by the hosts whose nodes
          have joined or were pruned, so their handlers run, and by the batch's first
          host only for other changes. If a handler must run once for each change,
          add ``run_once`` to the task that notifies it.
        - status, converge - only several topologies get a table, and its column NOTE
          replaces ISLANDS, UNREACHABLE, REFUSED and DONE. A script that parses the
          table should read the JSON file of ``check`` (``check_output``) instead.
      bugfixes:
        - A mesh is not ``whole`` while the members are still linked to a node that
          is not ready and gives no answer.
        - A printed command has ``ANSIBLE_HOME`` unless it is the default, because
          that variable selects the state directory.
        - A printed command has ``PUT_YOUR_VALUE_HERE`` for each of your own ``-e``
          values, and fails until you replace it.
        - A printed command now keeps the run's Vault password option, and what selects
          its state and cluster, such as ``SELFHEAL_CLUSTER_MEMORY``, ``KUBECONFIG``,
          ``K8S_AUTH_CONTEXT``, ``AWS_PROFILE`` and ``-e topology_memory``. Before,
          it could fail or use another state.
        - A run no longer repeats its round for ever if it cannot write its state,
          and a member that has lost its data is still in the maintenance of a failed
          rolling restart.
        - A run that has waited for the lock of a state in Kubernetes now obeys a
          pause that is set while it reads the cluster again.
        - A scheduled run of a topology with ``become`` or a remote connection now
          counts as scheduled. It counted as a run by hand, and so could remove a
          member that only a newer node list has.
        - The metrics ``connected_nodes`` and ``planned_nodes`` count every node of
          an island that joins the cluster.
        - The refusal ``max_prune`` counts the planned and the recent prunes separately,
          and advises to wait only if that helps.
        - Warnings and events call a node whose state is ``down`` down, and not unreachable.
        - membership - the diff of a loop starts from the loop's first run, also in
          a mesh of more than 50 nodes.
        - membership - with ``wait_timeout``, ``timings`` is the sum of all runs of
          the task, as it is in a loop.
        - membership - with ``wait_timeout``, a pause that outlasts the wait is reported
          at once, and the task fails once its node has responded for 30 seconds without
          joining. A wait that succeeds leaves no ``run_failed`` in the history.
        - membership, membership_info - a split has a finding, with the code ``apart``.
        - membership, membership_info - if a node lacks some links, ``missing`` has
          that node, and no longer its peers too.
        - rolling, maintenance - a member is done only if the other members from before,
          which the source still lists, are still members. A run whose last etcd member
          restarted with ``ETCD_FORCE_NEW_CLUSTER`` used to succeed.
      major_changes:
        - membership, membership_info - the result has the key ``nodes``, with one
          record for each node that is listed or is a member. The verdict, ``missing``,
          ``extra``, ``--diff`` and the metrics are derived from these records.
      minor_changes:
        - A removal that waits says how often to run ``converge``, and a pause says
          who set it.
        - The messages of refused and delayed removals are shorter, and end with the
          command that clears them. Under a working schedule, a delay names the time
          by which the node will be disconnected.
        - The messages on failed connections are shorter, and begin with the node
          and its problem, as in ``web3 has the wrong cookie``. In ``findings``, their
          ``evidence`` is the address.
        - The metric ``selfheal_cluster_nodes`` counts the nodes in each state.
        - erlang - A refusal for ``no_path`` groups the broken paths, as in ``web1,
          web2 cannot reach web3, web4 on port 4369``.
        - membership - ``--diff`` shows one line for each node, with its state. With
          ``--check``, it also shows a removal that has to wait. The remarks in ``picture``
          use the same words.
        - membership, membership_info - ``findings`` and the warnings begin with the
          cause of the verdict, which ``fail_on`` quotes.
        - membership, membership_info - each record in ``nodes`` has the node's inventory
          host in ``host``. If names and addresses do not match as they are, the controller
          looks up at most 100 host names. The new page "Use the diff" has plays that
          act on the records.
        - membership_info, status - if the source is down, the nodes that it last
          listed are still queried.
        - nodes inventory plugin - a short run with a cluster file uses about a tenth
          less CPU time, because Python's garbage collector skips the code that is
          already loaded.
        - status - older history and the place of the state appear only with ``-v``.
          Of several topologies, the nodes are listed only with ``--limit``.
        - 'status, converge - the report on one topology is a line such as ``chat:
          not whole: 3 of 4 connected; web3 has the wrong cookie``, followed by the
          problems and the next step. ``status`` also lists the nodes, with the states
          of the result key ``nodes``. The role ``converge``, the playbook ``check``
          and the status page show the same summary.'
        - status, converge, check - the headline names an outage, such as Redis slots
          that are not served.
    fragments:
      - connection-messages.yml
      - node-hosts.yml
      - node-records.yml
      - problems.yml
      - reports.yml
      - round-review.yml
      - run-totals.yml
      - speed.yml
      - true-verdicts.yml
      - worst-first.yml
    release_date: '2027-01-10'
