"""``bulletin user NAME export`` and ``erase``: hands a person their data, or removes it."""

import json
from base64 import b64decode
from collections.abc import AsyncIterator, Awaitable, Callable, Container, Iterator, Sequence
from pathlib import Path, PurePosixPath
from typing import Any

import attrs

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_connection import EvidenceError
from bulletin.cli.export.directory import (
    INDEX,
    PERSONAL_DATA,
    PHOTO,
    Conversation,
    ExportDirectory,
    portable_name,
)
from bulletin.cli.export.exporter import json_line
from bulletin.cli.export.pages import ConversationPage, render_index
from bulletin.cli.progress import Progress, with_progress
from bulletin.core.board.content.attachments import piece_count
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import N_
from bulletin.core.limits import PHOTO_BYTES_MAX
from bulletin.core.operations.english import english_export_entry
from bulletin.core.operations.erasure import (
    AUTHORS_PER_SCAN_MAX,
    AuditExport,
    EraseUser,
    ListUserData,
    ListUserPosts,
    UserPosts,
)
from bulletin.core.operations.files import Download
from bulletin.core.operations.people_replies import PostsDeleted
from bulletin.core.operations.table import OPERATOR, ReadLevel
from bulletin.core.wire.publications import Published
from bulletin.i18n import UserError


async def _batches(
    admin: Admin, query: ListUserPosts, progress: Progress
) -> AsyncIterator[tuple[Published, ...]]:
    """Yield all posts that a scan finds. Those of one stream are consecutive, and oldest first."""
    page, count = UserPosts((), more=True), 0
    while page.more:
        page = await admin.board.ask(attrs.evolve(query, cursor=page.cursor))
        if page.posts:
            yield page.posts
        count += len(page.posts)
        progress.update(admin.show.language.count("{number} post", "{number} posts", count))


def _scans_of(names: Sequence[str]) -> Iterator[ListUserPosts]:
    for start in range(0, len(names), AUTHORS_PER_SCAN_MAX):
        first, *others = names[start : start + AUTHORS_PER_SCAN_MAX]
        yield ListUserPosts(ReadLevel.LINEARIZABLE, first, others=tuple(others))


async def fetch_last_post_times(admin: Admin, names: Sequence[str]) -> dict[str, float]:
    """Return the time of each user's last post or private message. Those without any are left out."""
    times: dict[str, float] = {}
    with Progress(admin.show.console) as progress:
        for query in _scans_of(names):
            async for posts in _batches(admin, query, progress):
                for post in posts:
                    times[post.user] = max(post.written, times.get(post.user, post.written))
    return times


async def erase_accounts(
    admin: Admin,
    names: Sequence[str],
    after_lockout: Callable[[], Awaitable[None]],
    locked_out: Container[str] = (),
) -> tuple[int, list[str]]:
    """Erase users with their bots. Return the number of deleted posts, and the users who were skipped.

    A user is skipped if a report keeps their posts as evidence. The password is erased last, so an erased
    account that still has one shows that the erasure was interrupted.

    :param after_lockout: called whenever a user has lost their access, which is the first step.
    :param locked_out: those whose erasure has begun earlier.
    """

    async def step(name: str, *posts: Published) -> PostsDeleted:
        return await admin.board.ask(EraseUser(OPERATOR, name, tuple((one.stream, one.seq) for one in posts)))

    count, is_complete, skipped = 0, False, []
    try:
        for name in with_progress(
            admin.show, N_("Removing"), [each for each in names if each not in locked_out]
        ):
            try:
                await step(name)
            except EvidenceError:
                skipped.append(name)
            else:
                await after_lockout()
        names = [name for name in names if name not in skipped]
        for scan in _scans_of(names):
            with Progress(admin.show.console) as progress:
                async for posts in _batches(admin, scan, progress):
                    count += (await step(scan.author, *posts)).count
        for name in with_progress(admin.show, N_("Erasing the account's data…"), names):
            while (await step(name)).more:
                pass
        is_complete = True
    finally:
        if not is_complete:
            admin.show.notice(N_("The erasure is not complete. Run the same command again to finish it."))
    return count, skipped


