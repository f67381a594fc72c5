"""The entry point of ``bulletin``, which offers the commands of ``bulletin-client`` and ``bulletin-admin``.

It adds the commands ``start`` and ``connect``. Unlike ``bulletin-client``, it saves the board, the user name
and the token for later commands; see `bulletin.client.config`.
"""

import getopt
import os
import sys
from collections.abc import Mapping, Sequence
from importlib import import_module
from pathlib import Path
from typing import ClassVar, Final

from twisted.logger import globalLogBeginner, textFileLogObserver

from bulletin import invocation
from bulletin.cli import parser as table, resume_garbage_collection
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.commands import COMMANDS, Options as ClientOptions
from bulletin.cli.connect_address import broker_address
from bulletin.cli.login import LoginPrompt, TerminalPrompter
from bulletin.cli.parser import Argument, Command, CommandParser
from bulletin.cli.spaces.command import space
from bulletin.client.config import SAVED_OPTIONS, Config
from bulletin.client.connection import Refused
from bulletin.client.options import has_token_but_no_user
from bulletin.core.errors import N_, Code
from bulletin.runtime.help_text import format_columns, wrap_paragraph
from bulletin.runtime.linux_only import LINUX_ONLY, require_linux
from bulletin.runtime.option_types import Option
from bulletin.runtime.options import read_variable
from bulletin.system import SYSTEM

START: Final = "start"

LINUX_COMMANDS: Final = (
    *(START, "backup", "restore", "rescue", "keys", "doctor", "servers", "add", "remove", "replace"),
    *("add-machine", "remove-machine", "rename", "page", "limits", "webhooks", "setup", "invite", "user"),
    *("policy", "channel-policy", "log", "import", "upgrade", "sso"),
)
"""``start`` and the administration commands. Other systems can't import their declarations to learn the names."""

LOGFILE: Final = "--logfile"
"""The option that writes a log for debugging. It must come before all other options."""


COMMON_COMMANDS: Final = (
    *("connect", "interactive", "login", "create", "publish", "send", "history", "inbox"),
    *("tail", "search", "channel"),
)
"""The commands that get their own line in the help. The others are only named, so that it fits one screen."""

LOGIN: Final = next(each for each in COMMANDS if each.name == "login")

_OWN_COMMANDS: Final[list[Command]] = []


@table.command(
    _OWN_COMMANDS,
    "connect",
    N_("use this board from now on"),
    N_(
        "Connects to a board and saves its address for later commands. With --user, also logs you in. "
        "Options and environment variables override the saved values. Without ADDRESS, shows the saved "
        "values."
    ),
    Argument(N_("ADDRESS"), "address", optional=True),
)
async def connect(client: CommandRunner, address: str | None) -> None:
    """Check that a board answers, and save it with the user's name. Without an address, show what is saved."""
    joins = "#join=" in (address or "")  # `Options` has turned the rest of a link into --broker
    invite = address if joins or "#invite=" in (address or "") else None
    options = client.options
    assert isinstance(options, Options), "only this program has the command"
    if options.has_options_to_save:
        try:
            await client.board.channels(local=True, most=1)
        except Refused as refused:
            if refused.refusal.code is not Code.NOT_AUTHORIZED:  # a members-only board has answered too
                raise
        options.save_board()
        if options["user"] is not None:
            result = await LoginPrompt(client.board, TerminalPrompter(client)).log_in(invite=invite)
            options.save_login(client.board.user, result.token or options.token_argument)
            if joins and address:
                await space(client, ("join", address))
    say, saved, current_broker = (
        client.show.language.translate,
        options.config.load(),
        ",".join(options["broker"]),
    )
    if "broker" not in saved:
        message = N_("No board is saved, so commands use {broker}. To change that, run: {command} ADDRESS")
        command = invocation.command(invocation.CLIENT, "connect")
        lines = [say(message, broker=current_broker, command=command)]
    else:
        message = (
            N_("Your board is {broker}, and your name there is {user}.")
            if "user" in saved
            else N_("Your board is {broker}.")
        )
        lines = [say(message, **saved), say(N_("Saved in {file}"), file=options.config.path)]
    saved_options = {name: saved[name] for name in SAVED_OPTIONS if name in saved}
    client.show.result(
        lines, **{"broker": None, "user": None, **saved_options}, file=str(options.config.path)
    )


