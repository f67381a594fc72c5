"""Makes a restored backup keep the later board's restrictions: access and text return only if both allow it.

Most settings are merged as their declarations say (:mod:`bulletin.core.board.merges`). The steps here cover
what depends on several values or on posts. They call the handlers' own functions, so that a removal, a purge or
an erasure has the same consequences as on a running board.

Like every repair, this bypasses the log. It is only for the one copy from which a new board is made.
"""

from collections.abc import Callable, Iterable, Set as AbstractSet
from typing import Final, Protocol

from bulletin.core.board.access.audit_log import audit
from bulletin.core.board.access.guests import space_links_create_guests
from bulletin.core.board.access.join_links import revoke_unauthorized_links
from bulletin.core.board.access.joinable import self_service_memberships
from bulletin.core.board.access.permissions import has_owner, is_claimed
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import secret_hash
from bulletin.core.board.handlers.account_settings import end_membership
from bulletin.core.board.handlers.bot_membership import enforce_in_channel
from bulletin.core.board.handlers.bulk_deletion import delete_posts
from bulletin.core.board.handlers.channel_deletion import close_channel, delete_channel_at_once
from bulletin.core.board.handlers.erasure import erase_at_once
from bulletin.core.board.handlers.level_changes import raise_level
from bulletin.core.board.handlers.photos import drop_former_photos
from bulletin.core.board.handlers.posts import clean_up_deleted_post, purge_posts
from bulletin.core.board.handlers.roles import webhooks_lost_by
from bulletin.core.board.handlers.uploads import release_held_files
from bulletin.core.board.merges import Merge, merge_values
from bulletin.core.board.model import Post, StreamKind, split_post_key
from bulletin.core.board.reading.seq_ranges import range_of
from bulletin.core.board.rows import EditRow
from bulletin.core.board.setting_ends import values_of_post
from bulletin.core.board.setting_rules import Ends
from bulletin.core.board.setting_values import Trashed
from bulletin.core.board.settings import (
    ADMINISTRATOR,
    ARCHIVED,
    BANNED,
    BOT,
    DECLARED,
    ERASED,
    GUEST,
    IMPORTED_USER,
    JOIN_LINK,
    KEPT_REPORT,
    LEFTOVERS,
    OWNER_ERASED,
    PASSWORD,
    POLL,
    POLL_CLOSED,
    POLL_LOCKED,
    PRIVATE,
    PROFILE,
    REPORT,
    ROLE,
    RULES,
    TOKEN,
    TRASHED,
    WEBHOOK,
    AnySetting,
)
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.log.interface import position_of
from bulletin.core.repairs.later_board import ChangedPost, LaterBoard
from bulletin.core.repairs.merge_report import Kept, MergeReport
from bulletin.core.repairs.merge_scope import BroughtBack, MergeScope

BACKUP_MERGED: Final = "restaurado"
"""The action in the audit log. The entry names nobody, because some of those concerned are erased."""


class BackupPosts(Protocol):
    """Reads the posts as the backup has them."""

    def find(self, number: int, seq: int) -> Post | None:
        """Return a post of the stream with this number, or None if the backup doesn't have it."""

    def written_by(self, users: frozenset[str]) -> Iterable[tuple[str, int]]:
        """Return the stream and the ``seq`` of each undeleted post that has one of these users' names."""


def merge_later_board(
    board: StateMachine, later: LaterBoard, brought_back: BroughtBack, posts: BackupPosts,
    time: float, random_verifier: Callable[[], bytes],
) -> MergeReport:  # fmt: skip
    """Change a backup's state so that it allows nothing that the later board forbids.

    :param board: the backup's state. The changes are appended to its ``rows``.
    :param random_verifier: returns a password verifier that no password matches.
    """
    # The backup's level may be too low to store what the later board has, such as guests.
    raise_level(board, board.begin_repair(time), later.level)
    return _Merger(board, later, brought_back, posts, time).run(random_verifier)


