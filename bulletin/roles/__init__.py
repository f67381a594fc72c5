"""The long-running services. Each role connects its part of the core to sockets, disks and clocks.

- Each role's ``makeService`` returns a :class:`bulletin.runtime.process.Process` that runs a
  :class:`bulletin.runtime.service.Role`.
- Sockets, threads and files are opened in ``startService``, because twistd may fork before calling it.
- Modules that define options are imported before the reactor is chosen, so they import txZMQ only inside
  functions.
- An invalid option prints one line to stderr and exits with a non-zero status.
"""
