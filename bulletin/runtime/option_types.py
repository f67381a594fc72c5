"""The declaration of an option, and the types of option values: numbers, names, paths and endpoints."""

import ipaddress
import math
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

import attrs

from bulletin.core.errors import N_
from bulletin.core.input_checks.yes_no import yes_or_no
from bulletin.core.limits import NAME_BYTES_MAX
from bulletin.i18n import Language
from bulletin.runtime.errors import UsageError
from bulletin.system.paths import exists, is_directory
from bulletin.transport.binding import bind_address
from bulletin.transport.endpoints import TCP, parse_endpoint, parse_endpoints, parse_host_port, quote_input


@attrs.frozen
class HostPort:
    """An address for an HTTP server. The host ``*`` means all interfaces, and port 0 means any free port."""

    host: str
    port: int

    @property
    def interface(self) -> str:
        """The host in the form that Twisted's ``listenTCP`` expects."""
        return bind_address(self.host)

    def __str__(self) -> str:
        return f"{self.host}:{self.port}"


@attrs.frozen
class OptionType:
    """The type of an option's value.

    :param parse: converts the option's text to its value, or raises `UsageError`.
    :param flag: whether the option takes no value on the command line.
    :param endpoints: whether the value consists of endpoints, to which a missing scheme or port is added.
    :param repeatable: whether the option may be repeated. Its values reach ``parse`` joined by NUL characters.
    :param path: whether the text names a file or a directory.
    """

    parse: Callable[[str], Any]
    flag: bool = False
    endpoints: bool = False
    repeatable: bool = False
    path: bool = False


@attrs.frozen
class Option:
    """The declaration of one command-line option.

    :param doc: the text for ``--help``, marked with ``N_`` if it is translated.
    :param default: the default as text, which is parsed like user input. Without one, the value is None.
    :param port: the port for endpoints that lack one. If not given, the port of ``default`` is used.
    :param needs: an option of the same command, or the key of an argument, without which this one is refused.
    :param excludes: the options or arguments together with which this one is refused. Only commands check
        ``needs`` and ``excludes``; roles don't.
    :param idle_with: the options or arguments together with which this one has no effect. It is accepted
        then, with a notice.
    :param yields: whether this option leaves an abbreviation to an older option that shares it. That keeps a
        new option from breaking scripts that abbreviate the older one.
    """

    name: str
    kind: OptionType
    doc: str
    default: str | None = None
    port: int | None = None
    needs: str = ""
    excludes: tuple[str, ...] = ()
    idle_with: tuple[str, ...] = ()
    yields: bool = False

    @property
    def variable(self) -> str:
        return "BULLETIN_" + self.name.upper().replace("-", "_")

    def help(self, language: Language) -> str:
        doc, name, default = language.translate(self.doc), self.variable, self.default
        if default is None:
            return language.translate(N_("{doc} (variable: {variable})"), doc=doc, variable=name)
        template = N_("{doc} (default: {default}; variable: {variable})")
        return language.translate(template, doc=doc, variable=name, default=default)

    def parse(self, text: str) -> Any:
        if self.kind.endpoints:
            port = self.port or (self.default or "").rpartition(":")[2]
            text = ",".join(with_scheme_and_port(part.strip(), port) for part in text.split(","))
        return self.kind.parse(text)


def with_scheme_and_port(endpoint: str, port: int | str) -> str:
    """Add a missing scheme and port to an endpoint such as ``10.0.0.1``, ``board.local:6555`` or ``::1``."""
    address = endpoint.removeprefix(TCP)
    if not address or "://" in address:
        return endpoint
    with suppress(ValueError):
        if ipaddress.ip_address(address).version == 6:
            address = f"[{address}]"
    return f"{TCP}{address}:{port}" if ":" not in address or address.endswith("]") else TCP + address


def endpoints(*, listen: bool) -> OptionType:
    """Return an option type that parses comma-separated endpoints into a tuple."""
    return OptionType(lambda text: parse_endpoints(text, listen=listen), endpoints=True)


