"""The supervisor's part of the laboratory: it polls the probes, operates the faults and answers the web role."""

import json
import os
import signal
import time
from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import partial
from secrets import token_bytes, token_urlsafe
from typing import Any, Final, Protocol

from twisted.internet.defer import Deferred, DeferredLock, TimeoutError as DeferredTimeoutError, gatherResults
from twisted.internet.error import ConnectError, ConnectionClosed
from twisted.internet.task import LoopingCall
from twisted.logger import Logger

from bulletin.core.limits import MIB
from bulletin.monitoring.health import Health
from bulletin.monitoring.http_client import send_request
from bulletin.monitoring.site import make_monitoring_site
from bulletin.roles.laboratory.descriptions import ELECTIONS, GROUPS, POSTS, Describer, Event
from bulletin.roles.laboratory.probe import BrokerProbe, ProxyProbe, ReferenceProbe, Session, WebProbe
from bulletin.roles.laboratory.routes import LaboratoryRoutes
from bulletin.roles.laboratory.server_probe import Fault, ServerProbe
from bulletin.roles.laboratory.timeline import GROUP_EVENTS, Timeline
from bulletin.roles.reference import Reference
from bulletin.roles.server.service import ServerRole
from bulletin.roles.web.service import Web
from bulletin.runtime.process import Process
from bulletin.runtime.service import Role

HOST: Final = "127.0.0.1"

POLL_SECONDS: Final = 0.25
POLL_TIMEOUT_SECONDS: Final = 2.0

UPDATE_EVENTS: Final = 400
"""A page gets at most this many new events of each group at a time, which bounds its traffic under load."""

_PROBES: Final = {"broker": BrokerProbe, "proxy": ProxyProbe, "web": WebProbe}
_OUTAGES: Final = frozenset({Fault.KILLED, Fault.PAUSED, Fault.CUT})

_log = Logger()


class Child(Protocol):
    """A role that the supervisor runs."""

    process: Any
    """The role's `multiprocessing.Process`, or None while it is not running."""
    http_port: int

    @property
    def role(self) -> Any:
        """The role's specification, which has its ``name``."""


