"""Encodes and decodes error replies, which have the same fields for every operation."""

from typing import Any, Final

import attrs

from bulletin.core.board.text import validation
from bulletin.core.errors import CODE_BY_WIRE_NAME, REASON_BY_WIRE_NAME, SUBJECT_BY_WIRE_NAME, Code, Refusal
from bulletin.core.wire.envelope import (
    Dialect,
    Encoding,
    Header,
    decode_reply_envelope,
    echoable_name,
    encode_envelope,
)
from bulletin.core.wire.fields import FLAG

ERROR: Final = "erro"
"""The ``status`` of an error reply."""

REFUSAL_NAMES: Final = {
    "erro": "error", "definitivo": "definite", "tente_em": "retry_after", "campo": "field", "motivo": "reason",
    "sobre": "subject", "cabem": "fits", "parecido": "similar", "espaco": "space",
}  # fmt: skip
"""The English names of the fields that `fields_of_refusal` writes."""


def fields_of_refusal(header: Header, refusal: Refusal, message: str) -> dict[str, Any]:
    """Return the inner map of an error reply, without clock and timestamp.

    :param message: the error message for users.
    """
    inner: dict[str, Any] = {
        "status": ERROR,
        "erro": refusal.word,
        "description": message,
        "message": message,
        "definitivo": refusal.definite,
    }
    if refusal.retry_after is not None:
        inner["tente_em"] = refusal.retry_after
    if refusal.field is not None:
        inner["campo"] = refusal.field
    if refusal.reason is not None:
        inner["motivo"] = refusal.reason.word
    if refusal.subject is not None:
        inner["sobre"] = refusal.subject.word
    if refusal.fits:
        inner["cabem"] = refusal.fits
    if refusal.quota:
        inner["quota_used"], inner["quota"] = refusal.quota
    if refusal.quota_in_trash:
        inner["quota_in_trash"] = refusal.quota_in_trash
    names = {"parecido": refusal.similar, "espaco": refusal.space, "member": refusal.member}
    inner |= {key: name for key, name in names.items() if name is not None}
    if header.dialect is Dialect.NATIVE:
        inner["msg"] = message
    if header.id is not None:
        inner["id"] = header.id
    return inner


def refuse(header: Header, refusal: Refusal, clock: int, timestamp: float) -> bytes:
    """Encode an error reply.

    :param clock: the sender's Lamport clock, already ticked for this send.
    :param timestamp: the sender's time, in seconds since the epoch.
    """
    if header.encoding is Encoding.JSON:
        similar, space, member = (
            name if name and echoable_name(name) == name else None
            for name in (refusal.similar, refusal.space, refusal.member)
        )
        refusal = attrs.evolve(refusal, similar=similar, space=space, member=member)
    inner = fields_of_refusal(header, refusal, refusal.sentence())
    outer_fields = {} if header.dialect is Dialect.NATIVE else {"success": False, "message": inner["message"]}
    return encode_envelope(header, inner, clock, timestamp, outer_fields)


def printable_text(fields: dict[str, Any], name: str) -> str:
    """Return a text field for display, or an empty string if it is missing or could control a terminal."""
    raw = fields.get(name)
    return raw if isinstance(raw, str) and raw.isprintable() else ""


def _suggested_name(raw: object) -> str | None:
    """Return the name that a refusal suggests, or None if it is not a valid name."""
    try:
        return validation.name(raw, "parecido")
    except Refusal:
        return None


def read_refusal(fields: dict[str, Any]) -> Refusal:
    """Decode the fields of an error reply.

    An error code that this version doesn't know becomes ``UNSPECIFIED``. The ``definite`` flag, which says
    that the request certainly had no effect, is kept as the server sent it.
    """
    word, reason, fits = fields.get("erro"), fields.get("motivo"), fields.get("cabem")
    used, quota, in_trash = fields.get("quota_used"), fields.get("quota"), fields.get("quota_in_trash")
    return Refusal(
        CODE_BY_WIRE_NAME.get(word, Code.UNSPECIFIED) if isinstance(word, str) else Code.UNSPECIFIED,
        printable_text(fields, "campo") or None,
        REASON_BY_WIRE_NAME.get(reason) if isinstance(reason, str) else None,
        FLAG(fields.get("definitivo"), "definitivo"),
        _suggested_name(fields.get("parecido")),
        subject=SUBJECT_BY_WIRE_NAME.get(printable_text(fields, "sobre")),
        fits=fits if type(fits) is int else 0,
        space=_suggested_name(fields.get("espaco")),
        member=_suggested_name(fields.get("member")),
        quota=(used, quota)
        if type(used) is int and type(quota) is int and 0 <= used | quota < 2**64
        else None,
        quota_in_trash=in_trash if type(in_trash) is int and 0 <= in_trash < 2**64 else 0,
    )


def refusal_in(body: bytes) -> Refusal | None:
    """Return the refusal in a reply's body, or None if the body is not an error reply."""
    try:
        fields = decode_reply_envelope(body).inner
        return read_refusal(fields) if fields and fields.get("status") == ERROR else None
    except Refusal:
        return None
