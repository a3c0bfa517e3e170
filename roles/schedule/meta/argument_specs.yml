---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
argument_specs:
  main:
    short_description: Converge topologies periodically
    version_added: 1.0.0
    author:
      - The selfheal.cluster maintainers (@selfheal)
    description:
      - Runs the converge playbook periodically for the topologies in inventory files, with a systemd timer or service,
        cron, Kubernetes or AWX.
      - The role is idempotent. O(schedule_state=absent) removes everything that it created.
      - The role warns about each C(schedule_) variable that is unknown or does not apply to the schedule, unless the list
        C(topology_own_variables) has its name or a pattern such as C(schedule_awx_*).
      - The playbook C(selfheal.cluster.schedule) applies the role to localhost, or to the hosts in C(schedule_hosts).
    examples: |
      - name: Heal the topologies of a cluster file every minute
        hosts: localhost
        become: true
        roles:
          - role: selfheal.cluster.schedule
            schedule_backend: systemd
            schedule_inventories: [app.cluster.yml]
    options:
      schedule_backend:
        description: The scheduler that runs the playbook.
        type: str
        required: true
        choices: [systemd, cron, kubernetes, awx]
      schedule_state:
        description: Whether the schedule should exist.
        type: str
        choices: [present, absent]
        default: present
      schedule_name:
        description: The name of the schedule, of up to 52 lower-case letters, digits and dashes. Its units, files and
          objects are named after it, so it must be unique.
        type: str
        default: selfheal
      schedule_inventories:
        description:
          - The inventory files and directories on the controller, as you would pass them with C(-i). At least one must be a
            cluster file.
          - A relative path starts at the directory in which C(ansible-playbook) was started.
          - They are copied to where the playbook runs, in the same layout, with their variables and with the files that they
            name by a relative path, such as sources, programs, hooks and certificates.
          - The backend C(awx) reads them from its repository instead, see O(schedule_awx_inventories).
        type: list
        elements: path
        default: []
      schedule_files:
        description:
          - More files and directories of the project to copy, which the role cannot find by itself because their names are
            computed.
          - The backend C(awx) has the whole project, and ignores this option.
        type: list
        elements: path
        default: []
      schedule_fail_on_state:
        description:
          - Whether a run fails if it cannot use its stored state for a reason that does not clear by itself, such as an
            expired token. The run first makes the changes that are still safe. An outage of the Kubernetes API is only a
            warning.
          - A loop keeps running. In Kubernetes, its pod is not ready while the state is unusable, and an Event gives the
            cause. With systemd, the loop fails if the state is still unusable when its duration ends.
          - This adds V(state_unusable) to the C(fail_on) of every topology.
        type: bool
        default: true
      schedule_trial:
        description:
          - Whether to run the playbook C(status) once as the schedule will run, and to show its table. The trial stores no
            state.
          - The play fails if the trial finds a mistake in the project, cannot read a source or a cluster, or cannot start.
            Except in AWX, an earlier schedule then stays as it is.
          - Set V(false) to install a schedule before its cluster exists, or on a host on which cron does not run yet.
          - There is no trial in check mode, with O(schedule_kubernetes_output) or with O(schedule_systemd_start=false).
        type: bool
        default: true
      schedule_test_event:
        description:
          - Whether the trial sends a test event through the hook C(on_event) of each topology, with the schedule's own
            variables, secrets and network. A hook that fails counts as a mistake in the project.
        type: bool
        default: true
      schedule_playbook:
        description: The playbook to run. The default converges all topologies in one process.
        type: str
        default: selfheal.cluster.converge
      schedule_interval:
        description:
          - The time between runs, such as V(60) or V(5m). With O(schedule_loop) it is the interval of the loop.
          - The backends C(cron) and C(kubernetes) (without a loop) need whole minutes that divide an hour, or whole
            hours that divide a day. The backend C(awx) needs whole minutes that divide a day.
        type: raw
        default: 60
      schedule_deadline:
        description: The time after which a run is killed. With O(schedule_loop), how long the process may exceed
          O(schedule_loop_duration).
        type: raw
        default: 300
      schedule_loop:
        description:
          - Whether one process runs continuously and keeps its connections to the members open. By default each run
            starts a new process.
          - The backends C(systemd) and C(kubernetes) support it.
        type: bool
        default: false
      schedule_loop_duration:
        description: With O(schedule_loop), how long each process runs before it exits and is replaced. With the backend
          C(kubernetes), the container keeps running.
        type: raw
        default: 3600
      schedule_watch:
        description:
          - With O(schedule_loop), whether a topology is converged at once when its source reports a change.
          - V(auto) uses each topology's option C(watch), which by default watches if the strategy supports it. V(true)
            watches every source that supports it. V(false) watches none.
        type: str
        default: auto
      schedule_secrets:
        description:
          - The secrets that the inventory files need, keyed by name. Each is written to a file that only the run can
            read, and the environment variable C(<name>_FILE) holds its path.
          - The secret C(ANSIBLE_VAULT_PASSWORD) lets the runs decrypt the project's Vault files and values.
          - For example, with a secret C(CHAT_COOKIE), set C(cookie_file) in the inventory file to the
            P(ansible.builtin.env#lookup) lookup of C(CHAT_COOKIE_FILE).
        type: dict
        default: {}
        no_log: true
      schedule_memory_claim:
        description:
          - For the backend C(kubernetes). An existing PersistentVolumeClaim in the namespace, which holds the state
            directory.
          - Without it, the state is kept in ConfigMaps in the namespace, which runs by hand can share.
          - A topology that sets C(memory) keeps its state there instead.
        type: str
        default: ""
      schedule_memory_path:
        description:
          - For the backend C(awx). The absolute path of the state directory in the execution environment. An AWX
            administrator must mount persistent storage there.
          - A topology that sets C(memory) keeps its state there instead.
        type: str
        default: ""
      schedule_ansible_playbook:
        description:
          - For the backends C(systemd) and C(cron), the path of C(ansible-playbook) on the host.
          - The default is the first one on the PATH there. On the controller, without O(schedule_collections_path) or a
            system-wide installation of the collection, it is the one that runs the role. That one is also the
            controller's fallback.
          - The user that runs the playbook must be able to read and execute it.
        type: path
      schedule_collections_path:
        description:
          - For the backends C(systemd) and C(cron), the directory on the host that contains C(ansible_collections/selfheal/cluster), or several separated by
            colons.
          - The default is Ansible's own search path on the host. On the controller, without a system-wide installation of
            the collection, it is the search path with which you run the role.
        type: str
      schedule_systemd_user:
        description:
          - The user that runs the playbook. Runs by hand share the schedule's state if this user or root starts them.
          - By default systemd creates a temporary user for each run (C(DynamicUser)), which owns no other files. If the
            schedule uses your own installation, the default is your user.
        type: str
      schedule_systemd_settings:
        description:
          - Extra settings for the unit's C([Service]) section. They follow the role's settings, so they can relax
            restrictions, as C(ProtectHome=read-only) does.
          - A list gives one line for each value.
          - In C(Environment), a C(%) inside a URL is literal. Elsewhere systemd specifiers such as C(%d) keep their
            meaning.
          - Every user can read the unit, so a URL with a credential is refused. Use C(EnvironmentFile) for such a value.
        type: dict
        default: {}
      schedule_systemd_start:
        description: Whether to start the units now. Set V(false) when building an image in which systemd is not
          running. The units then start at the next boot.
        type: bool
        default: true
      schedule_cron_user:
        description:
          - The user that runs the playbook and owns the secret files.
          - Runs by hand share the schedule's state if this user or root starts them.
          - The default is V(root). If the schedule uses your own installation, it is your user.
        type: str
      schedule_cron_log:
        description:
          - The file to which the output of each run is appended. By default the output goes to syslog.
          - O(schedule_state=absent) does not remove it.
        type: path
      schedule_cron_mailto:
        description: The mail addresses, separated by commas, to which the output of a failed run is sent. By default no mail is sent.
        type: str
        default: ""
      schedule_kubernetes_namespace:
        description: The namespace in which the playbook runs. It has to exist. The backend C(kubernetes) requires this option.
        type: str
      schedule_kubernetes_image:
        description:
          - The image of the container, with ansible-core, this collection, and the Python libraries that its topologies need.
          - The backend C(kubernetes) requires it.
        type: str
      schedule_kubernetes_roles:
        description:
          - The RBAC rules to grant, keyed by namespace. By default the role derives the minimal rules from the
            inventory files.
          - Set this if a topology's namespace, lookup or transport is a template. If there are no rules at all, the pod
            gets no service account token.
        type: dict
      schedule_kubernetes_secret_refs:
        description:
          - Secrets that the pod reads from existing Kubernetes Secrets in its namespace, such as the application's cookie.
          - Each key names a secret, as in O(schedule_secrets). Its value has the C(name) of the Secret and the C(key) in it.
        type: dict
        default: {}
      schedule_kubernetes_wide_roles:
        description:
          - Whether the Roles also cover topologies that you add later without running the role, in the same namespaces.
          - The pod may then update every ConfigMap in the namespaces of the state, and use every lookup.
        type: bool
        default: false
      schedule_kubernetes_user:
        description: The user ID and group ID of the container. With 0 the cluster assigns them, as OpenShift requires.
        type: int
        default: 1000
      schedule_kubernetes_resources:
        description: The resource requests and limits of the container.
        type: dict
        default: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 512Mi}}
      schedule_kubernetes_failed_jobs:
        description: How many failed Jobs of the CronJob to keep. They are deleted after a day in any case.
        type: int
        default: 3
      schedule_kubernetes_pod_spec:
        description:
          - Extra fields for the pod spec, such as C(imagePullSecrets), C(nodeSelector) and C(tolerations).
          - Containers, variables and volumes are merged by name, mounts by path and ports by number. The schedule's
            container is called C(converge). Other lists are replaced, and V(null) removes a field.
          - "Put a CronJob's sidecar in C(initContainers), with C(restartPolicy: Always). In C(containers), it keeps each
            Job from ending."
        type: dict
        default: {}
      schedule_kubernetes_events:
        description:
          - With O(schedule_loop), whether the loop publishes its changes and failures as Events of its pod. This needs
            a Role with C(create) and C(patch) on C(events).
          - V(auto) leaves Events out if you may not grant these permissions, and with O(schedule_kubernetes_output).
            V(true) requires Events, and V(false) leaves them out.
        type: str
        default: auto
      schedule_kubernetes_replicas:
        description:
          - With O(schedule_loop), the number of pods. With two, nodes are still joined while one pod is lost.
          - More than one pod needs the state in ConfigMaps, and adds a PodDisruptionBudget.
        type: int
        default: 1
      schedule_kubernetes_readiness:
        description:
          - With O(schedule_loop), when the pod is ready.
          - V(topologies) requires that the last round of every topology succeeded. V(loop) requires only that the loop
            runs, so that a broken cluster does not stall a rollout.
        type: str
        choices: [topologies, loop]
        default: topologies
      schedule_kubernetes_metrics_port:
        description:
          - With O(schedule_loop), the port on which the pod serves Prometheus metrics at C(/metrics), and its readiness
            at C(/readyz), without authentication. It must be at least 1024.
          - With V(0), the pod opens no port.
        type: int
        default: 0
      schedule_kubernetes_pod_monitor:
        description: Whether to add a PodMonitor for the Prometheus Operator. It needs O(schedule_kubernetes_metrics_port).
        type: bool
        default: false
      schedule_kubernetes_alerts:
        description:
          - Whether to add the example alerts as a PrometheusRule. It needs O(schedule_kubernetes_metrics_port).
          - The alerts cover every schedule that a Prometheus scrapes, so set this for only one of them.
        type: bool
        default: false
      schedule_kubernetes_monitoring_labels:
        description: More labels for the PodMonitor and the PrometheusRule, by which your Prometheus selects them.
        type: dict
        default: {}
      schedule_kubernetes_ansible_cfg:
        description:
          - The contents of an C(ansible.cfg) that replaces the project's and the image's configuration. If it is
            empty, the project's is used, or else the image's.
          - With O(schedule_loop) the default lowers Ansible's internal polling from a thousand to ten times a second.
            Otherwise the default is empty.
        type: str
      schedule_kubernetes_output:
        description:
          - A directory on the play's host. If it is set, the manifests are written there, one per file, instead of
            being applied.
          - A relative path starts at the directory in which C(ansible-playbook) was started.
          - The Secret is not written. Create it yourself, with the name of the schedule and the keys of
            O(schedule_secrets). The values in O(schedule_secrets) are ignored.
        type: path
      schedule_kubernetes_kustomize:
        description:
          - Whether O(schedule_kubernetes_output) gets a C(kustomization.yaml), with the project's files and the pod's
            scripts as files. Apply it with C(kubectl apply -k).
          - By default the directory has only manifests, for C(kubectl apply -f).
        type: bool
        default: false
      schedule_kubernetes_sources_in_secret:
        description:
          - Whether the files of the project, other than cluster files and C(ansible.cfg), go into the Secret.
            Otherwise they go into the ConfigMap, and a file that seems to contain a plain-text secret is refused.
          - The default is V(true), or V(false) with O(schedule_kubernetes_output). There, V(true) means that you add
            each file to the Secret yourself, under the key that the pod's volume lists for it.
        type: bool
      schedule_kubernetes_kubeconfig:
        description: The kubeconfig with which the role applies the objects. This and the other connection options work
          as in M(kubernetes.core.k8s).
        type: path
      schedule_kubernetes_context:
        description: The context in the kubeconfig.
        type: str
      schedule_kubernetes_host:
        description: The URL of the Kubernetes API server.
        type: str
      schedule_kubernetes_api_key:
        description: The bearer token for the Kubernetes API server.
        type: str
        no_log: true
      schedule_kubernetes_ca_cert:
        description: A file with the CA certificates that verify the API server's certificate.
        type: path
      schedule_kubernetes_validate_certs:
        description: Whether to verify the API server's certificate.
        type: bool
      schedule_awx_host:
        description: The address of AWX, such as C(https://awx.example.net). The default is the environment variable C(CONTROLLER_HOST).
        type: str
      schedule_awx_token:
        description: A token of an administrator of AWX. The default is the environment variable C(CONTROLLER_OAUTH_TOKEN).
        type: str
        no_log: true
      schedule_awx_username:
        description: The user name of an AWX administrator, used if O(schedule_awx_token) is not set. The default is the
          environment variable C(CONTROLLER_USERNAME).
        type: str
      schedule_awx_password:
        description: The password of O(schedule_awx_username). The default is the environment variable C(CONTROLLER_PASSWORD).
        type: str
        no_log: true
      schedule_awx_validate_certs:
        description: Whether the certificate of AWX is verified.
        type: bool
        default: true
      schedule_awx_organization:
        description:
          - The AWX organization that owns the objects. The role creates it if it does not exist. The default is
            O(schedule_name).
          - The role does not modify an organization that it did not create. Such an organization must already have a
            Galaxy credential.
          - Only a system administrator may create an organization. An organization admin must name their own.
        type: str
      schedule_awx_galaxy_credentials:
        description:
          - The credentials with which AWX fetches the collections of the project's C(collections/requirements.yml). Without a credential AWX ignores that file.
          - Set an empty list if the image contains all collections.
        type: list
        elements: str
        default: [Ansible Galaxy]
      schedule_awx_image:
        description: The image of the execution environment, with Python 3.15 and ansible-core 2.22. Required with the backend C(awx).
        type: str
        default: ""
      schedule_awx_image_pull:
        description: When AWX pulls the image.
        type: str
        choices: [always, missing, never]
        default: missing
      schedule_awx_image_credential:
        description: The name of the AWX credential for the image's registry, if the registry requires one.
        type: str
      schedule_awx_project_url:
        description: The git repository with the inventory files and the playbook. Required with the backend C(awx).
        type: str
        default: ""
      schedule_awx_project_branch:
        description: The branch, tag or commit of the repository. The default is the repository's default branch.
        type: str
        default: ""
      schedule_awx_project_credential:
        description: The name of the AWX credential for the repository, if the repository requires one.
        type: str
      schedule_awx_project_dir:
        description:
          - Your checkout of O(schedule_awx_project_url) on the controller. The role writes the playbooks that AWX needs
            there, and then fails, so that you can commit and push them. It never changes an existing file.
          - By default the role writes no files.
        type: str
        default: ""
      schedule_awx_state_namespace:
        description:
          - For the backend C(awx). The Kubernetes namespace that holds the state of each topology that does not set C(memory).
          - The role creates the namespace, a service account with a Role, a binding and a lasting token, and the AWX
            credential. It connects to Kubernetes with your kubeconfig, or as O(schedule_kubernetes_kubeconfig) and the
            related options say.
          - The token may read and change every ConfigMap in the namespace, so the role refuses a namespace that has others.
          - With O(schedule_state=absent), the role removes the account and its token. The namespace and the state stay.
        type: str
        default: ""
      schedule_awx_state_host:
        description: The URL at which AWX's jobs reach the API server of O(schedule_awx_state_namespace), such as
          C(https://kubernetes.default.svc). The default is the URL at which the role reaches it.
        type: str
        default: ""
      schedule_awx_joins_only:
        description:
          - Whether to install a schedule without stored state, whose jobs only add nodes. By default the role fails if the
            jobs cannot keep the state of every topology.
          - The jobs cannot be paused, and do not report a node that stays down. The role then refuses the hook C(on_event),
            and all O(schedule_awx_operations) except V(status) and V(remove).
        type: bool
        version_added: 2.0.0
        default: false
      schedule_awx_inventories:
        description: The inventory files and directories, as paths in the repository. At least one must end in
          C(cluster.yml). If the list is empty, the paths in O(schedule_inventories) are used.
        type: list
        elements: str
        default: []
      schedule_awx_playbook:
        description: The path of the playbook in the repository. AWX cannot run a collection's playbook directly, so
          this file must import C(selfheal.cluster.converge).
        type: str
        default: converge.yml
      schedule_awx_cache:
        description:
          - How long AWX caches the project and the inventory. After that it updates them before the next job, which delays
            that job and adds one job to its database, plus two for each inventory. A push takes effect after this time, or
            when you run the role.
          - By default a new schedule gets 5 minutes, and an existing schedule keeps its value.
        type: raw
      schedule_awx_update_timeout:
        description: The timeout for an update of the project or the inventory.
        type: raw
        default: 600
      schedule_awx_instance_group:
        description:
          - The name of the AWX instance group or container group that runs all jobs and inventory updates.
          - An empty string lets AWX choose. If the option is not set, the role keeps the setting in AWX.
        type: str
      schedule_awx_forks:
        description:
          - The forks of a job. They limit only topologies that need their own tasks, such as hooks. All other
            topologies always run concurrently.
        type: int
        default: 10
      schedule_awx_slices:
        description: The number of job slices. Each slice handles a share of the topologies, and AWX distributes the
          slices among its execution nodes.
        type: int
        default: 1
      schedule_awx_credentials:
        description: The names of additional AWX credentials for the jobs, such as a Vault credential.
        type: list
        elements: str
        default: []
      schedule_awx_rolling_credentials:
        description: The names of AWX credentials that only the jobs of the operation V(rolling) get, such as a machine credential.
        type: list
        elements: str
        default: []
      schedule_awx_alert_credential:
        description:
          - The name of an AWX credential of the type C(Red Hat Ansible Automation Platform) that may read the schedule's jobs.
          - With it, O(schedule_awx_notify) reports when the scheduled jobs begin to fail, with the cause, and when they work
            again, instead of each failed job. A second schedule checks that at most every five minutes.
          - It also reports once if no scheduled job has run for four intervals and at least 15 minutes.
          - It needs the playbook C(alert.yml) beside O(schedule_awx_playbook).
        type: str
        default: ""
      schedule_awx_notify:
        description:
          - The names of AWX's notification templates that are used when a scheduled job, a rolling job or the workflow
            for removals fails, and when a removal waits for approval.
          - The role does not change these templates. It copies them to send the names of the members to remove, and alerts.
          - Notification templates that you attach in AWX stay attached.
        type: list
        elements: str
        default: []
      schedule_awx_operations:
        description:
          - What operators can launch by hand, with the image, the credentials and the state of the schedule.
          - V(status), V(pause) and V(rolling) are job templates with surveys. Each needs a playbook of its name, such as
            C(status.yml), beside O(schedule_awx_playbook).
          - V(remove) is a workflow that removes members after a person's approval. Its survey takes the place of
            C(converge_remove). It needs C(preview_removals.yml), and includes V(status).
          - V(clear_holds) is a job template that runs O(schedule_awx_playbook) with C(converge_clear_holds=true).
        type: list
        elements: str
        choices: [status, pause, rolling, remove, clear_holds]
        default: []
      schedule_awx_approvers:
        description:
          - The AWX users who may approve removals. Each gets the role Approve on the workflow, and Read on its preview.
          - The role only grants these permissions. Revoke them in AWX.
        type: list
        elements: str
        default: []
      schedule_awx_approver_teams:
        description: The AWX teams that get the same permissions as O(schedule_awx_approvers).
        type: list
        elements: str
        default: []
      schedule_awx_rolling_become:
        description: Whether the operation V(rolling) runs your tasks with privilege escalation, as C(--become) does. By
          default the role leaves that setting of the job template as it is, which is off in a new template.
        type: bool
      schedule_awx_survey:
        description:
          - The questions of an AWX survey, which lets a user set variables when launching a job. Without a survey, a
            launch cannot set variables.
          - Scheduled jobs use the default answers, so every required question needs a default.
        type: list
        elements: dict
        default: []
        options:
          variable:
            description: The variable that the answer sets.
            type: str
            required: true
          question_name:
            description: The question.
            type: str
            required: true
          question_description:
            description: A longer explanation of the question.
            type: str
          type:
            description: The kind of answer.
            type: str
            choices: [text, textarea, multiplechoice, multiselect, integer, float]
            required: true
          choices:
            description: The answers to choose from.
            type: list
            elements: str
          default:
            description: The default answer, which scheduled jobs use.
            type: raw
          required:
            description: Whether an answer is required.
            type: bool
            required: true
      schedule_awx_update_secrets:
        description:
          - Whether each run of the role writes O(schedule_secrets) to AWX. AWX does not reveal whether a secret differs, so
            that is not reported as a change.
          - With V(false), the secrets are written only when their credential is created.
        type: bool
        default: true
