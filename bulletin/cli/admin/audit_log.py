"""The ``log`` command, which prints the audit log of administrators' and moderators' actions."""

from collections.abc import Mapping
from typing import Any, Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import fetch_settings
from bulletin.cli.admin.policy import POLICY_NAMES
from bulletin.cli.admin.users import DEVICE_NAME
from bulletin.cli.moderation import BAN_SECONDS
from bulletin.cli.output import format_time
from bulletin.cli.parser import command
from bulletin.core.board import settings
from bulletin.core.board.access.links import TEACHER_INVITATION, LinkKind
from bulletin.core.board.handlers.logins import GRANTS_REVOKED
from bulletin.core.errors import N_
from bulletin.core.repairs.dropping import LOG_CUT, ROWS_DROPPED
from bulletin.i18n import Language
from bulletin.runtime.escape import escape_controls

_MUTED_EVERYWHERE: Final = "silenciado-no-mural"
_BANNED: Final = "silenciado-para-sempre"
_MUTED_EVERYWHERE_FOR_GOOD: Final = "silenciado-no-mural-para-sempre"
"""The keys in ``_TEMPLATES`` for a mute on the whole board, a permanent one in a channel, and one that is both."""

_LEGACY_WEBHOOK: Final = "gancho-sem-canal"
_PRIVATE_DELETED: Final = "apagar-sem-canal"
_PRIVATE_REPORT: Final = "denuncia-sem-canal"
_WITHOUT_CHANNEL: Final[dict[str, str]] = {
    settings.MUTED: _MUTED_EVERYWHERE,
    settings.WEBHOOK: _LEGACY_WEBHOOK,
    settings.DELETED: _PRIVATE_DELETED,
    settings.REPORT: _PRIVATE_REPORT,
}

