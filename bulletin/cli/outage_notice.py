"""Tells the user once when the board becomes unreachable, and once when it is back.

While a board restarts, its roles fail and recover one by one, and requests fail for various reasons. The user
should see that as one outage. So a failure is reported only after a delay, and it ends only when the board
answers a request.
"""

from collections.abc import Callable
from enum import Enum
from typing import Final

from bulletin.cli.start_advice import board_advice, explain_no_answer, proxy_advice
from bulletin.client.connection import BoardConnection
from bulletin.core.client.caller import FinishedCall, Unreachable
from bulletin.core.clocks import Instant
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import ReadLevel
from bulletin.i18n import Language


class OutageKind(Enum):
    """The kinds of outage."""

    BOARD = "board"
    """The board doesn't answer, or is temporarily unable to serve requests."""
    PROXY = "proxy"
    """No proxy is connected, so new posts arrive late, by polling the history."""


REPORT_DELAY_SECONDS: Final = {OutageKind.BOARD: 2.0, OutageKind.PROXY: 10.0}
"""How long each kind of outage must last before it is reported."""

_CAUSES: Final = {
    Code.OVERLOADED: N_("The board is overloaded."),
    Code.NO_SERVERS: N_("No server is ready."),
    Code.NO_LEADER: N_("Most of the servers are unreachable."),
    Code.TIMED_OUT: N_("The request timed out."),
}
"""Replaces these refusals' messages, which tell the user to try again. The client retries automatically."""


def is_transient(refusal: Refusal) -> bool:
    """Return whether a refusal indicates a temporary outage. The rate limit on wrong passwords does not."""
    return refusal.retry_after is not None and refusal.code is not Code.TOO_MANY_TRIES


class OutageMonitor:
    """Tracks whether the board is reachable, and reports outages to the user.

    :param link: the connection to watch.
    :param now: returns the current time.
    :param notify: shows a message, given its template and values.
    :param language: the language of the messages.
    :param hint: a message that says what happens during the outage and after it.
    """

    def __init__(
        self,
        link: BoardConnection,
        now: Callable[[], Instant],
        notify: Callable[..., object],
        language: Language,
        hint: str,
    ) -> None:
        self._link = link
        self._now = now
        self._notify = notify
        self._language = language
        self._hint = hint
        self._failing_since = dict.fromkeys(OutageKind, now().monotonic)
        """The monotonic time at which each current outage began."""
        self._reported: set[OutageKind] = set()
        self._refusal: Refusal | None = None
        self._connected_brokers: set[int] = set()
        self._is_probing = False
        self._has_answered = False
        """Whether the board has answered at least once."""
        self._has_outcome = False
        """Whether any request has been answered, or has timed out."""
        self._advice = ""
        """The latest advice that was shown about a missing role."""

    def is_down(self, kind: OutageKind = OutageKind.BOARD) -> bool:
        """Return whether there is an outage of this kind, even if it has not been reported yet."""
        return kind in self._failing_since

    def on_link_change(self, broker: int | None, up: bool) -> None:
        """Record that the connection to a broker or to the proxies went up or down.

        A connected broker doesn't end an outage, because its servers may still be starting. Only a reply
        does.

        :param broker: the broker's number, or None for the proxies.
        """
        if broker is not None:
            (self._connected_brokers.add if up else self._connected_brokers.discard)(broker)
            if not self._connected_brokers:
                self.record_failure()
        elif up:
            self._mark_recovered(OutageKind.PROXY)
        else:
            self._failing_since.setdefault(OutageKind.PROXY, self._now().monotonic)
        self.tick()

    def record_outcome(self, outcome: object) -> None:
        self._has_outcome = True
        if isinstance(outcome, Unreachable):
            self.record_failure()
        elif isinstance(outcome, Refusal) and is_transient(outcome):
            self.record_failure(outcome)
        else:
            self._mark_recovered(OutageKind.BOARD)
            self._has_answered = True

    def record_failure(self, why: Refusal | None = None) -> None:
        """Record that the board is unreachable or temporarily unavailable.

        :param why: the board's refusal, if it sent one.
        """
        self._failing_since.setdefault(OutageKind.BOARD, self._now().monotonic)
        self._refusal = why

    def tick(self) -> None:
        """Report an outage once it has lasted long enough. Call this periodically.

        While the board is down, this also sends it a request to find out whether it is back.
        """
        now = self._now().monotonic
        if not self._link.reader.streams:  # a proxy is not needed until a stream is followed
            self._failing_since[OutageKind.PROXY] = now
        if self.is_down() and self._connected_brokers and not self._is_probing:
            self._is_probing = True  # any request will do as a probe
            self._link.call(ShowSettings(ReadLevel.LINEARIZABLE, mine=True), self._on_probe_finished)
        if self._connected_brokers and not self._has_outcome:
            return  # the broker's first reply will say what is missing
        # An outage of the board takes precedence over a missing proxy.
        kind = next(filter(self.is_down, OutageKind), None)
        if (
            kind is not None
            and kind not in self._reported
            and now - self._failing_since[kind] >= REPORT_DELAY_SECONDS[kind]
        ):
            self._reported.add(kind)
            self._report(kind)
        elif kind in self._reported and not self._has_answered:
            # While a board is being started role by role, list the roles that are still missing.
            advice = self._current_advice()
            if advice and advice != self._advice:
                self._advice = advice
                self._notify_lines(advice)

    def _current_advice(self) -> str:
        refusal = self._refusal
        reason = (
            "" if refusal is None or refusal.reason is None else self._language.translate_refusal(refusal)
        )
        return f"{reason} {board_advice(self._link, self._language, refusal)}".strip()

    def _on_probe_finished(self, finished: FinishedCall) -> None:
        self._is_probing = False
        self.record_outcome(finished.outcome)

    def _mark_recovered(self, kind: OutageKind) -> None:
        if self._failing_since.pop(kind, None) is None:
            return
        if kind is OutageKind.BOARD and self.is_down(OutageKind.PROXY):
            # Restart the proxy's delay, so that it has time to reconnect too.
            self._failing_since[OutageKind.PROXY] = self._now().monotonic
        if kind not in self._reported:
            return
        self._reported.remove(kind)
        if kind is OutageKind.PROXY:
            self._notify(N_("New posts are arriving without delay again."))
        elif self._has_answered:  # a first connection needs no notice
            self._notify(N_("The connection is back."))

    def _report(self, kind: OutageKind) -> None:
        link, language, say = self._link, self._language, self._language.translate
        if kind is OutageKind.PROXY and link.settings.uses_web:
            sentences = [
                say(N_("New posts may arrive a few seconds late, because the event stream is down."))
            ]
        elif kind is OutageKind.PROXY:
            late = N_(
                "New posts may arrive a few seconds late, because no proxy answers at {proxies} (--proxy)."
            )
            sentences = [
                say(late, proxies=", ".join(link.settings.proxies)),
                proxy_advice(link, language),
            ]
        else:
            self._advice = self._current_advice()
            if self._refusal is not None:
                code = self._refusal.code
                why = say(_CAUSES[code]) if code in _CAUSES else language.translate_refusal(Refusal(code))
                sentences = [why, say(self._hint), self._advice]
            elif self._has_answered:
                sentences = [say(N_("The connection to the board was lost.")), say(self._hint), self._advice]
            else:
                sentences = [explain_no_answer(link, language)]
        self._notify_lines(" ".join(sentences).rstrip())

    def _notify_lines(self, text: str) -> None:
        for line in text.split("\n"):  # a notice would escape the line breaks
            self._notify("{why}", why=line)
