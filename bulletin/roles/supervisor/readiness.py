"""Tells the user of roles that stay unready and of new leaders, but not of the hiccup after a suspend."""

from collections.abc import Callable, Sequence
from math import inf
from typing import Final

from bulletin.roles.supervisor.child import Child

UNREADY_WARNING_SECONDS: Final = 15.0
"""The user is warned when a role has been unready for this long, which is longer than an election takes."""

CHECK_GAP_SECONDS_MAX: Final = 5.0
"""Health checks are never further apart, even if they time out, unless the machine was suspended."""


class ReadinessPrinter:
    """Prints what has changed from one round of health checks to the next."""

    def __init__(self, warn: Callable[[str], None], report: Callable[[str], None]) -> None:
        self._warn, self._report = warn, report
        self._checked_at, self._woke_at = inf, -inf
        self._leader: str | None = None
        self._claiming: set[str] = set()

    def update(self, children: Sequence[Child], now: float, *, is_starting: bool) -> None:
        elapsed, self._checked_at = max(0.0, now - self._checked_at), now
        if elapsed > CHECK_GAP_SECONDS_MAX:
            elapsed, self._woke_at = CHECK_GAP_SECONDS_MAX, now
        # The other roles may be waiting for one that loads.
        is_loading = any(each.process is not None and now < each.loading_deadline for each in children)
        self._report_roles(children, 0.0 if is_loading else elapsed)
        # Right after an election, two servers may claim to be the leader. The newer claim counts.
        claiming = {each.role.name for each in children if each.health.is_leader}
        leading = [*(claiming - self._claiming or claiming)]
        unready = {each.role.name for each in children if not each.health.ready}
        self._claiming = claiming | (self._claiming & unready)  # A paused leader resumes with its old claim.
        if len(leading) == 1 and leading[0] != self._leader:
            self._leader = leading[0]
            if not is_starting and now - self._woke_at > UNREADY_WARNING_SECONDS:
                self._report(f"{self._leader} is the leader now.")

    def _report_roles(self, children: Sequence[Child], elapsed: float) -> None:
        unready: dict[str, list[str]] = {}
        servers = [each.health.ready for each in children if each.role.name.startswith("server")]
        # The servers name the cause. These roles would only add wrong advice, such as to start the servers.
        waiting = ("broker", "web") if servers and not any(servers) else ()
        for child in children:
            if child.health.ready:
                if child.reported_down:
                    self._report(f"{child.role.name} is ready again (pid {child.process.pid}).")
                child.reported_down, child.unready_seconds = False, 0.0
            elif child.process is not None and child.role.name not in waiting:
                if child.unready_seconds < UNREADY_WARNING_SECONDS <= child.unready_seconds + elapsed:
                    unready.setdefault(child.health.reason, []).append(str(child))
                    child.reported_down = True
                child.unready_seconds += elapsed
        for reason, names in unready.items():
            self._warn(f"{', '.join(names)} {'are' if names[1:] else 'is'} not ready: {reason}")
