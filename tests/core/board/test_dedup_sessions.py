"""Tests for operation ids, and for the client sessions that detect retries older than the deduplication window."""

from attrs import evolve
from hypothesis import strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import IdScope, OperationId
from bulletin.core.board.dedup import (
    NUMBER_MAX,
    ClientSessions,
    SessionId,
    pack_sessions,
)
from bulletin.core.board.rows import SessionsRow
from bulletin.core.limits import SESSIONS_PER_USER
from tests.core.board.command_builders import content_of, create, key_of, publish, send, session_of
from tests.support.properties import given, settings


class SessionIdTests(SynchronousTestCase):
    def test_operation_id_is_split_at_the_colon_into_a_hex_session_id_and_a_decimal_counter(self):
        for id_, session, number in (
            ("a:0", "a", 0),
            ("0:17", "0", 17),
            ("00ff:9", "00ff", 9),
            ("DEADbeef:1", "DEADbeef", 1),
            ("f" * 47 + ":" + str(NUMBER_MAX), "f" * 47, NUMBER_MAX),
        ):
            with self.subTest(id_):
                found = session_of(OperationId(IdScope.USER, "ana", id_))
                self.assertEqual(found, SessionId("ana", session, number))

    def test_id_that_is_not_in_session_format_has_no_session(self):
        for id_ in (
            *("", ":", "a:", ":1", "a", "1", "g:1", "a-b:1", "a:1:2", "a:01", "a:00", "a:+1", "a:-1", "a: 1"),
            *(" a:1", "a:1 ", "a:1\n", "a:1.0", "a:1e3", "a:0x1", "a:١", "á:1", "a\n:1", "a:1_0"),
            *(f"a:{NUMBER_MAX + 1}", "a:" + "9" * 17, "a:" + "1" * 60),
        ):
            with self.subTest(id_):
                self.assertIsNone(session_of(OperationId(IdScope.USER, "ana", id_)))

    def test_operation_id_assigned_by_a_broker_belongs_to_no_client_session(self):
        self.assertIsNone(session_of(OperationId(IdScope.BROKER, "", "a:1")))


class HashTests(SynchronousTestCase):
    def test_operation_key_depends_on_scope_user_and_id(self):
        ids = [
            OperationId(IdScope.USER, "ana", "p"),
            OperationId(IdScope.USER, "bia", "p"),
            OperationId(IdScope.USER, "", "p"),
            OperationId(IdScope.BROKER, "", "p"),
            OperationId(IdScope.USER, "ana", "q"),
            OperationId(IdScope.USER, "an", "ap"),
        ]
        self.assertEqual(len({key_of(id_) for id_ in ids}), len(ids))
        self.assertEqual(len(key_of(ids[0])), 16)

    def test_retry_with_a_different_clock_salt_and_timestamp_has_the_same_content_hash(self):
        post = publish("p", "ana", "geral", "text")
        retry = evolve(post, clock=9, salt=b"\0" * 16, timestamp=1.0, sent="1")
        self.assertEqual(content_of(retry), content_of(post))

    def test_content_hash_depends_on_kind_user_target_and_text(self):
        commands = [
            publish("p", "ana", "geral", "text"),
            publish("p", "bia", "geral", "text"),
            publish("p", "ana", "rust", "text"),
            publish("p", "ana", "geral", "texts"),
            send("p", "ana", "geral", "text"),
            create("p", "geral", "ana"),
        ]
        self.assertEqual(len({content_of(command) for command in commands}), len(commands))


class ExpiryTests(SynchronousTestCase):
    def test_evicting_an_operation_expires_its_id_and_all_lower_numbered_ids_of_its_session(self):
        sessions = ClientSessions(())
        self.assertFalse(sessions.is_expired(SessionId("ana", "a", 0)))
        sessions.record_eviction(SessionId("ana", "a", 5), 100)
        sessions.record_eviction(SessionId("ana", "a", 3), 101)
        for number, expected in ((0, True), (3, True), (4, True), (5, True), (6, False)):
            self.assertEqual(sessions.is_expired(SessionId("ana", "a", number)), expected)

    def test_evicting_an_operation_does_not_expire_the_ids_of_other_sessions_or_other_users(self):
        sessions = ClientSessions(())
        sessions.record_eviction(SessionId("ana", "a", 5), 100)
        for other in (SessionId("bia", "a", 1), SessionId("ana", "A", 1), SessionId("ana", "0a", 1)):
            self.assertFalse(sessions.is_expired(other))

    def test_recording_an_evicted_operation_returns_the_database_row_with_the_users_sessions(self):
        sessions = ClientSessions(())
        for number, ordinal in ((5, 100), (3, 101)):
            row = sessions.record_eviction(SessionId("ana", "a", number), ordinal)
            self.assertEqual(row, SessionsRow("ana", pack_sessions([("a", 5, ordinal)])))

    def test_least_recently_used_session_is_dropped_when_a_user_has_too_many_sessions(self):
        sessions = ClientSessions(())
        for n in range(SESSIONS_PER_USER):
            sessions.record_eviction(SessionId("ana", f"{n:x}", 5), 100 + n)
        sessions.record_eviction(SessionId("ana", "0", 6), 200)
        row = sessions.record_eviction(SessionId("ana", "ff", 1), 201)
        kept = [(f"{n:x}", 5, 100 + n) for n in range(2, SESSIONS_PER_USER)]
        self.assertEqual(row.packed, pack_sessions([*kept, ("0", 6, 200), ("ff", 1, 201)]))
        self.assertFalse(sessions.is_expired(SessionId("ana", "1", 5)))
        self.assertTrue(sessions.is_expired(SessionId("ana", "0", 6)))
        self.assertTrue(sessions.is_expired(SessionId("ana", "2", 5)))

    def test_session_limit_applies_per_user(self):
        sessions = ClientSessions(())
        sessions.record_eviction(SessionId("ana", "a", 5), 1)
        for n in range(40):
            sessions.record_eviction(SessionId("bia", f"{n:x}", 5), 2 + n)
        self.assertTrue(sessions.is_expired(SessionId("ana", "a", 5)))

    def test_loading_two_session_rows_for_the_same_user_raises_value_error(self):
        row = SessionsRow("ana", pack_sessions([("a", 1, 1)]))
        self.assertRaises(ValueError, ClientSessions, [row, SessionsRow("bia", b""), row])

    @settings(max_examples=60)
    @given(
        st.lists(
            st.builds(
                SessionId, st.sampled_from("ab"), st.integers(0, 19).map("{:x}".format), st.integers(0, 3)
            ),
            max_size=60,
        ),
        st.integers(0, 60),
        st.randoms(use_true_random=False),
    )
    def test_restored_sessions_behave_like_the_original(self, evictions, cut, random):
        original = ClientSessions(())
        rows = {}
        for ordinal, eviction in enumerate(evictions[:cut], 1):
            rows[eviction.user] = original.record_eviction(eviction, ordinal)
        shuffled = list(rows.values())
        random.shuffle(shuffled)
        restored = ClientSessions(shuffled)
        for ordinal, eviction in enumerate(evictions[cut:], cut + 1):
            self.assertEqual(restored.is_expired(eviction), original.is_expired(eviction))
            self.assertEqual(
                restored.record_eviction(eviction, ordinal), original.record_eviction(eviction, ordinal)
            )
