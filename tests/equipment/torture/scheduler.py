"""A client that schedules posts for the next seconds, and the check that each appears once or is stopped."""

import secrets
from collections import Counter
from collections.abc import Sequence
from time import monotonic
from typing import Any, Final

import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.client.streams import Stream
from tests.equipment.torture.raw_client import RawClient, Reply
from tests.equipment.torture.reader import UnreadableError, read_all_posts
from tests.equipment.torture.recording import Recording
from tests.equipment.torture.workload_client import CallResult, WorkloadClient

USER: Final = "agendadora"
CHANNEL: Final = "agenda"

DELAY_SECONDS_MAX: Final = 4.0
LATE_SECONDS: Final = 3600.0
"""After a jump of the clocks, a post that is later than this waits for ten minutes, and is then stopped."""

ARCHIVINGS_MAX: Final = 5
"""The channel is archived this often, so that some posts are stopped. Each counts towards the user's limit."""

_EXPECTED_REASONS: Final = frozenset({"hora_passada", "arquivado", "agendadas_demais"})


@attrs.frozen
class Fates:
    """What has become of the scheduled posts.

    :param sent: the texts in the channel.
    :param waiting: the user's list.
    :param notes: the number of notes that the user got.
    """

    sent: Sequence[str]
    waiting: Sequence[Reply]
    notes: int


class Scheduler(WorkloadClient):
    """Schedules a few posts a second, by the board's time.

    :param login: the reply to the login of `USER`, who owns `CHANNEL`.
    """

    def __init__(self, record: Recording, caller: RawClient, login: Reply, timeout: float) -> None:
        super().__init__(record, caller, USER)
        self.credentials: Final = {"user": USER, "ficha": login["ficha"]}
        self._timeout: Final = timeout
        self._offset: float = login["timestamp"] - monotonic()
        self._archivings = 0
        self._may_be_archived = False
        self.accepted: Final[dict[str, bool | None]] = {}
        """Whether the board has accepted each text, or None if that is unknown."""

    def step(self) -> None:
        if self._may_be_archived or (self._archivings < ARCHIVINGS_MAX and self.rng.random() < 0.03):
            value = None if self._may_be_archived else True
            result = self._ask("set", ajuste="arquivado", valor=value)
            self._may_be_archived = bool(value) or result.answer is None
            self._archivings += bool(value)
            self.record.stop.wait(0.5)
            return
        text, at = secrets.token_hex(8), monotonic() + self._offset + self.rng.uniform(0.1, DELAY_SECONDS_MAX)
        reply = self._ask("schedule", message=text, at=at).reply
        is_unknown = reply is None or not reply.get("definitivo", True)
        self.accepted[text] = None if reply is None or is_unknown else "erro" not in reply
        self.record.stop.wait(self.rng.expovariate(5.0))

    def _ask(self, operation: str, **fields: Any) -> CallResult:
        result = self.call(
            operation, operation, self.credentials | {"canal": CHANNEL} | fields, self._timeout
        )
        if result.answer is not None:
            self._offset = result.answer["timestamp"] - monotonic()
        elif result.reply is None or result.reply.get("motivo") not in _EXPECTED_REASONS:
            self.record_failure(result)
        return result

    def is_settled(self, caller: RawClient) -> bool:
        """Return whether no post is about to be sent."""
        later = caller.call("later", self.credentials, self._timeout)
        if later is None or "erro" in later:
            return False
        delays = (post["at"] - later["timestamp"] for post in later["scheduled"] if not post.get("stopped"))
        return not any(-LATE_SECONDS <= delay < LATE_SECONDS / 2 for delay in delays)

    def read_fates(self, caller: RawClient) -> Fates:
        later, inbox = (caller.call(name, self.credentials, self._timeout) for name in ("later", "history"))
        if later is None or inbox is None or "erro" in later | inbox:
            raise UnreadableError(f"the scheduled posts could not be read: {later}, {inbox}")
        sent = read_all_posts(caller, Stream(StreamKind.CHANNEL, CHANNEL), self._timeout)
        notes = inbox["messages"][-1]["seq"] if inbox["messages"] else 0
        return Fates([post["message"] for post in sent], later["scheduled"], notes)


def check_fates(accepted: dict[str, bool | None], fates: Fates) -> list[str]:
    """Report the posts that were lost or repeated, and those that were stopped without a note."""
    found = Counter([*fates.sent, *(post["message"] for post in fates.waiting)])
    allowed = {True: (1,), False: (0,), None: (0, 1)}
    violations = [
        f"the scheduled post {text} was sent or listed {found[text]} times (accepted: {accepted.get(text, False)})"
        for text in sorted({*accepted, *found})
        if found[text] not in allowed[accepted.get(text, False)]
    ]
    if not fates.notes and any(post.get("stopped") for post in fates.waiting):
        violations.append("a scheduled post was stopped, but its author was not told")
    return violations
