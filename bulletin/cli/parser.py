"""Declares commands, and parses a command line against a table of them.

A command is a coroutine decorated with `command`. The chat session's slash commands and the programs
``bulletin``, ``twistd bulletin-client`` and ``twistd bulletin-admin`` are all declared this way.
"""

import os
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from typing import Any, ClassVar, Final

import attrs

from bulletin.client.options import TEXT, decode_argument, requested_language
from bulletin.client.suggestions import near
from bulletin.core import invocation
from bulletin.core.errors import N_
from bulletin.language import Language
from bulletin.runtime.errors import Mistake
from bulletin.runtime.help_text import in_columns, table_of_options, wrapped
from bulletin.runtime.option_types import FLAG, Kind, Option
from bulletin.runtime.options import RoleOptions
from bulletin.runtime.text_input import text_of
from bulletin.transport.endpoints import EndpointError, shown

DONE: Final = 0
REFUSED: Final = 1
EXIT_USAGE: Final = 2
NO_ANSWER: Final = 3
INTERRUPTED: Final = 130


JSON: Final = Option("json", FLAG, N_("print one JSON object per line"))

YES: Final = Option("yes", FLAG, N_("do it without asking"))


@attrs.frozen
class Argument:
    """A positional argument of a command.

    :param name: the placeholder in usage lines.
    :param key: the name of the coroutine's parameter that receives the value.
    :param optional: whether it may be omitted, in which case its value is None.
    :param many: whether it takes all remaining words, as a tuple.
    :param free: whether it is the text of a post. Options must then precede the arguments, and ``-`` reads
        the text from standard input.
    """

    name: str
    key: str
    kind: Kind = TEXT
    optional: bool = False
    many: bool = False
    free: bool = False

    def placeholder(self, language: Language) -> str:
        name = language.say(self.name) + ("…" if self.many else "")
        return f"[{name}]" if self.optional else name


@attrs.frozen
class Command:
    """The declaration of a command.

    :param run: the coroutine that implements it. It receives the running program, then the arguments and
        options by name. It returns the exit status, or None for 0. Raising `Mistake` gives status 2.
    :param phrase: a short description for the list of commands.
    :param about: a longer description for the command's own help. If it is empty, the short one is used.
    :param short: its name as a subcommand of ``bulletin``, if that differs.
    :param portuguese: its Portuguese name in the chat session, without accents. If it is empty, the session
        doesn't offer the command.
    :param further: its aliases in the chat session.
    :param listed: whether the session's help gives it a line of its own, instead of only naming it.
    :param echoed: whether the session echoes the typed line. Commands that post show the post instead.
    :param enters: whether it switches to a channel. If that fails, the session does not post the lines typed
        after it.
    :param needs_user: whether it requires ``--user``.
    :param needs_proxy: whether it subscribes to new posts at the proxy.
    :param subcommands: returns the names and descriptions of its subcommands, for its help.
    :param too_many_arguments: a custom error message for too many arguments.
    """

    run: Callable[..., Awaitable[int | None]]
    name: str
    phrase: str
    about: str = ""
    arguments: tuple[Argument, ...] = ()
    options: tuple[Option, ...] = ()
    short: str = attrs.field(default=attrs.Factory(lambda self: self.name, takes_self=True))
    portuguese: str = ""
    further: tuple[str, ...] = ()
    listed: bool = False
    echoed: bool = True
    enters: bool = False
    needs_user: bool = False
    needs_proxy: bool = False
    subcommands: Callable[[Language], Sequence[tuple[str, str]]] = lambda _: ()
    too_many_arguments: str | None = None

    @property
    def free(self) -> bool:
        """Whether the command takes the text of a post."""
        return any(argument.free for argument in self.arguments)

    def usage(self, language: Language) -> str:
        return " ".join(argument.placeholder(language) for argument in self.arguments)

    def defaults(self) -> dict[str, Any]:
        """Return the default values of the command's arguments and options, by parameter name."""
        values: dict[str, Any] = {argument.key: () if argument.many else None for argument in self.arguments}
        for option in self.options:
            value = None if option.default is None else option.parse(option.default)
            values[option.name.replace("-", "_")] = value
        return values

    def summary_line(self, language: Language) -> str:
        """Return the text that follows the command's name in the list of commands."""
        phrase, usage = language.say(self.phrase), self.usage(language)
        return f"{usage}: {phrase}" if usage else phrase[:1].upper() + phrase[1:]

    def help(self, language: Language) -> str:
        phrase = language.say(self.phrase)
        about = language.say(self.about) if self.about else f"{phrase[:1].upper()}{phrase[1:]}."
        if self.free:
            about += " " + language.say(
                N_("With - as TEXT, it is read from standard input. Options go first.")
            )
        return about

    def parse_arguments(self, words: Sequence[str], language: Language, line: str) -> dict[str, Any]:
        """Parse the positional arguments, and return their values by key.

        :param line: the command line up to the command's name, for the usage hint.
        :raises Mistake: there are too few or too many arguments.
        """
        arguments, usage = self.arguments, self.usage(language)
        if len(words) < sum(not argument.optional for argument in arguments):
            missing = arguments[len(words)].placeholder(language)
            message = N_("{missing} is missing. Type it like this: {usage}")
            raise Mistake(message, missing=missing, usage=f"{line} {usage}".lstrip())
        values: dict[str, Any] = dict.fromkeys(argument.key for argument in arguments)
        rest = list(words)
        for argument in arguments:
            if argument.many:
                values[argument.key], rest = tuple(map(decode_argument, rest)), []
            elif rest:
                text = decode_argument(rest.pop(0))
                values[argument.key] = argument.kind.parse(text_of(text) if argument.free else text)
        if rest:
            admin = invocation.command(invocation.ADMIN, self.name)
            message = (
                N_(
                    "too many arguments for {wanted}. Put what has spaces in straight quotes ('…'), after all options"
                )
                if arguments
                else N_("this command takes no arguments, but got {given}")
            )
            raise Mistake(self.too_many_arguments or message, wanted=usage, given=shown(rest[0]), admin=admin)
        return values


