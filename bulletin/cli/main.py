"""The console script ``bulletin``: the commands of ``bulletin-client`` and ``bulletin-admin`` under short names.

It remembers the board for the client's commands.  The file that ``connect`` writes is a JSON object with the options ``broker``, ``board-key`` and ``user``.  Whatever else is in it stays
there, such as what a later version keeps.
"""

import getopt
import json
import os
import re
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from hashlib import sha256
from importlib import import_module
from pathlib import Path
from secrets import token_hex
from typing import Any, ClassVar, Final

from twisted.logger import globalLogBeginner, textFileLogObserver

from bulletin.cli import parser as table
from bulletin.cli.chat.local_state import State, directory, key
from bulletin.cli.commands import COMMANDS, Options as ClientOptions
from bulletin.cli.foreground import Client
from bulletin.cli.login import Entering, Typed
from bulletin.cli.parser import Argument, Command, Program
from bulletin.client.config import folder
from bulletin.client.connection import Refused
from bulletin.core import invocation
from bulletin.core.errors import Code
from bulletin.language import N_, Complaint
from bulletin.roles.supervisor.layout import WEB_PORT_ON
from bulletin.runtime.options import Option, in_columns, variable, wrapped
from bulletin.storage.filesystem import replace_durably

START: Final = "start"

LOGFILE: Final = "--logfile"
"""The option, before all others, for a log of what the program itself does wrong."""

REMEMBERED: Final = ("broker", "board-key", "user")

EXPLAINED: Final = (
    *("connect", "interactive", "login", "channels", "create", "publish", "send", "history", "inbox"),
    *("tail", "search", "edit", "delete", "channel"),
)
"""Commands with a line of their own in the help.  It only names the others, and so fits one screen."""

_PASTED: Final = re.compile(r"(tcp|http)://([^/,]+?)(?::([0-9]+))?(?:/.*)?", re.IGNORECASE)

LOGIN: Final = next(each for each in COMMANDS if each.name == "login")

_TABLE: Final[list[Command]] = []


@table.command(
    _TABLE,
    "connect",
    N_("use this board from now on"),
    N_(
        "Connects to a board, and remembers its address for the other commands. With --user, it also logs you in, as the command login "
        "does. Options and variables still win over that. Without ADDRESS, it shows what is remembered."
    ),
    Argument(N_("ADDRESS"), "address", optional=True),
)
async def connect(client: Client, address: str | None) -> None:
    """Remember a board that answers, and the user's name; without an address, show what is remembered."""
    del address  # `Options.take` has made it --broker
    options: Any = client.options
    if options.chosen:
        try:
            await client.board.channels(local=True, most=1)
        except Refused as refused:
            if refused.refusal.code is not Code.NOT_AUTHORIZED:  # it answers, but only members see its names
                raise
        options.remember()
        if options["user"] is not None:
            result = await Entering(client.board, Typed(client)).log_in()
            options.entered(client.board.user, result.token)
    say, found, usual = client.show.language.say, recall(options.file), ",".join(options["broker"])
    if "broker" not in found:
        sentence = N_("No board is remembered. Commands use {broker}. To change that: {command} ADDRESS")
        command = invocation.command(invocation.CLIENT, "connect")
        lines = [say(sentence, broker=usual, command=command)]
    else:
        sentence = (
            N_("Your board is {broker}, and your name there is {user}.")
            if "user" in found
            else N_("Your board is {broker}.")
        )
        lines = [say(sentence, **found), say(N_("This is kept in {file}"), file=options.file)]
    remembered = {name: found[name] for name in REMEMBERED if name in found}
    client.show.result(lines, **{"broker": None, "user": None, **remembered}, file=str(options.file))


def meant(address: str) -> str:
    """The broker behind an address as people paste it, which may be the link for browsers."""
    found = _PASTED.fullmatch(address.strip())
    if found is None:
        return address
    scheme, host, port = found.groups()
    if port is None:
        return host
    return f"{host}:{int(port) - (WEB_PORT_ON if scheme.lower() == 'http' else 0)}"


def recall(file: Path) -> dict[str, Any]:
    """What is remembered.

    :raises Complaint: the file cannot be read.
    """
    try:
        found = json.loads(file.read_bytes())
        if isinstance(found, dict) and all(isinstance(found.get(name, ""), str) for name in REMEMBERED):
            return found
    except (FileNotFoundError, NotADirectoryError):
        return {}
    except (OSError, ValueError, RecursionError):
        pass
    command = invocation.command(invocation.CLIENT, "connect")
    raise Complaint(
        N_("{file} cannot be read. Delete it, and run: {command} ADDRESS"), file=file, command=command
    )