class Laboratory:
    """Collects the roles' events, and keeps track of the servers' faults.

    :param children: returns the roles that the supervisor runs now.
    """

    def __init__(self, children: Callable[[], Sequence[Child]]) -> None:
        origin = time.time() - time.monotonic()
        self.session = Session(
            token_urlsafe(16), Describer(token_bytes(16)), lambda: origin + time.monotonic()
        )
        self._children = children
        self._run = origin
        self._timeline = Timeline(self.session.describer)
        self._faults: defaultdict[str, set[Fault]] = defaultdict(set)
        self._postponed_starts: dict[str, Callable[[], object]] = {}
        self._reports: dict[str, dict[str, Any]] = {}
        self._reporters: dict[str, Any] = {}
        """The process that sent each report. A restarted server no longer has the role that it reported."""
        self._round: Event | None = None
        self._due_entries: dict[str, int] = {}
        """For each server that is back from an outage, the log index that it has to catch up to."""
        self._broker_process: Any = None
        self._lock = DeferredLock()
        """Keeps polls and signals in order."""

    # Called by the supervisor

    def start(self, reactor: Any) -> None:
        """Start to listen and to poll. Call this before the first role is forked."""
        self._reactor = reactor
        site = make_monitoring_site(partial(Health, ready=True), tuple, reactor, self._answer)
        self._listener = reactor.listenTCP(0, site, interface=HOST)
        self._port = self._listener.getHost().port
        self._loop = LoopingCall(self._in_order, self._poll)
        self._loop.clock = reactor
        self._loop.start(POLL_SECONDS, now=False)

    def stop(self) -> None:
        """Stop, and continue the paused servers, which could not shut down otherwise."""
        self._loop.stop()
        self._listener.stopListening()
        for name, faults in self._faults.items():
            if Fault.PAUSED in faults:
                self._signal(name, signal.SIGCONT)

    def keeps_down(self, name: str, start: Callable[[], object]) -> bool:
        """Return whether a role that has exited must stay down. If so, its button will call ``start``."""
        self._faults[name].discard(Fault.PAUSED)
        if Fault.KILLED in self._faults[name]:
            self._postponed_starts[name] = start
        return name in self._postponed_starts

    def instrument(self, name: str, process: Process) -> None:
        """Give a role its probe. This runs in the role's process, before the role starts."""
        role = next(service for service in process if isinstance(service, Role))
        if isinstance(role, ServerRole):
            role.probe = ServerProbe(name, self.session, role, frozenset(self._faults[name]))
        elif isinstance(role, Reference):
            role.probe = ReferenceProbe(name, self.session, lambda: role.latest_round)
        elif name in _PROBES:
            role.probe = _PROBES[name](name, self.session)
        if isinstance(role, Web):
            role.laboratory_routes = LaboratoryRoutes(role, self.session, (HOST, self._port)).routes

    # Polling

    def _in_order(self, function: Callable[..., Any], *arguments: object) -> Deferred[Any]:
        failed = partial(_log.failure, "Internal error in the laboratory; please report it")
        return self._lock.run(function, *arguments).addErrback(failed)

    def _servers(self) -> dict[str, Child]:
        return {child.role.name: child for child in self._children() if child.role.name.startswith("server")}

    async def _poll(self) -> None:
        """Fetch all new events. The broker's come first: the later answers tell whose and how public they are."""
        polled_at, names = self.session.now(), (*_PROBES, "reference")
        children = {child.role.name: child for child in self._children() if child.role.name in names}
        broker = children.pop("broker")
        if broker.process is not self._broker_process:
            self._broker_process = broker.process
            self._timeline.forget_connections()
        events = (await self._ask(broker)).get("events", [])
        children |= self._servers()
        processes = {name: child.process for name, child in children.items()}
        answers = await gatherResults([Deferred.fromCoroutine(self._ask(each)) for each in children.values()])
        reports = {name: answer for name, answer in zip(children, answers, strict=True) if answer.get("log")}
        self._reports |= reports
        self._reporters |= {name: processes[name] for name in reports}
        self._round = next((answer["round"] for answer in answers if "round" in answer), None)
        newest = max(reports.values(), key=lambda report: report["log"]["commit"], default=None)
        is_current = newest is not None and newest["log"]["commit"] >= self._commit()
        self._timeline.set_public_channels(newest["channels"] if newest and is_current else ())
        events += [event for answer in answers for event in answer.pop("events", ())]
        self._timeline.add(events, polled_at)
        for name, due in [*self._due_entries.items()]:
            if name in reports and reports[name]["log"]["commit"] >= due:
                self._note(name, {"kind": "caughtUp", "entry": reports[name]["log"]["commit"]})
                del self._due_entries[name]

    def _commit(self) -> int:
        """Return the highest commit index that any server has reported."""
        return max((report["log"]["commit"] for report in self._reports.values()), default=0)

    def _has_reported(self, child: Child) -> bool:
        return child.process is not None and child.process is self._reporters.get(child.role.name)

    async def _ask(self, child: Child) -> dict[str, Any]:
        """Send a role its faults, and return its answer. A role that is down, starting or paused has none."""
        faults = self._faults[child.role.name]
        if child.process is None or faults & {Fault.KILLED, Fault.PAUSED}:
            return {}
        body = json.dumps({"secret": self.session.secret, "faults": [*faults]}).encode()
        try:
            response = await send_request(
                self._reactor,
                (HOST, child.http_port),
                "POST /laboratory",
                POLL_TIMEOUT_SECONDS,
                body=body,
                bytes_max=16 * MIB,
            )
        except ConnectError, ConnectionClosed, DeferredTimeoutError:
            return {}
        return json.loads(response.body) if response.status == 200 else {}

    def _note(self, server: str, event: Event) -> None:
        place = {"process": server, "time": self.session.now(), "type": "local", "group": ELECTIONS}
        skew = self._reports[server]["clock"]["skew"] if server in self._reports else None
        self._timeline.append(event | place | {"skew": skew or None})

    # The web role's requests

    def _answer(self, body: bytes) -> bytes | None:
        fields = self.session.authorize(body)
        if fields is None:
            return None
        if "change" in fields:
            return b"{}" if self._change(**fields["change"]) else None
        after = fields["after"]
        groups = [group for group in GROUPS if group in (POSTS, ELECTIONS, *fields["groups"])]
        events, skipped = self._timeline.since(after, groups, UPDATE_EVENTS if after else GROUP_EVENTS)
        servers = [
            {"name": name, "faults": sorted(self._faults[name]), "running": self._has_reported(child)}
            | {field: self._reports.get(name, {}).get(field) for field in ("log", "clock")}
            for name, child in self._servers().items()
        ]
        state = {
            "run": self._run,
            "time": self.session.now(),
            "last": self._timeline.count,
            "skipped": skipped,
            "controls": fields["controls"],
            "servers": servers,
            "round": self._round,
            "clients": self._timeline.verdicts(),
        }
        return json.dumps(state).encode()[:-1] + b', "events": ' + events + b"}"

    # Faults

    def _change(self, server: str | None, fault: str | None, on: str | None) -> bool:
        """Switch a fault on or off, or all faults off if none is named. Return whether the request is valid."""
        if (server, fault, on) == (None, None, "false"):
            changes = [(name, each) for name in self._servers() for each in Fault]
        elif server in self._servers() and fault in tuple(Fault) and on in {"true", "false"}:
            changes = [(server, Fault(fault))]
        else:
            return False
        for name, each in changes:
            self._in_order(self._switch, name, each, on == "true")
        return True

    async def _switch(self, name: str, fault: Fault, on: bool) -> None:
        faults = self._faults[name]
        if on == (fault in faults) or (fault is Fault.PAUSED and Fault.KILLED in faults):
            return
        if on and fault in {Fault.KILLED, Fault.PAUSED}:
            await self._poll()  # fetch the server's last events while it can still answer
        faults ^= {fault}
        self._note(name, {"kind": "fault", "fault": fault, "on": on})
        is_behind = name in self._reports and self._reports[name]["log"]["commit"] < self._commit()
        if fault in _OUTAGES and not faults & _OUTAGES and is_behind:
            self._due_entries[name] = self._commit()
        if fault is Fault.PAUSED:
            self._signal(name, signal.SIGSTOP if on else signal.SIGCONT)
        elif fault is Fault.KILLED and on:
            self._signal(name, signal.SIGKILL)
        elif fault is Fault.KILLED and name in self._postponed_starts:
            self._postponed_starts.pop(name)()
        else:
            await self._poll()

    def _signal(self, name: str, number: int) -> None:
        child = self._servers().get(name)
        if child is not None and child.process is not None and child.process.is_alive():
            os.kill(child.process.pid, number)
