"""Tests of creating a private channel, and of giving one a new owner, from the command line."""

from tests.support.command_test_case import CommandTestCase
from tests.support.core_backed_board import CoreBoard


class ChannelKindTests(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.token = self.environment["BULLETIN_TOKEN"] = self.board.account("ana")

    def test_creating_a_private_channel_fails_if_a_public_one_has_the_name(self):
        self.run_command("create", "geral")
        self.run_command("create", "geral", "--private", status=1)
        for _ in range(2):
            self.run_command("create", "grupo", "--private")
        self.assertEqual(
            self.board.do("settings", user="ana", token=self.token)["settings"]["privados"], ["grupo"]
        )

    def test_administrator_appoints_the_owner_of_a_private_channel_from_outside(self):
        bia = {"user": "bia", "token": self.board.account("bia")}
        self.board.configure("administrador", True, "ana")
        self.board.do("channel", **bia, channel="grupo", private=True)
        self.board.do("set", **bia, channel="grupo", setting="papel", which="bia")
        self.run_command("channel", "grupo", "owner", "bia")
        self.assertEqual(
            self.board.do("settings", **bia, channel="grupo")["settings"]["papel"], {"bia": "dono"}
        )
        self.run_command("channel", "grupo", status=1)

    def roles_after_a_list_from_outside(self):
        bia = {"user": "bia", "token": self.board.account("bia")}
        self.board.account("rui")
        self.board.configure("administrador", True, "ana")
        self.board.do("channel", **bia, channel="grupo", private=True)
        self.run_command("channel", "grupo", "member", "bia,rui")
        return lambda: self.board.do("settings", **bia, channel="grupo")["settings"]["papel"]

    def test_administrator_outside_a_private_channel_demotes_by_name_but_not_by_list(self):
        roles = self.roles_after_a_list_from_outside()
        self.assertEqual(roles(), {"bia": "dono", "rui": "membro"})
        self.run_command("channel", "grupo", "moderator", "bia,rui")
        self.assertEqual(roles(), {"bia": "dono", "rui": "moderador"})
        self.run_command("channel", "grupo", "member", "bia")
        self.assertEqual(roles(), {"bia": "membro", "rui": "moderador"})

    def test_a_list_takes_one_write(self):
        users = ["bia", "rui", "eva"]
        for user in users:
            self.board.account(user)
        state = self.board.leader.replica.board
        self.run_command("create", "grupo", "--private")
        before = state.applied_state().ordinal
        self.run_command("channel", "grupo", "member", ",".join(users))
        self.assertEqual(state.applied_state().ordinal - before, 1)
        roles = self.board.do("settings", user="ana", token=self.token, channel="grupo")["settings"]["papel"]
        self.assertEqual(roles, {"ana": "dono"} | dict.fromkeys(users, "membro"))

    def test_a_list_from_outside_demotes_nobody_in_a_space_however_that_is_spelled(self):
        bia = {"user": "bia", "token": self.board.account("bia")}
        self.board.account("rui")
        self.board.configure("administrador", True, "ana")
        self.board.do("create_space", **bia, space="7A")
        for name in "7A", "7A/Avisos", "7a/avisos":
            self.run_command("channel", name, "member", "bia,rui")
            roles = self.board.do("settings", **bia, channel="7A")["settings"]["papel"]
            self.assertEqual(roles, {"bia": "dono", "rui": "membro"}, name)
