---
minor_changes:
  - In an AWX job, advice names the template to launch, the holder of a lock or a maintenance is the job, and a pause is
    credited to the AWX user.
bugfixes:
  - An AWX job that was launched by hand no longer counts as a scheduled run.
