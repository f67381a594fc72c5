"""Logs logins, lockouts and administrators' actions at a bounded rate, and counts the recent lockouts."""

import json
from collections import Counter
from heapq import nlargest
from math import inf
from typing import Final

from bulletin.core.board.commands import token_id
from bulletin.core.board.outcome import Outcome
from bulletin.core.board.rows import SettingRow
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    AUDIT_LOG,
    BANNED,
    IDENTITY_OWNER,
    LINK,
    LINKED_IDENTITY,
    PASSWORD,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.board.subjects.audit import BY_ADMINISTRATOR, CLOCK_DIGITS
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import english
from bulletin.core.operations.logins import ListLockouts, Lockout, LockoutList
from bulletin.core.operations.replies import LoggedIn, Result
from bulletin.core.server.features import Features, RequestContext
from bulletin.core.server.reading.read_access import check_administrator
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.server.request_steps import Request
from bulletin.core.wire.envelope import Dialect

WINDOW_SECONDS: Final = 60.0

LINES_PER_EVENT_MAX: Final = 300
LINES_PER_SOURCE_MAX: Final = 20
"""The limits for one window. A source is an account with one action or reason, so its flood hides no other."""

LOCKOUT_RETENTION_SECONDS: Final = 3600.0
LOCKOUTS_LISTED_MAX: Final = 20

_DEMOTING_ACTIONS: Final = (ADMINISTRATOR, BANNED, PASSWORD)
"""An administrator who applies one of these to themselves is no longer marked in its audit entry."""


class SecurityLog:
    """Writes lines of the form ``Security: EVENT account="NAME" key=VALUE``, whose values are JSON."""

    def __init__(self, notices: Notices) -> None:
        self._notices: Final = notices
        self._window_start = -inf
        self._lines_by_event: Final[Counter[str]] = Counter()
        self._lines_by_source: Final[Counter[tuple[str, str | None, str]]] = Counter()
        self._suppressed: Final[Counter[str]] = Counter()
        self._lockouts: dict[str, tuple[int, float]] = {}
        """Each account's number of lockouts, and the time of the latest."""

    def tick(self, now: Instant) -> None:
        if now.monotonic - self._window_start < WINDOW_SECONDS:
            return
        for event, count in self._suppressed.items():
            self._notices.add(_format("suppressed", event=event, lines=count))
        self._window_start = now.monotonic
        for counter in (self._lines_by_event, self._lines_by_source, self._suppressed):
            counter.clear()
        oldest = now.monotonic - LOCKOUT_RETENTION_SECONDS
        self._lockouts = {name: entry for name, entry in self._lockouts.items() if entry[1] > oldest}

    def record_result(
        self, board: StateMachine, request: Request, result: Result | Refusal, *, authenticates: bool
    ) -> None:
        """Log the result of a request that authenticates its user, or of any other with a wrong password."""
        if not (authenticates or (isinstance(result, Refusal) and result.code is Code.WRONG_PASSWORD)):
            return
        operation = request.operation
        assert not isinstance(operation, Refusal)
        name, method = getattr(operation, "user", ""), operation.operation.name_in(Dialect.SERVICE)
        if isinstance(result, Refusal):
            reason = result.code.name.lower()
            account = name if board.has_user(name) else None  # An unknown name may be a misplaced password.
            self._write("login_refused", account, reason, operation=method, reason=reason)
        elif isinstance(result, LoggedIn) and result.token:
            account = board.settings.logins.token_owner(token_id(result.token), 0.0) or name
            event = "password_changed" if getattr(operation, "new", None) else "login"
            self._write(event, account, method, operation=method)

    def record_lockout(self, account: str, now: Instant) -> None:
        count = self._lockouts.get(account, (0, 0.0))[0] + 1
        self._lockouts[account] = count, now.monotonic
        self._write("lockout", account, "", count=count)

    def record_command(self, outcome: Outcome) -> None:
        """Log the identities that a command has linked or unlinked, and an administrator's audit entry."""
        for row in outcome.rows:
            if type(row) is not SettingRow:
                continue
            if row.setting == IDENTITY_OWNER and row.value is not None:
                self._write("identity_linked", row.value, "")
            elif row.setting == LINKED_IDENTITY and row.value is None:
                self._write("identity_unlinked", row.subject, "")
            if row.setting != AUDIT_LOG or (entry := AUDIT_LOG.decode(row.value)) is None:
                continue
            if int(row.which[:CLOCK_DIGITS], 16) != outcome.answer.clock:
                continue  # An erasure rewrites old entries.
            by, action = entry.by, entry.action
            if not by or row.which.endswith(BY_ADMINISTRATOR) or action in _DEMOTING_ACTIONS:
                self._write(
                    "administration",
                    by or None,
                    action,
                    action=english.SETTINGS.get(action, action),
                    channel=entry.channel,
                    target=entry.whom,
                    value=_loggable_value(action, entry.value),
                )

    async def list_lockouts(self, context: RequestContext, _operation: ListLockouts) -> LockoutList:
        check_administrator(context.board, context.request)
        names = [name for name in self._lockouts if not context.board.settings.users.is_erased(name)]
        listed = nlargest(LOCKOUTS_LISTED_MAX, names, key=self._lockouts.__getitem__)
        return LockoutList(tuple(Lockout(name, self._lockouts[name][0]) for name in listed), len(names))

    def _write(self, event: str, account: str | None, cause: str, **fields: object) -> None:
        source = event, account, cause
        if (
            self._lines_by_event[event] >= LINES_PER_EVENT_MAX
            or self._lines_by_source[source] >= LINES_PER_SOURCE_MAX
        ):
            self._suppressed[event] += 1
            return
        self._lines_by_event[event] += 1
        self._lines_by_source[source] += 1
        self._notices.add(_format(event, account=account, **fields), urgent=event == "lockout")

    def register(self, features: Features) -> None:
        features.handle(ListLockouts, self.list_lockouts)


def _loggable_value(action: str, value: object) -> object:
    """Return a number, a flag or a keyword. Omit free text, such as a private title or a URL's password."""
    if value is None or isinstance(value, int | float) or action == LINK:
        return value
    return english.VALUES.get(action, {}).get(str(value), "")


def _format(event: str, /, **fields: object) -> str:
    pairs = (f"{key}={json.dumps(value, ensure_ascii=False)}" for key, value in fields.items() if value != "")
    return f"Security: {event} {' '.join(pairs)}"
