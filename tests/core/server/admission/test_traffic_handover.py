"""The counts of the busiest accounts follow the leadership."""

from bulletin.core.limits import MIB
from tests.core.server.set_up_case import SetUpBoardTestCase
from tests.support.board_size import on_three_servers


@on_three_servers
class HandoverTests(SetUpBoardTestCase):
    def busiest(self):
        first = self.done("busiest", **self.ana)["accounts"][0]
        return first["name"], first["writes"], first["size"]

    def test_writes_are_counted_once_as_full_disks_move_the_leadership(self):
        for _ in range(30):
            self.say(self.bia, "again")
        before = self.busiest()
        self.assertEqual(before[0], "bia")
        for _ in range(3):
            old = self.cluster.leader
            old.core.update_disk_space(50 * MIB, 0)
            self.cluster.until(lambda old=old: self.cluster.leader not in (None, old))
            old.core.update_disk_space(5000 * MIB, 0)
            self.cluster.run(4)
            self.assertEqual(self.busiest(), before)
