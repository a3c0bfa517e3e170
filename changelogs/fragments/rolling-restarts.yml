---
breaking_changes:
  - The playbook ``rolling`` and the module ``maintenance`` wait until the member has restarted if a task has reported a
    change, and otherwise fail at the timeout. For tasks that need no restart, such as a reload, set
    ``rolling_expect_restart`` or ``expect_restart`` to ``false``.
  - The playbook ``rolling`` also refuses service, package and reboot tasks without ``delegate_to`` in commands, in the
    roles of collections and in the dependencies of roles. An include whose file is known only during the run needs
    ``delegate_to`` in its ``apply``.
bugfixes:
  - A member that returns from maintenance is connected again during a pause.
