"""Causes each fault on each kind of board, and checks what ``doctor`` says before, during and after it.

::

    python -m twisted.trial tests.processes.doctor_table

The operator campaign does the same for boards on several machines, wrong dates and full disks.
"""

import json
import signal
import tempfile
from contextlib import contextmanager
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.etcd import EtcdCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until
from tests.support.fake_s3 import CREDENTIALS, FakeS3
from tests.support.optional import ETCD, require

TIMEOUT_SECONDS = 30.0


@contextmanager
def killed(*roles):
    for role in roles:
        role.kill()
    yield
    for role in roles:
        role.start()


@contextmanager
def frozen(role):
    role.signal(signal.SIGSTOP)
    yield
    role.signal(signal.SIGCONT)


@contextmanager
def an_hour_ahead(role):
    before = python, option, program, *arguments = role.command
    with killed(role):
        shift = "import time; time.time = lambda real=time.time: real() + 3600\n"
        role.command = [python, option, shift + program, *arguments]
    yield
    with killed(role):
        role.command = before


@contextmanager
def refusing(store):
    store.error = "AccessDenied"
    yield
    store.error = None


@contextmanager
def quota_used_up(case):
    file = case.board.folder / "notes.txt"
    file.write_bytes(bytes(1000))
    client = ("bulletin-client", "--broker", case.board.broker_endpoint, "--user", "ana")
    for words in (("create", "geral"), ("publish", "--file", file, "geral", "notes")):
        run(*client, *words).check_returncode()
    case.admin("limits", "--open-space", "1K").check_returncode()
    yield
    case.admin("limits", "--open-space", "1M").check_returncode()


FAULTS = (
    # what the deployment must have, the fault, and the finding
    ("raft", lambda it: killed(it.board.servers[2]), "server_silent"),
    ("raft", lambda it: frozen(it.board.servers[2]), "server_silent"),
    ("raft", lambda it: killed(*it.board.servers[1:]), "no_leader"),
    ("etcd", lambda it: killed(it.board.servers[2]), "servers_missing"),
    ("etcd", lambda it: killed(it.board.log_members[0]), "etcd"),
    ("etcd", lambda it: frozen(it.board.log_members[1]), "etcd"),
    ("s3", lambda it: refusing(it.store), "files_unavailable"),
    ("any", lambda it: killed(it.board.broker), "role_silent"),
    ("any", lambda it: killed(it.board.proxy), "role_silent"),
    ("any", lambda it: killed(it.board.reference), "role_silent"),
    ("any", lambda it: an_hour_ahead(it.board.servers[2]), "clock"),
    ("any", quota_used_up, "limit"),
)


class DoctorCase(SynchronousTestCase):
    def admin(self, *words):
        return run("bulletin-admin", "--data", self.board.data(self.board.servers[0]), *words)

    def expect(self, code):
        """Wait until ``doctor`` reports this problem, or for None, until all is well."""
        runs = []

        def is_reported():
            runs.append(done := self.admin(*["--json"] * bool(code), "doctor", "--expect-servers", "3"))
            if code is None:
                return done.returncode == 0 and done.stdout.startswith("All is well")
            return done.returncode == 1 and code in {
                json.loads(it)["code"] for it in done.stdout.splitlines()
            }

        until(is_reported, lambda: f"{code}: {runs[-1].stdout}{runs[-1].stderr}", TIMEOUT_SECONDS)

    def try_faults(self, *deployment, codes=None):
        """Start a board, and try the faults that apply to it. ``codes`` selects some of them."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-doctor-")))
        if "etcd" in deployment:
            require(ETCD)
        self.board = ProcessCluster(folder, log=EtcdCluster(folder) if "etcd" in deployment else None)
        self.addCleanup(self.board.destroy)
        if "s3" in deployment:
            self.store = FakeS3(self)
            for server in self.board.servers:
                server.environment |= {"BULLETIN_FILES": str(self.store.address), **CREDENTIALS}
        self.board.start()
        self.expect(None)
        for needs, fault, code in FAULTS:
            if needs in {"any", *deployment} and (codes is None or code in codes):
                with fault(self):
                    self.expect(code)
                self.expect(None)


class DeploymentTests(DoctorCase):
    def test_raft(self):
        self.try_faults("raft")

    def test_raft_and_s3(self):
        self.try_faults("raft", "s3")

    def test_etcd(self):
        self.try_faults("etcd")

    def test_etcd_and_s3(self):
        self.try_faults("etcd", "s3")
