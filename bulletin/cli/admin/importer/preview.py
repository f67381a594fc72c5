"""Shows what an import will do, before it writes anything."""

from collections import Counter
from typing import Final

import attrs

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.importer.model import Omission, Omissions, Person
from bulletin.cli.admin.importer.phone_numbers import phone_numbers_in
from bulletin.cli.admin.importer.plan import Plan
from bulletin.cli.admin.importer.rosters import Rosters
from bulletin.cli.admin.importer.target import Target
from bulletin.cli.lists.preview import notify_of_encodings
from bulletin.cli.output import format_time
from bulletin.core.board.settings import INVITE_ONLY, POLICY
from bulletin.core.errors import N_
from bulletin.runtime.escape import escape_controls

_OMISSIONS: Final = {
    Omission.PRIVATE_CONVERSATIONS: N_("direct and group conversations: {number}"),
    Omission.UNLISTED_FOLDERS: N_("folders that match no listed channel, and may be private: {number}"),
    Omission.SKIPPED_CHANNELS: N_("channels that the file of names skips: {number}"),
    Omission.SKIPPED_MESSAGES: N_("messages by authors whom the file of names skips: {number}"),
    Omission.DELETED_MESSAGES: N_("deleted and view-once messages: {number}"),
    Omission.NOTICES: N_("joins and other notices: {number}"),
    Omission.LEADING_LINES: N_("lines before the first message: {number}"),
    Omission.EMPTY_MESSAGES: N_("messages without content: {number}"),
    Omission.MISSING_FILES: N_("files that the export does not contain (known names are kept): {number}"),
    Omission.UNNAMED_FILES: N_("files that no message names: {number}"),
    Omission.LARGE_FILES: N_("files above the board's size limit (their names are kept): {number}"),
    Omission.REACTIONS: N_("reactions with a custom emoji, or beyond a post's limit: {number}"),
    Omission.THREAD_LINKS: N_("first posts of threads (the oldest reply takes their place): {number}"),
    Omission.DAMAGED_CHARACTERS: N_("characters that are not valid UTF-8: {number}"),
    Omission.LINK_PREVIEWS: N_("link previews: {number}"),
    Omission.PINS: N_("pins without an imported post, or beyond what the board takes: {number}"),
    Omission.DESCRIPTIONS: N_("descriptions of channels that also have a topic: {number}"),
    Omission.UNKNOWN_CONTENT: N_("parts of messages in a format that the import does not know: {number}"),
    Omission.CANVASES: N_("canvases: {number}"),
    Omission.PEOPLE: N_("people who get no account, such as bots and former users without posts: {number}"),
    Omission.UNLISTED_MEMBERS: N_("members of channels who are not in the list of users: {number}"),
    Omission.MEMBERSHIPS: N_("memberships of public channels, because joining is off: {number}"),
    Omission.OWNERS: N_("owners of channels whose creator has left, or is a bot or a guest: {number}"),
    Omission.ADMINISTRATORS: N_("administrators' rights (appoint administrators yourself): {number}"),
    Omission.TITLES: N_("titles, because profiles are off or the account exists: {number}"),
    Omission.EMAIL_ADDRESSES: N_("e-mail addresses: {number}"),
    Omission.TIME_ZONES: N_("time zones: {number}"),
    Omission.PROFILE_DETAILS: N_("profiles with a photo, a status, a phone number or other fields: {number}"),
}

_READERS: Final = {
    "anybody": N_("anybody who reaches the board"),
    "members": N_("every member of the board"),
    "authors": N_("only its members"),
}

_ACCOUNTS: Final = {
    "new": N_("new, locked"),
    "imported": N_("imported earlier"),
    "existing": N_("existing account"),
    "unprotected": N_("existing, without a password"),
    "inactive": N_("bot or deactivated, no login"),
    "erased": N_("erased"),
    "taken": N_("name is taken"),
}

_FLAGS: Final = {"guest": N_("guest"), "left": N_("has left, no link")}

_NAMES_SHOWN_MAX: Final = 10


