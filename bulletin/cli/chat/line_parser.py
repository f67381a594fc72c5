"""Parses the input lines of a chat session, and provides their tab completions."""

import os
import re
import shlex
import unicodedata
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, Final, NamedTuple

import attrs

from bulletin.cli.arguments import CHANNEL, FILE, POST_TEXT, USER
from bulletin.cli.catalogue import ENTRIES
from bulletin.cli.parser import Argument, Command, load_command
from bulletin.client.options import TEXT as ANY_TEXT
from bulletin.client.suggestions import NameCache, closest_match
from bulletin.core.board.text.mentions import UNSPACED
from bulletin.core.board.text.validation import BLANK_CHARACTERS
from bulletin.core.errors import N_
from bulletin.core.languages import PORTUGUESE
from bulletin.i18n import Language, UserError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import OptionType
from bulletin.runtime.short_codes import expand_short_codes

OPTIONAL_CHANNEL: Final = attrs.evolve(CHANNEL, optional=True)
OPTIONAL_USER: Final = attrs.evolve(USER, optional=True)
USERS: Final = attrs.evolve(USER, many=True)
OPTIONAL_USERS: Final = attrs.evolve(USERS, optional=True)
TEXT: Final = POST_TEXT
OPTIONAL_TEXT: Final = attrs.evolve(TEXT, optional=True)
PATH: Final = Argument(N_("FILE"), "paths", FILE.kind)
POST: Final = Argument(N_("#NUMBER"), "seq", OptionType(int), optional=True)
COUNT: Final = Argument(N_("NUMBER"), "number", OptionType(int), optional=True)
"""An optional count, which is parsed from the end of the line before any other argument."""
CONFIRMATION: Final = Argument("--yes", "yes", OptionType(bool), optional=True)
"""The answer to a command's question, which is parsed from the end of the line too."""

COMPLETIONS_MAX: Final = 50
"""The maximum number of names that tab completion offers at once."""

_PATH: Final = re.compile(
    r"/(?:app|s?bin|boot|data|dev|etc|home|lib|lib64|mnt|opt|proc|root|run|srv|sys|tmp|usr|var|Library|Users)/"
)
"""Matches the start of a path. Any other directory could be a mistyped command: ``/mgs/bia``."""

_PASTED_CODE: Final = re.compile(rf"//\s|(?=.*\n)(?://|/\*.*\*/|{_PATH.pattern})", re.DOTALL)
"""Matches a comment or a path at the start of a text."""

COMMANDS: Final[list[Command]] = [
    load_command(ENTRIES[name]) for name in ("search", "mentions", "saved", "reports", "devices", "logout")
]
"""The commands shared with the command line. :mod:`bulletin.cli.chat.slash_commands` adds the others."""

FIRST_COMMANDS: Final = (
    *("login", "users", "create", "channels", "say", "msg"),  # the course's six operations, in its order
    "join",
)
"""The commands that the help explains, and that tab completion offers first."""


def command[CommandFunction: Callable[..., Awaitable[int | None]]](
    portuguese: str, name: str, summary: str, *arguments: Argument, **options: Any
) -> Callable[[CommandFunction], CommandFunction]:
    """Return a decorator that registers a slash command. See `Command` for the parameters."""

    def register(run: CommandFunction) -> CommandFunction:
        COMMANDS.append(Command(run, name, summary, "", arguments, portuguese=portuguese, **options))
        return run

    return register


def all_names(command: Command) -> tuple[str, ...]:
    """Return the Portuguese name, the English name and the aliases of a command, without duplicates."""
    return tuple(dict.fromkeys((command.portuguese, command.name, *command.aliases)))


def commands_by_name() -> dict[str, Command]:
    """Return a mapping from every name and alias to its command."""
    return {name: command for command in COMMANDS for name in all_names(command)}


def find_command(word: str, language: Language) -> Command:
    """Return the command with this name, ignoring case and accents.

    :raises UserError: there is no such command. The message suggests the closest match.
    """
    folded, commands = _fold(word), commands_by_name()
    if folded in commands:
        return commands[folded]
    similar = closest_match(folded, commands)
    if similar is not None:
        # The Spanish /ayuda resembles the Portuguese /ajuda, but that user's list of commands has /help.
        is_portuguese = similar == commands[similar].portuguese
        near = slash_name(commands[similar], language) if is_portuguese else f"/{similar}"
        raise UserError(N_("There is no command {word}. Did you mean {near}?"), word=f"/{word}", near=near)
    help_ = slash_name(commands["help"], language)
    raise UserError(N_("There is no command {word}. {help} lists the commands."), word=f"/{word}", help=help_)


def slash_name(command: Command, language: Language) -> str:
    """Return the name of a command in the user's language, with its leading slash."""
    return "/" + (command.portuguese if language.code == PORTUGUESE else command.name)


