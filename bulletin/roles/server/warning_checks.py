"""The checks of ``doctor`` whose findings appear in the supervisor's terminal and on administrators' Home.

They are polled, so none may write to etcd or S3. Reports are left out, because one may concern the
administrator who would read the warning. Each code needs a sentence in ``supervisor/warnings.py``, and one
in the page's ``features/home/admin``.
"""

from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import attrs
from twisted.internet.defer import Deferred

from bulletin.core.board.settings import PAGE_URL, PAGE_URL_SOURCE
from bulletin.core.errors import N_
from bulletin.core.limits import SUCCESSOR_FREE_BYTES_MIN, UPLOAD_FREE_BYTES_MIN
from bulletin.core.operations import replies, request_codec
from bulletin.core.operations.mail import MailState, MailStatus, ShowMailStatus
from bulletin.core.operations.warnings import BoardWarning
from bulletin.core.server.dates import CLOCK_STABLE_SECONDS
from bulletin.core.server.replica import Replica
from bulletin.core.server.server import ServerCore
from bulletin.core.wire.reference import HEARTBEAT_TIMEOUT_SECONDS
from bulletin.monitoring.checks.backups import check_backups, read_record
from bulletin.monitoring.checks.dates import check_date, date_jump
from bulletin.monitoring.checks.disks import check_disk
from bulletin.monitoring.checks.mail import check_mail
from bulletin.monitoring.checks.verdicts import Finding
from bulletin.roles.server.probes import describe_doubtful_date

if TYPE_CHECKING:
    from bulletin.roles.server.etcd_admin import EtcdAdmin

ROLL_CALL_SECONDS: Final = 5.0

ABSENCES_MAX: Final = 6
"""A server that misses more roll calls in a row is lost. A timeout would expire while the machine sleeps."""

DISK_MARGIN_BYTES: Final = SUCCESSOR_FREE_BYTES_MIN - UPLOAD_FREE_BYTES_MIN
"""A warning ends only this far above its limit, because other programs make the free space fluctuate."""

Results = dict[str, list[Finding] | None]
"""The findings of each check. One that is None or absent lacks evidence, so its earlier findings stand."""


