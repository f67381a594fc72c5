"""A fake board with canned replies about accounts, and a base class for command tests that use it."""

import io
import sys

from bulletin.core.board.settings import (
    MUTED,
    PRIVATE,
    ROLE,
    TOPIC,
)
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import replies, request_codec, requests, setting_requests
from bulletin.core.wire.replies import (
    Amended,
    LoggedIn,
    Noted,
    PublishedPage,
    SettingsShown,
)
from tests.support.command_test_case import CommandTestCase
from tests.support.fake_board import WALL_TIME, FakeBoard


class CannedAccountBoard(FakeBoard):
    """A `FakeBoard` with canned replies to password logins, settings, edits, reactions and searches.

    Unlike `BoardWithAccounts`, it doesn't apply changes of settings or posts: tests inspect the requests.

    :ivar passwords: the passwords by user name.
    :ivar settings: the settings that are returned for any channel and for the user.
    :ivar expired_token: a token with which every request is refused.
    :ivar overloaded: whether password logins are refused for overload.
    """

    def __init__(self):
        super().__init__()
        self.passwords = {}
        self.settings = {}
        self.overloaded = False
        self.expired_token = None

    def answer(self, body):
        incoming = request_codec.read(body)
        if self.expired_token is not None and incoming.token == self.expired_token:
            return replies.refuse(incoming.header, Refusal(Code.NOT_AUTHORIZED), 9, WALL_TIME)
        return super().answer(body)

    def apply(self, request, id_):
        match request:
            case requests.PasswordLogin() if self.overloaded:
                return Refusal(Code.OVERLOADED)
            case requests.Login(user) if user in self.passwords:
                return Refusal(Code.NOT_AUTHORIZED)
            case requests.PasswordLogin(user, password, new):
                if self.passwords.setdefault(user, password) != password:
                    return Refusal(Code.WRONG_PASSWORD)
                self.passwords[user] = new or password
                return LoggedIn(self.register(self.users, user), f"bib_{user}")
            case setting_requests.ShowSettings(_, user, ""):
                return SettingsShown({"senha": user in self.passwords, **self.settings})
            case setting_requests.ShowSettings():
                return SettingsShown({TOPIC: "", PRIVATE: False, ROLE: {}, MUTED: {}, **self.settings})
            case setting_requests.SetSetting():
                return Noted()
            case requests.React():
                return Amended(request.seq)
            case requests.Publish(user) if user in self.settings.get(MUTED, ()):
                return Refusal(Code.MUTED)
            case requests.EditPost(_, inbox, stream, seq):
                if inbox:
                    known = stream in self.users
                    near = stream.lower() if stream.lower() in self.users else None
                    return Amended(seq) if known else Refusal(Code.NO_SUCH_USER, "user", similar=near)
                known = stream in self.channels
                near = stream.lower() if stream.lower() in self.channels else None
                return Amended(seq) if known else Refusal(Code.NO_SUCH_CHANNEL, "canal", similar=near)
            case requests.Search(_, _, text, _, _, limit):
                found = [post for posts in self.posts.values() for post in posts if text in post.message]
                found.sort(key=lambda post: post.clock, reverse=True)
                return PublishedPage(tuple(found[:limit]), len(found) > limit)
        return super().apply(request, id_)


class AccountTestCase(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CannedAccountBoard()
        self.set_stdin("")

    def set_stdin(self, text):
        """Replace standard input with a pipe that contains this text."""
        self.patch(sys, "stdin", io.TextIOWrapper(io.BytesIO(text.encode())))

    def last_request(self, kind):
        """Return the last request of this type that the board received."""
        return [incoming.request for incoming in self.board.seen if isinstance(incoming.request, kind)][-1]
