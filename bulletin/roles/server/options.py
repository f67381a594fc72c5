"""The options of ``bulletin-server``."""

import re
import socket
from contextlib import suppress
from pathlib import Path
from typing import ClassVar, Final
from urllib.parse import parse_qsl, unquote, urlencode

import attrs

from bulletin.core.levels import SERVED_LEVEL
from bulletin.core.limits import BALLAST_BYTES, ENTRIES_RETAINED, LOG_RETENTION_SECONDS, MEMBERS_MAX, MIB
from bulletin.core.repairs.command_names import is_kind_name, kind_names
from bulletin.core.server.config import JOIN_ONLY, JOIN_ONLY_WORD
from bulletin.core.store.errors import StoreError
from bulletin.roles.machine.options import MACHINES
from bulletin.roles.mail.options import MAIL_OPTIONS, check_mail_options
from bulletin.runtime import exposure
from bulletin.runtime.errors import UsageError
from bulletin.runtime.exposure import REACHED_AT
from bulletin.runtime.key_options import KEYS, protect_internal_port
from bulletin.runtime.option_types import (
    CLOCK_DRIFT,
    CLOCK_OFFSET,
    DIRECTORY,
    FLAG,
    HOST_PORT,
    NAME,
    Option,
    OptionType,
    choice,
    endpoint,
    endpoints,
    integer,
    with_scheme_and_port,
)
from bulletin.runtime.options import HTTP, ProgramOptions, listening
from bulletin.runtime.reservations import is_port_reserved, reserve_port
from bulletin.runtime.shutdown import print_error
from bulletin.runtime.twistd_options import as_service_user
from bulletin.runtime.web_options import ADDRESS, CLOSED_UNTIL_SETUP, NO_PUSH, ONE_MACHINE, PUSH_ORIGINS
from bulletin.storage.blobs.s3_address import S3Address
from bulletin.storage.blobs.s3_bucket import check_requirements
from bulletin.storage.data_pool import DEFAULT_POOL, PoolSlot, acquire_slot, has_board
from bulletin.storage.disk.server_directory import DATABASE_FILE
from bulletin.storage.disk.upgrade_hold import HOLD_FILE
from bulletin.storage.offline.siblings import find_format
from bulletin.system.paths import exists
from bulletin.transport.endpoints import (
    TCP,
    is_wildcard,
    parse_endpoint,
    parse_host_port,
    quote_input,
)

DEFAULT_DATA_DIRECTORY: Final = "bulletin-server-data"

REFERENCE_PORT: Final = 5560
FIRST_SERVER_PORT: Final = 5561
ETCD_PORT: Final = 2379

_ETCD_URL: Final = re.compile(
    r"etcd(?P<tls>s?)://((?P<user>[^:@/?#]+):(?P<password>[^:@/?#]+)@)?(?P<hosts>[^@/?#]+)(/(?P<name>[\w./-]*))?(\?(?P<files>[^@#]*))?"
)


@attrs.frozen
class EtcdAddress:
    """The parsed value of ``--log``: the etcd cluster that stores the board's log.

    ::

        etcd://HOST:2379,HOST:2379,HOST:2379/NAME
        etcds://USER:PASSWORD@HOST:2379/NAME?ca=FILE&cert=FILE&key=FILE

    ``NAME`` is the prefix of the board's keys. ``ca`` holds the certificates to trust instead of the
    system's. ``cert`` and ``key`` are this server's client certificate.
    """

    url: str = attrs.field(repr=False)
    members: tuple[str, ...]
    name: str = "bulletin"
    encrypted: bool = False
    user: str = ""
    password: str = attrs.field(default="", repr=False)
    files: dict[str, Path] = attrs.Factory(dict)

    @property
    def location(self) -> str:
        """The address without credentials and files."""
        return f"{'etcds' if self.encrypted else 'etcd'}://{','.join(self.members)}/{self.name}"

    @property
    def absolute_url(self) -> str:
        """The URL with absolute paths, which works from any directory."""
        files = urlencode({key: path.absolute() for key, path in self.files.items()}, safe="/")
        return f"{self.url.partition('?')[0]}?{files}" if files else self.url