def show_preview(admin: Admin, plan: Plan, target: Target, rosters: Rosters) -> None:
    notify_of_encodings(admin.show, plan.encodings)
    _show_channels(admin, plan, target, rosters)
    _show_authors(admin, plan, target)
    _show_mentioned(admin, plan)
    omissions = plan.omissions + rosters.omissions + _unsupported(plan, target)
    omitted = {kind: omissions[kind] for kind in Omission if omissions[kind]}
    admin.show.record(type="omitted", **{kind.value: number for kind, number in omitted.items()})
    if omitted:
        admin.show.line("")
        admin.show.say(N_("Left out:"))
    for kind, number in omitted.items():
        admin.print_item(_OMISSIONS[kind], number=number)
    admin.show.line("")
    _show_readers(admin, plan, target, rosters)
    new = target.new_authors(plan)
    if not target.is_upgraded and (_lost_pins(plan, target) or any(each.title for each in new)):
        template = N_(
            "Warning: the board's upgrade is not finished. So pins and titles are left out. To keep them, "
            "first run: {command}"
        )
        admin.show.notice(template, command=admin.command("upgrade", "--finish"))
    if target.settings[POLICY] != INVITE_ONLY and any(each.is_guest for each in new):
        template = N_(
            "The guests can read all public channels until the board is invite-only. Run: {command}"
        )
        admin.show.notice(template, command=admin.command("policy", "invite"))
    _warn(admin, plan, target)
    _show_repetition(admin, plan, target)


def _show_repetition(admin: Admin, plan: Plan, target: Target) -> None:
    """In a repeated import, name the channels that stay deleted, and those that this run adds.

    The operator may have skipped a channel on purpose before, and forgotten that line of the file of names.
    """
    if target.deleted:
        template = N_(
            "These channels were deleted, so they stay out: {names}. To import one again, with all its members "
            "in the export, add --bring-back NAME."
        )
        admin.show.notice(template, names=", ".join(sorted(target.deleted)))
    taken = {channel.name for channel in target.taken_channels(plan)}
    new = [each.name for each in plan.channels if target.posts_done(each) is None and each.name not in taken]
    if new and target.is_repetition(plan):
        admin.show.notice(N_("This run adds these channels: {names}"), names=", ".join(new))


def _lost_pins(plan: Plan, target: Target) -> int:
    if target.is_upgraded:
        return 0
    return sum(len(channel.pins) for channel in plan.channels if not target.is_finished(channel))


def _unsupported(plan: Plan, target: Target) -> Omissions:
    """Count the pins and job titles that the plan has, but that won't be written to this board."""
    created = {author.name for author in target.new_authors(plan)} | target.own if target.has_profiles else ()
    titles = sum(bool(author.title) for name, author in plan.authors.items() if name not in created)
    return Counter({Omission.PINS: _lost_pins(plan, target), Omission.TITLES: titles})


def _show_readers(admin: Admin, plan: Plan, target: Target, rosters: Rosters) -> None:
    """Say who can't read the private channels, and what outsiders learn of them."""
    private = [channel.name for channel in plan.channels if channel.is_private]
    if private and target.settings[POLICY] != INVITE_ONLY:
        template = N_(
            "Everybody will see the names of the private channels, though not their posts, because the board is "
            "not invite-only. To hide the names, first run: {command}"
        )
        admin.show.say(template, command=admin.command("policy", "invite"))
    for channel, roster in rosters.by_channel.items():
        if roster.excluded:
            template = N_(
                "These authors had left #{channel}, so they get no access. Their posts are kept: {names}"
            )
            admin.show.say(template, channel=channel, names=escape_controls(", ".join(roster.excluded)))
    if empty := [
        name for name in private if name in rosters.by_channel and not rosters.by_channel[name].members
    ]:
        template = N_(
            "Warning: these private channels get no members, so an administrator must add them: {names}"
        )
        admin.show.notice(template, names=", ".join(empty))


def _show_channels(admin: Admin, plan: Plan, target: Target, rosters: Rosters) -> None:
    is_closed = target.settings[POLICY] == INVITE_ONLY
    rows = []
    for channel in plan.channels:
        readers = "authors" if channel.is_private else "members" if is_closed else "anybody"
        roster = rosters.by_channel.get(channel.name)
        roles = attrs.asdict(roster) if roster else {}
        counts = {
            "posts": channel.posts,
            "replies": channel.replies,
            "reactions": channel.reactions,
            "files": channel.files,
        }
        first, last = (channel.first, channel.last) if channel.posts else (None, None)
        done = target.posts_done(channel) or 0
        admin.show.record(
            type="channel", channel=channel.name, **counts, first=first, last=last, readers=readers, done=done,
            **roles,
        )  # fmt: skip
        days = ("-" if time is None else format_time(time)[:10] for time in (first, last))
        if roster:
            access = escape_controls(roster.owner) or "-", admin.show.translate(_READERS[readers])
        else:  # An earlier run has given the roles, and they may have changed on the board since.
            access = (admin.show.translate(N_("unchanged")),) * 2
        rows.append((channel.name, *map(str, counts.values()), *days, *access))
    headings = N_("channel"), N_("posts"), N_("replies"), N_("reactions"), N_("files")
    admin.show.table((*headings, N_("first"), N_("last"), N_("owner"), N_("readable by")), rows)
    for channel in plan.channels:
        if target.fills_existing(channel):
            template = N_("#{channel} exists and has never had a post, so it takes the imported history.")
            admin.show.notice(template, channel=channel.name)
    if target.kept:
        template = N_(
            "An earlier version has imported these channels a little differently. They stay as they are: {names}"
        )
        admin.show.notice(template, names=", ".join(sorted(target.kept)))


