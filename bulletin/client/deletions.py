"""Waits for a permanent deletion that outlasts its request's timeout."""

from typing import Final

from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.settings import REMOVED
from bulletin.core.errors import Code, Reason
from bulletin.core.operations.basics import History
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.operations.trash import DeleteTrashed

POLL_SECONDS: Final = 1.0


async def outlast_deletion(link: BoardConnection, request: Write | Query, error: NoAnswer | Refused) -> bool:
    """If a deletion has timed out, wait while the board continues it. Return whether its channel is gone."""
    if isinstance(error, Refused) and error.refusal.code is not Code.TIMED_OUT:
        return False
    if isinstance(request, DeleteTrashed) or (isinstance(request, SetSetting) and request.what == REMOVED):
        return await _wait_until_deleted(link, request.channel)
    return False


async def _wait_until_deleted(link: BoardConnection, channel: str) -> bool:
    probe = History(ReadLevel.LINEARIZABLE, PageQuery(StreamKind.CHANNEL, channel, None, None, None, 1))
    while True:
        try:
            await link.ask(probe)
        except Refused as refused:
            if refused.refusal.reason is not Reason.BEING_DELETED:
                # With a suggestion, the name was misspelled, and the intended channel still exists.
                return refused.refusal.code is Code.NO_SUCH_CHANNEL and refused.refusal.similar is None
        except NoAnswer:
            return False
        else:
            return False
        await link.sleep(POLL_SECONDS)
