"""Refuses requests that were meant for an earlier board at this address, whose post numbers and names may be reused."""

import json
from typing import Final

from bulletin.client.connection import BoardConnection
from bulletin.client.plain_fields import SECRET_FIELDS
from bulletin.roles.web.api import call_operation, request_fields
from bulletin.roles.web.errors import OTHER_BOARD, HttpResponse, error_response, header
from bulletin.roles.web.feed import ChangeFeed, board_of
from bulletin.roles.web.http_channel import StreamingRequest

BOARD_HEADER: Final = "Bulletin-Board"


async def call_on_expected_board(
    link: BoardConnection, feed: ChangeFeed, name: str, request: StreamingRequest
) -> HttpResponse:
    """Call an operation, unless the request's header names another board."""
    fields, expected = request_fields(request, name), header(request, BOARD_HEADER)
    if expected and not feed.confirms_board(expected):
        # The check of a local read is local too, so it needs no quorum either.
        inherited = fields.keys() & {"user", "leitura", "consistency", *SECRET_FIELDS}
        response = await call_operation(link, "changes", request, {key: fields[key] for key in inherited})
        if response.status != 200:
            return response
        if board_of(json.loads(response.body)["cursor"]) != expected:
            return error_response(request, OTHER_BOARD)
    return await call_operation(link, name, request, fields)
