---
minor_changes:
  - nodes inventory plugin - a short run with a cluster file uses about a tenth less CPU time, because Python's garbage
    collector skips the code that is already loaded.
