"""Causes real faults on a board, and checks that a real Prometheus fires the alerts, and later resolves them.

::

    python -m twisted.trial tests.deployment.alert_faults

Each test takes a few minutes. The rules are the shipped ones, with shorter ``for`` clauses and ranges;
``test_alerts`` covers those.
"""

import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from base64 import b64encode
from hashlib import sha256
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import urlopen

from twisted.trial.unittest import SynchronousTestCase

from tests.deployment.docker_engine import documented_commands
from tests.equipment.torture.cluster import free_base_port
from tests.equipment.torture.etcd import EtcdCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until
from tests.support.fake_s3 import FakeS3
from tests.support.optional import ETCD, PROMTOOL, require

ALERTS = Path(__file__).parents[2] / "deploy/prometheus/alerts.yml"
TIMEOUT_SECONDS = 240.0
"""A finding may wait for a scan or a claim renewal, and then for the next run of the checks."""

QUOTA_BYTES = 16 * 2**20

LOAD_ALERTS = {"ReactorHeld", "DiskSlow"}
"""These depend on the machine that runs the test."""


def fetch(address, path, body=None):
    """Return the status and the body of a response. The status is 0 if there is none."""
    try:
        with urlopen(f"http://{address}{path}", body and json.dumps(body).encode(), 30) as response:
            return response.status, response.read().decode()
    except HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


class AlertCase(SynchronousTestCase):
    def setUp(self):
        require(PROMTOOL)
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-alerts-")))
        self.data, self.base = self.folder / "board", free_base_port()
        self.web, self.metrics, self.prometheus = (f"127.0.0.1:{self.base + each}" for each in (4, 10, 11))

    def spawn(self, name, *command):
        with (self.folder / f"{name}.log").open("ab") as log:
            process = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        return process

    def start(self, *options):
        program = Path(sys.executable).with_name("bulletin")
        ports = f"--base-port={self.base}", f"--metrics={self.metrics}"
        self.board = self.spawn("board", program, "start", "--data", self.data, *ports, *options)
        until(lambda: fetch(self.metrics, "/readyz")[0] == 200, (self.folder / "board.log").read_text)
        rules = re.sub(r"for: \w+", "for: 5s", ALERTS.read_text())
        (self.folder / "alerts.yml").write_text(re.sub(r"\[\d+m]", "[20s]", rules))
        documented = documented_commands("operating/monitoring.md", "scrape_configs")
        config, count = re.subn("targets: .*", f"targets: ['{self.metrics}']", documented)
        self.assertEqual(count, 1)
        (self.folder / "prometheus.yml").write_text(
            config + "global: {scrape_interval: 4s, evaluation_interval: 2s}\n"
        )
        paths = "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb"
        program = Path(PROMTOOL.path).with_name("prometheus")
        self.spawn("prometheus", program, *paths, f"--web.listen-address={self.prometheus}")
        until(
            lambda: "server3" in fetch(self.prometheus, "/api/v1/query?query=bulletin_ready")[1],
            "a scrape",
            every=1,
        )
        self.expect()

    def start_etcd(self, members):
        require(ETCD)
        etcd = EtcdCluster(self.folder / "etcd", members=members)
        for member in etcd.members:
            member.command.append(f"--quota-backend-bytes={QUOTA_BYTES}")
            member.start()
            self.addCleanup(member.kill)
        return etcd

    def restart(self):
        self.board.terminate()
        self.board.wait()
        self.expect("RoleDown", tolerated={"ClientsRefused"})
        self.board = self.spawn("board", *self.board.args)

    def admin(self, *words):
        return run("bulletin-admin", "--data", self.data, *words)

    def client(self, *words):
        run("bulletin-client", f"--broker=127.0.0.1:{self.base}", "--user=ana", *words).check_returncode()

    def attach(self, contents):
        """Post a file, and return the paths of the servers' copies."""
        file, name = self.folder / "notes.txt", sha256(contents).hexdigest()
        file.write_bytes(contents)
        self.client("publish", "--file", file, "geral", "notes")
        copies = [self.data / f"server{each}/files" / name[:2] / name for each in (1, 2, 3)]
        until(lambda: all(map(Path.exists, copies)), "three copies")
        return copies

    def expect(self, *names, tolerated=frozenset(), meanwhile=lambda: None):
        """Wait until these alerts fire, and no other fires or is pending."""
        began_at, seen = time.monotonic(), []

        def is_met():
            meanwhile()
            alerts = json.loads(fetch(self.prometheus, "/api/v1/alerts")[1])["data"]["alerts"]
            seen[:] = [
                (each["labels"]["alertname"].removeprefix("Bulletin"), each["state"]) for each in alerts
            ]
            relevant = sorted(each for each in seen if each[0] not in LOAD_ALERTS | tolerated)
            return relevant == [(name, "firing") for name in sorted(names)]

        until(is_met, lambda: f"{names}, but Prometheus has {seen}", TIMEOUT_SECONDS, every=1)
        print(f"after {time.monotonic() - began_at:.0f} s: {seen or 'no alert'}", flush=True)

    def assert_doctor_agrees(self):
        exported = re.findall(r'bulletin_problem{.*code="(\w+)"', fetch(self.metrics, "/metrics")[1])
        findings = map(json.loads, self.admin("--json", "doctor").stdout.splitlines())
        self.assertEqual(set(exported), {each["code"] for each in findings})


