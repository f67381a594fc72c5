"""The option parser of all commands and roles.

Each program declares a table of options, and each option can also be set by an environment variable:
``--base-port`` is taken from the command line, then from ``BULLETIN_BASE_PORT``, then from the table's
default.

twistd imports this module before it chooses its reactor, so nothing here may import txZMQ, which would
install one.
"""

import getopt
import ipaddress
import math
import os
import re
import shlex
import shutil
import signal
import sys
import textwrap
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from importlib import metadata
from pathlib import Path
from typing import Any, ClassVar, Final, NoReturn

import attrs
from twisted.python import usage

from bulletin.core import invocation
from bulletin.core.errors import ENGLISH
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.language import N_, Complaint, Language
from bulletin.transport.binding import interface_of
from bulletin.transport.endpoints import TCP, parse_endpoint, parse_endpoints, parse_host_port, shown

WIDTH_MIN: Final = 50

_TRUE: Final = frozenset({"1", "true", "yes", "on", "sim"})
_FALSE: Final = frozenset({"0", "false", "no", "off", "nao", "não"})

_TYPOGRAPHIC_DASH_OPTION: Final = re.compile(
    r"-*[\u2010-\u2015\u2212][-\u2010-\u2015\u2212]*(?P<name>[a-z-]+)(=.*)?", re.DOTALL
)
"""Matches an option typed with a dash or minus sign instead of two hyphens, as word processors produce."""


class Mistake(Complaint):
    """An option or argument is invalid. The message is one sentence without a final full stop."""


def whole(text: str) -> str:
    """Capitalize a message and add a full stop, unless it ends with a question mark or a command to copy."""
    is_terminated = text.endswith("?") or invocation.is_last(text)
    return text[:1].upper() + text[1:] + ("" if is_terminated else ".")


class WrongUsage(usage.UsageError):
    """Carries the complete, translated message of a `Mistake` when the parser must not exit the process."""


@attrs.frozen
class HostPort:
    """An address for an HTTP server. The host ``*`` means all interfaces, and port 0 means any free port."""

    host: str
    port: int

    @property
    def interface(self) -> str:
        """The host in the form that Twisted's ``listenTCP`` expects."""
        return interface_of(self.host)

    def __str__(self) -> str:
        return f"{self.host}:{self.port}"


@attrs.frozen
class Kind:
    """The type of an option's value.

    :param parse: converts the option's text to its value, or raises `Mistake`.
    :param flag: whether the option takes no value on the command line.
    :param endpoints: whether the value consists of endpoints, to which a missing scheme or port is added.
    :param many: whether the option may be repeated. Its values reach ``parse`` joined by NUL characters.
    """

    parse: Callable[[str], Any]
    flag: bool = False
    endpoints: bool = False
    many: bool = False


@attrs.frozen
class Option:
    """The declaration of one command-line option.

    :param doc: the text for ``--help``, marked with ``N_`` if it is translated.
    :param default: the default as text, which is parsed like user input. Without one, the value is None.
    :param port: the port for endpoints that lack one. If not given, the port of ``default`` is used.
    """

    name: str
    kind: Kind
    doc: str
    default: str | None = None
    port: int | None = None

    @property
    def variable(self) -> str:
        return "BULLETIN_" + self.name.upper().replace("-", "_")

    def help(self, language: Language) -> str:
        doc, name, default = language.say(self.doc), self.variable, self.default
        if default is None:
            return language.say(N_("{doc} (variable: {variable})"), doc=doc, variable=name)
        template = N_("{doc} (default: {default}; variable: {variable})")
        return language.say(template, doc=doc, variable=name, default=default)

    def parse(self, text: str) -> Any:
        if self.kind.endpoints:
            port = self.port or (self.default or "").rpartition(":")[2]
            text = ",".join(with_scheme_and_port(part.strip(), port) for part in text.split(","))
        return self.kind.parse(text)


def with_scheme_and_port(endpoint: str, port: int | str) -> str:
    """Add ``tcp://`` and a port where an endpoint such as ``10.0.0.1``, ``board.local:6555`` or ``::1`` lacks them."""
    address = endpoint.removeprefix(TCP)
    if not address or "://" in address:
        return endpoint
    with suppress(ValueError):
        if ipaddress.ip_address(address).version == 6:
            address = f"[{address}]"
    return f"{TCP}{address}:{port}" if ":" not in address or address.endswith("]") else TCP + address


def endpoints(*, listen: bool) -> Kind:
    """Return an option type that parses comma-separated endpoints into a tuple."""
    return Kind(lambda text: parse_endpoints(text, listen=listen), endpoints=True)


