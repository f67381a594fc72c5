from io import BytesIO
from types import SimpleNamespace
from unittest import mock

import attrs
from twisted.internet.task import Clock
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import Options, upgrade
from bulletin.cli.admin.cluster_view import ClusterView
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.upgrade_steps import Step, describe_step, next_step
from bulletin.cli.output import Console, Printer
from bulletin.core.clocks import Instant
from bulletin.i18n import Language
from tests.cli.admin.sample_clusters import CLOCKS, SERVERS
from tests.support.no_sockets import NO_SOCKETS

OLD = {"version": "0.9", "level": 25}
NEW = {"version": "0.10", "installed": "0.10", "level": 26}
UNKNOWN_LEVEL = {"level": None, "installed": None}


class NextStepTests(SynchronousTestCase):
    def test_each_state_has_its_step(self):
        for level, states, expected in (
            (25, (OLD, OLD, OLD), (Step.NONE, None)),
            (25, (OLD | {"installed": "0.10"}, OLD, OLD), (Step.RESTART, "a")),
            (25, (NEW, NEW, OLD), (Step.INSTALL, "c")),
            (25, (NEW, NEW | {"level": 25}, NEW), (Step.INSTALL, "b")),
            (25, (NEW, NEW | UNKNOWN_LEVEL, OLD | UNKNOWN_LEVEL), (Step.INSTALL, "c")),
            (25, (NEW, NEW | UNKNOWN_LEVEL, NEW | UNKNOWN_LEVEL), (Step.REFERENCE, None)),
            (25, (NEW, NEW | {"answers": False}, OLD), (Step.WAIT, "b")),
            (25, (NEW | {"problem": "It is catching up."}, OLD, OLD), (Step.WAIT, "a")),
            (25, (NEW, NEW | {"holds_upgrade": True}, NEW), (Step.FINISH, None)),
            (25, (NEW | {"version": "0.1", "installed": "0.1"}, OLD, OLD), (Step.INSTALL, "b")),
            (25, (NEW, NEW, NEW | {"version": "0.11", "installed": "0.11"}), (Step.FINISHING, None)),
            (26, (NEW, NEW | {"answers": False}, NEW), (Step.WAIT, "b")),
            (25, (NEW, NEW, NEW), (Step.FINISHING, None)),
            (26, (NEW, NEW | {"holds_upgrade": True}, NEW), (Step.NONE, None)),
            (26, (NEW, NEW, NEW | {"version": "0.11", "installed": "0.11"}), (Step.INSTALL, "a")),
        ):
            servers = [attrs.evolve(server, **state) for server, state in zip(SERVERS, states, strict=True)]
            knows = all(server.level for server in servers)
            cluster = ClusterView([{"board_level": level}], "", CLOCKS, servers, reference_knows_levels=knows)
            step, server = next_step(cluster)
            self.assertEqual((step, server and server.name), expected, states)
            admin = SimpleNamespace(command=lambda *words: words[0], show=Printer(None, Language("pt")))
            self.assertNotIn("{", describe_step(admin, cluster))
            if step is Step.NONE:
                self.assertIn(servers[0].version, describe_step(admin, cluster))

    def test_mixed_builds_are_reported_before_the_finish_and_do_not_fail_a_repeated_one(self):
        servers = [
            attrs.evolve(server, version=f"1.0.0+0.g{server.name * 8}", level=27, holds_upgrade=True)
            for server in SERVERS
        ]
        for level, words in ((26, ["upgrade"]), (27, ["upgrade", "--finish"])):
            cluster = ClusterView([{"board_level": level}], "", CLOCKS, servers, reference_knows_levels=True)
            self.patch(upgrade, "inspect_cluster", mock.AsyncMock(return_value=cluster))
            options, output = Options({}), BytesIO()
            options.parseOptions(words)
            admin = Admin(options, Printer(Console(output, output), Language(), False))
            self.assertEqual(self.successResultOf(admin.run()), 0)
            self.assertIn(Step.MIXED.value.encode(), output.getvalue())

    def test_finish_is_requested_until_the_level_rises_but_only_once_all_servers_are_new(self):
        for last, levels, status, requests in (
            (NEW, [25, 25, 26], 0, 2),
            (NEW, [25] * 99, 3, 3),
            (OLD, [25], 1, 0),
        ):
            servers = [
                attrs.evolve(each, **state) for each, state in zip(SERVERS, (NEW, NEW, last), strict=True)
            ]
            views = [
                ClusterView([{"board_level": each}], "", CLOCKS, servers, reference_knows_levels=True)
                for each in levels
            ]
            self.patch(upgrade, "inspect_cluster", mock.AsyncMock(side_effect=views))
            self.patch(upgrade, "ask_leader", ask := mock.AsyncMock())
            options, output, clock = Options({}), BytesIO(), Clock()
            options.parseOptions(["--timeout", "1", "upgrade", "--finish"])
            show = Printer(Console(output, output), Language())
            admin = Admin(
                options,
                show,
                sockets=NO_SOCKETS,
                reactor=clock,
                instant=lambda clock=clock: Instant(clock.seconds(), 0),
            )
            admin.startService()
            clock.pump([0.5] * 4)
            self.assertEqual(self.successResultOf(admin.done), status)
            self.assertEqual(ask.call_args_list, [mock.call(admin, "POST /finish")] * requests)
            self.assertEqual(b" 26" in output.getvalue(), status == 0)

    def test_only_comparable_builds_are_ranked(self):
        clone, later_clone = "1.0.0+99.gbbbbbbbb", "1.0.0+100.gaaaaaaaa"
        for versions, expected in (
            ((clone, "1.0.0+0.gbbbbbbbb", "1.0.0"), (Step.NONE, None)),
            (("1.0.0", later_clone, clone), (Step.INSTALL, "c")),
            (("1.0.1", later_clone, "1.0.1"), (Step.INSTALL, "b")),
            (("1.0.0", "1.0.0", "1.0.0.dev0+98.gcccccccc"), (Step.INSTALL, "c")),
            ((clone, clone, "1.0.0+0.gaaaaaaaa"), (Step.MIXED, None)),
            ((clone, clone, "1.0.0+99.gaaaaaaaa"), (Step.MIXED, None)),
        ):
            servers = [
                attrs.evolve(server, version=version, level=27)
                for server, version in zip(SERVERS, versions, strict=True)
            ]
            step, server = next_step(ClusterView([{"board_level": 27}], "", CLOCKS, servers))
            self.assertEqual((step, server and server.name), expected, versions)
