"""The model and the real state machine agree on which links are valid."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.handlers.accounts import LinkChange, NewToken
from bulletin.core.board.state_machine import StateMachine
from tests.core.board.command_builders import Driver, login
from tests.equipment.linearizability.board_model import BoardModel
from tests.equipment.linearizability.command_kinds import CommandKind

TOKEN, LINK = "a" * 32, "b" * 32


class LinkTests(SynchronousTestCase):
    def test_link_stays_void_when_its_demoted_creator_is_appointed_again(self):
        local, eva = AuthMethod.ADMINISTRATOR, bytes.fromhex(TOKEN)
        appointment = CommandKind.SET, "", local, SettingChange("administrador", "", "eva", True)
        steps = (
            (CommandKind.LOGIN, "eva", local, NewToken(b"", b"verifier", TOKEN, "", 1e9, "")),
            appointment,
            (CommandKind.LINK, "eva", eva, LinkChange(LINK, "invite", "", 7)),
            (CommandKind.SET, "", local, SettingChange("administrador", "", "eva", None)),
            appointment,
            (CommandKind.LINK, "eva", eva, LinkChange(LINK)),
        )
        commands = [
            login(str(number), user, kind=kind, auth=auth, payload=payload.pack())
            for number, (kind, user, auth, payload) in enumerate(steps)
        ]
        real, model = Driver(StateMachine.empty(3, 3)), BoardModel(3, 3)
        expected = [""] * 5 + ["link_invalido"]
        self.assertEqual([real.answer(command).code for command in commands], expected)
        refusals = [model.apply(command).refused for command in commands]
        self.assertEqual([code.value.code if code else "" for code in refusals], expected)
