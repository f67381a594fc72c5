"""Adds the findings that need no read to a command: those about its token, its names and its text."""

from typing import Final

import attrs

from bulletin.core.board.access.reach import mentioned_users
from bulletin.core.board.command_rules import Draft, stream_kind_of
from bulletin.core.board.commands import (
    NO_FINDINGS,
    AuthMethod,
    Command,
    Findings,
)
from bulletin.core.board.dedup import content_hash, hash_request
from bulletin.core.board.gates import Gate
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import OPEN
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.operations.table import Write
from bulletin.core.server.request_steps import Request

UNCHECKED_TEXT_MAX: Final = 200
"""A longer text may be left out of the log if its command will be refused. Shorter ones aren't checked."""

_OMITTED_TEXT: Final = "-"
"""It is not empty, because an edit without a text is a deletion."""


def inspect_text(
    board: StateMachine, request: Request, draft: Draft, command: Command, findings: Findings
) -> Command:
    """Return a command without its long text if it is refused either way, or else with its mentions."""
    message, payload = draft.message, draft.payload
    if (
        (len(message) > UNCHECKED_TEXT_MAX or findings.copy)
        and not draft.rule.keeps_refused_text
        and command.revision >= Gate.REFUSED_TEXT_OMITTED
        and not board.would_execute(command, payload, request.auth_method, findings)
    ):
        # The command must still be replicated: it may be a retry, and a retry must get the same refusal.
        copy = findings.copy and (_OMITTED_TEXT, *findings.copy[1:])
        without_text = attrs.evolve(findings, content=content_hash(command), copy=copy)
        shortened = attrs.evolve(command, message=_OMITTED_TEXT, findings=without_text.pack())
        # Shorten it only if it is still refused. If the text causes the refusal, as by its size, the
        # shortened command would pass its checks, and every attempt would end as a timeout.
        if not board.would_execute(shortened, payload, request.auth_method, without_text):
            return shortened
    if "@" in message:
        findings = _with_mentions(board, request, draft, findings, command.revision)
        command = attrs.evolve(command, findings=b"" if findings is NO_FINDINGS else findings.pack())
    return command


def _with_mentions(
    board: StateMachine, request: Request, draft: Draft, findings: Findings, revision: int
) -> Findings:
    """Add whom a command's text mentions, if it is for a channel.

    A stranger's command will be refused, so its text gets no processor time.
    """
    auth = request.auth_method
    is_stranger = auth is AuthMethod.INVALID_TOKEN or (
        auth is AuthMethod.UNAUTHENTICATED and board.settings.policy != OPEN
    )
    if is_stranger or not draft.rule.has_mentions or stream_kind_of(draft.payload) is StreamKind.INBOX:
        return findings
    found = find_mentions(draft.message, board.names, revision)
    users = mentioned_users(board.settings, found, draft.target, request.time)
    return attrs.evolve(findings, mentions=users, mentions_all=found.everyone)


def with_findings_of(request: Request, findings: Findings) -> Findings:
    """Add what the checks of a request's token and names have found."""
    if request.finding is not None:
        findings = attrs.evolve(findings, refusal=request.finding.word, field=request.finding.field or "")
    if request.auth_method is AuthMethod.INVALID_TOKEN:
        return attrs.evolve(findings, rejected_token=bytes.fromhex(request.token))
    sent = request.incoming.request
    assert isinstance(sent, Write)
    if request.auth_method is AuthMethod.TOKEN and sent.operation.by_webhook:
        return attrs.evolve(findings, is_hook=True)
    if sent is not request.operation and (draft := sent.draft()) is not None:
        payload = b"" if draft.payload is None else draft.payload.pack()
        content = hash_request(draft.rule.kind, "", draft.target, draft.message, payload)
        return attrs.evolve(findings, anonymous_content=content)
    return findings