def endpoint(*, listen: bool) -> Kind:
    """Return an option type for a single endpoint."""
    return Kind(lambda text: parse_endpoint(text, listen=listen), endpoints=True)


def listening(name: str, peers: str, port: int) -> Option:
    """Return an option for the endpoints on which a role listens. ``peers`` says who connects, for the help."""
    doc = f"where {peers} connect: endpoints separated by commas"
    return Option(name, endpoints(listen=True), doc, f"{TCP}127.0.0.1:{port}")


def _number(convert: Callable[[str], float], minimum: float, maximum: float, template: str) -> Kind:
    def parse(text: str) -> float:
        value = math.nan
        with suppress(ValueError):
            value = convert(text)
        if not minimum <= value <= maximum:
            raise Mistake(template, given=shown(text), least=minimum, most=maximum)
        return value

    return Kind(parse)


def integer(minimum: int, maximum: int) -> Kind:
    """Return an option type for an integer in an inclusive range."""
    return _number(int, minimum, maximum, N_("{given} is not a whole number from {least} to {most}"))


def real(minimum: float, maximum: float) -> Kind:
    """Return an option type for a float in an inclusive range."""
    return _number(float, minimum, maximum, N_("{given} is not a number from {least:g} to {most:g}"))


def choice(*words: str) -> Kind:
    """Return an option type that accepts only the given words."""

    def parse(text: str) -> str:
        if text not in words:
            raise Mistake(N_("{given} is not one of {words}"), given=shown(text), words=", ".join(words))
        return text

    return Kind(parse)


def _parse_name(text: str) -> str:
    if text == text.strip() and text.isprintable() and 0 < len(text.encode()) <= NAME_BYTES_MAX:
        return text
    template = N_("{given} must have 1 to {most} bytes, without spaces around it or invisible characters")
    raise Mistake(template, given=shown(text), most=NAME_BYTES_MAX)


def _parse_path(text: str) -> Path:
    if not text or "\0" in text:
        raise ValueError(text)
    text.encode()  # SQLite needs valid Unicode
    return Path(text).expanduser().absolute()


def _parse_directory(text: str) -> Path:
    try:
        path = _parse_path(text)
        if path.is_dir() or not path.exists():
            return path
        template = N_("{given} exists and is not a directory")
    except PermissionError:
        template = N_("permission denied: {given}")
    except (OSError, ValueError, RuntimeError):
        template = N_("{given} cannot be a directory")
    raise Mistake(template, given=shown(text))


def _parse_file(text: str) -> Path:
    with suppress(OSError, ValueError, RuntimeError):
        path = _parse_path(text)
        if path.parent.is_dir() and not path.is_dir():
            return path
    raise Mistake(f"{shown(text)} cannot be a file, or its directory does not exist")


def _parse_bool(text: str) -> bool:
    word = text.lower()
    if word not in _TRUE | _FALSE:
        raise Mistake(N_("{given} is neither yes nor no"), given=shown(text))
    return word in _TRUE


NAME: Final = Kind(_parse_name)
DIRECTORY: Final = Kind(_parse_directory)
"""Parses a directory, which need not exist yet, into an absolute ``Path``."""
FILE: Final = Kind(_parse_file)
"""Parses a file name into an absolute ``Path``. The file need not exist yet, but its directory must."""
HOST_PORT: Final = Kind(lambda text: HostPort(*parse_host_port(text, listen=True)))
FLAG: Final = Kind(_parse_bool, flag=True)
"""A boolean option. Its environment variable takes words such as ``yes`` and ``no``."""
CLOCK_OFFSET: Final = real(-1e9, 1e9)
CLOCK_DRIFT: Final = real(-1e6, 1e6)

HTTP: Final = Option("http", HOST_PORT, "HOST:PORT for /healthz, /readyz and /metrics")
BROKER: Final = Option("broker", endpoints(listen=False), "addresses of the brokers", f"{TCP}127.0.0.1:5555")
PROXY: Final = Option("proxy", endpoints(listen=False), "by default the brokers, port + 3", port=5558)


def write_execute_error_message(option: str, unit: str) -> str:
    """Return the error message for a `MemoryError` from pyOpenSSL.

    pyOpenSSL generates code at run time, which systemd's ``MemoryDenyWriteExecute`` forbids.
    """
    advice = (
        f"With systemd, run 'sudo systemctl edit {unit}', and add MemoryDenyWriteExecute=no below [Service]"
    )
    return f"{option} needs to make code at run time, and this system doesn't allow it. {advice}"


def version() -> str:
    """Return the installed version of this package."""
    try:
        return metadata.version("bulletinboard")
    except metadata.PackageNotFoundError:
        return "(not installed)"


