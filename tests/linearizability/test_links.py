"""The model and the real state machine agree on which links are valid."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.gates import REVISION
from bulletin.core.board.handlers.accounts import LinkChange, NewToken
from bulletin.core.board.handlers.joining import JoinLinkChange, UsedLink
from bulletin.core.board.handlers.spaces import NewSpace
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
        self.assert_both_refuse(steps, [""] * 5 + ["link_invalido"])

    def test_join_link_passes_to_an_owner_and_ends_with_the_last_one(self):
        local, tokens = AuthMethod.ADMINISTRATOR, {"eva": TOKEN, "bia": "c" * 32, "gil": "d" * 32}
        eva, bia, gil = map(bytes.fromhex, tokens.values())
        space = NewSpace([("7A", "Avisos", "chat")], [("bia", "dono")])
        steps = (
            *(
                (CommandKind.LOGIN, user, local, NewToken(b"", b"verifier", token, "", 1e9, ""))
                for user, token in tokens.items()
            ),
            (CommandKind.CREATE_SPACE, "eva", eva, space, "7A"),
            (CommandKind.JOIN_LINK, "eva", eva, JoinLinkChange(LINK, 7), "7A"),
            (CommandKind.SET, "eva", eva, SettingChange("papel", "7A", "eva", None)),
            (CommandKind.JOIN_SPACE, "gil", gil, UsedLink(LINK)),
            (CommandKind.SET, "bia", bia, SettingChange("papel", "7A", "bia", None)),
            (CommandKind.JOIN_SPACE, "eva", eva, UsedLink(LINK)),
        )
        self.assert_both_refuse(steps, [""] * 8 + ["link_invalido"])

    def assert_both_refuse(self, steps, expected):
        commands = [
            login(
                str(number),
                user,
                kind=kind,
                auth=auth,
                payload=payload.pack(),
                target="".join(target),
                revision=REVISION,
            )
            for number, (kind, user, auth, payload, *target) in enumerate(steps)
        ]
        real, model = Driver(StateMachine.empty(3, 3)), BoardModel(3, 3)
        self.assertEqual([real.answer(command).code for command in commands], expected)
        refusals = [model.apply(command).refused for command in commands]
        self.assertEqual([code.value.code if code else "" for code in refusals], expected)
