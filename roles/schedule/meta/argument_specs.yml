---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
argument_specs:
  main:
    short_description: Converge topologies periodically
    version_added: 0.1.0
    author:
      - The selfheal.cluster maintainers (@selfheal)
    description:
      - Has the topologies of inventory files converged periodically, by a systemd timer or service, by cron, by Kubernetes or by AWX.
      - Applying the role again changes nothing. O(schedule_state=absent) removes everything that it made.
    options:
      schedule_backend:
        description: What runs the playbook.
        type: str
        required: true
        choices: [systemd, cron, kubernetes, awx]
      schedule_state:
        description: Whether the schedule should exist.
        type: str
        choices: [present, absent]
        default: present
      schedule_name:
        description: The name of the schedule. The names of all its objects are made from it, so each schedule needs a name of its own.
        type: str
        default: selfheal
      schedule_inventories:
        description:
          - Inventory files on the control host. Their names end in C(cluster.yml). They are copied to where the playbook runs.
          - The backend C(awx) reads them from a project instead, see O(schedule_awx_inventories).
        type: list
        elements: path
        default: []
      schedule_playbook:
        description: The playbook that is run. The default has all topologies of the files in one process.
        type: str
        default: selfheal.cluster.converge
      schedule_interval:
        description: The time between two runs, such as V(60) or V(5m), and with O(schedule_loop) between two full rounds.
        type: raw
        default: 60
      schedule_deadline:
        description: The time after which a run is stopped. With O(schedule_loop), the time by which it may exceed its duration.
        type: raw
        default: 300
      schedule_loop:
        description:
          - Whether one process runs continuously and keeps its connections to the members. By default each run is a process of its own.
          - The backends C(systemd) and C(kubernetes) support it.
        type: bool
        default: false
      schedule_loop_duration:
        description: The time after which the process of O(schedule_loop) ends by itself and is replaced by a new one.
        type: raw
        default: 3600
      schedule_watch:
        description:
          - With O(schedule_loop), whether a topology is converged at once when its source reports a change.
          - V(auto) uses the option C(watch) of each topology. Its default is to watch if the source can be watched. V(true) watches every
            source that can be watched, V(false) none.
        type: str
        default: auto
      schedule_secrets:
        description:
          - Secrets that the inventory files need, by name. Each is written to a file that only the run can read. The environment variable of this
            name with C(_FILE) appended contains its path. So an inventory file sets C(cookie_file) with the lookup P(ansible.builtin.env#lookup) of
            C(CHAT_COOKIE_FILE).
        type: dict
        default: {}
        no_log: true
      schedule_memory_claim:
        description:
          - For the backend C(kubernetes), a PersistentVolumeClaim of the namespace in which runs remember what those before them saw and did.
          - Without one each Job begins anew, and so does each pod of O(schedule_loop). The role then says what single runs will never do.
        type: str
        default: ""
      schedule_memory_path:
        description:
          - For the backend C(awx), a directory of the execution environment in which jobs remember what those before them saw and did. An administrator
            has to mount something there that outlives a job, see the guide.
          - Without one each job begins anew. The role then says what it will never do.
        type: str
        default: ""
      schedule_ansible_playbook:
        description:
          - For the backends C(systemd) and C(cron), the path of C(ansible-playbook) on the host. The default is the first one on the PATH there.
          - The user of the runs has to be able to read and run it.
        type: path
      schedule_collections_path:
        description:
          - For the backends C(systemd) and C(cron), the directory on the host that contains C(ansible_collections/selfheal/cluster), or several separated by
            colons. The default is Ansible's own search path on the host.
        type: str
      schedule_systemd_user:
        description: The user of the runs. By default systemd creates a temporary user for each run (C(DynamicUser)), which owns no other files.
        type: str
      schedule_systemd_settings:
        description:
          - More lines for the section C([Service]) of the unit. They come after its own, and can relax restrictions, as with C(ProtectHome=read-only).
          - A list gives one line for each value.
          - In C(Environment), a C(%) in a URL stays text. Elsewhere the specifiers of systemd, such as C(%d), keep their meaning.
        type: dict
        default: {}
      schedule_systemd_start:
        description: Whether the units are started now. Set V(false) when you build an image, where systemd does not run. They start at the next boot.
        type: bool
        default: true
      schedule_cron_user:
        description: The user of the runs, who owns the secrets.
        type: str
        default: root
      schedule_cron_log:
        description:
          - The file to which the output of each run is appended. By default the output goes to syslog.
          - O(schedule_state=absent) does not remove it.
        type: path
      schedule_cron_mailto:
        description: The mail address to which the output of a failed run is sent. By default no mail is sent.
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
          - The rules of a Role for each namespace, as Kubernetes defines them. By default they follow from the inventory files and are exactly those that
            discovery with the pod's service account needs.
          - Set them if the namespace, the lookup or the transport of a topology is a template. If there is no role at all, the pod gets no token.
        type: dict
      schedule_kubernetes_user:
        description: The number of the user and of the group of the container. With 0 the cluster chooses them, as OpenShift requires.
        type: int
        default: 1000
      schedule_kubernetes_resources:
        description: What the container requests, and its limits.
        type: dict
        default: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 512Mi}}
      schedule_kubernetes_failed_jobs:
        description: How many failed Jobs of the CronJob are kept, for a day at most.
        type: int
        default: 3
      schedule_kubernetes_pod_spec:
        description: More fields for the specification of the pod, such as C(imagePullSecrets), C(nodeSelector) and C(tolerations).
        type: dict
        default: {}
      schedule_kubernetes_ansible_cfg:
        description:
          - The text of an C(ansible.cfg) that replaces the one of the image. With an empty text the one of the image is used.
          - By default a loop gets one that lowers Ansible's internal polling from a thousand to ten times a second.
        type: str
      schedule_kubernetes_output:
        description:
          - A directory on the host of the play. The manifests are written to it, each to a file of its own, and are not applied.
          - A relative path starts at the directory in which C(ansible-playbook) was started.
          - The Secret is not written. Create it yourself, with the name of the schedule and the keys of O(schedule_secrets). The values there are ignored.
        type: path
      schedule_kubernetes_kubeconfig:
        description: The kubeconfig for the API to which the objects are applied. This and the next options mean the same as in M(kubernetes.core.k8s).
        type: path
      schedule_kubernetes_context:
        description: The context in the kubeconfig.
        type: str
      schedule_kubernetes_host:
        description: The URL of the API.
        type: str
      schedule_kubernetes_api_key:
        description: The token for it.
        type: str
        no_log: true
      schedule_kubernetes_ca_cert:
        description: A file with the certificates of the authorities that may sign the certificate of the API.
        type: path
      schedule_kubernetes_validate_certs:
        description: Whether the certificate of the API is verified.
        type: bool
      schedule_awx_host:
        description: The address of AWX, such as C(https://awx.example.net). The default is the environment variable C(CONTROLLER_HOST).
        type: str
      schedule_awx_token:
        description: A token of an administrator of AWX. The default is the environment variable C(CONTROLLER_OAUTH_TOKEN).
        type: str
        no_log: true
      schedule_awx_username:
        description: An administrator of AWX, if O(schedule_awx_token) is not set. The default is the environment variable C(CONTROLLER_USERNAME).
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
          - The organization that owns the objects. The role makes it if it does not exist. The default is O(schedule_name).
          - The role does not change an organization that it did not make. Such an organization needs a Galaxy credential.
        type: str
      schedule_awx_galaxy_credentials:
        description:
          - The credentials with which AWX fetches the collections of the project's C(collections/requirements.yml). Without a credential AWX ignores that file.
          - Set an empty list if the image contains all collections.
        type: list
        elements: str
        default: [Ansible Galaxy]
      schedule_awx_image:
        description: The image of the execution environment, with ansible-core 2.19 or newer. Required with the backend C(awx).
        type: str
        default: ""
      schedule_awx_image_pull:
        description: When AWX pulls the image.
        type: str
        choices: [always, missing, never]
        default: missing
      schedule_awx_image_credential:
        description: The credential of AWX for the registry of the image, if it requires one.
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
        description: The credential of AWX for the repository, if it requires one.
        type: str
      schedule_awx_inventories:
        description: The inventory files, each a path in the repository that ends in C(cluster.yml). Required with the backend C(awx).
        type: list
        elements: str
        default: []
      schedule_awx_playbook:
        description: The path of the playbook in the repository. AWX cannot run a playbook of a collection, so this file imports C(selfheal.cluster.converge).
        type: str
        default: converge.yml
      schedule_awx_cache:
        description: How long the project and the inventory are used without an update. After that they are updated before a job, which delays it.
        type: raw
        default: 300
      schedule_awx_update_timeout:
        description: The time after which AWX gives up an update of the project or of the inventory.
        type: raw
        default: 600
      schedule_awx_forks:
        description:
          - How many topologies with tasks of their own a job works on at the same time. All others it converges side by side in any case.
        type: int
        default: 10
      schedule_awx_slices:
        description: The number of jobs into which a run is split. Each has a share of the topologies, and AWX distributes them to its execution nodes.
        type: int
        default: 1
      schedule_awx_credentials:
        description: The names of further credentials for the jobs, such as that of a vault.
        type: list
        elements: str
        default: []
      schedule_awx_notify:
        description: The names of AWX's notification templates that are used when a job fails.
        type: list
        elements: str
        default: []
      schedule_awx_survey:
        description:
          - Questions whose answers a launch may set as variables, each as in AWX's survey specification. Without one a launch sets no variables.
          - A scheduled job uses their defaults, so none may be required without a default.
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
            description: More about it.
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
            description: The answer of scheduled jobs.
            type: raw
          required:
            description: Whether it has to be answered.
            type: bool
            required: true
      schedule_awx_update_secrets:
        description:
          - Whether O(schedule_secrets) are written again. AWX does not show whether a secret differs, so this is always a change.
          - By default secrets are written once, when the credential is made.
        type: bool
        default: false
