"""A real Alertmanager posts to a channel through the URL that ``bulletin webhook`` prints."""

import json
import subprocess
import tempfile
import urllib.error
import urllib.request
from datetime import UTC, datetime, timedelta
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until
from tests.support.optional import ALERTMANAGER, skip_reason

TIMEOUT_SECONDS = 60.0
CONFIGURATION = """
route: {{receiver: board, group_wait: 0s, group_interval: 1s, repeat_interval: 1h}}
receivers:
- name: board
  slack_configs:
  - {{api_url: '{address}', channel: '#elsewhere', send_resolved: true}}
"""


class AlertmanagerTests(SynchronousTestCase):
    timeout = 300
    skip = skip_reason(ALERTMANAGER)

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-alerts-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.board = ProcessCluster(self.folder, servers=1)
        self.addCleanup(self.board.destroy)
        self.page = WebRole(self.board)
        self.board.start()
        self.page.write("channel", channel="avisos")
        self.alertmanager_address = f"127.0.0.1:{self.board.base + 36}"

    def run_command(self, *words):
        result = run(*words)
        result.check_returncode()
        return result.stdout

    def start(self):
        data = str(self.board.data(self.board.servers[0]))
        self.run_command("bulletin-admin", "--data", data, "page", self.page.address)
        client = ["bulletin-client", "--broker", self.board.broker_endpoint, "--user", "ana"]
        address = self.run_command(*client, "webhook", "--name", "alertas", "avisos").strip()
        configuration = self.folder / "alertmanager.yml"
        configuration.write_text(CONFIGURATION.format(address=address))
        options = {
            "config.file": configuration,
            "storage.path": self.folder / "alerts",
            "web.listen-address": self.alertmanager_address,
            "cluster.listen-address": "",
        }
        log = (self.folder / "alertmanager.log").open("wb")
        self.addCleanup(log.close)
        words = [f"--{name}={value}" for name, value in options.items()]
        process = subprocess.Popen([ALERTMANAGER.path, *words], stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        until(lambda: self.send_alerts([]), "Alertmanager takes alerts", TIMEOUT_SECONDS)

    def send_alerts(self, alerts):
        """Send alerts as Prometheus would, and return whether Alertmanager accepted them."""
        headers = {"Content-Type": "application/json"}
        request = urllib.request.Request(
            f"http://{self.alertmanager_address}/api/v2/alerts", json.dumps(alerts).encode(), headers
        )
        try:
            with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS):
                return True
        except urllib.error.URLError:
            return False

    def posts(self):
        return self.page.write("history", channel="avisos")["messages"]

    def test_firing_and_resolved_alerts_are_each_posted_once(self):
        self.start()
        now = datetime.now(UTC)
        alert = {"labels": {"alertname": "DiscoCheio"}, "startsAt": (now - timedelta(minutes=1)).isoformat()}
        self.send_alerts([alert])
        until(self.posts, "the alert is posted", TIMEOUT_SECONDS)
        self.send_alerts([alert | {"endsAt": now.isoformat()}])
        until(lambda: len(self.posts()) > 1, "its end is posted", TIMEOUT_SECONDS)
        # If Alertmanager had not understood the reply, it would repeat the resolution in the next interval.
        self.send_alerts([alert | {"labels": {"alertname": "Outro"}}])
        until(lambda: "Outro" in self.posts()[-1]["message"], "another alert is posted", TIMEOUT_SECONDS)
        firing, resolved, _ = (post["message"] for post in self.posts())
        self.assertRegex(firing, "FIRING.*DiscoCheio")
        self.assertRegex(resolved, "RESOLVED.*DiscoCheio")
        self.assertEqual({post["user"] for post in self.posts()}, {"alertas"})