async def export_user(admin: Admin, name: str, to: Path) -> None:
    try:
        directory = ExportDirectory(to, str(admin.options["data"].resolve()), name)
        await admin.board.ask(AuditExport(OPERATOR, name))
        directory.clear()
        await _write_personal_data(admin, directory, name)
        written = []
        with Progress(admin.show.console) as progress:
            posts = _exported_posts(admin, name, progress)
            first = await anext(posts, None)
            while first is not None:
                conversation = Conversation(first.stream, private=first.channel is None)
                first = await _write_conversation(admin, directory, conversation, first, posts)
                directory.add(conversation)
                written.append(conversation)
        directory.save_manifest()
        with directory.replace(PurePosixPath(INDEX)) as index:
            title = admin.show.translate(N_("Posts by {name}"), name=name)
            index.write(
                render_index(admin.show, title, written, admin.now().wall, has_personal_data=True).encode()
            )
    except OSError as error:
        file = str(error.filename or to)
        raise UserError(N_("Cannot write {file}: {why}"), file=file, why=error.strerror) from None
    totals = {"posts": sum(each.posts for each in written), "files": sum(each.files for each in written)}
    message = N_("Exported posts: {posts}. Attachments: {files}. Open {file} in a browser.")
    admin.show.say(message, **totals, file=str(to / INDEX))
    admin.show.record(user=name, **totals, html=str(to / INDEX))


async def _exported_posts(admin: Admin, name: str, progress: Progress) -> AsyncIterator[Published]:
    """Yield the posts by conversation. Messages to erased users are in several streams, so they come last."""
    to_erased = []
    async for batch in _batches(
        admin, ListUserPosts(ReadLevel.LINEARIZABLE, name, masks_erased=True), progress
    ):
        for post in batch:
            if post.stream == ERASED_NAME:
                to_erased.append(post)
            else:
                yield post
    for post in sorted(to_erased, key=lambda post: post.clock):
        yield post


async def _write_personal_data(admin: Admin, directory: ExportDirectory, name: str) -> None:
    """Write the user's values of all settings, and their profile photo."""
    by_setting: dict[str, list[dict[str, Any]]] = {}
    query = ListUserData(ReadLevel.LINEARIZABLE, name)
    while True:
        page = await admin.board.ask(query)
        if not page.entries:
            break
        for entry in map(english_export_entry, page.entries):
            by_setting.setdefault(entry.pop("setting"), []).append(entry)
        query = ListUserData(ReadLevel.LINEARIZABLE, name, page.cursor)
    with directory.replace(PurePosixPath(PERSONAL_DATA)) as file:
        file.write(
            json.dumps(dict(sorted(by_setting.items())), indent=1, ensure_ascii=False).encode() + b"\n"
        )
    for profile in by_setting.get("profile", ()):
        if profile["photo"]:
            await _download(admin, profile["photo"], PHOTO_BYTES_MAX, directory, PurePosixPath(PHOTO))


async def _write_conversation(
    admin: Admin,
    directory: ExportDirectory,
    conversation: Conversation,
    post: Published | None,
    following: AsyncIterator[Published],
) -> Published | None:
    """Write a post and the following ones of its conversation. Return the first post of the next one."""
    page = ConversationPage(admin.show, conversation, {}, ())
    with (
        directory.replace(conversation.path(".html")) as html,
        directory.replace(conversation.path(".jsonl")) as jsonl,
    ):
        html.write(page.begin().encode())
        while post is not None and post.stream == conversation.name:
            paths = []
            for number, file in enumerate(post.files, 1):
                paths.append(conversation.attachment_folder(post, number) / portable_name(file.name))
                await _download(admin, file.id, file.size, directory, paths[-1])
            html.write(page.post(post, paths).encode())
            jsonl.write(json_line(post, paths))
            conversation.posts += 1
            conversation.files += len(paths)
            conversation.last = post.written
            post = await anext(following, None)
        html.write(page.end(admin.now().wall).encode())
    return post


async def _download(
    admin: Admin, id_: str, size: int, directory: ExportDirectory, path: PurePosixPath
) -> None:
    with directory.replace(path) as target:
        done = 0
        while done < piece_count(size):
            reply = await admin.board.ask(Download(ReadLevel.LINEARIZABLE, OPERATOR, id_, done))
            target.writelines(map(b64decode, reply.pieces))
            done += len(reply.pieces)