_TEMPLATES: Final[dict[tuple[str, Any], str]] = {
    (settings.POLICY, True): N_("{by} changed the access policy to {value}"),
    (settings.POLICY, False): N_("{by} reset the access policy to open"),
    (settings.CHANNEL_POLICY, settings.ANY_CHANNELS): N_("{by} let members create any channel"),
    (settings.CHANNEL_POLICY, settings.NO_ANNOUNCEMENT_CHANNELS): N_(
        "{by} let members create any channel but public announcement channels"
    ),
    (settings.CHANNEL_POLICY, settings.NO_PUBLIC_CHANNELS): N_(
        "{by} let members create only private channels"
    ),
    (settings.CHANNEL_POLICY, False): N_("{by} reset the channel policy to any"),
    (settings.CONTACT_RULE, settings.CONTACT_EVERYBODY): N_(
        "{by} let everybody write privately to everybody"
    ),
    (settings.CONTACT_RULE, settings.CONTACT_CLASSMATES): N_(
        "{by} limited private messages to classmates and teachers"
    ),
    (settings.CONTACT_RULE, settings.CONTACT_TEACHERS): N_(
        "{by} limited private messages to conversations with teachers"
    ),
    (settings.CONTACT_RULE, False): N_("{by} reset who may write privately: everybody"),
    (settings.APPROVED, True): N_("{by} approved {channel}"),
    (settings.APPROVED, False): N_("{by} withdrew the approval of {channel}"),
    (settings.INVITE, True): N_("{by} changed the invitation code"),
    (settings.INVITE, False): N_("{by} removed the invitation code"),
    (settings.ADMINISTRATOR, True): N_("{by} made {whom} an administrator"),
    (settings.ADMINISTRATOR, False): N_("{by} revoked the administrator rights of {whom}"),
    (settings.PASSWORD, True): N_("{by} reset the password of {whom}"),
    (settings.PASSWORD, False): N_("{by} removed the password of {whom}"),
    (settings.PAGE_URL, True): N_("{by} changed the web UI's URL to {value}"),
    (settings.PAGE_URL, False): N_("{by} removed the web UI's URL"),
    (settings.FILE_SIZE_LIMIT, True): N_("{by} changed the maximum size of an attachment"),
    (settings.FILE_SIZE_LIMIT, False): N_("{by} reset the maximum size of an attachment"),
    (settings.CHANNEL_SHARE, True): N_("{by} changed each account's share of channels and webhooks"),
    (settings.CHANNEL_SHARE, False): N_("{by} reset each account's share of channels and webhooks"),
    (settings.CHANNEL_LIMIT, True): N_("{by} changed the limit of channels"),
    (settings.CHANNEL_LIMIT, False): N_("{by} reset the limit of channels"),
    (settings.GROUP_LIMIT, True): N_("{by} changed the limit of group conversations"),
    (settings.GROUP_LIMIT, False): N_("{by} reset the limit of group conversations"),
    (settings.ITEM_LIMIT, True): N_("{by} changed the limit of reactions and other items"),
    (settings.ITEM_LIMIT, False): N_("{by} reset the limit of reactions and other items"),
    (settings.FILE_LIMIT, True): N_("{by} changed the limit of uploaded files"),
    (settings.FILE_LIMIT, False): N_("{by} reset the limit of uploaded files"),
    (settings.ITEM_SHARE, True): N_("{by} changed each account's share of reactions and other items"),
    (settings.ITEM_SHARE, False): N_("{by} reset each account's share of reactions and other items"),
    (settings.USER_SHARE, True): N_("{by} changed each invitation's share of accounts"),
    (settings.USER_SHARE, False): N_("{by} reset each invitation's share of accounts"),
    (settings.USER_QUOTA, True): N_("{by} changed the attachment quota of each account"),
    (settings.USER_QUOTA, False): N_("{by} reset the attachment quota of each account"),
    (settings.TEACHER_QUOTA, True): N_("{by} changed the attachment quota of each teacher"),
    (settings.TEACHER_QUOTA, False): N_("{by} reset the attachment quota of each teacher"),
    (settings.SHARED_QUOTA, True): N_("{by} changed the attachment quota of names without a password"),
    (settings.SHARED_QUOTA, False): N_("{by} reset the attachment quota of names without a password"),
    (settings.PROVIDER, "optional"): N_("{by} configured single sign-on as optional"),
    (settings.PROVIDER, "required"): N_("{by} configured single sign-on as required"),
    (settings.PROVIDER, False): N_("{by} switched single sign-on off"),
    (settings.IDENTITY_OWNER, False): N_("{by} released the identity of {whom}"),
    (settings.SET_UP, True): N_("{by} set up the board"),
    (settings.BOARD_NAME, True): N_("{by} named the board {value}"),
    (settings.BOARD_NAME, False): N_("{by} removed the board's name"),
    (settings.DISPLAY_NAME, True): N_("{by} changed the display name of {whom} to {value}"),
    (settings.DISPLAY_NAME, False): N_("{by} removed the display name of {whom}"),
    (settings.BANNED, True): N_("{by} removed {whom} from the board"),
    (settings.BANNED, False): N_("{by} restored {whom}"),
    (settings.LINK, LinkKind.SETUP): N_("{by} issued a setup link"),
    (settings.LINK, LinkKind.INVITE): N_("{by} issued an invitation link"),
    (settings.LINK, LinkKind.RESET): N_("{by} issued a password reset link for {whom}"),
    (settings.LINK, False): N_("{by} revoked a link"),
    (settings.PASSWORD_RESET, True): N_("the password of {whom} was reset with a link from {by}"),
    (settings.MAILED_LINK, True): N_("the password of {whom} was reset with a link mailed to {by}"),
    (settings.PINNED, True): N_("{by} pinned message {whom} in {channel}"),
    (settings.PINNED, False): N_("{by} unpinned message {whom} in {channel}"),
    (settings.ANNOUNCEMENTS, True): N_("{by} made {channel} an announcement channel"),
    (settings.ANNOUNCEMENTS, False): N_("{by} opened {channel} for discussion"),
    (settings.THREADED, True): N_("{by} made {channel} a threaded channel"),
    (settings.THREADED, False): N_("{by} turned off threads in {channel}"),
    (settings.ALL_MAY_MENTION_ALL, True): N_("{by} let everybody use @all in {channel}"),
    (settings.ALL_MAY_MENTION_ALL, False): N_("{by} let only moderators use @all in {channel}"),
    (settings.ANONYMOUS_QUESTIONS, True): N_("{by} allowed anonymous questions in {channel}"),
    (settings.ANONYMOUS_QUESTIONS, False): N_("{by} turned off anonymous questions in {channel}"),
    (settings.ASKER_REVEALED, True): N_("{by} looked up who wrote anonymous message {value} in {channel}"),
    (settings.RECENT_DELETED, True): N_("{by} deleted the messages by {whom} of the last 24 hours: {value}"),
    (settings.IMPORTED_CHANNEL, True): N_("{by} imported {channel}"),
    (settings.TITLE, True): N_("{by} changed the title of {channel}"),
    (settings.TITLE, False): N_("{by} removed the title of {channel}"),
    (settings.SPACE_CREATED, True): N_("{by} created the space {channel}"),
    (settings.SPACE, True): N_("{by} put {channel} into the space {value}"),
    (settings.SPACE, False): N_("{by} moved {channel} out of its space"),
    (settings.SPACE_TITLE, True): N_("{by} renamed the space {channel}"),
    (settings.SPACE_TITLE, False): N_("{by} removed the title of the space {channel}"),
    (settings.SPACE_RESET, True): N_("{by} reset the mutes, retention and webhooks of {channel}"),
    (settings.ROSTER_CHANGED, True): N_("{by} changed the roles of {value} people in {channel}"),
    (settings.MAY_INVITE, True): N_("{by} allowed {whom} to invite people"),
    (settings.MAY_INVITE, False): N_("{by} no longer allows {whom} to invite people"),
    (settings.LINK, TEACHER_INVITATION): N_("{by} created an invitation for a teacher"),
    (settings.INVITATION_ACCEPTED, True): N_("{whom} became a teacher with an invitation from {by}"),
    (settings.PURPOSE, settings.SCHOOL): N_("{by} set the purpose of the board: a school"),
    (settings.PURPOSE, settings.UNIVERSITY): N_("{by} set the purpose of the board: a university"),
    (settings.PURPOSE, settings.TEAM): N_("{by} set the purpose of the board: a team"),
    (settings.PURPOSE, False): N_("{by} removed the purpose of the board"),
    (settings.PRIVACY_URL, True): N_("{by} linked to the privacy notice at {value}"),
    (settings.PRIVACY_URL, False): N_("{by} removed the link to the privacy notice"),
    (settings.LINK, LinkKind.JOIN): N_("{by} created a link to join {channel}"),
    (settings.ARCHIVED, True): N_("{by} archived {channel}"),
    (settings.ARCHIVED, False): N_("{by} unarchived {channel}"),
    (settings.TRASHED, True): N_("{by} moved {channel} to the trash"),
    (settings.TRASHED, False): N_("{by} restored {channel} from the trash"),
    (settings.REMOVED, True): N_("{by} deleted {channel}"),
    (settings.TOPIC, True): N_("{by} changed the topic of {channel}"),
    (settings.TOPIC, False): N_("{by} removed the topic of {channel}"),
    (settings.PRIVATE, True): N_("{by} made {channel} private"),
    (settings.PRIVATE, False): N_("{by} made {channel} public"),
    (settings.KEEP_DAYS, True): N_("{by} set the retention period of {channel} (days): {value}"),
    (settings.KEEP_DAYS, False): N_("{by} removed the retention period of {channel}"),
    (settings.KEEP_POSTS, True): N_("{by} set the message limit of {channel} to {value}"),
    (settings.KEEP_POSTS, False): N_("{by} removed the message limit of {channel}"),
    (settings.ROLE, settings.OWNER): N_("{by} made {whom} an owner of {channel}"),
    (settings.ROLE, settings.MODERATOR): N_("{by} made {whom} a moderator of {channel}"),
    (settings.ROLE, settings.MEMBER): N_("{by} made {whom} a member of {channel}"),
    (settings.ROLE, False): N_("{by} removed {whom} from {channel}"),
    (settings.MUTED, True): N_("{by} muted {whom} in {channel} until {time}"),
    (settings.MUTED, False): N_("{by} unmuted {whom} in {channel}"),
    (_BANNED, True): N_("{by} banned {whom} from {channel}"),
    (_MUTED_EVERYWHERE, True): N_("{by} muted {whom} until {time}"),
    (_MUTED_EVERYWHERE, False): N_("{by} unmuted {whom}"),
    (_MUTED_EVERYWHERE_FOR_GOOD, True): N_("{by} muted {whom} permanently"),
    (settings.RATE_LIMITED, True): N_("{by} switched the rate limit on"),
    (settings.RATE_LIMITED, False): N_("{by} switched the rate limit off"),
    (settings.RATE_EXEMPT, True): N_("{by} exempted {whom} from the rate limit"),
    (settings.RATE_EXEMPT, False): N_("{by} ended the exemption of {whom} from the rate limit"),
    (settings.ALL_RECENT_DELETED, True): N_(
        "{by} deleted the posts and private messages by {whom} of the last 24 hours: {value}"
    ),
    (settings.RECENT_DELETED, False): N_("{by} deleted the reactions by {whom} of the last 24 hours"),
    (settings.ALL_RECENT_DELETED, False): N_(
        "{by} deleted the reactions or new channels by {whom} of the last 24 hours"
    ),
    (LOG_CUT, True): N_("{by} cut the replicated log at {whom}; dropped commands: {value}"),
    (ROWS_DROPPED, True): N_("{by} dropped unreadable values of the setting {whom}: {value}"),
    (settings.EXPORTED, True): N_("{by} exported the posts of {whom}"),
    (settings.ERASED, True): N_("{by} erased an account"),
    (GRANTS_REVOKED, True): N_("{by} revoked their own bots, webhooks or links: {value}"),
    (settings.BOT, True): N_("{by} added the bot {whom}"),
    (settings.BOT, False): N_("{by} revoked the token of the bot {whom}"),
    (settings.MEMBERS_PIN_AND_CALL, True): N_("{by} let everybody pin and use @all in public channels"),
    (settings.MEMBERS_PIN_AND_CALL, False): N_(
        "{by} stopped letting everybody pin and use @all in public channels"
    ),
    (settings.BOTS_RESERVED, True): N_("{by} let only administrators add bots"),
    (settings.BOTS_RESERVED, False): N_("{by} let every member add bots"),
    (settings.WEBHOOK, True): N_("{by} created the webhook {whom} in {channel}"),
    (settings.WEBHOOK, False): N_("{by} revoked the webhook {whom} in {channel}"),
    (_LEGACY_WEBHOOK, False): N_("{by} revoked a webhook that posted as {whom}"),
    (settings.EVIDENCE_DAYS, True): N_("{by} set the period for keeping reports (days): {value}"),
    (settings.EVIDENCE_DAYS, False): N_("{by} stopped keeping further reports"),
    (settings.KEPT_REPORT, True): N_("{by} extended a kept report (days): {value}"),
    (settings.KEPT_REPORT, False): N_("{by} discarded a kept report"),
    (settings.CONFIRMED_DATE, True): N_("{by} confirmed the date"),
    (settings.CONFIRMED_DATE, False): N_("{by} cleared the last confirmation of the date"),
    (settings.REPORT, True): N_("{by} handled a report in {channel}"),
    (_PRIVATE_REPORT, True): N_("{by} handled a report of a private message"),
    (_PRIVATE_DELETED, True): N_("{by} deleted a reported private message by {whom}"),
    (settings.EDITED, True): N_("{by} edited message {value} by {whom} in {channel}"),
    (settings.DELETED, True): N_("{by} deleted message {value} by {whom} in {channel}"),
}
"""The message template for each kind of audit log entry.

A key is either ``(action, value)``, for one exact value, or ``(action, bool)``, where the bool says whether
the entry has a value. ``tests/support/audit_cases.json`` keeps this table and the web UI's in step.
"""


