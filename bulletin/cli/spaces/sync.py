"""``space sync``: shows how the rosters differ from a registrar's file, and updates them.

It keeps no state, so an interrupted run is simply repeated. It has one request in flight at a time, so other
people's posts wait for at most one space.
"""

import time
from collections.abc import Mapping, Sequence
from typing import Final

import attrs

from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.last_teacher import warn_of_no_teacher
from bulletin.cli.lists.enrolments import EnrolmentReader, Enrolments
from bulletin.cli.lists.exports import read_enrolments
from bulletin.cli.lists.groups import TableChoice, review_groups
from bulletin.cli.lists.options import Words, as_argument
from bulletin.cli.lists.preview import notify_of_encodings
from bulletin.cli.members import report_revoked
from bulletin.cli.output import describe_refusal, name_list
from bulletin.cli.parser import EXIT_OK, EXIT_REFUSED
from bulletin.cli.progress import with_progress
from bulletin.cli.signs_of_use import names_another_term
from bulletin.cli.spaces.defaults import default_channels
from bulletin.cli.spaces.misread_names import check_for_misread_names
from bulletin.cli.spaces.sync_plan import (
    Accounts,
    NewSpaces,
    Removal,
    SpacePlan,
    group_by_space,
    qualified_title,
)
from bulletin.cli.spaces.sync_preview import show_preview, show_totals
from bulletin.client.api import Board
from bulletin.client.community import fetch_people_pages
from bulletin.client.connection import Refused
from bulletin.client.space_names import folded, unavailable_names
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    CONTACT_EVERYBODY,
    CONTACT_RULE,
    MEMBER,
    MODERATOR,
    PURPOSE,
    PURPOSES_WITH_TEACHERS,
)
from bulletin.core.class_lists.headings import Column
from bulletin.core.class_lists.status import Status
from bulletin.core.errors import N_, Code
from bulletin.core.limits import CHANNEL_MEMBERS_MAX
from bulletin.core.operations.space_replies import Space
from bulletin.core.operations.spaces import ListSpaces
from bulletin.core.operations.table import ReadLevel
from bulletin.i18n import UserError

_REFUSED_SPACES: Final = {
    "archived": N_("It is archived. Use a new name for each term, or unarchive it."),
    "trashed": N_("It is in the trash. Restore or delete it with the 'trash' command, or use a new name."),
    "foreign": N_("Somebody else created it. To take it over, add --adopt."),
    "taken": N_("A channel or a user has this name, or a similar one. Choose another name."),
    "title": N_("This is the title of the space {other}. Use that name in the file, or change its title."),
    "full": N_("The board has no room for its channels. Archive the last term, or raise the limit."),
    "too_large": N_("It would have more than {most} members. Split it."),
}
_RENAMED: Final = N_(
    "Its title '{title}' names another term, so it may be another class now. "
    "Change the title, or run the command at a terminal without --yes."
)


