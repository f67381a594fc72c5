"""Handlers for the commands that change passwords, settings, webhooks and reactions.

Each handler validates first, and raises its refusal before it changes anything. All changes go through
:meth:`SettingsStore.set`, which also records the rows to write. The handlers also maintain the audit log.
"""

from collections import Counter
from collections.abc import Mapping
from typing import Any, Final

from bulletin.core.board.actor import Actor
from bulletin.core.board.commands import (
    AuthMethod,
    CommandKind,
    NewToken,
    Reaction,
    SettingChange,
    WebhookChange,
)
from bulletin.core.board.model import StreamHead, StreamKind
from bulletin.core.board.permissions import (
    check_permission,
    has_admin_rights,
    may_change_setting,
    may_manage_webhooks,
    role_of,
)
from bulletin.core.board.reactions import EMOJIS_MAX, emoji_key, emoji_of, reactions_subject
from bulletin.core.board.rows import Row
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ARCHIVED,
    AUDIT_LOG,
    FILE,
    INVITE,
    INVITE_ONLY,
    KEEP_DAYS,
    KEEP_POSTS,
    MODERATOR,
    MUTED,
    OWNER,
    PASSWORD,
    PRIVATE,
    PURGED,
    REACTION,
    READ_MARKER,
    REMOVED,
    ROLE,
    RULES,
    SETTINGS_MAX,
    TITLE,
    TOKEN,
    TOPIC,
    VALUES_PER_SETTING_MAX,
    WEBHOOK,
    SettingScope,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.streams import StreamIndex
from bulletin.core.board.uploads import UploadHandlers
from bulletin.core.errors import Code, Refusal

TOKENS_MAX: Final = 32
"""Maximum number of tokens per user. Beyond that, a new token replaces the oldest."""

AUDIT_LOG_ENTRIES_MAX: Final = 1000
"""Maximum number of entries in the audit log."""

WEBHOOKS_MAX: Final = 100
"""Maximum number of webhooks per channel."""

_CHANNEL_SETTINGS: Final = (TOPIC, PRIVATE, ROLE, MUTED, KEEP_DAYS, KEEP_POSTS, TITLE, ARCHIVED, WEBHOOK)
_UNAUDITED_SETTINGS: Final = (READ_MARKER, TOKEN)
_REDACTED_SETTINGS: Final = (INVITE, PASSWORD, TOPIC)
"""Settings whose values the audit log omits. It only records whether they are set."""


