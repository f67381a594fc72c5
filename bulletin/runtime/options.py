"""The option parser of all commands and roles.

Each program declares a table of options, and each option can also be set by an environment variable:
``--base-port`` is taken from the command line, then from ``BULLETIN_BASE_PORT``, then from the table's
default.

twistd imports this module before it chooses its reactor, so nothing here may import txZMQ, which would
install one.
"""

import getopt
import os
import re
import signal
import sys
from collections.abc import Mapping, Sequence
from contextlib import chdir, nullcontext
from pathlib import Path
from typing import Any, ClassVar, Final

from bulletin import invocation
from bulletin.core.errors import N_
from bulletin.core.languages import ENGLISH
from bulletin.i18n import Language, UserError
from bulletin.runtime.daemon import Daemon, prepare_files
from bulletin.runtime.environment import read_variable
from bulletin.runtime.errors import CommandLineError, UsageError, as_sentence
from bulletin.runtime.help_text import format_option_groups, format_options, print_and_exit, wrap_paragraph
from bulletin.runtime.log_file import LogFile
from bulletin.runtime.option_groups import group_options
from bulletin.runtime.option_types import DIRECTORY, HOST_PORT, Option, check_data_path, endpoints
from bulletin.runtime.text_input import check_argument
from bulletin.runtime.twistd_options import check_twistd_options
from bulletin.runtime.version import describe_versions
from bulletin.system import SYSTEM
from bulletin.transport.endpoints import TCP, quote_input

_HYPHENATED_WORD: Final = re.compile(r"-(?!-|h$)")
"""Matches a word that begins with one hyphen, and may be an argument, such as ``-draft``.

``-h`` is left out. Whoever types it wants help, and the error for an unknown option says how to get that.
"""

_TYPOGRAPHIC_DASH_OPTION: Final = re.compile(
    r"-*[\u2010-\u2015\u2212][-\u2010-\u2015\u2212]*(?P<name>[a-z-]+)(=.*)?", re.DOTALL
)
"""Matches an option typed with a dash or minus sign instead of two hyphens, as word processors produce."""


def listening(name: str, peers: str, port: int) -> Option:
    """Return an option for the endpoints on which a role listens.

    :param peers: who connects to these endpoints, as worded in the ``--help`` text.
    """
    doc = f"the endpoints that {peers} connect to, separated by commas"
    return Option(name, endpoints(listen=True), doc, f"{TCP}127.0.0.1:{port}")


HTTP: Final = Option("http", HOST_PORT, "HOST:PORT for /healthz, /readyz and /metrics")
BROKER: Final = Option("broker", endpoints(listen=False), "addresses of the brokers", f"{TCP}127.0.0.1:5555")
PROXY: Final = Option(
    "proxy",
    endpoints(listen=False),
    "addresses of the proxies; by default those of --broker, with 3 added to each port",
    port=5558,
)


def _has_content(path: Path) -> bool:
    """Return whether a path is a file, or a directory that is not empty, as far as this user can see."""
    try:
        return path.is_file() or any(path.iterdir())
    except OSError, ValueError:
        return False


def _kept_abbreviations(table: Sequence[Option]) -> dict[str, str]:
    """Map each abbreviation that an option which `yields` has made ambiguous to the older option."""
    older = {option.name for option in table if not option.yields}
    starts = (each.name[:length] for each in table if each.yields for length in range(1, len(each.name)))
    meanings = {start: [name for name in older if name.startswith(start)] for start in starts}
    return {start: names[0] for start, names in meanings.items() if len(names) == 1}


