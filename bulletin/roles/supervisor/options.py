"""The options of ``bulletin-board``."""

import errno
import os
import shlex
import socket
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import ClassVar

import attrs

from bulletin import invocation
from bulletin.core.store.errors import StoreBusy, StoreError
from bulletin.i18n import UserError
from bulletin.roles.machine.invitations import Secret
from bulletin.roles.machine.options import ADVERTISE, MACHINE_ADDRESS
from bulletin.roles.machine.topology import BASE_PORT_MAX, DEFAULT_BASE_PORT, Topology, server_name
from bulletin.roles.machine.topology_file import (
    load_shared_options,
    load_topology,
    save_shared_options,
    update_topology,
)
from bulletin.roles.mail.options import MAIL_OPTIONS, check_mail_options
from bulletin.roles.server.options import (
    LOG,
    REFUSE_COMMANDS,
    Options as ServerOptions,
    check_certificates,
    check_hold,
)
from bulletin.roles.supervisor import identity, join, layout, logs
from bulletin.roles.supervisor.layout import (
    DEFAULT_DATA,
    DEFAULT_SERVERS,
    REMEMBERED_OPTIONS,
    SERVERS_MAX,
    required_ports,
)
from bulletin.roles.web.options import FILE_CACHE, NO_PREVIEWS, SSO_SECRET, Options as WebOptions
from bulletin.runtime import shutdown
from bulletin.runtime.daemon import has_log_option, is_in_background
from bulletin.runtime.environment import read_variable
from bulletin.runtime.errors import UsageError
from bulletin.runtime.key_options import (
    ENCRYPTED_ONLY,
    INTERNAL_KEYS_FILE,
    KEYS,
    create_key_file,
    read_key_file,
)
from bulletin.runtime.option_types import (
    CLOCK_DRIFT,
    CLOCK_OFFSET,
    DIRECTORY,
    FLAG,
    HOST_PORT,
    Option,
    OptionType,
    integer,
)
from bulletin.runtime.options import ProgramOptions
from bulletin.runtime.reservations import bind_error, is_port_free, require_loopback, reserve_port
from bulletin.runtime.twistd_options import as_service_user
from bulletin.runtime.web_options import CLOSED_UNTIL_SETUP, NO_PUSH, PUSH_ORIGINS
from bulletin.storage.blobs.s3_bucket import check_requirements
from bulletin.storage.disk.directory_lock import DirectoryLock, lock_file
from bulletin.storage.offline.offline_reader import find_server_directories
from bulletin.storage.offline.siblings import find_voter_count
from bulletin.storage.recovery.replacement import is_replacement_unfinished
from bulletin.storage.recovery.restore import is_restore_unfinished
from bulletin.system.paths import exists
from bulletin.transport.curve import for_clients


def _per_server(kind: OptionType) -> OptionType:
    """Return an option type that parses per-server values such as ``2=5,3=-3`` into a dict by server number."""

    def parse(text: str) -> dict[int, object]:
        pairs = [part.partition("=") for part in text.split(",")]
        return {integer(1, 9999).parse(server): kind.parse(value) for server, _, value in pairs}

    return OptionType(parse)


