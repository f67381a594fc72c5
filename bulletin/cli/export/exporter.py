"""Finds the conversations that a user may read, and writes them one page of history at a time."""

import json
import shutil
from collections.abc import AsyncIterator, Iterable, Iterator, Sequence
from functools import partial
from itertools import count, takewhile
from math import inf
from pathlib import Path, PurePosixPath
from typing import Final

from bulletin.cli.arguments import REPEATED_TEXT
from bulletin.cli.command_runner import CommandRunner
from bulletin.cli.export.directory import INDEX, Conversation, ExportDirectory, portable_name
from bulletin.cli.export.pages import ConversationPage, describe_totals, render_index
from bulletin.cli.output import CommandContext
from bulletin.cli.parser import Argument, command
from bulletin.cli.progress import Progress
from bulletin.cli.spaces.selection import resolve_space
from bulletin.client.connection import Refused
from bulletin.client.space_names import title_with_space, unavailable_names
from bulletin.client.suggestions import KnownNames
from bulletin.core.board.model import File
from bulletin.core.board.settings import TOPIC
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.formatting.names import delimited
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.bots import ListUpdates, split_cursor
from bulletin.core.operations.directory import FOUND_MAX, FindPeople
from bulletin.core.operations.people_replies import Person
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.publications import Published, read_flat, to_flat_fields
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import DIRECTORY, Option
from bulletin.system import SYSTEM
from bulletin.system.paths import exists

_GONE_CODES: Final = (Code.NO_SUCH_CHANNEL, Code.FORBIDDEN)
"""The refusals for a channel that was deleted or made private after it was listed."""


@command(
    "export",
    N_(
        "Saves everything that you may read, or only these channels, as HTML pages and JSON Lines, with the "
        "attachments. For a private conversation, replace CHANNEL with the other user's name. Exporting to "
        "the same directory again updates it."
    ),
    Argument(N_("CHANNEL"), "names", optional=True, many=True),
    options=(
        Option("to", DIRECTORY, N_("the directory to write to"), "bulletin-export"),
        Option("space", REPEATED_TEXT, N_("export all channels of this space; may be repeated")),
    ),
)
async def export(host: CommandRunner, names: Sequence[str], to: Path, space: Sequence[str] | None) -> None:
    """Export the named channels, spaces and private conversations, or all that the user may read."""
    for typed in space or ():
        names = [*names, *(await resolve_space(host, typed)).channels]
    progress = Progress(host.show.console)
    try:
        conversations = await (_find_named(host, names) if names else _find_all(host))
        wants_private = any(each.private for each in conversations) if names else bool(host.board.user)
        if wants_private and not await host.board.has_password():
            host.show.notice(
                N_("You have no password, so your private messages to users who have one cannot be exported.")
            )
        directory = await _open_directory(host, to)
        erased = await _find_erased(host, directory, conversations)
        if erased and names and ERASED_NAME not in names and ERASED_NAME in await host.board.partners():
            conversations.append(Conversation(ERASED_NAME, True))
        await Exporter(host, directory, progress).write_all(conversations, erased)
    except OSError as error:
        file = str(error.filename or to)
        raise UserError(N_("Cannot write {file}: {why}"), file=file, why=error.strerror) from None
    finally:
        host.show.console.clear_status()
    host.show.say(N_("Done. Open {file} in a browser."), file=str(to / INDEX))
    if names and host.link.caller.token:
        await _say_partial_spaces(host, conversations)


async def _open_directory(host: CommandContext, root: Path) -> ExportDirectory:
    board = host.board
    # A cursor has the board's id, and every reader gets one, also over HTTP.
    board_id, _ = split_cursor((await board.ask(ListUpdates(ReadLevel.LINEARIZABLE))).cursor)
    directory = ExportDirectory(root, ",".join(sorted(board.link.settings.addresses)), board.user, board_id)
    if directory.moved_to:
        message = N_(
            "The earlier export was moved to {directory}, because an older version wrote it. It may have "
            "posts that the board no longer has. Delete it if you don't need them."
        )
        host.show.notice(message, directory=str(directory.moved_to))
    return directory


async def _say_partial_spaces(host: CommandContext, conversations: Sequence[Conversation]) -> None:
    """Warn of an export that has a space's name, which is also its first channel's, but not all channels."""
    exported = {host.board.spelled(each.name) for each in conversations if not each.private}
    message = N_(
        "This saved only {number} of the {total} channels of {space}. To save all, add: --space {name}"
    )
    for each in await host.board.spaces(exported):
        number, total = len(exported.intersection(each.channels)), len(each.channels)
        if number < total:
            label = each.title or each.name
            host.show.notice(message, number=number, total=total, space=label, name=SYSTEM.quote(each.name))


async def _find_all(host: CommandContext) -> list[Conversation]:
    board = host.board
    found = [
        Conversation(name, False)
        for name, seq in (await board.channels(mine=True)).items()
        if seq is not None
    ]
    if not board.user:
        host.show.notice(N_("You are not logged in, so only the public channels are exported."))
        return found
    await board.inbox(
        limit=1
    )  # without the user's token, fail instead of exporting half of each conversation
    return found + [Conversation(user, True) for user in await board.partners()]