def _show_authors(admin: Admin, plan: Plan, target: Target) -> None:
    taken = {author.name for author, _ in target.taken_authors(plan)}
    inactive, erased, rows = target.inactive_names(plan), target.erased_authors(plan), []
    for author in sorted(plan.authors.values(), key=lambda author: (-author.posts, author.name)):
        person = target.people.get(author.name)
        if author.name in taken:
            account = "taken"
        elif author.name in erased:
            account = "erased"
        elif person is None and author.name in inactive:
            account = "inactive"
        elif person is None or author.name in target.own:
            account = "imported" if author.name in target.own else "new"
        else:
            account = "existing" if person.has_password else "unprotected"
        flags = {"guest": target.is_guest(author), "left": author.has_left and not author.is_inactive}
        shown = {flag: True for flag, is_set in flags.items() if is_set and account in ("new", "imported")}
        admin.show.record(
            type="author",
            user=author.name,
            original=author.original,
            posts=author.posts,
            account=account,
            **shown,
        )
        kind = ", ".join(map(admin.show.translate, [_ACCOUNTS[account], *map(_FLAGS.__getitem__, shown)]))
        described = ", ".join(map(_describe, author.people))
        cells = author.name, described, str(author.posts), kind
        rows.append(tuple(map(escape_controls, cells)))
    if rows:
        admin.show.line("")
        admin.show.table((N_("author"), N_("in the export"), N_("posts"), N_("account")), rows)


def _show_mentioned(admin: Admin, plan: Plan) -> None:
    """Show the neutral names that the table of authors lacks."""
    rows = []
    for name, person in plan.namer.neutral.items():
        if name not in plan.authors:
            admin.show.record(type="mentioned", user=name, original=person.name)
            rows.append((escape_controls(name), escape_controls(_describe(person))))
    if rows:
        admin.show.line("")
        admin.show.table((N_("without posts"), N_("in the export")), rows)


def _describe(person: Person) -> str:
    return (
        person.name if person.display_name in {"", person.name} else f"{person.name} ({person.display_name})"
    )


def _exposed_numbers(plan: Plan, target: Target) -> list[str]:
    """Return the names on the board that have a number which this import hides. Version 1 imported them so."""
    names = [person.name for person in plan.namer.neutral.values()]
    names += [channel.original for channel in plan.channels]
    hidden = {number for name in names for number in phone_numbers_in(name)}
    existing = (
        {*target.people, *target.channels} - plan.authors.keys() - {each.name for each in plan.channels}
    )
    return sorted(name for name in existing if hidden.intersection(phone_numbers_in(name)))


def _warn(admin: Admin, plan: Plan, target: Target) -> None:
    def warn(template: str, names: list[str]) -> None:
        if names:
            more = ["…"] if len(names) > _NAMES_SHOWN_MAX else []
            admin.show.notice(template, names=", ".join(names[:_NAMES_SHOWN_MAX] + more))

    private = (channel for channel in plan.channels if channel.is_private and not target.is_finished(channel))
    readers = (author for channel in private for _, author in plan.members_of(channel))
    mapped = [
        target.people[name] for name in sorted(plan.namer.mapped & plan.authors.keys() & target.people.keys())
    ]
    warn(
        N_(
            "Warning: these accounts or channels are already on the board, and show a phone number of this "
            "export: {names}. To hide it, erase or delete them after the import. Their newer posts go too."
        ),
        _exposed_numbers(plan, target),
    )
    warn(
        N_(
            "Warning: these accounts have no password, so whoever sets one can edit and delete their imported "
            "posts: {names}. Ask their owners to set one first."
        ),
        [account.name for account in mapped if not (account.has_password or account.is_removed)],
    )
    warn(N_("Warning: these lines of the file of names match nothing: {names}"), plan.namer.renames.unused())
    warn(
        N_(
            "Warning: these accounts were removed or have no password, so they can't read a private channel: {names}"
        ),
        sorted({each.name for each in readers if not (each.is_inactive or target.can_be_member(each.name))}),
    )
