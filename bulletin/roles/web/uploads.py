"""Attachment uploads for scripts: ``PUT /api/files/NAME``.

An upload that the board would refuse is rejected from its headers, before the body is read. Otherwise the
body is forwarded to the board piece by piece as it arrives.
"""

import errno
import os
from collections.abc import Awaitable, Callable
from functools import partial
from tempfile import SpooledTemporaryFile
from typing import Any, Final
from urllib.parse import unquote_to_bytes

from bulletin.client.attachments import async_reader, attachment_line, cancel_uploads, upload
from bulletin.client.connection import BoardConnection, Refused
from bulletin.client.outgoing_files import decode_file_name
from bulletin.client.plain_fields import read_operation
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ARCHIVED,
    FILE_SIZE_LIMIT,
    MUTED,
    OPEN,
    PAGE_URL,
    PASSWORD,
    POLICY,
    TOKEN,
)
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import PIECE_BYTES, REQUEST_BYTES_MAX
from bulletin.core.operations.basics import Publish
from bulletin.core.operations.english import with_wire_names
from bulletin.core.operations.replies import TOKEN_PREFIX
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import ReadLevel
from bulletin.roles.web.api import fields_in_query, query_fields, unused_parameters
from bulletin.roles.web.body import Body, Disconnected
from bulletin.roles.web.downloads import user_and_token
from bulletin.roles.web.errors import HttpResponse, header, json_body
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.runtime.media_types import guess_media_type

SPOOLED_UPLOADS_MAX: Final = 16
"""The maximum number of concurrent uploads without a ``Content-Length``.

The board needs a file's size first, so these uploads are spooled to temporary files.
"""

SPOOLED_UPLOADS_PER_ACCOUNT_MAX: Final = 4
"""One account's share of those. All names without a password have one share together."""


async def with_server_timing(
    store_chunk: Callable[[StreamingRequest], Awaitable[HttpResponse]],
    seconds: Callable[[], float],
    request: StreamingRequest,
) -> HttpResponse:
    """Tell a chunk's sender how long the board took, so that it can tell a busy board from its own slow link.

    :param seconds: returns the monotonic time.
    """
    started = seconds()
    response = await store_chunk(request)
    request.setHeader("Server-Timing", f"board;dur={1000 * (seconds() - started):.0f}")
    return response


