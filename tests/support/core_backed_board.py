"""The real broker and server logic in memory, in place of `FakeBoard`, for tests that depend on the board's rules."""

from bulletin.core.board.settings import PAGE
from bulletin.core.wire import replies, requests
from tests.support.fake_board import WALL
from tests.support.memory_cluster import Cluster

ADDRESS = "http://10.0.0.1:5559"


class CoreBoard(Cluster):
    """A board of one server.

    :ivar seen: the requests that came through `answer`.
    :ivar refuses: gets each of them, and may give a refusal to send in place of the board's answer.
    """

    def __init__(self):
        self._bodies = {}
        super().__init__(seed=1, size=1)
        self.seen = []
        self.refuses = lambda _request: None
        self.form()

    def answer(self, body):
        incoming = requests.read(body)
        self.seen.append(incoming)
        if refusal := self.refuses(incoming.request):
            return replies.refuse(incoming.heading, refusal, 9, WALL)
        route = b"raw %d" % len(self.seen)
        self.dispatcher.client((route,), [body], self.now)
        self.dispatcher.turn_ended()
        self.until(lambda: route in self._bodies)
        return self._bodies.pop(route)

    def _answered(self, envelope, body):
        if envelope[0].startswith(b"raw "):
            self._bodies[envelope[0]] = body
        else:
            super()._answered(envelope, body)

    def do(self, service, **data):
        """Make a request that must succeed."""
        answer = self.ask(service, **data)
        assert answer["status"] in {"OK", "sucesso"}, answer
        return answer

    def account(self, user):
        """Give a name a password, and return its token."""
        return self.do("login", user=user, password="a password")["token"]

    @property
    def settings(self):
        return self.leader.replica.board.settings

    def configure(self, setting, value, which=""):
        """Change a setting of the whole board.  With one server, no other can disagree."""
        self.settings.set(setting, "", which, value)

    def with_page(self):
        self.configure(PAGE, ADDRESS)
        return self

    def posts(self, channel="geral", **data):
        return self.do("history", channel=channel, **data)["messages"]

    def texts(self, channel="geral", **data):
        return [post["message"] for post in self.posts(channel, **data)]

    @property
    def file_bytes(self):
        """The space that files take."""
        return sum(self.settings.files.used.values())
