"""What a typed line means, and how Tab completes it."""

import re
import unicodedata
from collections.abc import Callable, Iterator
from typing import Any, Final, NamedTuple

import attrs

from bulletin.cli import parser as table
from bulletin.cli.commands import CHANNEL, COMMANDS as SHELL, POST_TEXT, USER
from bulletin.cli.parser import TEXT as ANY, Argument, Command, Run
from bulletin.client.suggestions import Directory, near
from bulletin.core.board.validation import UNSEEN
from bulletin.core.errors import PORTUGUESE
from bulletin.language import N_, Complaint, Language
from bulletin.runtime.escape import harmless
from bulletin.runtime.options import Kind

OPTIONAL_CHANNEL: Final = attrs.evolve(CHANNEL, optional=True)
OPTIONAL_USER: Final = attrs.evolve(USER, optional=True)
TEXT: Final = POST_TEXT
OPTIONAL_TEXT: Final = attrs.evolve(TEXT, optional=True)
POST: Final = Argument(N_("#NUMBER"), "seq", Kind(int), optional=True)
COUNT: Final = Argument(N_("NUMBER"), "number", Kind(int), optional=True)
"""At the end of the line, whatever stands before it."""

OFFERED_MAX: Final = 50
"""Names that Tab offers at once."""

COMMANDS: Final[list[Command]] = [each for each in SHELL if each.portuguese]
"""Those that sessions share with shells; :mod:`bulletin.cli.chat.slash_commands` adds the others."""


def command(
    portuguese: str, name: str, phrase: str, *arguments: Argument, **more: Any
) -> Callable[[Run], Run]:
    """Make a coroutine function a command of sessions; see `Command` for the parameters."""
    more = {"portuguese": portuguese, "listed": True, **more}
    return table.command(COMMANDS, name, phrase, "", *arguments, **more)


def names_of(command: Command) -> tuple[str, ...]:
    """All names of a command, each once."""
    return tuple(dict.fromkeys((command.portuguese, command.name, *command.further)))


def by_name() -> dict[str, Command]:
    """The commands by each of their names."""
    return {name: command for command in COMMANDS for name in names_of(command)}


def find(word: str, language: Language) -> Command:
    """The command with a name, in any case and with or without accents.

    :raises Complaint: no command has this name. The message suggests the most similar one.
    """
    plain, commands = _plain(word), by_name()
    if plain in commands:
        return commands[plain]
    similar = near(plain, commands)
    if similar is not None:
        sentence = N_("There is no command {word}. Do you mean {near}?")
        raise Complaint(sentence, word=f"/{word}", near=f"/{similar}")
    help_ = word_of(commands["help"], language)
    raise Complaint(N_("There is no command {word}. {help} lists the commands."), word=f"/{word}", help=help_)


def word_of(command: Command, language: Language) -> str:
    """How a command is typed, without its arguments."""
    return "/" + (command.portuguese if language.code == PORTUGUESE else command.name)


def usage(command: Command, language: Language) -> str:
    """How a command is typed."""
    return f"{word_of(command, language)} {command.usage(language)}".rstrip()


def quoted(name: str) -> str:
    """A name as it can be typed where more follows: in quotes if it has a blank or a quote."""
    if name and not re.search(r"""^'|[\s"]""", name):
        return name
    return '"' + name.replace("\\", "\\\\").replace('"', '\\"') + '"'


@attrs.frozen
class Order:
    """A command, and what its coroutine gets."""

    command: Command
    values: dict[str, Any]


def understand(line: str, language: Language) -> Order | str | None:
    """What a line means: a command, a text to post, or nothing.

    A line that begins with a slash is a command.  With two, it is a text that begins with one.  Blanks before the slash don't matter:
    they often come with what was copied, and a private message must never become a public post.

    :raises Complaint: the command is unknown, or typed wrongly.
    """
    line = line.rstrip("\r\n")  # what was copied often ends in one
    begun = _unindented(line)
    if not begun:
        return None
    if begun.startswith("//"):
        return begun[1:]
    if not begun.startswith("/"):
        return line
    word, rest = _parted(begun[1:])
    command = find(word, language)
    return Order(command, _values(command, rest, language))


def separate(text: str) -> list[str]:
    """The lines of a pasted text that begins with a command; any other text is one line.

    Lines after a command that takes a text belong to that text, until the next command: they may be private.
    """
    if _command(text) is None:
        return [text]
    parts: list[str] = []
    more = False
    for line in text.split("\n"):
        command = _command(line)
        if more and command is None:
            parts[-1] += "\n" + line
        else:
            parts.append(line)
            more = command is None or any(argument.free or argument.many for argument in command.arguments)
    return parts


