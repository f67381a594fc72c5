"""Tests of servers that join and leave a running board."""

from bulletin.core.server.cluster.membership import LEARNER_REMOVAL_SECONDS
from bulletin.core.server.cluster.membership_messages import (
    ChangeVoter,
    ListServers,
    ServerList,
    VoterChangeOutcome,
)
from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import MemoryServer


class MembershipChangeTests(BoardTestCase):
    def setUp(self) -> None:
        self.board = self.cluster(11)

    def ask(self, server: MemoryServer, question):
        """Send an administrator's request to a server, and wait for the answer."""
        answers = []
        server.input(server.core.administer, question, answers.append)
        self.board.until(lambda: bool(answers))
        return answers[0]

    def set_vote(self, by: MemoryServer, member: bytes, votes: bool) -> VoterChangeOutcome:
        """Repeat a vote change until it is done or permanently refused, and return the outcome."""
        outcome = VoterChangeOutcome.WAIT
        until = self.board.now.monotonic + 60
        while outcome in {VoterChangeOutcome.WAIT, VoterChangeOutcome.BEHIND, VoterChangeOutcome.NO_LEADER}:
            self.assertLess(self.board.now.monotonic, until, outcome)
            outcome = self.ask(by, ChangeVoter(member, votes)).outcome
            self.board.run(0.05)
        return outcome

    def voters(self) -> set[str]:
        self.board.settle()
        (names,) = {
            tuple(voter.name for voter in server.replica.membership.voters) for server in self.board.alive
        }
        return set(names)

    def join(self, name: str = "") -> MemoryServer:
        server = self.board.add(name)
        self.board.until(lambda: not self.board.unready())
        return server

    def test_new_server_joins_automatically_as_a_learner_and_serves_reads(self) -> None:
        self.publish(self.board, 3, "a")
        fourth = self.join()
        self.board.settle()
        self.assertEqual(len(self.board.digests()), 1)
        self.assertEqual(self.voters(), {"s1", "s2", "s3"})
        self.assertEqual(self.board.through(fourth, "channels")["channels"], ["geral"])

    def test_new_server_does_not_log_old_membership_changes(self) -> None:
        fourth = self.join()
        self.assertEqual(self.set_vote(fourth, fourth.disk.member, True), VoterChangeOutcome.DONE)
        fifth = self.join()
        self.board.run(1)
        self.assertEqual([event for event in fifth.events if fourth.name in event], [])
        self.assertEqual(sum(f"add {fifth.name}" in event for event in fifth.events), 1)

    def test_new_server_gets_a_snapshot_if_the_log_is_trimmed(self) -> None:
        self.board = self.cluster(12, retained=8)
        self.publish(self.board, 40, "a")
        self.board.run(22)
        fourth = self.join()
        self.board.settle()
        self.assertEqual(fourth.installs, 1)
        self.assertEqual(len(self.board.digests()), 1)

    def test_learner_is_not_promoted_before_it_has_caught_up(self) -> None:
        """A new server may never answer, but as a voter it would still raise the quorum."""
        self.publish(self.board, 3, "a")
        fourth = self.board.add()
        self.board.blocked.add(fourth.name)
        member = fourth.disk.member
        leader = self.board.leader
        assert leader is not None
        self.board.until(lambda: leader.replica.membership.find(member) is not None)
        self.assertEqual(self.set_vote(leader, member, True), VoterChangeOutcome.SILENT)
        self.board.blocked.clear()
        self.board.until(lambda: not self.board.unready())
        self.assertEqual(self.set_vote(leader, member, True), VoterChangeOutcome.DONE)

    def test_two_promoted_learners_let_the_board_survive_two_failures(self) -> None:
        """The promotion is requested through a server that is not the leader."""
        fourth, fifth = self.join(), self.join()
        for server in (fourth, fifth):
            self.assertEqual(self.set_vote(fourth, server.disk.member, True), VoterChangeOutcome.DONE)
        self.assertEqual(self.voters(), {"s1", "s2", "s3", "s4", "s5"})
        for server in self.board.servers[:2]:
            server.kill()
        self.board.until(lambda: not self.board.unready())
        self.assertEqual(self.board.ask("channel", channel="rust")["status"], "sucesso")

    def test_all_servers_can_be_replaced_one_by_one(self) -> None:
        """The board also restarts without the reference after all of its initial servers are gone."""
        for number in range(3):
            old = self.board.servers[number]
            new = self.join()
            self.assertEqual(self.set_vote(old, new.disk.member, True), VoterChangeOutcome.DONE)
            self.assertEqual(self.set_vote(new, old.disk.member, False), VoterChangeOutcome.DONE)
            old.kill()
            self.board.until(lambda: not self.board.unready())
            self.publish(self.board, 2, f"{number}")
        self.assertEqual(self.voters(), {"s4", "s5", "s6"})
        self.assertFalse([text for server in self.board.servers for text in server.events if "None" in text])
        self.board.reference_up = False
        for server in self.board.servers[3:]:
            server.kill()
        self.board.start(*self.board.servers[3:])
        self.board.until(lambda: not self.board.unready())
        self.assertEqual(self.board.ask("channels")["channels"], ["geral"])

    def test_server_with_a_lost_disk_can_be_replaced_under_the_same_name(self) -> None:
        lost = self.board.servers[1]
        lost.kill()
        new = self.join("s2")
        advice = [text for server in self.board.alive for text in server.events if " s2" in text]
        self.assertTrue(any(text.endswith("replace s2") for text in advice), advice)
        self.assertFalse(
            [text for text in advice if text.endswith("add s2")], "the lost one would keep its vote"
        )
        for _ in range(5):  # The next server then receives the log in several messages.
            self.board.ask("publish", channel="geral", user="ana", message="a" * 60_000)
        self.assertEqual(self.set_vote(new, new.disk.member, True), VoterChangeOutcome.DONE)
        self.board.run(LEARNER_REMOVAL_SECONDS)
        self.ask(new, ChangeVoter(lost.disk.member, False))
        self.board.run(0.5)  # The demoted server is removed before the administrator retries.
        self.assertEqual(self.set_vote(new, lost.disk.member, False), VoterChangeOutcome.DONE)
        later = self.join()
        self.assertFalse(
            [text for text in later.events if text.endswith(" s2")], "s2 has its vote back by now"
        )
        later.kill()
        self.board.servers[0].kill()
        self.board.until(lambda: not self.board.unready())
        self.assertEqual(self.board.ask("channel", channel="rust")["status"], "sucesso")

    def test_promoting_or_demoting_a_voter_is_refused_if_it_would_endanger_the_quorum(self) -> None:
        one, two, three = self.board.servers
        two.kill()
        self.board.run(3)
        self.assertEqual(self.set_vote(one, three.disk.member, False), VoterChangeOutcome.MAJORITY)
        self.assertEqual(self.set_vote(one, b"x" * 16, True), VoterChangeOutcome.UNKNOWN)
        fourth = self.join()
        fourth.kill()
        self.board.run(3)
        self.assertEqual(self.set_vote(one, fourth.disk.member, True), VoterChangeOutcome.SILENT)

    def test_server_with_a_stale_data_directory_does_not_count_towards_the_quorum(self) -> None:
        """It answers, but its acknowledgements don't count, so the change would never commit."""
        one, two, three = sorted(self.board.servers, key=lambda server: server.is_leader)
        two.kill()
        copy = two.disk.copy()
        two.start()
        self.board.until(lambda: not self.board.unready())
        self.publish(self.board, 3, "a")
        self.board.run(1)
        two.kill()
        two.disk = copy
        two.start()
        self.board.run(5)
        self.assertEqual(len(self.board.unready()), 1)
        self.assertEqual(self.set_vote(three, one.disk.member, False), VoterChangeOutcome.MAJORITY)

    def rows(self) -> list[tuple[str, bool]]:
        """Return the name of each member and whether it is a voter."""
        self.board.run(0.05)  # The leader answers instantly, so polling would never advance time.
        answer = self.ask(self.board.servers[0], ListServers())
        assert isinstance(answer, ServerList)
        return [(row.name, row.votes) for row in answer.rows]

    def test_dead_learner_is_removed_and_can_rejoin(self) -> None:
        fourth = self.join()
        fourth.kill()
        voters = [(f"s{number}", True) for number in (1, 2, 3)]
        self.board.run(LEARNER_REMOVAL_SECONDS - 5)
        self.assertEqual(len(self.rows()), 4)
        self.board.until(lambda: sorted(self.rows()) == voters, 2 * LEARNER_REMOVAL_SECONDS)
        self.board.run(10)
        self.assertEqual(sorted(self.rows()), voters, "it was let in again, although it is gone")
        fourth.start()
        self.board.until(lambda: not self.board.unready())
        self.board.until(lambda: sorted(self.rows()) == [*voters, ("s4", False)])

    def test_log_entries_do_not_grow_after_several_servers_have_joined_and_been_removed(self) -> None:
        """A container without a volume is a new server at every start."""

        def bytes_of_a_post(tag: str) -> int:
            before = self.board.leader.replica.log.status().size
            self.publish(self.board, 1, tag)
            return self.board.leader.replica.log.status().size - before

        self.board.run(5)  # Posts have no error bound until the clocks are synchronized.
        first = bytes_of_a_post("a")
        for _ in range(5):
            self.join().kill()
        self.board.until(lambda: len(self.rows()) == 3, 3 * LEARNER_REMOVAL_SECONDS)
        later = min(map(bytes_of_a_post, "bc"))  # One of the posts may start a new log file.
        self.assertLess(later, first + 10)  # The Lamport clock takes more bytes by now.

    def test_learner_cut_off_from_the_leader_is_not_removed_while_the_reference_service_hears_from_it(
        self,
    ) -> None:
        """Otherwise it would be removed and rejoin in an endless loop."""
        self.join()
        self.board.blocked.add("s4")
        self.board.run(LEARNER_REMOVAL_SECONDS + 5)
        self.assertEqual(len(self.rows()), 4)
        self.assertFalse([text for text in self.board.servers[0].events if "has left" in text])

    def test_learner_that_has_just_died_is_not_promoted(self):
        """With a fourth voter, the two remaining servers would not be a quorum."""
        fourth = self.join()
        leader = self.board.leader
        fourth.kill()
        next(server for server in self.board.alive if server is not leader).kill()
        self.assertEqual(self.set_vote(leader, fourth.disk.member, True), VoterChangeOutcome.SILENT)
        self.publish(self.board, 1, "a")
