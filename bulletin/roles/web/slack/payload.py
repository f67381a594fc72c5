"""Decodes a webhook's body: JSON, or a form with JSON in its ``payload`` field, in any common encoding."""

import re
from typing import Any, Final
from urllib.parse import unquote_to_bytes

from bulletin.core.codec import unpack_json
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.roles.web.charsets import mend_post, request_encoding
from bulletin.runtime.text_input import HTTP_POSTS

NESTING_MAX: Final = 32
"""The maximum JSON nesting depth. A rich text list in a table in an attachment has 15 levels."""

ITEMS_MAX: Final = 40_000
"""The maximum number of JSON keys and values.

50 blocks of 10 fields have about 3,000, and Slack's largest table has about 30,000.
"""

_FORM_FIELD: Final = re.compile(rb"(?:^|&)payload=([^&]*)")
_PART_NAME: Final = re.compile(rb';[ \t]*name=(?:"payload"|payload(?![^;\s]))', re.IGNORECASE)


def parse_payload(body: bytes, content_type: str = "", items_max: int = ITEMS_MAX) -> dict[str, Any]:
    """Parse a request body into a Slack message or a forge's delivery.

    :param content_type: only its charset is used, since many senders declare the wrong media type.
    :raises Refusal: the body is not a message.
    """
    if body.lstrip().startswith(b"--"):
        body, content_type = _payload_part(body.lstrip(), content_type)
    text = _decode(body, content_type).strip()
    if not text.startswith("{"):
        field = _FORM_FIELD.search(text.encode())
        if field is None:
            raise Refusal(Code.MALFORMED, reason=Reason.NOT_DECODABLE)
        text = _decode(unquote_to_bytes(field[1].replace(b"+", b" ")), content_type)
    data = text.encode()  # The caller has limited the body's size.
    message = unpack_json(data, bytes_max=len(data), nesting_max=NESTING_MAX, items_max=items_max)
    if not isinstance(message, dict):
        raise Refusal(Code.MALFORMED, reason=Reason.NOT_A_MAP)
    return message


def _payload_part(body: bytes, content_type: str) -> tuple[bytes, str]:
    """Return the ``payload`` field of a multipart form, and the headers that may declare its charset."""
    delimiter, _, parts = body.partition(b"\r\n")
    for part in parts.split(b"\r\n" + delimiter):
        headers, _, content = part.partition(b"\r\n\r\n")
        if _PART_NAME.search(headers):
            return content, f"{headers.decode('latin-1')}; {content_type}"
    raise Refusal(Code.MALFORMED, reason=Reason.NOT_DECODABLE)


def _decode(data: bytes, content_type: str) -> str:
    (data,) = mend_post([data], content_type)
    # In a body that declares UTF-8, a stray byte from a log is no reason to lose an alert.
    return data.decode(request_encoding(data, content_type, HTTP_POSTS), "replace")
