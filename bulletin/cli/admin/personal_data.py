"""``bulletin user NAME export`` and ``erase``: hands a person their posts, or removes all their data."""

from base64 import b64decode
from collections.abc import AsyncIterator
from pathlib import Path, PurePosixPath

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import find_people, send_request
from bulletin.cli.export.directory import INDEX, Conversation, ExportDirectory, portable_name
from bulletin.cli.export.exporter import json_line
from bulletin.cli.export.pages import ConversationPage, render_index
from bulletin.cli.progress import Progress
from bulletin.core.board.content.attachments import piece_count
from bulletin.core.board.model import File
from bulletin.core.errors import N_
from bulletin.core.wire.directory_requests import FindPeople
from bulletin.core.wire.erasure_requests import AuditExport, EraseUser, ListUserPosts, UserPosts
from bulletin.core.wire.file_requests import Download
from bulletin.core.wire.operations import ReadLevel
from bulletin.core.wire.people_replies import PostsDeleted
from bulletin.core.wire.publications import Published
from bulletin.core.wire.replies import FileRead
from bulletin.i18n import UserError


async def _fetch_page(admin: Admin, name: str, cursor: int = 0) -> UserPosts:
    page = await send_request(admin, ListUserPosts(ReadLevel.LINEARIZABLE, name, cursor))
    assert isinstance(page, UserPosts)
    return page


async def _batches(admin: Admin, name: str, progress: Progress) -> AsyncIterator[tuple[Published, ...]]:
    """Yield all posts of a user and their bots. Those of one stream are consecutive, and oldest first."""
    page, count = UserPosts((), more=True), 0
    while page.more:
        page = await _fetch_page(admin, name, page.cursor)
        if page.posts:
            yield page.posts
        count += len(page.posts)
        progress.update(admin.show.language.count("{number} post", "{number} posts", count))


async def erase_user(admin: Admin, name: str, *, yes: bool) -> None:
    async def step(*posts: Published) -> PostsDeleted:
        reply = await send_request(admin, EraseUser("", name, tuple((one.stream, one.seq) for one in posts)))
        assert isinstance(reply, PostsDeleted)
        return reply

    await _fetch_page(admin, name)  # An unknown name is refused before the question.
    first = await find_people(admin, FindPeople(ReadLevel.LINEARIZABLE, manage=True))  # administrators lead
    if [person.name for person in first.people if person.is_administrator] == [name]:
        warning = N_("{name} is the last administrator. Appoint another with: {command}")
        admin.show.notice(warning, name=name, command=admin.command("users", "NAME", "admin"))
    if not yes:
        question = N_(
            "This permanently deletes the account {name} with all its posts, sent messages, attachments, "
            "reactions, votes, bots and settings. Erase it? [y/N]"
        )
        await admin.confirm(question, name=name)
    count, is_complete = 0, False
    try:
        while (await step()).more:
            pass
        with Progress(admin.show.console) as progress:
            async for posts in _batches(admin, name, progress):
                count += (await step(*posts)).count
        is_complete = True
    finally:
        if not is_complete:
            admin.show.notice(N_("The erasure is not complete. Run the same command again to finish it."))
    message = N_("Erased {name}. Deleted posts: {number}. Earlier backups still contain them.")
    admin.show.say(message, name=name, number=count)
    admin.show.record(user=name, erased=True, deleted=count)


async def export_user(admin: Admin, name: str, to: Path) -> None:
    try:
        directory = ExportDirectory(to, str(admin.options["data"].resolve()), name)
        await send_request(admin, AuditExport("", name))
        directory.clear()
        written = []
        with Progress(admin.show.console) as progress:
            posts = (post async for batch in _batches(admin, name, progress) for post in batch)
            first = await anext(posts, None)
            while first is not None:
                conversation = Conversation(first.stream, private=first.channel is None)
                first = await _write_conversation(admin, directory, conversation, first, posts)
                directory.add(conversation)
                written.append(conversation)
        directory.save_manifest()
        with directory.replace(PurePosixPath(INDEX)) as index:
            title = admin.show.translate(N_("Posts by {name}"), name=name)
            index.write(render_index(admin.show, title, written, admin.now().wall).encode())
    except OSError as error:
        file = str(error.filename or to)
        raise UserError(N_("Cannot write {file}: {why}"), file=file, why=error.strerror) from None
    totals = {"posts": sum(each.posts for each in written), "files": sum(each.files for each in written)}
    message = N_("Exported posts: {posts}. Attachments: {files}. Open {file} in a browser.")
    admin.show.say(message, **totals, file=str(to / INDEX))
    admin.show.record(user=name, **totals, html=str(to / INDEX))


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
                await _download(admin, file, directory, paths[-1])
            html.write(page.post(post, paths).encode())
            jsonl.write(json_line(post, paths))
            conversation.posts += 1
            conversation.files += len(paths)
            conversation.last = post.written
            post = await anext(following, None)
        html.write(page.end(admin.now().wall).encode())
    return post


async def _download(admin: Admin, file: File, directory: ExportDirectory, path: PurePosixPath) -> None:
    with directory.replace(path) as target:
        done = 0
        while done < piece_count(file.size):
            reply = await send_request(admin, Download(ReadLevel.LINEARIZABLE, "", file.id, done))
            assert isinstance(reply, FileRead)
            target.writelines(map(b64decode, reply.pieces))
            done += len(reply.pieces)
