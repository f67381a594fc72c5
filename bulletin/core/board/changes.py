"""Applies commands other than posts: passwords, settings, webhooks, files and reactions, with their audit log.

Each method checks first, and raises the refusal before it changes anything.  All changes go through :meth:`Settings.set`, which also notes
the rows for the tables.
"""

from collections import Counter
from collections.abc import Mapping
from typing import Any, Final, NamedTuple

import attrs

from bulletin.core.board.commands import Change, Entrance, Extras, Kind, Piece, Proof, Reaction, WebhookChange
from bulletin.core.board.outcome import GoneRow, Row, StreamKind, StreamState
from bulletin.core.board.permissions import administers, may_change, may_manage_webhooks, refusal, role_of
from bulletin.core.board.settings import (
    ACTS,
    ADMINISTRATOR,
    ARCHIVED,
    ENTRIES_MAX,
    FILE,
    FILE_MAX,
    GONE,
    INVITE,
    INVITED,
    KEEP_DAYS,
    KEEP_POSTS,
    MODERATOR,
    MUTED,
    OPEN_SPACE,
    OWN_SPACE,
    OWNER,
    PASSWORD,
    PRIVATE,
    REACTION,
    READ,
    REMOVED,
    ROLE,
    RULES,
    SETTINGS_MAX,
    SPACES,
    TITLE,
    TOKEN,
    TOPIC,
    WEBHOOK,
    Place,
)
from bulletin.core.board.state import (
    EMOJIS_MAX,
    Settings,
    State,
    Stored,
    emoji_key,
    emoji_of,
    pieces_in,
    place_of,
    stream_of,
)
from bulletin.core.errors import Code, Refusal

TOKENS_MAX: Final = 32
"""Maximum number of a user's tokens: beyond that, a new one replaces the oldest."""

ACTS_MAX: Final = 1000
"""How many of the last acts are kept."""

WEBHOOKS_MAX: Final = 100
"""Maximum number of a channel's webhooks."""

UPLOAD_IDLE_SECONDS: Final = 30.0
"""An unfinished upload that got no piece for this long can be evicted.  Another value needs a new revision of the rules."""

DRAFT_IDLE_SECONDS: Final = 600.0
"""The same for a complete file that no post names: its sender may still be typing."""

_OF_CHANNEL: Final = (TOPIC, PRIVATE, ROLE, MUTED, KEEP_DAYS, KEEP_POSTS, TITLE, ARCHIVED, WEBHOOK)
_PERSONAL: Final = (READ, TOKEN)
_UNTOLD: Final = (INVITE, PASSWORD, TOPIC)
"""For these settings, an act only says whether there is a value."""


class Actor(NamedTuple):
    """The author of a command and their authentication, with the command's time, clock and revision."""

    user: str
    proof: Proof
    time: float
    clock: int
    revision: int = 0

    @property
    def owner(self) -> str:
        """The owner of the actor's files.  All names without a password count as one owner."""
        return "" if self.proof is Proof.OPEN else self.user


