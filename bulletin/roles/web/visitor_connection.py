"""The connection that carries the requests of all the web role's visitors."""

from collections.abc import Callable
from time import process_time
from typing import Final

from twisted.internet.defer import Deferred

from bulletin.client.connection import BoardConnection, ConnectionSettings
from bulletin.client.request_window import RequestWindow
from bulletin.core.client.caller import FinishedCall
from bulletin.core.group_commit import GroupCommit
from bulletin.core.operations.files import Download
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.runtime.service import Role

READS_MIN: Final = 2
READS_FIRST: Final = 16
READS_MAX: Final = 32
READ_WAIT_SECONDS: Final = 2.5

DOWNLOAD_WAIT_SECONDS: Final = 45.0
"""Browsers don't retry a picture, so it waits for almost as long as an idle connection stays open."""

ONE_MACHINE_DOWNLOADS_MAX: Final = 16
"""The limit of concurrent reads of attachments, on a board with one machine.

There, each read asks for `DOWNLOAD_PIECES_MAX` pieces, even under load. Their sum must stay well below a
server's `LOADING_BLOBS_MAX`, because a refused read soon fails, whereas a read in this queue can wait.
"""


class VisitorConnection(BoardConnection):
    """Has a window for each kind of read, so that large or slow ones hold up neither writes nor other reads."""

    def __init__(self, role: Role, settings: ConnectionSettings) -> None:
        super().__init__(role, settings)
        self._read_windows: Final[dict[tuple[type[Query], ReadLevel], RequestWindow]] = {}
        self._unsent: list[tuple[int, bytes]] = []
        self._writes: Final[set[object]] = set()
        self._group_commit: Final = GroupCommit[Deferred[None]](self._writes, self._later, self._send_group)

    def close(self) -> None:
        self._group_commit.stop_timer()
        super().close()

    async def _call(
        self, request: Write | Query, id_: str | None, token: str | None, **options: bool
    ) -> FinishedCall:
        if not isinstance(request, Write):
            return await super()._call(request, id_, token, **options)
        turn: Deferred[None] = Deferred()
        self._writes.add(turn)
        try:
            sender, now = token or request.user, self._role.now().monotonic
            delay = request.commit_delay()
            released = self._group_commit.submit(turn, turn, sender, delay, now)
            for each in released:
                each.callback(None)
            await turn
            # Asking for the leader saves the hop through a follower. But the leader never holds such a write
            # back for a group commit. So a small write that is sent alone doesn't ask for the leader, and can
            # then share a commit with the writes of other clients.
            is_for_leader = not delay or released != [turn]
            return await super()._call(request, id_, token, is_for_leader=is_for_leader, **options)
        finally:
            self._writes.remove(turn)

    def _later(self, seconds: float, function: Callable[[], None]) -> Callable[[], object]:
        timer = self._role.reactor.callLater(seconds, self._role.transport.turn, function)
        return lambda: timer.active() and timer.cancel()

    def _send_group(self) -> None:
        for turn in self._group_commit.release(self._role.now().monotonic):
            turn.callback(None)

    def _send(self, broker: int, body: bytes) -> None:
        # Requests that arrive together share the broker's and the servers' turns, and one read barrier.
        if not self._unsent:
            self._role.transport.soon(self._flush)
        self._unsent.append((broker, body))

    def _flush(self) -> None:
        unsent, self._unsent = self._unsent, []
        for broker, body in unsent:
            super()._send(broker, body)

    def _window_for(self, request: Write | Query) -> RequestWindow | None:
        if not isinstance(request, Query):
            return super()._window_for(request)
        kind = type(request), request.level  # local reads work without a quorum
        if kind not in self._read_windows:
            is_download = isinstance(request, Download)
            wait = DOWNLOAD_WAIT_SECONDS if is_download else READ_WAIT_SECONDS
            most = ONE_MACHINE_DOWNLOADS_MAX if is_download and self.has_one_machine else READS_MAX
            # Only this process's own backlog narrows the window. Servers shed load themselves, or may just be distant.
            self._read_windows[kind] = RequestWindow(
                process_time, wait, READS_MIN, min(READS_FIRST, most), most, least_clients=READS_MIN
            )
        return self._read_windows[kind]
