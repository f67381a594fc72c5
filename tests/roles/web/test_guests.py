"""Tests what a guest's streams carry while members' streams share the web role's polls."""

from bulletin.core.server.feed import people
from bulletin.roles.web.feed import IDLE_POLL_SECONDS, MERGE_SECONDS
from tests.roles.web.feed_case import FeedTestCase

PATHS = "/api/feed", "/api/events", "/api/updates"


class GuestStreamTests(FeedTestCase):
    """The administrator ``ana`` shares the private "curso" with ``caio``, and ``bia`` is in no channel."""

    def setUp(self):
        super().setUp()
        self.caio = {"user": "caio", "token": self.token("caio")}
        self.private_channel("curso", "caio")
        self.change(self.ana, "politica", "convite")

    def open_all(self, who):
        headers = {"Authorization": f"Bearer {who['token']}", "Accept": "text/event-stream"}
        streams = [self.request(path, **headers) for path in PATHS]
        self.relay(MERGE_SECONDS)
        return streams

    def mark(self, user):
        self.change(self.ana, "visitante", True, which=user)

    def settle(self):
        for _ in range(3):
            self.relay(IDLE_POLL_SECONDS)

    def busy_day(self):
        seq = self.say(self.bia, "salário")
        self.done("react", **self.bia, channel="geral", seq=seq, emoji="👍")
        self.change(self.bia, "apelido", "Beatriz")
        for channel, is_private in ("novo", False), ("oculto", True):
            self.done("channel", **self.bia, channel=channel, private=is_private)
        self.change(self.ana, "sem_limite", True, which="bia")
        self.change(self.ana, "nome", "Laboratório")
        self.settle()
        self.change(self.bia, "privado", True, channel="novo")
        self.done("trash", **self.bia, channel="oculto")
        self.say(self.ana, "aula", "curso")
        self.settle()

    def assert_only_the_course(self, streams, start=(0, 0, 0)):
        for stream, offset in zip(streams, start, strict=True):
            body = stream.body[offset:].decode()
            hidden = ("salário", "geral", "novo", "oculto", '"bia"', "Beatriz", "event: present")
            self.assertEqual([text for text in hidden if text in body], [])
            self.assertIn("aula", body)

    def test_guest_hears_only_of_the_guests_channels_and_people(self):
        self.mark("caio")
        guest, member = self.open_all(self.caio), self.open_all(self.ana)
        self.open(self.bia)
        self.busy_day()
        self.assert_only_the_course(guest)
        self.assertEqual(self.events(guest[0], "board")[0]["settings"]["nome"], "Laboratório")
        self.assertTrue(all("salário" in stream.body.decode() for stream in member))
        self.assertEqual(set(self.online(member[0])), {"ana", "bia", "caio"})

    def test_same_holds_on_a_large_board_whose_posts_carry_profiles(self):
        self.patch(people, "SMALL_BOARD_PEOPLE", 1)
        self.mark("caio")
        guest, _ = self.open_all(self.caio), self.open_all(self.ana)
        self.busy_day()
        self.assert_only_the_course(guest)
        self.say(self.ana, "@bia", "curso")
        self.settle()
        self.assertNotIn(b"Beatriz", guest[0].body)

    def test_open_streams_follow_a_demotion(self):
        streams, _ = self.open_all(self.caio), self.open_all(self.ana)
        self.mark("caio")
        self.settle()
        self.assertTrue(self.events(streams[0], "account"))
        self.assertEqual(self.events(streams[0], "channel")[-1]["settings"]["visitantes"], ["caio"])
        start = [len(stream.body) for stream in streams]
        self.open(self.bia)
        self.busy_day()
        self.assert_only_the_course(streams, start)

    def test_guest_learns_of_somebody_who_comes_into_sight(self):
        self.mark("caio")
        page = self.open(self.caio)
        self.change(self.ana, "papel", "membro", channel="curso", which="bia")
        self.settle()
        self.assertEqual([each["name"] for each in self.events(page, "people")[0]["people"]], ["bia"])

    def test_guest_is_not_told_who_is_online(self):
        self.mark("caio")
        self.open(self.ana)
        self.settle()
        for who, expected in (self.caio, []), (self.bia, ["ana"]):
            response = self.request("/api/online?names=ana", Authorization=f"Bearer {who['token']}")
            self.pass_time(MERGE_SECONDS + 0.1)
            self.assertEqual(response.json["here"], expected)
            self.assertEqual(self.done("changes", **who, online=60).get("online", []), expected)

    def test_promoted_guests_page_learns_who_is_online_already(self):
        self.mark("caio")
        page, _ = self.open(self.caio), self.open(self.ana)
        self.settle()
        self.change(self.ana, "visitante", None, which="caio")
        self.settle()
        self.assertEqual(sorted(self.online(page)), ["ana", "caio"])

    def test_streams_end_with_the_guests_access_although_nothing_is_written(self):
        self.mark("caio")
        self.change(self.ana, "visitante_ate", self.cluster.now.wall + 60, which="caio")
        streams = self.open_all(self.caio)
        self.assertFalse(any(stream.closed for stream in streams))
        self.cluster.run(61)
        self.pass_time(IDLE_POLL_SECONDS + 0.1)
        self.assertTrue(all(stream.closed for stream in streams))
        self.assertEqual([stream.status for stream in self.open_all(self.caio)], [401] * 3)
        response = self.request("/api/channels", Authorization=f"Bearer {self.caio['token']}")
        self.assertEqual(response.json["reason"], "guest_ended")
