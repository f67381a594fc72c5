"""Declares commands, and parses a command line against a table of them.

A command is a coroutine that `bulletin.cli.catalogue` lists, decorated with `command`. The programs
``bulletin``, ``twistd bulletin-client`` and ``twistd bulletin-admin`` import it when it is chosen.
"""

import os
import sys
from collections.abc import Awaitable, Callable, Container, Mapping, Sequence
from functools import partial
from importlib import import_module
from typing import Any, ClassVar, Final

import attrs
from twisted.logger import LogPublisher

from bulletin import invocation
from bulletin.cli.catalogue import ENTRIES, Entry, format_groups
from bulletin.client.options import TEXT
from bulletin.client.suggestions import closest_match
from bulletin.core.errors import N_
from bulletin.i18n import Language
from bulletin.runtime.daemon import has_log_option
from bulletin.runtime.environment import requested_language
from bulletin.runtime.errors import UsageError
from bulletin.runtime.help_text import format_columns, format_options, wrap_paragraph
from bulletin.runtime.option_types import FLAG, Option, OptionType
from bulletin.runtime.options import ProgramOptions
from bulletin.runtime.text_input import check_argument, text_from_argument
from bulletin.transport.endpoints import EndpointError, quote_input

EXIT_OK: Final = 0
EXIT_REFUSED: Final = 1
EXIT_USAGE: Final = 2
EXIT_NO_ANSWER: Final = 3
EXIT_INTERRUPTED: Final = 130


JSON: Final = Option("json", FLAG, N_("print one JSON object per line"))

YES: Final = Option("yes", FLAG, N_("confirm the action; any further question gets its default answer"))

DRY_RUN: Final = Option("dry-run", FLAG, N_("only show what would change"))

_SAFEGUARDS: Final = frozenset({DRY_RUN.name, "unless-in-use"})
"""The options that keep a command from making a change.

A subcommand that lacks one of them refuses to run even if only the option's environment variable is set.
Otherwise it would make a change that the user meant to prevent.
"""

_MISSING: Final = N_("{missing} is missing. Type it like this: {usage}")


@attrs.frozen
class Argument:
    """A positional argument of a command.

    :param name: the placeholder in usage lines.
    :param key: the name of the coroutine's parameter that receives the value.
    :param optional: whether it may be omitted, in which case its value is None.
    :param many: whether it takes all words that later arguments don't need, as a tuple.
    :param is_text: whether it is the text of a post. Options must then precede the arguments, and ``-`` reads
        the text from standard input.
    :param allows_hyphen: whether its words may begin with one hyphen. Options still begin with two.
    """

    name: str
    key: str
    kind: OptionType = TEXT
    optional: bool = False
    many: bool = False
    is_text: bool = False
    allows_hyphen: bool = False

    def placeholder(self, language: Language) -> str:
        name = language.translate(self.name) + ("…" if self.many else "")
        return f"[{name}]" if self.optional else name