def _command(line: str) -> Command | None:
    """The command with which a line begins, or None."""
    begun = _unindented(line)
    return by_name().get(_plain(_parted(begun[1:])[0])) if begun.startswith("/") else None


def _plain(word: str) -> str:
    """A word in small letters, without accents."""
    parts = unicodedata.normalize("NFKD", word.casefold())
    return "".join(part for part in parts if not unicodedata.combining(part))


def _unindented(line: str) -> str:
    return re.sub(rf"\A[{UNSEEN}]+", "", line)


def _parted(text: str) -> tuple[str, str]:
    """The first word, and what follows."""
    word, *rest = text.split(maxsplit=1) or [""]
    return word, "".join(rest)


_QUOTED: Final = re.compile(r"""(["'])((?:(?!\1)[^\\]|\\.)*)\1(?:\s+|$)""", re.DOTALL)


def _name(text: str, *, whole: bool) -> tuple[str, str]:
    """The name at the beginning of a text, and what follows.

    :param whole: nothing may follow: blanks belong to the name.
    """
    found = _QUOTED.match(text)
    if found:
        return re.sub(r"\\(.)", r"\1", found[2], flags=re.DOTALL), text[found.end() :]
    return (text.strip(), "") if whole else _parted(text)


def _values(command: Command, rest: str, language: Language) -> dict[str, Any]:
    """What the coroutine of a command gets.

    :param rest: what was typed behind the command.
    """
    values, missing = command.defaults(), False
    arguments = list(command.arguments)
    if COUNT in arguments:
        arguments.remove(COUNT)
        found = re.search(r"(?:^|\s)([0-9]{1,9})\s*$", rest)
        if found:
            values[COUNT.key], rest = int(found[1]), rest[: found.start()]
    for argument in arguments:
        last = argument is arguments[-1]
        if argument.free or argument.many:
            value, rest = rest, ""
        elif argument is POST:
            mark = "#?" if last else "#"  # a text may begin with a number
            found = re.match(mark + r"([0-9]{1,9})(?:\s+|$)", rest)
            value, rest = ("", rest) if found is None else (found[1], rest[found.end() :])
        else:
            value, rest = _name(rest, whole=last)
        if value:
            parsed = value if argument.kind is ANY else argument.kind.parse(value)
            values[argument.key] = (parsed,) if argument.many else parsed
        missing |= not value and not argument.optional
    if missing or rest.strip():
        raise Complaint(N_("Type it like this: {usage}"), usage=usage(command, language))
    return values


class Completion(NamedTuple):
    """A proposal, in the order of prompt_toolkit's parameters.

    :param start: where the text goes, counted from the cursor: a negative number.
    """

    text: str
    start: int
    shown: str
    help: str = ""


def begun_name(before: str) -> tuple[str, str] | None:
    """The kind of the name that is being typed behind a command, and what there is of it; None: no name is.

    :param before: the line up to the cursor.
    """
    found = re.match(r"/([^/\s]\S*)\s+(.*)$", _unindented(before), re.DOTALL)
    command = by_name().get(_plain(found[1])) if found else None
    if found is None or command is None or not command.arguments:
        return None
    key, start = command.arguments[0].key, found[2]
    names = key == CHANNEL.key or (key == USER.key and re.fullmatch(r'"[^"]*|[^\s"]*', start))
    return (key, start) if names else None


def complete(before: str, names: Directory, language: Language) -> Iterator[Completion]:
    """The completions of a line, from what stands before the cursor.

    In the text of a post, a user's name is completed behind an ``@``.  A name that could control a terminal isn't offered, since
    it would be put into the line as it is.
    """
    before = _unindented(before)
    begun, mention = begun_name(before), re.search(r"(?:^|\s)@(\S+)$", before)
    if re.fullmatch(r"/(?!/)\S*", before):
        commands = by_name()
        listed = sorted(COMMANDS, key=lambda command: not command.listed)
        first = (word_of(command, language)[1:] for command in listed)
        for word in dict.fromkeys([*first, *commands]):
            if word.startswith(_plain(before[1:])):
                after = " " if commands[word].arguments else ""
                phrase = language.say(commands[word].phrase)
                yield Completion(f"/{word}{after}", -len(before), f"/{word}", phrase)
    elif begun is not None or mention is not None:
        key, start = begun or (None, mention[1] if mention else "")
        known = names.channels if key == CHANNEL.key else names.users
        for name in known.beginning(start.removeprefix('"'), OFFERED_MAX):
            if harmless(name) == name:
                text = f"{quoted(name)} " if key == USER.key else name
                yield Completion(text, -len(start), name)
