"""This version and the previous release run one board together."""

import json
import tempfile
from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.settings import RULES
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.etcd import EtcdCluster
from tests.equipment.torture.waiting import until
from tests.processes.mixed_versions import Workload, install_previous_release, read_tables
from tests.recorded.handover_data import add_subscriber
from tests.recorded.sample_data import (
    ADMINISTRATOR,
    RUN_SHORT,
    TIMEOUT_SECONDS,
    checkout_environment,
    command,
)
from tests.support.optional import CURL, ETCD, IP, NAMESPACES, require
from tests.support.processors import enough_processors
from tests.support.smtp_server import SmtpServer
from tests.transport.namespaces import run_in_namespaces

WAIT_SECONDS_MAX = 10
PRINT_DECLARATIONS = """
import json
from bulletin.core.board.settings import RULES
from bulletin.core.operations.table import OPERATIONS_BY_NAME
print(json.dumps([list(RULES), list(OPERATIONS_BY_NAME)]))
"""

PRINT_LOG_SCHEMA = """
import attrs
from bulletin.core.board.commands import Findings
from bulletin.core.board.state_machine import COMMAND_RULES
for kind, payload in {"findings": Findings, **{k: rule.payload for k, rule in COMMAND_RULES.items()}}.items():
    print(kind, *(f"{kind}.{field.name}" for field in (attrs.fields(payload) if payload else ())))
"""

LOG_ADDITIONS = {
    "119": "`SetHandle` needs level 27",
    "120": "`SetProfile` needs level 27",
    "13.about": "`ImportUser` needs level 27 for it",
    **dict.fromkeys(("14.owner", "14.members"), "`ImportChannel` needs level 27 for them"),
    "15.is_pinned": "`ImportPost` needs level 27 for it",
    "121": "`SetPeriod` needs level 27",
    "6.kept_guests": "`SetSetting` needs level 27 for it",
    "29.keeps_links": "`SetRoles` needs level 27 for it",
    "111.sets_days": "`ReschedulePost` needs level 27 for it",
    "110.keeps_waiting": "`SchedulePost` needs level 27 for it",
    **dict.fromkeys(("116.number", "117.number"), "`SavePost` needs level 27 for it"),
}
"""The command kinds and payload fields that would crash the previous release, and why it never gets them."""


class RollingUpgradeTests(SynchronousTestCase):
    def install(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulletin-rolling-")))
        return install_previous_release(self.folder)

    def check_new_declarations_state_their_level(self, previous):
        old, new = (
            set(command(program=PRINT_LOG_SCHEMA, checkout=each).split()) for each in (previous, None)
        )
        added = {name for name in new - old if "." not in name or name.split(".")[0] in old}
        self.assertEqual(added, set(LOG_ADDITIONS))
        settings, operations = json.loads(command(program=PRINT_DECLARATIONS, checkout=previous))
        self.assertCountEqual(
            [name for name, rule in RULES.items() if rule.first_level < NEWEST_LEVEL], settings
        )
        self.assertEqual(
            {each for each in OPERATIONS_BY_NAME.values() if each.first_level < NEWEST_LEVEL},
            {OPERATIONS_BY_NAME[name] for name in operations},
        )

    @enough_processors()
    def test_three_machines_upgrade_go_back_and_finish_without_losing_a_write(self):
        require(NAMESPACES, IP, CURL)
        previous = self.install()
        self.check_new_declarations_state_their_level(previous)
        report = run_in_namespaces(
            "tests.processes.rolling_upgrade", f"--inside={previous}", f"--limit={WAIT_SECONDS_MAX}"
        )
        self.assertIn("were kept", report)

    def test_board_on_etcd_goes_back_and_then_finishes_by_itself(self):
        require(ETCD)
        old = checkout_environment(self.install())
        smtp = SmtpServer(self.folder)
        self.addCleanup(smtp.stop)
        board = ProcessCluster(
            self.folder, servers=2, log=EtcdCluster(self.folder, members=1), has_keys=False
        )
        self.addCleanup(board.destroy)
        one, two = board.servers
        for role in (board.reference, board.broker, one, two):
            role.environment = old | smtp.environment
        board.start()
        workload = Workload(
            board, lambda *words: command("--data", board.data(one), *words, program=RUN_SHORT), self.folder
        )
        self.addCleanup(workload.close)

        def restart(role, environment):
            role.stop()
            role.environment = environment | smtp.environment
            role.start()
            board.wait_ready()

        def write_and_compare(level):
            workload.write_every_kind()
            workload.admit_guest()
            workload.check_passwords()
            until(
                lambda: (
                    (tables := read_tables(board.data(one))) == read_tables(board.data(two))
                    and tables["format"] == level
                ),
                f"equal tables of level {level}",
                TIMEOUT_SECONDS,
            )

        restart(board.reference, {})
        restart(one, {})
        write_and_compare(NEWEST_LEVEL - 1)
        two.stop()
        # etcd forgets a stopped server, which must not finish the upgrade.
        until(lambda: two.name not in workload.administer("servers"), "one server", TIMEOUT_SECONDS)
        two.start()
        two.wait_ready()
        self.assertIs(until(board.leader, "a leader"), one)
        workload.expire_post()
        workload.set(ADMINISTRATOR, "pagina", "https://board.invalid")
        workload.administer("mail", "on", "--times", "07:00", "--zone", "UTC")
        add_subscriber(workload, "lucia", smtp.texts, language="es")
        write_and_compare(NEWEST_LEVEL - 1)
        restart(one, old)
        workload.write("bia", "message", dst="lucia", message="Hola")
        workload.administer("mail", "send")
        until(lambda: len(smtp.texts()) == 2, "a summary from the previous release", TIMEOUT_SECONDS)
        write_and_compare(NEWEST_LEVEL - 1)
        restart(one, {})
        restart(two, {})
        write_and_compare(NEWEST_LEVEL)
        workload.check_nothing_is_lost()