class Options(ProgramOptions):
    """The options of ``bulletin-board``."""

    purpose = (
        "Runs a whole board on this machine: the broker, the proxy, the reference, three servers and the "
        "web UI. It needs no options. Only this machine can connect, unless you add --open."
    )
    example = "--data my-board"
    table: ClassVar = (
        Option("data", DIRECTORY, "the directory for all data and logs", DEFAULT_DATA),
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
        Option("metrics", HOST_PORT, "HOST:PORT for the metrics of all services, such as 127.0.0.1:9110"),
        Option(
            "web-port",
            integer(1, 65_535),
            f"the port of the web UI; by default the broker's port + {layout.WEB_PORT_OFFSET}",
        ),
        *(option for option in WebOptions.table if option.name in {"address", "hostnames", "origins"}),
        CLOSED_UNTIL_SETUP,
        PUSH_ORIGINS,
        NO_PUSH,
        *MAIL_OPTIONS,
        REFUSE_COMMANDS,
        SSO_SECRET,
        FILE_CACHE,
        NO_PREVIEWS,
        Option(
            "open",
            FLAG,
            "accept browsers and clients from other machines, and offer the encrypted client ports too; the "
            "board is then closed until the setup link or the 'policy' command is used",
        ),
        Option(
            "join",
            MACHINE_ADDRESS,
            "join the board of the machine at this address; the 'add-machine' command there prints it. "
            "On a machine that has joined: the new address of another, if all have changed",
        ),
        Option(
            "secret", OptionType(Secret.parse), "the one-time secret for --join; safer to set in the variable"
        ),
        ADVERTISE,
        attrs.evolve(
            KEYS,
            doc=f"the board's key file, or none; by default the file {layout.KEYS_FILE} in --data, which --open "
            "creates. Without that file, the board protects only its internal ports, with the file "
            f"{INTERNAL_KEYS_FILE}",
        ),
        ENCRYPTED_ONLY,
        Option(
            "log", LOG, "store the replicated log in an existing etcd cluster: etcd://HOST:2379,HOST:2379"
        ),
        *(
            attrs.evolve(option, default=None)
            for option in ServerOptions.table
            if option.name in {"retain-seconds", "files", "trace", "hold-upgrade"}
        ),
        Option(
            "laboratory",
            FLAG,
            "for teaching: add the page /laboratory, which shows the messages between the services, and has "
            "buttons that break the servers",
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

    topology: Topology | None = None
    """The board's machines at startup, or None if it has never had a second one."""

    def store_values(self, values: Mapping[str, str], table: Sequence[Option]) -> None:
        """Parse the options. An empty value clears one of the `REMEMBERED_OPTIONS`."""
        self._given = {
            option.name: values.get(option.name, read_variable(self.environment, option.variable) or "")
            for option in table
            if option.name in REMEMBERED_OPTIONS
            and (option.name in values or option.variable in self.environment)
        }
        values = {name: text for name, text in values.items() if text or name not in REMEMBERED_OPTIONS}
        with as_service_user(self.parent):
            super().store_values(values, table)

    def check(self) -> None:
        """Lock the data directory, join a board if asked to, check the stored layout and reserve the ports."""
        self._check_reactor()
        self._check_log()
        directory = self["data"]
        self._lock_directory()
        self._check_recovery()
        self._check_hold()
        require_loopback()
        if self._must_join():
            self._join()
        is_new = self._load_layout()
        self._load_topology()
        shared = self._complete_shared_options()
        self._check_log()  # it may be a remembered one now
        self._check_files()
        check_mail_options(self)
        self._load_keys()
        numbers = range(1, self["servers"] + 1) if self.topology is None else self.topology.own.servers
        for number in {**(self["clock-offset"] or {}), **(self["clock-drift"] or {})}:
            if number not in numbers:
                raise UsageError(
                    f"--clock-offset or --clock-drift names server {number}, but this machine's servers are "
                    f"numbered {', '.join(map(str, numbers))}"
                )
        if not is_new:
            self._wait_for_old_roles()
        if self.topology is not None:
            identity.reset_foreign_reference(directory, self.topology)
        self._reserve_ports(is_new=is_new)
        self._use_default_keys()
        if is_new:  # write nothing else for an existing board, which must also start on a full disk
            layout.save_layout(directory, (self["servers"], self["base-port"]))
        self._store_shared_options(shared)
        if "logger" in (self.parent or ()):  # twist has other options
            self._choose_output(is_new=is_new and self.topology is None)

    def _load_keys(self) -> None:
        path = self["data"] / layout.KEYS_FILE
        if self["keys"] is None and "keys" not in self.explicit and exists(path):
            self["keys"] = read_key_file(path)
        if self["encrypted-only"] and not self._encrypts_clients():
            create = invocation.command(invocation.ADMIN, "keys", data=self["data"])
            raise UsageError(f"--encrypted-only needs keys; create them with: {create}")

    def _needs_default_keys(self) -> bool:
        """Return whether the data directory has no file ``keys``, and the operator gave no ``--keys``."""
        return self["keys"] is None and "keys" not in self.explicit

    def _encrypts_clients(self) -> bool:
        """Return whether the board will have encrypted client ports, once its default keys are created."""
        return bool(self["open"]) if self._needs_default_keys() else for_clients(self["keys"]) is not None

    def _use_default_keys(self) -> None:
        """Read or create the default keys, which keep the machine's other users from joining with their roles.

        With ``--open`` they also encrypt clients' connections, so that no password needs to cross the network
        in clear text.
        """
        if not self._needs_default_keys():
            return
        is_internal = not self._encrypts_clients()
        path = self["data"] / (INTERNAL_KEYS_FILE if is_internal else layout.KEYS_FILE)
        try:
            self["keys"] = (
                read_key_file(path) if exists(path) else create_key_file(path, is_internal=is_internal)
            )
        except OSError as error:
            raise UsageError(
                "{path} cannot be written: {why}. If the disk is full, start once with --keys none, and free "
                "some space",
                path=path,
                why=error.strerror,
            ) from None

    def _choose_output(self, *, is_new: bool) -> None:
        directory = self["data"]
        if not has_log_option(self.parent):
            # Log to a file, to keep the terminal for messages to the user.
            self.log_file = logs.BoardLog(logs.log_path(directory, "board"))
            with suppress(OSError):  # the disk may be full
                self.log_file.open()  # now, because twistd writes the first line as root
        if is_new and is_in_background(self.parent):  # a daemon cannot print the link, and must not log it
            setup = invocation.command(invocation.ADMIN, "setup", data=directory)
            shutdown.print_error(f"This is a new board. To get its setup link, run: {setup}")

    def release(self) -> None:
        """Release the directory lock, the port reservations and the log file."""
        if self.log_file is not None:
            self.log_file.close()
        if self.lock is not None:
            self.lock.release()
        for reservation in self.reservations:
            reservation.close()

    def _check_reactor(self) -> None:
        """Refuse a reactor with a foreign event loop, which the forked roles would share."""
        twistd = self.parent or {}
        if twistd.get("reactorName", twistd.get("reactor")) not in {
            None,
            "default",
            "epoll",
            "poll",
            "select",
        }:
            raise UsageError("a whole board needs the reactor epoll, poll or select. Leave out --reactor")

    def _check_log(self) -> None:
        if self["log"] is not None and self["laboratory"]:
            raise UsageError("--laboratory shows the servers' own Raft, so it cannot be combined with --log")
        check_certificates(self["log"])

    def _lock_directory(self) -> None:
        directory = self["data"]
        self.lock = DirectoryLock(directory)
        try:
            self.lock.acquire()
        except StoreBusy:
            raise UsageError(
                f"a board is already running in {directory}; use that one, or stop it first"
            ) from None
        except StoreError as error:
            raise UsageError(str(error).rstrip(".")) from None

    def _check_recovery(self) -> None:
        """Refuse a directory that is halfway through a recovery, in which a new, empty board would start."""
        directory = self["data"]
        if is_replacement_unfinished(directory):
            raise UsageError("a rescue or a restore in {data} was interrupted. Run it again", data=directory)
        # Once a board has started, such a draft is that of a server which was killed while creating its tables.
        if not exists(directory / layout.LAYOUT_FILE) and is_restore_unfinished(directory / server_name(1)):
            raise UsageError("a restore into {data} was interrupted. Run it again", data=directory)

    def _check_hold(self) -> None:
        """Refuse here what the servers would refuse, before any role has written to the directory."""
        for server in find_server_directories(self["data"]) if self["hold-upgrade"] else ():
            if server.parent == self["data"]:
                check_hold(server)

    def _must_join(self) -> bool:
        """Return whether to join a board now. A machine that has joined ignores the secret that it used."""
        directory, inviter, secret = self["data"], self["join"], self["secret"]
        is_unfinished = join.is_join_unfinished(directory)
        if inviter is None and is_unfinished:
            raise UsageError(
                "this machine has not finished joining its board. Repeat the command with --join, or delete "
                "{data} to start a new board",
                data=directory,
            )
        if not is_unfinished and any(directory.glob("server*/")) | exists(directory / layout.LAYOUT_FILE):
            topology = load_topology(directory)
            if inviter is None or (topology is not None and self._names_own_board(topology)):
                return False
            raise UsageError(
                "{data} already holds a board, or a copy of one, and only an empty directory can join. Delete it, or "
                "choose another --data. To start what it holds instead, leave out --join and --secret",
                data=directory,
            )
        if (inviter is None) != (secret is None):
            raise UsageError(
                "use --join and --secret together, as 'add-machine' prints them. If this machine has joined "
                "already, check --data, and that its disk is mounted"
            )
        return inviter is not None

    def _names_own_board(self, topology: Topology) -> bool:
        """Return whether ``--secret`` is this machine's, or without one, whether ``--join`` may be of its board."""
        if self["secret"] is None:
            others = {(each.host, each.base_port) for each in topology.records if each.id != topology.own_id}
            is_listed = attrs.astuple(self["join"]) in others
            return is_listed or len(topology.machines) > 1
        keys = self["keys"] or read_key_file(self["data"] / layout.KEYS_FILE)
        return self["secret"].board_key == keys.public and identity.has_joined_with(
            self["data"], topology, self["secret"]
        )

    def _join(self) -> None:
        if self["secret"] is None or self["servers"] not in {None, 1} or self["keys"]:
            raise UsageError("--join needs --secret, and cannot be combined with --servers or --keys")
        self["servers"], self["base-port"] = 1, self["base-port"] or DEFAULT_BASE_PORT
        if self["base-port"] > BASE_PORT_MAX:
            raise UsageError(f"--base-port can be at most {BASE_PORT_MAX} on a machine that joins")
        self._reserve_ports(is_new=True, is_joining=True)  # before the secret is used up
        join.join(self["data"], self["join"], self["secret"], self["advertise"], self["base-port"])
        if self["log"] is not None and "log" not in load_shared_options(self["data"]):
            raise UsageError("that board does not use etcd. Repeat the command without --log")

    def _load_topology(self) -> None:
        directory = self["data"]
        self.topology = topology = load_topology(directory)
        if topology is None:
            return
        self.topology = topology = identity.adopt_cluster(
            directory, topology, is_log_given="log" in self._given
        )
        if topology.own_id in topology.removed:
            raise UsageError(
                "this machine was removed from its board. To join again, delete {data} and use a new secret",
                data=directory,
            )
        self["keys"] = for_clients(self["keys"]) or read_key_file(directory / layout.KEYS_FILE)
        identity.refuse_copy_of_running_machine(directory, topology, self["keys"])
        if self["advertise"] not in {None, topology.own.host}:
            self.topology = update_topology(directory, lambda latest: latest.with_own(host=self["advertise"]))

    def _check_files(self) -> None:
        if self["files"] is not None:
            check_requirements(self.environment)

    def _complete_shared_options(self) -> dict[str, str]:
        """On a board that spans machines, fill in the remembered options. Return all shared ones as text."""
        given = self._given | {"advertise": self["advertise"]}  # for add-machine
        if self["log"] is not None:
            given["log"] = self["log"].absolute_url
        if self.topology is None:
            return {name: text for name, text in given.items() if text}
        stored = load_shared_options(self["data"])
        if self["log"] is not None and "log" not in stored:
            self._check_move_to_etcd(self.topology)
        remembered = {name: text for name, text in stored.items() if name in REMEMBERED_OPTIONS}
        self["remembered"] = sorted(remembered.keys() - self._given.keys())
        for option in self.table:
            if option.name in self["remembered"]:
                self[option.name] = option.parse(remembered[option.name])
        return {name: text for name, text in (remembered | given).items() if text}

    def _check_move_to_etcd(self, topology: Topology) -> None:
        """Refuse a ``--log`` that the servers would refuse, before it is remembered."""
        if (find_voter_count(self["data"] / name for name in topology.own.server_names) or 0) > 1:
            raise UsageError(
                "this board has several voters, so it cannot move to etcd directly. Leave out --log, or "
                "restore a backup on one machine and start that with --log"
            )

    def _store_shared_options(self, shared: dict[str, str]) -> None:
        """Store the shared options if they have changed. A board on one machine keeps them for ``add-machine``."""
        with suppress(UserError):  # a damaged file is replaced
            if shared == load_shared_options(self["data"]):
                return
        try:
            save_shared_options(self["data"], shared)
        except UserError as error:  # a board must also start on a full disk
            shutdown.print_error(f"{error}. The options of this start will not be remembered.")

    def _load_layout(self) -> bool:
        """Read the stored layout, and return whether the board is new.

        An existing board keeps the ``--servers`` and ``--base-port`` that it was created with. Other values
        are a usage error.
        """
        directory = self["data"]
        stored = layout.load_layout(directory)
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

    def _reserve_ports(self, *, is_new: bool, is_joining: bool = False) -> None:
        for earlier in self.reservations:
            earlier.close()
        servers, base = self["servers"], self["base-port"]
        web, http = self["web-port"], self["http-base-port"]
        has_agent = is_joining or self.topology is not None
        with_keys = has_agent or self._encrypts_clients()
        ports = required_ports(servers, base, with_keys=with_keys)
        wanted = [("base", port) for port in (*ports, *(layout.agent_ports(base) if has_agent else ()))]
        wanted += [] if web is None else [("web", web)]
        wanted += (
            []
            if http is None
            else [("http-base", port) for port in range(http, http + 4 + servers + has_agent)]
        )
        for option, port in wanted:
            reservation = reserve_port(port)
            if reservation is not None:
                self.reservations += (reservation,)
                continue
            reason = f"port {port} is in use (to find the process, run: ss -ltnp 'sport = {port}')"
            if port > 65_535:
                reason = f"the board would need port {port}, but the highest port is 65535"
            elif (error := bind_error(port)) and error.errno != errno.EADDRINUSE:
                reason = f"port {port} cannot be opened ({error.strerror})"
            advice = f"choose another --{option}-port"
            if option == "base" and is_new:
                free = (
                    base
                    for base in range(6555, 65_000, 1000)
                    if all(map(is_port_free, required_ports(servers, base, with_keys=with_keys)))
                )
                advice = next((f"choose another port: --base-port {each}" for each in free), advice)
            elif option == "base":
                advice = "stop that program, since a board cannot change its ports"
            raise UsageError(f"{reason}; {advice}")
        if web is None and not is_joining:
            default = base + layout.WEB_PORT_OFFSET
            self["web-port"] = default if is_port_free(default) else layout.free_port()
        # Not a usage error: the systemd unit sets this option, also for boards that already use its port.
        if self["metrics"] and self["metrics"].port in {self["web-port"], *(port for _, port in wanted)}:
            shutdown.print_error(
                f"Cannot serve metrics at {self['metrics']}, because one of the board's services has that "
                "port. Change --metrics (BULLETIN_METRICS)."
            )
            self["metrics"] = None
