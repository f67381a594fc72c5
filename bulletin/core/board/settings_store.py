"""The current values of all settings, in memory. :mod:`bulletin.core.board.settings` defines the settings."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Set as AbstractSet
from itertools import filterfalse
from typing import Any, Final, NamedTuple

import attrs

from bulletin.core.board.attention_index import INDEXED_SETTINGS, AttentionIndex
from bulletin.core.board.audit_index import AuditIndex
from bulletin.core.board.commands import secret_hash
from bulletin.core.board.content.attachments import FileIndex, StoredFile
from bulletin.core.board.content.polls import StoredPoll, read_poll
from bulletin.core.board.content.reaction_index import ReactionIndex
from bulletin.core.board.content.reports import ReportIndex
from bulletin.core.board.group_index import GroupIndex
from bulletin.core.board.identity_provider import LinkedIdentity, Provider
from bulletin.core.board.model import File, Post, ReactionCounts, StreamHead, post_key, split_post_key
from bulletin.core.board.reading.seq_ranges import Ranges, range_of
from bulletin.core.board.rows import PurgeRow, Row, SettingRow
from bulletin.core.board.setting_rules import Ends, Key, Scope
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ANNOUNCING,
    AUDIT_LOG,
    BANNED,
    BOT,
    BULK_DELETED,
    CLOSURES,
    DISPLAY_NAME,
    ERASED,
    FILE,
    GROUP,
    GROUP_CREATOR,
    LEGACY_WEBHOOK_DEVICE,
    LINKED_IDENTITY,
    LOGIN_CUTOFF,
    MUTED,
    OPEN,
    OWNER,
    PASSWORD,
    PINNED,
    POLICY,
    POLL,
    PRIVATE,
    PROVIDER,
    PURGED,
    PUSH,
    REACTION,
    REMOVED,
    REPORT,
    RESOLVED,
    RESTRICTING,
    ROLE,
    RULES,
    SHARED_IN_SPACE,
    SPACE,
    SPACE_TITLE,
    TERMINAL_TOKEN,
    TITLE,
    TOKEN,
    VAPID_KEY,
    VOTE,
    WEBHOOK,
)
from bulletin.core.board.space_index import SPACE_SETTINGS, SpaceIndex
from bulletin.core.board.text.names import NameIndex
from bulletin.core.board.text.reply_mention import reply_mention
from bulletin.core.board.text.validation import ERASED_NAME

_EMPTY: Final[Mapping[str, Any]] = {}

_COUNTED_SETTINGS: Final = frozenset({GROUP, REMOVED, GROUP_CREATOR, BANNED, BOT, AUDIT_LOG, REPORT})
_TITLE_SETTINGS: Final = frozenset({TITLE, SPACE, SPACE_TITLE})


class StoredToken(NamedTuple):
    """A login. Its times are in seconds since the epoch."""

    user: str
    device: str
    issued_at: float
    expires_at: float


class StoredWebhook(NamedTuple):
    """A webhook, with the name under which it posts."""

    name: str
    creator: str
    created_at: float


class VapidKey(NamedTuple):
    """The key pair with which the board signs its pushes."""

    private: str
    public: str


class SettingsStore:
    """The values of all settings, by ``setting``, ``subject`` and ``which``. Only commands from the log change them.

    :param stored: the settings in the database.
    :param rows: the list to which a row is appended for each change.
    :param names: the index that is kept up to date with the display names, titles, webhooks and removals.
    """

    def __init__(self, stored: Iterable[SettingRow], rows: list[Row], names: NameIndex | None = None) -> None:
        self._rows = rows
        self._names: Final = names or NameIndex()
        self._users_by_display_name: Final[dict[bytes, str]] = {}
        self._values: Final[dict[str, dict[str, dict[str, Any]]]] = {}
        self.size = 0
        """The number of values of all settings."""
        self.added_or_removed: Final[list[SettingRow]] = []
        """The rows of the current command that changed that number."""
        self._tokens: Final[dict[str, StoredToken]] = {}
        self.provider: Provider | None = None
        self.has_restrictions = False
        """Whether any setting restricts users. If none does, permissions need no check."""
        self.files: Final = FileIndex()
        self.groups: Final = GroupIndex()
        self.reports: Final = ReportIndex()
        self.attention: Final = AttentionIndex()
        self.spaces: Final = SpaceIndex()
        self._audit_index: AuditIndex | None = None
        self._reactions: Final = ReactionIndex()
        self._channels_by_title: Final[dict[str, str]] = {}
        """Maps each title that is unique on the whole board to its channel or space."""
        self._channels_by_user: Final[defaultdict[str, set[str]]] = defaultdict(set)
        self._public_channels: Final[set[str]] = set()
        self.ownerless_channels: Final[set[str]] = set()
        """The private channels without an owner, except group conversations. A space counts once."""
        self._webhook_names: Final = self._names.webhook_names
        self._webhooks_by_creator: Final[defaultdict[str, set[tuple[str, str]]]] = defaultdict(set)
        self._bots_by_owner: Final[defaultdict[str, set[str]]] = defaultdict(set)
        self.last_reopening = object()
        """Replaced whenever a thread stops being resolved. Caches of open threads compare it."""
        for row in stored:
            self._put(row)
        for channel in self.by_subject(TITLE).keys() | self.by_subject(SPACE_TITLE).keys():
            self._index_title(channel, None, self._board_wide_title(channel))

    def set(self, setting: str, subject: str, which: str, value: Any) -> None:
        """Set a value, or remove it if ``value`` is None."""
        if setting == ADMINISTRATOR and value:
            self._store_capped_expiries(which)
        row, size = SettingRow(setting, subject, which, value), self.size
        changes_owner = setting == ROLE and OWNER in (value, self.get(ROLE, subject, which))
        old_title = self._board_wide_title(subject) if setting in _TITLE_SETTINGS else None
        self._put(row)
        if setting in _TITLE_SETTINGS:
            self._index_title(subject, old_title, self._board_wide_title(subject))
        if changes_owner or setting in (PRIVATE, REMOVED, GROUP, SPACE):
            self.index_channel(subject)
        if self.size != size:
            self.added_or_removed.append(row)
        self._rows.append(row)
        if setting == RESOLVED and value is None:
            self.last_reopening = object()
        if setting == TOKEN and value is None:
            self._remove_with_login(subject, which)

    def _store_capped_expiries(self, user: str) -> None:
        """Make the cap on a user's logins permanent, so that an exemption from it revives none."""
        for id_, token in sorted(self.tokens(user).items()):
            if token.expires_at != StoredToken(user, *self.get(TOKEN, user, id_)).expires_at:
                self.set(TOKEN, user, id_, [token.device, token.issued_at, token.expires_at])

    def _remove_with_login(self, user: str, token: str) -> None:
        """Remove a login's push subscription, and the token that it has issued for the terminal."""
        issued = self.get(TERMINAL_TOKEN, user, token)
        for setting, which in (PUSH, token), (TERMINAL_TOKEN, token), (TOKEN, issued):
            if which in self.get_all(setting, user):
                self.set(setting, user, which, None)

    def remove_with(self, event: Ends, name: str) -> None:
        """Remove the values that are declared to end with an event of this channel or user."""
        for setting, rule in RULES.items():
            if event not in rule.ends:
                continue
            if rule.of_channel if event is Ends.WITH_CHANNEL else rule.of_user:
                self._remove(setting, [name], list)
            elif setting == ROLE:
                self._remove(ROLE, self._channels_by_user.get(name, ()), lambda _: [name])
            else:
                self._remove(setting, self.by_subject(setting), lambda keys: [name] if name in keys else [])

    def remove_with_posts(self, stream: str, seqs: range) -> None:
        """Remove the values that are declared to end with these posts."""

        def posts_among(keys: Mapping[str, Any]) -> list[str]:
            if len(seqs) <= len(keys):  # scanning all reactions of a large board is slow
                return [key for seq in seqs if (key := post_key(stream, seq)) in keys]
            split = [(key, *split_post_key(key)) for key in keys]
            return [key for key, name, seq in split if name == stream and seq in seqs]

        def seqs_among(keys: Mapping[str, Any]) -> list[str]:
            if len(seqs) <= len(keys):
                return [key for key in map(str, seqs) if key in keys]
            return [key for key in keys if int(key) in seqs]

        for setting, rule in RULES.items():
            if Ends.WITH_POST not in rule.ends:
                continue
            if rule.scope is Scope.POST:
                self._remove(setting, posts_among(self.by_subject(setting)), list)
            elif rule.key is Key.SEQ:
                self._remove(setting, [stream], seqs_among)
            else:
                self._remove(setting, self.by_subject(setting), posts_among)

    def _remove(
        self, setting: str, subjects: Iterable[str], select: Callable[[Mapping[str, Any]], list[str]]
    ) -> None:
        for subject in sorted(subjects):
            for which in select(self.get_all(setting, subject)):
                self.set(setting, subject, which, None)

    def mark_purged(self, stream: StreamHead, last: int) -> None:
        """Record that a stream's posts up to the number ``last`` are gone, and have the database remove them."""
        self.set(PURGED, stream.name, "", [stream.number, last])
        self._rows.append(PurgeRow(stream.number, last))

    def _put(self, row: SettingRow) -> None:
        places = self._values.setdefault(row.setting, {})
        values = places.setdefault(row.subject, {})
        self._update_indexes(row, values)
        if row.setting == PROVIDER:
            self.provider = self._names.claimed.provider = row.value and Provider(*row.value)
        elif row.setting == LINKED_IDENTITY:
            self._names.claimed.put(row.subject, row.value and LinkedIdentity(*row.value))
        if row.setting in _COUNTED_SETTINGS:
            self._update_limit_indexes(row, values.get(row.which))
        if row.setting in INDEXED_SETTINGS:
            self.attention.put(row, values.get(row.which))
        self.size -= row.which in values
        if row.value is not None:
            self.size += 1
            values[row.which] = row.value
            self.has_restrictions = self.has_restrictions or row.setting in RESTRICTING
            return
        values.pop(row.which, None)
        if not values:
            del places[row.subject]
        if not places:
            del self._values[row.setting]
            self.has_restrictions = not RESTRICTING.isdisjoint(self._values)

    def _update_indexes(self, row: SettingRow, values: Mapping[str, Any]) -> None:
        """Update the derived indexes for a row that is about to change ``values``."""
        if row.setting == FILE:
            self.files.put(row.subject, values.get(""), row.value)
        elif row.setting == REACTION:
            self._reactions.put(row.subject, values, row.which, row.value)
        elif row.setting == TOKEN:
            self._index_token(row)
        elif row.setting == BOT:
            self._bots_by_owner[row.value].add(row.subject)
            self._names.bots.add(row.subject)
        elif row.setting in SPACE_SETTINGS:
            self.spaces.put(row, values.get(row.which))
        elif row.setting == DISPLAY_NAME:
            self._index_display_name(row.subject, values.get(""), row.value)
        elif row.setting == ROLE:
            channels = self._channels_by_user[row.which]
            (channels.add if row.value else channels.discard)(row.subject)
        elif row.setting in (BANNED, ERASED):
            users = self._names.removed if row.setting == BANNED else self._names.erased
            (users.add if row.value else users.discard)(row.which)
        elif row.setting == WEBHOOK:
            self._index_webhook(row, values.get(row.which), -1)
            self._index_webhook(row, row.value, 1)

    def _update_limit_indexes(self, row: SettingRow, old: Any) -> None:
        """Update the indexes of groups, reports and the audit log for a row that replaces ``old``."""
        name, new = row.subject, row.value
        if row.setting == GROUP:
            self.groups.put_group(name, exists=bool(new) and not self.is_deleted(name))
        elif row.setting == REMOVED:
            self.groups.put_group(name, exists=not new and self.is_group(name))
        elif row.setting == GROUP_CREATOR:
            self.groups.put_creator(name, old, new, is_removed=self.is_banned(new))
        elif row.setting == BANNED:
            self.groups.put_removal(row.which, is_removed=bool(new))
        elif row.setting == REPORT:
            self.reports.put(row)
        elif row.setting == BOT and new != old:
            if self._audit_index is not None and self._audit_index.has_entries_of(old or row.subject):
                self._audit_index = None
        elif row.setting == AUDIT_LOG and self._audit_index is not None:
            self._audit_index.put(row.which, old, new)

    def index_channel(self, channel: str) -> None:
        """Update the sets of public and ownerless channels. A new channel may have no setting that would."""
        self._public_channels.discard(channel)
        self.ownerless_channels.discard(channel)
        if self.is_deleted(channel) or self.is_group(channel):
            return
        if channel not in self.by_subject(PRIVATE):
            self._public_channels.add(channel)
        elif self.roster_of(channel) == channel and OWNER not in self.roles_in(channel).values():
            self.ownerless_channels.add(channel)

    def _index_token(self, row: SettingRow) -> None:
        if row.value is None:
            self._tokens.pop(row.which, None)
        else:
            self._tokens[row.which] = StoredToken(row.subject, *row.value)

    def _board_wide_title(self, channel: str) -> str | None:
        title: str | None = self.get(SPACE_TITLE if self.space_of(channel) else TITLE, channel)
        return title

    def _index_title(self, channel: str, old: str | None, new: str | None) -> None:
        if old is not None:
            self._names.titles.remove(old, channel)
            self._channels_by_title.pop(old, None)
        if new is not None:
            self._names.titles.add(new, channel)
            self._channels_by_title[new] = channel

    def _index_display_name(self, user: str, old: str | None, new: str | None) -> None:
        if old is not None:
            self._names.remove(old, user)
            del self._users_by_display_name[_ascii_lowercase(old)]
        if new is not None:
            self._names.add(new, user)
            self._users_by_display_name[_ascii_lowercase(new)] = user

    def _index_webhook(self, row: SettingRow, webhook: list[Any] | None, step: int) -> None:
        if webhook is not None:
            name, creator, _ = StoredWebhook(*webhook)
            created = self._webhooks_by_creator[creator]
            (created.add if step > 0 else created.discard)((row.subject, row.which))
            if name not in self._webhook_names:
                self._names.webhooks.add(name, name)
            self._webhook_names[name] += step
            if not self._webhook_names[name]:
                self._names.webhooks.remove(name, name)
                del self._webhook_names[name]

    def get(self, setting: str, subject: str = "", which: str = "") -> Any:
        return self._values.get(setting, _EMPTY).get(subject, _EMPTY).get(which)

    def get_or_default(self, setting: str, subject: str = "") -> Any:
        """Return the value of a setting without a key, or else the default of its declaration."""
        value = self.get(setting, subject)
        return RULES[setting].values.default if value is None else value

    def get_all(self, setting: str, subject: str = "") -> Mapping[str, Any]:
        """Return a setting's values for one channel or user. The result is a live view, so do not keep it."""
        return self.by_subject(setting).get(subject, _EMPTY)

    def by_subject(self, setting: str) -> Mapping[str, Mapping[str, Any]]:
        """Return a setting's values for all channels or users. The result is a live view, so do not keep it."""
        return self._values.get(setting, _EMPTY)

    @property
    def policy(self) -> str:
        policy = self._values.get(POLICY)
        return OPEN if policy is None else str(policy[""][""])

    def has_password(self, user: str) -> bool:
        return user in self._values.get(PASSWORD, _EMPTY)

    def is_administrator(self, user: str) -> bool:
        return user in self.get_all(ADMINISTRATOR)

    def is_banned(self, user: str) -> bool:
        """Return whether an administrator has removed a user from the board."""
        return user in self.get_all(BANNED)

    def is_erased(self, user: str) -> bool:
        return user in self.get_all(ERASED)

    def owner_of(self, user: str) -> str:
        """Return the owner of a bot, or an empty string if the user is no bot."""
        return self.get(BOT, user) or ""

    def bots_of(self, user: str) -> list[str]:
        """Return a user's bots, sorted. Revoked ones are included."""
        return sorted(self._bots_by_owner.get(user, ()))

    def with_bots(self, user: str) -> frozenset[str]:
        return frozenset((user, *self.bots_of(user)))

    def account_of(self, user: str) -> str:
        """Return whose limits and mutes apply to a user: a bot's owner, or else the user."""
        return self.owner_of(user) or user

    def display_name(self, user: str) -> str:
        """Return a user's display name, or else their name."""
        return self.get(DISPLAY_NAME, user) or user

    def user_by_display_name(self, name: str) -> str | None:
        """Return the user who has this display name, ignoring the case of ASCII letters."""
        return self._users_by_display_name.get(_ascii_lowercase(name))

    def verifier_hash(self, user: str) -> bytes:
        """Return the hash of a user's current password verifier, or empty bytes if the user has no password."""
        verifier = self.get(PASSWORD, user)
        return b"" if verifier is None else secret_hash(verifier)

    def tokens(self, user: str) -> dict[str, StoredToken]:
        """Return a user's tokens by their ids, including the expired ones."""
        return {
            id_: self._capped(StoredToken(user, *stored)) for id_, stored in self.get_all(TOKEN, user).items()
        }

    def _capped(self, token: StoredToken) -> StoredToken:
        """Shorten a login while single sign-on is required. Rewriting all tokens would stall a large board."""
        provider = self.provider
        if LOGIN_CUTOFF in self._values and token.issued_at <= self.get(LOGIN_CUTOFF):
            limit = self.get(LOGIN_CUTOFF)
        elif provider is not None and provider.required_since:
            limit = max(token.issued_at, provider.required_since) + provider.login_seconds
        else:
            return token
        if token.expires_at <= limit or token.device == LEGACY_WEBHOOK_DEVICE:
            return token
        is_exempt = self.is_administrator(token.user) or self.owner_of(token.user)
        return token if is_exempt else token._replace(expires_at=limit)

    def token_owner(self, token: str, time: float) -> str | None:
        """Return the user that a token belongs to, or None if the token is unknown or has expired."""
        stored = self._tokens.get(token)
        return stored.user if stored is not None and self._capped(stored).expires_at > time else None

    def login_owner(self, token: str, time: float) -> str | None:
        """Like `token_owner`, but return None for a legacy webhook token too."""
        stored = self._tokens.get(token)
        if stored is None or stored.device == LEGACY_WEBHOOK_DEVICE:
            return None
        return stored.user if self._capped(stored).expires_at > time else None

    def legacy_webhook_user(self, token: str) -> str | None:
        """Return the user whose login token an earlier version put into a webhook URL.

        Return None if ``token`` is not such a token.
        """
        stored = self._tokens.get(token)
        return stored.user if stored is not None and stored.device == LEGACY_WEBHOOK_DEVICE else None

    def webhooks(self, channel: str) -> dict[str, StoredWebhook]:
        return {id_: StoredWebhook(*stored) for id_, stored in self.get_all(WEBHOOK, channel).items()}

    def webhooks_of(self, creator: str) -> list[tuple[str, str]]:
        """Return the channel and id of each webhook that a user has created, sorted."""
        return sorted(self._webhooks_by_creator.get(creator, ()))

    def webhook_creator(self, channel: str, id_: str) -> str:
        """Return the user who created a webhook, which must exist."""
        return StoredWebhook(*self.get(WEBHOOK, channel, id_)).creator

    def webhook_name(self, channel: str, id_: str) -> str | None:
        """Return the name under which a webhook posts, or None if the channel has no such webhook."""
        webhook = self.get(WEBHOOK, channel, id_)
        return None if webhook is None else StoredWebhook(*webhook).name

    @property
    def webhook_names(self) -> AbstractSet[str]:
        return self._webhook_names.keys()

    def is_webhook_name(self, name: str) -> bool:
        """Return whether any webhook posts under this name."""
        return name in self._webhook_names

    def purged_seq(self, channel: str) -> int:
        """Return the ``seq`` of the last post that was purged from a channel, or 0."""
        _stream_number, seq = self.get(PURGED, channel) or (0, 0)
        return int(seq)

    def vapid_key(self) -> VapidKey:
        """Return the board's key for Web Push, which must exist."""
        return VapidKey(*self.get(VAPID_KEY))

    def is_deleted(self, channel: str) -> bool:
        """Return whether a channel was deleted.

        Its stream is kept, so that a new channel of the same name continues the post numbering.
        """
        return channel in self._values.get(REMOVED, _EMPTY)

    def is_archived(self, channel: str) -> bool:
        return channel in self.spaces.archived

    def is_group(self, channel: str) -> bool:
        """Return whether a channel is a group conversation, or was one until it was deleted."""
        return channel in self._values.get(GROUP, _EMPTY)

    @property
    def audit_index(self) -> AuditIndex:
        if self._audit_index is None:
            self._audit_index = AuditIndex(self.get_all(AUDIT_LOG), self.account_of)
        return self._audit_index

    def space_of(self, channel: str) -> str:
        """Return a channel's space, or an empty string if it has none."""
        return self.spaces.space_by_channel.get(channel, "")

    def is_space(self, name: str) -> bool:
        return name in self.spaces.channels_by_space

    def space_label(self, space: str) -> str:
        return self.get(SPACE_TITLE, space) or space

    def roster_of(self, channel: str) -> str:
        """Return the channel that stores this one's roles and mutes: its space, or else itself."""
        return self.spaces.space_by_channel.get(channel, channel)

    def sharing_roster(self, channel: str) -> list[str]:
        """Return all channels of a channel's space, sorted, or only itself if it has no space."""
        return sorted(self.spaces.channels_by_space.get(self.roster_of(channel), (channel,)))

    def is_roster_shared(self, channel: str) -> bool:
        """Return whether other channels depend on this one's roster."""
        return len(self.spaces.channels_by_space.get(channel, ())) > 1

    def channels_affected(self, setting: str, channel: str) -> list[str]:
        """Return the channels whose readers see a change of this channel's setting."""
        return self.sharing_roster(channel) if setting in SHARED_IN_SPACE else [channel]

    def roles_in(self, channel: str) -> Mapping[str, str]:
        """Return the role of each member of a channel. The result is a live view, so do not keep it.

        This method and its inverse, `channels_of`, define membership. Don't read the setting directly.
        """
        return self._values.get(ROLE, _EMPTY).get(self.roster_of(channel), _EMPTY)

    def role_in(self, channel: str, user: str) -> str | None:
        return self.roles_in(channel).get(user)

    def readable_by(self, user: str) -> frozenset[str]:
        """Return the names of the public channels, and of an authenticated user's private ones."""
        return frozenset((*self._public_channels, *self.channels_of(user)))

    def channels_of(self, user: str) -> AbstractSet[str]:
        """Return the channels in which a user has a role, directly or through a space."""
        shared = self.spaces.channels_by_space
        return {each for name in self._channels_by_user.get(user, ()) for each in shared.get(name, (name,))}

    def groups_of(self, user: str) -> list[str]:
        """Return the group conversations of which a user is a member, sorted."""
        return sorted(filter(self.is_group, self.channels_of(user)))

    def groups_without(self, user: str) -> AbstractSet[str]:
        """Return the group conversations of which a user is not a member."""
        return self.by_subject(GROUP).keys() - self.channels_of(user)

    def is_resolved(self, channel: str, root: int) -> bool:
        return str(root) in self.get_all(RESOLVED, channel)

    def is_for_announcements(self, channel: str) -> bool:
        return any(channel in self.by_subject(setting) for setting in ANNOUNCING)

    def restricts_posting(self, channel: str) -> bool:
        """Return whether a closure of a channel stops only posts."""
        return any(
            closure.only_posts and channel in self.by_subject(setting)
            for setting, closure in CLOSURES.items()
        )

    def pinned(self, channel: str) -> tuple[int, ...]:
        """Return the ``seq`` of a channel's pinned posts, the latest pin first."""
        pins = self.get_all(PINNED, channel)
        return tuple(int(seq) for seq in sorted(pins, key=pins.__getitem__, reverse=True))

    def channel_by_title(self, title: str) -> str | None:
        return self._channels_by_title.get(title)

    def file(self, id_: str) -> StoredFile | None:
        value = self.get(FILE, id_)
        return None if value is None else StoredFile(*value)

    def reaction_counts(self, key: str) -> ReactionCounts:
        """Count the reactions to the post with this key."""
        return self._reactions.counts(key, self.get_all(REACTION, key))

    def reactions_by(self, user: str) -> Iterator[tuple[str, str]]:
        """Yield the subject and the key of each of a user's reactions, in no fixed order."""
        return self._reactions.of_user(user)

    def files_of(self, post: Post) -> tuple[File, ...]:
        return self.files_at(post.stream, post.seq)

    def files_at(self, stream: str, seq: int) -> tuple[File, ...]:
        ids = self.files.of_post(stream, seq)
        stored = {id_: file for id_ in ids if (file := self.file(id_)) is not None}
        return tuple(
            File(id_, file.name, file.type, file.size, file.width, file.height)
            for id_, file in sorted(stored.items(), key=lambda item: item[1].index)
        )

    def bulk_deleted(self, stream: str) -> Ranges:
        return self.get(BULK_DELETED, stream) or ()

    def complete_post(self, post: Post, voter: str = "", summary_for: str = "") -> Post:
        """Return a post with the fields filled in that are stored as settings.

        For ``voter``, see `read_poll`; for ``summary_for``, `ReactionIndex.read`.
        """
        if post.deleted and self.is_erased(post.user):
            return attrs.evolve(post, user=ERASED_NAME, bulk_deleted=True)
        if post.parent_author and post.reply > self.purged_seq(post.stream):
            hidden = reply_mention(post.message, post.parent_author, post.mentions or (), self.display_name)
            post = attrs.evolve(post, parent_author="", reply_mention=hidden)
        if post.mentions and any(map(self.is_erased, post.mentions)):
            # The text may have only a display name, where the user name is a phone number.
            post = attrs.evolve(post, mentions=tuple(filterfalse(self.is_erased, post.mentions)))
        if self._bots_by_owner and not post.by_webhook and (owner := self.owner_of(post.user)):
            post = attrs.evolve(post, owner=owner)
        if post.deleted and range_of(self.bulk_deleted(post.stream), post.seq):
            return attrs.evolve(post, bulk_deleted=True)
        key = post_key(post.stream, post.seq)
        ids, reactions = self.files.of_post(post.stream, post.seq), self.get_all(REACTION, key)
        poll, resolved = self.get(POLL, key), self.is_resolved(post.stream, post.seq)
        if post.deleted or not (ids or reactions or poll or resolved):
            return post
        listed, counts = self._reactions.read(key, reactions, summary_for)
        return attrs.evolve(
            post,
            files=self.files_of(post),
            reactions=listed,
            reaction_counts=counts,
            poll=poll and read_poll(post.message, StoredPoll(*poll), self.get_all(VOTE, key), voter),
            resolved=resolved,
        )

    def is_muted(self, user: str, channel: str, time: float) -> bool:
        """Return whether a user, or a bot's owner, is muted on the whole board or in ``channel``."""
        mutes = self._values.get(MUTED)
        if mutes is None:
            return False
        names, places = {user, self.account_of(user)}, ("", self.roster_of(channel))
        return any(mutes.get(place, _EMPTY).get(name, time) > time for place in places for name in names)


def _ascii_lowercase(name: str) -> bytes:
    """Fold case without Unicode tables, which differ between Python versions."""
    return name.encode().lower()
