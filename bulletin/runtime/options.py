"""Options of commands and roles: each program has a table of them, and each option is also an environment variable.

``--base-port`` is read from the command line, else from ``BULLETIN_BASE_PORT``, else it has the table's default.

twistd imports this module before it chooses its reactor, so nothing here may import txZMQ, which would choose one.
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

_DASHED: Final = re.compile(
    r"-*[\u2010-\u2015\u2212][-\u2010-\u2015\u2212]*(?P<name>[a-z-]+)(=.*)?", re.DOTALL
)
"""An option with a dash or a minus sign instead of two hyphens, as word processors write it."""


class Mistake(Complaint):
    """An option has a wrong value; the message is one sentence without a full stop."""


def whole(text: str) -> str:
    """The message of a `Mistake` with a capital letter and a full stop, which would change a command at its end."""
    ends = text.endswith("?") or invocation.is_last(text)
    return text[:1].upper() + text[1:] + ("" if ends else ".")


class WrongUsage(usage.UsageError):
    """The whole sentence about a mistake, in the user's language."""


@attrs.frozen
class HostPort:
    """The address of a web page.  ``*`` stands for all addresses of this machine, and port 0 for any free one."""

    host: str
    port: int

    @property
    def interface(self) -> str:
        """For Twisted's ``listenTCP``."""
        return interface_of(self.host)

    def __str__(self) -> str:
        return f"{self.host}:{self.port}"


@attrs.frozen
class Kind:
    """A kind of value: how it is read, whether it is a flag, and whether a missing scheme or port of an endpoint is added.

    :param many: whether the option may be repeated: its texts are joined by zero bytes.
    """

    parse: Callable[[str], Any]
    flag: bool = False
    endpoints: bool = False
    many: bool = False