@attrs.frozen
class Command:
    """The declaration of a command.

    :param run: the coroutine that implements it. It receives the running program, then the arguments and
        options by name. It returns the exit status, or None for 0. Raising `UsageError` gives status 2.
    :param summary: a short description for the list of commands.
    :param description: a longer description for the command's own help. If it is empty, the short one is used.
    :param short: its name as a subcommand of ``bulletin``, if that differs.
    :param portuguese: its Portuguese name in the chat session, without accents.
    :param aliases: its aliases in the chat session.
    :param echoed: whether the session echoes the typed line. Commands that post show the post instead.
    :param enters_channel: whether it switches to a channel. If that fails, the session does not post the lines typed
        after it.
    :param needs_user: whether it requires ``--user``.
    :param needs_proxy: whether it subscribes to new posts at the proxy.
    :param lists_channels: whether its output names channels that were not typed, and so needs their spaces.
    :param covers_channel: whether it acts on a whole channel. If the user names a space, a notice says that
        only the space's first channel was covered.
    :param children: its subcommands, whose name follows its own arguments. The first is the default. ``run``
        receives the chosen one as ``subcommand``, with that one's parameters. A subcommand may be named after
        its first option, such as ``--latest-space``. That option then replaces the arguments and the name.
    :param ignores: options of other subcommands that this one accepts, because scripts pass them to all alike.
        A notice says that they have no effect.
    :param splits_words: whether a word with spaces counts as several, as in the chat.
    :param explain: returns the help about its first argument, as for ``api OPERATION --help``.
    :param too_many_arguments: a custom error message for too many arguments.
    """

    run: Callable[..., Awaitable[int | None]]
    name: str
    summary: str
    description: str = ""
    arguments: tuple[Argument, ...] = ()
    options: tuple[Option, ...] = ()
    short: str = attrs.field(default=attrs.Factory(lambda self: self.name, takes_self=True))
    portuguese: str = ""
    aliases: tuple[str, ...] = ()
    echoed: bool = True
    enters_channel: bool = False
    needs_user: bool = False
    needs_proxy: bool = False
    lists_channels: bool = False
    covers_channel: bool = False
    children: tuple[Command, ...] = ()
    ignores: tuple[Option, ...] = ()
    splits_words: bool = False
    explain: Callable[[str, Language], Sequence[str]] | None = None
    too_many_arguments: str | None = None

    @property
    def takes_text(self) -> bool:
        """Whether the command takes the text of a post."""
        return any(argument.is_text for argument in self.arguments)

    @property
    def all_options(self) -> tuple[Option, ...]:
        """The options of the command and its children. Those that share a name must have the same type."""
        by_name = {option.name: option for each in (self, *self.children) for option in each.options}
        return tuple(by_name.values())

    def describe_subcommands(self, language: Language) -> Sequence[tuple[str, str]]:
        """Return each subcommand's name, and its arguments with its summary."""
        return [
            (each.name, ": ".join(filter(None, (each.usage(language), language.translate(each.summary)))))
            for each in self.children
        ]

    def usage(self, language: Language) -> str:
        choice = [Argument(N_("COMMAND"), "", optional=True, many=True)] if self.children else []
        return " ".join(argument.placeholder(language) for argument in (*self.arguments, *choice))

    def words_for(self, child: Command, language: Language) -> str:
        """Return the words that choose a subcommand, such as ``CHANNEL topic``."""
        if child.name.startswith("--"):
            return (
                child.name if child.options[0].kind.flag else f"{child.name} {language.translate(N_('FILE'))}"
            )
        return " ".join((*(language.translate(each.name) for each in self.arguments), child.name))

    def parse_subcommand(
        self, words: Sequence[str], language: Language, line: str, chosen: Command | None = None
    ) -> dict[str, Any]:
        """Like `parse_arguments`, for a command with subcommands. The key ``subcommand`` has the chosen one.

        :param chosen: the subcommand that an option has chosen.
        """
        words, count, values = (
            " ".join(words).split() if self.splits_words else words,
            len(self.arguments),
            {},
        )
        if chosen is None:
            values = self.parse_arguments(words[:count], language, line)
            name, *words = words[count:] or [self.children[0].name]
            named = [each for each in self.children if not each.name.startswith("--")]
            chosen = next((each for each in named if name.lower() in (each.name, *each.aliases)), None)
            if chosen is None:
                raise UsageError(
                    N_("unknown command {command}. Did you mean {near}?")
                    if (near := closest_match(name.strip().lower(), [each.name for each in named]))
                    else N_("{command} is not one of the commands {names}"),
                    command=quote_input(name),
                    near=near,
                    names=", ".join(each.name for each in named),
                )
            # If $NAME is unset, "user $NAME remove" must fail, and not list the users and report success.
            omitted = next((each for each in self.arguments if each.optional and not values[each.key]), None)
            if omitted and chosen is not self.children[0]:
                usage = f"{line} {self.words_for(chosen, language)} {chosen.usage(language)}".strip()
                raise UsageError(_MISSING, missing=language.translate(omitted.name), usage=usage)
        elif not any(words[:count]):  # Scripts pass an empty name to mean no name.
            words = []
        line = f"{line} {self.words_for(chosen, language)}"
        return values | chosen.parse_arguments(words, language, line) | {"subcommand": chosen}

    def defaults(self) -> dict[str, Any]:
        """Return the default values of the command's arguments and options, by parameter name."""
        values: dict[str, Any] = {argument.key: () if argument.many else None for argument in self.arguments}
        for option in self.options:
            value = None if option.default is None else option.parse(option.default)
            values[option.name.replace("-", "_")] = value
        return values

    def help(self, language: Language) -> str:
        phrase = language.translate(self.summary)
        about = (
            language.translate(self.description) if self.description else f"{phrase[:1].upper()}{phrase[1:]}."
        )
        if self.takes_text:
            about += " " + language.translate(N_("If TEXT is -, it is read from standard input."))
        return about

    def check_combination(self, parameters: Mapping[str, Any], language: Language) -> None:
        """Refuse an option that lacks what it needs, or comes with something that it excludes."""
        labels = {each.key: language.translate(each.name) for each in self.arguments}
        labels |= {each.name: f"--{each.name}" for each in self.options}
        is_given = partial(_is_given, parameters)
        for option in (each for each in self.options if is_given(each.name)):
            if option.needs and not is_given(option.needs):
                message = N_("--{option} works only with {other}")
                raise UsageError(message, option=option.name, other=labels[option.needs])
            if other := next(filter(is_given, option.excludes), None):
                message = N_("use either --{option} or {other}, not both")
                raise UsageError(message, option=option.name, other=labels[other])

    def idle_options(self, typed: Container[str], parameters: Mapping[str, Any]) -> list[str]:
        """Return the typed options that are accepted, but have no effect. Scripts may pass ``--yes`` anywhere."""
        own = {each.name for each in (*self.options, YES)}
        idle = [each for each in self.ignores if each.name not in own]
        idle += (each for each in self.options if any(_is_given(parameters, name) for name in each.idle_with))
        return [each.name for each in idle if each.name in typed]

    def parse_arguments(self, words: Sequence[str], language: Language, line: str) -> dict[str, Any]:
        """Parse the positional arguments, and return their values by key.

        :param line: the command line up to the command's name, for the usage hint.
        :raises UsageError: there are too few or too many arguments.
        """
        arguments, usage = self.arguments, self.usage(language)
        if len(words) < sum(not argument.optional for argument in arguments):
            missing = arguments[len(words)].placeholder(language)
            raise UsageError(_MISSING, missing=missing, usage=f"{line} {usage}".lstrip())
        values: dict[str, Any] = dict.fromkeys(argument.key for argument in arguments)
        rest = list(words)
        for position, argument in enumerate(arguments, 1):
            check = str if argument.kind.path else check_argument
            if argument.many:
                count = len(rest) - len(arguments[position:])
                values[argument.key], rest = tuple(map(check, rest[:count])), rest[count:]
            elif rest:
                text = check(rest.pop(0))
                values[argument.key] = argument.kind.parse(
                    text_from_argument(text) if argument.is_text else text
                )
        if rest:
            admin = invocation.command(invocation.ADMIN, self.name)
            message = (
                N_(
                    "too many arguments for {wanted}. Put options first, and use straight quotes ('…') "
                    "around arguments with spaces"
                )
                if arguments
                else N_("this command takes no arguments, but got {given}")
            )
            raise UsageError(
                self.too_many_arguments or message, wanted=usage, given=quote_input(rest[0]), admin=admin
            )
        return values


