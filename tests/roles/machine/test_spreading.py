"""Tests of how votes spread, with a model of the leader's membership and of the machines' gossip."""

from random import Random

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.machine.roster import Machine, Roster, Stage
from bulletin.roles.machine.spreading import (
    Member,
    SetVote,
    next_step,
    tolerated_losses,
    without_retired_servers,
)


class Model:
    """A board's membership, and each running machine's roster as it is stored."""

    def __init__(self, servers=3):
        first = Machine("1", 1, "10.0.0.1", 5555, tuple(range(1, servers + 1)), Stage.SETTLED)
        self.rosters = {"1": Roster("board", "1", (first,))}
        self.members = {name: Member(name, name, votes=True, answers=True) for name in first.server_names}
        self.fewest_voters = servers

    @property
    def voters(self):
        return [name for name, member in self.members.items() if member.votes]

    def join(self, number, host=None):
        inviter = next(iter(self.rosters))
        machine = Machine(str(number), number, host or f"10.0.0.{number}", 5555, (number,))
        self.rosters[inviter] = self.rosters[inviter].with_machine(machine)
        self.rosters[machine.id] = attrs.evolve(self.rosters[inviter], own_id=machine.id)
        self.members[f"server{number}"] = Member(machine.id, f"server{number}", votes=False, answers=True)
        self.gossip()

    def change(self, name, **changes):
        self.members[name] = attrs.evolve(self.members[name], **changes)
        self.fewest_voters = min(self.fewest_voters, len(self.voters))

    def by_hand(self, name, *, votes):
        self.change(name, votes=votes)
        self.rosters["1"] = self.rosters["1"].with_pinned([name])
        self.gossip()

    def lose(self, id_):
        for name in self.rosters.pop(id_).own.server_names:
            self.change(name, answers=False)

    def gossip(self):
        for id_ in self.rosters:
            for other in [*self.rosters.values()]:
                self.rosters[id_] = without_retired_servers(self.rosters[id_].merge(other))

    def step(self, id_):
        """Take one step from the stored roster alone, as a machine does after a crash."""
        step = next_step(Roster.decode(self.rosters[id_].encode()), [*self.members.values()])
        if isinstance(step, SetVote):
            self.change(step.member.name, votes=step.votes)
        else:
            self.rosters[id_] = step

    def settle(self):
        for _ in range(12):
            for id_ in self.rosters:
                self.step(id_)
            self.gossip()
        assert all(roster.own.stage is Stage.SETTLED for roster in self.rosters.values())


class SpreadingTests(SynchronousTestCase):
    def test_three_machines_have_one_vote_each_whatever_the_first_began_with(self):
        for servers in (1, 2, 3, 5):
            model = Model(servers)
            for number in (6, 7, 8):
                model.join(number)
                model.settle()
            self.assertEqual(model.voters, ["server1", "server6", "server7"])
            self.assertEqual(model.rosters["1"].own.servers, (1,))
            self.assertEqual(model.fewest_voters, min(servers, 3))

    def test_machines_that_join_at_once_take_different_votes(self):
        for seed in range(30):
            model, rng = Model(), Random(seed)
            model.join(4)
            model.join(5)
            for _ in range(8):
                for id_ in rng.sample("45", rng.randint(1, 2)):
                    model.step(id_)
                model.gossip()
            model.settle()
            self.assertEqual((model.voters, model.fewest_voters), (["server1", "server4", "server5"], 3))

    def test_machine_that_dies_at_any_step_blocks_no_other_and_finishes_when_it_is_back(self):
        for steps in range(5):
            model = Model()
            model.join(4)
            for _ in range(steps):
                model.step("4")
                model.gossip()
            stored = model.rosters["4"]
            model.lose("4")
            model.join(5)
            model.settle()
            running = {name for roster in model.rosters.values() for name in roster.own.server_names}
            self.assertIn("server5", model.voters)
            self.assertGreater(2 * len(running.intersection(model.voters)), len(model.voters))
            model.rosters["4"] = stored
            model.change("server4", answers=True)
            model.gossip()
            model.settle()
            self.assertEqual(model.voters, ["server1", "server4", "server5"], steps)

    def test_vote_that_an_administrator_sets_at_any_step_stays(self):
        for name, votes in (("server4", False), ("server4", True), ("server3", True), ("server3", False)):
            for steps in range(4):
                model = Model()
                model.join(4)
                for _ in range(steps):
                    model.step("4")
                model.by_hand(name, votes=votes)
                model.settle()
                model.join(5)
                model.settle()
                self.assertEqual(name in model.voters, votes)
                self.assertNotIn(name, model.rosters["1"].retired_servers)

    def test_server_that_was_demoted_before_the_board_grew_stays_a_running_learner(self):
        model = Model()
        model.change("server3", votes=False)
        for number in (4, 5):
            model.join(number)
            model.settle()
        self.assertEqual(model.voters, ["server1", "server4", "server5"])
        self.assertEqual(model.rosters["1"].own.servers, (1, 3))

    def test_new_machine_at_a_lost_machines_address_takes_its_place(self):
        model = Model()
        for number in (4, 5):
            model.join(number)
            model.settle()
        model.lose("1")
        model.join(6, "10.0.0.1")
        self.assertEqual([each.id for each in model.rosters["4"].peers], ["5", "6"])
        model.settle()
        self.assertEqual(model.voters, ["server4", "server5", "server6"])
        self.assertEqual(model.rosters["5"].removed, {"1"})

    def test_tolerated_losses_assume_that_the_machines_with_most_votes_fail(self):
        for answering, voters, tolerated in (
            *(("a", 1, 0), ("aaa", 3, 0), ("aab", 3, 0), ("ab", 2, 0), ("abc", 3, 1), ("ab", 3, 0)),
            *(("abcd", 4, 1), ("abcde", 5, 2), ("aabbc", 5, 1), ("aaabc", 5, 0), ("abcd", 5, 1)),
        ):
            self.assertEqual(tolerated_losses(answering, voters), tolerated, answering)
