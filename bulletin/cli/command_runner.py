"""Runs one client command against a board, and explains refusals and timeouts to the user."""

import os
import re
import sys
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

import attrs
from twisted.internet.defer import CancelledError

from bulletin import invocation
from bulletin.cli.client_options import Options
from bulletin.cli.command_job import CommandJob
from bulletin.cli.output import Printer, describe_refusal, unknown_outcome_advice, with_culprit
from bulletin.cli.parser import EXIT_NO_ANSWER, EXIT_OK, EXIT_REFUSED, CommandParser, load_command
from bulletin.cli.progress import Progress
from bulletin.cli.start_advice import AWAITS_SETUP, board_advice, explain_no_answer
from bulletin.client.api import Board
from bulletin.client.config import Config
from bulletin.client.connection import (
    BoardConnection,
    NoAnswer,
    Refused,
    connection_settings,
)
from bulletin.client.renewal import LoginRenewal
from bulletin.client.space_names import fetch_space_names, unavailable_names
from bulletin.core.board.settings import GUEST
from bulletin.core.errors import N_, Code, Reason
from bulletin.runtime.escape import escape_controls
from bulletin.system import SYSTEM

HINTS: Final = {
    Code.NO_SUCH_CHANNEL: N_("To list the channels, run: {channels}\nTo create this one, run: {create}"),
    Code.NO_SUCH_USER: N_("To list the users, run: {users}"),
    Code.NOT_AUTHORIZED: N_("To log in, run: {login} --password"),
    Code.WRONG_INVITE: N_("To join with an invitation link or code, run: {login} --invite INVITATION"),
    Code.NO_SUCH_POST: N_("To see the numbers of the posts, run: {history}"),
    Code.UNKNOWN_OPERATION: N_(
        "The servers are too old for this command. Ask the administrator to upgrade them."
    ),
    Code.NO_LEADER: N_("If this persists, start the servers that have stopped."),
    Code.NO_SERVERS: N_("If this persists, start the servers that have stopped."),
}
"""The advice that is printed after a refusal, by error code.

It is omitted if the client can suggest a correction for a mistyped name instead.

A placeholder such as ``{users}`` is replaced by the full command line of that command.
"""


_PATH_HINT: Final = N_("To list a space's channels, run: {space} show SPACE")
"""Creating a channel of that name would make it public, and the real channel's path ambiguous."""

_GUEST_HINT: Final = N_("To list the channels, run: {channels}")

_CHANNEL_PARAMETERS: Final = ("channel", "channels", "names")


