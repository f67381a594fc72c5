"""Tests for the state machine: one order, one answer per request, and the same state from the same log."""

import hashlib
import os
import subprocess
import sys

import msgpack
from attrs import astuple, evolve, filters
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.change_rules import SettingChange
from bulletin.core.board.commands import encode
from bulletin.core.board.dedup import operation_record, pack_sessions
from bulletin.core.board.model import StreamKind
from bulletin.core.board.rows import (
    INITIAL_DIGEST,
    AppliedState,
    OperationRow,
    PostRow,
    SessionsRow,
    StreamRow,
)
from bulletin.core.board.state_machine import StateMachine, UnknownCommandError
from bulletin.core.errors import Code
from bulletin.core.limits import CLOCK_MAX, DEDUP_WINDOW_OPERATIONS
from bulletin.core.log.interface import position_of
from bulletin.core.store.records import applied_state_values
from tests.core.board.command_builders import (
    KINDS,
    NAMES,
    Driver,
    MemoryTables,
    content_of,
    create,
    drawn_entries,
    key_of,
    login,
    publish,
    send,
)
from tests.equipment.linearizability.command_kinds import CommandKind
from tests.support.properties import given, settings

CHANNEL, INBOX = StreamKind.CHANNEL, StreamKind.INBOX


def new_driver(window=DEDUP_WINDOW_OPERATIONS, users_max=9, channels_max=9):
    return Driver(StateMachine.empty(users_max, channels_max, window))


def visible_state(board):
    """Return all users, channels and stream heads of a state machine."""
    return (
        board.users(None, 10**6),
        board.channels(None, 10**6),
        *(tuple(board.heads(kind)) for kind in KINDS),
    )


def sessions(user, *entries):
    """Return a user's sessions row, given (name, highest evicted number, last use) for each session."""
    return SessionsRow(user, pack_sessions(entries))


def rows(outcome, kind):
    return [row for row in outcome.rows if isinstance(row, kind)]


class RegistrationTests(SynchronousTestCase):
    def test_login_registers_the_user_only_once(self):
        driver = new_driver()
        outcome = driver.apply(login("1", "ana"))
        self.assertFalse(outcome.answer.flag)
        self.assertEqual(rows(outcome, StreamRow), [StreamRow(1, INBOX, "ana", position_of(1, 1))])
        again = driver.apply(login("2", "ana"))
        self.assertTrue(again.answer.flag)
        self.assertEqual(rows(again, StreamRow), [])
        self.assertEqual(again.answer.code, "")
        self.assertEqual(driver.board.users(None, 99), (("ana",), False))

    def test_channel_is_created_only_once(self):
        driver = new_driver()
        self.assertFalse(driver.answer(create("1", "geral")).flag)
        again = driver.answer(create("2", "geral", "ana"))
        self.assertTrue(again.flag)
        self.assertEqual(again.code, "")
        self.assertEqual(driver.board.channels(None, 99), (("geral",), False))

    def test_creating_a_channel_does_not_register_its_creator_as_a_user(self):
        driver = new_driver()
        driver.apply(create("1", "geral", "ana"))
        self.assertFalse(driver.board.has_user("ana"))

    def test_first_post_registers_its_sender(self):
        driver = new_driver()
        driver.apply(create("1", "geral"))
        outcome = driver.apply(publish("2", "ana", "geral"))
        self.assertEqual(rows(outcome, StreamRow), [StreamRow(2, INBOX, "ana", position_of(2, 1))])
        self.assertEqual(outcome.answer.number, 1)
        self.assertTrue(driver.board.has_user("ana"))
        self.assertEqual(rows(driver.apply(publish("3", "ana", "geral")), StreamRow), [])

    def test_first_private_message_registers_its_sender(self):
        driver = new_driver()
        driver.apply(login("1", "ana"))
        driver.apply(send("2", "bia", "ana"))
        self.assertTrue(driver.board.has_user("bia"))

    def test_users_and_channels_are_listed_in_log_order(self):
        driver = new_driver()
        for name in ("zoe", "ana", "mia"):
            driver.apply(login(name, name))
            driver.apply(create(f"c{name}", f"about {name}"))
        self.assertEqual(driver.board.users(None, 99), (("zoe", "ana", "mia"), False))
        self.assertEqual(driver.board.users("zoe", 99), (("ana", "mia"), False))
        self.assertEqual(driver.board.channels(None, 99), (("about zoe", "about ana", "about mia"), False))
        self.assertEqual(
            [head.name for head in driver.board.heads()], ["about zoe", "about ana", "about mia"]
        )

    def test_lookup_by_name_distinguishes_users_from_channels(self):
        driver = new_driver()
        driver.apply_entry(login("1", "ana"), create("2", "geral"))
        board = driver.board
        self.assertTrue(board.has_user("ana"))
        self.assertTrue(board.has_channel("geral"))
        self.assertFalse(board.has_user("geral"))
        self.assertFalse(board.has_channel("ana"))
        self.assertIsNone(board.head(INBOX, "geral"))
        self.assertIsNone(board.head(CHANNEL, "nothing"))
        self.assertEqual(board.head(CHANNEL, "geral").number, 2)


