"""The options of ``bulletin-board``."""

import os
import shlex
import socket
from typing import ClassVar

import attrs

from bulletin import invocation
from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.roles.server.options import LOG, tls_options
from bulletin.roles.supervisor import layout, logs
from bulletin.roles.supervisor.layout import (
    DEFAULT_BASE_PORT,
    DEFAULT_SERVERS,
    SERVERS_MAX,
    is_port_free,
    required_ports,
    reserve_port,
)
from bulletin.roles.web.options import Options as WebOptions
from bulletin.runtime import shutdown
from bulletin.runtime.errors import UsageError
from bulletin.runtime.key_options import ENCRYPTED_ONLY, KEYS, read_key_file
from bulletin.runtime.option_types import (
    CLOCK_DRIFT,
    CLOCK_OFFSET,
    DIRECTORY,
    FLAG,
    Option,
    OptionType,
    integer,
)
from bulletin.runtime.options import ProgramOptions
from bulletin.storage.directory_lock import DirectoryLock, lock_file


def _per_server(kind: OptionType) -> OptionType:
    """Return an option type that parses per-server values such as ``2=5,3=-3`` into a dict by server number."""

    def parse(text: str) -> dict[int, object]:
        pairs = [part.partition("=") for part in text.split(",")]
        return {integer(1, SERVERS_MAX).parse(server): kind.parse(value) for server, _, value in pairs}

    return OptionType(parse)


