"""Tests of the event stream that a client follows over HTTP."""

import json
from types import SimpleNamespace

from bulletin.client.web import events
from bulletin.core.board.model import StreamKind
from bulletin.core.wire.publications import ChangeNotice, Head, Heads, Presence, read_flat
from tests.client.web.case import SECOND, SECURE, WebCase, response

POST = {
    "type": "channel",
    "id": "a",
    "recebido": 1.0,
    "channel": "Turma A",
    "user": "bia",
    "message": "olá",
    "seq": 4,
    "clock": 9,
    "timestamp": 1.0,
}


def stream(*sent, chunk_bytes=1000):
    text = "".join(f"event: {name}\ndata: {json.dumps(data, ensure_ascii=False)}\n\n" for name, data in sent)
    streamed = response(200, ": alive\n\n" + text)
    read = streamed.read1
    streamed.read1 = lambda _: read(chunk_bytes)
    return streamed


def channel(seq):
    return Head(StreamKind.CHANNEL, "Turma A", seq)


def inbox(seq):
    return Head(StreamKind.INBOX, "Ana Lú", seq)


class EventTests(WebCase):
    def listen(self, *script):
        """Run the stream's thread in this one, until the script is used up."""
        self.script += script
        self.pauses, self.received, self.links, threads = [], [], [], []
        closed = SimpleNamespace(
            is_set=bool, wait=lambda seconds: self.pauses.append(seconds) or not self.script
        )
        self.patch(events, "Event", lambda: closed)
        self.patch(
            events, "Thread", lambda target, **_: SimpleNamespace(start=lambda: threads.append(target))
        )
        credentials = "Ana Lú", "secret"
        events.WebEvents(
            [SECURE, SECOND], credentials, lambda call: call(), self.received.append, self.links.append
        )
        threads.pop()()

    def test_events_become_publications_however_they_are_split(self):
        def heads(*some):
            return Heads(some, 0, 0.0)

        def notice(*some, **others):
            return ChangeNotice(some, 0, 0.0, **others)

        cases = (
            ("heads", {"channels": {"Turma A": 3}}, [heads(channel(3))]),
            ("heads", {"channels": {}, "user": 2}, [heads(inbox(2))]),
            ("post", POST, [read_flat(POST), heads(channel(4))]),
            ("fetch", {"channel": "Turma A", "seq": 4}, []),
            ("changed", POST | {"seq": 2}, [notice(channel(2))]),
            ("channel", {"channel": "Turma A", "seq": 0}, [heads(channel(0))]),
            ("settings", {"channel": "Turma A"}, [notice(settings=("Turma A",))]),
            ("board", {"settings": {}}, [notice(board=True)]),
            ("person", {"user": "bia"}, [notice(people=("bia",))]),
            ("present", {"here": ["bia", "caio"]}, [Presence("bia", 0, 0.0), Presence("caio", 0, 0.0)]),
            ("present", {"here": [], "gone": ["bia"]}, []),
            ("alive", {}, [Presence("caio", 0, 0.0)]),
            ("newer", {}, []),
        )
        for chunk_bytes in (7, 10_000):
            self.listen(stream(*(case[:2] for case in cases), chunk_bytes=chunk_bytes))
            self.assertEqual(self.received, [each for case in cases for each in case[2]])
        self.assertEqual(self.paths()[0], "events?user=Ana+L%C3%BA")
        self.assertEqual(
            self.requests[0].headers, {"Accept": "text/event-stream", "Authorization": "Bearer secret"}
        )

    def test_addresses_take_turns_and_the_pause_doubles_until_a_stream_begins(self):
        malformed = [stream(event) for event in (("post", {}), ("person", {}), ("person", 5))]
        limited, good = response(429, Retry_After="60"), stream(("heads", {"channels": {}}))
        self.listen(
            ConnectionRefusedError(), response(200, "data: {\n"), *malformed, response(502), limited, good
        )
        self.assertEqual(self.pauses, [0.25, 0.5, 1, 2, 4, 5, 60, 0.25])
        self.assertEqual(self.links, [False] * 7 + [True, False])
        self.assertEqual([each.url.partition("/api")[0] for each in self.requests], [SECURE, SECOND] * 4)

    def test_endless_line_ends_the_stream(self):
        self.patch(events, "LINE_BYTES_MAX", 50)
        self.listen(stream(("person", {"user": "bia"}), ("person", {"user": "x" * 50}), chunk_bytes=5))
        self.assertEqual([notice.people for notice in self.received], [("bia",)])