class RefusalTests(SynchronousTestCase):
    def assert_refused(self, driver, command, code, field):
        before = visible_state(driver.board)
        outcome = driver.apply(command)
        self.assertEqual((outcome.answer.code, outcome.answer.field), (code.value.code, field))
        self.assertIsNone(outcome.post)
        self.assertEqual(visible_state(driver.board), before)
        self.assertEqual((outcome.answer.number, outcome.answer.chain), (0, b""))
        return outcome

    def test_post_to_a_missing_channel_is_refused_and_registers_nobody(self):
        driver = new_driver()
        self.assert_refused(driver, publish("1", "ana", "geral"), Code.NO_SUCH_CHANNEL, "canal")
        driver.apply(login("2", "bia"))
        self.assert_refused(driver, publish("3", "ana", "bia"), Code.NO_SUCH_CHANNEL, "canal")

    def test_message_to_a_missing_user_is_refused_and_registers_nobody(self):
        driver = new_driver()
        self.assert_refused(driver, send("1", "ana", "bia"), Code.NO_SUCH_USER, "receptor")
        self.assert_refused(driver, send("2", "ana", "ana"), Code.NO_SUCH_USER, "receptor")
        driver.apply(create("3", "geral"))
        self.assert_refused(driver, send("4", "ana", "geral"), Code.NO_SUCH_USER, "receptor")

    def test_a_user_and_a_channel_cannot_have_the_same_name(self):
        driver = new_driver()
        driver.apply_entry(login("1", "ana"), create("2", "geral"))
        self.assert_refused(driver, login("3", "geral"), Code.NAME_IN_USE, "user")
        self.assert_refused(driver, create("4", "ana"), Code.NAME_IN_USE, "canal")
        self.assert_refused(driver, publish("5", "geral", "geral"), Code.NAME_IN_USE, "user")
        self.assert_refused(driver, send("6", "geral", "ana"), Code.NAME_IN_USE, "user")

    def test_user_and_channel_limits_refuse_new_names_while_existing_ones_keep_working(self):
        driver = new_driver(users_max=1, channels_max=1)
        driver.apply_entry(login("1", "ana"), create("2", "geral"))
        self.assert_refused(driver, login("3", "bia"), Code.FULL, "user")
        self.assert_refused(driver, create("4", "rust"), Code.FULL, "canal")
        self.assert_refused(driver, publish("5", "bia", "geral"), Code.FULL, "user")
        self.assert_refused(driver, send("6", "bia", "ana"), Code.FULL, "user")
        self.assertTrue(driver.answer(login("7", "ana")).flag)
        self.assertTrue(driver.answer(create("8", "geral")).flag)
        self.assertEqual(driver.answer(publish("9", "ana", "geral")).number, 1)

    def test_refused_command_advances_the_lamport_clock_and_its_retry_gets_the_same_refusal(self):
        driver = new_driver()
        refused = driver.apply(publish("1", "ana", "geral"))
        self.assertEqual(refused.answer.clock, 1)
        (row,) = refused.rows
        command = publish("1", "ana", "geral")
        record = operation_record(content_of(command), refused.answer, None)
        self.assertEqual(row, OperationRow(1, key_of(command.operation), record))
        driver.apply(create("2", "geral"))
        again = driver.apply(publish("1", "ana", "geral"))
        self.assertTrue(again.duplicate)
        self.assertEqual(again.answer, refused.answer)
        self.assertEqual(driver.board.head(CHANNEL, "geral").seq, 0)