class Options(ClientOptions):
    """The options of ``bulletin`` for the client's commands."""

    commands: ClassVar = (*_OWN_COMMANDS, *COMMANDS)
    missing_user_message: ClassVar[str] = N_("this command needs your name. First run: {login} NAME")
    has_options_to_save = False
    """Whether the command line has any of `SAVED_OPTIONS`, which ``bulletin connect`` saves for later use."""

    token_argument = ""
    """The token on the command line. One from the environment is never saved."""

    @property
    def config(self) -> Config:
        return Config(self.environment)

    def store_values(self, values: Mapping[str, str], table: Sequence[Option]) -> None:
        """Convert the options, and use the saved values as defaults."""
        if self.parameters.get("address"):
            has_key = bool(values.get("board-key") or read_variable(self.environment, "BULLETIN_BOARD_KEY"))
            values = {**values, "broker": broker_address(self.parameters["address"], has_board_key=has_key)}
        self.token_argument = values.get("token", "").strip()
        self.has_options_to_save = any(name in values for name in SAVED_OPTIONS)
        super().store_values(self.config.with_saved_options(values, table), table)
        self.acts_as_token_holder = has_token_but_no_user(
            values, self.environment
        )  # a saved name doesn't count

    def check(self) -> None:
        super().check()
        user = self.parameters["user"] if self.command is LOGIN else self["user"]
        if self["token"] is None and user is not None:
            self["token"] = self.config.token(user, self["broker"])

    def help(self) -> str:
        """Return the help of the chosen command, or else an overview of all commands that fits one screen."""
        if self.command is not None:
            return super().help()
        say = self.language.translate
        common = [each for each in self.commands if each.name in COMMON_COMMANDS]
        commands = [(each.short, each.summary_line(self.language)) for each in common]
        uncommon = ", ".join(each.short for each in self.commands if each not in common)
        if SYSTEM.runs_servers:
            from bulletin.cli.admin import Options as AdminOptions  # noqa: PLC0415 - lazy, for a faster start

            commands.insert(0, (START, say(N_("Start a board on this machine"))))
            names = ", ".join(each.short for each in AdminOptions.commands)
            administration = say(N_("For administrators: {names}."), names=names)
            first_command = invocation.command(invocation.BOARD)
        else:
            administration = say(LINUX_ONLY)
            first_command = invocation.command(invocation.CLIENT, "connect", say(N_("ADDRESS")))
        others = (say(N_("Also: {names}."), names=uncommon), administration, say(N_("See COMMAND --help.")))
        words = say(N_("[options] COMMAND [options] [argument…]"))
        lines = (
            say(N_("Usage: {words}"), words=f"{self.command_line} {words}"),
            say(N_("To begin, run: {command}"), command=first_command),
            say(
                N_("Then chat, in another terminal: {command}"),
                command=invocation.command(invocation.CLIENT, "chat"),
            ),
        )
        return "\n".join((*lines, "", *format_columns(commands), *wrap_paragraph(" ".join(others))))

    def save_board(self, **fields: str) -> None:
        """Save the current board, and any further fields, for later commands."""
        public_key = self["board-key"] and self["board-key"].public.decode()
        self.config.update({"broker": ",".join(self["broker"]), "board-key": public_key, **fields})

    @property
    def secret(self) -> str:
        return self.config.secret(self["user"], self["broker"])

    def save_login(self, user: str, token: str) -> bool:
        if self.acts_as_token_holder and not token and self.command is not LOGIN:
            return True  # a bot's token in the environment must not replace its owner's saved name
        self.save_board(user=user)
        if token:
            self.config.save_token(user, self["broker"], token)
        return True

    def forget_login(self, user: str) -> None:
        self.config.save_token(user, self["broker"], "")


def split_at_command(words: Sequence[str]) -> tuple[list[str], str, list[str]]:
    """Split a command line into the words before the command's name, the name (or ""), and the words after it."""
    names = [option.name if option.kind.flag else f"{option.name}=" for option in Options.table]
    try:
        _, rest = getopt.getopt(list(words), "", ["help", "version", "data=", *names])
    except getopt.GetoptError:  # the full parser will report the error
        return list(words), "", []
    before = list(words[: len(words) - len(rest)])
    return before, "".join(rest[:1]).strip().lower(), list(rest[1:])


def parser_for(name: str) -> type[CommandParser]:
    """Return the parser of the program that has this command. The default is the client."""
    if SYSTEM.runs_servers and name and not Options.has_command(name):
        from bulletin.cli.admin import Options as AdminOptions  # noqa: PLC0415 - lazy, for a faster start

        if AdminOptions.has_command(name):
            return AdminOptions
    return Options


def main() -> None:
    """Run the command, and exit with its status."""
    words = sys.argv[1:]
    log, words = (words[:2], words[2:]) if words[:1] == [LOGFILE] else ([], words)
    before, name, after = split_at_command(words)
    if name in LINUX_COMMANDS:
        require_linux()
    if name == START:
        # The supervisor is a long-running role, so twistd runs it.
        sys.argv[1:] = ["--nodaemon", *log, invocation.BOARD, *before, *after]
        resume_garbage_collection()
        import_module("twisted.scripts.twistd").run()
        return
    program = parser_for(name)
    options = program(os.environ, invocation.BULLETIN)
    options.parseOptions(words or ["--help"])
    file = Path(log[1]).open("a", encoding="utf-8") if len(log) == 2 else None  # noqa: SIM115 - stays open until the process exits
    observers = [] if file is None else [textFileLogObserver(file)]
    globalLogBeginner.beginLoggingTo(observers, redirectStandardIO=False)
    module = "bulletin.cli.service" if program is Options else "bulletin.cli.admin"
    service = import_module(module).makeService(options)
    service.startService()
    service.reactor.run()
