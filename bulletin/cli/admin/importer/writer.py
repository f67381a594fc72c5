"""Writes a plan to the board. Every step can be repeated, so an interrupted import continues where it stopped."""

from base64 import b64encode
from collections.abc import Callable, Iterable, Sequence
from secrets import token_bytes, token_hex
from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import BATCH_BYTES_MAX, BATCH_REQUESTS_MAX, Timed, send_batch
from bulletin.cli.admin.importer.plan import Plan, PlannedChannel
from bulletin.cli.admin.importer.rosters import Roster, Rosters
from bulletin.cli.admin.importer.target import Target
from bulletin.cli.output import describe_refusal
from bulletin.core.board.content.attachments import piece_count
from bulletin.core.board.settings import BANNED, DISPLAY_NAME, FOR_EVERYBODY, JOINING, MEMBER, OWNER, ROLE
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.limits import PIECE_BYTES
from bulletin.core.operations.files import UNKNOWN_TYPE, Attachment, Upload
from bulletin.core.operations.imports import ImportChannel, ImportPost, ImportUser
from bulletin.core.operations.replies import Result
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.spaces import ROLES_PER_REQUEST_MAX
from bulletin.core.operations.table import OPERATOR, Write
from bulletin.core.server.auth.passwords import SALT_BYTES, SCRYPT, verifier_of
from bulletin.i18n import UserError
from bulletin.runtime.media_types import guess_media_type


class Writer:
    """Creates the users, and then each channel with its posts.

    :param progress: is told the number of posts that the board has, and the total.
    """

    def __init__(
        self,
        admin: Admin,
        plan: Plan,
        target: Target,
        rosters: Rosters,
        progress: Callable[[int, int], object],
    ) -> None:
        self._admin: Final = admin
        self._plan: Final = plan
        self._target: Final = target
        self._rosters: Final = rosters
        self._progress: Final = progress
        self._total: Final = sum(channel.posts for channel in plan.channels)
        self._done = sum(target.posts_done(channel) or 0 for channel in plan.channels)
        self.written = 0
        """The number of posts that this run has written."""

    async def write(self) -> None:
        await self._create_users()
        for channel in self._plan.channels:
            await self._write_channel(channel)

    async def _create_users(self) -> None:
        plan, target = self._plan, self._target
        await self.require(
            ImportUser(
                author.name,
                plan.mark(author),
                verifier_of(SCRYPT + token_bytes(SALT_BYTES), token_bytes(32)),
                author.is_guest,
                author.title if target.has_profiles else "",
            )
            for author in target.new_authors(plan)
        )
        named = {name for name, person in target.people.items() if person.display_name}
        # If an earlier run has created a channel, it had set all its display names. Don't set those again,
        # because somebody may have removed theirs since.
        unnamed = target.new_authors(plan) if target.is_repetition(plan) else target.unclaimed_authors(plan)
        # Display names come last, because one that looks like a later user's name would block that user.
        await self.require(
            (
                SetSetting(OPERATOR, DISPLAY_NAME, which=author.name, value=author.display_name)
                for author in unnamed
                if author.display_name and author.name not in named
            ),
            tolerated=Code.NAME_IN_USE,
        )
        # Inactive people are removed from the board. An earlier run has done that for the participants of the
        # channels that it began, and an administrator may have let them back in since.
        begun = (each.participants for each in plan.channels if target.posts_done(each) is not None)
        inactive = target.inactive_names(plan).difference(*begun)
        await self.require(SetSetting(OPERATOR, BANNED, which=name, value=True) for name in sorted(inactive))

    async def _write_channel(self, channel: PlannedChannel) -> None:
        name, done = channel.name, self._target.posts_done(channel)
        if name in self._rosters.by_channel:
            await self._create_channel(channel, self._rosters.by_channel[name])
        pins = channel.pins if self._target.is_upgraded else ()
        batch: list[Timed] = []
        length = 0
        for number, reply, post in self._plan.spool.posts(name, done or 0):
            files = tuple([await self._upload(post.author, *file) for file in post.files])
            reactions = tuple((emoji, tuple(users)) for emoji, users in post.reactions.items())
            request = ImportPost(
                post.author, name, channel.source, number, post.text, reply, files, reactions, number in pins
            )
            batch.append((request, post.time))
            length += len(post.text)
            # Files are attached at once, so that an interruption leaves no more than one post's uploads behind.
            if (
                files
                or len(batch) == BATCH_REQUESTS_MAX
                or length > BATCH_BYTES_MAX
                or number == channel.posts
            ):
                await self._send_posts(batch)
                batch, length = [], 0

    async def _create_channel(self, channel: PlannedChannel, roster: Roster) -> None:
        """Create a channel and give it its roles, unless an earlier run has.

        The command that creates the channel also carries as many roles as fit into one request. So no
        interruption can lose those, and no later run readmits one of these people who was removed meanwhile.
        """
        name, target = channel.name, self._target
        owner, first = (
            (roster.owner, roster.members[:ROLES_PER_REQUEST_MAX]) if target.is_upgraded else ("", [])
        )
        if target.posts_done(channel) is None:
            create = ImportChannel(
                OPERATOR, name, channel.source, channel.posts, channel.topic,
                channel.is_private, channel.is_archived, owner, tuple(first),
            )  # fmt: skip
            await self.require([create])
        if channel.is_for_everybody and target.settings.get(JOINING) and not channel.is_private:
            await self.require([SetSetting(OPERATOR, FOR_EVERYBODY, name, value=True)])
        # The board's first channel already has an owner. ``only_higher`` keeps the import from demoting them.
        await self.require(
            SetSetting(
                OPERATOR, ROLE, name, user, OWNER if user == roster.owner else MEMBER, only_higher=True
            )
            for user in roster.members[len(first) :]
        )

    async def _send_posts(self, batch: Sequence[Timed]) -> None:
        while batch:
            results = await send_batch(self._admin, batch)
            if isinstance(results[0], Refusal):
                raise self._refused(batch[0][0], results[0])
            # A post is refused if the one before it was lost with a leader. That one has arrived since.
            accepted = next(
                (index for index, result in enumerate(results) if isinstance(result, Refusal)), len(results)
            )
            batch = batch[accepted:]
            self.written += accepted
            self._progress(self._done + self.written, self._total)

    async def _upload(self, author: str, path: str, name: str, description: str) -> Attachment:
        id_, size = token_hex(16), self._plan.archive.sizes[path]
        with self._plan.archive.open(path) as file:
            for number in range(1, piece_count(size) + 1):
                await self.require(
                    [Upload(author, id_, size, number, b64encode(file.read(PIECE_BYTES)).decode())]
                )
        return Attachment(id_, name, guess_media_type(name) or UNKNOWN_TYPE, description=description)

    async def require(
        self, requests: Iterable[Write], *, tolerated: Code | None = None
    ) -> Sequence[Result | Refusal]:
        """Send requests that don't depend on each other, and return their results.

        :raises UserError: the board has refused one, other than with the code ``tolerated``.
        """
        now = self._admin.now().wall
        batch = [(request, now) for request in requests]
        results = await send_batch(self._admin, batch)
        for (request, _), result in zip(batch, results, strict=True):
            if isinstance(result, Refusal) and result.code is not tolerated:
                raise self._refused(request, result)
        return results

    def _refused(self, request: Write, refusal: Refusal) -> UserError:
        name = getattr(request, "which", "") or getattr(request, "channel", "") or request.user
        why = describe_refusal(refusal, self._admin.show.language)
        template = N_(
            "The import stopped at {name}: {why} Afterwards, run the same command again to continue."
        )
        return UserError(template, name=name, why=why)