@attrs.frozen
class Option:
    """One row of a program's table.

    :param doc: a phrase for ``--help``, marked by ``N_`` if people see it in their language.
    :param default: as text.  Without one, the value is None.
    :param port: for endpoints without one; by default that of the default.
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
        sentence = N_("{doc} (default: {default}; variable: {variable})")
        return language.say(sentence, doc=doc, variable=name, default=default)

    def parse(self, text: str) -> Any:
        if self.kind.endpoints:
            port = self.port or (self.default or "").rpartition(":")[2]
            text = ",".join(with_scheme_and_port(part.strip(), port) for part in text.split(","))
        return self.kind.parse(text)


def with_scheme_and_port(endpoint: str, port: int | str) -> str:
    """Complete an endpoint such as ``10.0.0.1``, ``board.local:6555`` or ``::1``."""
    place = endpoint.removeprefix(TCP)
    if not place or "://" in place:
        return endpoint
    with suppress(ValueError):
        if ipaddress.ip_address(place).version == 6:
            place = f"[{place}]"
    return f"{TCP}{place}:{port}" if ":" not in place or place.endswith("]") else TCP + place


def endpoints(*, listen: bool) -> Kind:
    """Endpoints, separated by commas: a tuple."""
    return Kind(lambda text: parse_endpoints(text, listen=listen), endpoints=True)


def endpoint(*, listen: bool) -> Kind:
    """One endpoint: a string."""
    return Kind(lambda text: parse_endpoint(text, listen=listen), endpoints=True)


def listening(name: str, peers: str, port: int) -> Option:
    """The option for the endpoints to which some peers connect."""
    doc = f"where {peers} connect: endpoints separated by commas"
    return Option(name, endpoints(listen=True), doc, f"{TCP}127.0.0.1:{port}")


def _number(read: Callable[[str], float], minimum: float, maximum: float, sentence: str) -> Kind:
    def parse(text: str) -> float:
        value = math.nan
        with suppress(ValueError):
            value = read(text)
        if not minimum <= value <= maximum:
            raise Mistake(sentence, given=shown(text), least=minimum, most=maximum)
        return value

    return Kind(parse)


def integer(minimum: int, maximum: int) -> Kind:
    """A whole number in a range, both ends included."""
    return _number(int, minimum, maximum, N_("{given} is not a whole number from {least} to {most}"))


def real(minimum: float, maximum: float) -> Kind:
    """A number in a range, both ends included."""
    return _number(float, minimum, maximum, N_("{given} is not a number from {least:g} to {most:g}"))


def choice(*words: str) -> Kind:
    """One of a few words."""

    def parse(text: str) -> str:
        if text not in words:
            raise Mistake(N_("{given} is not one of {words}"), given=shown(text), words=", ".join(words))
        return text

    return Kind(parse)


def _name(text: str) -> str:
    if text == text.strip() and text.isprintable() and 0 < len(text.encode()) <= NAME_BYTES_MAX:
        return text
    sentence = N_("{given} must have 1 to {most} bytes, without spaces around it or invisible characters")
    raise Mistake(sentence, given=shown(text), most=NAME_BYTES_MAX)


def _path(text: str) -> Path:
    if not text or "\0" in text:
        raise ValueError(text)
    text.encode()  # SQLite needs valid Unicode
    return Path(text).expanduser().absolute()


def _directory(text: str) -> Path:
    try:
        path = _path(text)
        if path.is_dir() or not path.exists():
            return path
        sentence = N_("{given} exists and is not a directory")
    except PermissionError:
        sentence = N_("permission denied: {given}")
    except (OSError, ValueError, RuntimeError):
        sentence = N_("{given} cannot be a directory")
    raise Mistake(sentence, given=shown(text))


def _file(text: str) -> Path:
    with suppress(OSError, ValueError, RuntimeError):
        path = _path(text)
        if path.parent.is_dir() and not path.is_dir():
            return path
    raise Mistake(f"{shown(text)} cannot be a file, or its directory does not exist")


def _truth(text: str) -> bool:
    word = text.lower()
    if word not in _TRUE | _FALSE:
        raise Mistake(N_("{given} is neither yes nor no"), given=shown(text))
    return word in _TRUE


NAME: Final = Kind(_name)
DIRECTORY: Final = Kind(_directory)
"""A directory that may not exist yet: an absolute ``Path``."""
FILE: Final = Kind(_file)
"""A file that may not exist yet, in a directory that does: an absolute ``Path``."""
HOST_PORT: Final = Kind(lambda text: HostPort(*parse_host_port(text, listen=True)))
FLAG: Final = Kind(_truth, flag=True)
"""A bool.  Its variable says yes or no."""
CLOCK_OFFSET: Final = real(-1e9, 1e9)
CLOCK_DRIFT: Final = real(-1e6, 1e6)

HTTP: Final = Option("http", HOST_PORT, "HOST:PORT for /healthz, /readyz and /metrics")
BROKER: Final = Option("broker", endpoints(listen=False), "addresses of the brokers", f"{TCP}127.0.0.1:5555")
PROXY: Final = Option("proxy", endpoints(listen=False), "by default the brokers, port + 3", port=5558)


def needs_code(option: str, unit: str) -> str:
    """Explain a `MemoryError` of OpenSSL's binding, which makes code at run time: systemd's ``MemoryDenyWriteExecute`` forbids that."""
    advice = (
        f"With systemd, run 'sudo systemctl edit {unit}', and add MemoryDenyWriteExecute=no below [Service]"
    )
    return f"{option} needs to make code at run time, and this system doesn't allow it. {advice}"


def version() -> str:
    """The installed version."""
    try:
        return metadata.version("bulletinboard")
    except metadata.PackageNotFoundError:
        return "(not installed)"


def _prepare_pid_file(twistd: Any) -> None:
    """Have twistd do without a pid file in the foreground, and not take another process for a role.

    :param twistd: its options.
    """
    if twistd["nodaemon"] and twistd["pidfile"] == "twistd.pid":
        twistd["pidfile"] = ""  # two roles in one folder would overwrite each other's
    file = Path(twistd["pidfile"])
    if file.is_file():
        command = Path("/proc", file.read_text().strip() or "none", "cmdline")
        if not command.exists() or b"twistd" not in command.read_bytes():
            file.unlink()  # after a power cut, any other process may have the number


class RoleOptions(dict[str, Any]):
    """The options of one program, which twistd uses like its own.  After parsing, ``self[name]`` is the value of an option.

    :param called: how the program is called, if it isn't one of twistd's commands.
    """

    table: ClassVar[Sequence[Option]] = ()
    exit_status: ClassVar[int] = 1
    """The process's status after a mistake."""
    language: Language = Language(ENGLISH)
    parent: Any = None
    """twistd's own options; None if twistd did not call it."""

    def __init__(self, environment: Mapping[str, str] = os.environ, called: str = "") -> None:
        super().__init__()
        self.environment = environment
        self._called = called

    def parseOptions(self, options: Sequence[str] | None = None) -> None:
        """Read the command line.  A mistake ends the process with one line on stderr; without a process, it raises `WrongUsage`."""
        is_process = self.parent is not None or bool(self._called)
        if is_process:
            # Until the reactor runs there is nothing to end cleanly, and Python would show a traceback.
            signal.signal(signal.SIGINT, signal.SIG_DFL)
        try:
            self.read(sys.argv[1:] if options is None else options)
            if "pidfile" in (self.parent or ()):  # a client's command uses no files of twistd
                _prepare_pid_file(self.parent)
            self.prepare()
        except Complaint as complaint:
            self.release()
            sentence = self._sentence(complaint)
            if not is_process:
                raise WrongUsage(sentence) from None
            sys.stderr.write(f"{self.command_line.split()[-1]}: {sentence}\n")
            sys.exit(self.exit_status)
        if is_process and not self.get("certificate"):
            # Otherwise Twisted's reactor loads OpenSSL if it is installed: 6 MiB, and a quarter of the time of a start.
            sys.modules.setdefault("OpenSSL", None)  # type: ignore[arg-type] # as Python's import system has it

    # For subclasses to override; the first three raise a `Mistake`

    def read(self, words: Sequence[str]) -> None:
        """Read the words of the command line."""
        given, arguments = self.split(words, self.table)
        if arguments:
            raise Mistake(N_("unexpected argument {given}"), given=shown(arguments[0]))
        self.take(given, self.table)

    def check(self) -> None:
        """Check options that depend on each other, and complete them."""

    def prepare(self) -> None:
        """Create what the program needs, after everything was checked."""

    def release(self) -> None:
        """Release what `check` has taken, after a mistake."""

    def help(self) -> str:
        usage_ = self.language.say(N_("Usage: {words}"), words=f"{self.command_line} [options]".lstrip())
        return "\n".join((usage_, *table_of_options(self.table, self.language)))

    # For subclasses to call

    @property
    def command_line(self) -> str:
        """How the program is called, such as ``twistd bulletin-server``; empty in tests."""
        return self._called if self.parent is None else invocation.plain(self.parent.subCommand)

    @property
    def typed_line(self) -> str:
        """The same, as it works in this terminal."""
        first, _, words = self.command_line.partition(" ")
        if first not in invocation.PROGRAMS:
            return self.command_line
        return f"{shlex.join(invocation.words(first))} {words}".rstrip()

    @property
    def help_line(self) -> str:
        """The command that shows the help."""
        return f"{self.typed_line} --help".lstrip()

    def split(
        self, words: Sequence[str], table: Sequence[Option], *, anywhere: bool = False
    ) -> tuple[dict[str, str], list[str]]:
        """Split words into options, with their texts, and arguments.

        :param anywhere: whether options may also stand after arguments.
        """
        flags = {"help", "version", *(option.name for option in table if option.kind.flag)}
        names = {option.name for option in table} | flags
        for word in words:
            found = _DASHED.fullmatch(word)
            if found is not None and found["name"] in names:
                sentence = N_("{given} begins with a dash that is not a hyphen. Type --{option}")
                raise Mistake(sentence, given=shown(word), option=found["name"])
        read = getopt.gnu_getopt if anywhere else getopt.getopt
        try:
            options, rest = read(list(words), "", [name if name in flags else f"{name}=" for name in names])
        except getopt.GetoptError as error:
            raise self._wrong_option(error.opt, words, table) from None
        given = {name.removeprefix("--"): text for name, text in options}
        for option in table:
            if option.kind.many and option.name in given:
                given[option.name] = "\0".join(text for name, text in options if name == f"--{option.name}")
        if "help" in given:
            answer(self.help())
        if "version" in given:
            answer(f"BulletInBoard {version()}, Twisted {metadata.version('twisted')}")
        return {name: "yes" if name in flags else text for name, text in given.items()}, rest

    def take(self, given: Mapping[str, str], table: Sequence[Option]) -> None:
        """Convert texts to values, add those of variables and defaults, and check them together."""
        for option in table:
            self[option.name] = self._value(option, given.get(option.name))
        self.check()

    def _sentence(self, complaint: Complaint) -> str:
        return whole(self.language.tell(complaint))

    def _value(self, option: Option, text: str | None) -> Any:
        source = f"--{option.name}"
        if text is None and (found := variable(self.environment, option.variable)):
            text, source = found, option.variable
        text = option.default if text is None else text
        if text is None:
            return False if option.kind.flag else None
        try:
            return option.parse(text)
        except Complaint as complaint:
            raise Mistake("{source}: {why}", source=source, why=self.language.tell(complaint)) from None

    def _wrong_option(self, name: str, words: Sequence[str], table: Sequence[Option]) -> Mistake:
        """Explain an option that getopt refused."""
        flags = {"help", "version", *(option.name for option in table if option.kind.flag)}
        names = sorted({option.name for option in table} | flags)
        typed = (word.partition("=")[0] for word in words if word.startswith("-") and name in word)
        given = next(typed, f"--{name}")
        meant = [name] if name in names else [known for known in names if known.startswith(name)]
        if not meant or not given.startswith("--"):
            sentence = N_("unknown option {option}. {help} lists the options")
            return Mistake(sentence, option=shown(given), help=self.help_line)
        if len(meant) > 1:
            options = ", ".join(f"--{known}" for known in meant)
            return Mistake(N_("{option} is ambiguous. It may be {options}"), option=given, options=options)
        sentence = N_("--{option} takes no value") if meant[0] in flags else N_("--{option} needs a value")
        return Mistake(sentence, option=meant[0])