@command(
    "log",
    N_(
        "Shows the recent actions of administrators and moderators, oldest first: changes to "
        "settings, passwords and roles, and edits or deletions of other users' messages. Changes made "
        "with this program appear as bulletin-admin."
    ),
)
async def log(admin: Admin) -> None:
    entries = (await fetch_settings(admin, acts=True))[settings.AUDIT_LOG]
    for entry in entries:
        time, by, action, channel, which, value = (entry[field] for field in settings.AUDIT_ENTRY_FIELDS)
        line = f"{format_time(time)}  {describe_entry(entry, admin.show.language)}"
        fields = {"time": time, "by": by or None, "act": action, "channel": channel or None}
        admin.show.result([line], **fields, which=which or None, value=value)
    if not entries:
        admin.show.say(N_("No administrator or moderator has changed anything yet."))


def describe_entry(entry: Mapping[str, Any], language: Language) -> str:
    """Return a one-line description of an audit log entry, with control characters escaped."""
    time, by, action, channel, whom, value = (entry[field] for field in settings.AUDIT_ENTRY_FIELDS)
    kind = action
    if action == settings.MUTED and value and value > time + BAN_SECONDS / 2:
        kind = _BANNED if channel else _MUTED_EVERYWHERE_FOR_GOOD
    elif not channel:
        kind = _WITHOUT_CHANNEL.get(action, action)
    template = _TEMPLATES.get((kind, value)) or _TEMPLATES.get((kind, bool(value)))
    description = language.translate(
        template or N_("{by} changed the setting {what}"),
        by=by or DEVICE_NAME,
        what=action,
        whom=whom,
        channel=channel,
        value=POLICY_NAMES.get(value, value) if action == settings.POLICY else value,
        time=format_time(value) if action == settings.MUTED and value else "",
    )
    return escape_controls(description)