def _prepare_pid_file(twistd: Any) -> None:
    """Disable twistd's default pid file in the foreground, and remove a stale pid file.

    :param twistd: twistd's own options.
    """
    if twistd["nodaemon"] and twistd["pidfile"] == "twistd.pid":
        twistd["pidfile"] = ""  # two roles in one directory would overwrite each other's file
    file = Path(twistd["pidfile"])
    if file.is_file():
        command = Path("/proc", file.read_text().strip() or "none", "cmdline")
        if not command.exists() or b"twistd" not in command.read_bytes():
            file.unlink()  # after a power cut, an unrelated process may have this pid


class RoleOptions(dict[str, Any]):
    """Parses one program's options, with the interface that twistd expects of ``usage.Options``.

    After parsing, ``self[name]`` is the value of an option.

    :param called: the command that started the program, if it is not run by twistd.
    """

    table: ClassVar[Sequence[Option]] = ()
    exit_status: ClassVar[int] = 1
    """The exit status after a usage error."""
    language: Language = Language(ENGLISH)
    parent: Any = None
    """twistd's own options, or None if the program is not run by twistd."""

    def __init__(self, environment: Mapping[str, str] = os.environ, called: str = "") -> None:
        super().__init__()
        self.environment = environment
        self._called = called

    def parseOptions(self, options: Sequence[str] | None = None) -> None:
        """Parse the command line.

        A usage error prints one line to stderr and exits. If neither ``parent`` nor ``called`` is set, as in
        tests, it raises `WrongUsage` instead.
        """
        is_process = self.parent is not None or bool(self._called)
        if is_process:
            # There is nothing to clean up until the reactor runs, so let Ctrl-C exit without a traceback.
            signal.signal(signal.SIGINT, signal.SIG_DFL)
        try:
            self.read(sys.argv[1:] if options is None else options)
            if "pidfile" in (self.parent or ()):  # client commands have no pid file
                _prepare_pid_file(self.parent)
            self.prepare()
        except Complaint as error:
            self.release()
            message = self._sentence(error)
            if not is_process:
                raise WrongUsage(message) from None
            sys.stderr.write(f"{self.command_line.split()[-1]}: {message}\n")
            sys.exit(self.exit_status)
        if is_process and not self.get("certificate"):
            # Keep Twisted's reactor from importing pyOpenSSL, which costs 6 MiB and a quarter of the startup
            # time.
            sys.modules.setdefault("OpenSSL", None)  # type: ignore[arg-type] # None makes the import fail

    # Hooks for subclasses. The first three may raise `Mistake`.

    def read(self, words: Sequence[str]) -> None:
        """Parse the command-line arguments and store the option values."""
        values, arguments = self.split(words, self.table)
        if arguments:
            raise Mistake(N_("unexpected argument {given}"), given=shown(arguments[0]))
        self.take(values, self.table)

    def check(self) -> None:
        """Validate options that depend on each other, and fill in derived values."""

    def prepare(self) -> None:
        """Create the resources that the program needs, after all options are validated."""

    def release(self) -> None:
        """Release the resources that `check` acquired. This is called after a usage error."""

    def help(self) -> str:
        usage_ = self.language.say(N_("Usage: {words}"), words=f"{self.command_line} [options]".lstrip())
        return "\n".join((usage_, *table_of_options(self.table, self.language)))

    # Helpers for subclasses

    @property
    def command_line(self) -> str:
        """The program's name for usage messages, such as ``twistd bulletin-server``. It is empty in tests."""
        return self._called if self.parent is None else invocation.plain(self.parent.subCommand)

    @property
    def typed_line(self) -> str:
        """The command that runs this program in the user's terminal, with any path or prefix that it needs."""
        first, _, words = self.command_line.partition(" ")
        if first not in invocation.PROGRAMS:
            return self.command_line
        return f"{shlex.join(invocation.words(first))} {words}".rstrip()

    @property
    def help_line(self) -> str:
        """The command that shows this program's help."""
        return f"{self.typed_line} --help".lstrip()

    def split(
        self, words: Sequence[str], table: Sequence[Option], *, anywhere: bool = False
    ) -> tuple[dict[str, str], list[str]]:
        """Split a command line into unparsed option values and positional arguments.

        ``--help`` and ``--version`` print their text and exit.

        :param anywhere: whether options may also follow positional arguments.
        """
        flags = {"help", "version", *(option.name for option in table if option.kind.flag)}
        names = {option.name for option in table} | flags
        for word in words:
            match = _TYPOGRAPHIC_DASH_OPTION.fullmatch(word)
            if match is not None and match["name"] in names:
                template = N_("{given} begins with a dash that is not a hyphen. Type --{option}")
                raise Mistake(template, given=shown(word), option=match["name"])
        get_options = getopt.gnu_getopt if anywhere else getopt.getopt
        try:
            options, rest = get_options(
                list(words), "", [name if name in flags else f"{name}=" for name in names]
            )
        except getopt.GetoptError as error:
            raise self._explain_getopt_error(error.opt, words, table) from None
        values = {name.removeprefix("--"): text for name, text in options}
        for option in table:
            if option.kind.many and option.name in values:
                values[option.name] = "\0".join(text for name, text in options if name == f"--{option.name}")
        if "help" in values:
            print_and_exit(self.help())
        if "version" in values:
            print_and_exit(f"BulletInBoard {version()}, Twisted {metadata.version('twisted')}")
        return {name: "yes" if name in flags else text for name, text in values.items()}, rest

    def take(self, values: Mapping[str, str], table: Sequence[Option]) -> None:
        """Parse and store each option's value, falling back to its variable or default, then call `check`."""
        for option in table:
            self[option.name] = self._parse_value(option, values.get(option.name))
        self.check()

    def _sentence(self, error: Complaint) -> str:
        return whole(self.language.tell(error))

    def _parse_value(self, option: Option, text: str | None) -> Any:
        source = f"--{option.name}"
        if text is None and (from_environment := variable(self.environment, option.variable)):
            text, source = from_environment, option.variable
        text = option.default if text is None else text
        if text is None:
            return False if option.kind.flag else None
        try:
            return option.parse(text)
        except Complaint as error:
            raise Mistake("{source}: {why}", source=source, why=self.language.tell(error)) from None

    def _explain_getopt_error(self, name: str, words: Sequence[str], table: Sequence[Option]) -> Mistake:
        """Return the usage error for an option that getopt rejected."""
        flags = {"help", "version", *(option.name for option in table if option.kind.flag)}
        names = sorted({option.name for option in table} | flags)
        typed = (word.partition("=")[0] for word in words if word.startswith("-") and name in word)
        given = next(typed, f"--{name}")
        candidates = [name] if name in names else [known for known in names if known.startswith(name)]
        if not candidates or not given.startswith("--"):
            template = N_("unknown option {option}. {help} lists the options")
            return Mistake(template, option=shown(given), help=self.help_line)
        if len(candidates) > 1:
            options = ", ".join(f"--{known}" for known in candidates)
            return Mistake(N_("{option} is ambiguous. It may be {options}"), option=given, options=options)
        template = (
            N_("--{option} takes no value") if candidates[0] in flags else N_("--{option} needs a value")
        )
        return Mistake(template, option=candidates[0])