class CommandHandlers:
    """Applies commands to the settings and to the streams that depend on them.

    :param rows: the list to which the rows to write are appended.
    """

    def __init__(self, streams: StreamIndex, settings: SettingsStore, rows: list[Row]) -> None:
        self._streams = streams
        self._settings = settings
        self._rows = rows
        self.uploads: Final = UploadHandlers(streams, settings, rows)

    # Passwords

    def log_in(self, actor: Actor, new_token: NewToken) -> None:
        """Store a user's new token, and the new password if there is one.

        The login is refused if the password has changed since the proposing server checked it.
        """
        settings, user = self._settings, actor.user
        is_administrator = actor.auth is AuthMethod.ADMINISTRATOR
        if settings.is_webhook_name(user):
            raise Refusal(Code.NAME_IN_USE, "user")
        if not is_administrator:
            if new_token.checked_verifier_hash != settings.verifier_hash(user):
                raise Refusal(Code.NOT_AUTHORIZED, "user")
            invited = (
                new_token.checked_verifier_hash
                or settings.policy != INVITE_ONLY
                or new_token.invite == settings.get(INVITE)
            )
            if not invited:
                raise Refusal(Code.WRONG_INVITE, "user")
        tokens = settings.get_all(TOKEN, user)
        if new_token.verifier:
            revoked = list(tokens)
        else:
            revoked = [token for token, (_, _, until) in tokens.items() if until <= actor.time]
            # Sort by age, because the dictionary's order differs after a restart.
            remaining = sorted(
                (since, token) for token, (_, since, _) in tokens.items() if token not in revoked
            )
            revoked += [token for _, token in remaining[: max(0, len(remaining) - TOKENS_MAX + 1)]]
        for token in revoked:
            settings.set(TOKEN, user, token, None)
        if new_token.verifier:
            settings.set(PASSWORD, user, "", new_token.verifier)
        settings.set(TOKEN, user, new_token.token, [new_token.device, actor.time, new_token.expires_at])
        if is_administrator and new_token.verifier:
            self.audit(actor, PASSWORD, "", user, True)

    # Settings

    def change_setting(self, actor: Actor, change: SettingChange) -> None:
        self._check_names(change)
        if not may_change_setting(self._settings, actor.user, actor.auth, change):
            raise Refusal(Code.FORBIDDEN, "ajuste")
        if actor.revision >= 1 and change.setting in (TOPIC, TITLE):
            self._check_topic_permission(actor, change.subject)
        setting, subject, value = change.setting, change.subject, change.value
        if setting == PURGED:
            stream = self._streams.by_name[subject]
            if not isinstance(value, int) or not self._settings.purged_seq(subject) < value <= stream.seq:
                raise Refusal(Code.NO_SUCH_POST, "valor")
            self.purge_posts(stream, value)
        elif setting == FILE:
            if subject in self._settings.files.unattached:
                self.uploads.drop_file(subject)
        else:
            row_count = len(self._rows)
            stored_value = self._store_value(actor, change)
            is_audited = (
                len(self._rows) > row_count
                and actor.auth is not AuthMethod.UNAUTHENTICATED
                and setting not in _UNAUDITED_SETTINGS
            )
            if setting == REMOVED:
                self._remove_channel(self._streams.by_name[subject])
            if is_audited:
                audited_value = stored_value is not None if setting in _REDACTED_SETTINGS else stored_value
                is_user_setting = RULES[setting].scope is SettingScope.USER
                self.audit(
                    actor,
                    setting,
                    *(("", subject) if is_user_setting else (subject, change.which)),
                    audited_value,
                )

    def _check_topic_permission(self, actor: Actor, channel: str) -> None:
        """Refuse a topic or title from a muted user, or from a non-moderator if the channel is archived."""
        settings = self._settings
        if actor.auth is not AuthMethod.ADMINISTRATOR and settings.is_muted(actor.user, channel, actor.time):
            raise Refusal(Code.MUTED, "user")
        if settings.is_archived(channel) and role_of(settings, actor.user, actor.auth, channel) not in (
            OWNER,
            MODERATOR,
        ):
            raise Refusal(Code.FORBIDDEN, "ajuste")

    def _check_names(self, change: SettingChange) -> None:
        """Refuse to change a setting of a channel or a user that does not exist."""
        rule, subject = RULES[change.setting], change.subject
        if (
            subject
            and rule.scope in (SettingScope.CHANNEL, SettingScope.CHANNEL_OR_BOARD)
            and not self._exists(StreamKind.CHANNEL, subject)
        ):
            raise Refusal(Code.NO_SUCH_CHANNEL, "canal")
        if rule.scope in (SettingScope.OWN, SettingScope.USER) and not self._exists(
            StreamKind.INBOX, subject
        ):
            raise Refusal(Code.NO_SUCH_USER, "user")
        # A webhook's name is not a user, but it can be muted, and unmuted even after the webhook is revoked.
        mutes_webhook = change.setting == MUTED and (
            self._settings.is_webhook_name(change.which)
            or change.which in self._settings.get_all(MUTED, subject)
        )
        if rule.is_per_user and not mutes_webhook and not self._exists(StreamKind.INBOX, change.which):
            raise Refusal(Code.NO_SUCH_USER, "qual")

    def _exists(self, kind: StreamKind, name: str) -> bool:
        stream = self._streams.by_name.get(name)
        return stream is not None and stream.kind is kind and not self._settings.is_deleted(name)

    def _store_value(self, actor: Actor, change: SettingChange) -> Any:
        """Store a setting's new value, and return it."""
        settings = self._settings
        setting, subject, which, value = change.setting, change.subject, change.which, change.value
        values = settings.get_all(setting, subject)
        if value is None:
            if which in values:
                settings.set(setting, subject, which, None)
            if setting == PASSWORD:
                self._revoke_credentials(subject)
            return None
        if setting == TITLE and isinstance(value, str):
            other = settings.channel_by_title(value)
            if other not in (None, subject) or (value in self._streams.by_name and value != subject):
                raise Refusal(Code.NAME_IN_USE, "valor")
        if setting in (ADMINISTRATOR, ROLE) and not settings.has_password(which):
            raise Refusal(Code.NO_PASSWORD, "ajuste")  # the next owner of the name would inherit it
        expired: list[str] = []
        if setting == MUTED and isinstance(value, int | float):
            value += actor.time
            expired = [name for name, until in values.items() if until <= actor.time and name != which]
        # Administrators are exempt from the limit, so that other users cannot lock them out by reaching it.
        is_full = settings.size >= SETTINGS_MAX and not has_admin_rights(settings, actor.user, actor.auth)
        if which not in values and (is_full or len(values) - len(expired) >= VALUES_PER_SETTING_MAX):
            raise Refusal(Code.FULL, "ajuste")
        settings.set(setting, subject, which, value)
        for name in expired:
            settings.set(setting, subject, name, None)
        return value

    def _revoke_credentials(self, user: str) -> None:
        """Remove a user's tokens, read markers and roles, so that the next owner of the name doesn't inherit them."""
        for setting in (TOKEN, READ_MARKER):
            for which in list(self._settings.get_all(setting, user)):
                self._settings.set(setting, user, which, None)
        for setting in (ADMINISTRATOR, ROLE):
            for place in [
                place for place, holders in self._settings.by_subject(setting).items() if user in holders
            ]:
                self._settings.set(setting, place, user, None)

    def audit(self, actor: Actor, *entry: Any) -> None:
        """Add an entry to the audit log.

        If the log is full, the oldest entry of the user with the most entries is evicted. Otherwise one busy
        user could push out everybody else's entries.

        :param entry: the values of the last four :data:`~bulletin.core.board.settings.AUDIT_ENTRY_FIELDS`.
        """
        entries = self._settings.get_all(AUDIT_LOG)
        if len(entries) >= AUDIT_LOG_ENTRIES_MAX:
            self._settings.set(AUDIT_LOG, "", _audit_entry_to_evict(entries), None)
        by = "" if actor.auth is AuthMethod.ADMINISTRATOR else actor.user
        self._settings.set(AUDIT_LOG, "", f"{actor.clock:014x}", [actor.time, by, *entry])

    # Webhooks

    def change_webhook(self, actor: Actor, channel: str, change: WebhookChange) -> None:
        """Create or revoke a channel's webhook. If ``channel`` is empty, revoke a legacy webhook token."""
        if channel and not self._exists(StreamKind.CHANNEL, channel):
            raise Refusal(Code.NO_SUCH_CHANNEL, "canal")
        if not may_manage_webhooks(self._settings, actor.user, actor.auth, channel):
            raise Refusal(Code.FORBIDDEN, "canal")
        if change.name:
            self._create_webhook(actor, channel, change)
        name = change.name or self._revoke_webhook(actor, channel, change.id)
        if actor.auth is not AuthMethod.UNAUTHENTICATED:
            self.audit(actor, WEBHOOK, channel, name, True if change.name else None)

    def _create_webhook(self, actor: Actor, channel: str, change: WebhookChange) -> None:
        settings = self._settings
        code = check_permission(settings, CommandKind.PUBLISH, actor.user, actor.auth, channel, actor.time)
        if code is not None:
            raise Refusal(code, "user")
        if settings.has_password(change.name):
            raise Refusal(Code.NAME_IN_USE, "nome")
        if len(settings.get_all(WEBHOOK, channel)) >= WEBHOOKS_MAX or settings.size >= SETTINGS_MAX:
            raise Refusal(Code.FULL, "canal")
        settings.set(WEBHOOK, channel, change.id, [change.name, actor.user, actor.time])

    def _revoke_webhook(self, actor: Actor, channel: str, id_: str) -> str:
        """Revoke a webhook, and return the name under which it posted."""
        settings = self._settings
        is_owner = role_of(settings, actor.user, actor.auth, channel) == OWNER
        if not is_owner and settings.is_muted(actor.user, channel, actor.time):
            raise Refusal(Code.MUTED, "user")
        name = settings.webhook_name(channel, id_) if channel else settings.legacy_webhook_user(id_)
        if name is None:
            raise Refusal(Code.NO_SUCH_WEBHOOK, "gancho")
        if channel:
            settings.set(WEBHOOK, channel, id_, None)
        else:
            settings.set(TOKEN, name, id_, None)
        return name

    # Purging posts

    def purge_posts(self, stream: StreamHead, last: int) -> None:
        """Purge a channel's posts up to the number ``last``, with their files and reactions."""
        purged_seq = self._settings.purged_seq(stream.name)
        self._settings.mark_purged(stream, last)
        self.remove_files_and_reactions(stream.name, purged_seq, last)

    def remove_files_and_reactions(self, stream: str, after: int, last: int) -> None:
        """Remove the files and reactions of the posts with ``after < seq <= last``."""
        settings = self._settings
        for id_ in settings.files.between(stream, after, last):
            self.uploads.drop_file(id_)
        reactions, seqs = settings.by_subject(REACTION), range(after + 1, last + 1)
        if len(seqs) <= len(reactions):  # scanning all reactions of a large board is slow
            places = [reactions_subject(stream, seq) for seq in seqs]
        else:
            split = [(place, *place.rsplit(" ", 1)) for place in reactions]
            places = [place for place, name, seq in split if name == stream and int(seq) in seqs]
        for place in places:
            for which in list(settings.get_all(REACTION, place)):
                settings.set(REACTION, place, which, None)

    def _remove_channel(self, stream: StreamHead) -> None:
        if self._settings.purged_seq(stream.name) < stream.seq:
            self.purge_posts(stream, stream.seq)
        for setting in _CHANNEL_SETTINGS:
            for which in list(self._settings.get_all(setting, stream.name)):
                self._settings.set(setting, stream.name, which, None)

    # Reactions

    def react(self, actor: Actor, stream: StreamHead, reaction: Reaction) -> None:
        """Add a reaction to a post, or remove it. Both are idempotent."""
        if reaction.inbox and actor.user != stream.name:
            raise Refusal(Code.FORBIDDEN, "seq")
        place = reactions_subject(stream.name, reaction.seq)
        reactions = self._settings.get_all(REACTION, place)
        key_of = emoji_key if actor.revision >= 1 else str
        emojis = {*map(emoji_of, reactions), reaction.emoji}
        spellings = sorted(emoji for emoji in emojis if key_of(emoji) == key_of(reaction.emoji))
        own = [which for emoji in spellings if (which := f"{emoji} {actor.user}") in reactions]
        if reaction.removes:
            for which in own:
                self._settings.set(REACTION, place, which, None)
            return
        if len(set(map(key_of, emojis))) > EMOJIS_MAX or self._settings.size >= SETTINGS_MAX:
            raise Refusal(Code.FULL, "emoji")
        if not own:
            self._settings.set(REACTION, place, f"{reaction.emoji} {actor.user}", actor.clock)


def _audit_entry_to_evict(entries: Mapping[str, Any]) -> str:
    counts = Counter(by for _, by, *_ in entries.values())
    busiest = max(counts, key=lambda by: (counts[by], by))
    return min(clock for clock, (_, by, *_) in entries.items() if by == busiest)
