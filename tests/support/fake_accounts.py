"""The board in memory with passwords, settings, edits and a search, as far as a session needs them."""

import attrs

from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import MUTED, PASSWORD, PRIVATE, READ, ROLE, TOKEN, TOPIC
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import requests
from bulletin.core.wire.replies import Amended, LoggedIn, Noted, PublishedPage, SettingsShown
from tests.support.fake_board import WALL, FakeBoard


class BoardWithAccounts(FakeBoard):
    """See above.

    :ivar passwords: by user.
    :ivar invite: the code that new accounts need, or None: everybody may write.
    :ivar settings: values by name, channel or user, and whom they are about.
    :ivar unopened: channels that came after everybody.
    :ivar secrets: of posts, by their ids.
    :ivar present: users who said that they are there, in order.
    """

    def __init__(self):
        super().__init__()
        self.passwords = {}
        self.invite = None
        self.settings = {}
        self.unopened = []
        self.secrets = {}
        self.present = []

    def answer(self, body):
        self.token = requests.read(body).token
        return super().answer(body)

    def apply(self, request, id_):
        user = getattr(request, "user", "")
        proven = self.token is not None and self.token == self.token_of(user)
        ended = self.token is not None and self.token not in map(self.token_of, self.passwords)
        if ended and not isinstance(request, requests.Enter):
            return Refusal(Code.NOT_AUTHORIZED)
        if user in self.passwords and isinstance(request, requests.Write):
            if isinstance(request, requests.Enter):
                if request.password != self.passwords[user]:
                    return Refusal(Code.WRONG_PASSWORD)
            elif not proven:
                return Refusal(Code.NOT_AUTHORIZED)
        if self.invite and user and not proven and isinstance(request, requests.ShowSettings):
            return Refusal(Code.NOT_AUTHORIZED)
        if self.invite and user and user not in self.passwords and isinstance(request, requests.Write):
            if not isinstance(request, requests.Enter):
                return Refusal(Code.NOT_AUTHORIZED)
            if request.invite != self.invite:
                return Refusal(Code.WRONG_INVITE)
        if isinstance(request, requests.Publish | requests.Send):
            self.secrets[id_] = request.secret
        match request:
            case requests.Enter(user, password, new):
                self.passwords[user] = new or password
                return LoggedIn(self.register(self.users, user), self.token_of(user))
            case requests.Amend(user, inbox, name, seq, message, secret):
                stream = Stream(StreamKind.INBOX if inbox else StreamKind.CHANNEL, name)
                mine = [post.id for post in self.posts.get(stream, ()) if self.secrets.get(post.id) == secret]
                if proven or (secret and any(post.id in mine for post in self.posts[stream][seq - 1 : seq])):
                    return self.amend(stream, seq, message)
                return Refusal(Code.NOT_AUTHORIZED)
            case requests.React(user, _, name, seq, emoji, removes):
                posts = self.posts[Stream(StreamKind.CHANNEL, name)]
                posts[seq - 1] = attrs.evolve(
                    posts[seq - 1], reactions=() if removes else ((emoji, (user,)),)
                )
                return Amended(seq)
            case requests.Publish(user, channel) if self.settings.get((MUTED, channel, user)):
                return Refusal(Code.MUTED)
            case requests.Set(user, what, channel, which, value):
                whose = channel or user * (what in {READ, TOKEN})
                self.settings[what, whose, which] = value if what != MUTED or value is None else WALL + value
                return Noted()
            case requests.ShowSettings(_, user, channel):
                return SettingsShown(self.shown(user, channel))
            case requests.Search(_, _, text):
                posts = [post for posts in self.posts.values() for post in posts if text in post.message]
                return PublishedPage(tuple(reversed(posts)), more=False)
            case requests.Present(user):
                self.present.append(user)
                return Noted()
        return super().apply(request, id_)

    def token_of(self, user):
        return f"bib_{user}{self.passwords[user]}" if user in self.passwords else None

    def amend(self, stream, seq, message):
        posts = self.posts.get(stream)
        if posts is None:
            return Refusal(Code.NO_SUCH_CHANNEL, "canal")
        if len(posts) < seq or posts[seq - 1].deleted:
            return Refusal(Code.NO_SUCH_POST)
        changes = {"edited": WALL, "message": message} if message else {"deleted": True}
        posts[seq - 1] = attrs.evolve(posts[seq - 1], **changes)
        return Amended(seq)

    def shown(self, user, channel):
        found = {TOPIC: "", PRIVATE: False, ROLE: {}, MUTED: {}} if channel else {}
        for (what, whose, which), value in self.settings.items():
            if whose == (channel or user) and value is not None:
                if which:
                    found.setdefault(what, {})[which] = value
                else:
                    found[what] = value
        private = [whose for (what, whose, _), value in self.settings.items() if what == PRIVATE and value]
        return (
            found
            if channel
            else {
                **found,
                PASSWORD: user in self.passwords,
                "privados": private,
                "novos": self.unopened,
            }
        )
