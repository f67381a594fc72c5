"""The long-running services. Each role connects its part of the core to sockets, disks and clocks.

::

    server/, broker, proxy        the replicated board; distributes requests; forwards new posts
    reference, reference_relay    registers servers and synchronizes clocks; lets several act as one
    web/, rendering/              serves browsers and scripts; its formulas, code and pictures
    supervisor/, machine/         runs all roles on one machine; joins machines into one board
    laboratory/                   records the roles' messages, and injects faults
    mail/, oidc/                  e-mail; single sign-on
    outgoing_http, push_relay     connections to outside services; relays them for isolated servers
    bot                           a load generator
    health_check, journald        the health check for containers; logging to the systemd journal

- Each role's ``makeService`` returns a :class:`bulletin.runtime.process.Process` that runs a
  :class:`bulletin.runtime.service.Role`.
- Sockets, threads and files are opened in ``startService``, because twistd may fork before calling it.
- Modules that define options are imported before the reactor is chosen, so they import txZMQ only inside
  functions.
- An invalid option prints one line to stderr and exits with a non-zero status.
"""
