"""The laboratory of ``bulletin start --laboratory``: records the roles' messages, and injects faults.

::

    role ── probe ──▶ supervisor ── timeline ──▶ web role ──▶ the page /laboratory
           ◀── faults ──        ◀── buttons ────

The modules::

    probe           taps a role's sockets, and keeps a ring of events on the role's HTTP port
    server_probe    adds a server's log, elections, clock and faults
    descriptions    lists the fields that are recorded. Nothing else of a message is
    client_check    finds the rules that students' clients break
    laboratory      runs in the supervisor: it polls the probes, and operates the faults
    timeline        merges the probes' events, and decides which client may be named
    lamport         gives the events their Lamport clocks
    routes          the web role's part. The page is in ``roles/web/page/laboratory``

All roles are forks of the supervisor. So they inherit the secrets without a command line or a file, and
share a monotonic clock, which gives every event its true time.

``docs/teaching/laboratory.md`` describes the events.
"""