class PostTests(SynchronousTestCase):
    def test_post_has_the_fields_of_its_command_plus_a_sequence_number_and_log_position(self):
        driver = new_driver()
        driver.apply(create("1", "geral"))
        command = publish(
            "a:1", "ana", "geral", "olá", timestamp=5.0, sent=5000, clock=40, time=1000.0, bound=0.25
        )
        outcome = driver.apply(command, term=3)
        post = outcome.post
        self.assertEqual(
            (post.kind, post.stream, post.seq, post.position, post.id),
            (CHANNEL, "geral", 1, position_of(2, 1), "a:1"),
        )
        self.assertEqual((post.user, post.message, post.salt), ("ana", "olá", command.salt))
        self.assertEqual((post.timestamp, post.sent), (5.0, 5000))
        self.assertEqual((post.clock, post.received, post.uncertainty), (40, 1000.0, 0.25))
        answer = outcome.answer
        self.assertEqual(
            (answer.code, answer.id, answer.number, answer.index, answer.term, answer.chain, answer.clock),
            ("", "a:1", 1, 2, 3, post.chain, 40),
        )
        self.assertEqual(rows(outcome, PostRow), [PostRow(1, post)])

    def test_private_message_is_stored_only_in_the_recipients_inbox(self):
        driver = new_driver()
        driver.apply_entry(login("1", "ana"), login("2", "bia"))
        post = driver.apply(send("3", "ana", "bia")).post
        self.assertEqual((post.kind, post.stream, post.user, post.seq), (INBOX, "bia", "ana", 1))
        self.assertEqual(driver.board.head(INBOX, "bia").seq, 1)
        self.assertEqual(driver.board.head(INBOX, "ana").seq, 0)

    def test_users_can_send_messages_to_themselves(self):
        driver = new_driver()
        driver.apply(login("1", "ana"))
        self.assertEqual(driver.apply(send("2", "ana", "ana")).post.stream, "ana")

    def test_each_stream_has_its_own_sequence_numbers(self):
        driver = new_driver()
        driver.apply_entry(create("1", "geral"), create("2", "rust"), login("3", "bia"))
        seqs = [
            driver.answer(command).number
            for command in (
                publish("4", "ana", "geral"),
                publish("5", "ana", "rust"),
                publish("6", "ana", "geral"),
                send("7", "ana", "bia"),
                publish("8", "bia", "geral"),
            )
        ]
        self.assertEqual(seqs, [1, 1, 2, 1, 3])

    def test_lamport_clock_becomes_the_maximum_of_the_commands_clock_and_the_previous_plus_one(self):
        driver = new_driver()
        clocks = [
            driver.answer(command).clock
            for command in (
                login("1", "ana"),
                create("2", "geral", clock=10),
                publish("3", "ana", "geral", clock=10),
                publish("4", "ana", "nowhere", clock=3),
                send("5", "ana", "ana", clock=30),
                login("6", "bia", clock=CLOCK_MAX),
                login("7", "bia", clock=CLOCK_MAX),
            )
        ]
        self.assertEqual(clocks, [1, 10, 11, 12, 30, CLOCK_MAX, CLOCK_MAX + 1])

    def test_post_dated_before_the_previous_one_is_moved_forward_and_its_uncertainty_grows(self):
        driver = new_driver()
        driver.apply_entry(create("1", "geral"), create("2", "rust"))

        def post(id_, channel, time, bound):
            stored_post = driver.apply(publish(id_, "ana", channel, clock=0, time=time, bound=bound)).post
            return stored_post.received, stored_post.uncertainty

        self.assertEqual(post("3", "geral", 1000.0, 0.5), (1000.0, 0.5))
        self.assertEqual(post("4", "geral", 998.0, 0.5), (1000.0, 2.5))
        self.assertEqual(post("5", "geral", 997.0, None), (1000.0, None))
        self.assertEqual(post("6", "rust", 990.0, 0.0), (990.0, 0.0))
        self.assertEqual(post("7", "geral", 1001.0, 0.25), (1001.0, 0.25))


