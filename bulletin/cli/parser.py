"""One table of commands, for shells and sessions: a row is a coroutine with `command` above it.

``bulletin``, ``twistd bulletin-client`` and ``twistd bulletin-admin`` are programs that have such a table.
"""

import os
import re
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from typing import Any, ClassVar, Final

import attrs

from bulletin.client.suggestions import near
from bulletin.core import invocation
from bulletin.core.errors import ENGLISH, PORTUGUESE
from bulletin.language import N_, Language
from bulletin.runtime import text_input as text
from bulletin.runtime.options import (
    FLAG,
    Kind,
    Mistake,
    Option,
    RoleOptions,
    choice,
    in_columns,
    table_of_options,
    variable,
    wrapped,
)
from bulletin.runtime.text_input import text_of
from bulletin.transport.endpoints import EndpointError, shown

DONE: Final = 0
REFUSED: Final = 1
WRONG_USAGE: Final = 2
NO_ANSWER: Final = 3
INTERRUPTED: Final = 130

LANGUAGES: Final = (ENGLISH, PORTUGUESE)


def typed(word: str) -> str:
    """A word of the command line, read like all text that people bring: Python has only the locale's view of it."""
    try:
        return text.decode(os.fsencode(word))
    except (UnicodeDecodeError, UnicodeEncodeError) as error:
        raise Mistake(N_("an argument is not valid {encoding}"), encoding=error.encoding.upper()) from None


TEXT: Final = Kind(typed)
"""Any text.  The board checks names and ids."""

LANG: Final = Option("lang", choice(*LANGUAGES), N_("en or pt; by default the language of LANG"))

JSON: Final = Option("json", FLAG, N_("print one JSON object per line"))

YES: Final = Option("yes", FLAG, N_("do it without asking"))


@attrs.frozen
class Argument:
    """An argument of a command.

    :param name: in usage lines.
    :param key: the coroutine's parameter that gets it.
    :param optional: whether it can be left out; then it is None.
    :param many: whether all further words belong to it: it is a tuple.
    :param free: whether it is a text to post: options stand before the arguments then, and ``-`` reads it from standard input.
    """

    name: str
    key: str
    kind: Kind = TEXT
    optional: bool = False
    many: bool = False
    free: bool = False

    def shown(self, language: Language) -> str:
        name = language.say(self.name) + ("…" if self.many else "")
        return f"[{name}]" if self.optional else name