def table_of_options(table: Sequence[Option], language: Language) -> list[str]:
    """The options for ``--help``."""
    rows = [(f"--{one.name}" + ("" if one.kind.flag else "="), one.help(language)) for one in table]
    rows.append(("--help", language.say(N_("show this help"))))
    rows.append(("--version", language.say(N_("show the version"))))
    return [language.say(N_("Options:")), *in_columns(rows)]


def wrapped(text: str) -> list[str]:
    """Wrap a paragraph to the terminal's width."""
    return textwrap.wrap(text, max(shutil.get_terminal_size().columns, WIDTH_MIN))


def in_columns(rows: Sequence[tuple[str, str]]) -> list[str]:
    """Names and explanations in two columns, as wide as the terminal."""
    left = max(len(name) for name, _ in rows) + 4
    width = max(shutil.get_terminal_size().columns, WIDTH_MIN, left + 20)
    lines: list[str] = []
    for name, text in rows:
        first = f"  {name:{left - 2}}"
        lines += textwrap.wrap(text, width, initial_indent=first, subsequent_indent=left * " ")
    return lines


def variable(environment: Mapping[str, str], name: str) -> str | None:
    """The value of a variable, or None if it is empty."""
    text = environment.get(name, "")
    if len(text) >= 2 and text[0] == text[-1] and text[0] in "\"'":
        text = text[1:-1]  # some programs that read env files leave the quotes
    return text or None


def answer(text: str) -> NoReturn:
    """Print a text, and end the process."""
    encoding = sys.stdout.encoding or "utf-8"
    try:
        print(text.encode(encoding, "backslashreplace").decode(encoding), flush=True)  # noqa: T201 - on standard output
    except BrokenPipeError:  # ``--help | head`` is no failure
        sys.stdout = None
    sys.exit(0)