class Changes:
    """Changes the settings, and what depends on them.

    :param rows: gets the rows for the tables.
    """

    def __init__(self, state: State, settings: Settings, rows: list[Row]) -> None:
        self._state = state
        self._settings = settings
        self._rows = rows

    # Passwords

    def enter(self, actor: Actor, entrance: Entrance) -> None:
        """Give a user a token, and perhaps a new password.  Refuse this if the password has changed since a server checked the login."""
        settings, user = self._settings, actor.user
        is_administrator = actor.proof is Proof.ADMINISTRATOR
        if settings.is_webhook_name(user):
            raise Refusal(Code.NAME_IN_USE, "user")
        if not is_administrator:
            if entrance.known != settings.known_password(user):
                raise Refusal(Code.NOT_AUTHORIZED, "user")
            invited = entrance.known or settings.policy != INVITED or entrance.invite == settings.get(INVITE)
            if not invited:
                raise Refusal(Code.WRONG_INVITE, "user")
        tokens = settings.all_of(TOKEN, user)
        if entrance.verifier:
            gone = list(tokens)
        else:
            gone = [token for token, (_, _, until) in tokens.items() if until <= actor.time]
            # Sort by age: after a restart, a server has them in another order.
            left = sorted((since, token) for token, (_, since, _) in tokens.items() if token not in gone)
            gone += [token for _, token in left[: max(0, len(left) - TOKENS_MAX + 1)]]
        for token in gone:
            settings.set(TOKEN, user, token, None)
        if entrance.verifier:
            settings.set(PASSWORD, user, "", entrance.verifier)
        settings.set(TOKEN, user, entrance.token, [entrance.device, actor.time, entrance.until])
        if is_administrator and entrance.verifier:
            self.note(actor, PASSWORD, "", user, True)

    # Settings

    def set(self, actor: Actor, change: Change) -> None:
        self._check_names(change)
        if not may_change(self._settings, actor.user, actor.proof, change):
            raise Refusal(Code.FORBIDDEN, "ajuste")
        if actor.revision >= 1 and change.what in (TOPIC, TITLE):
            self._check_writer(actor, change.whose)
        what, whose, value = change.what, change.whose, change.value
        if what == GONE:
            stream = self._state.streams[whose]
            if not isinstance(value, int) or not self._settings.gone(whose) < value <= stream.seq:
                raise Refusal(Code.NO_SUCH_POST, "valor")
            self.remove_posts(stream, value)
        elif what == FILE:
            if whose in self._settings.files.waiting:
                self._drop_file(whose)
        else:
            before = len(self._rows)
            kept = self._settle(actor, change)
            is_told = len(self._rows) > before and actor.proof is not Proof.OPEN and what not in _PERSONAL
            if what == REMOVED:
                self._remove_channel(self._state.streams[whose])
            if is_told:
                told = kept is not None if what in _UNTOLD else kept
                of_user = RULES[what].place is Place.USER
                self.note(actor, what, *(("", whose) if of_user else (whose, change.which)), told)

    def _check_writer(self, actor: Actor, channel: str) -> None:
        """Refuse a topic or title from somebody who is muted.  In an archived channel, only its moderators can change the topic."""
        settings = self._settings
        if actor.proof is not Proof.ADMINISTRATOR and settings.muted(actor.user, channel, actor.time):
            raise Refusal(Code.MUTED, "user")
        if settings.archived(channel) and role_of(settings, actor.user, actor.proof, channel) not in (
            OWNER,
            MODERATOR,
        ):
            raise Refusal(Code.FORBIDDEN, "ajuste")

    def _check_names(self, change: Change) -> None:
        """Refuse to change a setting of a channel or a user that does not exist."""
        rule, whose = RULES[change.what], change.whose
        if (
            whose
            and rule.place in (Place.CHANNEL, Place.ANYWHERE)
            and not self._exists(StreamKind.CHANNEL, whose)
        ):
            raise Refusal(Code.NO_SUCH_CHANNEL, "canal")
        if rule.place in (Place.OWN, Place.USER) and not self._exists(StreamKind.INBOX, whose):
            raise Refusal(Code.NO_SUCH_USER, "user")
        # A webhook's name is no user.  It can be muted, and unmuted even after the webhook is gone.
        mutes_webhook = change.what == MUTED and (
            self._settings.is_webhook_name(change.which)
            or change.which in self._settings.all_of(MUTED, whose)
        )
        if rule.names and not mutes_webhook and not self._exists(StreamKind.INBOX, change.which):
            raise Refusal(Code.NO_SUCH_USER, "qual")

    def _exists(self, kind: StreamKind, name: str) -> bool:
        stream = self._state.streams.get(name)
        return stream is not None and stream.kind is kind and not self._settings.removed(name)

    def _settle(self, actor: Actor, change: Change) -> Any:
        """Store a setting's new value, and return it."""
        settings = self._settings
        what, whose, which, value = change.what, change.whose, change.which, change.value
        values = settings.all_of(what, whose)
        if value is None:
            if which in values:
                settings.set(what, whose, which, None)
            if what == PASSWORD:
                self._forget_rights(whose)
            return None
        if what == TITLE and isinstance(value, str):
            other = settings.titled(value)
            if other not in (None, whose) or (value in self._state.streams and value != whose):
                raise Refusal(Code.NAME_IN_USE, "valor")
        if what in (ADMINISTRATOR, ROLE) and not settings.protected(which):
            raise Refusal(Code.NO_PASSWORD, "ajuste")  # the next owner of the name would inherit it
        over: list[str] = []
        if what == MUTED and isinstance(value, int | float):
            value += actor.time
            over = [name for name, until in values.items() if until <= actor.time and name != which]
        # Administrators can make changes even after others have filled the board.
        is_full = settings.size >= SETTINGS_MAX and not administers(settings, actor.user, actor.proof)
        if which not in values and (is_full or len(values) - len(over) >= ENTRIES_MAX):
            raise Refusal(Code.FULL, "ajuste")
        settings.set(what, whose, which, value)
        for name in over:
            settings.set(what, whose, name, None)
        return value

    def _forget_rights(self, user: str) -> None:
        """Remove a user's tokens, read marks and roles, since the next owner of the name must not inherit them."""
        for what in (TOKEN, READ):
            for which in list(self._settings.all_of(what, user)):
                self._settings.set(what, user, which, None)
        for what in (ADMINISTRATOR, ROLE):
            for place in [place for place, holders in self._settings.places(what).items() if user in holders]:
                self._settings.set(what, place, user, None)

    def note(self, actor: Actor, *act: Any) -> None:
        """Remember who did something.  If there are too many acts, remove the oldest one of the person who has the most.

        Otherwise one person with many acts would push out those of all others.

        :param act: the last four of :data:`~bulletin.core.board.settings.ACT_FIELDS`.
        """
        acts = self._settings.all_of(ACTS)
        if len(acts) >= ACTS_MAX:
            self._settings.set(ACTS, "", _surplus(acts), None)
        by = "" if actor.proof is Proof.ADMINISTRATOR else actor.user
        self._settings.set(ACTS, "", f"{actor.clock:014x}", [actor.time, by, *act])

    # Webhooks

    def change_webhook(self, actor: Actor, channel: str, change: WebhookChange) -> None:
        """Create or revoke a webhook of a channel; without a channel, revoke a legacy token."""
        if channel and not self._exists(StreamKind.CHANNEL, channel):
            raise Refusal(Code.NO_SUCH_CHANNEL, "canal")
        if not may_manage_webhooks(self._settings, actor.user, actor.proof, channel):
            raise Refusal(Code.FORBIDDEN, "canal")
        if change.name:
            self._create_webhook(actor, channel, change)
        name = change.name or self._revoke_webhook(actor, channel, change.id)
        if actor.proof is not Proof.OPEN:
            self.note(actor, WEBHOOK, channel, name, True if change.name else None)

    def _create_webhook(self, actor: Actor, channel: str, change: WebhookChange) -> None:
        settings = self._settings
        code = refusal(settings, Kind.PUBLISH, actor.user, actor.proof, channel, actor.time)
        if code is not None:
            raise Refusal(code, "user")
        if settings.protected(change.name):
            raise Refusal(Code.NAME_IN_USE, "nome")
        if len(settings.all_of(WEBHOOK, channel)) >= WEBHOOKS_MAX or settings.size >= SETTINGS_MAX:
            raise Refusal(Code.FULL, "canal")
        settings.set(WEBHOOK, channel, change.id, [change.name, actor.user, actor.time])

    def _revoke_webhook(self, actor: Actor, channel: str, id_: str) -> str:
        """Returns the name under which it posted."""
        settings = self._settings
        is_owner = role_of(settings, actor.user, actor.proof, channel) == OWNER
        if not is_owner and settings.muted(actor.user, channel, actor.time):
            raise Refusal(Code.MUTED, "user")
        name = settings.webhook_name(channel, id_) if channel else settings.legacy_webhook_user(id_)
        if name is None:
            raise Refusal(Code.NO_SUCH_WEBHOOK, "gancho")
        if channel:
            settings.set(WEBHOOK, channel, id_, None)
        else:
            settings.set(TOKEN, name, id_, None)
        return name

    # Files

    def begin_piece(self, actor: Actor, file: str, piece: Piece, position: int) -> StreamState:
        """The stream of a file's pieces.  The first piece creates it."""
        settings, name = self._settings, stream_of(file)
        stream = self._state.streams.get(name)
        if stream is not None:
            begun = settings.file(file)
            if (
                begun is None
                or (begun.owner, begun.size) != (actor.owner, piece.size)
                or piece.number > stream.seq + 1
            ):
                raise Refusal(Code.NO_SUCH_FILE, "arquivo")
            return stream
        if piece.number > 1:
            raise Refusal(Code.NO_SUCH_FILE, "arquivo")
        if piece.size > self._limit(FILE_MAX):
            raise Refusal(Code.TOO_LARGE, "tamanho")
        space = self._limit(OWN_SPACE if actor.owner else OPEN_SPACE)
        lacking = settings.files.used[actor.owner] + piece.size - space
        evicted = self._evictable(actor, lacking) if lacking > 0 and actor.revision >= 1 else []
        if lacking > 0 and not evicted:
            raise Refusal(Code.NO_SPACE, "tamanho")
        if self._state.full(StreamKind.FILE) or settings.size >= SETTINGS_MAX:
            raise Refusal(Code.FULL, "arquivo")
        for id_ in evicted:
            self._drop_file(id_)
        self._rows.append(self._state.create(StreamKind.FILE, name, position))
        settings.set(FILE, file, "", Stored(actor.owner, piece.size, actor.time).packed())
        return self._state.streams[name]

    def _evictable(self, actor: Actor, lacking: int) -> list[str]:
        """The actor's idle uploads that free ``lacking`` bytes: unfinished ones first, the longest idle first.  Empty if they are not enough."""
        idle = []
        for id_ in self._settings.files.evictable.get(actor.owner, ()):
            stored, pieces = self._settings.file(id_), self._state.streams[stream_of(id_)]
            assert stored is not None
            is_complete = pieces.seq >= pieces_in(stored.size)
            idle_at = pieces.received + (DRAFT_IDLE_SECONDS if is_complete else UPLOAD_IDLE_SECONDS)
            if idle_at <= actor.time:
                idle.append((is_complete, pieces.received, id_, stored.size))
        chosen = []
        for _, _, id_, size in sorted(idle):
            chosen.append(id_)
            lacking -= size
            if lacking <= 0:
                return chosen
        return []

    def cancel_upload(self, actor: Actor, file: str) -> None:
        """Remove a file that no post names.  It is no error if the file is gone already."""
        stored = self._settings.file(file)
        if stored is None:
            return
        if stored.stream or stored.owner != actor.owner:
            raise Refusal(Code.NO_SUCH_FILE, "arquivo")
        self._drop_file(file)

    def _limit(self, what: str) -> int:
        return self._settings.get(what) or SPACES[what]

    def check_extras(self, actor: Actor, stream: StreamState, extras: Extras) -> None:
        """Refuse a post that replies to one that does not exist, or names files that it can't have."""
        if stream.kind is StreamKind.CHANNEL and extras.reply > stream.seq:
            raise Refusal(Code.NO_SUCH_POST, "responde")
        for id_, *_ in extras.files:
            stored = self._settings.file(id_)
            if (
                stored is None
                or stored.stream
                or stored.owner != actor.owner
                or self._state.streams[stream_of(id_)].seq < pieces_in(stored.size)
            ):
                raise Refusal(Code.NO_SUCH_FILE, "arquivos")

    def attach(self, stream: str, seq: int, extras: Extras) -> None:
        for place, (id_, name, type_, width, height) in enumerate(extras.files):
            stored = self._settings.file(id_)
            assert stored is not None
            named = attrs.evolve(
                stored, stream=stream, seq=seq, name=name, type=type_, width=width, height=height, place=place
            )
            self._settings.set(FILE, id_, "", named.packed())

    def _drop_file(self, id_: str) -> None:
        self._settings.set(FILE, id_, "", None)
        pieces = self._state.streams[stream_of(id_)]
        self._mark_gone(pieces, pieces.seq)

    # Posts that are removed

    def _mark_gone(self, stream: StreamState, last: int) -> None:
        self._settings.set(GONE, stream.name, "", [stream.number, last])
        self._rows.append(GoneRow(stream.number, last))

    def remove_posts(self, stream: StreamState, last: int) -> None:
        """Remove the oldest posts of a channel, with their files and reactions."""
        gone = self._settings.gone(stream.name)
        self._mark_gone(stream, last)
        self.clear(stream.name, gone, last)

    def clear(self, stream: str, after: int, last: int) -> None:
        """Remove the files and reactions of some posts."""
        settings = self._settings
        for id_ in settings.files.between(stream, after, last):
            self._drop_file(id_)
        known, seqs = settings.places(REACTION), range(after + 1, last + 1)
        if len(seqs) <= len(known):  # a look at all reactions of a large board takes long
            places = [place_of(stream, seq) for seq in seqs]
        else:
            split = [(place, *place.rsplit(" ", 1)) for place in known]
            places = [place for place, name, seq in split if name == stream and int(seq) in seqs]
        for place in places:
            for which in list(settings.all_of(REACTION, place)):
                settings.set(REACTION, place, which, None)

    def _remove_channel(self, stream: StreamState) -> None:
        if self._settings.gone(stream.name) < stream.seq:
            self.remove_posts(stream, stream.seq)
        for what in _OF_CHANNEL:
            for which in list(self._settings.all_of(what, stream.name)):
                self._settings.set(what, stream.name, which, None)

    # Reactions

    def react(self, actor: Actor, stream: StreamState, reaction: Reaction) -> None:
        """Add a reaction to a post, or remove it.  Repeating either has no effect."""
        if reaction.inbox and actor.user != stream.name:
            raise Refusal(Code.FORBIDDEN, "seq")
        place = place_of(stream.name, reaction.seq)
        known = self._settings.all_of(REACTION, place)
        key_of = emoji_key if actor.revision >= 1 else str
        emojis = {*map(emoji_of, known), reaction.emoji}
        spellings = sorted(emoji for emoji in emojis if key_of(emoji) == key_of(reaction.emoji))
        own = [which for emoji in spellings if (which := f"{emoji} {actor.user}") in known]
        if reaction.removes:
            for which in own:
                self._settings.set(REACTION, place, which, None)
            return
        if len(set(map(key_of, emojis))) > EMOJIS_MAX or self._settings.size >= SETTINGS_MAX:
            raise Refusal(Code.FULL, "emoji")
        if not own:
            self._settings.set(REACTION, place, f"{reaction.emoji} {actor.user}", actor.clock)


def _surplus(acts: Mapping[str, Any]) -> str:
    counts = Counter(by for _, by, *_ in acts.values())
    most = max(counts, key=lambda by: (counts[by], by))
    return min(clock for clock, (_, by, *_) in acts.items() if by == most)