class WarningChecks:
    """The checks of one server.

    :param data: the server's directory.
    """

    def __init__(self, core: ServerCore, data: Path, etcd: EtcdAdmin | None = None) -> None:
        self._core, self._data, self._etcd = core, data, etcd
        self._known_to_etcd: set[str] = set()
        self._absences: dict[str, int] | None = None
        """How many roll calls in a row each absent server has missed, or None if this server cannot tell."""
        self._called_at = self._awake_since = core.now.monotonic
        self._low_disks: dict[str, Finding] = {}
        self._missed_backup_at: float | None = None
        """When the backup was due that has been reported as overdue. Another suspend doesn't excuse it."""

    def tick(self) -> None:
        """Look for absent servers, and share this machine's backup status. Call it every `ROLL_CALL_SECONDS`."""
        core, now = self._core, self._core.now.monotonic
        if now - self._called_at > CLOCK_STABLE_SECONDS:
            self._awake_since = now
        self._called_at = now
        self._call_roll()
        self._check_disks()  # A follower must know the low disks too, since it may become the leader.
        backups = self._check_backups(core.time.read(core.now)).values()
        core.reference.backup_problem = next((found[0].code for found in backups if found), "")

    def _call_roll(self) -> None:
        """Count the servers that neither this one nor the reference hears."""
        core, since = self._core, self._core.now.monotonic - HEARTBEAT_TIMEOUT_SECONDS
        replica, listed = core.replica, core.reference.listed if core.reference.listed_at > since else ()
        if replica is None or not (listed or replica.log.is_leader):  # Followers don't hear each other.
            self._absences = None
            return
        present = {core.member, *(each.member for each in listed if each.alive)}
        present.update(member for member, at in replica.peers.heard_at.items() if at > since)
        members = replica.membership.members
        # The membership drops a silent learner, and with etcd any silent server. The topology keeps them.
        absent = {name for names in core.layout.machines for name in names}
        if self._etcd is not None and not core.layout.machines:
            absent |= self._known_to_etcd
            # A healthy board doesn't poll etcd. But an absent server may have been removed on purpose.
            needs_recheck = any(count % ABSENCES_MAX == 0 for count in (self._absences or {}).values())
            if needs_recheck or any(each.name not in self._known_to_etcd for each in members):
                Deferred.fromCoroutine(self._fetch_known_servers(self._etcd))
        absent -= {each.name for each in members if each.id in present}
        absent |= {each.name for each in replica.membership.voters if each.id not in present}
        self._absences = {name: (self._absences or {}).get(name, 0) + 1 for name in sorted(absent)}

    async def _fetch_known_servers(self, etcd: EtcdAdmin) -> None:
        if (names := await etcd.known_servers()) is not None:
            self._known_to_etcd = {*names}

    def for_administrators(self) -> list[BoardWarning]:
        """Return the leader's findings without their texts, which may name paths and hosts."""
        core = self._core
        assert core.replica is not None, "requests run only while there is a board"
        servers_by_code: dict[str, list[str]] = {}
        for found in self._run(core.replica, core.mailer.status()).values():
            for finding in found or ():
                code = "disk_full" if finding.code == "disk_space" and core.disk.is_full else finding.code
                servers_by_code.setdefault(code, []).extend({finding.about} - {"board"})
        for peer in core.reference.listed:  # The backups may be made on any machine.
            if peer.alive and peer.backup_problem and peer.member != core.member:
                servers_by_code.setdefault(peer.backup_problem, [])
        return [BoardWarning(code, tuple(servers)) for code, servers in servers_by_code.items()]

    async def for_supervisor(self) -> dict[str, Any]:
        """Return the response body of ``GET /watch``, which is empty while the server has no data."""
        mail = await self._fetch_mail_status()
        if (replica := self._core.replica) is None:
            return {}
        results = self._run(replica, mail)
        return {
            "page_url": replica.board.settings.get(PAGE_URL) or "",
            "page_url_source": replica.board.settings.get(PAGE_URL_SOURCE),
            "checks": {
                name: [*map(attrs.asdict, found)] for name, found in results.items() if found is not None
            },
        }

    async def _fetch_mail_status(self) -> MailStatus | None:
        """Return the state of e-mail at the leader, or None if no leader answers."""
        core = self._core
        if core.replica is None or core.leader is None or core.is_stopped:
            return None
        own = core.mailer.status()
        if core.replica.log.is_leader or own.state is MailState.OFF:
            return own
        answered: Deferred[bytes] = Deferred()
        body = request_codec.write(ShowMailStatus(), clock=0, timestamp=core.now.wall, id=None)
        core.admin_request(body, answered.callback)
        result = replies.read(await answered).result
        return result if isinstance(result, MailStatus) else None

    def _run(self, replica: Replica, mail: MailStatus | None) -> Results:
        core, time = self._core, self._core.time.read(self._core.now)
        days_behind = core.clock_sync.days_behind
        doubtful = {"doubtful_date": describe_doubtful_date(replica.board.settings, time)}
        return {
            "servers": self._check_servers(),
            "disks": self._check_disks(),
            "date_jump": [date_jump(days_behind)] if days_behind else [],
            # A server that was off for months has an old record of the date until it has caught up.
            "date": [*check_date(doubtful)] if replica.is_caught_up else None,
            **({} if mail is None else self._check_mail(mail)),
            **self._check_backups(time),
        }

    def _check_servers(self) -> list[Finding] | None:
        template = N_(
            "{server} does not answer. Start it, or check its machine and the network. If it is permanently "
            "lost, this command says how to replace it: {command}"
        )
        if self._absences is None:
            return None
        lost = [name for name, count in self._absences.items() if count > ABSENCES_MAX]
        if self._absences and not lost:
            return None
        return [Finding("server_silent", name, template, command=("doctor",)) for name in lost]

    def _check_disks(self) -> list[Finding]:
        core = self._core
        disks = {each.name: (each.free, each.used) for each in core.reference.listed}
        disks[core.config.name] = core.disk.free, core.disk.used
        check = partial(check_disk, uses_bucket=bool(core.config.blob_location))
        before, self._low_disks = self._low_disks, {}
        for name, (free, used) in sorted(disks.items()):
            if free is None or used is None:
                continue
            if finding := next(check(name, free, used), None):
                self._low_disks[name] = finding
            elif name in before and any(check(name, free - DISK_MARGIN_BYTES, used)):
                self._low_disks[name] = before[name]
        return [*self._low_disks.values()]

    def _check_mail(self, status: MailStatus) -> Results:
        found = [*map(_about_board, check_mail(status))]
        if status.state is MailState.OFF:
            return {"mail_setup": [], "mail_delivery": [], "mail_schedule": []}
        if status.state is not MailState.ON:
            return {"mail_setup": found}
        if status.failure:
            return {"mail_setup": [], "mail_delivery": found}
        return {
            "mail_setup": [],
            "mail_delivery": [] if status.has_delivered else None,
            "mail_schedule": None if found and self._may_catch_up() else found,
        }

    def _check_backups(self, time: float) -> Results:
        record = read_record(self._data)
        failed = [*check_backups(attrs.evolve(record, due=None), time, _format_date)]
        overdue = [*check_backups(attrs.evolve(record, failed=None), time, _format_date)]
        if overdue and record.due != self._missed_backup_at and self._may_catch_up():
            return {"backup": failed}
        self._missed_backup_at = record.due if overdue else None
        return {"backup": failed, "backup_schedule": overdue}

    def _may_catch_up(self) -> bool:
        """Return whether the machine was just off or asleep, so that overdue work is about to be done."""
        core = self._core
        return core.now.monotonic - max(self._awake_since, core.time.jumped_at) < CLOCK_STABLE_SECONDS


def _about_board(finding: Finding) -> Finding:
    """Detach a finding from the current leader, so that an election doesn't make it a new one."""
    return attrs.evolve(finding, about="board", values={"server": finding.about, **finding.values})


def _format_date(time: float) -> str:
    return f"{datetime.fromtimestamp(time, UTC).astimezone():%F}"
