"""A rescued or restored board promotes learners until it has three voters."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import Member, Membership
from bulletin.core.server.cluster.placement import next_recovery_vote

ONE, TWO, THREE, FOUR = ALL = [Member(bytes([n]) * 16, f"s{n}", "", n) for n in (1, 2, 3, 4)]


class RecoveryVoteTests(SynchronousTestCase):
    def test_only_enough_responsive_unpinned_learners_are_promoted(self):
        for before, responsive, expected in (
            (Membership((ONE,), (FOUR, THREE, TWO)), ALL, (ONE, TWO, THREE)),
            (Membership((ONE,), (TWO, THREE)), [TWO], (ONE,)),
            (Membership((ONE, TWO), (THREE,), pinned=("s3",)), ALL, (ONE, TWO)),
            (Membership((), (ONE, TWO, THREE)), ALL, ()),  # etcd
        ):
            membership = before
            while change := next_recovery_vote(membership, {each.id for each in responsive}):
                membership = membership.with_member(change[0], as_voter=change[1])
            self.assertEqual(membership.voters, expected)
