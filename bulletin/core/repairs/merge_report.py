"""Counts the later changes that a restore has kept, for the preview that the operator confirms."""

from collections import Counter, defaultdict
from collections.abc import Mapping
from enum import StrEnum, auto
from typing import Final

from bulletin.core.board import settings
from bulletin.core.board.setting_rules import Key


class Kept(StrEnum):
    """A kind of later change. The value is its key in ``restore --json``."""

    ERASED = auto()
    REMOVED = auto()
    GUESTS = auto()
    POWERS = auto()
    ROLES = auto()
    MUTES = auto()
    BLOCKS = auto()
    LOGINS = auto()
    LINKS = auto()
    WEBHOOKS = auto()
    EMAIL = auto()
    CLOSED_CHANNELS = auto()
    RETENTION = auto()
    DELETED_POSTS = auto()
    EDITED_POSTS = auto()
    EXPIRED_POSTS = auto()
    DELETED_GROUPS = auto()
    CLOSED_REPORTS = auto()
    CLOSED_POLLS = auto()
    SETTINGS = auto()
    TRASHED = auto()
    LOCKED = auto()
    OWNERLESS = auto()


_KIND_OF_SETTING: Final[Mapping[str, Kept]] = {
    settings.GUEST: Kept.GUESTS, settings.GUEST_UNTIL: Kept.GUESTS,
    settings.ADMINISTRATOR: Kept.POWERS, settings.MAY_INVITE: Kept.POWERS,
    settings.ROLE: Kept.ROLES, settings.MUTED: Kept.MUTES, settings.BLOCKED: Kept.BLOCKS,
    settings.TOKEN: Kept.LOGINS, settings.WEBHOOK: Kept.WEBHOOKS, settings.EMAIL: Kept.EMAIL,
    settings.LINK: Kept.LINKS, settings.JOIN_LINK: Kept.LINKS, settings.INVITE: Kept.LINKS,
    settings.KEEP_DAYS: Kept.RETENTION, settings.KEEP_POSTS: Kept.RETENTION,
    settings.PRIVATE_DAYS: Kept.SETTINGS, settings.CHANNEL_DAYS: Kept.SETTINGS,
    settings.HANDLE: Kept.SETTINGS, settings.IN_HANDLE: Kept.SETTINGS,
    settings.PROVIDER: Kept.SETTINGS, **dict.fromkeys(settings.CLOSURES, Kept.CLOSED_CHANNELS),
}  # fmt: skip
"""Any other setting is reported under `Kept.SETTINGS` if a user can set it, and is otherwise bookkeeping."""

_COUNTED_BY_NAME: Final = frozenset(
    {Kept.GUESTS, Kept.POWERS, Kept.CLOSED_CHANNELS, Kept.RETENTION, Kept.SETTINGS}
)
"""Several settings can change for one of these people or channels, which still counts once."""


class MergeReport:
    """The number of changes of each kind, and the people, channels or settings that they concern."""

    def __init__(self) -> None:
        self.counts: Final[Counter[Kept]] = Counter()
        self.names: Final[defaultdict[Kept, set[str]]] = defaultdict(set)
        self.lost_all_administrators = False
        self.lost_posts = self.lost_accounts = 0
        """How many posts and accounts the later board has added since the backup. The restore loses them."""
        self.readmitted: Final[dict[str, list[str]]] = {}
        """For each channel that is brought back, the people who get a role again that they have lost."""
        self.reopened: Final[list[str]] = []
        """The channels that are brought back as public ones, although they have become private."""

    def add(self, kind: Kept, name: str = "", count: int = 1) -> None:
        if kind not in _COUNTED_BY_NAME or name not in self.names[kind]:
            self.counts[kind] += count
        if name:
            self.names[kind].add(name)

    def add_value(self, setting: str, subject: str, which: str, merged: object) -> None:
        """Count a value of a setting that is no longer the backup's."""
        rule = settings.RULES[setting]
        kind = _KIND_OF_SETTING.get(setting, Kept.SETTINGS if rule.is_settable else None)
        if kind is None or (kind in (Kept.LOGINS, Kept.LINKS) and merged is not None):
            # A login or a link that still has a value was only renewed or used, which is not worth reporting.
            return
        if kind is Kept.SETTINGS:
            self.add(kind, setting)
        elif kind is Kept.BLOCKS:
            self.add(kind)  # Not even administrators may know who has blocked whom.
        else:
            self.add(kind, which if rule.key is Key.USER else subject)
