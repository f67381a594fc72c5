"""Switches a learner's process over to a voter of its data pool that has lost its own process.

Whoever scales a pool down doesn't know which processes run the voters. Moving the votes instead would need
the quorum that may just have been stopped.
"""

from typing import Final

from twisted.application.service import Service
from twisted.internet.defer import Deferred, maybeDeferred
from twisted.internet.task import LoopingCall
from twisted.internet.threads import deferToThread
from twisted.logger import Logger

from bulletin.core.log.membership import Membership
from bulletin.core.server.server import INTERNAL_ERROR
from bulletin.core.store.errors import StoreError
from bulletin.roles.server.control import ControlService
from bulletin.roles.server.service import ServerRole
from bulletin.runtime import shutdown
from bulletin.runtime.process import Process
from bulletin.runtime.service import StartError
from bulletin.storage.data_pool import PoolSlot, Vacancies

CHECK_INTERVAL_SECONDS: Final = 1.0

GRACE_SECONDS: Final = 30.0
"""How long a voter's directory stays reserved for a process that is being restarted or upgraded."""

OUTAGE_GRACE_SECONDS: Final = 10.0
"""The grace period while the board has no leader."""

_log = Logger()


class VoterTakeover(Service):
    """Watches the pool while this process runs no voter, and replaces the process's server."""

    def __init__(self, process: Process, server: ServerRole, control: ControlService) -> None:
        self._process = process
        self._server = server
        self._control = control
        self._membership: Membership | None = None
        self._vacancies = Vacancies(server.options["data"].parent)
        self._timer = LoopingCall(lambda: Deferred.fromCoroutine(self._check()))
        self._finished: Deferred[LoopingCall] | None = None

    def startService(self) -> None:
        super().startService()
        self._timer.clock = self._server.reactor
        self._finished = self._timer.start(CHECK_INTERVAL_SECONDS, now=False)

    def stopService(self) -> Deferred[LoopingCall] | None:
        """Stop watching, and wait for a takeover in progress to close the learner."""
        super().stopService()
        if self._timer.running:
            self._timer.stop()
        return self._finished

    async def _check(self) -> None:
        try:
            if (slot := await self._acquire_voter()) is not None:
                await self._switch_to(slot)
        except StartError as error:
            shutdown.fail(self._server.reactor, str(error))
        except Exception:  # noqa: BLE001 - logged; stop, since the process may have no server now
            self._server.log_exception()
            shutdown.fail(self._server.reactor, INTERNAL_ERROR)

    async def _acquire_voter(self) -> PoolSlot | None:
        server, core = self._server, self._server.core
        if core is not None and core.replica is not None:  # there is none while a snapshot is installed
            self._membership = core.replica.membership
        if core is None or (self._membership is not None and self._membership.is_voter(core.member)):
            return None
        grace = OUTAGE_GRACE_SECONDS if core.leader is None else GRACE_SECONDS
        try:
            return await deferToThread(
                self._vacancies.acquire_voter, server.now().monotonic, grace, self._membership
            )
        except (StoreError, OSError) as error:
            server.rate_limited_log.warn("pool", "Cannot check the data pool: {error}", error=error)
            return None

    async def _switch_to(self, slot: PoolSlot) -> None:
        options = self._server.options
        if self.running:
            message = "The voter {voter} has no process. This one stops {learner}, and takes over."
            _log.warn(message, voter=slot.name, learner=options["name"])
            await maybeDeferred(self._server.disownServiceParent)
        if self.running:
            await maybeDeferred(self._control.disownServiceParent)
        if not self.running:  # a signal arrived meanwhile
            slot.release()
            return
        self._server.free_state()
        options.use_slot(slot)
        self._server = ServerRole(options)
        self._process.replace_service(self._server)
        self._control = ControlService(self._server, slot.directory)
        self._control.setServiceParent(self._process)