class Options(ClientOptions):
    """The options of ``bulletin`` for the client's commands."""

    commands: ClassVar = (*_TABLE, *COMMANDS)
    nameless: ClassVar[str] = N_("this command needs your name. First run: {login} NAME")
    chosen = False
    """Whether the command line has something that ``connect`` remembers."""

    @property
    def file(self) -> Path:
        return folder(self.environment, "XDG_CONFIG_HOME", ".config") / "board.json"

    def take(self, given: Mapping[str, str], table: Sequence[Option]) -> None:
        """Take what is remembered where neither an option nor a variable says something."""
        if self.given.get("address"):
            given = {**given, "broker": meant(self.given["address"])}
        self.chosen = any(name in given for name in REMEMBERED)
        found = recall(self.file)
        if "broker" in given or variable(self.environment, "BULLETIN_BROKER"):
            found.pop("board-key", None)  # it belongs to the board that is remembered
        remembered = {
            option.name: found[option.name]
            for option in table
            if option.name in REMEMBERED
            and found.get(option.name)
            and not variable(self.environment, option.variable)
        }
        super().take({**remembered, **given}, table)

    def check(self) -> None:
        super().check()
        user = self.given["user"] if self.command is LOGIN else self["user"]
        if self["token"] is None and user is not None:
            self["token"] = self._state(user).token()

    def help(self) -> str:
        """One screen with all commands; those for administrators by their names alone."""
        if self.command is not None:
            return super().help()
        from bulletin.cli.admin import Options as AdminOptions  # noqa: PLC0415 - few commands need it

        say = self.language.say
        explained = [each for each in self.commands if each.name in EXPLAINED]
        commands = [(START, say(N_("Start a board on this machine")))]
        commands += [(each.short, each.line(self.language)) for each in explained]
        rare = ", ".join(each.short for each in self.commands if each not in explained)
        administration = ", ".join(each.short for each in AdminOptions.commands)
        others = (
            say(N_("Also: {names}."), names=rare),
            say(N_("For administrators: {names}."), names=administration),
            say(N_("See COMMAND --help.")),
        )
        words = say(N_("[options] COMMAND [options] [argument…]"))
        lines = (
            say(N_("Usage: {words}"), words=f"{self.command_line} {words}"),
            say(N_("To begin, run: {command}"), command=invocation.command(invocation.BOARD)),
            say(
                N_("Then talk, in another terminal: {command}"),
                command=invocation.command(invocation.CLIENT, "chat"),
            ),
        )
        return "\n".join((*lines, "", *in_columns(commands), "", *wrapped(" ".join(others))))

    def remember(self, **more: str) -> None:
        public = self["board-key"] and self["board-key"].public.decode()
        values = recall(self.file) | {"broker": ",".join(self["broker"]), "board-key": public, **more}
        self._keep({name: value for name, value in values.items() if value or name not in REMEMBERED})

    def _keep(self, values: dict[str, Any]) -> None:
        try:
            self.file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            replace_durably(self.file, json.dumps(values, ensure_ascii=False, indent=2).encode() + b"\n")
        except OSError as error:
            raise _unwritten(error) from None

    @property
    def secret(self) -> str:
        """See `Board.secret`: another one for each user of each board, or empty if it can't be stored."""
        kept = recall(self.file)
        with suppress(Complaint):
            if "secret" not in kept:
                kept["secret"] = token_hex()
                self._keep(kept)
            return sha256(f"{kept['secret']} {key(self['user'], self['broker'])}".encode()).hexdigest()
        return ""

    def entered(self, user: str, token: str) -> bool:
        self.remember(user=user)
        if token:
            self._keep_token(user, token)
        return True

    def left(self, user: str) -> None:
        self._keep_token(user, "")

    def _keep_token(self, user: str, token: str) -> None:
        try:
            self._state(user).keep_token(token)
        except OSError as error:
            raise _unwritten(error) from None

    def _state(self, user: str) -> State:
        """Where sessions keep the token: whoever logs in there is logged in here."""
        return State(directory(self.environment), key(user, self["broker"]))


def _unwritten(error: OSError) -> Complaint:
    return Complaint(N_("Cannot write {file}: {why}"), file=error.filename, why=error.strerror)


def parted(words: Sequence[str]) -> tuple[list[str], str, list[str]]:
    """The options before the command's name, that name, and what follows; without a name, all words are options."""
    names = [option.name if option.kind.flag else f"{option.name}=" for option in Options.table]
    try:
        _, rest = getopt.getopt(list(words), "", ["help", "version", "data=", *names])
    except getopt.GetoptError:  # the program says what is wrong
        return list(words), "", []
    before = list(words[: len(words) - len(rest)])
    return before, "".join(rest[:1]).strip().lower(), list(rest[1:])


def program_of(name: str) -> type[Program]:
    """The options of the program that has a command."""
    if name and not Options.has(name):
        from bulletin.cli.admin import Options as AdminOptions  # noqa: PLC0415 - few commands need it

        if AdminOptions.has(name):
            return AdminOptions
    return Options


def main() -> None:
    """Run the command; the process ends with its status."""
    words = sys.argv[1:]
    log, words = (words[:2], words[2:]) if words[:1] == [LOGFILE] else ([], words)
    before, name, after = parted(words)
    if name == START:
        # The board is a service like the other roles: twistd runs it.
        sys.argv[1:] = ["--nodaemon", *log, invocation.BOARD, *before, *after]
        import_module("twisted.scripts.twistd").run()
        return
    program = program_of(name)
    options = program(os.environ, invocation.SHORT)
    options.parseOptions(words or ["--help"])
    file = Path(log[1]).open("a") if len(log) == 2 else None  # noqa: SIM115 - until the process ends
    observers = [] if file is None else [textFileLogObserver(file)]
    globalLogBeginner.beginLoggingTo(observers, redirectStandardIO=False)
    module = "bulletin.cli.service" if program is Options else "bulletin.cli.admin"
    service = import_module(module).makeService(options)
    service.startService()
    service.reactor.run()
