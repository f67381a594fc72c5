"""``space sync``: shows how the rosters differ from a registrar's file, and updates them.

It keeps no state, so an interrupted run is simply repeated. It has one request in flight at a time, so other
people's posts wait for at most one space.
"""

import time
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

import attrs

from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.list_file import read_list_file
from bulletin.cli.output import Printer, describe_refusal, name_list, shown_name
from bulletin.cli.parser import EXIT_OK, EXIT_REFUSED
from bulletin.cli.progress import with_progress
from bulletin.cli.spaces.enrolment_file import Enrolment, parse_enrolments
from bulletin.cli.spaces.sync_plan import Accounts, NewSpaces, SpacePlan, group_by_space
from bulletin.client.api import Board
from bulletin.client.connection import Refused
from bulletin.core.board.settings import ADMINISTRATOR, MEMBER, MODERATOR, OWNER, ROLE
from bulletin.core.board.text.class_lists.status import Status
from bulletin.core.errors import N_, Code
from bulletin.core.limits import CHANNEL_MEMBERS_MAX
from bulletin.core.wire.english import VALUES
from bulletin.core.wire.operations import ReadLevel
from bulletin.core.wire.people_replies import People, Person
from bulletin.core.wire.people_requests import ListPeople
from bulletin.core.wire.space_replies import Space, SpaceList
from bulletin.core.wire.space_requests import ListSpaces
from bulletin.i18n import UserError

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
    "bot": N_("Not enrolled, because they are bots whose owner lacks the required role ({number}): {users}"),
}
_REFUSED_SPACES: Final = {
    "archived": N_("It is archived. Use a new name for each term, or unarchive it."),
    "foreign": N_("Somebody else created it. To take it over, add --adopt."),
    "taken": N_("A channel or a user has this name, or a similar one. Choose another name."),
    "title": N_("This is the title of the space {other}. Use that name in the file, or change its title."),
    "full": N_("The board has no room for its channels. Archive the last term, or raise the limit."),
    "too_large": N_("It would have more than {most} members. Split it."),
}
_NEW_ROLES: Final = {
    OWNER: N_("make owners: {users}"),
    MODERATOR: N_("make moderators: {users}"),
    MEMBER: N_("demote to members: {users}"),
}


