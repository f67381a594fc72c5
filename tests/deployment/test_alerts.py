"""Tests which Prometheus alerts fire when a machine is lost or a role is unhealthy, using ``promtool``."""

import json
import subprocess
import tempfile
from pathlib import Path

from ruamel.yaml import YAML
from twisted.trial.unittest import SynchronousTestCase

from tests.support.optional import PROMTOOL

ALERTS = Path(__file__).parents[2] / "deploy/prometheus/alerts.yml"

FIRST, SECOND, THIRD = "10.0.0.1", "10.0.0.2", "10.0.0.3"
ROLES = [(FIRST, port) for port in (9101, 9102, 9103, 9104, 9111)] + [(SECOND, 9111), (THIRD, 9111)]


class AlertTests(SynchronousTestCase):
    """Three machines as in docs/operating/systemd.md. A fault starts after 5 minutes; alerts are checked after 35."""

    def setUp(self):
        self.series = {}
        for host, port in ROLES:
            self.set_series("up", host, port, 1)
            self.set_series("bulletin_ready", host, port, 1)
        for host in (FIRST, SECOND, THIRD):
            self.set_series("bulletin_clock_bound_seconds", host, 9111, 0.01)
            self.set_series("bulletin_log_leader_known", host, 9111, 1)

    def set_series(self, name, host, port, before, after=None, **labels):
        """Define a series by its values before and after the fault; ``_`` stands for a missing sample."""
        labels = {"job": "bulletin", "instance": f"{host}:{port}"} | labels
        series = f"{name}{{{','.join(f'{label}={json.dumps(value)}' for label, value in labels.items())}}}"
        self.series[series] = f"{before}x4 {before if after is None else after}x40"

    def lose_machine(self, lost):
        """Mark all roles of a machine as down."""
        for host, port in ROLES:
            if host == lost:
                self.set_series("up", host, port, 1, 0)
                self.set_series("bulletin_ready", host, port, 1, "_")
        self.set_series("bulletin_clock_bound_seconds", lost, 9111, 0.01, "_")
        self.set_series("bulletin_log_leader_known", lost, 9111, 1, "_")

    def assert_firing(self, **fires):
        """Assert that exactly these alerts fire, once for each set of labels."""
        (group,) = YAML(typ="safe").load(ALERTS.read_text())["groups"]
        rules = {rule["alert"]: rule["annotations"] for rule in group["rules"]}
        expected = [
            {
                "eval_time": "35m",
                "alertname": name,
                "exp_alerts": [{"exp_labels": labels} for labels in fires.get(name, [])],
            }
            for name in rules
        ]
        for rule in group["rules"]:
            rule["annotations"] = {}  # the wording is not under test
        test = {
            "rule_files": ["rules.yml"],
            "evaluation_interval": "1m",
            "tests": [
                {
                    "interval": "1m",
                    "input_series": [
                        {"series": name, "values": values} for name, values in self.series.items()
                    ],
                    "alert_rule_test": expected,
                }
            ],
        }
        with tempfile.TemporaryDirectory() as folder:
            (Path(folder) / "rules.yml").write_text(json.dumps({"groups": [group]}))
            (Path(folder) / "test.yml").write_text(json.dumps(test))
            result = subprocess.run(
                [PROMTOOL.path, "test", "rules", "test.yml"],
                cwd=folder,
                capture_output=True,
                text=True,
                check=False,
            )
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_healthy_board_fires_no_alert(self):
        self.assert_firing()

    def test_losing_a_server_machine_fires_only_the_role_down_alert(self):
        self.lose_machine(THIRD)
        self.set_series("bulletin_log_follower_silent_seconds", SECOND, 9111, 0, 600, follower="three")
        self.set_series("bulletin_log_follower_silent_seconds", SECOND, 9111, 0, follower="one")
        self.assert_firing(BulletinRoleDown=[{"machine": THIRD}])

    def test_losing_the_broker_machine_fires_one_alert(self):
        """The other servers lose the broker and the reference too, which must not fire further alerts."""
        self.lose_machine(FIRST)
        for host in (SECOND, THIRD):
            self.set_series("bulletin_ready", host, 9111, 1, 0)
            self.set_series("bulletin_clock_bound_seconds", host, 9111, 0.01, 0.9)
        self.set_series("bulletin_log_follower_silent_seconds", SECOND, 9111, 0, 600, follower="one")
        self.assert_firing(BulletinRoleDown=[{"machine": FIRST}])

    def test_unreachable_follower_fires_the_cut_off_alert(self):
        self.set_series("bulletin_log_follower_silent_seconds", SECOND, 9111, 0, 600, follower="three")
        self.assert_firing(BulletinFollowerCutOff=[{"follower": "three"}])

    def test_unready_role_fires_the_not_ready_alert(self):
        self.set_series("bulletin_ready", SECOND, 9111, 1, 0)
        self.assert_firing(BulletinRoleNotReady=[{"job": "bulletin", "instance": f"{SECOND}:9111"}])

    def test_losing_two_machines_also_fires_the_no_leader_alert(self):
        for lost in (SECOND, THIRD):
            self.lose_machine(lost)
        self.set_series("bulletin_log_leader_known", FIRST, 9111, 1, 0)
        self.assert_firing(BulletinRoleDown=[{"machine": SECOND}, {"machine": THIRD}], BulletinNoLeader=[{}])

    def test_dead_role_of_a_running_supervisor_fires_only_the_role_down_alert(self):
        self.set_series("up", FIRST, 9110, 1)
        for process in ("broker", "proxy"):
            self.set_series("bulletin_process_up", FIRST, 9110, 1, 0, process=process)
        self.set_series("bulletin_ready", FIRST, 9110, 1, 0, process="web")
        self.assert_firing(BulletinRoleDown=[{"machine": FIRST}])

    def test_finding_of_several_servers_fires_once(self):
        findings = {
            "BulletinAttachmentsLost": [{"code": "files_lost", "about": "board"}],
            "BulletinAttachmentsMissing": [{"code": "files_missing", "about": "two"}],
            "BulletinS3Misconfigured": [{"code": "files_claimed", "about": "board"}],
            "BulletinEtcdMemberDown": [{"code": "etcd", "about": "a:2379"}],
            "BulletinEtcdNearlyFull": [{"code": "etcd_space", "about": "b:2379"}],
            "BulletinEtcdFull": [{"code": "etcd_full", "about": "etcd"}],
            "BulletinMailFailing": [{"code": "mail_held", "about": "board"}],
            "BulletinLimitNear": [{"code": "limit", "about": "channels"}],
            "BulletinDiskLow": [{"code": "disk_space", "about": "one"}],
            "BulletinDateJump": [{"code": "date_jump", "about": "board"}],
            "BulletinDateUnconfirmed": [{"code": "date_unconfirmed", "about": "board"}],
            "BulletinReportsNeglected": [{"code": "reports_overdue", "about": "moderators"}],
        }
        for server in ("one", "two"):
            own = (
                [{"code": "files_unavailable", "about": server}],
                [{"code": "backup_failed", "about": "board"}],
            )
            for (labels,) in (*findings.values(), *own):
                self.set_series("bulletin_problem", FIRST, 9110, "_", 1, process=server, **labels)
        backup = {"code": "backup_failed", "machine": FIRST}
        self.assert_firing(**findings, BulletinS3Unavailable=[{}], BulletinBackupFailed=[backup])

    def test_brief_finding_fires_nothing_but_stopped_checks_do(self):
        self.series['bulletin_problem{code="etcd",about="a:2379"}'] = "_x33 1x2"
        self.series['bulletin_problem{code="files_missing",about="two"}'] = "_x25 1x10"
        self.set_series("bulletin_checks_age_seconds", FIRST, 9111, 60)
        self.set_series("bulletin_checks_age_seconds", SECOND, 9111, 60, "60+60")
        self.assert_firing(BulletinChecksStale=[{"job": "bulletin", "instance": f"{SECOND}:9111"}])

    def test_sso_failures_fire_unless_a_visitors_code_can_cause_them(self):
        for host, step, cause in (
            (FIRST, "exchange", "client_rejected"),
            (SECOND, "discovery", "unavailable"),
            (THIRD, "exchange", "expired"),
            (THIRD, "exchange", "invalid_token"),
            (THIRD, "exchange", "unavailable"),
        ):
            self.set_series("bulletin_web_sso_failures_total", host, 9104, 0, "0+1", step=step, cause=cause)
        # One failure, long ago.
        self.set_series(
            "bulletin_web_sso_failures_total", THIRD, 9104, 0, 1, step="discovery", cause="algorithm"
        )
        self.assert_firing(
            BulletinSsoFails=[
                {"instance": f"{FIRST}:9104", "cause": "client_rejected"},
                {"instance": f"{SECOND}:9104", "cause": "unavailable"},
            ]
        )

    def test_worker_that_keeps_failing_fires(self):
        self.set_series("bulletin_web_worker_failing", FIRST, 9104, 0, 1, worker="previews")
        self.set_series("bulletin_web_worker_failing", SECOND, 9104, 0, worker="previews")
        failing = {"job": "bulletin", "instance": f"{FIRST}:9104", "worker": "previews"}
        self.assert_firing(BulletinWebWorkerFails=[failing])

    def test_only_the_failing_and_slow_web_role_fires(self):
        for host, good, bad in ((FIRST, 90, 10), (SECOND, 99, 1), (THIRD, 0, 0)):
            for name, labels, rate in (
                ("responses_total", {"status": "200"}, good),
                ("responses_total", {"status": "504"}, bad),
                ("response_seconds_bucket", {"le": "1.0"}, good),
                ("response_seconds_bucket", {"le": "5.0"}, good + bad),
                ("response_seconds_bucket", {"le": "+Inf"}, good + bad),
            ):
                self.set_series(f"bulletin_web_{name}", host, 9104, 0, f"0+{rate}", route="api", **labels)
        first = [{"instance": f"{FIRST}:9104"}]
        self.assert_firing(BulletinWebErrors=first, BulletinWebSlow=first)