def _is_given(parameters: Mapping[str, Any], name: str) -> bool:
    value = parameters[name.replace("-", "_")]
    return value is not False and value not in (None, "", ())  # The number 0 counts.


_DECLARED: Final[dict[str, Command]] = {}


def command[CommandFunction: Callable[..., Awaitable[int | None]]](
    name: str, description: str, *arguments: Argument, **fields: Any
) -> Callable[[CommandFunction], CommandFunction]:
    """Return a decorator that declares the catalogue's command of this name. `Command` has the parameters."""
    entry = ENTRIES[name]

    def declare(run: CommandFunction) -> CommandFunction:
        twistd_name = entry.twistd_name or name
        _DECLARED[name] = Command(
            run, twistd_name, entry.summary, description, arguments, short=name, **fields
        )
        return run

    return declare


def subcommand(
    name: str, run: Callable[..., Awaitable[int | None]], summary: str, *arguments: Argument, **fields: Any
) -> Command:
    """Declare one of a command's ``children``. `Command` has the parameters."""
    return Command(run, name, summary, arguments=arguments, **fields)


async def run_subcommand(host: Any, subcommand: Command, **parameters: Any) -> int | None:
    """Run the chosen subcommand. This is the coroutine of a command that has nothing to prepare for it."""
    return await subcommand.run(host, **parameters)


