---
minor_changes:
  - membership, membership_info - ``findings`` and the warnings begin with the cause of the verdict, which ``fail_on``
    quotes.
  - status, converge, check - the headline names an outage, such as Redis slots that are not served.
  - A removal that waits says how often to run ``converge``, and a pause says who set it.
bugfixes:
  - A printed command has ``ANSIBLE_HOME`` unless it is the default, because that variable selects the state directory.
