"""Tests each finding of ``doctor`` on both sides of its threshold."""

from string import Formatter

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.access.reviewers import OVERDUE_DAYS
from bulletin.core.limits import MIB, UPLOAD_FREE_BYTES_MIN
from bulletin.core.operations.mail import MailState, MailStatus
from bulletin.core.server.admission.disk_space import ROOM_FOR_POSTS_BYTES
from bulletin.core.server.blobs.room import SUCCESSOR_FREE_BYTES_MIN
from bulletin.monitoring.checks.attachments import check_attachments, check_bucket
from bulletin.monitoring.checks.backups import GRACE_SECONDS, BackupStatus, check_backups
from bulletin.monitoring.checks.dates import check_date, date_jump
from bulletin.monitoring.checks.disks import check_disk
from bulletin.monitoring.checks.etcd import check_etcd
from bulletin.monitoring.checks.limits import check_limits
from bulletin.monitoring.checks.mail import EXPLANATIONS, check_mail
from bulletin.monitoring.checks.moderation import check_reports
from bulletin.monitoring.checks.verdicts import Unchecked


class CheckTests(SynchronousTestCase):
    def assert_finds(self, verdicts, *expected):
        """Compare each finding's code, subject, values and command, and check that they fill its template."""
        found = []
        for each in verdicts:
            fields = {name for _, name, _, _ in Formatter().parse(each.template) if name} - {"server"}
            if isinstance(each, Unchecked):
                found.append(("unchecked", each.about, each.is_transient))
                continue
            self.assertEqual(fields, {*each.values, *["command"] * bool(each.command)} - {"server"})
            found.append((each.code, each.about, each.values, *each.command))
        self.assertEqual(found, [*expected])

    def test_disk(self):
        uploads, posts = UPLOAD_FREE_BYTES_MIN // MIB, ROOM_FOR_POSTS_BYTES // MIB
        for free, used, uses_bucket, is_ready, values in (
            (900, 900, False, True, None),
            (900, 901, True, False, {"used": 901}),
            (uploads, 1, False, True, None),
            (uploads - 1, 1, False, True, {"needed": SUCCESSOR_FREE_BYTES_MIN // MIB}),
            (posts, 1, True, True, None),
            (posts - 1, 1, True, True, {}),
            (posts - 1, 1, False, False, None),
        ):
            found = check_disk(
                "a", free * MIB + 1, used * MIB + 1, uses_bucket=uses_bucket, is_ready=is_ready
            )
            self.assert_finds(
                found, *[] if values is None else [("disk_space", "a", {"free": free, **values})]
            )
        self.assert_finds(check_disk("a", UPLOAD_FREE_BYTES_MIN, 0, uses_bucket=False))
        self.assert_finds(check_disk("a", ROOM_FOR_POSTS_BYTES, 0, uses_bucket=True))

    def test_backups(self):
        status, due = BackupStatus(due=100, failed=7), 100 + GRACE_SECONDS
        self.assert_finds(check_backups(BackupStatus(succeeded=1), 10**9))
        self.assert_finds(check_backups(status, due, round), ("backup_failed", "board", {"time": 7}))
        overdue = "backup_overdue", "board", {"time": 100}, "backup", "--unschedule"
        self.assert_finds(check_backups(status, due + 1, round), overdue)

    def test_attachments(self):
        def risk(*copies, count):
            files = [{"stream": "a b", "seq": max(2, seq), "copies": n} for seq, n in enumerate(copies, 1)]
            return {"examples_at_risk": files, "files_at_risk": count}

        self.assert_finds(check_attachments({}, [("a", None), ("b", 0)]))
        self.assert_finds(
            check_attachments(risk(0, 0, 0, count=3), [("a", 3), ("b", 4)]),
            ("files_lost", "board", {"posts": "a b 2, a b 3"}),
            ("files_missing", "b", {"server": "b", "number": 4}),
        )
        self.assert_finds(
            check_attachments(risk(*[1] * 6, count=9), []),
            ("files_at_risk", "board", {"number": 9, "posts": "a b 2, a b 3, a b 4, a b 5"}),
        )
        photo = {"examples_at_risk": [{"stream": "ana", "seq": 0, "copies": 0}], "files_at_risk": 1}
        self.assert_finds(check_attachments(photo, []), ("files_lost", "board", {"posts": "ana photo.jpg"}))

    def test_bucket(self):
        self.assert_finds(check_attachments({"files_locations": {"a": "s3://x", "b": "s3://x"}}, []))
        self.assert_finds(
            check_attachments({"files_locations": {"b": "s3://x", "a": ""}, "foreign_claim": "url"}, []),
            ("files_locations", "board", {"places": "a (files/), b (s3://x)"}),
            ("files_claimed", "board", {"claim": "url"}),
        )
        self.assert_finds(check_bucket("a", None))
        self.assert_finds(
            check_bucket("a", {"reason": "403", "hint": "keys"}),
            ("files_unavailable", "a", {"reason": "403", "problem": "keys"}),
        )

    def test_dates(self):
        self.assert_finds(check_date({}))
        (finding,) = check_date({"doubtful_date": {"now": 2_000_000_000, "recorded": 1_700_000_000}})
        self.assertEqual([date[:9] for date in finding.values.values()], ["2033-05-1", "2023-11-1"])
        self.assert_finds(
            [finding, date_jump(3)],
            ("date_unconfirmed", "board", finding.values, "confirm-date", "YYYY-MM-DD"),
            ("date_jump", "board", {"days": 3}),
        )

    def test_etcd(self):
        self.assert_finds(check_etcd({}), ("unchecked", "board", False))
        self.assert_finds(check_etcd({"limits": {}}))
        self.assert_finds(check_etcd({"etcd": {"a": None}}), ("unchecked", "a", False))
        space = {"a": (80 * MIB - 1, 100 * MIB), "b": (80 * MIB, 100 * MIB), "c": (MIB, -1), "d": (MIB, 0)}
        self.assert_finds(
            check_etcd({"etcd": dict.fromkeys(space), "etcd_space": space}),
            ("etcd_space", "b", {"size": 80, "quota": 100}),
        )
        self.assert_finds(
            check_etcd({"etcd": {"a": "database space exceeded", "b": "refused."}}),
            ("etcd_full", "etcd", {}),
            ("etcd", "b", {"reason": "refused."}),
        )
        (finding,) = check_etcd({"etcd": {"a": "authentication failed."}})
        self.assertRegex(finding.values["reason"], r"^authentication failed\. \w.*--log$")

    def test_limits(self):
        self.assert_finds(check_limits({}))
        self.assert_finds(check_limits({"limits": {"shared_quota": (5, 0), "newer": (9, 9)}}))
        for name, threshold, command in (
            ("users", 90, ()),
            ("channels", 70, ("limits", "--board-channels", "200")),
            ("account_channels", 70, ("limits", "--account-channels", "200")),
        ):
            self.assert_finds(check_limits({"limits": {name: (threshold - 1, 100)}}))
            self.assert_finds(
                check_limits({"limits": {name: (threshold, 100)}}),
                ("limit", name, {"used": threshold, "limit": 100}, *command),
            )
        (exceeded,) = check_limits({"limits": {"files": (150, 100)}})
        self.assertEqual(exceeded.command, ("limits", "--board-files", "300"))

    def test_mail(self):
        def check(state, **fields):
            return check_mail(
                MailStatus(state=state, server="a", smtp="host", failure_detail="why", **fields)
            )

        self.assert_finds(check(MailState.ON))
        self.assert_finds(check(MailState.HELD), ("mail_held", "board", {}, "mail", "on"))
        self.assert_finds(check(MailState.NO_SERVER), ("mail_failing", "a", {}, "mail", "off"))
        self.assert_finds(check(MailState.NO_PAGE), ("mail_failing", "board", {}, "page", "ADDRESS"))
        overrun = "mail_overrun", "board", {}, "mail", "on", "--times", "TIMES"
        self.assert_finds(check(MailState.ON, is_overrun=True), overrun)
        for failure in EXPLANATIONS:
            self.assert_finds(check(MailState.OFF, failure=failure))
            failing = "mail_failing", "a", {"smtp": "host", "detail": "why"}
            self.assert_finds(check(MailState.ON, failure=failure), failing)

    def test_reports(self):
        self.assert_finds(check_reports({}))
        self.assert_finds(
            check_reports({"reports": {"unreviewable": 1, "overdue": {"b": 3, "": 2, "a": 4}}}),
            ("reports_unreviewable", "board", {"number": 1}, "users", "NAME", "admin"),
            ("reports_overdue", "administrators", {"number": 2, "days": OVERDUE_DAYS}),
            ("reports_overdue", "moderators", {"number": 7, "days": OVERDUE_DAYS, "channels": "a, b"}),
        )
        self.assertEqual(len([*check_reports({"reports": {"overdue": {"a": 1}}})]), 1)