def endpoint(*, listen: bool) -> OptionType:
    """Return an option type for a single endpoint."""
    return OptionType(lambda text: parse_endpoint(text, listen=listen), endpoints=True)


def _number(convert: Callable[[str], float], minimum: float, maximum: float, template: str) -> OptionType:
    def parse(text: str) -> float:
        value = math.nan
        with suppress(ValueError):
            value = convert(text)
        if not minimum <= value <= maximum:
            raise UsageError(template, given=quote_input(text), least=minimum, most=maximum)
        return value

    return OptionType(parse)


def integer(minimum: int, maximum: int) -> OptionType:
    """Return an option type for an integer in an inclusive range."""
    return _number(int, minimum, maximum, N_("{given} is not a whole number from {least} to {most}"))


def real(minimum: float, maximum: float) -> OptionType:
    """Return an option type for a float in an inclusive range."""
    return _number(float, minimum, maximum, N_("{given} is not a number from {least:g} to {most:g}"))


def choice(*words: str) -> OptionType:
    """Return an option type that accepts only the given words."""

    def parse(text: str) -> str:
        if text not in words:
            raise UsageError(
                N_("{given} is not one of {words}"), given=quote_input(text), words=", ".join(words)
            )
        return text

    return OptionType(parse)


def _parse_name(text: str) -> str:
    if text == text.strip() and text.isprintable() and 0 < len(text.encode()) <= NAME_BYTES_MAX:
        return text
    template = N_(
        "{given} must be 1 to {most} bytes long, without leading or trailing spaces or invisible characters"
    )
    raise UsageError(template, given=quote_input(text), most=NAME_BYTES_MAX)


def _parse_path(text: str) -> Path:
    if not text or "\0" in text:
        raise ValueError(text)
    return Path(text).expanduser().absolute()


def check_data_path(text: str) -> None:
    """Refuse a role's directory in which it couldn't open a database. Other paths may have any bytes."""
    try:
        text.encode()  # APSW opens a database by its path in UTF-8
    except UnicodeEncodeError:
        template = N_("the path {given} is not UTF-8. Rename the part with the invalid name")
        raise UsageError(template, given=quote_input(text)) from None


def _parse_directory(text: str) -> Path:
    try:
        path = _parse_path(text)
        if path.is_dir() or not exists(path):
            return path
        template = N_("{given} exists and is not a directory")
    except PermissionError:
        template = N_("permission denied: {given}")
    except OSError, ValueError, RuntimeError:
        template = N_("{given} is not a valid directory path")
    raise UsageError(template, given=quote_input(text))


def _parse_file(text: str) -> Path:
    with suppress(OSError, ValueError, RuntimeError):
        path = _parse_path(text)
        if path.parent.is_dir() and not is_directory(path):
            return path
    template = N_("{given} is not a valid file path, or its directory does not exist")
    raise UsageError(template, given=quote_input(text))


def _parse_bool(text: str) -> bool:
    if (meaning := yes_or_no(text)) is None:
        raise UsageError(N_("{given} is neither yes nor no"), given=quote_input(text))
    return meaning


NAME: Final = OptionType(_parse_name)
DIRECTORY: Final = OptionType(_parse_directory, path=True)
"""Parses a directory, which need not exist yet, into an absolute ``Path``."""
FILE: Final = OptionType(_parse_file, path=True)
"""Parses a file name into an absolute ``Path``. The file need not exist yet, but its directory must."""
FILE_NAME: Final = OptionType(str, path=True)
"""A file name that the command checks itself."""
HOST_PORT: Final = OptionType(lambda text: HostPort(*parse_host_port(text, listen=True)))
FLAG: Final = OptionType(_parse_bool, flag=True)
"""A boolean option. Its environment variable takes words such as ``yes`` and ``no``."""
CLOCK_OFFSET: Final = real(-1e9, 1e9)
CLOCK_DRIFT: Final = real(-1e6, 1e6)
