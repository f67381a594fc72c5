"""Tests that small writes of several accounts share log entries, and that nothing else waits."""

from bulletin.core.errors import Code
from bulletin.core.group_commit import CONTENTION_SECONDS, LOOP_SECONDS, PENDING_MAX
from bulletin.core.server.replica import SMALL_WRITE_DELAY_SECONDS
from tests.core.server.case import AccountsTestCase
from tests.support.board_size import on_three_servers

COMMIT_SECONDS = 0.045
"""An upper bound for an undelayed write on the in-memory board."""

POSITION = "set", {"setting": "lido", "which": "geral", "value": 1}
THREAD_POSITION = "mark_thread", {"channel": "geral", "thread": 1, "seq": 1}
REACTION = "react", {"channel": "geral", "seq": 1, "emoji": "👍"}
VOTE = "vote", {"channel": "geral", "seq": 1, "options": [1]}
POST = "publish", {"channel": "geral", "message": "oi"}


@on_three_servers
class GroupCommitTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.logins = [
            {"user": user, "token": self.token(user)}
            for user in (f"aluno {letter * 2}" for letter in "abcdefghjkmnopqrstuv")
        ]
        self.done("poll", **self.logins[0], channel="geral", question="Quando?", options=["hoje", "amanhã"])

    def send(self, write, account=0):
        service, fields = write
        return self.cluster.send(service, **self.logins[account % len(self.logins)], **fields)

    def seconds_for(self, *calls):
        """Wait until the calls have succeeded, and return how long that took."""
        start = self.cluster.now.monotonic
        self.cluster.until(lambda: all(call.ok for call in calls))
        return self.cluster.now.monotonic - start

    def contend(self):
        self.seconds_for(*(self.send(VOTE, account) for account in range(3)))
        self.cluster.run(LOOP_SECONDS)

    def test_small_writes_of_a_crowd_share_entries(self):
        for write, entries_max in ((POSITION, 6), (THREAD_POSITION, 6), (VOTE, 25), (REACTION, 45)):
            self.contend()
            before, calls = self.cluster.leader.replica.applied, []
            for account in range(60):
                calls.append(self.send(write, account))
                self.cluster.run(0.02)
            self.seconds_for(*calls)
            self.assertLessEqual(self.cluster.leader.replica.applied - before, entries_max, write)

    def test_rows_of_small_writes_linger_until_something_needs_the_tables(self):
        leader = self.cluster.leader
        for write, flush in (
            (VOTE, lambda: self.cluster.run(SMALL_WRITE_DELAY_SECONDS / 2)),
            (POSITION, lambda: self.send(POST)),
            (REACTION, lambda: leader.input(leader.core.await_tables, self.assertTrue)),
        ):
            self.cluster.run(2 * SMALL_WRITE_DELAY_SECONDS)
            self.seconds_for(self.send(write, 1))
            self.cluster.run(0.45)
            self.assertLess(leader.replica.written, leader.replica.applied, write)
            flush()
            self.cluster.run(0.45)
            self.assertEqual(leader.replica.written, leader.replica.applied, write)

    def test_shutdown_leaves_no_rows_in_the_buffer(self):
        leader = self.cluster.leader
        self.cluster.run(2 * SMALL_WRITE_DELAY_SECONDS)
        self.seconds_for(self.send(REACTION))
        acknowledged = leader.replica.applied
        for server in self.cluster.servers:
            server.input(server.core.drain)
        self.cluster.run(COMMIT_SECONDS)
        self.assertGreaterEqual(leader.replica.written, acknowledged)

    def test_most_urgent_write_bounds_the_wait_of_all(self):
        for write, delay in ((POSITION, 0.25), (VOTE, 0.05), (REACTION, 0.05), (POST, 0)):
            self.contend()
            position = self.send(POSITION)
            self.cluster.run(COMMIT_SECONDS)
            self.assertFalse(position.ok)
            self.assertLess(self.seconds_for(position, self.send(write, 1)), delay + COMMIT_SECONDS, write)

    def test_write_that_has_waited_at_its_sender_does_not_wait_again(self):
        self.contend()
        service, fields = POSITION
        self.assertLess(self.seconds_for(self.send((service, fields | {"agrupado": True}))), COMMIT_SECONDS)

    def test_crowd_cannot_go_on_reacting_to_a_deleted_post(self):
        service, fields = REACTION
        self.seconds_for(self.send(REACTION, 1), self.send(REACTION, 2))
        self.done("delete", **self.logins[0], channel="geral", seq=1)
        for login in self.logins[3:5]:
            self.assertEqual(self.ask(service, **login, **fields)["erro"], Code.NO_SUCH_POST.value.code)

    def test_lone_script_does_not_wait(self):
        self.contend()
        self.cluster.run(CONTENTION_SECONDS)
        for account in range(6):
            self.assertLess(self.seconds_for(self.send(POSITION, account)), COMMIT_SECONDS)
        self.assertLess(self.seconds_for(*(self.send(POSITION) for _ in range(5))), COMMIT_SECONDS)

    def test_loop_on_a_busy_board_waits_only_once(self):
        self.contend()
        waits = [self.seconds_for(self.send(POSITION)) > COMMIT_SECONDS for _ in range(4)]
        self.assertEqual(waits, [True, False, False, False])

    def test_full_group_does_not_wait(self):
        self.contend()
        calls = [self.send(POSITION, account) for account in range(PENDING_MAX + 5)]
        self.assertLess(self.seconds_for(*calls), COMMIT_SECONDS)

    def test_waiting_write_survives_the_leaders_crash(self):
        self.contend()
        position = self.send(POSITION)
        self.cluster.run(COMMIT_SECONDS)
        self.assertFalse(position.ok)
        self.cluster.leader.kill()
        self.seconds_for(position)
        self.assertEqual(self.cluster.leader.replica.board.settings.get("lido", "aluno aa", "geral"), 1)