@attrs.define
class Sync:
    """One run of the command. A refused space fails the run, but doesn't hold up the other spaces."""

    client: CommandRunner
    adopts: bool
    resets: bool
    removes: bool
    refused: int = 0

    async def run(self, file: str, *, columns: Mapping[str, str] | None, yes: bool, dry_run: bool) -> int:
        board, show = self.client.board, self.client.show
        today = time.strftime("%Y-%m-%d", time.localtime(self.client.now().wall))
        enrolments, id_heading = parse_enrolments(read_list_file(file), columns, today)
        if not (await board.settings(mine=True))[ADMINISTRATOR]:
            raise UserError(N_("Only administrators can sync spaces. Log in as one."))
        accounts = await _load_accounts(board)
        _check_ids(enrolments, id_heading, accounts)
        plans, refusals = await self._plan(enrolments, accounts)
        pending = [plan for plan in plans if plan.creates or plan.adopts or plan.resets or plan.changes]
        for plan in pending:
            _show_plan(show, plan)
        _show_skipped_users(show, plans)
        _show_inactive_rows(show, enrolments)
        if self.removes:
            _show_omitted_staff(show, plans)
        for refusal in refusals:
            self._refuse(*refusal)
        _show_totals(show, plans, removes=self.removes)
        if not pending or dry_run:
            show.say(N_("Nothing was changed."))
        else:
            if not yes:
                await self.client.confirm(N_("Apply these changes? [y/N]"))
            await self._apply(pending)
        return EXIT_REFUSED if self.refused else EXIT_OK

    async def _plan(
        self, enrolments: list[Enrolment], accounts: Accounts
    ) -> tuple[list[SpacePlan], list[tuple[str, str, str]]]:
        """Return the accepted spaces' plans, and the name, reason and explanation of each refused one."""
        board = self.client.board
        spaces = {space.name: space for space in await board.spaces(everything=True)}
        limits = await board.ask(ListSpaces(ReadLevel.LINEARIZABLE, board.user, ()), SpaceList)
        new = NewSpaces(await board.channels(), accounts, spaces.values(), limits.channel_room or 0)
        accepted, refusals = [], []
        for plan in with_progress(
            self.client.show, N_("Comparing"), group_by_space(enrolments, accounts, spaces)
        ):
            if plan.creates:
                plan.compare(accounts, {}, (), removes=False)
                reason = new.reserve(plan.name)
            else:
                reason = await self._compare(plan, spaces[plan.name], accounts)
            if len(plan.result) > CHANNEL_MEMBERS_MAX:
                reason = "too_large"
            if reason:
                explanation = self.client.show.translate(
                    _REFUSED_SPACES[reason], most=CHANNEL_MEMBERS_MAX, other=new.titled(plan.name)
                )
                refusals.append((plan.name, reason, explanation))
            else:
                accepted.append(plan)
        return accepted, refusals

    async def _compare(self, plan: SpacePlan, space: Space, accounts: Accounts) -> str:
        """Complete the plan of an existing space, or return why it is refused."""
        plan.adopts = not accounts.is_administrator(space.creator)
        if space.archived:
            return "archived"
        if plan.adopts and not self.adopts:
            return "foreign"
        roster = await self.client.board.space_members(space.name)
        plan.compare(accounts, roster.roles, roster.bots, removes=self.removes)
        plan.resets = self.resets
        plan.readmitted = sorted(plan.added.keys() & roster.removed)
        return ""

    async def _apply(self, plans: Sequence[SpacePlan]) -> None:
        board, show, done = self.client.board, self.client.show, 0
        try:
            for plan in with_progress(self.client.show, N_("Syncing"), plans):
                try:
                    if plan.creates:
                        await board.create_space(
                            plan.name, roles=plan.added, language=show.language.code, join=False
                        )
                    else:
                        await board.set_roles(plan.name, plan.changes, adopt=plan.adopts)
                    if plan.resets:
                        await board.reset_space(plan.name)
                    done += 1
                except Refused as refused:
                    refusal = refused.refusal
                    if (
                        refusal.retry_after is not None
                        or not refusal.definite
                        or refusal.code is Code.NOT_AUTHORIZED
                    ):
                        raise  # the other spaces would fail too
                    self._refuse(
                        plan.name,
                        refusal.code.name.lower(),
                        describe_refusal(refusal, refused.sentence, show.language),
                    )
        finally:
            show.say(N_("Spaces updated: {number} of {total}."), number=done, total=len(plans))
            show.record(type="applied", spaces=done)

    def _refuse(self, space: str, reason: str, explanation: str) -> None:
        self.refused += 1
        self.client.show.notice(N_("{space} was refused: {why}"), space=space, why=explanation)
        self.client.show.record(type="refused", space=space, reason=reason)


async def _load_accounts(board: Board) -> Accounts:
    """List everybody. A registrar's file names most of them, so lookups would take more requests."""
    people: list[Person] = []
    unverified: set[str] = set()
    claimed: dict[str, str] = {}
    while True:
        after = people[-1].name if people else None
        page = await board.ask(ListPeople(ReadLevel.LINEARIZABLE, board.user, after=after), People)
        people += page.people
        unverified.update(page.unverified)
        claimed.update((each.user, each.name) for each in page.claimed)
        if not (page.more and page.people):
            return Accounts(people, unverified, claimed)


