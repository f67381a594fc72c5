"""The event streams of clients that have a token."""

import re
from unittest.mock import Mock

from twisted.internet.defer import Deferred
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client import NoAnswer
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import request_codec
from bulletin.core.operations.basics import ListChannels
from bulletin.core.operations.feed import ListChanges
from bulletin.core.server.feed import query
from bulletin.core.wire.refusals import refuse
from bulletin.roles.web.feed import IDLE_POLL_SECONDS
from bulletin.roles.web.stream_reads import READS_MAX, StreamReads
from tests.core.server.case import AWKWARD_CHANNEL
from tests.roles.web.feed_case import FeedTestCase


def texts(stream, event="post"):
    return [data["message"] for name, data in stream.events if name == event]


class BotStreamTests(FeedTestCase):
    def setUp(self):
        super().setUp()
        self.change(self.ana, "politica", "convite")
        self.private_channel("nosso", "bia")
        self.private_channel("alheio")
        self.say(self.ana, "antes", "nosso")

    def updates(self, **headers):
        bearer = f"Bearer {self.bia['token']}"
        stream = self.request("/api/updates", Authorization=bearer, Accept="text/event-stream", **headers)
        self.pass_time(0.1)
        return stream

    def both(self):
        return self.open(self.bia | {"user": ""}, "/api/events"), self.updates()

    def test_streams_have_what_the_user_may_read_until_access_ends(self):
        events, _ = streams = self.both()
        self.assertEqual(
            events.events[0], ("heads", {"channels": {"geral": 0, AWKWARD_CHANNEL: 0, "nosso": 1}, "user": 0})
        )
        self.done("channel", **self.ana, channel="novo")
        for channel in ("geral", "alheio", "nosso", "novo"):
            self.say(self.ana, channel, channel)
        self.done("message", **self.ana, dst="bia", message="privada")
        self.relay(3)
        self.done("react", **self.ana, channel="nosso", seq=1, emoji="👍")
        self.relay(3)
        self.change(self.ana, "papel", None, channel="nosso", which="bia")
        self.say(self.ana, "segredo", "nosso")
        self.relay(3)
        self.change(self.ana, "banido", True, which="bia")
        self.say(self.ana, "depois")
        self.relay(3)
        for stream in streams:
            self.assertCountEqual(texts(stream), ["geral", "nosso", "novo", "privada"])
            self.assertTrue(stream.closed)
        self.assertEqual(texts(events, "changed"), ["antes"])
        self.assertIn(("fetch", {"channel": "geral", "seq": 1}), events.events)

    def test_posts_that_the_feed_leaves_out_arrive_in_order(self):
        streams, expected = self.both(), []
        for limit in ("READS_MAX", "REPLY_BYTES_MAX", "OWN_POSTS_MAX"):
            patch = self.patch(query, limit, 0)
            for number in range(3):
                expected.append(f"{limit} {number}")
                self.say(self.ana, expected[-1], "nosso")
            self.relay(3, lose=lambda: True)
            patch.restore()
            self.assertEqual(list(map(texts, streams)), [expected] * 2)

    def test_stream_of_one_channel_has_no_other_posts_but_news_of_the_board(self):
        events = self.request("/api/events?channel=nosso", Authorization=f"Bearer {self.bia['token']}")
        self.pass_time(0.1)
        for channel in ("geral", "nosso"):
            self.say(self.ana, channel, channel)
        self.done("message", **self.ana, dst="bia", message="privada")
        self.change(self.ana, "politica", None)
        self.relay(3)
        self.assertEqual(
            (texts(events), events.events[0]), (["nosso"], ("heads", {"channels": {"nosso": 1}}))
        )
        self.assertIn(("board", {}), events.events)

    def test_user_without_a_password_streams_updates_by_name_while_the_board_is_open(self):
        path = "/api/updates?user=caio"
        self.assertEqual(self.request(path, Accept="text/event-stream").status, 401)
        self.change(self.ana, "politica", None)
        stream = self.request(path, Accept="text/event-stream")
        self.pass_time(0.1)
        self.done("message", **self.ana, dst="caio", message="privada")
        self.relay(3)
        self.assertEqual(texts(stream), ["privada"])

    def test_streams_refuse_an_invalid_token_even_on_an_open_board(self):
        self.change(self.ana, "politica", None)
        for path, token in (
            ("/api/updates", "errada"),
            ("/api/updates", "bib_errada"),
            ("/api/events", "bib_errada"),
        ):
            refused = self.request(path, Authorization=f"Bearer {token}", Accept="text/event-stream")
            self.pass_time(0.1)
            self.assertEqual((refused.status, refused.json["reason"]), (401, "invalid_token"), (path, token))

    def test_posts_of_a_read_that_failed_arrive_later(self):
        streams, answer = self.both(), self.board.answer
        self.patch(query, "READS_MAX", 0)

        def refuse_reads(body):
            incoming = request_codec.read(body)
            is_poll = isinstance(incoming.request, ListChanges)
            return answer(body) if is_poll else refuse(incoming.header, Refusal(Code.FULL), 0, 0.0)

        self.say(self.ana, "oi", "nosso")
        for self.board.answer, expected in ((refuse_reads, []), (answer, ["oi"])):
            self.relay(IDLE_POLL_SECONDS + 1)
            self.assertEqual(list(map(texts, streams)), [expected] * 2)

    def test_return_to_a_channel_replays_nothing(self):
        events = self.open(self.bia, "/api/events")
        for role, text in ((None, "!deploy"), ("membro", "oi")):
            self.change(self.ana, "papel", role, channel="nosso", which="bia")
            self.say(self.ana, text, "nosso")
            self.relay(3)
        self.assertEqual(texts(events), ["oi"])

    def test_joined_channel_has_the_posts_that_the_feed_leaves_out_but_no_older_ones(self):
        events = self.open(self.bia, "/api/events")
        self.say(self.ana, "!deploy", "alheio")
        self.relay(3)
        self.patch(query, "READS_MAX", 0)
        self.change(self.ana, "papel", "membro", channel="alheio", which="bia")
        for text in "abc":
            self.say(self.ana, text, "alheio")
        self.relay(3)
        self.assertEqual(texts(events), list("abc"))

    def test_channel_joined_later_is_known_to_be_private(self):
        self.change(self.ana, "politica", None)
        events = self.open(self.bia, "/api/events")
        self.change(self.ana, "papel", "membro", channel="alheio", which="bia")
        self.say(self.ana, "oi", "alheio")
        self.say(self.ana, "oi")
        self.relay(3)
        fetched = [data for name, data in events.events if name == "fetch"]
        self.assertEqual(fetched, [{"channel": "alheio", "seq": 1}])

    def test_slow_client_gets_everything_when_it_reads_again(self):
        streams = self.both()
        for stream in self.web.streams.streams:
            stream.pauseProducing()
        for _ in range(6):
            self.say(self.ana, "x" * 60_000)
            self.relay()
        for stream in self.web.streams.streams:
            stream.resumeProducing()
        self.relay()
        self.assertEqual([len(texts(stream)) for stream in streams], [6, 6])

    def test_every_event_id_resumes_after_its_event(self):
        first = self.updates()
        for text in "abc":
            self.say(self.ana, text)
        self.relay()
        ids = re.findall(r"^id: (.*)", first.body.decode(), re.MULTILINE)
        self.assertEqual(
            ["".join(texts(self.updates(Last_Event_ID=each))) for each in ids], ["abc", "bc", "c", ""]
        )
        self.assertEqual([name for name, _ in self.updates(Last_Event_ID="abc-0").events], ["ready", "reset"])
        self.assertEqual(self.updates(Last_Event_ID="12").status, 400)

    def test_idle_streams_send_no_requests_of_their_own(self):
        self.both()
        self.relay(3)
        self.board.operations.clear()
        self.relay(30)
        self.assertEqual(set(self.board.operations), {ListChanges, ListChannels})

    def test_token_alone_identifies_its_user_and_a_bad_one_is_called_invalid(self):
        post = {"channel": "geral", "message": "oi"}
        for path, method, body in (("publish", "POST", post), ("files/a.txt?channel=geral", "PUT", b"a")):
            good, *bad = (
                self.request(f"/api/{path}", method, body, Authorization=f"Bearer {token}")
                for token in (self.bia["token"], "bib_errada", "errada")
            )
            self.assertEqual(good.status, 200)
            self.assertEqual({(each.status, each.json["reason"]) for each in bad}, {(401, "invalid_token")})
        self.assertEqual([post["user"] for post in self.page(**self.ana)], ["bia", "bia"])


class ReadTests(SynchronousTestCase):
    def test_few_reads_are_in_flight_however_fast_they_end_and_none_for_a_closed_stream(self):
        in_flight, streams = [], [Mock(is_open=True) for _ in range(20)]
        link = Mock(ask=Mock(side_effect=lambda *_, **__: in_flight.append(Deferred()) or in_flight[-1]))
        reads = StreamReads(link)
        *_, last = [Deferred.fromCoroutine(reads.ask(each, "query", each.token)) for each in streams]
        streams[-1].is_open = False
        for left in range(len(streams) - 1, 0, -1):
            self.assertEqual(len(in_flight), min(left, READS_MAX))
            in_flight.pop(0).callback(None)
        self.failureResultOf(last, NoAnswer)
        link.ask.assert_called_with("query", token=streams[-2].token, retries_overload=False)