def _parse_etcd_address(text: str) -> EtcdAddress:
    match = _ETCD_URL.fullmatch(text)
    files = {key: Path(path).expanduser() for key, path in parse_qsl((match and match["files"]) or "")}
    if not match or set(files) - ({"ca", "cert", "key"} if match["tls"] else set()):
        raise UsageError(  # do not echo the text: it may contain a password
            f"the etcd address must have the form etcd://HOST:{ETCD_PORT},HOST:{ETCD_PORT}/NAME or "
            f"etcds://USER:PASSWORD@HOST:{ETCD_PORT}/NAME?ca=FILE&cert=FILE&key=FILE. In USER and "
            "PASSWORD, write %40 for @, %2F for / and %3A for :"
        )
    if ("cert" in files) != ("key" in files):
        raise UsageError("the etcds:// address needs both cert=FILE and key=FILE, or neither")
    members = []
    for host in match["hosts"].split(","):
        host_port = f"{host}:{ETCD_PORT}" if host.endswith("]") or ":" not in host else host
        members.append(":".join(map(str, parse_host_port(host_port, listen=False))))
    name = (match["name"] or "").strip("/") or "bulletin"
    user, password = unquote(match["user"] or ""), unquote(match["password"] or "")
    return EtcdAddress(text, tuple(members), name, bool(match["tls"]), user, password, files)


LOG: Final = OptionType(_parse_etcd_address)


def check_certificates(address: EtcdAddress | None) -> None:
    """Raise `UsageError` if ``--log`` names a file that cannot be used for TLS."""
    if address is not None and address.encrypted:
        from bulletin.roles.server.etcd_tls import client_context  # noqa: PLC0415 - few boards need it

        client_context(address.files)


def check_hold(directory: Path) -> None:
    """Raise `UsageError` if ``--hold-upgrade`` can't keep a server's data usable by the version that wrote it."""
    # A server that joined with a hold begins at the board's initial level, and may still be catching up.
    if not exists(directory / HOLD_FILE) and (format_ := find_format([directory])) and format_ < SERVED_LEVEL:
        raise UsageError(
            "--hold-upgrade cannot keep a way back, because the data in {data} has format {format}, and must be "
            "converted. Nothing has been changed. Make a backup with the old version, stop every machine, and "
            "start without --hold-upgrade",
            data=directory,
            format=format_,
        )


def detect_advertised_endpoint(listen: str) -> str:
    """Resolve ``--advertise auto`` to the IPv4 address of the host name, which Docker puts in ``/etc/hosts``.

    :param listen: the validated ``--listen`` endpoint. Unless its host is a wildcard, it is returned
        unchanged.
    """
    if not is_wildcard(listen):
        return listen
    name = socket.gethostname()
    with suppress(OSError):
        address = socket.gethostbyname(name)
        if not address.startswith("127."):  # Debian maps the host name to a loopback address by default
            return f"{TCP}{address}:{listen.rpartition(':')[2]}"
    advice = "Specify an address, such as --advertise tcp://10.0.0.2:5561"
    raise UsageError(
        f"--advertise auto: the host name {name!r} has no IPv4 address that other machines can reach. {advice}"
    )


def _parse_advertised(text: str) -> str:
    """Parse the value of ``--advertise``. A missing port becomes 0, which means the port of ``--listen``."""
    if text == "auto":
        return text
    parse_endpoint(with_scheme_and_port(text, 1), listen=False)  # rejects an explicit port 0
    return parse_endpoint(with_scheme_and_port(text, 0), listen=True)


def _parse_command_kinds(text: str) -> tuple[str, ...]:
    names = tuple(text.lower().replace(",", " ").split())
    for name in names:
        if not is_kind_name(name):
            known = ", ".join(sorted(kind_names().values()))
            raise UsageError(f"{quote_input(name)} is no kind of command. Use set:SETTING, or one of {known}")
    return names


REFUSE_COMMANDS: Final = Option(
    "refuse-commands",
    OptionType(_parse_command_kinds),
    "kinds of command to refuse because they hit a bug, as 'doctor' names them; separated by commas",
)


