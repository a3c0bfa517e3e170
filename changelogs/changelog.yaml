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
        - Kubernetes - the role ``schedule`` keeps the state in ConfigMaps unless ``schedule_memory_claim``
          is set, so the account that installs it needs permission to update them.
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
        - Kubernetes - a pod now keeps its default state in its own namespace. If an
          overlay moves the pod, and you gave it access to the old namespace, set ``memory``
          in each topology to keep that state.
        - Kubernetes - before you turn on ``schedule_kubernetes_pod_monitor``, delete
          a PodMonitor with the schedule's name that you created by hand.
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
          the role ``schedule`` made the old token valid again. If you replaced a leaked
          token that way, replace it again. The role now also replaces the service
          account.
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
