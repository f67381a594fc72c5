"""Tells a person once that the board can't be reached, and once that it can again.

While a board restarts, its parts fail and come back one after the other, and requests fail for several reasons.  For its user that is one
event.  So a failure is told only after it has lasted for a moment, and is over only when the board has answered a request.
"""

from collections.abc import Callable
from enum import Enum
from typing import Final

from bulletin.client.connection import Link
from bulletin.core.client.caller import Finished, Unreachable
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire.requests import ReadLevel, ShowSettings
from bulletin.language import N_, Language


class Trouble(Enum):
    """What may fail."""

    BOARD = "board"
    """It doesn't answer, or can do nothing for the moment."""
    PROXY = "proxy"
    """No proxy is connected: new posts come late, from the history."""


PATIENCE: Final = {Trouble.BOARD: 2.0, Trouble.PROXY: 10.0}
"""Seconds that a failure lasts before it is told."""


def not_there(link: Link) -> str:
    """Why no broker has answered yet, and what to do: a sentence with a place for the ``brokers``."""
    if link.has_sent:  # a broker that waits for its servers says so only after some seconds
        return N_(
            "The board at {brokers} accepts connections but does not answer. Check that most of its servers are running, "
            "and that --broker is right."
        )
    if link.wrong_key:
        return N_(
            "The --board-key for {brokers} is missing or wrong. Ask the board's administrator for it: the command keys shows it."
        )
    return N_(
        "The board does not answer at {brokers}. Check that it is running (for other machines, with --open), and that "
        "this is its address (--broker). If the board is encrypted, add --board-key."
    )


def passes(refusal: Refusal) -> bool:
    """Whether the board can do nothing for the moment; too many wrong passwords are the user's matter."""
    return refusal.retry_after is not None and refusal.code is not Code.TOO_MANY_TRIES


class Connection:
    """The state of the connection to a board.

    :param link: to the board.
    :param now: this process's clocks.
    :param tell: shows a sentence, which has the given values.
    :param language: of the sentences.
    :param meanwhile: what happens while the board can't be reached, and when it is back.
    """

    def __init__(
        self,
        link: Link,
        now: Callable[[], Instant],
        tell: Callable[..., object],
        language: Language,
        meanwhile: str,
    ) -> None:
        self._link = link
        self._now = now
        self._tell = tell
        self._language = language
        self._meanwhile = meanwhile
        self._failing = dict.fromkeys(Trouble, now().monotonic)
        """Since when each part fails."""
        self._told: set[Trouble] = set()
        self._why: Refusal | None = None
        self._brokers: set[int] = set()
        """Those that are connected."""
        self._asking = False
        self._met = False
        """Whether the board has ever answered."""

    def fails(self, trouble: Trouble = Trouble.BOARD) -> bool:
        """Whether something can't be reached, told or not."""
        return trouble in self._failing

    def linked(self, broker: int | None, up: bool) -> None:
        """A broker, or with None the proxies, are connected, or no longer.

        A connected broker proves little: its servers may still be starting.  So the board works once it has answered.
        """
        if broker is not None:
            (self._brokers.add if up else self._brokers.discard)(broker)
            if not self._brokers:
                self.failed()
        elif up:
            self._works(Trouble.PROXY)
        else:
            self._failing.setdefault(Trouble.PROXY, self._now().monotonic)
        self.tick()

    def heard(self, outcome: object) -> None:
        if isinstance(outcome, Unreachable):
            self.failed()
        elif isinstance(outcome, Refusal) and passes(outcome):
            self.failed(outcome)
        else:
            self._works(Trouble.BOARD)
            self._met = True

    def failed(self, why: Refusal | None = None) -> None:
        """The board can't be reached, or can do nothing for the moment.

        :param why: what it said.
        """
        self._failing.setdefault(Trouble.BOARD, self._now().monotonic)
        self._why = why

    def tick(self) -> None:
        """Look whether there is something to tell; to be called every now and then."""
        now = self._now().monotonic
        if not self._link.reader.streams:  # nothing is followed yet, so no proxy is missing
            self._failing[Trouble.PROXY] = now
        if self.fails() and self._brokers and not self._asking:
            self._asking = True  # any answer says that the board works
            self._link.call(ShowSettings(ReadLevel.LINEARIZABLE, "", ""), self._answered)
        # While the board fails, a missing proxy is a part of that.
        trouble = next(filter(self.fails, Trouble), None)
        if (
            trouble is not None
            and trouble not in self._told
            and now - self._failing[trouble] >= PATIENCE[trouble]
        ):
            self._told.add(trouble)
            self._tell_failure(trouble)

    def _answered(self, finished: Finished) -> None:
        self._asking = False
        self.heard(finished.outcome)

    def _works(self, trouble: Trouble) -> None:
        if self._failing.pop(trouble, None) is None:
            return
        if trouble is Trouble.BOARD and self.fails(Trouble.PROXY):
            # It has as long to come back as if it had failed alone.
            self._failing[Trouble.PROXY] = self._now().monotonic
        if trouble not in self._told:
            return
        self._told.remove(trouble)
        if trouble is Trouble.PROXY:
            self._tell(N_("New posts arrive at once again."))
        elif self._met:  # the first answer is a welcome
            self._tell(N_("The connection is back."))

    def _tell_failure(self, trouble: Trouble) -> None:
        reach = self._link.reach
        if trouble is Trouble.PROXY:
            sentence = N_(
                "New posts may arrive a few seconds late, because no proxy answers at {proxies} (--proxy)."
            )
            self._tell(sentence, proxies=", ".join(reach.proxies))
        elif self._why is None and not self._met:
            self._tell(not_there(self._link), brokers=", ".join(reach.brokers))
        else:
            say = self._language.say
            lost = N_("The connection to the board is lost.")
            # The second sentence of a refusal says to try again, which happens by itself.
            why = (
                say(lost)
                if self._why is None
                else self._why.sentence(self._language.code).partition(". ")[0].rstrip(".") + "."
            )
            self._tell("{why} {meanwhile}", why=why, meanwhile=say(self._meanwhile))