class DeduplicationTests(SynchronousTestCase):
    def test_a_request_takes_effect_once_however_often_it_is_retried(self):
        driver = new_driver()
        driver.apply(create("1", "geral"))
        command = publish("2", "ana", "geral")
        first = driver.apply(command)
        before_state = driver.board.applied_state()
        for _ in range(3):
            again = driver.apply(evolve(command, clock=77, time=2000.0, bound=None, salt=b"\xaa" * 16))
            self.assertTrue(again.duplicate)
            self.assertEqual(again.answer, first.answer)
            self.assertEqual((again.rows, again.post), ((), None))
        self.assertEqual(driver.board.head(CHANNEL, "geral").seq, 1)
        after = driver.board.applied_state()
        self.assertEqual((after.clock, after.ordinal), (before_state.clock, before_state.ordinal))
        self.assertNotEqual(after.digest, before_state.digest)

    def test_duplicate_within_one_entry_is_detected(self):
        driver = new_driver()
        driver.apply(create("1", "geral"))
        one, two, three = driver.apply_entry(*[publish("2", "ana", "geral")] * 3)
        self.assertEqual([one.duplicate, two.duplicate, three.duplicate], [False, True, True])
        self.assertEqual(three.answer, one.answer)

    def test_id_reused_for_other_content_is_refused_and_the_original_answer_is_kept(self):
        driver = new_driver()
        driver.apply(create("1", "geral"))
        first = driver.apply(publish("2", "ana", "geral", "one"))
        before, before_state = visible_state(driver.board), driver.board.applied_state()
        for other in (
            publish("2", "ana", "geral", "two"),
            publish("2", "ana", "rust", "one"),
            send("2", "ana", "geral", "one"),
            login("2", "ana"),
        ):
            outcome = driver.apply(other)
            self.assertEqual((outcome.answer.code, outcome.answer.field), ("id_reutilizado", "id"))
            self.assertEqual((outcome.duplicate, outcome.rows, outcome.post), (False, (), None))
            self.assertEqual(outcome.answer.clock, before_state.clock)
        self.assertEqual(visible_state(driver.board), before)
        self.assertEqual(driver.board.applied_state().ordinal, before_state.ordinal)
        self.assertEqual(driver.answer(publish("2", "ana", "geral", "one")), first.answer)

    def test_equal_request_ids_from_different_users_or_from_the_broker_are_not_duplicates(self):
        driver = new_driver()
        driver.apply(create("1", "geral"))
        seqs = [
            driver.answer(publish(id_, user, "geral")).number
            for id_, user in (("2", "ana"), ("2", "bia"), ("@2", "ana"), ("@2", "ana"))
        ]
        self.assertEqual(seqs, [1, 2, 3, 3])

    def test_broker_generated_request_id_is_refused_if_reused_for_another_user(self):
        driver = new_driver()
        driver.apply(create("1", "geral"))
        driver.apply(publish("@2", "ana", "geral"))
        self.assertEqual(driver.answer(publish("@2", "bia", "geral")).code, "id_reutilizado")

    def test_retry_runs_again_if_its_id_left_the_dedup_cache_and_has_no_session_prefix(self):
        driver = new_driver(window=2)
        driver.apply(create("1", "geral"))
        for id_, seq in (("p", 1), ("q", 2), ("p", 1), ("r", 3), ("p", 4)):
            self.assertEqual(driver.answer(publish(id_, "ana", "geral")).number, seq)

    def test_retries_and_reused_ids_do_not_evict_other_ids_from_the_dedup_cache(self):
        driver = new_driver(window=2)
        driver.apply(create("1", "geral"))
        driver.apply_entry(publish("p", "ana", "geral"), publish("q", "ana", "geral"))
        for _ in range(5):
            driver.apply(publish("q", "ana", "geral"))
            driver.apply(publish("q", "ana", "geral", "other"))
        self.assertTrue(driver.apply(publish("p", "ana", "geral")).duplicate)

    def test_retry_is_refused_as_expired_if_its_id_left_the_dedup_cache_but_has_a_session_prefix(self):
        driver = new_driver(window=2)
        driver.apply(create("c", "geral"))
        for n in range(1, 6):
            driver.apply(publish(f"a:{n}", "ana", "geral"))
        before, before_state = visible_state(driver.board), driver.board.applied_state()
        for n in (1, 2, 3, 0):
            outcome = driver.apply(publish(f"a:{n}", "ana", "geral"))
            self.assertEqual((outcome.answer.code, outcome.answer.field), ("id_expirado", "id"))
            self.assertEqual((outcome.duplicate, outcome.rows, outcome.post), (False, (), None))
        self.assertEqual(visible_state(driver.board), before)
        self.assertEqual(driver.board.applied_state().ordinal, before_state.ordinal)
        self.assertTrue(driver.apply(publish("a:4", "ana", "geral")).duplicate)
        self.assertEqual(driver.answer(publish("a:6", "ana", "geral")).number, 6)

    def test_id_in_the_dedup_cache_keeps_its_answer_after_a_higher_numbered_id_is_evicted(self):
        driver = new_driver(window=2)
        driver.apply(create("c", "geral"))
        driver.apply(publish("a:9", "ana", "geral"))
        late = driver.apply(publish("a:2", "ana", "geral"))
        evicting = driver.apply(publish("a:10", "ana", "geral"))
        self.assertEqual(rows(evicting, SessionsRow), [sessions("ana", ("a", 9, 4))])
        self.assertEqual(driver.answer(publish("a:2", "ana", "geral")), late.answer)
        self.assertEqual(driver.answer(publish("a:3", "ana", "geral")).code, "id_expirado")

    def test_request_of_an_unregistered_user_runs_again_after_its_id_leaves_the_dedup_cache(self):
        driver = new_driver(window=1)
        driver.apply(publish("a:1", "ana", "geral"))
        outcome = driver.apply(create("c", "geral"))
        self.assertEqual(rows(outcome, SessionsRow), [])
        self.assertEqual(driver.answer(publish("a:1", "ana", "geral")).number, 1)

    def test_request_without_a_user_is_refused_as_expired_after_its_id_leaves_the_dedup_cache(self):
        driver = new_driver(window=1)
        driver.apply(create("a:1", "geral"))
        self.assertEqual(rows(driver.apply(create("a:2", "rust")), SessionsRow), [sessions("", ("a", 1, 2))])
        self.assertEqual(driver.answer(create("a:1", "geral")).code, "id_expirado")