@attrs.frozen
class Command:
    """One command.

    :param run: does it, and returns the exit status; None is 0.  Its first parameter is the running program; the others are the
        arguments and the options by their names.  A `Mistake` is status 2.
    :param phrase: what it does, for the list of commands.
    :param about: the same in sentences, for its own help; empty: the phrase says it all.
    :param short: its name below ``bulletin``, if that is another one.
    :param portuguese: its Portuguese name in a session, without accents; empty: sessions don't have it.
    :param further: other names by which people know it in a session.
    :param listed: whether a session's help page has a line for it; the others are there by their names.
    :param echoed: whether a session shows the typed line.  Commands that post show the post instead.
    :param enters: whether it enters a channel.  If it fails, a session does not post the lines that were typed after it.
    :param user: whether it acts for somebody: then ``--user`` is required.
    :param follows: whether it gets new posts from the proxy.
    :param parts: words that it takes as its last argument, and what they mean, for its help.
    :param extra: the complaint about too many arguments, in place of the usual one.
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
    user: bool = False
    follows: bool = False
    parts: Callable[[Language], Sequence[tuple[str, str]]] = lambda _: ()
    extra: str | None = None

    @property
    def free(self) -> bool:
        """Whether it takes a text to post."""
        return any(argument.free for argument in self.arguments)

    def usage(self, language: Language) -> str:
        return " ".join(argument.shown(language) for argument in self.arguments)

    def defaults(self) -> dict[str, Any]:
        """What its coroutine gets where nothing is given."""
        values: dict[str, Any] = {argument.key: () if argument.many else None for argument in self.arguments}
        for option in self.options:
            value = None if option.default is None else option.parse(option.default)
            values[option.name.replace("-", "_")] = value
        return values

    def line(self, language: Language) -> str:
        """What the list of commands has beside its name."""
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

    def read(self, words: Sequence[str], language: Language, line: str) -> dict[str, Any]:
        """The arguments by their keys.

        :param line: how the command is called.
        :raises Mistake: there are too few or too many.
        """
        arguments, usage = self.arguments, self.usage(language)
        if len(words) < sum(not argument.optional for argument in arguments):
            missing = arguments[len(words)].shown(language)
            sentence = N_("{missing} is missing. Type it like this: {usage}")
            raise Mistake(sentence, missing=missing, usage=f"{line} {usage}".lstrip())
        values: dict[str, Any] = dict.fromkeys(argument.key for argument in arguments)
        rest = list(words)
        for argument in arguments:
            if argument.many:
                values[argument.key], rest = tuple(map(typed, rest)), []
            elif rest:
                text = typed(rest.pop(0))
                values[argument.key] = argument.kind.parse(text_of(text) if argument.free else text)
        if rest:
            admin = invocation.command(invocation.ADMIN, self.name)
            sentence = (
                N_(
                    "too many arguments for {wanted}. Put what has spaces in straight quotes ('…'), after all options"
                )
                if arguments
                else N_("this command takes no arguments, but got {given}")
            )
            raise Mistake(self.extra or sentence, wanted=usage, given=shown(rest[0]), admin=admin)
        return values


Run = Callable[..., Awaitable[int | None]]


def command(
    table: list[Command], name: str, phrase: str, about: str, *arguments: Argument, **more: Any
) -> Callable[[Run], Run]:
    """Make a coroutine function a row of a table; see `Command` for the parameters."""

    def register(run: Run) -> Run:
        table.append(Command(run, name, phrase, about, arguments, **more))
        return run

    return register


class Program(RoleOptions):
    """The options of a program that has commands; among those for all commands are `LANG` and `JSON`.

    After parsing, `command` is the chosen one, and `given` has its arguments and its own options by the names of its parameters.
    """

    exit_status: ClassVar[int] = WRONG_USAGE
    commands: ClassVar[Sequence[Command]]
    """The table, in the order of the help."""
    about: ClassVar[str]
    """What the program's own help says below the options."""
    command: Command | None = None

    def __init__(self, environment: Mapping[str, str] = os.environ, called: str = "") -> None:
        super().__init__(environment, called)
        self.short = called == invocation.SHORT
        """Whether commands are known by their short names."""
        self.language = Language.of(environment)
        self.given: dict[str, Any] = {}
        self.words: Sequence[str] = ()
        """What was typed behind the command's name."""
        self.arguments: Sequence[str] = ()
        """The same without the options."""

    def read(self, words: Sequence[str]) -> None:
        """Read the command line, in the language that it asks for.  Options for all commands may stand before or after the command's name."""
        self.language = asked_language(words, self.environment)
        given, rest = self.split(words, self.table)
        if not rest:
            names = ", ".join(map(self.called, self.commands))
            sentence = N_("a command is missing: {names}. {help} explains them")
            raise Mistake(sentence, names=names, help=self.help_line)
        self.command = command = self.find(rest[0])
        table, self.words = (*self.table, *command.options), rest[1:]
        more, self.arguments = self.split(self.words, table, anywhere=not command.free)
        # With a file, the text may be missing.
        whole = [*self.arguments, ""] if "file" in more and len(self.arguments) == 1 else self.arguments
        self.given = command.read(whole, self.language, self.typed_line)
        self.take({**given, **more}, table)

    def _wrong_option(self, name: str, words: Sequence[str], table: Sequence[Option]) -> Mistake:
        options = (option.name for command in self.commands for option in command.options)
        if self.command is None and name in options:
            return Mistake(N_("type --{option} after the command, not before it"), option=name)
        return super()._wrong_option(name, words, table)

    @property
    def secret(self) -> str:
        """See `Board.secret`.  This program keeps none."""
        return ""

    def entered(self, user: str, token: str) -> bool:
        """Keep a login for later commands, and return whether it was kept.  This program keeps none.

        :param token: the token that the login gave, or empty.
        """
        del user, token
        return False

    def left(self, user: str) -> None:
        """Forget the token of a user who has logged out here."""

    async def run(self, host: Any) -> int:
        """Run the command, and return the exit status.

        :param host: the first argument of its coroutine; shows results by its ``show``.
        """
        assert self.command is not None, "it was found"
        try:
            return await self.command.run(host, **self.given) or DONE
        except (Mistake, EndpointError) as mistake:
            host.show.console.complain(f"{self.called(self.command)}: {self._sentence(mistake)}")
            return WRONG_USAGE

    def find(self, name: str) -> Command:
        """The command with a name.

        :raises Mistake: there is none; the sentence has the near one.
        """
        wanted = name.strip().lower()
        for command in self.commands:
            if wanted in {self.called(command), command.name}:
                return command
        raise self.unknown(name, map(self.called, self.commands))

    @classmethod
    def has(cls, name: str) -> bool:
        return any(name in {command.name, command.short} for command in cls.commands)

    def unknown(self, name: str, names: Iterable[str]) -> Mistake:
        """What to say about a command that does not exist.

        :param names: those that do.
        """
        found, given = near(name.strip().lower(), names), shown(name)
        if found is not None:
            return Mistake(N_("unknown command {command}. Did you mean {near}?"), command=given, near=found)
        sentence = N_("unknown command {command}. {help} lists the commands")
        return Mistake(sentence, command=given, help=self.help_line)

    def check(self) -> None:
        """Set the language, and add the options to the arguments of the command."""
        assert self.command is not None, "it was found"
        self["lang"] = self["lang"] or self.language.code
        self.language = Language(self["lang"])
        self.given |= {option.name.replace("-", "_"): self[option.name] for option in self.command.options}
        if self.parent is not None:
            stay_in_foreground(self.parent)

    def called(self, command: Command) -> str:
        return command.short if self.short else command.name

    @property
    def command_line(self) -> str:
        name = "" if self.command is None else self.called(self.command)
        return f"{super().command_line} {name}".strip()

    def help(self) -> str:
        say, command = self.language.say, self.command
        if command is None:
            words, about = say(N_("[options] COMMAND [options] [argument…]")), say(self.about)
            rows = [(self.called(each), each.line(self.language)) for each in self.commands]
        else:
            words = " ".join((say(N_("[options]")), command.usage(self.language)))
            about = command.help(self.language)
            rows = list(command.parts(self.language))
        usage = say(N_("Usage: {words}"), words=f"{self.command_line} {words}".strip())
        commands = ["", say(N_("Commands:")), *in_columns(rows)] if rows else []
        options = table_of_options((*(command.options if command else ()), *self.table), self.language)
        return "\n".join((usage, *options, "", *wrapped(about), *commands))


def asked_language(words: Iterable[str], environment: Mapping[str, str]) -> Language:
    """The language to speak before the options are read, for mistakes in them.

    :param words: the command line.
    """
    given = re.findall("^--lang[=\n](.*)$", "\n".join(words), re.MULTILINE)
    asked = given[-1] if given else variable(environment, "BULLETIN_LANG")
    return Language(asked) if asked in LANGUAGES else Language.of(environment)


def stay_in_foreground(twistd: Any) -> None:
    """Set twistd's own options, which it looks at after ours: no fork, no pid file, no log but one that was asked for."""
    twistd["nodaemon"] = True
    twistd["no_save"] = True
    twistd["pidfile"] = ""
    if not (twistd["logfile"] or twistd["logger"] or twistd["syslog"]):
        twistd["logger"] = "twisted.logger.LogPublisher"  # which has no observers
