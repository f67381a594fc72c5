"""Reads a command back before it is proposed, since a log entry can't be removed.

A request's fields are validated when it arrives. What is stored may differ from them: for example, renaming
the attachments of an anonymous question can lengthen its text.
"""

import attrs

from bulletin.core.board.command_rules import decode_payload
from bulletin.core.board.commands import Findings, decode
from bulletin.core.board.handlers.uploads import UPLOAD
from bulletin.core.board.text import validation
from bulletin.core.errors import Code, Refusal


def check_readable(encoded: bytes) -> None:
    """Refuse a command that servers could not decode, or whose text clients would reject."""
    try:
        command = decode(encoded)
        decode_payload(command)
        if command.findings:
            Findings.unpack(command.findings)
    except ValueError as error:
        raise Refusal(Code.MALFORMED) from error
    if command.message and command.kind != UPLOAD.kind:  # No client reads an upload's list of hashes.
        try:
            validation.message(command.message, "message")
        except Refusal as refusal:
            raise attrs.evolve(refusal, fits=0) from None  # That count is not about the text that was sent.
