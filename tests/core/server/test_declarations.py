"""Tests that a declaration is all that a new setting or command needs, and that an incomplete one is rejected."""

import importlib
import pkgutil
import subprocess
import sys
from typing import Annotated
from unittest.mock import patch

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board import handlers, settings
from bulletin.core.board.change_rules import CHANGE_RULES, ChangeRule, on_change
from bulletin.core.board.command_rules import COMMAND_RULES, POST, Access, CommandRule, Live, authenticated
from bulletin.core.board.commands import NO_FINDINGS, Payload
from bulletin.core.board.handlers.marks import PIN
from bulletin.core.board.merges import Merge
from bulletin.core.board.model import post_key
from bulletin.core.board.setting_rules import (
    TRUE,
    Audit,
    Closure,
    Ends,
    Key,
    Personal,
    Place,
    Reader,
    Scope,
    Writer,
    internal,
)
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import budgets
from bulletin.core.operations.people_replies import About
from bulletin.core.operations.replies import RESULTS, Amended
from bulletin.core.operations.request_fields import CHANNEL, SEQ, USER
from bulletin.core.operations.table import OPERATIONS_BY_NAME, Write, operation
from bulletin.core.server.request_steps import CATCH_UP
from bulletin.core.server.writing.post_inspection import require_post
from bulletin.core.value_class import value
from tests.core.server.case import AccountsTestCase

FLAGGED, FROZEN = "marcados", "congelado"


@value
class Flag(Payload):
    seq: int


def flag(board, actor, command, payload):
    board.settings.set(FLAGGED, actor.user, post_key(command.target, payload.seq), True)


