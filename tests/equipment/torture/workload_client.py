"""The base class of the workload's clients, which record each call, its reply and its duration."""

import threading
from abc import ABC, abstractmethod
from random import Random
from time import monotonic
from typing import Any

import attrs

from tests.equipment.torture.raw_client import RawClient, Reply
from tests.equipment.torture.recording import UNANSWERED, Failure, Recording


@attrs.frozen
class CallResult:
    """The result of one call.

    :param what: a label for reports.
    :param invoked: the monotonic time of the first attempt.
    :param returned: when the reply arrived or the client gave up.
    :param reply: the reply, or None after a timeout.
    """

    what: str
    invoked: float
    returned: float
    reply: Reply | None

    @property
    def answer(self) -> Reply | None:
        """The reply if it reports success, and otherwise None."""
        return self.reply if self.reply is not None and self.reply["status"] != "erro" else None


class WorkloadClient(threading.Thread, ABC):
    """A client thread that makes calls in a loop, and records any exception that ends it."""

    def __init__(self, record: Recording, caller: RawClient, name: str) -> None:
        super().__init__(name=name, daemon=True)
        self.record, self.caller = record, caller
        self.rng = Random(name)

    def run(self) -> None:
        try:
            while not self.record.stop.is_set():
                self.step()
            self.caller.close()
        except BaseException as error:
            self.record.crashes.append(f"{self.name}: {error!r}")
            raise

    @abstractmethod
    def step(self) -> None:
        """Make one call, and then pause."""

    def call(self, what: str, operation: str, fields: dict[str, Any], timeout: float) -> CallResult:
        """Make a call, and record it if the reply was late.

        :param what: a label for reports.
        :param timeout: the seconds to wait for a reply.
        """
        invoked = monotonic()
        reply = self.caller.call(operation, fields, timeout)
        result = CallResult(what, invoked, monotonic(), reply)
        code = UNANSWERED if reply is None else reply.get("erro") or reply["status"]
        repeats = self.caller.resend_after is not None
        self.record.record_if_late(what, result.invoked, result.returned, code, repeats=repeats)
        return result

    def record_failure(self, result: CallResult) -> Failure:
        """Record a failed call and return the record."""
        reply = result.reply
        failure = Failure(
            result.what,
            result.invoked,
            result.returned,
            UNANSWERED if reply is None else reply["erro"],
            definite=reply is not None and reply["definitivo"],
        )
        self.record.failures.append(failure)
        return failure