async def _find_named(host: CommandContext, names: Sequence[str]) -> list[Conversation]:
    """Return the conversations with these channel or user names.

    :raises Refused: one of them does not exist, or the user may not read it.
    """
    board = host.board
    channels = await board.channels(mine=True)
    known = KnownNames(dict.fromkeys(channels))
    for typed in names:
        if board.user and typed not in channels:
            known.update({person.name: None for person in await board.people_called(typed)})
    # A deleted space's name is kept as it was typed, so that it is refused instead of corrected.
    gone = await unavailable_names(board, set(names) - known.keys())
    found = []
    for name in dict.fromkeys(typed if typed in gone else known.resolve(typed) or typed for typed in names):
        private = (name in known or name == ERASED_NAME) and name not in channels
        await (board.inbox(limit=1) if private else board.history(name, limit=1))
        found.append(Conversation(name, private))
    return found


async def _find_erased(
    host: CommandContext, directory: ExportDirectory, current: Sequence[Conversation]
) -> list[Conversation]:
    """Return an earlier export's private conversations with people who have been erased since."""

    async def has_inbox(user: str) -> bool:
        try:
            await host.board.inbox(user, limit=1)
        except Refused as refused:
            if refused.refusal.code not in (Code.NO_SUCH_USER, Code.NOT_AUTHORIZED):
                raise
            return refused.refusal.code is Code.NOT_AUTHORIZED
        return True

    kept = {ERASED_NAME, *(each.name for each in current)}
    earlier = [each for each in directory.conversations if each.private and each.name not in kept]
    if not earlier or not await has_inbox(ERASED_NAME):
        return []  # Nobody is erased, or the board is too old to return the user's own half.
    listed = {*await host.board.people_named(*(each.name for each in earlier)), *await host.board.partners()}
    # A restored board may never have known the name. The export is then the only copy.
    return [each for each in earlier if each.name not in listed and await has_inbox(each.name)]


