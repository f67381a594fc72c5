"""The options of ``bulletin-board``."""

import os
import shlex
import socket
from typing import ClassVar

import attrs

from bulletin.core import invocation
from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.roles.server.options import LOG, tls_options
from bulletin.roles.supervisor import layout, logs
from bulletin.roles.supervisor.layout import BASE_PORT, SERVERS, SERVERS_MAX, claim, is_free, ports
from bulletin.roles.web import Options as PageOptions
from bulletin.runtime import shutdown
from bulletin.runtime.key_options import ENCRYPTED_ONLY, KEYS, read
from bulletin.runtime.options import (
    CLOCK_DRIFT,
    CLOCK_OFFSET,
    DIRECTORY,
    FLAG,
    Kind,
    Mistake,
    Option,
    RoleOptions,
    integer,
)
from bulletin.storage.directory import DirectoryLock, lock_file


def _each_server(kind: Kind) -> Kind:
    """A value for each of some servers, such as ``2=5,3=-3``: a mapping from the servers' numbers."""

    def parse(text: str) -> dict[int, object]:
        pairs = [part.partition("=") for part in text.split(",")]
        return {integer(1, SERVERS_MAX).parse(server): kind.parse(value) for server, _, value in pairs}

    return Kind(parse)


class Options(RoleOptions):
    """The options of ``bulletin-board``."""

    table: ClassVar = (
        Option("data", DIRECTORY, "the directory for all data and logs", "bulletin-data"),
        Option(
            "servers",
            integer(1, SERVERS_MAX),
            f"the number of servers, {SERVERS} for a new board; it cannot be changed later",
        ),
        Option(
            "base-port",
            integer(1, 65_535),
            f"the broker's port, {BASE_PORT} for a new board; the other roles use the ports after it",
        ),
        Option(
            "http-base-port",
            integer(1, 65_535),
            "the port of the broker's health page; the other roles use the ports after it; free ports if not given",
        ),
        Option(
            "web-port",
            integer(1, 65_535),
            f"the port of the page in the browser; the broker's port + {layout.WEB_PORT_ON} if not given",
        ),
        *(option for option in PageOptions.table if option.name in {"hostnames", "origins"}),
        Option("open", FLAG, "accept browsers and clients from other machines; there is no password"),
        attrs.evolve(
            KEYS, doc=f"the board's key file; if not given, the file {layout.KEYS} in --data, if it exists"
        ),
        ENCRYPTED_ONLY,
        Option("log", LOG, "have the board's log in an etcd that runs already: etcd://HOST:2379,HOST:2379"),
        Option(
            "clock-offset",
            _each_server(CLOCK_OFFSET),
            "for experiments: how many seconds the clocks of some servers are wrong, such as 2=5,3=-3",
        ),
        Option(
            "clock-drift",
            _each_server(CLOCK_DRIFT),
            "for experiments: how many microseconds a second the clocks of some servers gain, such as 2=200",
        ),
    )

    lock: DirectoryLock | None = None
    claims: tuple[socket.socket, ...] = ()
    """The data directory and the reserved ports, held until the process ends."""

    def check(self) -> None:
        """Lock the data directory, compare its board with the options, and reserve the ports."""
        if self["log"] is not None and self["log"].encrypted:
            tls_options(
                self["log"]
            )  # now, because `RoleOptions` keeps OpenSSL out afterwards, also of all roles
        directory = self["data"]
        is_new = self._take_directory()
        if self["keys"] is None and (directory / layout.KEYS).exists():
            self["keys"] = read(directory / layout.KEYS)
        if self["encrypted-only"] and self["keys"] is None:
            create = invocation.command(invocation.ADMIN, "keys", data=directory)
            raise Mistake(f"--encrypted-only needs keys; create them with: {create}")
        for number in {**(self["clock-offset"] or {}), **(self["clock-drift"] or {})}:
            if number > self["servers"]:
                raise Mistake(f"there is no server {number}; this board has {self['servers']}")
        if not is_new:
            self._wait_for_roles()
        self._claim_ports(is_new=is_new)
        if is_new:  # an existing board must start on a full disk, too
            layout.remember(directory, (self["servers"], self["base-port"]))
        twistd = self.parent
        if twistd is not None and not (twistd["logger"] or twistd["logfile"] or twistd["syslog"]):
            # The terminal is for messages to the user.
            os.environ[logs.VARIABLE] = str(logs.path_of(directory, "board"))
            twistd["logger"] = f"{logs.__name__}.{logs.observer.__name__}"

    def release(self) -> None:
        """Release the directory and the ports."""
        if self.lock is not None:
            self.lock.release()
        for held in self.claims:
            held.close()

    def _take_directory(self) -> bool:
        """Lock the data directory, and find out whether the board is new."""
        directory = self["data"]
        self.lock = DirectoryLock(directory)
        try:
            self.lock.acquire()
            before = layout.recall(directory)
        except StoreBusy:
            raise Mistake(
                f"a board already runs with the data in {directory}; use that one, or stop it first"
            ) from None
        except StoreError as error:
            raise Mistake(str(error).rstrip(".")) from None
        servers, base_port = before or (SERVERS, BASE_PORT)
        self["servers"], self["base-port"] = self["servers"] or servers, self["base-port"] or base_port
        if before not in {None, (self["servers"], self["base-port"])}:
            raise Mistake(
                f"the board in {directory} was created with --servers {servers} --base-port {base_port}, and neither can be "
                "changed; leave them out, or choose another --data for a new board"
            )
        return before is None

    def _wait_for_roles(self) -> None:
        """Wait until the roles of a supervisor that was killed have ended: they still use the ports."""
        path = self["data"] / layout.REMEMBERED  # which each of them has locked
        try:
            os.close(lock_file(path))
        except StoreBusy:
            kill = f"fuser -k {shlex.quote(str(path))}"
            shutdown.say(f"The roles of the last start are still stopping. To end them at once: {kill}")
            os.close(lock_file(path, wait=True))

    def _claim_ports(self, *, is_new: bool) -> None:
        servers, base = self["servers"], self["base-port"]
        web, http = self["web-port"], self["http-base-port"]
        wanted = [("base", port) for port in ports(servers, base, with_keys=self["keys"] is not None)]
        wanted += [] if web is None else [("web", web)]
        wanted += [] if http is None else [("http-base", port) for port in range(http, http + 4 + servers)]
        for option, port in wanted:
            held = claim(port)
            if held is not None:
                self.claims += (held,)
                continue
            why = f"port {port} is in use (ss -ltnp 'sport = {port}' shows by whom)"
            if port > 65_535:
                why = f"the board would need port {port}, but the last one is 65535"
            advice = f"choose another --{option}-port"
            if option == "base" and is_new:
                free = (base for base in range(6555, 65_000, 1000) if all(map(is_free, ports(servers, base))))
                advice = f"choose another port: --base-port {next(free)}"
            elif option == "base":
                advice = "stop that program, since a board cannot change its ports"
            raise Mistake(f"{why}; {advice}")
        if web is None:
            usual = base + layout.WEB_PORT_ON
            self["web-port"] = usual if is_free(usual) else layout.free_port()