def usage(command: Command, language: Language) -> str:
    """Return the usage line of a command, with its arguments."""
    return f"{slash_name(command, language)} {command.usage(language)}".rstrip()


def quote_name(name: str) -> str:
    """Quote a name if it contains whitespace or quotes, so that it parses as one argument."""
    if name and not re.search(r"""^'|[\s"]""", name):
        return name
    return '"' + name.replace("\\", "\\\\").replace('"', '\\"') + '"'


@attrs.frozen
class ParsedCommand:
    """A slash command and the keyword arguments for its function."""

    command: Command
    values: dict[str, Any]


def parse_line(line: str, language: Language) -> ParsedCommand | str | None:
    """Parse a line into a command or a text to post, or return None if it is blank.

    A line that starts with a slash is a command; two slashes escape a text that starts with one. Whitespace
    before the slash is ignored: pasted text often has some, and a private message must never become a public
    post. Pasted code that starts with a comment or a path is posted as it is.

    :raises UserError: the command is unknown, or its arguments are invalid.
    """
    line = line.rstrip("\r\n")  # pasted text often ends with a newline
    stripped = _strip_indent(line)
    if not stripped:
        return None
    if not stripped.startswith("/") or _PASTED_CODE.match(stripped):
        return line
    if stripped.startswith("//"):
        return stripped[1:]
    if _PATH.match(stripped):  # It may be a file that was dropped on the terminal.
        raise UserError(
            N_("Nothing was sent. Type /say before the path to post it as text, or /file to send the file.")
        )
    word, rest = _split_first_word(stripped[1:])
    command = find_command(word, language)
    if command.children:
        return ParsedCommand(
            command, command.parse_subcommand([rest], language, slash_name(command, language))
        )
    return ParsedCommand(command, _parse_arguments(command, rest, language))


def split_pasted(text: str) -> list[str]:
    """Split pasted text into separate inputs if it starts with a slash command; otherwise keep it whole.

    After a command that takes a message, such as ``/msg``, all lines up to the next command are part of that
    message. As separate inputs, the lines of a private message would be posted publicly.
    """
    if _leading_command(text) is None:
        return [text]
    parts: list[str] = []
    in_text = False
    for line in text.split("\n"):
        command = _leading_command(line)
        if in_text and command is None:
            parts[-1] += "\n" + line
        else:
            parts.append(line)
            in_text = (
                command is None
                or command.splits_words
                or any(argument.is_text or argument.many for argument in command.arguments)
            )
    return parts


def _leading_command(line: str) -> Command | None:
    """Return the command that a line starts with, or None."""
    stripped = _strip_indent(line)
    return (
        commands_by_name().get(_fold(_split_first_word(stripped[1:])[0]))
        if stripped.startswith("/")
        else None
    )


def _fold(word: str) -> str:
    """Return a word in lower case and without accents."""
    parts = unicodedata.normalize("NFKD", word.casefold())
    return "".join(part for part in parts if not unicodedata.combining(part))


def _strip_indent(line: str) -> str:
    return re.sub(rf"\A[{BLANK_CHARACTERS}]+", "", line)


def _split_first_word(text: str) -> tuple[str, str]:
    """Split a text into its first word and the rest."""
    word, *rest = text.split(maxsplit=1) or [""]
    return word, "".join(rest)


_QUOTED: Final = re.compile(r"""(["'])((?:(?!\1)[^\\]|\\.)*)\1(?:\s+|$)""", re.DOTALL)
_SHELL_WORD: Final = re.compile(r"""((?>'[^']*'|\\.)++|(?>[^ \t\r\n\\'"]|\\.)++)(?:\s+|$)""")
"""Matches a word in single quotes or with backslash escapes. An apostrophe within a plain word quotes nothing."""


def _split_name(text: str, *, is_last: bool) -> tuple[str, str]:
    """Split a text into its leading name, which may be quoted, and the rest.

    :param is_last: whether this is the last argument, which may contain spaces without being quoted.
    """
    match = _QUOTED.match(text)
    if match:
        return re.sub(r"\\(.)", r"\1", match[2], flags=re.DOTALL), text[match.end() :]
    return (text.strip(), "") if is_last else _split_first_word(text)


def _split_path(text: str) -> tuple[str, str]:
    """Split a text into its leading path, written as a terminal pastes a dropped file, and the rest."""
    if os.sep == "\\":  # a backslash escapes nothing there
        match = re.match(r"""(["'])(.*?)\1(?:\s+|$)""", text)
        return (match[2], text[match.end() :]) if match else _split_first_word(text)
    if match := _SHELL_WORD.match(text):
        return shlex.split(match[1])[0], text[match.end() :]
    return _split_name(text, is_last=False)


def with_emoji(parsed: ParsedCommand | str | None) -> ParsedCommand | str | None:
    """Expand the emoji short codes in a post, or in the text argument of a command."""
    if not isinstance(parsed, ParsedCommand):
        return parsed and expand_short_codes(parsed)
    texts = {
        argument.key: expand_short_codes(parsed.values[argument.key])
        for argument in parsed.command.arguments
        if argument.is_text and parsed.values.get(argument.key)
    }
    return ParsedCommand(parsed.command, {**parsed.values, **texts})