@attrs.define
class Sync:
    """One run of the command. A refused space fails the run, but doesn't hold up the other spaces."""

    client: CommandRunner
    adopts: bool
    resets: bool
    removal: Removal
    appoints_teachers: bool
    keeps_webhooks: bool
    refused: int = 0
    _appointed: set[str] = attrs.Factory(set)

    async def run(
        self,
        file: str,
        *,
        columns: Mapping[Column, str] | None,
        words: Words | None,
        only: Mapping[str, set[str]] | None,
        yes: bool,
        dry_run: bool,
    ) -> int:
        board, show = self.client.board, self.client.show
        today = time.strftime("%Y-%m-%d", time.localtime(self.client.now().wall))
        choice = TableChoice(only or {})
        reader = EnrolmentReader(columns or {}, words or Words(), today, choice)
        enrolments = read_enrolments(file, reader, show.language)
        notify_of_encodings(show, enrolments.encodings)
        review_groups(show, enrolments.groups, choice)
        choice.check(enrolments.groups)
        if enrolments.is_delta and self.removal is Removal.MISSING:
            raise UserError(
                N_("This export has only changes. Use --remove-left instead of --remove-missing.")
            )
        settings = await board.settings(mine=True)
        if not settings[ADMINISTRATOR]:
            raise UserError(N_("Only administrators can sync spaces. Log in as one."))
        accounts = await _load_accounts(board)
        _check_ids(enrolments, accounts, self.removal)
        plans, refusals = await self._plan(enrolments, accounts)
        if self.removal is Removal.MISSING:
            check_for_misread_names(enrolments, plans, accounts)
        if not self.client.can_ask:  # The preview must not promise them.
            plans = await self._without_renamed(plans)
        pending = [plan for plan in plans if plan.has_work]
        show_preview(show, enrolments, plans, self.removal)
        for refusal in refusals:
            self._refuse(*refusal)
        show_totals(show, enrolments, plans, self.removal)
        is_restricted = settings.get(CONTACT_RULE) not in (None, CONTACT_EVERYBODY)
        if is_restricted or settings.get(PURPOSE) in PURPOSES_WITH_TEACHERS:
            self._warn_of_missing_teachers(plans, accounts)
        if not pending or dry_run:
            show.say(N_("Nothing was changed."))
        else:
            if not yes:
                await self.client.confirm(N_("Apply these changes? [y/N]"))
            await self._apply(await self._without_renamed(pending))
        return EXIT_REFUSED if self.refused else EXIT_OK

    async def _without_renamed(self, plans: list[SpacePlan]) -> list[SpacePlan]:
        """Refuse the spaces that may be another term's class now, unless the user includes them."""
        renamed = {plan.name: plan.other_term for plan in plans if plan.other_term and plan.has_work}
        question = N_(
            "The titles of these spaces name another term ({number}): {names}. Sync them too? [y/N]"
        )
        names = name_list(list(renamed))
        if not renamed or await self.client.ask_yes_or_no(question, number=len(renamed), names=names):
            return plans
        for name, title in renamed.items():
            self._refuse(name, "renamed", self.client.show.translate(_RENAMED, title=title))
        return [plan for plan in plans if plan.name not in renamed]

    def _warn_of_missing_teachers(self, plans: Sequence[SpacePlan], accounts: Accounts) -> None:
        appointed = {user for plan in plans for user in plan.teachers}

        def has_teacher(plan: SpacePlan) -> bool:
            staff = (user for user, role in plan.result.items() if role != MEMBER)
            return any(user in appointed or accounts.is_teacher(user) for user in staff)

        lacking = [plan for plan in plans if not has_teacher(plan)]
        warn_of_no_teacher(self.client.show, [plan.name for plan in lacking])
        if not self.appoints_teachers and any(plan.listed_owners for plan in lacking):
            self.client.show.notice(N_("If the file's owners are teachers, add --teachers."))

    async def _plan(
        self, enrolments: Enrolments, accounts: Accounts
    ) -> tuple[list[SpacePlan], list[tuple[str, str, str]]]:
        """Return the accepted spaces' plans, and the name, reason and explanation of each refused one."""
        board = self.client.board
        spaces = {space.name: space for space in await board.spaces(everything=True)}
        limits = await board.ask(ListSpaces(ReadLevel.LINEARIZABLE, board.user, ()))
        new = NewSpaces(await board.channels(), accounts, spaces.values(), limits.channel_room or 0)
        unavailable = await unavailable_names(board, {row.space for row in enrolments.rows} - spaces.keys())
        trashed = {folded(name) for each in await board.trashed() for name in each.channels}
        accepted, refusals = [], []
        for plan in with_progress(
            self.client.show, N_("Comparing"), group_by_space(enrolments.rows, accounts, spaces, unavailable)
        ):
            if plan.creates:
                plan.compare(accounts, {}, (), Removal.NOBODY)
                reason = "trashed" if folded(plan.name) in trashed else new.reserve(plan.name)
            else:
                reason = await self._compare(plan, spaces[plan.name], accounts)
                title = spaces[plan.name].title
                # An export's own title may name another term, as "Algebra 2026/2027" does.
                if names_another_term(plan.name, title, enrolments.titles.get(plan.name, "")):
                    plan.other_term = title
            if len(plan.result) > CHANNEL_MEMBERS_MAX:
                reason = "too_large"
            if reason:
                explanation = self.client.show.translate(
                    _REFUSED_SPACES[reason], most=CHANNEL_MEMBERS_MAX, other=new.titled(plan.name)
                )
                refusals.append((plan.name, reason, explanation))
            else:
                accepted.append(plan)
        titles = new.unique_titles({plan.name: enrolments.titles.get(plan.name, "") for plan in accepted})
        for plan in accepted:
            if self.appoints_teachers:
                plan.teachers = list(filter(accounts.can_become_teacher, plan.listed_owners))
            # An interrupted run leaves a new space without a title and without members.
            if plan.creates or not (spaces[plan.name].title or plan.current):
                plan.title = titles.get(plan.name, "")
        return accepted, refusals

    async def _compare(self, plan: SpacePlan, space: Space, accounts: Accounts) -> str:
        """Complete the plan of an existing space, or return why it is refused."""
        plan.existing = space
        plan.adopts = not accounts.is_administrator(space.creator)
        if space.archived:
            return "archived"
        if plan.adopts and not self.adopts:
            return "foreign"
        board = self.client.board
        roster = await board.space_members(space.name)
        plan.compare(accounts, roster.roles, roster.bots, self.removal)
        plan.resets = self.resets
        plan.readmitted = sorted(plan.added.keys() & roster.removed)
        for role in () if self.keeps_webhooks else (None, MEMBER, MODERATOR):
            if users := plan.lowered_to(role):
                found = await board.webhooks_revoked_by_removal(space.name, *users, role=role)
                plan.lost_webhooks += [each for each in found if each not in plan.lost_webhooks]  # a bot's
        return ""

    async def _apply(self, plans: Sequence[SpacePlan]) -> None:
        show, done = self.client.show, 0
        try:
            for plan in with_progress(self.client.show, N_("Syncing"), plans):
                try:
                    await self._update(plan)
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
                        describe_refusal(refusal, show.language, sentence=refused.sentence),
                    )
        finally:
            show.say(N_("Spaces updated: {number} of {total}."), number=done, total=len(plans))
            show.record(type="applied", spaces=done)

    async def _update(self, plan: SpacePlan) -> None:
        """Apply one plan. A title precedes the members, so that a later run can tell if it is still due."""
        board, channels = self.client.board, default_channels(self.client.show.language)
        if plan.creates:
            roles = {} if plan.title else plan.added
            await board.create_space(plan.name, channels, roles=roles, join=False)
        if plan.title:
            await self._set_title(plan.name, plan.title)
        if plan.title or not plan.creates:
            await board.set_roles(
                plan.name, plan.changes, adopt=plan.adopts, keep_webhooks=self.keeps_webhooks
            )
            report_revoked(self.client.show, plan.lost_webhooks)
        if plan.resets:
            await board.reset_space(plan.name)
        for user in sorted(set(plan.teachers) - self._appointed):
            await board.allow_inviting(user)
            self._appointed.add(user)

    async def _set_title(self, space: str, title: str) -> None:
        """Give a new space its title. Only the board knows all the titles that it could imitate."""
        show = self.client.show
        try:
            await self.client.board.rename_space(space, title)
        except Refused as refused:
            if refused.refusal.code not in (Code.NAME_IN_USE, Code.INVALID_FIELD):
                raise
            if refused.refusal.code is Code.NAME_IN_USE and (other := qualified_title(title, space)) != title:
                await self._set_title(space, other)
            else:
                message = N_("{space} can't have the title '{title}'. Choose another with 'space rename'.")
                show.notice(message, space=space, title=title)

    def _refuse(self, space: str, reason: str, explanation: str) -> None:
        self.refused += 1
        self.client.show.notice(N_("{space} was refused: {why}"), space=space, why=explanation)
        self.client.show.record(type="refused", space=space, reason=reason)


async def _load_accounts(board: Board) -> Accounts:
    """List everybody. A registrar's file names most of them, so lookups would take more requests."""
    pages = await fetch_people_pages(board)
    return Accounts(
        [person for page in pages for person in page.people],
        {name for page in pages for name in page.unverified},
        {each.user: each.name for page in pages for each in page.claimed},
    )


def _check_ids(enrolments: Enrolments, accounts: Accounts, removal: Removal) -> None:
    """Refuse a column of ids that mostly match nobody. The few that match may do so by chance."""
    effective = (Status.ACTIVE, Status.LEFT) if removal is Removal.LEFT else (Status.ACTIVE,)
    ids = {each.user for each in enrolments.rows if each.user and each.status in effective}
    heading = enrolments.id_heading
    if heading and (matches := sum(bool(accounts.find(each)) for each in ids)) < len(ids) / 2:
        message = N_(
            "The column {heading} seems to hold internal ids: only {number} of {total} match an account. "
            "Give the whole export's folder or ZIP. If these are the user names, add --columns user={heading}"
        )
        raise UserError(message, heading=as_argument(heading), number=matches, total=len(ids))
