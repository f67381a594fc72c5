"""A fake board with the accounts and settings that tests of the chat session need."""

import attrs

from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import MUTED, PASSWORD, PRIVATE, READ_POSITION, ROLE, TOKEN, TOPIC
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.wire import operations, request_codec, requests, setting_requests
from bulletin.core.wire.channel_replies import UnreadChannels
from bulletin.core.wire.channel_requests import CountUnread
from bulletin.core.wire.replies import Amended, LoggedIn, Noted, PublishedPage, SettingsShown
from tests.support.fake_board import WALL_TIME, FakeBoard


class BoardWithAccounts(FakeBoard):
    """A `FakeBoard` that also supports passwords, settings, edits, reactions and search.

    :ivar passwords: the passwords by user name.
    :ivar invite: the invitation code that new accounts need, or None if the board is open to all.
    :ivar settings: the values, keyed by setting, owning channel or user, and subject.
    :ivar unopened: the channels that the settings report as new to the user.
    :ivar secrets: the secret of each post, by post id.
    :ivar present: the users who have reported their presence, in order.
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
        self.token = request_codec.read(body).token
        return super().answer(body)

    def apply(self, request, id_):
        user = getattr(request, "user", "")
        authenticated = self.token is not None and self.token == self.token_of(user)
        expired = self.token is not None and self.token not in map(self.token_of, self.passwords)
        if expired and not isinstance(request, requests.PasswordLogin):
            return Refusal(Code.NOT_AUTHORIZED)
        if user in self.passwords and isinstance(request, operations.Write):
            if isinstance(request, requests.PasswordLogin):
                if request.password != self.passwords[user]:
                    return Refusal(Code.WRONG_PASSWORD)
            elif not authenticated:
                return Refusal(Code.NOT_AUTHORIZED)
        if self.invite and user and not authenticated and isinstance(request, setting_requests.ShowSettings):
            return Refusal(Code.NOT_AUTHORIZED)
        if self.invite and user and user not in self.passwords and isinstance(request, operations.Write):
            if not isinstance(request, requests.PasswordLogin):
                return Refusal(Code.NOT_AUTHORIZED)
            if request.invite != self.invite:
                return Refusal(Code.WRONG_INVITE)
        if isinstance(request, requests.Publish | requests.Send):
            self.secrets[id_] = request.secret
        match request:
            case requests.PasswordLogin(user, password, new):
                self.passwords[user] = new or password
                return LoggedIn(self.register(self.users, user), self.token_of(user))
            case requests.EditPost(user, inbox, name, seq, message, secret):
                stream = Stream(StreamKind.INBOX if inbox else StreamKind.CHANNEL, name)
                own_ids = [
                    post.id for post in self.posts.get(stream, ()) if self.secrets.get(post.id) == secret
                ]
                if authenticated or (
                    secret and any(post.id in own_ids for post in self.posts[stream][seq - 1 : seq])
                ):
                    return self.edit_or_delete(stream, seq, message)
                return Refusal(Code.NOT_AUTHORIZED)
            case requests.React(user, _, name, seq, emoji, removes):
                posts = self.posts[Stream(StreamKind.CHANNEL, name)]
                posts[seq - 1] = attrs.evolve(
                    posts[seq - 1], reactions=() if removes else ((emoji, (user,)),)
                )
                return Amended(seq)
            case requests.Publish(user, channel) if self.settings.get((MUTED, channel, user)):
                return Refusal(Code.MUTED)
            case setting_requests.SetSetting(user, setting, channel, which, value):
                owner = channel or user * (setting in {READ_POSITION, TOKEN})
                self.settings[setting, owner, which] = (
                    value if setting != MUTED or value is None else WALL_TIME + value
                )
                return Noted()
            case setting_requests.ShowSettings(_, user, channel):
                return SettingsShown(self.settings_for(user, channel))
            case CountUnread():
                return UnreadChannels(())
            case requests.Search(_, _, text):
                posts = [post for posts in self.posts.values() for post in posts if text in post.message]
                return PublishedPage(tuple(reversed(posts)), more=False)
            case requests.Present(user):
                self.present.append(user)
                return Noted()
        return super().apply(request, id_)

    def token_of(self, user):
        return f"bib_{user}{self.passwords[user]}" if user in self.passwords else None

    def edit_or_delete(self, stream, seq, message):
        posts = self.posts.get(stream)
        if posts is None:
            return Refusal(Code.NO_SUCH_CHANNEL, "canal")
        if len(posts) < seq or posts[seq - 1].deleted:
            return Refusal(Code.NO_SUCH_POST)
        changes = {"edited": WALL_TIME, "message": message} if message else {"deleted": True}
        posts[seq - 1] = attrs.evolve(posts[seq - 1], **changes)
        return Amended(seq)

    def settings_for(self, user, channel):
        values = {TOPIC: "", PRIVATE: False, ROLE: {}, MUTED: {}} if channel else {}
        for (setting, owner, which), value in self.settings.items():
            if owner == (channel or user) and value is not None:
                if which:
                    values.setdefault(setting, {})[which] = value
                else:
                    values[setting] = value
        private = [
            owner for (setting, owner, _), value in self.settings.items() if setting == PRIVATE and value
        ]
        return (
            values
            if channel
            else {
                **values,
                PASSWORD: user in self.passwords,
                "privados": private,
                "novos": self.unopened,
            }
        )
