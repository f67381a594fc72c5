"""Refuses the first password of a name that has private messages, except by a reset or setup link."""

from bulletin.core.board.reading.search import SearchQuery
from bulletin.core.board.reading.selections import PartnersOf
from bulletin.core.board.settings import OPEN
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.table import ReadLevel
from bulletin.core.server.request_steps import IndexQuery, Read
from bulletin.core.store.people_pages import PartnerPage


async def check_claim(board: StateMachine, user: str) -> None:
    """Unless the board is open, refuse a name without a password that has sent or received private messages.

    Only the tables know what it has sent, so the state machine can't check this again. Nor does it need to:
    such a name gets no further messages.
    """
    if not _is_guarded(board, user):
        return
    selection = PartnersOf(user, board.streams.by_name[user].number)
    query = SearchQuery.of(selection, 0)
    page = await Read(IndexQuery(ReadLevel.LINEARIZABLE, query), trusted=True)
    assert isinstance(page, PartnerPage)
    # The read may have caught up with an earlier attempt of this login.
    if (page.senders or page.inboxes) and _is_guarded(board, user):
        raise Refusal(Code.NAME_IN_USE, "user", Reason.NAME_NEEDS_RESET_LINK)


def _is_guarded(board: StateMachine, user: str) -> bool:
    settings = board.settings
    is_unprotected = board.has_user(user) and not settings.users.has_password(user)
    return is_unprotected and settings.policy != OPEN
