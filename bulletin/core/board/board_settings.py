"""Joins the table of settings with the lookups of each subject."""

from collections.abc import Iterable
from typing import Final

from bulletin.core.board.compact.packed_table import PackedTable
from bulletin.core.board.compact.thread_marks import ThreadMarkTable
from bulletin.core.board.rows import Row, SettingRow
from bulletin.core.board.settings import (
    CONTACT_EVERYBODY,
    CONTACT_RULE,
    FOLLOWING,
    OPEN,
    POLICY,
    REACTION,
    THREAD_READ,
)
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.anonymous_posts import AnonymousPosts
from bulletin.core.board.subjects.attention import AttentionIndex
from bulletin.core.board.subjects.audit import AuditIndex
from bulletin.core.board.subjects.bots import Bots
from bulletin.core.board.subjects.channels import Channels
from bulletin.core.board.subjects.files import Files
from bulletin.core.board.subjects.groups import Groups
from bulletin.core.board.subjects.guests import Guests
from bulletin.core.board.subjects.handles import Handles
from bulletin.core.board.subjects.logins import Logins
from bulletin.core.board.subjects.mail import Mail
from bulletin.core.board.subjects.posts import Posts
from bulletin.core.board.subjects.reactions import ReactionIndex
from bulletin.core.board.subjects.reports import ReportIndex
from bulletin.core.board.subjects.roles import Roles
from bulletin.core.board.subjects.spaces import Spaces
from bulletin.core.board.subjects.trash import Trash
from bulletin.core.board.subjects.users import Users
from bulletin.core.board.subjects.waiting_posts import WaitingPosts
from bulletin.core.board.subjects.webhooks import Webhooks
from bulletin.core.board.text.names import NameIndex


class BoardSettings(SettingsStore):
    """A board's settings. Read one with ``get``, or ask its subject: ``settings.roles.role_in(channel, user)``.

    :param names: the index that is kept up to date with the display names, titles, webhooks and removals.
    """

    def __init__(self, stored: Iterable[SettingRow], rows: list[Row], names: NameIndex | None = None) -> None:
        super().__init__(
            stored,
            rows,
            {THREAD_READ: ThreadMarkTable(), FOLLOWING: ThreadMarkTable(), REACTION: PackedTable()},
        )
        names = names or NameIndex()
        self.users: Final = Users(self, names)
        self.bots: Final = Bots(self, names)
        self.guests: Final = Guests(self, self.bots)
        self.logins: Final = Logins(self, self.users, self.bots, self.guests, names.claimed)
        self.webhooks: Final = Webhooks(self, names)
        self.spaces: Final = Spaces(self)
        self.trash: Final = Trash(self, self.spaces)
        self.roles: Final = Roles(self, self.spaces, self.bots, self.trash)
        self.channels: Final = Channels(self, self.spaces, self.roles, self.guests, names.titles)
        self.groups: Final = Groups(self, self.users, self.roles)
        self.handles: Final = Handles(self, names)
        self.posts: Final = Posts(self)
        self.anonymous: Final = AnonymousPosts(self)
        self.mail: Final = Mail(self)
        self.files: Final = Files(self)
        self.waiting: Final = WaitingPosts(self)
        self.reactions: Final = ReactionIndex(self)
        self.attention: Final = AttentionIndex(self)
        self.reports: Final = ReportIndex(self)
        self.audit: Final = AuditIndex(self, self.bots)
        self.contact_restriction = ""
        """The contact rule, or empty if everybody may write to everybody. Every command reads this."""
        self.watch(CONTACT_RULE, self._follow_contact_rule)

    def _follow_contact_rule(self, _subject: str, _which: str, _old: object, rule: str | None) -> None:
        self.contact_restriction = rule if rule and rule != CONTACT_EVERYBODY else ""

    @property
    def policy(self) -> str:
        return self.get(POLICY) or OPEN
