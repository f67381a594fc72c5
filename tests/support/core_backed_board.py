"""The real broker and server logic in memory, in place of `FakeBoard`, for tests that depend on the board's rules."""

import json

from bulletin.core.board.settings import PAGE_URL, PASSWORD
from bulletin.core.operations import request_codec
from bulletin.core.wire import refusals
from tests.support.expiry import expiring_at_once
from tests.support.fake_board import WALL_TIME
from tests.support.memory_cluster import MemoryCluster

BOARD_URL = "http://10.0.0.1:5559"


class CoreBoard(MemoryCluster):
    """A single-server board that answers the same interface as `FakeBoard`.

    :ivar seen: the requests received through `answer`.
    :ivar refuses: called with each of these requests. If it returns a refusal, that is sent as the reply.
    """

    def __init__(self, **settings):
        self._bodies = {}
        super().__init__(seed=1, size=1)
        self.seen = []
        self.refuses = lambda _request: None
        self.servers[0].settings |= settings
        self.form()

    def answer(self, body):
        incoming = request_codec.read(body)
        self.seen.append(incoming)
        if refusal := self.refuses(incoming.request):
            return refusals.refuse(incoming.header, refusal, 9, WALL_TIME)
        route = b"raw %d" % len(self.seen)
        self.dispatcher.receive_from_client((route,), [body], self.now)
        self.dispatcher.turn_ended()
        self.until(lambda: route in self._bodies)
        return self._bodies.pop(route)

    def _answered(self, envelope, body):
        if envelope[0].startswith(b"raw "):
            self._bodies[envelope[0]] = body
        else:
            super()._answered(envelope, body)

    def do(self, service, **data):
        """Send a request, assert that it succeeds, and return the reply."""
        answer = self.ask(service, **data)
        assert answer["status"] in {"OK", "sucesso"}, answer
        return answer

    def administer(self, service, **data):
        """Send a request as the operator, and assert that it succeeds."""
        replies, body = [], json.dumps({"service": service, "data": data}).encode()
        self.leader.input(self.leader.core.admin_request, body, replies.append)
        self.until(lambda: replies)
        assert "erro" not in json.loads(replies[0])["data"], replies

    def expire_private_messages(self):
        """Purge all inboxes and groups. Later messages stay."""
        with expiring_at_once():
            self.administer("set_period", kind="private", days=30)
            self.run(6)
            self.administer("set_period", kind="private")

    def account(self, user, password="a password", **data):
        """Log in with a password, which registers a new user, and return the token."""
        return self.do("login", user=user, password=password, **data)["token"]

    def has_password(self, user, password):
        """Return whether a user has set this password."""
        is_set = self.settings.get(PASSWORD, user, "")  # otherwise the login would set it
        return bool(is_set) and "token" in self.ask("login", user=user, password=password)

    def write(self, channel, *messages, user="bob", **data):
        """Post to a channel, which is created if necessary, and return the publications."""
        self.ask("channel", channel=channel)
        self.take_publications()
        for message in messages:
            self.do("publish", user=user, channel=channel, message=message, **data)
        return self.take_publications()

    def take_publications(self):
        """Return the publications since the last call."""
        published, self.leader.published = self.leader.published, []
        return published

    @property
    def settings(self):
        return self.leader.replica.board.settings

    def configure(self, setting, value, which=""):
        """Change a board-wide setting directly, bypassing the log. That is safe because there is only one server."""
        self.settings.set(setting, "", which, value)

    def with_page(self):
        self.configure(PAGE_URL, BOARD_URL)
        return self

    def posts(self, channel="geral", **data):
        return self.do("history", channel=channel, **data)["messages"]

    def texts(self, channel="geral", **data):
        return [post["message"] for post in self.posts(channel, **data)]

    @property
    def file_bytes(self):
        """The total size of the stored uploads."""
        return sum(self.settings.files.bytes_used.values())