class Options(ProgramOptions):
    """The options of ``bulletin-board``."""

    table: ClassVar = (
        Option("data", DIRECTORY, "the directory for all data and logs", "bulletin-data"),
        Option(
            "servers",
            integer(1, SERVERS_MAX),
            f"the number of servers, {DEFAULT_SERVERS} for a new board; it cannot be changed later",
        ),
        Option(
            "base-port",
            integer(1, 65_535),
            f"the broker's port, {DEFAULT_BASE_PORT} for a new board; the other services use the ports "
            "after it",
        ),
        Option(
            "http-base-port",
            integer(1, 65_535),
            "the broker's port for health checks and metrics; the other services use the ports after it; "
            "by default any free ports",
        ),
        Option(
            "web-port",
            integer(1, 65_535),
            f"the port of the web UI; by default the broker's port + {layout.WEB_PORT_OFFSET}",
        ),
        *(option for option in WebOptions.table if option.name in {"hostnames", "origins"}),
        Option(
            "open",
            FLAG,
            "accept browsers and clients from other machines; restrict access with the 'policy' command",
        ),
        attrs.evolve(
            KEYS,
            doc=f"the board's key file; if not given, the file {layout.KEYS_FILE} in --data, if it exists",
        ),
        ENCRYPTED_ONLY,
        Option(
            "log", LOG, "store the replicated log in an existing etcd cluster: etcd://HOST:2379,HOST:2379"
        ),
        Option(
            "clock-offset",
            _per_server(CLOCK_OFFSET),
            "for experiments: clock offsets in seconds, by server number, such as 2=5,3=-3",
        ),
        Option(
            "clock-drift",
            _per_server(CLOCK_DRIFT),
            "for experiments: clock drift in microseconds per second, by server number, such as 2=200",
        ),
    )

    lock: DirectoryLock | None = None
    reservations: tuple[socket.socket, ...] = ()
    """The sockets that reserve the board's ports. Like the lock, they are held until the process exits."""

    def check(self) -> None:
        """Lock the data directory, check the options against the stored layout and reserve the ports."""
        if self["log"] is not None and self["log"].encrypted:
            # Import pyOpenSSL now: after parsing, `ProgramOptions` blocks it here and in all forked roles.
            tls_options(self["log"])

        directory = self["data"]
        is_new = self._lock_directory()
        if self["keys"] is None and (directory / layout.KEYS_FILE).exists():
            self["keys"] = read_key_file(directory / layout.KEYS_FILE)
        if self["encrypted-only"] and self["keys"] is None:
            create = invocation.command(invocation.ADMIN, "keys", data=directory)
            raise UsageError(f"--encrypted-only needs keys; create them with: {create}")
        for number in {**(self["clock-offset"] or {}), **(self["clock-drift"] or {})}:
            if number > self["servers"]:
                raise UsageError(
                    f"--clock-offset or --clock-drift names server {number}, but this board's servers are "
                    f"numbered 1 to {self['servers']}"
                )
        if not is_new:
            self._wait_for_old_roles()
        self._reserve_ports(is_new=is_new)
        if is_new:  # write nothing for an existing board, which must also start on a full disk
            layout.save_layout(directory, (self["servers"], self["base-port"]))
        twistd = self.parent
        if twistd is not None and not (twistd["logger"] or twistd["logfile"] or twistd["syslog"]):
            # Log to a file, to keep the terminal for messages to the user.
            os.environ[logs.PATH_VARIABLE] = str(logs.log_path(directory, "board"))
            twistd["logger"] = f"{logs.__name__}.{logs.observer.__name__}"

    def release(self) -> None:
        """Release the directory lock and the port reservations."""
        if self.lock is not None:
            self.lock.release()
        for reservation in self.reservations:
            reservation.close()

    def _lock_directory(self) -> bool:
        """Lock the data directory, and return whether the board is new.

        An existing board keeps the ``--servers`` and ``--base-port`` that it was created with. Other values
        are a usage error.
        """
        directory = self["data"]
        self.lock = DirectoryLock(directory)
        try:
            self.lock.acquire()
            stored = layout.load_layout(directory)
        except StoreBusy:
            raise UsageError(
                f"a board is already running in {directory}; use that one, or stop it first"
            ) from None
        except StoreError as error:
            raise UsageError(str(error).rstrip(".")) from None
        servers, base_port = stored or (DEFAULT_SERVERS, DEFAULT_BASE_PORT)
        self["servers"], self["base-port"] = self["servers"] or servers, self["base-port"] or base_port
        if stored not in {None, (self["servers"], self["base-port"])}:
            raise UsageError(
                f"the board in {directory} was created with --servers {servers} --base-port {base_port}, and neither can be "
                "changed; leave them out, or choose another --data for a new board"
            )
        return stored is None

    def _wait_for_old_roles(self) -> None:
        """Wait until the roles left behind by a killed supervisor have exited, since they still hold the ports."""
        path = self["data"] / layout.LAYOUT_FILE  # every role holds an inherited lock on this file
        try:
            os.close(lock_file(path))
        except StoreBusy:
            kill = f"fuser -k {shlex.quote(str(path))}"
            shutdown.print_error(
                f"The services from the previous run are still stopping. To kill them now, run: {kill}"
            )
            os.close(lock_file(path, wait=True))

    def _reserve_ports(self, *, is_new: bool) -> None:
        servers, base = self["servers"], self["base-port"]
        web, http = self["web-port"], self["http-base-port"]
        wanted = [
            ("base", port) for port in required_ports(servers, base, with_keys=self["keys"] is not None)
        ]
        wanted += [] if web is None else [("web", web)]
        wanted += [] if http is None else [("http-base", port) for port in range(http, http + 4 + servers)]
        for option, port in wanted:
            reservation = reserve_port(port)
            if reservation is not None:
                self.reservations += (reservation,)
                continue
            reason = f"port {port} is in use (to find the process, run: ss -ltnp 'sport = {port}')"
            if port > 65_535:
                reason = f"the board would need port {port}, but the highest port is 65535"
            advice = f"choose another --{option}-port"
            if option == "base" and is_new:
                free = (
                    base
                    for base in range(6555, 65_000, 1000)
                    if all(map(is_port_free, required_ports(servers, base)))
                )
                advice = f"choose another port: --base-port {next(free)}"
            elif option == "base":
                advice = "stop that program, since a board cannot change its ports"
            raise UsageError(f"{reason}; {advice}")
        if web is None:
            default = base + layout.WEB_PORT_OFFSET
            self["web-port"] = default if is_port_free(default) else layout.free_port()