class AppliedStateTests(SynchronousTestCase):
    def test_new_state_machine_has_an_empty_applied_state(self):
        self.assertEqual(StateMachine.empty(9, 9).applied_state(), AppliedState(0, 0, 0, INITIAL_DIGEST))

    def test_empty_entry_advances_the_applied_index(self):
        driver = new_driver()
        driver.apply(login("1", "ana"))
        before = driver.board.applied_state()
        driver.apply_entry()
        self.assertEqual(driver.board.applied_state(), evolve(before, applied=2))

    def test_write_batch_has_the_rows_of_all_commands_and_the_current_applied_state(self):
        driver = new_driver()
        driver.apply_entry(login("1", "ana"), create("2", "geral"))
        driver.apply_entry(publish("3", "ana", "geral"))
        applied = driver.board.write_batch(driver.outcomes)
        self.assertEqual(applied.applied_state, driver.board.applied_state())
        self.assertEqual(
            [type(row) for row in applied.rows],
            [StreamRow, OperationRow, StreamRow, OperationRow, PostRow, OperationRow],
        )

    def test_applied_state_and_write_batch_raise_while_a_log_entry_is_only_partly_applied(self):
        board = StateMachine.empty(9, 9)
        board.apply(position_of(1, 1), 1, encode(login("1", "ana")))
        self.assertRaises(AssertionError, board.applied_state)
        self.assertRaises(AssertionError, board.write_batch, ())

    def test_applying_out_of_order_fails_an_assertion(self):
        driver = new_driver()
        driver.apply(login("1", "ana"))
        encoded = encode(login("2", "bia"))
        self.assertRaises(AssertionError, driver.board.apply, position_of(1, 1), 1, encoded)
        self.assertRaises(AssertionError, driver.board.apply, position_of(1, 2), 1, encoded)
        self.assertRaises(AssertionError, driver.board.finish_entry, 0)
        driver.board.apply(position_of(3, 1), 1, encoded)
        self.assertRaises(AssertionError, driver.board.finish_entry, 2)

    def test_log_positions_may_have_gaps(self):
        driver = new_driver()
        driver.apply(login("1", "ana"))
        driver.board.apply(position_of(70, 9), 1, encode(login("2", "bia")))
        driver.board.finish_entry(75)
        self.assertEqual(driver.board.applied_state().applied, 75)


