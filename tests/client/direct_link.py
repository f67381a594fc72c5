"""A connection that hands the library's requests straight to a board in memory."""

from itertools import count
from types import SimpleNamespace

from bulletin.client import Refusal, Refused
from bulletin.core.operations import replies, request_codec


class DirectLink:
    """Stands in for a `BoardConnection`: it encodes each request, and decodes the board's reply."""

    def __init__(self, core):
        self._core = core
        self.reader = SimpleNamespace(skips_bulk_deleted=False)
        ids = count()
        self.caller = SimpleNamespace(token=None, next_id=lambda: f"id{next(ids)}")

    async def ask(self, request, id=None):  # noqa: A002 - as in BoardConnection
        body = request_codec.write(request, clock=0, timestamp=1.0, id=id, token=self.caller.token)
        result = replies.read(self._core.answer(body)).result
        if isinstance(result, Refusal):
            raise Refused(result, "")
        assert isinstance(result, request.operation.result)
        return result
