"""Tests that commands from earlier revisions keep their results.

One server may apply such a command before an upgrade, and another server after it.
"""

import msgpack
from attrs import evolve
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import AuthMethod, Findings
from bulletin.core.board.post_completion import complete_post
from bulletin.core.board.rows import EditRow
from bulletin.core.board.state_machine import StateMachine
from tests.core.board.command_builders import Driver, create, login, publish
from tests.equipment.linearizability.command_kinds import CommandKind

HEART, RED_HEART = "\u2764", "\u2764\ufe0f"


class EarlierCommandTests(SynchronousTestCase):
    def setUp(self):
        self.driver = Driver(StateMachine.empty(10, 10))
        self.driver.apply_entry(login("1", "ana"), create("2", "geral"))
        self.post = self.driver.apply(publish("3", "ana", "geral")).post

    def apply(self, kind, target, payload, user="ana", **fields):
        """Apply a command, and return its error code, which is empty on success."""
        command = publish(f"n{self.driver.index}", user, target, "", **fields)
        return self.driver.answer(evolve(command, kind=kind, payload=msgpack.packb(payload))).code

    def react(self, user, *payload, **fields):
        return self.apply(CommandKind.REACT, "geral", [False, 1, *payload], user, **fields)

    def reactions(self):
        return complete_post(self.driver.board, self.post).reactions

    def test_emoji_stored_with_and_without_variation_selector_is_one_reaction(self):
        for user, emoji in (("ana", HEART), ("bia", RED_HEART), ("ana", RED_HEART)):
            self.react(user, emoji)
        self.assertEqual(self.reactions(), ((RED_HEART, ("ana", "bia")),))
        self.react("ana", HEART, True, revision=1)
        self.assertEqual(self.reactions(), ((RED_HEART, ("bia",)),))

    def test_old_rules_count_variants_of_one_emoji_separately_towards_the_20_emojis_per_post(self):
        for emoji in (HEART, *map(chr, range(0x1F600, 0x1F600 + 19))):
            self.react("ana", emoji)
        self.assertEqual(self.react("bia", RED_HEART), "cheio")
        self.assertEqual(self.react("bia", RED_HEART, revision=1), "")

    def test_upload_under_the_old_rules_does_not_evict_idle_uploads_to_free_space(self):
        self.apply(CommandKind.SET, "", ["espaco_aberto", "", "", 200_000], auth=AuthMethod.ADMINISTRATOR)
        self.assertEqual(self.apply(CommandKind.UPLOAD, "a" * 32, [1, 200_000]), "")
        self.assertEqual(self.apply(CommandKind.UPLOAD, "b" * 32, [1, 200_000], time=9000.0), "sem_espaco")
        self.assertEqual(self.apply(CommandKind.UPLOAD, "b" * 32, [1, 200_000], time=9000.0, revision=1), "")

    def test_edit_stores_mentions_from_revision_3(self):
        for revision, expected in (2, None), (3, ("bia",)):
            edit = publish(f"e{revision}", "ana", "geral", "@bia", auth=AuthMethod.TOKEN, revision=revision)
            findings = Findings(author="ana", mentions=["bia"]).pack()
            edit = evolve(
                edit, kind=CommandKind.EDIT, payload=msgpack.packb([False, 1, "ana"]), findings=findings
            )
            self.assertEqual(
                [row.mentions for row in self.driver.apply(edit).rows if type(row) is EditRow], [expected]
            )

    def test_id_that_was_evicted_under_the_old_rules_is_still_refused(self):
        driver = Driver(StateMachine.empty(10, 10, window=2))
        first = publish("ab:1", "ana", "geral", revision=2)
        driver.apply_entry(create("c", "geral"), first, login("x", "bia"), login("y", "bia"))
        self.assertEqual(driver.answer(evolve(first, revision=3)).code, "id_expirado")

    def test_command_retried_under_newer_rules_gets_its_original_answer(self):
        payload = msgpack.packb([False, 1, HEART])
        earlier = evolve(publish("r", "ana", "geral", ""), kind=CommandKind.REACT, payload=payload)
        self.assertEqual(self.driver.answer(earlier), self.driver.answer(evolve(earlier, revision=1)))

    def test_muted_user_can_set_the_topic_under_the_old_rules_but_not_under_the_new(self):
        self.apply(CommandKind.SET, "", ["silenciado", "geral", "ana", 60], auth=AuthMethod.ADMINISTRATOR)
        self.assertEqual(self.apply(CommandKind.SET, "", ["topico", "geral", "", "spam"]), "")
        self.assertEqual(
            self.apply(CommandKind.SET, "", ["topico", "geral", "", "spam"], revision=1), "silenciado"
        )