class UnreadableCommandTests(SynchronousTestCase):
    def test_unreadable_command_raises_and_changes_nothing(self):
        setting = SettingChange("cor", "", "", "azul").pack()
        of_a_newer_version = encode(evolve(login("2", "ana"), kind=CommandKind.SET, payload=setting))
        for encoded in (b"", b"\xc1", msgpack.packb([2, "of a newer version"]), of_a_newer_version):
            with self.subTest(encoded):
                driver = new_driver()
                driver.apply(login("1", "ana"))
                before = visible_state(driver.board)
                error = self.assertRaises(
                    UnknownCommandError, driver.board.apply, position_of(2, 1), 1, encoded
                )
                self.assertEqual(error.position, position_of(2, 1))
                self.assertIn("entry 2", str(error))
                self.assertEqual(visible_state(driver.board), before)

    def test_error_names_the_unknown_command_format(self):
        board = StateMachine.empty(9, 9)
        error = self.assertRaises(UnknownCommandError, board.apply, position_of(1, 1), 1, msgpack.packb([2]))
        self.assertIn("format 2", str(error))


class PropertyTests(SynchronousTestCase):
    @given(drawn_entries)
    def test_random_commands_get_increasing_clocks_gapless_seqs_and_the_same_answer_on_retry(self, entries):
        driver = new_driver(users_max=3, channels_max=2)
        for commands in entries:
            driver.apply_entry(*commands)
        clock = 0
        heads = {}
        answers = {}
        commands = [command for entry in entries for command in entry]
        for command, outcome in zip(commands, driver.outcomes, strict=True):
            content = (command.kind, command.user, command.target, command.message)
            first = answers.setdefault(command.operation, (content, outcome.answer))
            if outcome.duplicate:
                self.assertEqual((content, outcome.answer), first)
            elif outcome.answer.code == Code.ID_REUSED.value.code:
                self.assertNotEqual(content, first[0])
                self.assertEqual(outcome.answer.clock, clock)
            else:
                self.assertEqual(outcome.answer, first[1])
                self.assertEqual(outcome.answer.clock, max(clock + 1, command.clock))
                clock = outcome.answer.clock
            post = outcome.post
            self.assertEqual(post is None, outcome.answer.number == 0 or outcome.duplicate)
            if post is not None:
                seq, received = heads.get((post.kind, post.stream), (0, 0.0))
                self.assertEqual(post.seq, seq + 1)
                self.assertEqual(post.received, max(received, command.time))
                heads[post.kind, post.stream] = (post.seq, post.received)
        users, channels = (driver.board.users(None, 999)[0], driver.board.channels(None, 999)[0])
        self.assertEqual(set(users) & set(channels), set())
        self.assertLessEqual(len(users), 3)
        self.assertLessEqual(len(channels), 2)
        for kind, name in ((kind, name) for kind in KINDS for name in NAMES):
            head = driver.board.head(kind, name)
            if head is not None:
                self.assertEqual((head.seq, head.received), heads.get((kind, name), (0, 0.0)))

    @given(drawn_entries, st.integers(0, 20), st.integers(1, 6), st.integers(0, 3))
    def test_state_machine_restored_at_any_point_behaves_like_the_original(self, entries, cut, window, spare):
        original = new_driver(window, users_max=4, channels_max=3)
        tables = MemoryTables(4, 3, window, spare)
        for commands in entries[:cut]:
            tables.write(original.board.write_batch(original.apply_entry(*commands)))
        replica = Driver(StateMachine(tables.restored(), window), original.index)
        self.assertEqual(replica.board.applied_state(), original.board.applied_state())
        self.assertEqual(visible_state(replica.board), visible_state(original.board))
        for commands in entries[cut:]:
            self.assertEqual(replica.apply_entry(*commands), original.apply_entry(*commands))
            self.assertEqual(replica.board.applied_state(), original.board.applied_state())
        self.assertEqual(visible_state(replica.board), visible_state(original.board))

    @settings(max_examples=50)
    @given(drawn_entries, st.integers(1, 6), st.data())
    def test_stored_state_does_not_depend_on_write_batching(self, entries, window, data):
        one, two = new_driver(window), new_driver(window)
        written = MemoryTables(9, 9, window)
        batched = MemoryTables(9, 9, window)
        pending = []
        for commands in entries:
            written.write(one.board.write_batch(one.apply_entry(*commands)))
            pending += two.apply_entry(*commands)
            if data.draw(st.booleans()):
                batched.write(two.board.write_batch(pending))
                pending = []
        batched.write(two.board.write_batch(pending))
        self.assertEqual(batched.restored(), written.restored())
        self.assertEqual(batched.posts, written.posts)

    def test_any_difference_in_outcomes_changes_the_digest(self):
        script = [create("1", "geral"), login("2", "ana"), publish("3", "ana", "geral"), login("4", "bia")]

        def digest(commands):
            driver = new_driver()
            for command in commands:
                driver.apply(command)
            return driver.board.applied_state().digest

        others = [
            script[:3],
            [*script[:2], script[3], script[2]],
            [*script[:2], publish("3", "ana", "geral", "other"), script[3]],
            [*script[:2], evolve(script[2], salt=b"\0" * 16), script[3]],
            [*script[:2], evolve(script[2], time=1.0), script[3]],
            [script[0], login("2", "ana", clock=2), *script[2:]],
            [script[0], login("9", "ana"), *script[2:]],
            [*script, script[3]],
        ]
        digests = {digest(script), *map(digest, others)}
        self.assertEqual(
            len(digests), len(others)
        )  # one variant has the same digest, as its clock changes no outcome

    def test_inconsistent_stored_data_is_rejected(self):
        driver = new_driver(window=2)
        tables = MemoryTables(9, 9, 2)
        for command in (login("1", "ana"), login("2", "bia"), login("3", "ana")):
            tables.write(driver.board.write_batch(driver.apply_entry(command)))
        restored = tables.restored()
        StateMachine(restored, 2)
        for name, broken in {
            "an operation is missing": evolve(restored, operations=()),
            "an operation is too many": evolve(restored, operations=restored.operations * 2),
            "a user is missing": evolve(restored, streams=restored.streams[1:]),
            "the marks are behind": evolve(restored, applied_state=evolve(restored.applied_state, ordinal=2)),
        }.items():
            with self.subTest(name):
                self.assertRaises(ValueError, StateMachine, broken, 2)