class NewFeatureTests(AccountsTestCase):
    """Declares a user's flags on posts, and a setting that freezes a channel."""

    def setUp(self):
        for table in (
            settings.RULES,
            settings.CLOSURES,
            CHANGE_RULES,
            COMMAND_RULES,
            OPERATIONS_BY_NAME,
            RESULTS,
        ):
            self.enterContext(patch.dict(table))
        self.addCleanup(settings.RESTRICTING.discard, FROZEN)
        settings.declare(FLAGGED, Scope.OWN, Key.POST, internal(bool),
            Writer.HANDLER, Reader.SELF, Audit.NOTHING, Ends.WITH_POST | Ends.WITH_PASSWORD, restricts=False,
            merge=Merge.BACKUP, personal=[Personal(Place.SUBJECT, export=True)])  # fmt: skip
        settings.declare(FROZEN, Scope.CHANNEL, Key.NONE, TRUE,
            Writer.OWNER, Reader.MEMBERS, Audit.VALUE, Ends.WITH_CHANNEL, merge=Merge.EITHER,
            restricts=Closure(roles=(settings.OWNER,), webhooks=False, only_posts=False, announces=False))  # fmt: skip
        rule = CommandRule(
            kind=100, payload=Flag, handler=flag,
            applies_to=POST, needs=Access.READ, who=authenticated, when_muted=True,
            live=lambda *_: Live.POST | Live.ROOT,
        )  # fmt: skip

        @operation("marcar", "flag", budget=budgets.WRITE)
        @value
        class FlagPost(Write[Amended]):
            user: Annotated[str, USER]
            channel: Annotated[str, CHANNEL]
            seq: Annotated[int, SEQ]

            def draft(self):
                return rule.draft(self.channel, Flag(self.seq))

        self.rule, self.request_class = rule, FlagPost
        super().setUp()

    def open_room(self):
        self.ana, self.bia = ({"user": user, "token": self.token(user)} for user in ("ana", "bia"))
        self.owner, self.guest = ({"channel": "sala", **user} for user in (self.ana, self.bia))
        self.done("channel", **self.owner)
        for text in ("um", "dois", "três"):
            self.done("publish", message=text, **self.owner)

    def flags(self, **asker):
        return self.done("settings", **asker)["settings"].get(FLAGGED)

    def test_inspector_replaces_the_default_of_its_target(self):
        async def refuse_own_posts(context, draft):
            post = await require_post(context.request, draft)
            if post.user == context.request.user:
                context.request.finding = Refusal(Code.FORBIDDEN, "seq")
            return NO_FINDINGS

        self.open_room()
        features = self.cluster.leader.core.requests.features
        features.inspect(self.rule, refuse_own_posts)
        self.refused("sem_permissao", "flag", seq=1, **self.owner)
        self.done("flag", seq=1, **self.guest)
        self.assertRaises(ValueError, features.inspect, self.rule, refuse_own_posts)

    def test_handler_takes_over_after_the_check_of_the_token(self):
        async def flag_last_post(context, request):
            await CATCH_UP
            last = context.board.last_seq(request.channel)
            return await context.propose(self.rule.draft(request.channel, Flag(last)))

        self.open_room()
        self.cluster.leader.core.requests.features.handle(self.request_class, flag_last_post)
        self.refused("nao_autorizado", "flag", seq=1, **self.guest | {"token": self.ana["token"]})
        self.assertEqual(self.done("flag", seq=1, **self.guest)["seq"], 3)

    def test_command_that_needs_its_threads_first_post_needs_no_inspector(self):
        self.open_room()
        reply = self.done("publish", message="sim", reply=1, **self.guest)["seq"]
        self.done("flag", seq=reply, **self.guest)
        self.done("delete", seq=1, **self.owner)
        self.refused("mensagem_inexistente", "flag", seq=reply, **self.owner)

    def test_command_is_refused_as_declared(self):
        self.open_room()
        self.refused("sem_permissao", "flag", user="caio", channel="sala", seq=1)
        self.refused("mensagem_inexistente", "flag", seq=4, **self.guest)
        self.done("delete", seq=3, **self.owner)
        self.refused("mensagem_inexistente", "flag", seq=3, **self.guest)
        self.done("set", setting="silenciado", which="bia", value=600, **self.owner)
        self.done("set", setting="arquivado", value=True, **self.owner)
        self.assertEqual(self.done("flag", seq=1, **self.guest)["seq"], 1)
        self.done("set", setting="privado", value=True, **self.owner)
        self.refused("sem_permissao", "flag", seq=2, **self.guest)
        self.assertEqual(self.flags(**self.bia), {"sala 1": True})

    def test_personal_setting_is_hidden_from_others_and_cannot_be_set_directly(self):
        self.open_room()
        self.done("flag", seq=1, **self.guest)
        self.assertIsNone(self.flags(user="bia"))
        self.refused("campo_invalido", "set", setting=FLAGGED, which="sala 1", **self.bia)

    def test_values_end_with_their_post_password_and_channel(self):
        self.open_room()
        for seq in (1, 2):
            self.done("flag", seq=seq, **self.guest)
            self.done("flag", seq=seq, **self.owner)
        self.done("delete", seq=1, **self.owner)
        self.assertEqual(self.flags(**self.bia), {"sala 2": True})
        self.administer("set", setting="senha", which="bia")
        self.assertEqual((self.flags(user="bia"), self.flags(**self.ana)), ({}, {"sala 2": True}))
        self.done("set", setting="removido", value=True, **self.owner)
        self.assertEqual(self.flags(**self.ana), {})

    def test_closure_is_enforced_shown_and_audited_and_ends_with_its_channel(self):
        self.open_room()
        self.done("set", setting=FROZEN, value=True, **self.owner)
        self.refused("sem_permissao", "publish", message="oi", **self.guest)
        self.refused("sem_permissao", "react", seq=1, emoji="👍", **self.guest)
        self.done("publish", message="oi", **self.owner)
        shown = self.done("settings", **self.guest)["settings"]
        self.assertEqual((shown[FROZEN], shown["pode_publicar"]), (True, False))
        self.assertEqual(self.administer("settings", log=True)["settings"]["registro"][-1]["ajuste"], FROZEN)
        self.done("set", setting="removido", value=True, **self.owner)
        self.done("channel", **self.guest)
        self.assertIs(self.done("settings", **self.guest)["settings"][FROZEN], False)
        self.done("publish", message="oi", **self.owner)

    def test_setting_is_checked_before_it_is_stored_and_then_has_its_effect(self):
        def require_topic(board, _actor, change):
            if change.value and not board.settings.get(settings.TOPIC, change.subject):
                raise Refusal(Code.INVALID_FIELD, "valor")

        def record(board, _actor, change, previous):
            changes.append((previous, board.settings.get(FROZEN, change.subject)))

        changes = []
        on_change(FROZEN, ChangeRule(check=require_topic, effect=record))
        self.open_room()
        self.refused("sem_permissao", "set", setting=FROZEN, value=True, **self.guest)
        self.refused("campo_invalido", "set", setting=FROZEN, value=True, **self.owner)
        self.done("set", setting="topico", value="Férias", **self.owner)
        for is_frozen in True, False:
            self.done("set", setting=FROZEN, value=is_frozen, **self.owner)
        self.assertEqual(changes, [(None, True), (True, None)])

    def test_closure_is_enforced_on_a_board_without_passwords(self):
        self.administer("set", setting=FROZEN, value=True, channel="geral")
        self.refused("sem_permissao", "publish", user="ana", channel="geral", message="oi")


