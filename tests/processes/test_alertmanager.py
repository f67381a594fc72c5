"""Alertmanager itself reports to a channel, by the address that `bulletin webhook` prints."""

import json
import shutil
import subprocess
import tempfile
import urllib.error
import urllib.request
from datetime import UTC, datetime, timedelta
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.torture.cluster import Board
from bulletin.torture.forked import run
from bulletin.torture.waiting import until
from tests.browser.people import Page

ALERTMANAGER = shutil.which("prometheus-alertmanager") or shutil.which("alertmanager")
PATIENCE = 60.0
CONFIGURATION = """
route: {{receiver: board, group_wait: 0s, group_interval: 1s, repeat_interval: 1h}}
receivers:
- name: board
  slack_configs:
  - {{api_url: '{address}', channel: '#elsewhere', send_resolved: true}}
"""


class AlertmanagerTests(SynchronousTestCase):
    timeout = 300
    if ALERTMANAGER is None:
        skip = "Debian's package prometheus-alertmanager is not installed"

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-alerts-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.board = Board(self.folder, servers=1)
        self.addCleanup(self.board.destroy)
        self.page = Page(self.board)
        self.board.start()
        self.page.write("channel", channel="avisos")
        self.at = f"127.0.0.1:{self.board.base + 36}"

    def run_command(self, *words):
        done = run(*words)
        done.check_returncode()
        return done.stdout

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
            "web.listen-address": self.at,
            "cluster.listen-address": "",
        }
        log = (self.folder / "alertmanager.log").open("wb")
        self.addCleanup(log.close)
        words = [f"--{name}={value}" for name, value in options.items()]
        process = subprocess.Popen([ALERTMANAGER, *words], stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        until(lambda: self.tell([]), "Alertmanager takes alerts", PATIENCE)

    def tell(self, alerts):
        """What Prometheus sends."""
        headers = {"Content-Type": "application/json"}
        request = urllib.request.Request(
            f"http://{self.at}/api/v2/alerts", json.dumps(alerts).encode(), headers
        )
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE):
                return True
        except urllib.error.URLError:
            return False

    def posts(self):
        return self.page.write("history", channel="avisos")["messages"]

    def test_an_alert_and_its_end(self):
        self.start()
        now = datetime.now(UTC)
        alert = {"labels": {"alertname": "DiscoCheio"}, "startsAt": (now - timedelta(minutes=1)).isoformat()}
        self.tell([alert])
        until(self.posts, "the alert is posted", PATIENCE)
        self.tell([alert | {"endsAt": now.isoformat()}])
        until(lambda: len(self.posts()) > 1, "its end is posted", PATIENCE)
        # It would report the end again after the next interval if it had not understood the answer.
        self.tell([alert | {"labels": {"alertname": "Outro"}}])
        until(lambda: "Outro" in self.posts()[-1]["message"], "another alert is posted", PATIENCE)
        begun, ended, _ = (post["message"] for post in self.posts())
        self.assertRegex(begun, "FIRING.*DiscoCheio")
        self.assertRegex(ended, "RESOLVED.*DiscoCheio")
        self.assertEqual({post["user"] for post in self.posts()}, {"alertas"})
