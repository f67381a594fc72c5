"""Shows what an import will do, before it writes anything."""

from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.importer.model import Omission, Person
from bulletin.cli.admin.importer.phone_numbers import phone_numbers_in
from bulletin.cli.admin.importer.plan import Plan
from bulletin.cli.admin.importer.target import Target
from bulletin.cli.lists.preview import notify_of_encodings
from bulletin.cli.output import format_time
from bulletin.core.board.settings import INVITE_ONLY, POLICY
from bulletin.core.errors import N_
from bulletin.runtime.escape import escape_controls

_OMISSIONS: Final = {
    Omission.PRIVATE_CONVERSATIONS: N_("private channels and direct conversations: {number}"),
    Omission.UNLISTED_FOLDERS: N_(
        "folders that match no channel in channels.json, and may be private: {number}"
    ),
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
    Omission.PINS: N_("pins (their posts are kept): {number}"),
    Omission.DESCRIPTIONS: N_("descriptions of channels that also have a topic: {number}"),
    Omission.UNKNOWN_CONTENT: N_("parts of messages in a format that the import does not know: {number}"),
}

_READERS: Final = {
    "anybody": N_("anybody who reaches the board"),
    "members": N_("every member of the board"),
    "authors": N_("only its authors"),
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

_NAMES_SHOWN_MAX: Final = 10


def show_preview(admin: Admin, plan: Plan, target: Target) -> None:
    notify_of_encodings(admin.show, plan.encodings)
    _show_channels(admin, plan, target)
    _show_authors(admin, plan, target)
    _show_mentioned(admin, plan)
    omitted = {kind: plan.omissions[kind] for kind in Omission if plan.omissions[kind]}
    admin.show.record(type="omitted", **{kind.value: number for kind, number in omitted.items()})
    if omitted:
        admin.show.line("")
        admin.show.say(N_("Left out:"))
    for kind, number in omitted.items():
        admin.print_item(_OMISSIONS[kind], number=number)
    admin.show.line("")
    if plan.is_private:
        admin.show.say(
            N_("The posts are private. The whole board will see the names of the channels and authors.")
        )
    if target.settings[POLICY] != INVITE_ONLY and any(each.is_guest for each in target.new_authors(plan)):
        template = N_(
            "The guests can read all public channels until the board is invite-only. Run: {command}"
        )
        admin.show.notice(template, command=admin.command("policy", "invite"))
    _warn(admin, plan, target)


def _show_channels(admin: Admin, plan: Plan, target: Target) -> None:
    is_closed = target.settings[POLICY] == INVITE_ONLY
    readers = "authors" if plan.is_private else "members" if is_closed else "anybody"
    rows = []
    for channel in plan.channels:
        counts = {
            "posts": channel.posts,
            "replies": channel.replies,
            "reactions": channel.reactions,
            "files": channel.files,
        }
        first, last = (channel.first, channel.last) if channel.posts else (None, None)
        done = target.posts_done(channel) or 0
        admin.show.record(
            type="channel", channel=channel.name, **counts, first=first, last=last, readers=readers, done=done
        )
        days = ("-" if time is None else format_time(time)[:10] for time in (first, last))
        rows.append(
            (channel.name, *map(str, counts.values()), *days, admin.show.translate(_READERS[readers]))
        )
    headings = N_("channel"), N_("posts"), N_("replies"), N_("reactions"), N_("files")
    admin.show.table((*headings, N_("first"), N_("last"), N_("readable by")), rows)
    for channel in plan.channels:
        if target.fills_existing(plan, channel):
            template = N_("#{channel} exists and has never had a post, so it takes the imported history.")
            admin.show.notice(template, channel=channel.name)


def _show_authors(admin: Admin, plan: Plan, target: Target) -> None:
    taken, imported = {author.name for author, _ in target.taken_authors(plan)}, set(target.progress.users)
    inactive, erased, rows = target.inactive_names(plan), target.erased_authors(plan), []
    for author in sorted(plan.authors.values(), key=lambda author: (-author.posts, author.name)):
        person = target.people.get(author.name)
        if author.name in taken:
            account = "taken"
        elif author.name in erased:
            account = "erased"
        elif person is None and author.name in inactive:
            account = "inactive"
        elif person is None or author.name in imported:
            account = "new" if person is None else "imported"
        else:
            account = "existing" if person.has_password else "unprotected"
        mark = {"guest": True} if author.is_guest and account in ("new", "imported") else {}
        admin.show.record(
            type="author",
            user=author.name,
            original=author.original,
            posts=author.posts,
            account=account,
            **mark,
        )
        kind = ", ".join(map(admin.show.translate, [_ACCOUNTS[account], *[N_("guest")] * len(mark)]))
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
        [name for name in plan.authors if plan.is_private and not target.can_be_member(name)],
    )
