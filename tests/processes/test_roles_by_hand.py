"""The roles form a board when they are started one by one, without options."""

from twisted.trial.unittest import SynchronousTestCase

from tests.transport.namespaces import run_in_namespaces


class RolesByHandTests(SynchronousTestCase):
    def check(self, scenario):
        output = run_in_namespaces("tests.processes.roles_by_hand", scenario, prepare="ip link set lo up")
        self.assertEqual(output, "passed\n")

    def test_commands_of_the_readme_give_a_board_that_survives_its_leader_and_a_restart(self):
        self.check("readme")

    def test_client_and_server_name_the_command_of_each_missing_role(self):
        self.check("missing_roles")

    def test_only_a_server_with_the_keys_joins_a_whole_board(self):
        self.check("whole_board")

    def test_role_that_serves_other_machines_closes_the_board(self):
        self.check("exposed_roles")