def load_command(entry: Entry) -> Command:
    """Import a command's module, and return its declaration."""
    import_module(f"bulletin.cli.{entry.module}")
    return _DECLARED[entry.name]


class CommandParser(ProgramOptions):
    """The option parser of a program with subcommands. Its global options must include `LANG` and `JSON`.

    After parsing, `command` is the chosen command, and `parameters` holds the keyword arguments for its coroutine.
    """

    exit_status: ClassVar[int] = EXIT_USAGE
    is_role: ClassVar[bool] = False
    entries: ClassVar[Sequence[Entry]]
    """The program's commands."""
    epilog: ClassVar[str]
    """The text that the program's help shows below the options."""
    command: Command | None = None
    subcommand: Command | None = None
    """The chosen one of the command's children, if it has any."""
    command_name = ""
    """The chosen command's name in this program."""
    acts_as_token_holder = False
    """Whether the command authenticates as the owner of ``--token``, because no ``--user`` was given."""

    def __init__(self, environment: Mapping[str, str] = os.environ, called: str = "") -> None:
        super().__init__(environment, called)
        self.uses_short_names = called == invocation.BULLETIN
        """Whether the program was started as ``bulletin``, where commands have shorter names than in twistd."""
        self.language = Language.from_environment(environment)
        self.parameters: dict[str, Any] = {}
        self.words: Sequence[str] = ()
        """The command-line words that follow the command's name, including options."""
        self.arguments: Sequence[str] = ()
        """The words that follow the command's name, without the options."""
        self._typed_options: Container[str] = ()

    def read(self, words: Sequence[str]) -> None:
        """Parse the command line. Global options may come before or after the command's name."""
        self.language = requested_language(words, self.environment)
        before, rest = self.split(words, self.table)
        if not rest:
            raise UsageError(N_("a command is missing. {help} lists the commands"), help=self.help_command)
        entry = self.find(rest[0])
        self.command = command = load_command(entry)
        self.command_name = self.name_of(entry)
        # An option may precede its subcommand, so the words are split with the options of all of them.
        table, self.words = (*self.table, *command.all_options), rest[1:]
        if command.takes_text:
            self.words = self._with_options_first(command, table)
        allows_hyphen = any(argument.allows_hyphen for argument in command.arguments)
        after, self.arguments = self.split(
            self.words, table, anywhere=not command.takes_text, allows_hyphen=allows_hyphen
        )
        self._typed_options = after.keys()
        if command.children:
            self._read_subcommand(command, {**before, **after})
            return
        # The text is optional if a file is attached.
        arguments = [*self.arguments, ""] if "file" in after and len(self.arguments) == 1 else self.arguments
        self.parameters = command.parse_arguments(arguments, self.language, self.runnable_command)
        self.store_values({**before, **after}, table)

    def _with_options_first(self, command: Command, table: Sequence[Option]) -> Sequence[str]:
        """Return the command's words, with the options that follow its text moved before the arguments.

        The text itself is never parsed as an option, because a script may pass on what somebody else wrote.
        """
        _, rest = self.split(self.words, table)
        arguments, trailing = rest[: len(command.arguments)], rest[len(command.arguments) :]
        # In "post geral --json --receipt", the text was probably forgotten.
        if not trailing or arguments[-1].startswith("--"):
            return self.words
        _, surplus = self.split(trailing, table)
        return self.words if surplus else [*self.words[: -len(rest)], *trailing, *arguments]

    def _read_subcommand(self, command: Command, values: Mapping[str, str]) -> None:
        options = {option.name: option for option in command.all_options}

        def is_set(name: str) -> bool:
            return name in options and bool(self._parse_value(options[name], values.get(name)))

        by_option = (
            each for each in command.children if each.name.startswith("--") and is_set(each.name[2:])
        )
        self.parameters = command.parse_subcommand(
            self.arguments, self.language, self.runnable_command, next(by_option, None)
        )
        self.subcommand = child = self.parameters["subcommand"]
        table = (*self.table, *child.ignores, *child.options)
        # Scripts pass --yes to every subcommand.
        if foreign := {*values, *filter(is_set, _SAFEGUARDS)} - {option.name for option in (*table, YES)}:
            option = min(foreign)
            others = (each.name for each in command.children if option in (own.name for own in each.options))
            message = N_("{command} does not take --{option}. Use that option with: {others}")
            raise UsageError(
                message, command=quote_input(child.name), option=option, others=", ".join(others)
            )
        self.store_values(values, table)

    def _explain_getopt_error(self, name: str, words: Sequence[str], table: Sequence[Option]) -> UsageError:
        commands = self.load_commands() if self.command is None else []
        if any(option.name == name for command in commands for option in command.all_options):
            return UsageError(N_("type --{option} after the command, not before it"), option=name)
        return super()._explain_getopt_error(name, words, table)

    @property
    def secret(self) -> str:
        """The stored secret that proves authorship of recent posts, or an empty string if there is none.

        It lets a user who has no password edit those posts.
        """
        return ""

    def save_login(self, user: str, token: str) -> bool:
        """Save a login for later commands, and return whether it was saved. By default nothing is saved.

        :param token: the token that the login returned, or empty.
        """
        del user, token
        return False

    def forget_login(self, user: str) -> None:
        """Forget the saved token of a user who has logged out."""

    async def run(self, host: Any) -> int:
        """Run the chosen command, and return the exit status.

        :param host: the running program, which is passed to the command as its first argument. Usage errors
            are printed with ``host.show``.
        """
        assert self.command is not None, "the command line has been parsed"
        chosen = self.subcommand or self.command
        try:
            chosen.check_combination(self.parameters, self.language)
            for option in chosen.idle_options(self._typed_options, self.parameters):
                host.show.notice(N_("--{option} has no effect in this command."), option=option)
            return await self.command.run(host, **self.parameters) or EXIT_OK
        except (UsageError, EndpointError) as error:
            host.show.console.print_error(f"{self.command_name}: {self._error_message(error)}")
            return EXIT_USAGE

    def find(self, name: str) -> Entry:
        """Return the command with this name.

        :raises UsageError: there is no such command. The message suggests a similar one.
        """
        wanted = name.strip().lower()
        for entry in self.entries:
            if wanted in {self.name_of(entry), entry.twistd_name or entry.name}:
                return entry
        known = ENTRIES if self.uses_short_names else map(self.name_of, self.entries)
        if (near := closest_match(wanted, known)) is not None:
            message = N_("unknown command {command}. Did you mean {near}?")
            raise UsageError(message, command=quote_input(name), near=near)
        message = N_("unknown command {command}. {help} lists the commands")
        raise UsageError(message, command=quote_input(name), help=self.help_command)

    @classmethod
    def load_commands(cls) -> list[Command]:
        """Import and return all of the program's commands, which is slow."""
        return [load_command(entry) for entry in cls.entries]

    def check(self) -> None:
        """Finish parsing: choose the language, and copy the command's option values into ``parameters``."""
        assert self.command is not None, "the command line has been parsed"
        self["lang"] = self["lang"] or self.language.code
        self.language = Language(self["lang"])
        options = (self.subcommand or self.command).options
        self.parameters |= {option.name.replace("-", "_"): self[option.name] for option in options}
        if self.parent is not None:
            stay_in_foreground(self.parent)

    def name_of(self, entry: Entry) -> str:
        """Return a command's name in this program."""
        return entry.name if self.uses_short_names else entry.twistd_name or entry.name

    @property
    def command_line(self) -> str:
        return f"{super().command_line} {self.command_name}".strip()

    def help(self) -> str:
        say, command = self.language.translate, self.command
        if command is None:
            words, about = say(N_("[options] COMMAND [options] [argument…]")), say(self.epilog)
            commands = format_groups(self.entries, self.name_of, self.language)
        else:
            words = " ".join((say(N_("[options]")), command.usage(self.language)))
            about = command.help(self.language)
            rows = command.describe_subcommands(self.language)
            commands = ["", say(N_("Commands:")), *format_columns(rows)] if rows else []
            if rows:
                line = " ".join((self.command_line, *(say(each.name) for each in command.arguments)))
                hint = N_("For a command's own options, run: {command} COMMAND --help")
                commands += ["", *wrap_paragraph(say(hint, command=line))]
        usage = say(N_("Usage: {words}"), words=f"{self.command_line} {words}".strip())
        options = format_options((*(command.options if command else ()), *self.table), self.language)
        introduction = [] if command else self.introduction()
        return "\n".join((usage, *introduction, *options, "", *wrap_paragraph(about), *commands))

    def help_about(self, arguments: Sequence[str]) -> str:
        command, language, say = self.command, self.language, self.language.translate
        if command is None:
            return self.help()
        if command.explain and arguments:
            return "\n".join(command.explain(arguments[0], language))
        # "user erase --help" lacks the name, but asks about the same as "user ana erase --help".
        wanted = [word.lower() for word in arguments[: len(command.arguments) + 1][-1:]]
        options = [word.partition("=")[0] for word in self.words if word.startswith("--")]
        children = {each.name: each for each in command.children}
        child = next((children[name] for name in (*options, *wanted) if name in children), None)
        if child is None:
            return self.help()
        name = command.words_for(child, language)
        words = " ".join((self.command_line, name, say(N_("[options]")), child.usage(language)))
        hint = N_("For the general options, such as --json, run: {command} --help")
        lines = [say(N_("Usage: {words}"), words=words.strip()), *format_options(child.options, language)]
        for paragraph in child.help(language), say(hint, command=self.command_line):
            lines += ["", *wrap_paragraph(paragraph)]
        return "\n".join(lines)


def stay_in_foreground(twistd: Any) -> None:
    """Tell twistd not to fork and to write no pid file. It writes a log only if the user asked for one.

    These settings take effect because twistd evaluates its own options after those of its plugin.
    """
    if "logFile" in twistd:  # twist, which always stays in the foreground
        if twistd["logFile"] is sys.stdout:
            twistd["fileLogObserverFactory"] = lambda _: LogPublisher()
        return
    twistd["nodaemon"] = True
    twistd["no_save"] = True
    twistd["pidfile"] = ""
    if not has_log_option(twistd):
        twistd["logger"] = "twisted.logger.LogPublisher"  # a publisher without observers discards the log