class CommandRunner(CommandJob):
    """Runs one client command against a board, and explains its failures.

    :param options: the parsed command line.
    :param random_bytes: the source of the session id; tests replace it.
    """

    options: Options

    def __init__(
        self,
        options: Options,
        show: Printer,
        *,
        random_bytes: Callable[[int], bytes] = os.urandom,
        **arguments: Any,
    ) -> None:
        super().__init__(show, keys=options["board-key"], **arguments)
        self.options = options
        self.link = BoardConnection(
            self, connection_settings(options, options["timeout"]), random_bytes=random_bytes
        )
        self.link.reader.skips_bulk_deleted = not show.json  # programs get every number
        self.link.on_warning = show.notice
        # `_resolve_paths` resolves the arguments once, so that all of a command's requests mean one channel.
        self.board = Board(self.link, options["user"] or "", careful=not options["exact"], paths=False)
        self.board.secret = options.secret
        self._posting = False
        """Whether a post has been sent and may have taken effect."""

    def open(self) -> None:
        self.link.open(on_event=lambda event: self.board.heard(event))  # noqa: PLW0108 - a session replaces self.board
        super().open()

    async def run(self) -> int:
        try:
            if self.options.acts_as_token_holder:
                await self._identify()
            return await self._run_command()
        except Refused as refused:
            await self._report_refusal(refused)
            return EXIT_REFUSED
        except NoAnswer as no_answer:
            self.show.console.print_error(explain_no_answer(self.link, self.show.language))
            self._report_unknown_outcome(no_answer.write)
            return EXIT_NO_ANSWER
        except CancelledError:
            self._report_unknown_outcome(self._posting)
            raise

    async def _run_command(self) -> int:
        command, parameters = self.options.command, self.options.parameters
        assert command is not None, "the command line has been parsed"
        # Programs use permanent names, so a first channel's name is no mistake there.
        covers_channel = command.covers_channel and not (self.show.json or parameters.get("seq"))
        covered = self._typed_channels() if covers_channel else []
        await self._resolve_paths(needs_spaces=command.lists_channels or bool(covered))
        renewal = LoginRenewal(self, self.link, Config(self.options.environment))
        if command.needs_proxy:  # It runs until it is interrupted.
            self._say_coverage(covered)
            renewal.start()
        status = await self.options.run(self)
        if status == EXIT_OK and not command.needs_proxy:
            self._say_coverage(covered)
        if status == EXIT_OK and self.link.has_sent:
            await renewal.renew_if_due()
        return status

    def _say_coverage(self, typed: Sequence[str]) -> None:
        """Say that a space's name has meant only its first channel."""
        message = N_("This covers only {path}, not the whole space. Name another channel as {space}/TITLE.")
        for first in filter(None, map(self.show.spaces.first_channel, typed)):
            self.show.notice(message, path=first.path, space=first.space_label)

    async def _identify(self) -> None:
        """Act as the token's user. An invalid token must not keep anybody from logging in again."""
        options = self.options
        try:
            options["user"] = await self.board.identify()
        except Refused as refused:
            needs_user = options.command is not None and options.command.needs_user and not options["user"]
            if needs_user or refused.refusal.code is not Code.NOT_AUTHORIZED:
                raise

    def _typed_channels(self) -> list[str]:
        values = filter(None, map(self.options.parameters.get, _CHANNEL_PARAMETERS))
        return [each for value in values for each in (value if isinstance(value, tuple) else [value])]

    async def _resolve_paths(self, *, needs_spaces: bool) -> None:
        """Replace ``SPACE/TITLE`` in the arguments by the channel's name.

        :param needs_spaces: whether to load the user's spaces even without a path, which costs a request.
        """
        parameters, paths = self.options.parameters, self._typed_channels()
        typed = {key: parameters[key] for key in _CHANNEL_PARAMETERS if parameters.get(key)}
        has_path = not self.options["exact"] and any("/" in each for each in paths)
        if self.link.caller.token is None or not (has_path or needs_spaces):
            return
        names = self.show.spaces = await fetch_space_names(
            self.board, *(paths if has_path else ()), local=bool(parameters.get("local"))
        )
        for key, value in typed.items() if has_path else ():
            if isinstance(value, tuple):
                parameters[key] = tuple(names.resolve(each) or each for each in value)
            else:
                parameters[key] = names.resolve(value) or value

    # Helpers for commands

    async def post[Sent](
        self, send: Callable[..., Awaitable[Sent]], id_: str | None, files: Sequence[Path]
    ) -> Sent:
        """Send a post. If its outcome is unknown, the user is later told how to retry it safely.

        :param send: sends the post, given its ``id``.
        :param id_: the id of an earlier attempt, or None.
        """
        self._posting = True
        try:
            with Progress(self.show.console) as progress:
                extras = {"files": files, "progress": progress.transfer} if files else {}
                return await send(id=id_, **extras)
        except Refused as refused:
            refusal = refused.refusal
            if id_ is not None and refusal.retry_after is not None:
                # The refusal covers only this attempt. The earlier one may have taken effect, or still may.
                refused.refusal = attrs.evolve(refusal, definite=False)
            self._posting = not refused.refusal.definite
            raise

    def run_until_interrupted(self, interrupted: int = EXIT_OK) -> None:
        """Mark the command as long-running: it ends when it is interrupted or its output is closed.

        :param interrupted: the exit status after an interruption. A closed output always gives 0.
        """
        self.interrupted_status = interrupted
        self.every(1.0, self._watch_output)

    def forget_login(self) -> None:
        self.options.forget_login(self.board.user)

    def _watch_output(self) -> None:
        if self.show.console.is_hung_up():
            self.interrupted_status = EXIT_OK
            self.cancel()

    # Error reporting

    def _report_unknown_outcome(self, write: bool) -> None:
        if write and self.link.has_sent:
            retry_command = command_with_id(self.options, self.board.last_id) if self._posting else None
            self.show.console.print_error(unknown_outcome_advice(self.show.language, retry_command))

    async def _report_refusal(self, refused: Refused) -> None:
        show, refusal = self.show, refused.refusal
        gone = await self._unavailable_space(refused)  # A suggestion would lead to another class.
        suggestion = None if gone else await self._suggest_path(refused) or await self.board.near(refused)
        id_ = self.board.last_id if self._posting else None
        retry_command = None if id_ is None else command_with_id(self.options, id_)
        explanation = describe_refusal(
            refusal, show.language, sentence=refused.sentence, again=retry_command, near=suggestion
        )
        show.refused(refusal, with_culprit(refused, explanation), id_)
        await self._advise(refused, gone, suggestion)
        if refusal.code is Code.SIMILAR_NAME and not self.options["exact"]:
            show.notice(N_("To use the name as you typed it, add --exact."))

    async def _advise(self, refused: Refused, gone: str | None, suggestion: str | None) -> None:
        """Print what to do after a refusal."""
        show, refusal = self.show, refused.refusal
        has_advice = refusal.says_access_ended or (
            refusal.code in {Code.NO_SERVERS, Code.UNKNOWN_OPERATION, Code.NO_SUCH_USER}
            and refusal.reason is not None
        )
        if refusal.code is Code.FORBIDDEN and refusal.reason is None and self.link.caller.token is None:
            self._show_hint(N_("If you have a password, log in first: {login} --password"), refused)
        elif await self._awaits_setup(refused):
            show.notice(AWAITS_SETUP)
        elif gone:
            show.notice(N_("{space} is in the trash, was deleted, or is closed to you."), space=gone)
        elif refusal.reason is Reason.IN_TRASH:
            self._show_hint(N_("To list your trash, run: {trash}"), refused)
        elif refusal.code is Code.MUTED:
            from bulletin.cli.moderation import report_mute_expiry  # noqa: PLC0415 - for a faster start

            await report_mute_expiry(
                self.board, show, self.options.parameters.get("channel") or "", self.now().wall
            )
        elif refusal.reason in {Reason.ETCD_FULL, Reason.ETCD_UNAVAILABLE}:
            if self.options.parameters.get("local") is False:
                show.notice(N_("To read from one server, which may miss the newest posts, add --local."))
        elif advice := board_advice(self.link, show.language, refusal):
            show.console.print_error(advice)
        elif suggestion is None and refusal.code in HINTS and not has_advice:
            self._show_hint(await self._hint_for(refused), refused)

    async def _hint_for(self, refused: Refused) -> str:
        """Choose a hint that suggests no channel which the user can't or shouldn't create."""
        if refused.refusal.code is Code.NO_SUCH_CHANNEL:
            if "/" in (refused.name or ""):
                return _PATH_HINT
            with suppress(Refused, NoAnswer):  # the usual hint will do
                if self.link.caller.token and (await self.board.settings(mine=True)).get(GUEST):
                    return _GUEST_HINT
        return HINTS[refused.refusal.code]

    async def _awaits_setup(self, refused: Refused) -> bool:
        """Return whether the user was turned away by a board that nobody has set up yet."""
        if refused.refusal.code in {Code.NOT_AUTHORIZED, Code.WRONG_PASSWORD, Code.WRONG_INVITE}:
            with suppress(Refused, NoAnswer):  # the explanation is optional
                return (await self.board.about()).awaits_setup
        return False

    async def _unavailable_space(self, refused: Refused) -> str | None:
        """Return the space with which an unknown path begins, if it is gone or closed to the user."""
        space = (refused.name or "").rpartition("/")[0]
        if refused.refusal.code is Code.NO_SUCH_CHANNEL and space and self.link.caller.token:
            with suppress(Refused, NoAnswer):  # the explanation is optional
                return space if await unavailable_names(self.board, [space]) else None
        return None

    async def _suggest_path(self, refused: Refused) -> str | None:
        """Return the channels of the user's spaces that an unknown name may mean."""
        if refused.refusal.code is Code.NO_SUCH_CHANNEL and refused.name and self.link.caller.token:
            with suppress(Refused, NoAnswer):  # a suggestion is optional
                names = (
                    self.show.spaces
                    if self.show.spaces.channels
                    else await fetch_space_names(self.board, local=True)
                )
                return names.suggest(refused.name)
        return None

    def _show_hint(self, template: str, refused: Refused) -> None:
        """Print a hint, with its placeholders replaced by commands that can be pasted into a shell."""
        names = {"user": self.board.user, "channel": refused.name or self.options.parameters.get("channel")}
        argv, language = [*invocation.launch_arguments(), *sys.argv[1:]], self.show.language
        before = argv[: -len(self.options.words) - 1]  # keeps the options that select the board
        commands = {}
        for placeholder in re.findall(r"\{(\w+)\}", template):
            entry = self.options.find(placeholder)
            arguments = (
                SYSTEM.quote(escape_controls(name))
                if (name := names.get(argument.key))
                else argument.placeholder(language)
                for argument in load_command(entry).arguments
                if not argument.optional
            )
            commands[placeholder] = " ".join(
                (SYSTEM.command_line(before), self.options.name_of(entry), *arguments)
            )
        self.show.notice(template, **commands)


def command_with_id(options: CommandParser, id_: str) -> str:
    """Return this process's command line with ``--id`` added, so that running it again posts at most once."""
    argv = [*invocation.launch_arguments(), *sys.argv[1:]]
    words, arguments = options.words, options.arguments
    before = argv[: -len(words)]
    if "text" in options.parameters:  # it may have come from standard input, or be omitted with --file
        words = [*words[: -len(arguments)], arguments[0], options.parameters["text"]]
    user_option = [] if options["user"] in argv else ["--user", options["user"]]
    id_option = [] if options["id"] else ["--id", id_]
    return SYSTEM.command_line([*before, *user_option, *id_option, *words])