class _Merger:
    def __init__(
        self,
        board: StateMachine,
        later: LaterBoard,
        brought_back: BroughtBack,
        posts: BackupPosts,
        time: float,
    ) -> None:
        self._board, self._settings, self._later, self._posts = board, board.settings, later, posts
        self._actor: Final = board.begin_repair(time)
        self._scope: Final = MergeScope(board, later, brought_back)
        self._report: Final = MergeReport()

    def run(self, random_verifier: Callable[[], bytes]) -> MergeReport:
        board, settings = self._board, self._settings
        had_administrator = bool(settings.get_all(ADMINISTRATOR))
        ownerless = set(settings.channels.ownerless)
        owned = {head.name for head in board.heads() if has_owner(settings, head.name)}
        groups = [each for each in sorted(settings.groups.undeleted) if settings.roles.roles_in(each)]

        self._count_losses()
        self._reserve_names(random_verifier)
        erased = self._find_erased()
        erased_posts = set(self._posts.written_by(erased))
        self._remove_people(erased)
        self._end_memberships_of_new_guests()
        self._fill_trash()
        with_profile = sorted(settings.by_subject(PROFILE))
        had_guest_links = self._links_create_guests(settings) or self._links_create_guests(
            self._later.settings
        )
        self._merge_settings()
        if had_guest_links and not self._links_create_guests(settings):
            self._revoke_space_links()
        for user in with_profile:
            drop_former_photos(board, user)
        self._lock_changed_passwords(erased, random_verifier)
        self._revoke_dependent_access()
        self._close_reports()
        self._close_polls()
        self._delete_groups(groups)
        self._purge_expired_posts()
        for post in self._later.changed_posts:
            if (post.stream, post.seq) not in erased_posts:
                self._change_post(post)
        board.finish_repair(self._actor)
        if erased:
            erase_at_once(board, self._actor, erased, sorted(erased_posts))
        self._remove_leftovers()
        self._mark_ownerless(owned, ownerless)
        self._report_returning_access()
        audit(settings, self._actor, BACKUP_MERGED, "", "", True)
        board.finish_repair(self._actor)
        self._report.lost_all_administrators = had_administrator and not settings.get_all(ADMINISTRATOR)
        return self._report

    # The preview

    def _count_losses(self) -> None:
        """Count what the later board has added, so that the operator notices a backup that is too old."""
        later, report = self._later.settings, self._report
        for name, head in self._later.streams.items():
            own = self._board.streams.by_name.get(name)
            report.lost_posts += max(0, head.seq - max(own.seq if own else 0, later.posts.purged_seq(name)))
            report.lost_accounts += (
                not own and head.kind is StreamKind.INBOX and not later.users.is_banned(name)
            )

    def _report_returning_access(self) -> None:
        """Name who can read a channel again only because it is brought back."""
        settings, later, back = self._settings, self._later.settings, self._scope.brought_back
        for channel in sorted(filter(self._scope.is_shared, back.channels)):
            members = settings.roles.stored_roles_in(channel).keys() - back.people
            if later.channels.is_deleted(channel) or later.trash.is_deleting(channel):
                members &= self._scope.former_members(channel)
            else:
                members -= later.get_all(ROLE, later.spaces.roster_of(channel)).keys()
            if members and settings.spaces.roster_of(channel) == channel:
                self._report.readmitted[channel] = sorted(members)
            if _kind_of(later, channel)[0] and not _kind_of(settings, channel)[0]:
                self._report.reopened.append(channel)

    # People

    def _reserve_names(self, random_verifier: Callable[[], bytes]) -> None:
        """Register the users who came after the backup, if they were removed or are imported guests.

        Otherwise the removed ones could join again under their names. And a repeated import would create
        the guests as the export has them, which may be as members.
        """
        settings, later = self._settings, self._later.settings
        position = position_of(self._board.applied_state().applied, 1)
        imported_guests = later.by_subject(GUEST).keys() & later.by_subject(IMPORTED_USER).keys()
        for user in sorted({*later.get_all(BANNED), *imported_guests}):
            if user in self._later.streams and user not in self._board.streams.by_name:
                self._board.create_stream(StreamKind.INBOX, user, position)
                if imported := later.get(IMPORTED_USER, user):
                    # The account is unclaimed again, so that a repeated import takes it for its own.
                    verifier = random_verifier()
                    settings.set(PASSWORD, user, "", verifier)
                    settings.set(
                        IMPORTED_USER, user, "", imported._replace(verifier_hash=secret_hash(verifier))
                    )

    def _find_erased(self) -> frozenset[str]:
        """Return the users to erase, with their bots. That includes erasures that the backup has only begun."""
        users = self._settings.users
        finished = self._settings.get_all(ERASED).keys() - users.unfinished_erasures()
        erased = filter(self._scope.compares_person, self._later.settings.get_all(ERASED).keys() - finished)
        return frozenset(name for user in erased for name in self._settings.bots.with_bots(user))

    def _remove_people(self, erased: AbstractSet[str]) -> None:
        settings = self._settings
        for user in sorted(erased):
            self._report.add(Kept.ERASED, user)
        for user in sorted(self._later.settings.get_all(BANNED).keys() - settings.get_all(BANNED).keys()):
            if self._scope.compares_person(user):
                settings.set(BANNED, "", user, True)
                end_membership(self._board, self._actor, user)
                if user not in erased:
                    self._report.add(Kept.REMOVED, user)

    def _end_memberships_of_new_guests(self) -> None:
        """Take those who have become guests out of the public channels that they had joined as members.

        Merging the roles is not enough, since it skips the channels that are deleted or brought back. This
        step must run before the settings are merged, because it reads who is a guest in the backup, and which
        channels are public there.
        """
        settings, later = self._settings, self._later.settings
        new_guests = later.by_subject(GUEST).keys() - settings.by_subject(GUEST).keys()
        for user in filter(self._scope.compares_person, sorted(new_guests)):
            for channel in self_service_memberships(settings, user):
                if later.get(ROLE, channel, user) is None or channel in self._scope.displaced:
                    settings.set(ROLE, channel, user, None)
                    self._report.add(Kept.ROLES, user)

    def _lock_changed_passwords(self, erased: AbstractSet[str], random_verifier: Callable[[], bytes]) -> None:
        """Lock each account whose password differs, because either password may be a thief's.

        Removing the password instead would let anybody claim the name. The tokens must already be merged.
        """
        settings, later = self._settings, self._later.settings
        for user in sorted({*settings.by_subject(PASSWORD), *later.by_subject(PASSWORD)} - erased):
            verifier = later.get(PASSWORD, user)
            if verifier == settings.get(PASSWORD, user) or not self._scope.compares_person(user):
                continue
            if settings.get_all(TOKEN, user):
                # A new password would have ended this login. So the password is still the same, and the board
                # has only rehashed it with a stronger algorithm.
                settings.set(PASSWORD, user, "", verifier)
                continue
            # An unclaimed account is locked already, and must stay unclaimed so that its import can invite it.
            if not settings.users.is_unclaimed(user):
                settings.set(PASSWORD, user, "", random_verifier())
            if not settings.users.is_banned(user):
                self._report.add(Kept.LOCKED, user)

    # Settings

    def _merge_settings(self) -> None:
        for setting, rule in DECLARED:
            if rule.merge not in (Merge.BACKUP, Merge.BY_STEP):
                subjects = {*self._settings.by_subject(setting), *self._later.settings.by_subject(setting)}
                for subject in sorted(subjects):
                    self._merge_subject(setting, subject)

    def _merge_subject(self, setting: AnySetting, subject: str) -> None:
        settings, later_values = self._settings, self._later.settings.get_all(setting, subject)
        if settings.get_all(setting, subject) == later_values:
            return
        rule = RULES[setting]
        for which in sorted({*settings.get_all(setting, subject), *later_values}):
            backup, later = settings.get(setting, subject, which), later_values.get(which)
            user = subject if rule.of_user else which
            if backup is None and Ends.WITH_REMOVAL in rule.ends and settings.users.is_banned(user):
                continue  # The later board has readmitted this person, but the restore removes them again.
            merged = merge_values(rule.merge, backup, later)
            if merged != backup and self._scope.compares_value(setting, subject, which, (backup, later)):
                settings.set(setting, subject, which, merged)
                self._report.add_value(setting, subject, which, merged)

    def _links_create_guests(self, settings: BoardSettings) -> bool:
        return space_links_create_guests(settings, self._actor.revision)

    def _revoke_space_links(self) -> None:
        """Revoke every space's links, so that those who could only join as guests don't become members."""
        for space in sorted(self._settings.by_subject(JOIN_LINK)):
            for id_ in sorted(self._settings.get_all(JOIN_LINK, space)):
                self._settings.set(JOIN_LINK, space, id_, None)
                self._report.add_value(JOIN_LINK, space, id_, None)

    def _revoke_dependent_access(self) -> None:
        """Revoke the bots' roles, links and webhooks that depend on a permission which the merge has ended.

        Each board may allow one for its own reason: Ana's link because she was a moderator, and later because
        she is an administrator. The merge leaves her neither.
        """
        settings = self._settings
        for roster in sorted(
            {each for bot in settings.by_subject(BOT) for each in settings.roles.rosters[bot]}
        ):
            enforce_in_channel(self._board, self._actor, roster)
        for creator in sorted(filter(None, settings.spaces.links_by_creator.keys())):
            revoke_unauthorized_links(settings, creator)
        # A channel that is brought back has the backup's webhooks. Those of removed users and guests would
        # let their creators post again, so they stay only if the later board has them too.
        for user in sorted(
            {*settings.get_all(BANNED), *settings.guests.names} - self._scope.brought_back.people
        ):
            for channel, id_ in webhooks_lost_by(settings, user, ""):
                if self._scope.is_shared(channel) and self._later.settings.get(WEBHOOK, channel, id_) is None:
                    settings.set(WEBHOOK, channel, id_, None)

    # Channels

    def _fill_trash(self) -> None:
        """Put into the trash the displaced channels, and those that are in either board's trash.

        This step must run before the settings are merged, because it reads which channels are private or
        archived in the backup.
        """
        settings, later, scope = self._settings, self._later.settings, self._scope
        for channel in sorted(scope.displaced):
            for setting in WEBHOOK, JOIN_LINK:
                for id_ in sorted(settings.get_all(setting, channel)):
                    settings.set(setting, channel, id_, None)
            for user in sorted(scope.former_members(channel) & settings.get_all(ROLE, channel).keys()):
                settings.set(ROLE, channel, user, None)
                self._report.add(Kept.ROLES, user)
            space = settings.spaces.roster_of(channel)
            if space == channel or space not in scope.displaced:
                # Only administrators may take it out, because its former owners may have been removed from it.
                mark = settings.get(TRASHED, channel) or Trashed("", self._actor.time, True, False, False)
                self._trash(channel, mark._replace(by_administrator=True))
        for channel in sorted({*settings.by_subject(TRASHED), *later.by_subject(TRASHED)}):
            if scope.compares_channel(channel):
                marks = [
                    *settings.get_all(TRASHED, channel).values(),
                    *later.get_all(TRASHED, channel).values(),
                ]
                by_administrator = any(each.by_administrator for each in marks)
                self._trash(channel, marks[-1]._replace(by_administrator=by_administrator))

    def _trash(self, channel: str, mark: Trashed) -> None:
        """Put a channel into the trash.

        It will come out private, or archived, if it is so in either board.
        """
        settings = self._settings
        private, archived = zip(
            _kind_of(settings, channel), _kind_of(self._later.settings, channel), strict=True
        )
        # Somebody may have taken it out of the trash since the backup, and must learn that it is there again.
        if not (settings.get(TRASHED, channel) and self._later.settings.get(TRASHED, channel)):
            self._report.add(Kept.TRASHED, channel)
        settings.set(
            TRASHED, channel, "", mark._replace(was_private=any(private), was_archived=any(archived))
        )
        close_channel(settings, channel)

    def _delete_groups(self, groups: Iterable[str]) -> None:
        """Delete the groups that were deleted or have lost all members. The trash can't hold a group."""
        scope = self._scope
        for group in groups:
            members = self._settings.roles.roles_in(group)
            if not members or (group in scope.deleted and scope.brought_back.people.isdisjoint(members)):
                if self._board.has_channel(group):  # The removal of its last member may have deleted it.
                    delete_channel_at_once(self._board, group)
                self._report.add(Kept.DELETED_GROUPS)

    def _mark_ownerless(self, owned: AbstractSet[str], ownerless: AbstractSet[str]) -> None:
        """Mark and report the channels that the merge leaves without an owner, for example after a handover.

        Without the mark, every member could manage such a channel, like one that never had an owner.

        :param owned: the channels that have an owner in the backup.
        :param ownerless: the private channels that have none there.
        """
        board, settings = self._board, self._settings
        for channel in (head.name for head in board.heads() if board.has_channel(head.name)):
            is_claimed_later = self._scope.compares_channel(channel) and is_claimed(
                self._later.settings, channel
            )
            is_marked = (channel in owned or is_claimed_later) and not is_claimed(settings, channel)
            if is_marked:
                settings.set(OWNER_ERASED, channel, "", True)
            has_lost_owner = channel in owned and not has_owner(settings, channel)
            is_closed = channel in settings.channels.ownerless and channel not in ownerless
            is_listed = settings.spaces.roster_of(channel) == channel and channel not in settings.trash.hidden
            if is_listed and (is_marked or has_lost_owner or is_closed):
                self._report.add(Kept.OWNERLESS, channel)

    # Posts

    def _close_reports(self) -> None:
        """Close the reports that the later board has closed, because each has a copy of its post's text."""
        settings, later, back = self._settings, self._later.settings.reports, self._scope.brought_back
        for setting, reports in (REPORT, settings.reports.by_id), (KEPT_REPORT, settings.reports.kept.by_id):
            for id_ in sorted(reports.keys() - later.by_id.keys() - later.kept.by_id.keys()):
                report = reports[id_]
                stream, people = report.stored.stream, (report.stored.reporter, *report.accused.names)
                if (
                    self._scope.is_shared(stream)
                    and stream not in back.channels
                    and back.people.isdisjoint(people)
                ):
                    settings.set(setting, report.queue, report.key, None)
                    release_held_files(self._board, [report.post])
                    self._report.add(Kept.CLOSED_REPORTS)

    def _close_polls(self) -> None:
        """Close and lock the polls that the later board has closed or locked.

        If the later board was itself restored, the same post number may mean different polls in the two
        boards. The backup's poll is then closed needlessly, but no vote is lost.
        """
        settings, later = self._settings, self._later.settings
        for post in sorted(later.by_subject(POLL_CLOSED)):
            channel, _ = split_post_key(post)
            if settings.get(POLL, post) is None or not self._scope.compares_channel(channel):
                continue
            if not settings.get(POLL_CLOSED, post):
                settings.set(POLL_CLOSED, post, "", True)
                self._report.add(Kept.CLOSED_POLLS, self._public_name(channel))
            if later.get(POLL_LOCKED, post):
                settings.set(POLL_LOCKED, post, "", True)

    def _purge_expired_posts(self) -> None:
        scope = self._scope
        for name in sorted(filter(scope.is_shared, self._later.streams)):
            stream, purged = self._board.streams.by_name[name], self._settings.posts.purged_seq(name)
            last = min(stream.seq, self._later.settings.posts.purged_seq(name))
            if last > purged and name not in scope.deleted and name not in scope.brought_back.channels:
                purge_posts(self._board, stream, last)
                self._report.add(Kept.EXPIRED_POSTS, self._public_name(name), last - purged)

    def _change_post(self, later: ChangedPost) -> None:
        """Repeat an edit or a deletion, if the backup has the same post in an earlier version."""
        board, actor, name, seq = self._board, self._actor, later.stream, later.seq
        stream, back = board.streams.by_name.get(name), self._scope.brought_back
        if stream is None or name in back.channels or seq <= self._settings.posts.purged_seq(name):
            return
        post = self._posts.find(stream.number, seq)
        if post is None or post.chain != later.chain or post.deleted or post.message == later.message:
            return
        if (self._settings.anonymous.author_of(name, seq) or post.user) in back.people:
            return
        if later.message:
            edit = later.message, "", later.time, later.mentions, later.may_mention_all
            board.rows.append(EditRow(stream.number, seq, *edit))
        elif range_of(self._later.settings.posts.bulk_deleted(name), seq):
            delete_posts(board, actor, [(name, seq)])
        else:
            board.rows.append(EditRow(stream.number, seq, "", "", actor.time, None, False))
            clean_up_deleted_post(board, actor, name, seq)
        self._report.add(Kept.EDITED_POSTS if later.message else Kept.DELETED_POSTS, self._public_name(name))

    def _remove_leftovers(self) -> None:
        """Remove the deleted posts' reactions and votes, which a running board would do in many batches."""
        settings = self._settings
        for key in sorted(settings.get_all(LEFTOVERS)):
            for address in values_of_post(settings, *split_post_key(key)):
                settings.set(*address, None)
            settings.set(LEFTOVERS, "", key, None)

    def _public_name(self, stream: str) -> str:
        """Return a channel's name for the report, or an empty string for a private or group conversation."""
        return "" if self._board.has_inbox(stream) or self._settings.groups.is_group(stream) else stream


def _kind_of(settings: BoardSettings, channel: str) -> tuple[bool, bool]:
    """Return whether a channel is private and whether it is archived, apart from what the trash has changed."""
    if mark := settings.get(TRASHED, channel):
        return mark.was_private, mark.was_archived
    return settings.get(PRIVATE, channel) is not None, settings.get(ARCHIVED, channel) is not None
