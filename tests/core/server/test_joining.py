"""Servers come and go while the board is used."""

from bulletin.core.server.membership import GONE_SECONDS as GONE, ListServers, Outcome, Servers, SetVote
from tests.core.server.case import BoardTestCase
from tests.support.memory_cluster import Server


class Joining(BoardTestCase):
    def setUp(self) -> None:
        self.board = self.cluster(11)

    def ask(self, server: Server, question):
        """Ask as an administrator of a server, and wait for the answer."""
        answers = []
        server.input(server.core.administer, question, answers.append)
        self.board.until(lambda: bool(answers))
        return answers[0]

    def set_vote(self, by: Server, member: bytes, votes: bool) -> Outcome:
        """Ask until it is done, or refused for good."""
        outcome = Outcome.WAIT
        until = self.board.now.monotonic + 60
        while outcome in {Outcome.WAIT, Outcome.BEHIND, Outcome.NO_LEADER}:
            self.assertLess(self.board.now.monotonic, until, outcome)
            outcome = self.ask(by, SetVote(member, votes)).outcome
            self.board.run(0.05)
        return outcome

    def voters(self) -> set[str]:
        self.board.settle()
        (names,) = {
            tuple(voter.name for voter in server.replica.roster.voters) for server in self.board.alive
        }
        return set(names)

    def join(self, name: str = "") -> Server:
        server = self.board.add(name)
        self.board.until(lambda: not self.board.unready())
        return server

    def test_one_more_joins_by_itself(self) -> None:
        """It has everything, and answers, but has no vote."""
        self.publish(self.board, 3, "a")
        fourth = self.join()
        self.board.settle()
        self.assertEqual(len(self.board.digests()), 1)
        self.assertEqual(self.voters(), {"s1", "s2", "s3"})
        self.assertEqual(self.board.through(fourth, "channels")["channels"], ["geral"])

    def test_a_new_server_reports_no_changes_of_long_ago(self) -> None:
        fourth = self.join()
        self.assertEqual(self.set_vote(fourth, fourth.disk.member, True), Outcome.DONE)
        fifth = self.join()
        self.board.run(1)
        self.assertEqual([event for event in fifth.events if fourth.name in event], [])
        self.assertEqual(sum(f"add {fifth.name}" in event for event in fifth.events), 1)

    def test_a_server_joins_by_tables_where_the_log_is_trimmed(self) -> None:
        self.board = self.cluster(12, retained=8)
        self.publish(self.board, 40, "a")
        self.board.run(22)
        fourth = self.join()
        self.board.settle()
        self.assertEqual(fourth.installs, 1)
        self.assertEqual(len(self.board.digests()), 1)

    def test_no_vote_before_it_has_the_log(self) -> None:
        """A server that has just joined may never answer: with a vote it would count for the majority all the same."""
        self.publish(self.board, 3, "a")
        fourth = self.board.add()
        self.board.blocked.add(fourth.name)
        member = fourth.disk.member
        leader = self.board.leader
        assert leader is not None
        self.board.until(lambda: leader.replica.roster.find(member) is not None)
        self.assertEqual(self.set_vote(leader, member, True), Outcome.SILENT)
        self.board.blocked.clear()
        self.board.until(lambda: not self.board.unready())
        self.assertEqual(self.set_vote(leader, member, True), Outcome.DONE)

    def test_votes_change_by_command(self) -> None:
        """Any server takes the command; with the new vote the board survives what it would not have survived before."""
        fourth, fifth = self.join(), self.join()
        for server in (fourth, fifth):
            self.assertEqual(self.set_vote(fourth, server.disk.member, True), Outcome.DONE)
        self.assertEqual(self.voters(), {"s1", "s2", "s3", "s4", "s5"})
        for server in self.board.servers[:2]:
            server.kill()
        self.board.until(lambda: not self.board.unready())
        self.assertEqual(self.board.ask("channel", channel="rust")["status"], "sucesso")

    def test_all_servers_are_replaced(self) -> None:
        """One after the other, the leader too; then the founders are gone, and a restart finds its way."""
        for number in range(3):
            old = self.board.servers[number]
            new = self.join()
            self.assertEqual(self.set_vote(old, new.disk.member, True), Outcome.DONE)
            self.assertEqual(self.set_vote(new, old.disk.member, False), Outcome.DONE)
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

    def test_a_lost_disk_is_replaced_under_the_same_name(self) -> None:
        lost = self.board.servers[1]
        lost.kill()
        new = self.join("s2")
        advice = [text for server in self.board.alive for text in server.events if " s2" in text]
        self.assertTrue(any(text.endswith("replace s2") for text in advice), advice)
        self.assertFalse(
            [text for text in advice if text.endswith("add s2")], "the lost one would keep its vote"
        )
        for _ in range(5):  # so the next server gets the log in several messages
            self.board.ask("publish", channel="geral", user="ana", message="a" * 60_000)
        self.assertEqual(self.set_vote(new, new.disk.member, True), Outcome.DONE)
        self.board.run(GONE)
        self.ask(new, SetVote(lost.disk.member, False))
        self.board.run(0.5)  # without a vote it is dropped at once, before the administrator asks again
        self.assertEqual(self.set_vote(new, lost.disk.member, False), Outcome.DONE)
        later = self.join()
        self.assertFalse(
            [text for text in later.events if text.endswith(" s2")], "s2 has its vote back by now"
        )
        later.kill()
        self.board.servers[0].kill()
        self.board.until(lambda: not self.board.unready())
        self.assertEqual(self.board.ask("channel", channel="rust")["status"], "sucesso")

    def test_what_would_cost_the_majority_is_refused(self) -> None:
        one, two, three = self.board.servers
        two.kill()
        self.board.run(3)
        self.assertEqual(self.set_vote(one, three.disk.member, False), Outcome.MAJORITY)
        self.assertEqual(self.set_vote(one, b"x" * 16, True), Outcome.UNKNOWN)
        fourth = self.join()
        fourth.kill()
        self.board.run(3)
        self.assertEqual(self.set_vote(one, fourth.disk.member, True), Outcome.SILENT)

    def test_an_old_copy_is_no_part_of_a_majority(self) -> None:
        """It answers, but its answers don't count: the change would be under way for ever."""
        one, two, three = sorted(self.board.servers, key=lambda server: server.leads)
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
        self.assertEqual(self.set_vote(three, one.disk.member, False), Outcome.MAJORITY)

    def rows(self) -> list[tuple[str, bool]]:
        """The names of the servers, and whether each votes, as one of them says."""
        self.board.run(0.05)  # the leader answers at once: who asks again and again would stop the time
        answer = self.ask(self.board.servers[0], ListServers())
        assert isinstance(answer, Servers)
        return [(row.name, row.votes) for row in answer.rows]

    def test_who_is_gone_is_dropped_and_may_come_back(self) -> None:
        fourth = self.join()
        fourth.kill()
        founders = [(f"s{number}", True) for number in (1, 2, 3)]
        self.board.run(GONE - 5)
        self.assertEqual(len(self.rows()), 4)
        self.board.until(lambda: sorted(self.rows()) == founders, 2 * GONE)
        self.board.run(10)
        self.assertEqual(sorted(self.rows()), founders, "it was let in again, although it is gone")
        fourth.start()
        self.board.until(lambda: not self.board.unready())
        self.board.until(lambda: sorted(self.rows()) == [*founders, ("s4", False)])

    def test_former_servers_make_no_post_larger(self) -> None:
        """Containers without a volume are a new server at each start."""

        def bytes_of_a_post(tag: str) -> int:
            before = self.board.leader.replica.log.status().size
            self.publish(self.board, 1, tag)
            return self.board.leader.replica.log.status().size - before

        self.board.run(5)  # until the clocks are synchronized, a post has no error bound
        first = bytes_of_a_post("a")
        for _ in range(5):
            self.join().kill()
        self.board.until(lambda: len(self.rows()) == 3, 3 * GONE)
        later = min(map(bytes_of_a_post, "bc"))  # one may begin a new file
        self.assertLess(later, first + 10)  # the Lamport clock takes more bytes by now

    def test_who_is_alive_is_not_dropped(self) -> None:
        """The leader can't reach it, but the reference hears it: it would join again at once, and so on for ever."""
        self.join()
        self.board.blocked.add("s4")
        self.board.run(GONE + 5)
        self.assertEqual(len(self.rows()), 4)
        self.assertFalse([text for text in self.board.servers[0].events if "has left" in text])

    def test_no_vote_for_one_that_has_just_died(self):
        """With a fourth vote, the two that are left would be no majority."""
        fourth = self.join()
        leader = self.board.leader
        fourth.kill()
        next(server for server in self.board.alive if server is not leader).kill()
        self.assertEqual(self.set_vote(leader, fourth.disk.member, True), Outcome.SILENT)
        self.publish(self.board, 1, "a")
