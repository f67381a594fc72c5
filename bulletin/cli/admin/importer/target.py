"""Reads the target board's state, and checks an import plan against it."""

from collections.abc import Collection, Mapping
from typing import Any, Final

import attrs

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.importer.model import Omission
from bulletin.cli.admin.importer.names import lookalike_forms
from bulletin.cli.admin.importer.plan import Author, Plan, PlannedChannel
from bulletin.client.attachments import format_size
from bulletin.core.board.settings import TEACHER_QUOTA, USER_QUOTA
from bulletin.core.board.text.confusables import skeleton
from bulletin.core.board.text.lookalikes import search_form
from bulletin.core.errors import N_
from bulletin.core.operations.basics import ListChannels
from bulletin.core.operations.imports import ImportProgress, ListImports
from bulletin.core.operations.people_replies import Person
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.webhooks import ListWebhooks
from bulletin.i18n import UserError

_LEVEL: Final = ReadLevel.LINEARIZABLE
_NO_PROGRESS: Final = ImportProgress({}, {}, (), ())


@attrs.frozen
class Target:
    """The state of the board that a plan is imported into.

    :param channels: the names of its channels.
    :param other_names: the titles of channels and the names of webhooks, which new names must avoid too.
    :param own: the accounts that an earlier run has created for the plan's authors.
    :param kept: the channels that an earlier version has imported from this export, with other formatting.
    :param deleted: the channels that were deleted since an earlier run. They count as finished.
    """

    settings: Mapping[str, Any]
    people: Mapping[str, Person]
    channels: frozenset[str]
    other_names: frozenset[str]
    progress: ImportProgress = _NO_PROGRESS
    own: frozenset[str] = frozenset()
    kept: frozenset[str] = frozenset()
    deleted: frozenset[str] = frozenset()

    @property
    def is_upgraded(self) -> bool:
        """Whether the board takes pins, titles, and members together with their channel."""
        return self.progress.level >= 27

    @property
    def has_profiles(self) -> bool:
        return self.is_upgraded and self.progress.has_profiles

    def posts_done(self, channel: PlannedChannel) -> int | None:
        """Return how many posts an earlier run of the same import has written, or None if it has not created the channel."""
        if channel.name in self.deleted:
            return channel.posts
        is_begun = self.progress.sources.get(channel.name) == channel.source
        return self.progress.posts[channel.name] if is_begun or channel.name in self.kept else None

    def is_finished(self, channel: PlannedChannel) -> bool:
        return self.posts_done(channel) == channel.posts

    def is_repetition(self, plan: Plan) -> bool:
        """Return whether an earlier run has created any of the channels."""
        return any(self.posts_done(channel) is not None for channel in plan.channels)

    def needs_roster(self, channel: PlannedChannel) -> bool:
        """Return whether a channel may still lack roles. An import gives them all before the first post."""
        return not (self.posts_done(channel) or self.is_finished(channel))

    def new_authors(self, plan: Plan) -> list[Author]:
        # `people` lacks an imported bot once a webhook has taken its name, but `own` still has it.
        known = {*self.people, *self.own, *self.progress.erased}
        return [author for author in plan.authors.values() if author.name not in known]

    def erased_authors(self, plan: Plan) -> set[str]:
        """Return the authors without an account who have an erased user's name, in any spelling."""
        erased = {form for name in self.progress.erased for form in lookalike_forms(name)}

        def forms(author: Author) -> set[str]:
            # The second of two spellings in one export has got a number.
            unnumbered = author.name if author.name in plan.namer.mapped else author.original
            return lookalike_forms(author.name) | lookalike_forms(unnumbered)

        return {
            name for name, each in plan.authors.items() if name not in self.people and forms(each) & erased
        }

    def unclaimed_authors(self, plan: Plan) -> list[Author]:
        """Return the new authors, and those of any import who have no password yet and weren't removed."""
        names = {
            name for name in self.people.keys() & self.progress.locked if not self.people[name].is_removed
        }
        names.update(author.name for author in self.new_authors(plan))
        return [author for name, author in plan.authors.items() if name in names]

    def inactive_names(self, plan: Plan) -> set[str]:
        """Return this import's unclaimed accounts for bots and deactivated users. They are removed."""
        others = self.people.keys() - self.own
        return {each.name for each in self.unclaimed_authors(plan) if each.is_inactive} - others

    def locked_authors(self, plan: Plan) -> list[Author]:
        """Return the authors who need a reset link."""
        inactive = self.inactive_names(plan)
        return [each for each in self.unclaimed_authors(plan) if not (each.name in inactive or each.has_left)]

    def can_be_member(self, name: str) -> bool:
        """Return whether an author can get a role. New authors can, since they are locked by a password."""
        person = self.people.get(name)
        if person is None:
            return name not in self.own and name not in self.progress.erased
        return person.has_password and not person.is_removed

    def is_guest(self, author: Author) -> bool:
        person = self.people.get(author.name)
        return author.is_guest if person is None else person.is_guest

    def fills_existing(self, channel: PlannedChannel) -> bool:
        """Return whether a channel's history goes into the board's unused first channel."""
        return channel.name == self.progress.unused and not channel.is_private

    def taken_channels(self, plan: Plan) -> list[PlannedChannel]:
        names = (*self.channels, *self.people, *self.other_names)
        folded, skeletons = set(map(str.casefold, names)), set(map(skeleton, names))
        return [
            channel
            for channel in plan.channels
            if self.posts_done(channel) is None
            and not self.fills_existing(channel)
            and (channel.name.casefold() in folded or skeleton(channel.name) in skeletons)
        ]

    def taken_authors(self, plan: Plan) -> list[tuple[Author, set[str]]]:
        """Return the authors whose names are somebody else's or look like it, each with those users."""
        owners: dict[str, set[str]] = {search_form(name): set() for name in self.other_names}
        for person in self.people.values():
            for name in filter(None, (person.display_name, person.name)):
                owners.setdefault(search_form(name), set()).add(person.name)
        channels = self.channels | {channel.name for channel in plan.channels}
        shown = filter(None, (person.display_name for person in self.people.values()))
        skeletons = set(map(skeleton, (*channels, *self.people, *shown, *self.other_names)))
        own = self.own | (plan.namer.mapped & self.people.keys())
        return [
            (author, {name} if name in self.people else owners.get(search_form(name), set()))
            for name, author in plan.authors.items()
            if name not in own and (search_form(name) in owners or skeleton(name) in skeletons)
        ]

    def _quota_of(self, user: str) -> int:
        person = self.people.get(user)
        is_teacher = person is not None and (person.may_invite or person.is_administrator)
        return int(self.settings[TEACHER_QUOTA if is_teacher else USER_QUOTA])

    def check_limits(self, plan: Plan, limits_command: str) -> None:
        """Refuse a plan that the board would refuse halfway."""
        for author in plan.authors.values():
            if author.file_bytes > self._quota_of(author.name):
                template = N_(
                    "The files of {name} take {size}, but an account's quota is {quota}. Raise it with: {command}"
                )
                size, quota = format_size(author.file_bytes), format_size(self._quota_of(author.name))
                raise UserError(template, name=author.name, size=size, quota=quota, command=limits_command)


