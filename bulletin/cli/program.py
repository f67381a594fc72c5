"""The program ``bulletin``, which offers the commands of ``bulletin-client`` and ``bulletin-admin``.

It adds the commands ``start`` and ``connect``. Unlike ``bulletin-client``, it saves the board, the user name
and the token for later commands; see `bulletin.client.config`.
"""

import getopt
import os
import sys
from collections.abc import Mapping, Sequence
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import ClassVar, Final

from twisted.logger import globalLogBeginner, textFileLogObserver

from bulletin import invocation
from bulletin.cli import resume_garbage_collection
from bulletin.cli.catalogue import ADMIN_ENTRIES, CLIENT_ENTRIES, CONNECT, ENTRIES, START
from bulletin.cli.client_options import Options as ClientOptions
from bulletin.cli.connect_address import broker_address
from bulletin.cli.overview import overview
from bulletin.cli.parser import CommandParser
from bulletin.client.config import SAVED_OPTIONS, Config
from bulletin.client.options import has_token_but_no_user
from bulletin.core.errors import N_
from bulletin.runtime.environment import read_variable
from bulletin.runtime.linux_only import require_linux
from bulletin.runtime.option_types import FLAG, Option

LOGFILE: Final = "--logfile"
"""The option that writes a log for debugging. It must come before all other options."""

PLAINTEXT: Final = Option(
    "plaintext",
    FLAG,
    N_("send a password to another machine without encryption, and without asking"),
    yields=True,
)


class Options(ClientOptions):
    """The options of ``bulletin`` for the client's commands."""

    entries: ClassVar = (CONNECT, *CLIENT_ENTRIES)
    table: ClassVar = (*ClientOptions.table, PLAINTEXT)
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
        user = self.parameters["user"] if self.command_name == "login" else self["user"]
        if self["token"] is None and user is not None:
            self["token"] = self.config.token(user, self["broker"])

    def help(self) -> str:
        return overview(self.language) if self.command is None else super().help()

    def save_board(self, **fields: str) -> None:
        """Save the current board, and any further fields, for later commands."""
        public_key = self["board-key"] and self["board-key"].public.decode()
        self.config.update({"broker": ",".join(self["broker"]), "board-key": public_key, **fields})

    @property
    def secret(self) -> str:
        return self.config.secret(self["user"], self["broker"])

    def save_login(self, user: str, token: str) -> bool:
        if self.acts_as_token_holder and not token and self.command_name != "login":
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


def plugin_for(name: str) -> ModuleType:
    """Return the twistd plugin that has this command. The default is the client."""
    return import_module(
        "bulletin.cli.admin" if ENTRIES.get(name) in ADMIN_ENTRIES else "bulletin.cli.service"
    )


def parser_for(name: str) -> type[CommandParser]:
    """Return the parser for a command of ``bulletin``."""
    parser: type[CommandParser] = plugin_for(name).Options
    return Options if parser is ClientOptions else parser


def run(words: list[str]) -> None:
    """Run a command line, and exit with its status."""
    log, words = (words[:2], words[2:]) if words[:1] == [LOGFILE] else ([], words)
    before, name, after = split_at_command(words)
    if ENTRIES.get(name) in (START, *ADMIN_ENTRIES):
        require_linux()
    if name == START.name:
        # The supervisor is a long-running role, so twistd runs it.
        sys.argv[1:] = ["--nodaemon", *log, invocation.BOARD, *before, *after]
        resume_garbage_collection()
        import_module("twisted.scripts.twistd").run()
        return
    options = parser_for(name)(os.environ, invocation.BULLETIN)
    options.parseOptions(words or ["--help"])
    file = Path(log[1]).open("a", encoding="utf-8") if len(log) == 2 else None  # noqa: SIM115 - stays open until the process exits
    observers = [] if file is None else [textFileLogObserver(file)]
    globalLogBeginner.beginLoggingTo(observers, redirectStandardIO=False)
    service = plugin_for(name).makeService(options)
    service.startService()
    service.reactor.run()
