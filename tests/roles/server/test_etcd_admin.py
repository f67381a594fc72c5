"""Tests of the administrative requests against a real etcd, and of the search for leftover prefixes."""

from base64 import b64encode
from pathlib import Path
from types import SimpleNamespace

from twisted.internet import reactor
from twisted.internet.defer import Deferred, gatherResults
from twisted.internet.task import Clock, deferLater
from twisted.trial.unittest import TestCase

from bulletin.core.etcd.keys import TXN_PATH, EtcdKeys, LogStart
from bulletin.core.etcd.requests import RequestFailed
from bulletin.core.log.membership import BootstrapDocument, Member
from bulletin.roles.server import etcd_admin
from bulletin.roles.server.etcd_admin import EtcdAdmin
from bulletin.roles.server.leftovers import CLAIM_AGE_MAX_SECONDS, PrefixState, find_leftovers
from bulletin.roles.server.options import LOG
from bulletin.storage.blobs.s3_bucket import Bucket
from bulletin.storage.offline.provenance import successor_id
from tests.equipment.torture.etcd import EtcdCluster
from tests.support.fake_etcd import MemoryEtcd
from tests.support.fake_s3 import FakeS3
from tests.support.optional import ETCD, skip_reason

MEMBER = Member(bytes(16), "server1", "", 1)
OLD, STRANGER = b"o" * 16, b"s" * 16
OWN, SIBLING = successor_id(OLD), successor_id(OLD)


class DistantEtcdTests(TestCase):
    def reserve(self, latencies):
        clock = Clock()
        etcd = MemoryEtcd(clock.seconds)

        def connect(*_):
            def send(request):
                clock.callLater(
                    latencies[request.member_number],
                    lambda: client.answered(request, etcd.ask(request.path, request.body)),
                )

            client = SimpleNamespace(send=send, close=lambda: None)
            return client

        self.patch(etcd_admin, "EtcdClient", connect)
        reserved = Deferred.fromCoroutine(EtcdAdmin(clock, LOG.parse("etcd://a,b,c,d,e")).reserve_number(3))
        clock.pump([0.5] * 8)
        return reserved

    def test_slow_members_answer_while_others_hang(self):
        self.assertEqual(self.successResultOf(self.reserve([99, 99, 2, 2, 2])), {"number": 4})

    def test_probe_reports_each_member(self):
        known = {"kvs": [{"value": b64encode("Servidor Ç".encode()).decode()}]}

        def connect(*_):
            def send(request):
                client.answered(request, "down" if request.member_number else known)

            async def fetch_metrics(member):
                return (
                    {}
                    if member
                    else {"etcd_mvcc_db_total_size_in_bytes": 5.0, "etcd_server_quota_backend_bytes": 9.0}
                )

            client = SimpleNamespace(send=send, close=lambda: None, fetch_metrics=fetch_metrics)
            return client

        self.patch(etcd_admin, "EtcdClient", connect)
        admin = EtcdAdmin(Clock(), LOG.parse("etcd://a:1,b:1"))
        self.assertEqual(
            self.successResultOf(admin.probe()),
            {
                "known_servers": ["Servidor Ç"],
                "etcd": {"a:1": None, "b:1": "down"},
                "etcd_space": {"a:1": [5, 9], "b:1": None},
            },
        )

    def test_request_fails_in_time_if_all_members_hang(self):
        self.failureResultOf(self.reserve([99] * 5), RequestFailed)


class EtcdAdminTests(TestCase):
    skip = skip_reason(ETCD)

    def setUp(self):
        cluster = EtcdCluster(Path(self.mktemp()).absolute(), members=1)
        (member,) = cluster.members
        member.start()
        self.addCleanup(member.kill)
        member.wait_ready()
        self.url = cluster.address
        self.etcd = EtcdAdmin(reactor, LOG.parse(f"{self.url}/outer/own"))

    async def tearDown(self):
        for _ in range(3):  # a connection takes these turns to close
            await deferLater(reactor, 0)

    async def test_concurrent_reservations_get_different_numbers(self):
        replies = await gatherResults([Deferred.fromCoroutine(self.etcd.reserve_number(3)) for _ in range(4)])
        self.assertEqual({each["number"] for each in replies}, {4, 5, 6, 7})

    async def test_only_unused_prefixes_of_related_boards_are_offered_for_deletion(self):
        boards = {"old": OLD, "outer": OLD, "outer/own": OWN, "running": SIBLING, "reused": STRANGER}
        bucket = Bucket((s3 := FakeS3(self)).address)
        for name, cluster in boards.items():
            start = LogStart(BootstrapDocument(cluster, (MEMBER,)).encode(), 1, 1)
            await self.etcd.request(TXN_PATH, EtcdKeys(name).bootstrap(start))
            bucket.put(f"{cluster.hex()}/claim", b"token")
        await self.etcd.request(TXN_PATH, EtcdKeys("running").announce(MEMBER, 0, "0"))
        s3.modified[f"{OLD.hex()}/claim"] -= 2 * CLAIM_AGE_MAX_SECONDS

        def in_s3(cluster):
            return f"{s3.address.location}/{cluster.hex()}?endpoint={s3.address.endpoint}"

        core = SimpleNamespace(bootstrap=SimpleNamespace(document=BootstrapDocument(OWN, (MEMBER,))))
        elsewhere = "etcd://127.0.0.1:1/far", f"s3://other/{OLD.hex()}"
        recorded = [
            *(f"{self.url}/{name}" for name in (*boards, "deleted")),
            in_s3(successor_id(OLD)),
            *elsewhere,
        ]
        self.assertEqual(
            await find_leftovers(SimpleNamespace(core=core, etcd=self.etcd, bucket=bucket), recorded, 0),
            {
                f"{self.url}/old": PrefixState.UNUSED,
                f"{self.url}/outer": PrefixState.NESTED,
                f"{self.url}/running": PrefixState.IN_USE,
                in_s3(OLD): PrefixState.UNUSED,
                in_s3(SIBLING): PrefixState.IN_USE,
                **dict.fromkeys(elsewhere, PrefixState.UNKNOWN),
            },
        )