class Exporter:
    """Writes conversations into an export directory."""

    def __init__(self, host: CommandContext, directory: ExportDirectory, progress: Progress) -> None:
        self._host = host
        self._directory = directory
        self._progress = progress
        self._position = ""
        self._display_names: dict[str, str] = {}
        self._looked_up: set[str] = set()
        self._knows_everybody = False

    async def write_all(self, conversations: Sequence[Conversation], erased: Sequence[Conversation]) -> None:
        """Write the conversations, and an index of those that are complete, even after a failure.

        :param erased: conversations to remove afterwards, when the user's own messages are saved again.
        """
        show, directory = self._host.show, self._directory
        about = await self._host.board.about()
        await self._load_nearby_names()
        groups = await self._host.board.groups()
        try:
            for number, conversation in enumerate(conversations, 1):
                conversation.members = groups.get(conversation.name, [])
                self._position = f"[{number}/{len(conversations)}] {escape_controls(conversation.label)}"
                try:
                    await self._write(conversation)
                except Refused as refused:
                    if refused.refusal.code not in _GONE_CODES:
                        raise
                    show.notice(
                        N_("Skipped {channel}: you can no longer read it."), channel=conversation.label
                    )
                else:
                    directory.add(conversation)
                    self._report(conversation)
            for conversation in erased:
                directory.remove(conversation)
        finally:
            directory.save_manifest()
            title = about.name or show.translate(N_("All conversations"))
            with directory.replace(PurePosixPath(INDEX)) as index:
                index.write(
                    render_index(show, title, directory.conversations, self._host.now().wall).encode()
                )

    async def _load_names(self, users: Iterable[str]) -> None:
        """Fetch the display names of those users who have not been looked up yet."""
        if not self._knows_everybody and (missing := set(users) - self._looked_up):
            self._learn((await self._host.board.people_named(*sorted(missing))).values())
            self._looked_up |= missing

    async def _load_nearby_names(self) -> None:
        """Fetch the display names of the people near the user."""
        board = self._host.board
        query = FindPeople(ReadLevel.LINEARIZABLE, board.user, near=True, limit=FOUND_MAX)
        near = await board.ask(query)
        self._learn(near.people)
        self._knows_everybody = not near.more

    def _learn(self, people: Iterable[Person]) -> None:
        for person in people:
            self._looked_up.add(person.name)
            if person.display_name:
                self._display_names[person.name] = person.display_name

    def _status(self, conversation: Conversation) -> str:
        return f"{self._position}: {describe_totals(self._host.show.language, conversation)}"

    def _report(self, conversation: Conversation) -> None:
        self._host.show.result(
            [self._status(conversation)],
            **{"user" if conversation.private else "channel": conversation.name},
            **{"members": conversation.members} if conversation.members else {},
            posts=conversation.posts,
            files=conversation.files,
            html=str(self._directory.root / conversation.path(".html")),
            jsonl=str(self._directory.root / conversation.path(".jsonl")),
        )

    async def _write(self, conversation: Conversation) -> None:
        pinned: Sequence[int] = ()
        await self._load_names([conversation.name] if conversation.private else conversation.members)
        if conversation.private:
            conversation.title = self._display_names.get(conversation.name, "")
        else:
            settings = await self._host.board.settings(conversation.name)
            conversation.title, conversation.topic = (
                title_with_space(conversation.name, settings),
                settings[TOPIC],
            )
            pinned = settings.get("fixados", ())
        if self._display_names.keys() & conversation.members:
            conversation.title = ", ".join(
                delimited(self._display_names.get(user, user)) for user in conversation.members
            )
        page = ConversationPage(self._host.show, conversation, self._display_names, pinned)
        with (
            self._directory.replace(conversation.path(".html")) as html,
            self._directory.replace(conversation.path(".jsonl")) as jsonl,
        ):
            html.write(page.begin().encode())
            read = self._private_messages if conversation.private else self._posts
            async for post in read(conversation):
                paths = await self._save_attachments(conversation, post)
                html.write(b"" if post.bulk_deleted else page.post(post, paths).encode())
                jsonl.write(json_line(post, paths))
                conversation.posts += not post.bulk_deleted
                conversation.files += len(paths) - paths.count(None)
                conversation.last = post.written
            html.write(page.end(self._host.now().wall).encode())

    async def _posts(self, conversation: Conversation) -> AsyncIterator[Published]:
        """Yield all posts, oldest first, including channel posts that expired after an earlier export."""
        board = self._host.board
        board.link.reader.skips_bulk_deleted = False  # an earlier export may have their attachments
        read = partial(board.inbox if conversation.private else board.history, conversation.name)
        page = await read(since=0, limit=PAGE_POSTS_MAX)
        for post in self._exported_posts(conversation, page.gone):
            await self._load_names(_people_in(post))
            yield post
        while True:
            self._progress.update(self._status(conversation))
            await self._load_names(user for post in page.posts for user in _people_in(post))
            for post in page.posts:
                yield post
            if not (page.more and page.posts):
                return
            page = await read(since=conversation.cursor(page.posts[-1]), limit=PAGE_POSTS_MAX)

    async def _private_messages(self, conversation: Conversation) -> AsyncIterator[Published]:
        """Like `_posts`, but add the private messages that have expired since an earlier export.

        The board doesn't say which messages have expired. So they are the exported ones that it now omits.
        """
        current = [post async for post in self._posts(conversation)]
        clocks = {post.clock for post in current}
        expired = [post for post in self._exported_posts(conversation, inf) if post.clock not in clocks]
        await self._load_names(user for post in expired for user in _people_in(post))
        for post in sorted(expired + current, key=conversation.cursor):
            yield post

    def _exported_posts(self, conversation: Conversation, last_seq: float) -> Iterator[Published]:
        """Yield the posts of an earlier export, up to the one numbered ``last_seq``."""
        path = self._directory.root / conversation.path(".jsonl")
        if not last_seq or not exists(path):
            return
        with path.open("rb") as lines:
            posts = (read_flat(json.loads(line)) for line in lines if line.strip())
            try:
                yield from takewhile(lambda post: post.seq <= last_seq, posts)
            except ValueError, Refusal:
                message = N_("{file} is damaged. Move it away, or choose another directory.")
                raise UserError(message, file=str(path)) from None

    async def _save_attachments(
        self, conversation: Conversation, post: Published
    ) -> list[PurePosixPath | None]:
        """Save a post's attachments, and return their paths. Those of a deleted post are removed instead."""
        folders = (conversation.attachment_folder(post, number) for number in count(1))
        if post.deleted:
            for folder in takewhile(Path.exists, (self._directory.root / each for each in folders)):
                shutil.rmtree(folder)
            return []
        return [
            await self._save(conversation, file, folder / portable_name(file.name))
            for file, folder in zip(post.files, folders, strict=False)
        ]

    async def _save(
        self, conversation: Conversation, file: File, path: PurePosixPath
    ) -> PurePosixPath | None:
        """Download an attachment unless it is already saved. Return its path, or None if it was deleted."""
        saved = self._directory.root / path
        if exists(saved) and saved.stat().st_size == file.size:
            return path
        try:
            with self._directory.replace(path) as target:
                async for piece in self._host.board.read_file(file.id):
                    target.write(piece)
                    fraction = target.tell() / max(file.size, 1)
                    self._progress.update(f"{self._status(conversation)}, {fraction:.0%} {file.name}")
        except Refused as refused:
            if refused.refusal.code is not Code.NO_SUCH_FILE:  # its post was deleted or has expired meanwhile
                raise
            return None
        return path


def _people_in(post: Published) -> Iterator[str]:
    """Yield the users whose display names a post's page needs."""
    yield post.user
    yield from post.mentions or ()
    for _, users in post.reactions:
        yield from users
    for voter, _ in post.poll.votes if post.poll else ():
        yield voter


def json_line(post: Published, paths: Sequence[PurePosixPath | None]) -> bytes:
    """Return a post as ``--json`` prints it, with the ``path`` of each attachment in the export directory."""
    fields = to_flat_fields(post)
    for attachment, path in zip(fields.get("arquivos", ()), paths, strict=False):
        attachment["path"] = path and str(path)
    return json.dumps(fields, allow_nan=False).encode() + b"\n"