Run = Callable[..., Awaitable[int | None]]


def command(
    table: list[Command], name: str, phrase: str, about: str, *arguments: Argument, **fields: Any
) -> Callable[[Run], Run]:
    """Return a decorator that adds a coroutine to a table of commands; see `Command` for the parameters."""

    def register(run: Run) -> Run:
        table.append(Command(run, name, phrase, about, arguments, **fields))
        return run

    return register


class Program(RoleOptions):
    """The option parser of a program with subcommands. Its global options must include `LANG` and `JSON`.

    After parsing, `command` is the chosen command, and `given` holds the keyword arguments for its coroutine.
    """

    exit_status: ClassVar[int] = EXIT_USAGE
    commands: ClassVar[Sequence[Command]]
    """The program's commands, in the order in which the help lists them."""
    about: ClassVar[str]
    """The text that the program's help shows below the options."""
    command: Command | None = None

    def __init__(self, environment: Mapping[str, str] = os.environ, called: str = "") -> None:
        super().__init__(environment, called)
        self.uses_short_names = called == invocation.SHORT
        """Whether commands go by their short names, as they do under ``bulletin``."""
        self.language = Language.of(environment)
        self.given: dict[str, Any] = {}
        self.words: Sequence[str] = ()
        """The words that follow the command's name."""
        self.arguments: Sequence[str] = ()
        """The words that follow the command's name, without the options."""

    def read(self, words: Sequence[str]) -> None:
        """Parse the command line. Global options may come before or after the command's name."""
        self.language = requested_language(words, self.environment)
        before, rest = self.split(words, self.table)
        if not rest:
            names = ", ".join(map(self.name_of, self.commands))
            message = N_("a command is missing: {names}. {help} explains them")
            raise Mistake(message, names=names, help=self.help_line)
        self.command = command = self.find(rest[0])
        table, self.words = (*self.table, *command.options), rest[1:]
        after, self.arguments = self.split(self.words, table, anywhere=not command.free)
        # The text is optional if a file is attached.
        arguments = [*self.arguments, ""] if "file" in after and len(self.arguments) == 1 else self.arguments
        self.given = command.parse_arguments(arguments, self.language, self.typed_line)
        self.take({**before, **after}, table)

    def _wrong_option(self, name: str, words: Sequence[str], table: Sequence[Option]) -> Mistake:
        options = (option.name for command in self.commands for option in command.options)
        if self.command is None and name in options:
            return Mistake(N_("type --{option} after the command, not before it"), option=name)
        return super()._wrong_option(name, words, table)

    @property
    def secret(self) -> str:
        """The value for `Board.secret`, or empty if the program stores none."""
        return ""

    def entered(self, user: str, token: str) -> bool:
        """Save a login for later commands, and return whether it was saved. By default nothing is saved.

        :param token: the token that the login returned, or empty.
        """
        del user, token
        return False

    def left(self, user: str) -> None:
        """Forget the saved token of a user who has logged out."""

    async def run(self, host: Any) -> int:
        """Run the chosen command, and return the exit status.

        :param host: the first argument of the command's coroutine. Usage errors are printed through its
            ``show``.
        """
        assert self.command is not None, "the command line has been parsed"
        try:
            return await self.command.run(host, **self.given) or DONE
        except (Mistake, EndpointError) as error:
            host.show.console.complain(f"{self.name_of(self.command)}: {self._sentence(error)}")
            return EXIT_USAGE

    def find(self, name: str) -> Command:
        """Return the command with this name.

        :raises Mistake: there is no such command. The message suggests a similar one.
        """
        wanted = name.strip().lower()
        for command in self.commands:
            if wanted in {self.name_of(command), command.name}:
                return command
        raise self.unknown_command_error(name, map(self.name_of, self.commands))

    @classmethod
    def has(cls, name: str) -> bool:
        return any(name in {command.name, command.short} for command in cls.commands)

    def unknown_command_error(self, name: str, names: Iterable[str]) -> Mistake:
        """Return the error for an unknown command, with a suggestion if one is similar.

        :param names: the names of the valid commands.
        """
        suggestion, quoted = near(name.strip().lower(), names), shown(name)
        if suggestion is not None:
            return Mistake(
                N_("unknown command {command}. Did you mean {near}?"), command=quoted, near=suggestion
            )
        message = N_("unknown command {command}. {help} lists the commands")
        return Mistake(message, command=quoted, help=self.help_line)

    def check(self) -> None:
        """Set the language, and add the command's options to its keyword arguments."""
        assert self.command is not None, "the command line has been parsed"
        self["lang"] = self["lang"] or self.language.code
        self.language = Language(self["lang"])
        self.given |= {option.name.replace("-", "_"): self[option.name] for option in self.command.options}
        if self.parent is not None:
            stay_in_foreground(self.parent)

    def name_of(self, command: Command) -> str:
        return command.short if self.uses_short_names else command.name

    @property
    def command_line(self) -> str:
        name = "" if self.command is None else self.name_of(self.command)
        return f"{super().command_line} {name}".strip()

    def help(self) -> str:
        say, command = self.language.say, self.command
        if command is None:
            words, about = say(N_("[options] COMMAND [options] [argument…]")), say(self.about)
            rows = [(self.name_of(each), each.summary_line(self.language)) for each in self.commands]
        else:
            words = " ".join((say(N_("[options]")), command.usage(self.language)))
            about = command.help(self.language)
            rows = list(command.subcommands(self.language))
        usage = say(N_("Usage: {words}"), words=f"{self.command_line} {words}".strip())
        commands = ["", say(N_("Commands:")), *in_columns(rows)] if rows else []
        options = table_of_options((*(command.options if command else ()), *self.table), self.language)
        return "\n".join((usage, *options, "", *wrapped(about), *commands))


def stay_in_foreground(twistd: Any) -> None:
    """Tell twistd not to fork, and to write no pid file and no log unless one was requested.

    This works because twistd evaluates its own options after those of its plugin.
    """
    twistd["nodaemon"] = True
    twistd["no_save"] = True
    twistd["pidfile"] = ""
    if not (twistd["logfile"] or twistd["logger"] or twistd["syslog"]):
        twistd["logger"] = "twisted.logger.LogPublisher"  # a publisher without observers discards the log