def _check_ids(enrolments: Sequence[Enrolment], id_heading: str, accounts: Accounts) -> None:
    """Refuse a column of ids that mostly match nobody. The few that match may do so by chance."""
    ids = {each.user for each in enrolments if each.status is Status.ACTIVE}
    if id_heading and (matches := sum(bool(accounts.find(each)) for each in ids)) < len(ids) / 2:
        message = N_(
            "The column {heading} seems to hold internal ids: only {number} of {total} match an account. Add a "
            "column username to the file. If these are the user names, add --columns user={heading}"
        )
        raise UserError(message, heading=id_heading, number=matches, total=len(ids))


def _all_names(users: Sequence[str]) -> str:
    return name_list(users, len(users))


def _in_english(roles: Mapping[str, str]) -> dict[str, str]:
    return {user: VALUES[ROLE][role] for user, role in roles.items()}


def _describe_space(show: Printer, plan: SpacePlan) -> Iterator[str]:
    if plan.creates or plan.adopts:
        yield show.translate(N_("create it") if plan.creates else N_("adopt it"))
    if plan.resets:
        yield show.translate(N_("remove its mutes, its retention limits and the webhooks of non-owners"))
    elif plan.adopts:
        yield show.translate(N_("keep any mutes, retention limits and webhooks (see --reset)"))


def _describe_changes(show: Printer, plan: SpacePlan) -> Iterator[str]:
    """Yield each kind of change. Only the list of new ordinary members is abridged."""
    yield from _describe_space(show, plan)
    added = [user for user, role in plan.added.items() if role == MEMBER]
    for role, template in _NEW_ROLES.items():
        changes = plan.changed if role == MEMBER else plan.changes
        if users := [plan.label(user) for user in changes if changes[user] == role]:
            yield show.translate(template, users=_all_names(users))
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


def _show_plan(show: Printer, plan: SpacePlan) -> None:
    show.result(
        [f"{shown_name(plan.name)}: {'; '.join(_describe_changes(show, plan))}"],
        type="plan",
        space=plan.name,
        create=plan.creates,
        adopt=plan.adopts,
        reset=plan.resets,
        add=_in_english(plan.added),
        change=_in_english(plan.changed),
        remove=plan.removed,
        readmit=plan.readmitted,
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
    if left := [each.user for each in enrolments if each.status is Status.LEFT]:
        show.say(N_("Rows that say somebody has left, and so count as absent: {number}"), number=len(left))
        show.record(type="skipped", reason="left", users=sorted(set(left)))
    users_by_cell: defaultdict[str, set[str]] = defaultdict(set)
    for each in enrolments:
        if each.status is Status.UNKNOWN:
            users_by_cell[each.doubt].add(each.user)
    for cell, users in users_by_cell.items():
        message = N_(
            "Rows with the status, role or end date '{cell}' neither enrol nor remove anybody: {users}"
        )
        show.say(message, cell=cell, users=_all_names(sorted(users)))
        show.record(type="skipped", reason="status", value=cell, users=sorted(users))


def _show_omitted_staff(show: Printer, plans: Sequence[SpacePlan]) -> None:
    message = N_(
        "{space}: these owners or moderators are not in the file, and stay: {users}. "
        "To remove them, use the 'space remove' command."
    )
    for plan in plans:
        if users := plan.omitted_staff:
            show.say(message, space=plan.name, users=_all_names(users))
            show.record(type="skipped", reason="staff", space=plan.name, users=users)


def _show_totals(show: Printer, plans: Sequence[SpacePlan], *, removes: bool) -> None:
    absent = sum(len(plan.absent) for plan in plans)
    if absent and not removes:
        message = N_(
            "Members who are not in the file, and stay: {number}. To remove them, add --remove-missing."
        )
        show.say(message, number=absent)
    totals = {
        "create": sum(plan.creates for plan in plans),
        "add": sum(len(plan.added) for plan in plans),
        "change": sum(len(plan.changed) for plan in plans),
        "remove": sum(len(plan.removed) for plan in plans),
    }
    show.say(
        N_("New spaces: {create}. Enrolments: {add}. Role changes: {change}. Removals: {remove}."), **totals
    )
    show.record(type="totals", **totals, missing=absent)
