"""The parser for the global options of the client's commands."""

import sys
from collections.abc import Sequence
from typing import ClassVar

from bulletin import invocation
from bulletin.cli.catalogue import CLIENT_ENTRIES, Entry
from bulletin.cli.parser import JSON, CommandParser
from bulletin.client.options import CONNECTION_OPTIONS, EXACT, LANG, complete_connection_options
from bulletin.core.client.naming import normalize_name
from bulletin.core.errors import N_
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import Option
from bulletin.runtime.text_input import is_terminal, stdin_closed_error


class Options(CommandParser):
    """The options of ``bulletin-client``."""

    entries: ClassVar[Sequence[Entry]] = CLIENT_ENTRIES
    table: ClassVar[Sequence[Option]] = (*CONNECTION_OPTIONS, LANG, JSON, EXACT)
    purpose: ClassVar[str] = N_(
        "Posts and reads, with commands or in a chat. It needs a running board's broker and proxy."
    )
    example: ClassVar[str] = "--user ana interactive"
    epilog: ClassVar[str] = N_(
        "Exit status: 0 success, 1 refused by the board, 2 usage error, 3 timeout, 130 interrupted. See "
        "COMMAND --help for details."
    )
    missing_user_message: ClassVar[str] = N_("--user NAME is required for {command} (or set BULLETIN_USER)")
    """The error message for a command that requires ``--user``."""

    def check(self) -> None:
        super().check()
        command = self.command
        assert command is not None, "the command line has been parsed"
        complete_connection_options(self, needs_proxy=command.needs_proxy)
        if not self["exact"]:
            names = ("user", "channel", "with")
            self.parameters |= {
                key: normalize_name(self.parameters[key]) for key in names if self.parameters.get(key)
            }
        needs_user = command.needs_user
        if command.short == "chat":
            if self["json"]:
                raise UsageError(
                    N_(
                        "{command} does not take --json. For JSON output, use the 'tail' or 'history' command"
                    ),
                    command=self.command_name,
                )
            if sys.stdin is None:
                raise stdin_closed_error()
            needs_user = not (is_terminal(sys.stdin) and is_terminal(sys.stdout))
        self.acts_as_token_holder = bool(self["token"]) and self["user"] is None
        if needs_user and not self.acts_as_token_holder:
            self.require_user()

    def require_user(self) -> None:
        """Raise `UsageError` if no user name was given or saved."""
        if self["user"] is None:
            login_ = invocation.command(invocation.CLIENT, "login")
            raise UsageError(self.missing_user_message, command=self.command_name, login=login_)