async def fetch_target(admin: Admin) -> Target:
    people = {person.name: person for person in await admin.board.people()}
    pages = [await admin.board.ask(ListChannels(_LEVEL))]
    while pages[-1].more:
        pages.append(await admin.board.ask(ListChannels(_LEVEL, pages[-1].names[-1])))
    channels = frozenset(name for page in pages for name in page.names)
    titles = (title for page in pages for title in page.titles.values())
    webhooks = await admin.board.ask(ListWebhooks(_LEVEL))
    other_names = frozenset({*titles, *(webhook.name for webhook in webhooks.webhooks)})
    return Target(await admin.board.settings(mine=True), people, channels, other_names)


async def with_progress(admin: Admin, target: Target, plan: Plan, bring_back: Collection[str] = ()) -> Target:
    """Add what earlier imports have written. That needs the plan, which in turn needs the rest of the target.

    :param bring_back: the deleted channels to import again.
    """
    progress = await admin.board.ask(ListImports(_LEVEL, plan.export))
    marks = dict.fromkeys(progress.users, plan.export) | progress.marks
    own = {name for name, author in plan.authors.items() if marks.get(name) == plan.mark(author)}
    # In version 2, an account's mark named only the export, and not the person.
    participants = set().union(*(channel.participants for channel in plan.channels))
    from_version_2 = participants.intersection(progress.users) - own
    kept = _reformatted_channels(plan, target, progress) if from_version_2 else frozenset()
    deleted = _deleted_channels(plan, progress).difference(bring_back)
    target = attrs.evolve(target, progress=progress, kept=kept, deleted=deleted)
    return attrs.evolve(target, own=frozenset(own | (from_version_2 - _unproven_readers(plan, target))))


def _deleted_channels(plan: Plan, progress: ImportProgress) -> frozenset[str]:
    """Return the plan's deleted channels, unless nothing is left of the import. Deleting all lets it start over."""
    names = frozenset(channel.name for channel in plan.channels)
    # With a newer export, the file of names skips the channels that are still there.
    remaining = (
        progress.sources if plan.omissions[Omission.SKIPPED_CHANNELS] else names & progress.sources.keys()
    )
    return names.intersection(progress.deleted) if remaining else frozenset()


def _reformatted_channels(plan: Plan, target: Target, progress: ImportProgress) -> frozenset[str]:
    """Return the channels that an earlier version has imported in full, but with other formatting.

    Their digest differs from the plan's. But they have all their posts, all their authors have accounts, and
    none that should be private is public.
    """
    accounts, private = {*target.people, *progress.erased}, set(progress.private)
    return frozenset(
        channel.name
        for channel in plan.channels
        if progress.posts.get(channel.name) == channel.posts
        and progress.sources[channel.name] != channel.source
        and channel.participants <= accounts
        and (channel.name in private or not channel.is_private)
    )


def _unproven_readers(plan: Plan, target: Target) -> set[str]:
    """Return the readers of the new private channels whose existing accounts may be somebody else's.

    An earlier run, with another file of names, may have given a name to another person. An account is proven
    to be right if it took part in an imported channel whose digest matches the plan, because that digest
    covers the name of each post's author.
    """
    proven: set[str] = set()
    readers: set[str] = set()
    for channel in plan.channels:
        if target.progress.sources.get(channel.name) == channel.source:
            proven |= channel.participants
        if channel.is_private and target.needs_roster(channel):
            readers.update(channel.participants, (author.name for _, author in plan.members_of(channel)))
    return readers - proven