class ProgramOptions(dict[str, Any]):
    """Parses one program's options, with the interface that twistd expects of ``usage.Options``.

    After parsing, ``self[name]`` is the value of an option.

    :param called: the command that started the program, if it is not run by twistd.
    """

    table: ClassVar[Sequence[Option]] = ()
    purpose: ClassVar[str] = ""
    """What a role does, and which other roles it needs. Its help begins with this."""
    example: ClassVar[str] = ""
    """The options of a typical command line, for the help."""
    exit_status: ClassVar[int] = 1
    """The exit status after a usage error."""
    is_role: ClassVar[bool] = True
    """False for a command, which has no pid file and no log file of its own."""
    language: Language = Language(ENGLISH)
    parent: Any = None
    """The options of twistd or of twist, or None if the program is run by neither."""
    daemon: Daemon | None = None
    """Set if twistd runs the program in the background."""
    log_file: LogFile | None = None
    """Set if the role logs to a file."""
    _start_directory: Path | None = None
    """The directory in which the program was started, if ``--rundir`` names another."""

    def __init__(self, environment: Mapping[str, str] = os.environ, called: str = "") -> None:
        super().__init__()
        self.environment = environment
        self._called = called

    def parseOptions(self, options: Sequence[str] | None = None) -> None:
        """Parse the command line.

        A usage error prints one line to stderr and exits. If neither ``parent`` nor ``called`` is set, as in
        tests, it raises `CommandLineError` instead.
        """
        is_process = self.parent is not None or bool(self._called)
        if is_process:
            # There is nothing to clean up until the reactor runs, so let Ctrl-C exit without a traceback.
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            SYSTEM.prepare_output()
        try:
            self._read_under_twistd(sys.argv[1:] if options is None else options)
        except UserError as error:
            self.release()
            message = self._error_message(error)
            if not is_process:
                raise CommandLineError(message) from None
            sys.stderr.write(f"{self.command_line.split()[-1]}: {message}\n")
            sys.exit(self.exit_status)
        if is_process and not self.get("certificate"):
            # Keep Twisted's reactor from importing pyOpenSSL, which costs memory and a quarter of the
            # startup time.
            sys.modules.setdefault("OpenSSL", None)  # type: ignore[arg-type] # None makes the import fail

    def _read_under_twistd(self, words: Sequence[str]) -> None:
        """Read the options in the directory, and with the umask, that twistd will only apply later."""
        twistd = self.parent or {}
        has_files = self.is_role and "pidfile" in twistd and not {"--help", "--version"} & {*words}
        rundir = Path(twistd.get("rundir", "."))
        if rundir != Path() and not (os.access(rundir, os.X_OK) and rundir.is_dir()):
            why = self.language.translate(
                N_("{given} is not a valid directory path"), given=quote_input(str(rundir))
            )
            raise UsageError("--rundir: {why}", why=why)
        if has_files:
            check_twistd_options(twistd)
        self._start_directory = None if rundir == Path() else Path.cwd()
        if twistd.get("umask") is not None:
            os.umask(twistd["umask"])
        with nullcontext() if rundir == Path() else chdir(rundir):
            self.read(words)
        if has_files:
            self.daemon, self.log_file = prepare_files(twistd, self.process_name, self.log_file)

    # Hooks for subclasses. The first two may raise `UsageError`.

    def read(self, words: Sequence[str]) -> None:
        """Parse the command-line arguments and store the option values."""
        values, arguments = self.split(words, self.table)
        if arguments:
            raise UsageError(N_("unexpected argument {given}"), given=quote_input(arguments[0]))
        self.store_values(values, self.table)

    def check(self) -> None:
        """Validate options that depend on each other, and fill in derived values."""

    def release(self) -> None:
        """Release the resources that `check` acquired. This is called after a usage error."""

    def help(self) -> str:
        usage_ = self.language.translate(
            N_("Usage: {words}"), words=f"{self.command_line} [options]".lstrip()
        )
        lines = [usage_, *self.introduction()]
        basic, groups = group_options(self.table)
        lines += format_options(basic, self.language) + format_option_groups(groups, self.language)
        return "\n".join(lines)

    def introduction(self) -> list[str]:
        """Return the help's lines with the purpose and the example."""
        say = self.language.translate
        example = say(N_("Example: {words}"), words=f"{self.command_line} {self.example}".strip())
        return ["", *wrap_paragraph(say(self.purpose)), "", example, ""] if self.purpose else []

    def help_about(self, arguments: Sequence[str]) -> str:
        """Return the help for a command line with these positional arguments."""
        del arguments
        return self.help()

    # Helpers for subclasses

    @property
    def command_line(self) -> str:
        """The program's name for usage messages, such as ``twistd bulletin-server``. It is empty in tests."""
        return self._called if self.parent is None else invocation.usage_name(self.parent.subCommand)

    @property
    def process_name(self) -> str:
        """The name that tells this program from others in its directory, such as ``broker``."""
        return str(self.get("name") or self.parent.subCommand.removeprefix("bulletin-"))

    @property
    def runnable_command(self) -> str:
        """The command that runs this program in the user's terminal, with any path or prefix that it needs."""
        first, _, words = self.command_line.partition(" ")
        if first not in invocation.PROGRAMS:
            return self.command_line
        return f"{SYSTEM.command_line(invocation.launch_arguments(first))} {words}".rstrip()

    @property
    def help_command(self) -> str:
        """The command that shows this program's help."""
        return f"{self.runnable_command} --help".lstrip()

    def split(
        self,
        words: Sequence[str],
        table: Sequence[Option],
        *,
        anywhere: bool = False,
        allows_hyphen: bool = False,
    ) -> tuple[dict[str, str], list[str]]:
        """Split a command line into unparsed option values and positional arguments.

        ``--help`` and ``--version`` print their text and exit.

        :param anywhere: whether options may also follow positional arguments.
        :param allows_hyphen: whether a word like ``-draft`` is an argument, and not an unknown option.
        """
        flags = {"help", "version", *(option.name for option in table if option.kind.flag)}
        names = {option.name for option in table} | flags
        for word in words:
            match = _TYPOGRAPHIC_DASH_OPTION.fullmatch(word)
            if match is not None and match["name"] in names:
                template = N_("{given} begins with a dash that is not a hyphen. Type --{option}")
                raise UsageError(template, given=quote_input(word), option=match["name"])
        spellings = _kept_abbreviations(table) | {name: name for name in names}
        get_options = getopt.gnu_getopt if anywhere else getopt.getopt
        # The prefix hides a word from getopt. No real argument can have a null character.
        masked = [f"\0{word}" if allows_hyphen and _HYPHENATED_WORD.match(word) else word for word in words]
        try:
            options, rest = get_options(
                masked, "", [word if name in flags else f"{word}=" for word, name in spellings.items()]
            )
        except getopt.GetoptError as error:
            raise self._explain_getopt_error(error.opt, words, table) from None
        options = [(spellings[word.removeprefix("--")], text.removeprefix("\0")) for word, text in options]
        rest = [word.removeprefix("\0") for word in rest]
        values = dict(options)
        for option in table:
            if option.kind.repeatable and option.name in values:
                values[option.name] = "\0".join(text for name, text in options if name == option.name)
        if "help" in values:
            print_and_exit(self.help_about(rest))
        if "version" in values:
            print_and_exit(describe_versions())
        return {name: "yes" if name in flags else text for name, text in values.items()}, rest

    def store_values(self, values: Mapping[str, str], table: Sequence[Option]) -> None:
        """Parse and store each option's value, falling back to its variable or default, then call `check`."""
        variables = (option.name for option in table if read_variable(self.environment, option.variable))
        self.explicit = {*values, *variables}
        """The names of the options that don't fall back to their defaults."""
        for option in table:
            self[option.name] = self._parse_value(option, values.get(option.name))
        self.check()

    def locate(self, text: str) -> str:
        """Return the path that an option means. With ``--rundir``, a role must not start empty next to its data.

        Up to version 1.3, relative paths began in the start directory, so what exists there is still used.

        :raises UsageError: the path exists in both directories.
        """
        if self._start_directory is None or not text:
            return text
        path, earlier = Path(text).absolute(), self._start_directory / text
        if not _has_content(earlier) or earlier.resolve() == path.resolve():
            return text
        if _has_content(path):
            raise UsageError(
                "with --rundir, this could be {path} or {earlier}. Give an absolute path",
                path=path,
                earlier=earlier,
            )
        sys.stderr.write(f"Using {earlier}, because --rundir has no {text}.\n")
        return str(earlier)

    def _error_message(self, error: UserError) -> str:
        return as_sentence(self.language.translate_error(error))

    def _parse_value(self, option: Option, text: str | None) -> Any:
        source = f"--{option.name}"
        if text is None and (from_environment := read_variable(self.environment, option.variable)):
            text, source = from_environment, option.variable
        text = option.default if text is None else text
        if text is None:
            return False if option.kind.flag else None
        try:
            text = self.locate(text) if option.kind.path else check_argument(text)
            if self.is_role and option.kind is DIRECTORY:
                check_data_path(text)
            return option.parse(text)
        except UserError as error:
            raise UsageError(
                "{source}: {why}", source=source, why=self.language.translate_error(error)
            ) from None

    def _explain_getopt_error(self, name: str, words: Sequence[str], table: Sequence[Option]) -> UsageError:
        """Return the usage error for an option that getopt rejected."""
        flags = {"help", "version", *(option.name for option in table if option.kind.flag)}
        names = sorted({option.name for option in table} | flags)
        typed = (word.partition("=")[0] for word in words if word.startswith("-") and name in word)
        as_typed = next(typed, f"--{name}")
        candidates = [name] if name in names else [known for known in names if known.startswith(name)]
        if as_typed == "-n" and self.parent is not None:
            template = N_("the option -n belongs before {command}")
            return UsageError(template, command=self.parent.subCommand)
        if not candidates or not as_typed.startswith("--"):
            template = N_("unknown option {option}. {help} lists the options")
            return UsageError(template, option=quote_input(as_typed), help=self.help_command)
        if len(candidates) > 1:
            options = ", ".join(f"--{known}" for known in candidates)
            return UsageError(
                N_("{option} is ambiguous. It may be {options}"), option=as_typed, options=options
            )
        template = (
            N_("--{option} takes no value") if candidates[0] in flags else N_("--{option} needs a value")
        )
        return UsageError(template, option=candidates[0])