class DeclarationTests(SynchronousTestCase):
    def test_command_must_state_every_permission(self):
        complete = attrs.asdict(PIN, recurse=False) | {"kind": 100}
        for missing in ("payload", "handler", "applies_to", "needs", "who", "when_muted"):
            with self.assertRaises(TypeError):
                CommandRule(**{name: given for name, given in complete.items() if name != missing})

    def test_inconsistent_command_is_rejected(self):
        for change in ({}, {"kind": 100, "needs": Access.NONE}, {"kind": 100, "payload": None}):
            self.assertRaises(ValueError, attrs.evolve, PIN, **change)

    def test_inconsistent_setting_is_rejected(self):
        for setting, change in (
            (settings.BOARD_NAME, {"ends": Ends.WITH_CHANNEL}),
            (settings.BOARD_NAME, {"writer": Writer.MODERATOR}),
            (settings.BOARD_NAME, {"restricts": settings.CLOSURES[settings.ARCHIVED]}),
            (settings.TOPIC, {"ends": Ends.WITH_PASSWORD}),
            (settings.TOPIC, {"ends": Ends.WITH_POST}),
            (settings.TOPIC, {"writer": Writer.SELF}),
            (settings.TOPIC, {"reader": Reader.SELF}),
            (settings.PINNED, {"writer": Writer.OWNER}),
            (settings.PINNED, {"audit": Audit.VALUE}),
            (settings.PINNED, {"merge": Merge.EITHER}),
        ):
            self.assertRaises(ValueError, attrs.evolve, settings.RULES[setting], **change)

    def test_second_or_unreachable_rule_of_a_setting_is_rejected(self):
        for setting in settings.TOPIC, settings.PINNED:
            self.assertRaises(ValueError, on_change, setting, ChangeRule())

    def test_write_must_say_how_its_command_and_its_result_are_built(self):
        @value
        class WithoutDraft(Write[Amended]):
            pass

        @value
        class WithoutResult(Write[About]):
            def draft(self):
                return PIN.draft("geral", None)

        @value
        class WithoutReply(Write):
            def draft(self):
                return PIN.draft("geral", None)

        for request in WithoutDraft, WithoutResult, WithoutReply:
            self.assertRaises(TypeError, operation("x", "x", budget=budgets.WRITE), request)

    def test_state_machine_imports_every_command_and_change_rule(self):
        """The offline commands replay the log, and import only the state machine."""
        for module in pkgutil.iter_modules(handlers.__path__, f"{handlers.__name__}."):
            importlib.import_module(module.name)
        script = (
            "from bulletin.core.board.state_machine import COMMAND_RULES\n"
            "from bulletin.core.board.change_rules import CHANGE_RULES\n"
            "print(*COMMAND_RULES, *CHANGE_RULES)"
        )
        printed = subprocess.check_output([sys.executable, "-c", script], text=True)
        self.assertCountEqual(printed.split(), map(str, [*COMMAND_RULES, *CHANGE_RULES]))
