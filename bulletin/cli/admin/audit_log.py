"""The ``log`` command, which prints the audit log of administrators' and moderators' actions."""

from collections.abc import Mapping
from typing import Any

from bulletin.cli.admin.audit_sentences import AUDIT_SENTENCES
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.users import DEVICE_NAME
from bulletin.cli.moderation import BAN_SECONDS
from bulletin.cli.output import format_time
from bulletin.cli.parser import command
from bulletin.core.board import settings
from bulletin.core.board.settings import GUEST_UNTIL
from bulletin.core.errors import N_
from bulletin.i18n import Language
from bulletin.runtime.escape import escape_controls


@command(
    "log",
    N_(
        "Shows the recent actions of administrators and moderators, oldest first: changes to "
        "settings, passwords and roles, and edits or deletions of other users' messages. Changes made "
        "with this program appear as bulletin-admin."
    ),
)
async def log(admin: Admin) -> None:
    entries = await admin.board.audit_log()
    for entry in entries:
        time, by, action, channel, which, value = (entry[field] for field in settings.AUDIT_ENTRY_FIELDS)
        line = f"{format_time(time)}  {describe_entry(entry, admin.show.language)}"
        fields = {"time": time, "by": by or None, "act": action, "channel": channel or None}
        admin.show.result([line], **fields, which=which or None, value=value)
    if not entries:
        admin.show.say(N_("No administrator or moderator has changed anything yet."))


def describe_entry(entry: Mapping[str, Any], language: Language) -> str:
    """Return a one-line description of an audit log entry, with control characters escaped."""
    time, by, action, channel, which, value = (entry[field] for field in settings.AUDIT_ENTRY_FIELDS)
    is_mute = action == settings.MUTED and bool(value)
    is_permanent = is_mute and value > time + BAN_SECONDS / 2
    variant = ".permanent" if is_permanent else f"={value}" if value else ".off"
    suffixes = (".without_channel" if not channel else ".own" if which == by else "", "")
    keys = *(key + suffix for key in (action + variant, action) for suffix in suffixes), "unknown"
    if title := entry.get("space_title"):
        space = AUDIT_SENTENCES["space"]
        channel = language.translate(space, title=title)
    place = AUDIT_SENTENCES["inChannel" if channel else "onBoard"]
    description = language.translate(
        next(AUDIT_SENTENCES[key] for key in keys if key in AUDIT_SENTENCES),
        by=by or DEVICE_NAME,
        whom=which,
        which=which,
        channel=channel,
        where=language.translate(place, channel=channel),
        setting=action,
        value=value,
        until=format_time(value) if is_mute or (action == GUEST_UNTIL and value) else "",
    )
    return escape_controls(description)
