"""What Prometheus makes of the alerts when a machine is lost, or a role is ill; its own ``promtool`` plays it."""

import json
import shutil
import subprocess
import tempfile
from pathlib import Path

from ruamel.yaml import YAML
from twisted.trial.unittest import SkipTest, SynchronousTestCase

ALERTS = Path(__file__).parents[2] / "deploy/prometheus/alerts.yml"
PROMTOOL = shutil.which("promtool")

FIRST, SECOND, THIRD = "10.0.0.1", "10.0.0.2", "10.0.0.3"
ROLES = [(FIRST, port) for port in (9101, 9102, 9103, 9104, 9111)] + [(SECOND, 9111), (THIRD, 9111)]


class AlertTests(SynchronousTestCase):
    """Three machines as in docs/operating/systemd.md.  Something happens after five minutes, and is looked at half an hour later."""

    def setUp(self):
        if PROMTOOL is None:
            raise SkipTest("promtool is not installed (Debian: prometheus)")
        self.series = {}
        for host, port in ROLES:
            self.sample("up", host, port, 1)
            self.sample("bulletin_ready", host, port, 1)
        for host in (FIRST, SECOND, THIRD):
            self.sample("bulletin_clock_bound_seconds", host, 9111, 0.01)
            self.sample("bulletin_log_leader_known", host, 9111, 1)

    def sample(self, name, host, port, before, after=None, **labels):
        """A series with one value before, and another one after; ``_`` stands for none."""
        labels = {"job": "bulletin", "instance": f"{host}:{port}"} | labels
        series = f"{name}{{{','.join(f'{label}={json.dumps(value)}' for label, value in labels.items())}}}"
        self.series[series] = f"{before}x4 {before if after is None else after}x40"

    def lose(self, lost):
        """All roles of a machine are gone."""
        for host, port in ROLES:
            if host == lost:
                self.sample("up", host, port, 1, 0)
                self.sample("bulletin_ready", host, port, 1, "_")
        self.sample("bulletin_clock_bound_seconds", lost, 9111, 0.01, "_")
        self.sample("bulletin_log_leader_known", lost, 9111, 1, "_")

    def check(self, **fires):
        """Exactly these alerts fire, each once for each set of labels."""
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
            rule["annotations"] = {}  # sentences are not what is tested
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
            done = subprocess.run(
                [PROMTOOL, "test", "rules", "test.yml"],
                cwd=folder,
                capture_output=True,
                text=True,
                check=False,
            )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_all_is_well(self):
        self.check()

    def test_a_lost_server_is_one_alert(self):
        self.lose(THIRD)
        self.sample("bulletin_log_follower_silent_seconds", SECOND, 9111, 0, 600, follower="three")
        self.sample("bulletin_log_follower_silent_seconds", SECOND, 9111, 0, follower="one")
        self.check(BulletinRoleDown=[{"machine": THIRD}])

    def test_the_loss_of_the_first_machine_is_one_alert(self):
        """The others miss its broker and its reference."""
        self.lose(FIRST)
        for host in (SECOND, THIRD):
            self.sample("bulletin_ready", host, 9111, 1, 0)
            self.sample("bulletin_clock_bound_seconds", host, 9111, 0.01, 0.9)
        self.sample("bulletin_log_follower_silent_seconds", SECOND, 9111, 0, 600, follower="one")
        self.check(BulletinRoleDown=[{"machine": FIRST}])

    def test_a_server_that_others_do_not_reach(self):
        self.sample("bulletin_log_follower_silent_seconds", SECOND, 9111, 0, 600, follower="three")
        self.check(BulletinFollowerCutOff=[{"follower": "three"}])

    def test_a_role_that_is_ill(self):
        self.sample("bulletin_ready", SECOND, 9111, 1, 0)
        self.check(BulletinRoleNotReady=[{"job": "bulletin", "instance": f"{SECOND}:9111"}])

    def test_a_second_loss(self):
        """It stops the board."""
        for lost in (SECOND, THIRD):
            self.lose(lost)
        self.sample("bulletin_log_leader_known", FIRST, 9111, 1, 0)
        self.check(BulletinRoleDown=[{"machine": SECOND}, {"machine": THIRD}], BulletinNoLeader=[{}])
