"""The roles' services: the core with sockets, disks and clocks.

- ``makeService`` of each role returns a :class:`bulletin.runtime.process.Process` with a :class:`bulletin.runtime.service.Role`.
- Sockets, threads and files are opened in ``startService``, because twistd may fork before it.
- Modules with options are imported before the reactor is chosen, so they import txZMQ in functions only.
- A wrong option is one line on stderr, and an exit status above 0.
"""
