"""Who learns that somebody is online, or has changed a preference."""

from itertools import starmap
from unittest.mock import ANY

from bulletin.core.wire.publications import ChangeNotice, Presence, read
from tests.core.server.set_up_case import SetUpBoardTestCase
from tests.support.board_size import on_three_servers
from tests.support.preferences import PREFERENCES


class PresenceTests(SetUpBoardTestCase):
    def published_by(self, service, **fields):
        for server in self.cluster.servers:
            server.published.clear()
        self.done(service, **fields)
        self.cluster.run(0.5)
        return [each for server in self.cluster.servers for each in starmap(read, server.published)]

    def online(self, seconds=60):
        ask = self.cluster.through
        return [ask(one, "changes", **self.ana, online=seconds).get("online") for one in self.cluster.alive]

    @on_three_servers
    def test_servers_of_a_closed_board_tell_each_other_and_only_members(self):
        self.change(self.ana, "politica", "convite")
        self.cluster.settle()
        self.assertEqual(self.published_by("present", **self.bia), [])
        self.assertEqual(self.online(), [["bia"]] * 3)
        self.refused("nao_autorizado", "changes", online=60)
        self.assertNotIn("online", self.done("changes", listeners="@\n@caio\nbib_x", online=60))
        self.cluster.run(10)
        self.assertEqual((self.online(5), self.online()), ([None] * 3, [["bia"]] * 3))
        self.cluster.run(60)
        self.assertEqual(self.online(), [None] * 3)

    def test_open_board_publishes_presence_but_not_who_has_blocked(self):
        [presence] = self.published_by("present", **self.bia)
        self.assertEqual(presence, Presence("bia", presence.clock, presence.timestamp))
        [notice] = self.published_by("set", **self.bia, setting="bloqueado", which="ana", value=True)
        self.assertEqual(notice, ChangeNotice((), notice.clock, notice.timestamp))

    def test_every_preference_wakes_the_users_other_devices_without_a_name(self):
        self.say(self.ana, "oi")
        self.cluster.run(6)  # until the beacons of that post have ended
        for setting, fields in PREFERENCES.items():
            published = self.published_by("set", **self.bia, setting=setting, **fields)
            self.assertEqual(published, [ChangeNotice((), ANY, ANY)], setting)
