"""Shows what ``space sync`` would change, and why it skips a row."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from bulletin.cli.lists.enrolments import Cause, Doubt, Enrolment, Enrolments
from bulletin.cli.lists.options import as_argument
from bulletin.cli.lists.preview import describe_columns
from bulletin.cli.members import report_revoked
from bulletin.cli.output import Printer, name_list, shown_name
from bulletin.cli.signs_of_use import (
    SignsOfUse,
    format_date,
    name_with_title,
    say_doubtful,
)
from bulletin.cli.spaces.sync_plan import Removal, SpacePlan
from bulletin.core.board.settings import MEMBER, MODERATOR, OWNER, ROLE
from bulletin.core.class_lists.status import Status
from bulletin.core.errors import N_
from bulletin.core.operations.english import VALUES

_LINES_SHOWN_MAX: Final = 50
_SKIPPED_USERS: Final = {
    "unknown": N_("Not enrolled, because nobody has the user name ({number}): {users}"),
    "removed": N_("Not enrolled, because they were removed from the board ({number}): {users}"),
    "no_password": N_("Not enrolled until they choose a password ({number}): {users}"),
    "unlinked": N_("Not enrolled until they link their account to single sign-on ({number}): {users}"),
    "unidentified": N_(
        "Kept, because the file may list them by their single sign-on name ({number}): {users}"
    ),
    "similar": N_(
        "Kept, because the file has their names with other leading zeros or another domain. "
        "Correct the file ({number}): {users}"
    ),
    "unreadable": N_("Kept, because a row without a readable user may be theirs ({number}): {users}"),
    "bot": N_("Not enrolled, because they are bots whose owner lacks the required role ({number}): {users}"),
}
_CAUSES: Final = {
    Cause.UNKNOWN_STATUS: N_(
        "The status '{cell}' is unknown. Say what it means, with --map {word}=active or --map {word}=left."
    ),
    Cause.PENDING: N_("The status '{cell}' is undecided. To enrol these people, add --map {word}=active."),
    Cause.GUESSED_STATUS: N_(
        "'{cell}' under '{heading}' seems to be a status. Confirm that with --columns status={column}, "
        "or name the right column. Other status columns are then ignored."
    ),
    Cause.OUTSIDER: N_("The role '{cell}' gives no access. To change that, add --map {word}=member."),
    Cause.GROUP: N_("The group '{cell}' under '{heading}' is left out."),
    Cause.ROLE_ID: N_("The role_id {cell} is unknown. Say what it means, as in --map {word}=member."),
    Cause.ENDED: N_("The end date {cell} has passed. With --columns end=- it is ignored."),
    Cause.CLASS_CLOSED: N_("The class has the status '{cell}'."),
    Cause.NO_USER_NAME: N_("The export's file of users has no user name for an id, or has several."),
    Cause.NO_SIS_ID: N_(
        "A course or a user has no id. Give it a SIS ID in Canvas. "
        "If the rows name only sections, give the export's whole folder."
    ),
    Cause.FORMULA_ERROR: N_("A formula failed with {cell}. Correct it."),
}
_NEW_ROLES: Final = {
    OWNER: N_("make owners: {users}"),
    MODERATOR: N_("make moderators: {users}"),
    MEMBER: N_("demote to members: {users}"),
}


def show_preview(show: Printer, enrolments: Enrolments, plans: Sequence[SpacePlan], removal: Removal) -> None:
    for file, columns in enrolments.columns.items():
        show.line(
            (f"{shown_name(file)}: " if file else "") + describe_columns(show, columns, enrolments.groups)
        )
    pending = [(plan, _signs_of_use(plan)) for plan in plans if plan.has_work]
    for plan, signs in sorted(pending, key=lambda each: not each[1].doubts):
        _show_plan(show, plan, signs)
        report_revoked(show, plan.lost_webhooks, dry_run=True)
    say_doubtful(show, [plan.name for plan, signs in pending if signs.doubts])
    _show_skipped_users(show, plans)
    _show_inactive_rows(show, enrolments.rows)
    for place in enrolments.footers:
        show.say(N_("Line {line} was skipped, because it only counts the other rows."), line=place)
        show.record(type="skipped", reason="footer", users=[], lines=[place])
    if removal is not Removal.NOBODY:
        _show_omitted_staff(show, plans, removal)


def _signs_of_use(plan: SpacePlan) -> SignsOfUse:
    """Only a title raises a doubt here, because a class that is synced should be in use."""
    return SignsOfUse(
        ("renamed",) if plan.other_term else (), plan.existing.last_post_at if plan.existing else None
    )


def _all_names(users: Sequence[str]) -> str:
    return name_list(users, len(users))


def _in_english(roles: Mapping[str, str]) -> dict[str, str]:
    return {user: VALUES[ROLE][role] for user, role in roles.items()}


def _describe_space(show: Printer, plan: SpacePlan) -> Iterator[str]:
    if plan.creates or plan.adopts:
        yield show.translate(N_("create it") if plan.creates else N_("adopt it"))
    if plan.title:
        yield show.translate(N_("give it the title '{title}'"), title=plan.title)
    if plan.resets:
        yield show.translate(N_("remove its mutes, its retention limits and the webhooks of non-owners"))
    elif plan.adopts:
        yield show.translate(N_("keep any mutes, retention limits and remaining webhooks (see --reset)"))


def _describe_changes(show: Printer, plan: SpacePlan) -> Iterator[str]:
    """Yield each kind of change. Only the list of new ordinary members is abridged."""
    yield from _describe_space(show, plan)
    added = [user for user, role in plan.added.items() if role == MEMBER]
    for role, template in _NEW_ROLES.items():
        changes = plan.changed if role == MEMBER else plan.changes
        if users := [plan.label(user) for user in changes if changes[user] == role]:
            yield show.translate(template, users=_all_names(users))
    if plan.teachers:
        teachers = _all_names([*map(plan.label, plan.teachers)])
        yield show.translate(N_("make teachers, who may also invite new people: {users}"), users=teachers)
    if added:
        yield show.translate(N_("add {number}: {users}"), number=len(added), users=name_list(added))
    if plan.readmitted:
        yield show.translate(
            N_("these were removed, and will return: {users}"), users=_all_names(plan.readmitted)
        )
    if removed := plan.removed:
        yield show.translate(N_("remove {number}: {users}"), number=len(removed), users=_all_names(removed))
    if plan.adopts and (unconfirmed := plan.unconfirmed_staff):
        yield show.translate(N_("these remain owners or moderators: {users}"), users=_all_names(unconfirmed))
    if OWNER not in plan.result.values():
        yield show.translate(N_("it will have no owner"))


def _show_plan(show: Printer, plan: SpacePlan, signs: SignsOfUse) -> None:
    title, parts = plan.existing.title if plan.existing else "", list(_describe_changes(show, plan))
    if signs.last_post_at is not None:
        parts.append(show.translate(N_("last post {date}"), date=format_date(signs.last_post_at)))
    show.result(
        [signs.mark(show, f"{name_with_title(show, plan.name, title)}: {'; '.join(parts)}")],
        type="plan",
        space=plan.name,
        create=plan.creates,
        title=plan.title or None,
        adopt=plan.adopts,
        reset=plan.resets,
        add=_in_english(plan.added),
        change=_in_english(plan.changed),
        remove=plan.removed,
        readmit=plan.readmitted,
        teachers=plan.teachers,
        current_title=title or None,
        **signs._asdict(),
    )


def _show_skipped_users(show: Printer, plans: Sequence[SpacePlan]) -> None:
    skipped: defaultdict[str, list[str]] = defaultdict(list)
    reasons = {each for plan in plans for each in plan.skipped.items()}
    reasons |= {(name, "unknown") for plan in plans for name in plan.unknown}
    reasons |= {each for plan in plans for each in plan.kept.items()}
    for user, reason in sorted(reasons):
        skipped[reason].append(user)
    for reason, users in skipped.items():
        show.say(_SKIPPED_USERS[reason], number=len(users), users=_all_names(users))
        show.record(type="skipped", reason=reason, users=users)


def _show_inactive_rows(show: Printer, enrolments: Sequence[Enrolment]) -> None:
    if left := [each.user for each in enrolments if each.status is Status.LEFT and not each.place]:
        show.say(N_("Rows that say somebody has left, and so count as absent: {number}"), number=len(left))
        show.record(type="skipped", reason="left", users=sorted(set(left)))
    if places := [each.place for each in enrolments if each.status is Status.LEFT and each.place]:
        message = N_("These lines say that somebody has left, but not who or from where ({number}): {lines}")
        show.say(message, number=len(places), lines=_some(places))
        show.record(type="skipped", reason="incomplete", users=[], lines=places)
    rows_by_doubt: defaultdict[Doubt, list[Enrolment]] = defaultdict(list)
    for each in enrolments:
        if each.doubt and each.status is Status.UNKNOWN:
            rows_by_doubt[each.doubt].append(each)
    for doubt, rows in rows_by_doubt.items():
        _show_doubt(show, doubt, rows)


def _some(places: Sequence[str]) -> str:
    return ", ".join(places[:_LINES_SHOWN_MAX]) + ", …" * (len(places) > _LINES_SHOWN_MAX)


def _show_doubt(show: Printer, doubt: Doubt, rows: Sequence[Enrolment]) -> None:
    cause, cell, heading = doubt
    show.say(_CAUSES[cause], cell=cell, heading=heading, word=as_argument(cell), column=as_argument(heading))
    if users := sorted({row.user for row in rows if not row.place}):
        show.line("  " + show.translate(N_("Neither enrolled nor removed: {users}"), users=_all_names(users)))
        value = f"role_id {cell}" if cause is Cause.ROLE_ID else cell
        show.record(type="skipped", reason="status", value=value, users=users)
    if places := [row.place for row in rows if row.place]:
        message = N_("Lines skipped ({number}): {lines}")
        show.line("  " + show.translate(message, number=len(places), lines=_some(places)))
        show.record(type="skipped", reason="incomplete", cause=cause, users=[], lines=places)


def _show_omitted_staff(show: Printer, plans: Sequence[SpacePlan], removal: Removal) -> None:
    message = N_(
        "{space}: these owners or moderators are missing or have left, and stay: {users}. "
        "To remove them, use the 'space remove' command."
    )
    for plan in plans:
        if users := [user for user in plan.omitted_staff if removal is Removal.MISSING or user in plan.left]:
            show.say(message, space=plan.name, users=_all_names(users))
            show.record(type="skipped", reason="staff", space=plan.name, users=users)


def _advise_removal(show: Printer, enrolments: Enrolments, absent: int, left: int) -> None:
    if left:
        show.say(
            N_("Members who have left, and stay: {number}. To remove them, add --remove-left."), number=left
        )
    if absent > left:
        show.say(N_("Members who are not in the file, and stay: {number}."), number=absent - left)
        # A file that reports departures may have only changes, and omit everybody else.
        if not (enrolments.is_delta or any(row.status is Status.LEFT for row in enrolments.rows)):
            show.say(N_("If the file lists whole classes, you can remove them with --remove-missing."))


def show_totals(show: Printer, enrolments: Enrolments, plans: Sequence[SpacePlan], removal: Removal) -> None:
    absent, left = sum(len(plan.absent) for plan in plans), sum(len(plan.leavers) for plan in plans)
    if removal is Removal.NOBODY:
        _advise_removal(show, enrolments, absent, left)
    totals = {
        "create": sum(plan.creates for plan in plans),
        "add": sum(len(plan.added) for plan in plans),
        "change": sum(len(plan.changed) for plan in plans),
        "remove": sum(len(plan.removed) for plan in plans),
    }
    show.say(
        N_("New spaces: {create}. Enrolments: {add}. Role changes: {change}. Removals: {remove}."), **totals
    )
    if teachers := sorted({user for plan in plans for user in plan.teachers}):
        show.say(N_("New teachers ({number}): {users}"), number=len(teachers), users=_all_names(teachers))
    columns = [{"file": file or None, **each._asdict()} for file, each in enrolments.columns.items()]
    show.record(type="totals", **totals, missing=absent, left=left, columns=columns)
