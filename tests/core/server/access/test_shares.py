"""Tests that no user can use up a limit of the board for everybody else."""

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.access import audit_log
from bulletin.core.board.access.shares import SHARES_WITHOUT_PASSWORD
from bulletin.core.board.batches import BATCH_COST
from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.content.reactions import EMOJIS_MAX, EMOJIS_PER_USER_MAX, StoredReaction
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers import marks
from bulletin.core.board.handlers.channel_deletion import DELETE_BATCH, DeletionBatch
from bulletin.core.board.handlers.setting_changes import SET
from bulletin.core.board.settings import REACTION, REMOVED
from bulletin.core.board.state_machine import StateMachine
from tests.core.board.command_builders import Driver, create
from tests.core.server.case import AWKWARD_USER, AccountsTestCase
from tests.core.server.set_up_case import OTHER_KEY, THIRD_KEY, SetUpBoardTestCase
from tests.support.board_size import on_three_servers

EMOJIS = [chr(0x1F600 + number) for number in range(EMOJIS_MAX + 1)]


class ChannelShareTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.change(self.ana, "cota_canais", 2)

    def test_deleting_channels_does_not_renew_the_share_but_an_administrator_can_raise_it(self):
        for name in ("um", "dois"):
            self.done("channel", **self.bia, channel=name)
        self.change(self.bia, "removido", True, channel="um")
        for name in ("um", "tres"):
            self.refused("cota_esgotada", "channel", **self.bia, channel=name)
        self.refused(
            "cota_esgotada", "create_webhook", **self.bia, channel="dois", name="robo", key="bib_" + "k" * 32
        )
        self.assertTrue(self.done("channel", **self.bia, channel="dois")["existente"])
        self.done("channel", user="davi", token=self.token("davi"), channel="de-davi")
        self.change(self.ana, "cota_canais", 3)
        self.done("channel", **self.bia, channel="tres")

    def test_administrator_has_no_share(self):
        for number in range(3):
            self.done("channel", **self.ana, channel=f"sala{number}")

    def test_names_without_a_password_share_one_allowance(self):
        for number in range(2 * SHARES_WITHOUT_PASSWORD):
            self.done("channel", user=f"nome{number}", channel=f"sala{number}")
        self.refused("cota_esgotada", "channel", channel="outra")
        self.done("channel", **self.bia, channel="outra")

    @on_three_servers
    def test_usage_survives_a_restart(self):
        for name in ("um", "dois"):
            self.done("channel", **self.bia, channel=name)
        for server in self.cluster.servers:
            server.kill()
        self.cluster.form()
        self.refused("cota_esgotada", "channel", **self.bia, channel="tres")


class ShareEvasionTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.done("channel", **self.bia, channel="sala")

    def test_removing_another_users_topic_makes_no_room(self):
        davi = {"user": "davi", "token": self.token("davi")}
        self.change(self.bia, "papel", "dono", channel="sala", which="davi")
        self.done("publish", **davi, channel="sala", message="oi")
        self.change(self.ana, "cota_itens", 1)
        self.done("react", **davi, channel="sala", seq=1, emoji=EMOJIS[0])
        self.change(self.bia, "topico", "x", channel="sala")
        self.change(davi, "topico", None, channel="sala")
        self.refused("cota_esgotada", "react", **davi, channel="sala", seq=1, emoji=EMOJIS[1])

    def test_demoted_administrator_cannot_push_their_actions_out_of_the_audit_log(self):
        self.patch(audit_log, "AUDIT_LOG_ENTRIES_MAX", 12)
        self.change(self.ana, "administrador", True, which="bia")
        self.change(self.bia, "papel", "membro", channel="geral", which="bia")
        self.change(self.ana, "administrador", None, which="bia")
        for number in range(15):
            self.change(self.bia, "topico", str(number), channel="sala")
        entries = self.done("settings", **self.ana, log=True)["settings"]["registro"]
        self.assertEqual(sum(entry["ajuste"] == "topico" for entry in entries), 12)
        self.assertIn(("bia", "papel"), [(entry["user"], entry["ajuste"]) for entry in entries])


class BoardWithoutAccountsTests(AccountsTestCase):
    def test_has_no_shares(self):
        self.administer("set", setting="cota_canais", value=1)
        for number in range(SHARES_WITHOUT_PASSWORD + 1):
            self.done("channel", channel=f"sala{number}")


class DeletedChannelTests(SynchronousTestCase):
    def errors(self, revision, *steps):
        """Create each channel, or delete it if its name follows a minus sign, on a board with room for one."""
        driver, errors = Driver(StateMachine.empty(9, 1)), []
        for number, step in enumerate(steps):
            command = create(f"@{number}", step, auth=AuthMethod.ADMINISTRATOR, revision=revision)
            if step.startswith("-"):
                payload = SettingChange(REMOVED, step[1:], "", value=True).pack()
                command = attrs.evolve(command, kind=SET.kind, target="", payload=payload)
            errors.append(driver.answer(command).code)
            batch = {
                "kind": DELETE_BATCH.kind,
                "target": step[1:],
                "payload": DeletionBatch(BATCH_COST).pack(),
            }
            driver.answer(attrs.evolve(command, id=f"{number:032x}", **batch))  # as the leader would
        return errors

    def test_only_live_channels_count_against_the_limit(self):
        errors = self.errors(REVISION, "um", "dois", "-um", "dois", "um", "-dois", "um")
        self.assertEqual(errors, ["", "cheio", "", "", "cheio", "", ""])

    def test_entries_of_earlier_revisions_keep_their_outcome(self):
        self.assertEqual(self.errors(2, "um", "-um", "dois", "um"), ["", "", "cheio", ""])


class UserShareTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.change(self.ana, "cota_usuarios", 1)

    def test_names_without_a_password_leave_room_for_accounts(self):
        for number in range(SHARES_WITHOUT_PASSWORD):
            self.done("login", user=f"nome{number + 2}")
        self.refused("cota_esgotada", "login", user="outro")
        self.refused("cota_esgotada", "publish", user="outro", channel="geral", message="oi")
        self.say({"user": "nome2"}, "oi")
        self.token("outro")

    def test_each_invitation_has_a_share(self):
        self.change(self.ana, "politica", "convite")
        for key in (OTHER_KEY, THIRD_KEY):
            self.done("create_link", **self.ana, kind="invite", key=key)
        self.token("davi", invite=OTHER_KEY)
        self.refused("cota_esgotada", "login", user="eva", password="segredo", invite=OTHER_KEY)
        self.token("davi", invite=OTHER_KEY)
        self.token("eva", invite=THIRD_KEY)


class ItemShareTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.done("channel", **self.bia, channel="sala")
        self.post_ = {"channel": "sala", "seq": self.say(self.bia, "oi", "sala")}
        self.change(self.ana, "cota_itens", 5)

    def use_up(self):
        """React until the share is used up, and return the last emoji that was accepted."""
        accepted = [
            emoji
            for emoji in EMOJIS[:6]
            if "erro" not in self.ask("react", **self.bia, **self.post_, emoji=emoji)
        ]
        self.assertLess(len(accepted), 6)
        return accepted[-1]

    def test_removing_a_file_makes_no_room(self):
        self.done("upload", **self.piece("a" * 32, 1, **self.bia))
        self.use_up()
        self.done("cancel_upload", **self.bia, file="a" * 32)
        self.refused("cota_esgotada", "upload", **self.piece("b" * 32, 1, **self.bia))

    def test_every_kind_of_item_is_refused_but_only_to_its_holder(self):
        self.use_up()
        self.refused("cota_esgotada", "react", **self.bia, **self.post_, emoji="👍")
        self.refused("cota_esgotada", "pin", **self.bia, **self.post_)
        self.refused("cota_esgotada", "upload", **self.piece("a" * 32, 1, **self.bia))
        self.refused(
            "cota_esgotada", "set", **self.bia, setting="papel", channel="sala", which="ana", value="membro"
        )
        self.say(self.bia, "posts have no share")
        self.done("react", **self.caio, **self.post_, emoji="👍")
        self.change(self.bia, "removido", True, channel="sala")

    def test_logging_in_and_out_does_not_renew_the_share(self):
        self.use_up()
        other = {"user": "bia", "token": self.token("bia", device="outro")}
        tokens = self.done("settings", **other)["settings"]["ficha"]
        self.change(other, "ficha", None, which=next(id_ for id_ in tokens if tokens[id_]["este"]))
        self.refused("cota_esgotada", "pin", **self.bia, **self.post_)

    def test_reactions_are_refunded_when_somebody_else_deletes_their_post(self):
        self.use_up()
        self.done("delete", **self.ana, **self.post_)
        self.done("react", **self.bia, channel="sala", seq=self.say(self.ana, "outra", "sala"), emoji="👍")

    def test_removing_an_item_makes_room_for_another(self):
        self.done("react", **self.bia, **self.post_, emoji=self.use_up(), remove=True)
        self.done("pin", **self.bia, **self.post_)


class ReactionTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.first = {"channel": "geral", "seq": self.say(self.ana, "aviso")}

    def test_one_user_cannot_take_all_emojis_of_a_post(self):
        lucia = {"user": AWKWARD_USER, "token": self.token(AWKWARD_USER)}
        for emoji in EMOJIS[:EMOJIS_PER_USER_MAX]:
            self.done("react", **lucia, **self.first, emoji=emoji)
        for who in (lucia, self.caio):
            self.refused("cheio", "react", **who, **self.first, emoji="👍")
        self.done("react", **self.ana, **self.first, emoji="👍")
        for emoji in "👍", EMOJIS[0]:
            self.done("react", **self.caio, **self.first, emoji=emoji)

    def test_invented_names_leave_room_for_accounts(self):
        self.patch(marks, "REACTIONS_WITHOUT_PASSWORD_MAX", 1)
        self.done("react", **self.caio, **self.first, emoji="👍")
        self.refused("cheio", "react", user="outro", **self.first, emoji="👍")
        self.done("react", **self.bia, **self.first, emoji="👍")

    @on_three_servers
    def test_history_can_be_read_however_many_reactions_a_board_has(self):
        seqs = [self.first["seq"], *(self.say(self.ana, "x" * 65_000) for _ in range(5))]
        for server in self.cluster.servers:
            board = server.replica.board
            for seq in seqs:
                for number in range(9000):
                    name = '"' * 59 + f"{number:05}"
                    board.settings.set(REACTION, f"geral {seq}", StoredReaction("👍", name).which, number)
                board.settings.set(REACTION, f"geral {seq}", StoredReaction("🎉", "bia").which, 9000)
            board.rows.clear()
        seen = [0]
        while seen[-1] < seqs[-1]:
            page = self.page(since=max(0, seen[-1] - 1))
            self.assertGreaterEqual(len(page), 2)
            self.assertEqual(page[-1]["reacoes"]["🎉"], ["bia"])
            seen += [post["seq"] for post in page]
        self.assertEqual(set(seen[1:]), set(seqs))
