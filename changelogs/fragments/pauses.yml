---
breaking_changes:
  - The playbook ``pause`` and the module ``membership_pause`` fail if a schedule on the same host, or one that was
    installed from it, would not see the pause. The role ``schedule`` fails if the new schedule would miss a pause.
  - If a state file and its copy are damaged, or a state's ConfigMap is, ``converge`` changes nothing and fails.
  - Runs obey the pause of a topology that has another name and mostly the same nodes. The finding ``paused_elsewhere``
    is gone.
  - The playbook ``rolling`` refuses a task that schedules a restart after a package task or another restart.
bugfixes:
  - A pause stays in force after an edit of the topology's name, source, driver or ``policy.scope``, and after damage to
    the state file.
  - Two cluster files with the same topology name and written lists that have no node in common get separate states, so
    that neither can end the other's pause.