def stored(row):
    """Return a row as plain values. For a post, include only the fields that every post has."""
    values = astuple(row)
    return (values[0], values[1][:15]) if isinstance(row, PostRow) else values


def golden():
    """Apply a fixed log, and return its packed rows, answers and applied state, and the digest."""
    driver = new_driver(window=3)
    script = [
        [create("a:1", "geral", "ana"), login("a:2", "ana")],
        [],
        [publish("a:3", "ana", "geral", "olá"), publish("a:3", "ana", "geral", "olá")],
        [send("p", "bia", "ana", "oi", sent="2026-01-01T00:00:00Z"), send("p", "bia", "ana", "não")],
        [publish("@00ff", "bia", "geral", "", clock=50, time=990.0, bound=None)],
        [publish("q", "caio", "rust"), login("a:1", "ana"), login("s", "geral"), login("t", "ana")],
    ]
    for commands in script:
        driver.apply_entry(*commands)
    applied = driver.board.write_batch(driver.outcomes)
    replicated = filters.exclude("reason")  # a reason may differ between versions
    plain = [
        [[type(row).__name__, stored(row)] for row in applied.rows],
        [
            [outcome.position, astuple(outcome.answer, filter=replicated), outcome.duplicate]
            for outcome in driver.outcomes
        ],
        list(applied_state_values(applied.applied_state)),
    ]
    return msgpack.packb(plain), applied.applied_state.digest


class DeterminismTests(SynchronousTestCase):
    def test_fixed_log_gives_the_recorded_rows_and_digest(self):
        plain, digest = golden()
        self.assertEqual(
            (hashlib.sha256(plain).hexdigest(), digest.hex()),
            (
                "04f057a489ce5fdaa1cac205a95b5d55b82e6277067020254bc18b2908e5baa5",
                "3cc7f02f7b7a9a733535fdffde13fe35c86401f27fa46f5dca7bb87fd87b04ef",
            ),
        )

    def test_outcomes_do_not_depend_on_the_hash_seed(self):
        here = golden()
        code = "import sys; from tests.core.board.test_state_machine import golden; sys.stdout.buffer.write(b''.join(golden()))"
        for seed in ("0", "4242"):
            with self.subTest(seed):
                process = subprocess.run(
                    [sys.executable, "-c", code],
                    env={**os.environ, "PYTHONHASHSEED": seed, "PYTHONPATH": os.pathsep.join(sys.path)},
                    capture_output=True,
                    check=True,
                    timeout=60,
                )
                self.assertEqual(process.stdout, b"".join(here))