class FaultTests(AlertCase):
    def test_backup_attachments_and_limit(self):
        self.start()
        self.client("create", "geral")
        lost, (missing, *_) = self.attach(b"a" * 500), self.attach(b"b" * 500)
        # The server's next drafts fail with ENOSPC, so it can't repair its copy.
        drafts = [self.data / f"server1/files/{number}.new" for number in range(1000)]
        for draft in drafts:
            draft.symlink_to("/dev/full")
        for copy in (*lost, missing):
            copy.unlink()
        self.admin("limits", "--open-space", "1K").check_returncode()
        failed = self.admin("backup", "--scheduled", "--to", self.folder / "notes.txt/backups")
        self.assertNotEqual(failed.returncode, 0)
        self.expect("BackupFailed", "AttachmentsLost", "AttachmentsMissing", "LimitNear")
        self.assert_doctor_agrees()

        for draft in drafts:
            draft.unlink(missing_ok=True)
        lost[1].write_bytes(b"a" * 500)
        self.admin("limits", "--open-space", "1M").check_returncode()
        self.admin("backup", "--scheduled", "--to", self.folder / "backups").check_returncode()
        self.expect()

    def test_s3_and_etcd_member(self):
        etcd, store = self.start_etcd(3), FakeS3(self)
        self.start("--log", etcd.address, "--files", str(store.address))
        store.error = "AccessDenied"
        etcd.members[2].kill()
        self.expect("S3Unavailable", "EtcdMemberDown")
        self.assert_doctor_agrees()
        store.error = None
        etcd.members[2].start()
        self.expect()

    def test_foreign_claim_to_the_bucket(self):
        store = FakeS3(self)
        self.start("--files", str(store.address))
        (claim,) = until(lambda: [key for key in list(store.objects) if key.endswith("/claim")], "the claim")
        store.objects[claim] = b"another copy's token"
        self.expect("S3Misconfigured")
        self.assert_doctor_agrees()

    def test_full_etcd_fires_even_after_a_restart(self):
        etcd = self.start_etcd(1)
        self.start("--log", etcd.address)
        address = etcd.members[0].client

        def grow():
            junk = {"key": b64encode(b"junk").decode(), "value": b64encode(bytes(200_000)).decode()}
            status, _ = fetch(address, "/v3/kv/put", junk)
            return status, int(json.loads(fetch(address, "/v3/maintenance/status", {"": ""})[1])["dbSize"])

        until(lambda: grow()[1] > 0.81 * QUOTA_BYTES, "a nearly full etcd", every=0.2)
        self.expect("EtcdNearlyFull")
        self.assert_doctor_agrees()
        until(lambda: grow()[0] != 200, "a full etcd")
        symptoms = {"ClientsRefused", "RoleNotReady", "NoLeader"}
        self.expect("EtcdFull", tolerated=symptoms)
        self.restart()
        # A restarted reference sets no clock until a leader has reported the members.
        self.expect("EtcdFull", tolerated=symptoms | {"ClockUncertain"})

    def test_frozen_broker_and_restart(self):
        self.start()
        broker = int(re.search(r"broker +(\d+)", (self.folder / "board.log").read_text())[1])
        os.kill(broker, signal.SIGSTOP)
        self.expect("RoleDown", "WebErrors", "WebSlow", meanwhile=lambda: fetch(self.web, "/api/channels"))
        os.kill(broker, signal.SIGKILL)
        self.expect()
        self.restart()
        self.expect()