class Uploads:
    """Handles upload requests and limits how many are spooled at once.

    :param now: returns the time in seconds since the epoch.
    """

    def __init__(self, link: BoardConnection, now: Callable[[], float]) -> None:
        self._link = link
        self._now = now
        self._spooled: list[str] = []
        """The account of each upload that is being spooled, or an empty text."""

    async def put(self, request: StreamingRequest) -> HttpResponse:
        """Upload the body as a file, and post it if the query string names a channel."""
        fields = dict(query_fields(request))
        user, token = user_and_token(request)
        if token and not user:
            user = await self._link.token_holder(token)
        validation.writable_name(user or None, "user")
        channel, name, id_ = fields.get("channel", ""), _file_name(request), os.urandom(16).hex()
        account, board = await self._check_permission(user, token, channel)
        limit = int(board[FILE_SIZE_LIMIT])
        post, used = _build_post(request, board[PAGE_URL], user, id_, name) if channel else (None, set())
        if (request.body.length or 0) > limit:
            raise _too_large()
        result: dict[str, Any] = {"status": "sucesso", "id": id_, "nome": name}
        send = partial(
            upload, partial(self._link.ask, token=token), user, id_, is_local=self._link.has_one_machine
        )
        try:
            result["tamanho"] = await self._store(request.body, send, account, limit)
            if post is not None:
                result["seq"] = (await self._link.ask(post, token=token)).seq
        except (Refused, Disconnected) as error:
            # The client never learns the id, so it cannot resume: cancel the upload. During an outage,
            # skip that, since it would only delay the response.
            if isinstance(error, Disconnected) or error.refusal.retry_after is None:
                await cancel_uploads(self._link, user, [id_], token)
            raise
        return HttpResponse(200, json_body(request, result, sorted(unused_parameters(request, used))))

    async def _check_permission(
        self, user: str, token: str | None, channel: str
    ) -> tuple[str, dict[str, Any]]:
        """Check that the user may upload. Return their name if they are logged in, and the board's settings.

        This only saves the client a useless upload; the board checks each piece again.

        :raises Refusal: the user may not upload, or may not post in the channel.
        """

        async def settings(scope: str) -> dict[str, Any]:
            request = ShowSettings(ReadLevel.LINEARIZABLE, user, scope, mine=True)
            return (await self._link.ask(request, token=token)).settings

        board = await settings("")
        # The board refuses an invalid token, and lists a user's logins only if the token is that user's.
        logged_in = (token or "").startswith(TOKEN_PREFIX) and bool(board.get(TOKEN))
        if not logged_in and (board[PASSWORD] or board[POLICY] != OPEN):
            raise Refusal(Code.NOT_AUTHORIZED, "user")
        scopes = [board]
        if channel:
            try:
                scopes.append(await settings(channel))
            except Refused as error:
                if error.refusal.code not in (Code.NOT_AUTHORIZED, Code.FORBIDDEN):
                    raise
                # Administrators may post in private channels that they cannot read.
                if not board[ADMINISTRATOR]:
                    raise Refusal(Code.FORBIDDEN, "user") from None
        for scope in scopes:
            if scope[MUTED].get(user, 0) > self._now():
                raise Refusal(Code.MUTED, "user")
            if scope.get(ARCHIVED):
                raise Refusal(Code.FORBIDDEN, "user", Reason.ARCHIVED)
        return user if logged_in else "", board

    async def _store(
        self, body: Body, send: Callable[..., Awaitable[object]], account: str, limit: int
    ) -> int:
        """Upload a request body to the board and return its size."""
        if body.length is not None:
            await send(body.read, body.length)
            return body.length
        if (
            len(self._spooled) >= SPOOLED_UPLOADS_MAX
            or self._spooled.count(account) >= SPOOLED_UPLOADS_PER_ACCOUNT_MAX
        ):
            raise Refusal(Code.OVERLOADED)
        self._spooled.append(account)
        try:
            with SpooledTemporaryFile(REQUEST_BYTES_MAX) as spool:
                size = 0
                while data := await body.read(min(PIECE_BYTES, limit + 1 - size)):
                    size += len(data)
                    if size > limit:
                        raise _too_large()
                    spool.write(data)
                spool.seek(0)
                await send(async_reader(spool), size)
                return size
        except OSError as error:
            if error.errno not in (errno.ENOSPC, errno.EDQUOT):
                raise
            raise Refusal(Code.DISK_FULL) from None
        finally:
            self._spooled.remove(account)


def _too_large() -> Refusal:
    return Refusal(Code.TOO_LARGE, "tamanho", Reason.FILE_TOO_LARGE)


def _file_name(request: StreamingRequest) -> str:
    segment = decode_file_name(unquote_to_bytes(request.path.rpartition(b"/")[2]))
    return validation.file_name(segment, "nome")


def _build_post(
    request: StreamingRequest, page: str | None, user: str, id_: str, name: str
) -> tuple[Publish, set[str]]:
    """Read the query string like the fields of ``publish``. Also return the parameters that have an effect."""
    fields = with_wire_names(fields_in_query(request, "publish"))
    # The post attaches only the uploaded file. A retry uploads a new one, so an id can't make it idempotent.
    for unusable in "id", "files":
        fields.pop(unusable, None)
    scheme = "https" if request.isSecure() else "http"
    line = attachment_line(page or f"{scheme}://{header(request, 'host')}", id_, name)
    text = "\n".join(filter(None, (fields.get("message"), line)))
    file = {"id": id_, "name": name, "type": guess_media_type(name), "description": fields.get("description")}
    incoming, ignored = read_operation("publish", fields | {"user": user, "message": text, "files": [file]})
    if isinstance(incoming.request, Refusal):
        raise incoming.request
    assert isinstance(incoming.request, Publish)
    return incoming.request, (fields.keys() - ignored) | {"description"}