def split_words(text: str) -> list[str]:
    """Split a text at its whitespace, except within quotes."""
    words, rest = [], text.strip()
    while rest:
        word, rest = _split_name(rest, is_last=False)
        words.append(word)
    return words


def _parse_arguments(command: Command, rest: str, language: Language) -> dict[str, Any]:
    """Return the keyword arguments for a command's function.

    :param rest: the text after the command's name.
    """
    values, missing = command.defaults(), False
    arguments = list(command.arguments)
    for trailing, pattern in (COUNT, "[0-9]{1,9}"), (CONFIRMATION, CONFIRMATION.name):
        if trailing in arguments:
            arguments.remove(trailing)
            if match := re.search(rf"(?:^|\s)({pattern})\s*$", rest):
                values[trailing.key], rest = trailing.kind.parse(match[1]), rest[: match.start()]
    for argument in arguments:
        is_last = argument is arguments[-1]
        if argument.is_text or argument.many:
            value, rest = rest, ""
        elif argument is PATH:
            value, rest = _split_path(rest)
        elif argument is POST:
            mark = "#?" if is_last else "#"  # a text may begin with a number
            match = re.match(mark + r"([0-9]{1,9})(?:\s+|$)", rest)
            value, rest = ("", rest) if match is None else (match[1], rest[match.end() :])
        else:
            value, rest = _split_name(rest, is_last=is_last)
        if value:
            parsed = value if argument.kind is ANY_TEXT else argument.kind.parse(value)
            values[argument.key] = (parsed,) if argument.many else parsed
        missing |= not value and not argument.optional
    if missing or rest.strip():
        raise UserError(N_("Type it like this: {usage}"), usage=usage(command, language))
    return values


class Completion(NamedTuple):
    """A tab completion. The fields are in the order of prompt_toolkit's parameters.

    :param start: the position at which the text is inserted, as a negative offset from the cursor.
    """

    text: str
    start: int
    display: str
    help: str = ""


def partial_name(before: str) -> tuple[str, str] | None:
    """If a user or channel name is being typed, return its `Argument.key` and the text so far, else None.

    :param before: the line up to the cursor.
    """
    match = re.match(r"/([^/\s]\S*)\s+(.*)$", _strip_indent(before), re.DOTALL)
    command = commands_by_name().get(_fold(match[1])) if match else None
    if match is None or command is None or not command.arguments:
        return None
    key, prefix = command.arguments[0].key, match[2]
    if command.arguments[0] == USERS:  # complete the last name of the list
        prefix = re.sub(r'(?:"[^"]*"[\s,]*|[^\s,"]*[\s,]+)*', "", prefix, count=1)
    is_name = key == CHANNEL.key or (key == USER.key and re.fullmatch(r'"[^"]*|[^\s"]*', prefix))
    return (key, prefix) if is_name else None


def name_at_cursor(before: str) -> tuple[str | None, str] | None:
    """Return the result of `partial_name`, or None as the key and the typed part of a mention."""
    mention = re.match(rf"(?s).*(?:^|\W|{UNSPACED.pattern})[@\uff20](\S*)$", before)
    return partial_name(_strip_indent(before)) or ((None, mention[1]) if mention else None)


def complete(before: str, names: NameCache, language: Language) -> Iterator[Completion]:
    """Yield the completions for the text before the cursor.

    In the text of a post, user names are completed after ``@``, also from display names. Names with control characters are not
    offered, because they would be inserted unescaped.
    """
    before = _strip_indent(before)
    partial = name_at_cursor(before)
    if re.fullmatch(r"/(?!/)\S*", before):
        commands = commands_by_name()
        ordered = (*map(commands.__getitem__, FIRST_COMMANDS), *COMMANDS)
        localized = (slash_name(command, language)[1:] for command in ordered)
        for word in dict.fromkeys([*localized, *commands]):
            if word.startswith(_fold(before[1:])):
                suffix = " " if commands[word].usage(language) else ""
                summary = language.translate(commands[word].summary)
                yield Completion(f"/{word}{suffix}", -len(before), f"/{word}", summary)
    elif partial is not None:
        key, prefix = partial
        # East Asian keyboards type a full-width at sign, which mentions nobody. The completion replaces it.
        sign = "@" if before.endswith(f"\uff20{prefix}") else ""
        matching = names.channels.starting_with if key == CHANNEL.key else names.users_matching
        for name in matching(prefix.removeprefix('"'), COMPLETIONS_MAX):
            if escape_controls(name) == name:
                text = f"{quote_name(name)} " if key == USER.key else name
                shown = escape_controls(names.display_names.get(name, ""))
                yield Completion(sign + text, -len(sign + prefix), name, shown)