class Options(ProgramOptions):
    """The options of ``bulletin-server``."""

    place: PoolSlot | None = None
    """The directory acquired from ``--data-pool``. It stays locked while its server runs."""
    _port_reservation: socket.socket | None = None

    purpose = (
        "Answers requests, and stores all posts together with the other servers. It needs "
        "bulletin-reference, bulletin-broker and bulletin-proxy, started in any order. A new board waits "
        "for three servers. On one machine, run this command three times; it needs no options."
    )
    example = "--trace"
    table: ClassVar = (
        Option(
            "name",
            NAME,
            "the server's unique name; without one, the server takes a free name and directory "
            f"in {DEFAULT_POOL}, and a free port",
        ),
        listening("listen", "the other servers", FIRST_SERVER_PORT),
        Option(
            "advertise",
            OptionType(_parse_advertised),
            "the address that other servers connect to, or auto; by default --listen",
        ),
        Option(
            "publications",
            choice("full", "flat"),
            "the format of live updates to subscribers; flat omits the copy of the post in the field 'data'",
            "full",
        ),
        Option("data", DIRECTORY, f"the data directory, with --name; by default {DEFAULT_DATA_DIRECTORY}"),
        Option(
            "data-pool",
            DIRECTORY,
            "a shared directory in which each server claims a free name and data directory; replaces "
            "--name and --data",
        ),
        Option("broker", endpoints(listen=False), "the brokers' --servers endpoints", f"{TCP}127.0.0.1:5556"),
        Option(
            "proxy", endpoints(listen=False), "the proxies' --publishers endpoints", f"{TCP}127.0.0.1:5557"
        ),
        Option(
            "reference",
            endpoint(listen=False),
            "the reference's endpoint",
            f"{TCP}127.0.0.1:{REFERENCE_PORT}",
        ),
        Option(
            "expect",
            OptionType(
                lambda text: JOIN_ONLY if text == JOIN_ONLY_WORD else integer(1, MEMBERS_MAX).parse(text)
            ),
            "the number of servers that bootstrap a new board; must be the same on all servers. "
            f"With '{JOIN_ONLY_WORD}', an empty server creates no board, and waits to join an existing one",
            "3",
        ),
        Option(
            "retain",
            integer(1, 10**9),
            "the number of log entries retained for servers that fall behind",
            str(ENTRIES_RETAINED),
        ),
        Option(
            "retain-seconds",
            integer(1, 10**6),
            "how long the log retains the entries that an offline server needs, including deleted posts",
            str(LOG_RETENTION_SECONDS),
        ),
        Option(
            "ballast",
            integer(0, 2**20),
            "disk space to reserve, in MiB; writes are refused when less than 8 times this is free",
            str(BALLAST_BYTES // MIB),
        ),
        Option(
            "log",
            LOG,
            "store the replicated log in etcd, such as etcd://HOST:2379; must be the same on all servers",
        ),
        Option(
            "files",
            OptionType(S3Address.parse),
            "store attachments in an S3-compatible store, such as s3://BUCKET?endpoint=https://HOST; must be the "
            "same on all servers",
        ),
        attrs.evolve(ADDRESS, doc=f"{ADDRESS.doc}; links to attachments and webhooks begin with it"),
        CLOSED_UNTIL_SETUP,
        REACHED_AT,
        PUSH_ORIGINS,
        NO_PUSH,
        *MAIL_OPTIONS,
        REFUSE_COMMANDS,
        Option(
            "push-relay",
            HOST_PORT,
            "HOST:PORT of bulletin-push or another HTTP proxy, for push, single sign-on and e-mail",
        ),
        Option(
            "hold-upgrade",
            FLAG,
            "keep the board usable by the previous version, until the command 'upgrade --finish' is run",
        ),
        Option("trace", FLAG, "log each request, replication and clock round, with the Lamport clock"),
        Option("clock-offset", CLOCK_OFFSET, "for tests: the clock offset, in seconds", "0"),
        Option("clock-drift", CLOCK_DRIFT, "for tests: the clock drift, in microseconds per second", "0"),
        MACHINES,
        ONE_MACHINE,
        KEYS,
        HTTP,
    )

    def check(self) -> None:
        """Determine the advertised endpoint, the server's name and its data directory."""
        listen = self["listen"][0]
        if self["advertise"] is None and is_wildcard(listen):
            raise UsageError(
                f"other servers cannot connect to --listen {listen}. Advertise a reachable address, such "
                "as --advertise tcp://10.0.0.2:5561"
            )
        protect_internal_port(self, "listen")
        self["exposed"] = exposure.is_exposed(self, self._endpoints()) or self.is_exposure_announced()
        check_certificates(self["log"])
        check_mail_options(self)
        if self["files"] is not None:
            check_requirements(self.environment)
        if self["data-pool"] is not None and (self["name"] is not None or self["data"] is not None):
            raise UsageError("use either --data-pool, or --name and --data")
        if self["name"] is not None:
            self["data"] = self["data"] or DIRECTORY.parse(self.locate(DEFAULT_DATA_DIRECTORY))
        elif self["data"] is not None:
            raise UsageError("--data needs --name (or BULLETIN_NAME)")
        elif self["data-pool"] is not None:
            self._acquire_slot(self["data-pool"])
        else:
            self._acquire_defaults()
        if self["hold-upgrade"]:
            check_hold(self["data"])
        if self["advertise"] in {None, "auto"}:
            self["advertise"] = detect_advertised_endpoint(self["listen"][0])

    def is_exposure_announced(self) -> bool:
        """Return whether a role on this machine serves this board's clients on other machines."""
        return exposure.is_announced(exposure.EXPOSED, (*self["broker"], *self["proxy"]))

    def _endpoints(self) -> tuple[str, ...]:
        """Return the board's internal ports that this server knows."""
        return *self["listen"], *self["broker"], *self["proxy"], self["reference"]

    def release(self) -> None:
        """Release the pool's directory and the port."""
        place, self.place = self.place, None
        if place is not None:
            place.release()
        if self._port_reservation is not None:
            self._port_reservation.close()

    def use_slot(self, place: PoolSlot) -> None:
        """Take the name and the directory of a pool's slot, and release the previous one."""
        if self.place is not None:
            self.place.abandon()
        self.place, self["name"], self["data"] = place, place.name, place.directory

    def _acquire_slot(self, pool: Path) -> PoolSlot:
        try:
            with as_service_user(self.parent):
                place = acquire_slot(pool)
        except StoreError as error:
            raise UsageError(str(error).rstrip(".")) from None
        self.use_slot(place)
        if has_board(pool):
            self["expect"] = JOIN_ONLY
        return place

    def _acquire_defaults(self) -> None:
        """Acquire a name, a directory and a port for a server that was given none."""
        if "reference" not in self.explicit and is_port_reserved(REFERENCE_PORT):
            # The server would join that board, and this directory could then never start a board of its own.
            raise UsageError(
                "a whole board (bulletin-board) is using the default ports. Stop it "
                "first. To add a server to it instead, give --name and --listen"
            )
        if exists(Path(DEFAULT_DATA_DIRECTORY)) and not exists(Path(DEFAULT_POOL)):
            raise UsageError(
                f"there is a named server's data in {DEFAULT_DATA_DIRECTORY}. Give its --name, "
                "or use another "
                "directory for a new board"
            )
        place = self._acquire_slot(DIRECTORY.parse(self.locate(DEFAULT_POOL)))
        if self.parent is not None and not exists(place.directory / DATABASE_FILE):
            print_error(f"{place.name} is a new server. Its data is in {place.directory}.")
        if self.explicit.isdisjoint({"listen", "advertise"}):
            # Each name tries its own port first, so that it keeps its address whatever the order of starts.
            for port in range(FIRST_SERVER_PORT + place.number - 1, 65_536):
                self._port_reservation = reserve_port(port)
                if self._port_reservation is not None:
                    self["listen"] = (f"{TCP}127.0.0.1:{port}",)
                    break