def table_of_options(table: Sequence[Option], language: Language) -> list[str]:
    """Return the lines of the options section of ``--help``."""
    rows = [
        (f"--{option.name}" + ("" if option.kind.flag else "="), option.help(language)) for option in table
    ]
    rows.append(("--help", language.say(N_("show this help"))))
    rows.append(("--version", language.say(N_("show the version"))))
    return [language.say(N_("Options:")), *in_columns(rows)]


def wrapped(text: str) -> list[str]:
    """Wrap a paragraph to the terminal's width."""
    return textwrap.wrap(text, max(shutil.get_terminal_size().columns, WIDTH_MIN))


def in_columns(rows: Sequence[tuple[str, str]]) -> list[str]:
    """Format names and descriptions in two columns, wrapped to the terminal's width."""
    left = max(len(name) for name, _ in rows) + 4
    width = max(shutil.get_terminal_size().columns, WIDTH_MIN, left + 20)
    lines: list[str] = []
    for name, text in rows:
        first = f"  {name:{left - 2}}"
        lines += textwrap.wrap(text, width, initial_indent=first, subsequent_indent=left * " ")
    return lines


def variable(environment: Mapping[str, str], name: str) -> str | None:
    """Return an environment variable without surrounding quotes, or None if it is unset or empty."""
    text = environment.get(name, "")
    if len(text) >= 2 and text[0] == text[-1] and text[0] in "\"'":
        text = text[1:-1]  # some programs that read env files keep the quotes
    return text or None


def print_and_exit(text: str) -> NoReturn:
    """Print a text to stdout and exit with status 0."""
    encoding = sys.stdout.encoding or "utf-8"
    try:
        print(text.encode(encoding, "backslashreplace").decode(encoding), flush=True)  # noqa: T201 - this is the program's output
    except BrokenPipeError:  # ``--help | head`` is not an error
        sys.stdout = None
    sys.exit(0)
