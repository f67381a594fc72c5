"""Tests for the monitor that checks invariants in the servers' metrics."""

from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import MIB
from tests.equipment.torture.monitor import Monitor, memory_bytes


def page(*, index=7, digest="ab", term=3, leads=False, written=None, commit=None):
    return (
        "# HELP bulletin_log_term The latest term it knows.\n"
        f"bulletin_log_term {term:.1f}\n"
        f'bulletin_log_role{{role="leader"}} {float(leads)}\n'
        f"bulletin_log_lag 0.0\nbulletin_log_written {index if written is None else written:.1f}\n"
        f'bulletin_board_digest{{digest="{digest}"}} {index:.1f}\n'
    )


class FakeServer:
    def __init__(self, name, text):
        self.name, self.text, self.process = name, text, None

    def get(self, path, timeout):
        return (200, self.text) if self.text else (0, "refused")


class MonitorTests(SynchronousTestCase):
    def monitor(self, *pages):
        servers = [FakeServer(f"server{number}", text) for number, text in enumerate(pages, 1)]
        return Monitor(SimpleNamespace(servers=servers, roles=servers, log_members=()))

    def test_servers_that_agree_pass(self):
        monitor = self.monitor(page(leads=True), page(), page(index=6, digest="cd"))
        monitor.sample()
        self.assertEqual((monitor.all_violations(), monitor.compared), ([], 1))

    def test_different_digests_at_one_index_are_reported(self):
        monitor = self.monitor(page(), page(digest="cd"))
        monitor.sample()
        self.assertEqual(monitor.all_violations(), ["server1 and server2 have different states at entry 7"])

    def test_different_digests_at_one_index_are_reported_across_samples(self):
        monitor = self.monitor(page(), page(index=6, digest="ab"))
        monitor.sample()
        monitor.board.servers[1].text = page(digest="cd")
        monitor.sample()
        monitor.sample()
        self.assertEqual(monitor.all_violations(), ["server1 and server2 have different states at entry 7"])

    def test_two_leaders_in_one_term_are_reported(self):
        monitor = self.monitor(page(leads=True), page(term=2, leads=True))
        monitor.sample()
        self.assertEqual(monitor.all_violations(), [])
        monitor.board.servers[1].text = page(leads=True)
        monitor.sample()
        self.assertEqual(monitor.all_violations(), ["server1 and server2 were both leader in term 3.0"])

    def test_unreachable_server_is_no_violation_but_prevents_convergence(self):
        monitor = self.monitor(page(), "")
        monitor.sample()
        self.assertEqual(monitor.all_violations(), [])
        self.assertFalse(monitor.has_converged())

    def test_servers_have_converged_only_when_all_have_applied_and_written_the_same_index(self):
        self.assertTrue(self.monitor(page(), page(leads=True)).has_converged())
        self.assertFalse(self.monitor(page(), page(index=8)).has_converged())
        self.assertFalse(self.monitor(page(), page(written=6)).has_converged())
        self.assertFalse(self.monitor("", "").has_converged())

    def test_memory_above_the_limit_is_reported(self):
        monitor = self.monitor(page())
        monitor.peaks = {"broker": 1024 * MIB, "server2": 2049 * MIB}
        self.assertEqual(monitor.all_violations(), ["server2 used 2049 MiB; the limit is 2048 MiB"])

    def test_memory_usage_is_positive_for_a_live_process_and_zero_for_a_missing_one(self):
        self.assertGreater(memory_bytes("self", "VmRSS"), MIB)
        self.assertEqual(memory_bytes(2**30, "VmRSS"), 0)
