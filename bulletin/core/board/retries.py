"""Finds the earlier attempt of a command, among those that its sender may know of.

Ids are public and predictable, so each way of authenticating has a namespace of its own:

=====================================  ================================  =====================================
the command is                         it is recorded under              a retry also matches
=====================================  ================================  =====================================
authenticated as a user                the user's protected namespace    an accepted open record
authenticated by a webhook's key       that key                          an accepted open record
not authenticated                      the name's open namespace
sent with a token that is not valid    nothing                           a record that was made with that token,
                                                                         or an accepted open record
=====================================  ================================  =====================================

A record from another namespace matches only if its content is the same, and never causes a refusal. So nobody can
use up another user's ids, or learn which ones are in use. Before revision 3 there were only open namespaces.
"""

from typing import Final

from bulletin.core.board.commands import AuthMethod, Command, Findings, IdScope
from bulletin.core.board.dedup import (
    CONTENT_BYTES,
    ClientSessions,
    DedupWindow,
    SessionId,
    content_hash,
    operation_key,
    operation_record,
    parse_session_id,
)
from bulletin.core.board.gates import Gate
from bulletin.core.board.outcome import Answer
from bulletin.core.board.rows import StoredState
from bulletin.core.board.state import BoardState
from bulletin.core.errors import Code
from bulletin.core.value_class import value

PROTECTED_SCOPE: Final = 2
_TOKEN_SCOPE: Final = 3
"""The scopes of keys that commands don't name themselves. They continue the numbers of :class:`IdScope`."""

_OPEN_SESSION_PREFIX: Final = "open "

_TOKEN_MARK_BYTES: Final = 8
"""A record's content hash is followed by this much of the id of the token that made it."""


@value
class Attempt:
    """A command's place in the deduplication window.

    :param key: the key under which it is recorded, or empty if it must not be.
    :param content: its content hash.
    :param token: the id of its token, or empty.
    :param original: the answer to an earlier attempt, if there was one.
    :param conflict: the refusal if its id was used for another request, or may have been.
    """

    key: bytes
    content: bytes
    token: bytes = b""
    session: SessionId | None = None
    original: Answer | None = None
    conflict: Code | None = None


class Retries:
    """The deduplication window and the client sessions of a board."""

    def __init__(self, board: BoardState, restored: StoredState, window: int) -> None:
        self._board: Final = board
        self.window: Final = DedupWindow(window, restored.applied_state.ordinal, restored.operations)
        self._sessions: Final = ClientSessions(restored.sessions)

    def look_up(self, command: Command, auth: AuthMethod, findings: Findings) -> Attempt:
        """Return what is known about a command's id.

        :param auth: how the command is authenticated now that it is applied.
        """
        scope, user, id_ = command.scope, command.user, command.id
        content = findings.content or content_hash(command)
        session = parse_session_id(scope, user, id_) if ":" in id_ else None
        if scope is not IdScope.USER or command.revision < Gate.AUTHENTICATED_RETRIES:
            return self._in_namespace(
                operation_key(scope, user if scope is IdScope.USER else "", id_), id_, content, b"", session
            )
        if auth is AuthMethod.UNAUTHENTICATED:
            return self._unauthenticated(command, content, session)
        token = command.auth if isinstance(command.auth, bytes) else findings.rejected_token
        if auth is AuthMethod.INVALID_TOKEN:
            return Attempt(b"", content, original=self._made_with(token, command, content))
        if auth is AuthMethod.WEBHOOK:
            attempt = self._in_namespace(_token_key(token, id_), id_, content, token, None)
        else:
            attempt = self._in_namespace(
                operation_key(PROTECTED_SCOPE, user, id_), id_, content, token, session
            )
        if attempt.original is None and (original := self._accepted_in_open(command, content)) is not None:
            return Attempt(b"", content, original=original)
        return attempt

    def _in_namespace(
        self, key: bytes, id_: str, content: bytes, token: bytes, session: SessionId | None
    ) -> Attempt:
        found = self.window.find(key, id_)
        if found is None:
            is_expired = session is not None and self._sessions.is_expired(session)
            return Attempt(key, content, token, session, None, Code.ID_EXPIRED if is_expired else None)
        if found[0][:CONTENT_BYTES] == content:
            return Attempt(key, content, original=found[1])
        return Attempt(key, content, conflict=Code.ID_REUSED)

    def _unauthenticated(self, command: Command, content: bytes, session: SessionId | None) -> Attempt:
        user, id_ = command.user, command.id
        key = operation_key(IdScope.USER, user, id_)
        if session is None:
            return self._in_namespace(key, id_, content, b"", None)
        own = SessionId(user, _OPEN_SESSION_PREFIX + session.session, session.number)
        attempt = self._in_namespace(key, id_, content, b"", own)
        # Revision 2 recorded all sessions without the prefix. With a password, those are the protected ones.
        is_new = attempt.original is None and attempt.conflict is None
        if (
            is_new
            and not self._board.settings.users.has_password(user)
            and self._sessions.is_expired(session)
        ):
            return Attempt(key, content, conflict=Code.ID_EXPIRED)
        return attempt

    def _accepted_in_open(self, command: Command, content: bytes) -> Answer | None:
        """Return the answer to the same request from before its name had a password, unless that was a refusal."""
        found = self.window.find(operation_key(IdScope.USER, command.user, command.id), command.id)
        return found[1] if found is not None and found[0] == content and not found[1].code else None

    def _made_with(self, token: bytes, command: Command, content: bytes) -> Answer | None:
        id_, marked = command.id, content + token[:_TOKEN_MARK_BYTES]
        for key in (operation_key(PROTECTED_SCOPE, command.user, id_), _token_key(token, id_)):
            found = self.window.find(key, id_)
            if found is not None and found[0] == marked:
                return found[1]
        return self._accepted_in_open(command, content)

    def record(self, attempt: Attempt, findings: Findings, answer: Answer) -> None:
        """Remember a new command's answer, and add the resulting rows to the board's."""
        mark = attempt.token[:_TOKEN_MARK_BYTES]
        self._add(attempt.key, operation_record(attempt.content + mark, answer, attempt.session))
        if findings.anonymous_content and attempt.token:
            # Once the token is revoked, a retry of this request no longer says whose it is.
            key = _token_key(attempt.token, answer.id)
            if self.window.find(key, answer.id) is None:
                self._add(key, operation_record(findings.anonymous_content + mark, answer, None))

    def _add(self, key: bytes, record: bytes) -> None:
        board = self._board
        row, evicted = self.window.add(key, record)
        board.rows.append(row)
        if evicted is None or (evicted.user and not board.has_inbox(evicted.user)):
            return
        # Anybody can start open sessions under a name, and they would push out its protected ones.
        if not (
            evicted.session.startswith(_OPEN_SESSION_PREFIX)
            and board.settings.users.has_password(evicted.user)
        ):
            board.rows.append(self._sessions.record_eviction(evicted, row.ordinal))


def _token_key(token: bytes, id_: str) -> bytes:
    return operation_key(_TOKEN_SCOPE, token.hex(), id_)
