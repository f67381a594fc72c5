"""Says above the prompt why the contact rule would refuse a message, before the user has written it."""

from contextlib import suppress
from typing import NamedTuple

from bulletin.cli.chat.line_parser import ParsedCommand, find_command, parse_line
from bulletin.cli.chat.renderer import Row, Style
from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.board.settings import CONTACT_EVERYBODY, CONTACT_RULE
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.contact import CheckContact
from bulletin.core.operations.table import ReadLevel
from bulletin.i18n import UserError


class _Destination(NamedTuple):
    channel: str = ""
    partner: str = ""


class ContactWarning:
    """Asks a board that has a restriction when the destination changes, and when a new line begins."""

    def __init__(self, board: RetryingClient) -> None:
        self._board = board
        self._text = ""
        self._destination: _Destination | None = None
        self._is_denied = False

    def update(self, channel: str | None, text: str | None = None) -> None:
        """Check the current channel and the input line. Without ``text``, the line is unchanged."""
        begins_line = bool(text) and not self._text
        self._text = self._text if text is None else text
        destination = self._find_destination(channel)
        if destination != self._destination:
            self._destination, self._is_denied = destination, False
        elif not begins_line:
            return
        if destination is not None:
            self._board.start(self._ask(destination))

    def _find_destination(self, channel: str | None) -> _Destination | None:
        renderer = self._board.renderer
        if (renderer.settings.get(CONTACT_RULE) or CONTACT_EVERYBODY) == CONTACT_EVERYBODY:
            return None
        with suppress(UserError):  # the command is still incomplete
            # The letter stands for the message, so that "/msg bia " already has a recipient.
            parsed = parse_line(f"{self._text}x", renderer.language)
            if isinstance(parsed, ParsedCommand) and parsed.command is find_command("msg", renderer.language):
                return _Destination(partner=parsed.values["user"])
        return _Destination(channel) if channel else None

    async def _ask(self, destination: _Destination) -> None:
        board, (channel, typed) = self._board, destination
        with suppress(Refused, NoAnswer, UserError):  # sending the message reports these
            partner = typed and await board.resolve_name(typed, board.names.users)
            query = CheckContact(ReadLevel.LINEARIZABLE, board.user, channel, partner)
            verdict = await board.ask(query)
            if destination == self._destination:
                self._is_denied = not verdict.is_allowed
                board.renderer.redraw()

    def rows(self) -> list[Row]:
        """Return the rows to show above the prompt."""
        if self._destination is None or not self._is_denied:
            return []
        renderer, (channel, partner) = self._board.renderer, self._destination
        reason = Reason.CONTACT_RESTRICTED if partner or channel in renderer.groups else Reason.NEEDS_TEACHER
        sentence = renderer.language.translate_refusal(Refusal(Code.FORBIDDEN, reason=reason))
        # The terminal cuts a long row off, so the reason and the advice get one each.
        return [((Style.WAITING, part),) for part in sentence.replace(". ", ".\n").splitlines()]
