from io import BytesIO
from unittest import mock

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import Options, upgrade
from bulletin.cli.admin.cluster_view import ClusterView
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.upgrade_steps import Step, next_step
from bulletin.cli.output import Console, Printer
from bulletin.i18n import Language
from tests.cli.admin.test_doctor import CLOCKS, SERVERS

OLD = {"version": "0.9", "level": 18}
NEW = {"version": "0.10", "installed": "0.10", "level": 19}
UNKNOWN_LEVEL = {"level": None, "installed": None}


class NextStepTests(SynchronousTestCase):
    def test_each_state_has_its_step(self):
        for level, states, expected in (
            (18, (OLD, OLD, OLD), (Step.NONE, None)),
            (18, (OLD | {"installed": "0.10"}, OLD, OLD), (Step.RESTART, "a")),
            (18, (NEW, NEW, OLD), (Step.INSTALL, "c")),
            (18, (NEW, NEW | {"level": 18}, NEW), (Step.INSTALL, "b")),
            (18, (NEW, NEW | UNKNOWN_LEVEL, OLD | UNKNOWN_LEVEL), (Step.INSTALL, "c")),
            (18, (NEW, NEW | UNKNOWN_LEVEL, NEW | UNKNOWN_LEVEL), (Step.REFERENCE, None)),
            (18, (NEW, NEW | {"answers": False}, OLD), (Step.WAIT, "b")),
            (18, (NEW | {"problem": "It is catching up."}, OLD, OLD), (Step.WAIT, "a")),
            (18, (NEW, NEW | {"holds_upgrade": True}, NEW), (Step.FINISH, None)),
            (18, (NEW | {"version": "0.1", "installed": "0.1"}, OLD, OLD), (Step.INSTALL, "b")),
            (18, (NEW, NEW, NEW | {"version": "0.11", "installed": "0.11"}), (Step.FINISHING, None)),
            (19, (NEW, NEW | {"answers": False}, NEW), (Step.WAIT, "b")),
            (18, (NEW, NEW, NEW), (Step.FINISHING, None)),
            (19, (NEW, NEW | {"holds_upgrade": True}, NEW), (Step.NONE, None)),
            (19, (NEW, NEW, NEW | {"version": "0.11", "installed": "0.11"}), (Step.INSTALL, "a")),
        ):
            servers = [attrs.evolve(server, **state) for server, state in zip(SERVERS, states, strict=True)]
            knows = all(server.level for server in servers)
            cluster = ClusterView([{"board_level": level}], "", CLOCKS, servers, reference_knows_levels=knows)
            step, server = next_step(cluster)
            self.assertEqual((step, server and server.name), expected, states)

    def test_mixed_builds_are_reported_before_the_finish_and_do_not_fail_a_repeated_one(self):
        servers = [
            attrs.evolve(server, version=f"1.0.0+0.g{server.name * 8}", level=20, holds_upgrade=True)
            for server in SERVERS
        ]
        for level, words in ((19, ["upgrade"]), (20, ["upgrade", "--finish"])):
            cluster = ClusterView([{"board_level": level}], "", CLOCKS, servers, reference_knows_levels=True)
            self.patch(upgrade, "inspect_cluster", mock.AsyncMock(return_value=cluster))
            options, output = Options({}), BytesIO()
            options.parseOptions(words)
            admin = Admin(options, Printer(Console(output, output), Language(), False))
            self.assertEqual(self.successResultOf(admin.run()), 0)
            self.assertIn(Step.MIXED.value.encode(), output.getvalue())

    def test_only_comparable_builds_are_ranked(self):
        clone, later_clone = "1.0.0+99.gbbbbbbbb", "1.0.0+100.gaaaaaaaa"
        for versions, expected in (
            ((clone, "1.0.0+0.gbbbbbbbb", "1.0.0"), (Step.NONE, None)),
            (("1.0.0", later_clone, clone), (Step.INSTALL, "c")),
            (("1.0.1", later_clone, "1.0.1"), (Step.INSTALL, "b")),
            (("1.0.0", "1.0.0", "1.0.0.dev0+98.gcccccccc"), (Step.INSTALL, "c")),
            ((clone, clone, "1.0.0+0.gaaaaaaaa"), (Step.MIXED, None)),
            ((clone, clone, "1.0.0+99.gaaaaaaaa"), (Step.MIXED, None)),
            (("0.1.1.dev2194+g2b77133f0", "0.1.1.dev1+g2b77133", "0.1.0"), (Step.NONE, None)),
            (("1.0.0.dev0", "0.1.1.dev2194+g2b77133f0", "0.1.0"), (Step.INSTALL, "b")),
        ):
            servers = [
                attrs.evolve(server, version=version, level=20)
                for server, version in zip(SERVERS, versions, strict=True)
            ]
            step, server = next_step(ClusterView([{"board_level": 20}], "", CLOCKS, servers))
            self.assertEqual((step, server and server.name), expected, versions)
