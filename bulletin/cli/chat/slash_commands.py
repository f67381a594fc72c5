"""The slash commands that exist only in chat sessions.

`line_parser.COMMANDS` also holds those that the chat shares with the command line. A command reports
invalid input by raising `UserError`.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

from bulletin.cli import blocking, finding, moderation, profile, quiet, reading, reports, take_back
from bulletin.cli.anonymity import refuse_in_own_anonymous_thread
from bulletin.cli.arguments import CHANNEL, EMOJI, NAME_WORDS, NUMBER, USER, WHEN
from bulletin.cli.channels import SUBCOMMANDS
from bulletin.cli.chat import later_commands
from bulletin.cli.chat.line_parser import (
    COMMANDS,
    CONFIRMATION,
    COUNT,
    FIRST_COMMANDS,
    OPTIONAL_CHANNEL,
    OPTIONAL_TEXT,
    OPTIONAL_USER,
    OPTIONAL_USERS,
    PATH,
    POST,
    TEXT,
    USERS,
    ParsedCommand,
    all_names,
    command,
    commands_by_name,
    find_command,
    parse_line,
    quote_name,
    slash_name,
    split_words,
    usage,
)
from bulletin.cli.chat.renderer import one_line
from bulletin.cli.chat.retrying_client import LOOKUP_WAIT_SECONDS
from bulletin.cli.chat.session import Session
from bulletin.cli.consequences import ASKING_SUBCOMMANDS, Question
from bulletin.cli.moderation import describe_channel
from bulletin.cli.outage_notice import OutageKind
from bulletin.cli.parser import Argument
from bulletin.cli.unread import mark_read, mark_unread
from bulletin.cli.unsent_posts import warn_before_closing
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.outgoing_files import PostOptions
from bulletin.client.suggestions import KnownNames
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import GUEST, REMOVED, RULES, TOPIC, TOPIC_BYTES_MAX
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.class_lists.table import SEPARATOR
from bulletin.core.client.naming import normalize_name
from bulletin.core.client.streams import Stream
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.formatting.captions import split_attachment_lines
from bulletin.core.formatting.names import delimited, quoted
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.operations.basics import Publish, Send
from bulletin.core.operations.texts import to_single_line
from bulletin.i18n import UserError
from bulletin.system import SYSTEM

DEFAULT_PAGE_POSTS: Final = 20
"""The number of posts shown if the command gives no count."""

LISTED_NAMES_MAX: Final = 500
"""The maximum number of names shown in a list."""


LAST_POST_SEQ: Final = 0
"""The post number that refers to the user's last message, in whichever stream it is."""

_NUMBERED_TEXT: Final = re.compile(
    r"(?:(\S+)\s+)??(?:#|n[º°.]{1,2})?\s*([0-9]{1,9})[.:;,)–—-]*(?:\s+(.*))?", re.DOTALL | re.IGNORECASE
)
"""Matches a text that starts with something like a post number (``1 text``), optionally after a name."""


# Channels


@command(
    "entrar",
    "join",
    N_("join a channel, to read and post in it"),
    CHANNEL,
    aliases=("canal",),
    enters_channel=True,
)
async def join(session: Session, channel: str) -> None:
    channel = await _resolve_channel(session, channel)
    if not (
        channel in session.board.names.channels
        or session.outbox.is_creating(channel)
        or channel in session.subscriptions.followed
    ):
        raise _no_such_channel_error(session, channel)
    await enter(session, channel)


async def enter(session: Session, channel: str) -> None:
    """Follow a channel, and make it the current one."""
    is_new = channel not in session.subscriptions.followed and not session.outbox.is_creating(channel)
    if is_new:
        await session.subscriptions.follow(channel)
    session.subscriptions.positions.resume(channel)
    session.board.start(session.subscriptions.positions.save())
    session.outbox.set_channel(channel)
    session.outbox.announce_channel()
    if is_new:
        with suppress(Refused, NoAnswer):  # the topic is not worth an error
            topic = (await session.board.settings(channel)).get(TOPIC)
            if topic:
                session.show.notice(N_("Topic of {channel}: {topic}"), channel=channel, topic=topic)


@command("criar", "create", N_("create a channel and join it"), CHANNEL, enters_channel=True)
async def create(session: Session, channel: str) -> None:
    channel = normalize_name(
        channel.removeprefix("#")
    )  # the web page shows channels with a "#", so users type it
    session.outbox.create(channel)
    session.outbox.set_channel(channel)


@command("sair", "leave", N_("leave this channel, or another one"), OPTIONAL_CHANNEL, aliases=("part",))
async def leave(session: Session, channel: str | None) -> None:
    channel = channel or session.outbox.channel
    if channel is None:
        raise _not_in_channel_error()
    channel = _channel_of_space(session, channel) or session.board.names.channels.resolve(channel) or channel
    if channel in session.subscriptions.followed:
        session.subscriptions.unfollow(channel)
    elif channel != session.outbox.channel:
        raise UserError(N_("You are not in {channel}."), channel=channel)
    session.show.notice(N_("You have left {channel}."), channel=channel)
    if session.outbox.channel == channel:
        session.outbox.set_channel(next(reversed(session.subscriptions.channels), None))
        session.outbox.announce_channel()


@command("canais", "channels", N_("list the channels and their unread counts"), aliases=("list",))
async def channels(session: Session) -> None:
    await session.board.refresh_channels()
    readable = KnownNames(dict.fromkeys(session.show.spaces.readable))
    notes = {
        name: str(number) for name, number in (await session.subscriptions.positions.unread_counts()).items()
    }
    private = session.show.translate(N_("private"))
    for name in (await session.people.load_settings()).get("privados") or ():
        kind = session.show.group_label(name) or private
        notes[name] = f"{kind}, {notes[name]}" if name in notes else kind
    for name, title in session.show.spaces.titles.items():
        # A channel in a space is listed as SPACE/TITLE, which shows its title already.
        if name not in session.show.spaces.channels:
            notes[name] = f"{quoted(title)}, {notes[name]}" if name in notes else quoted(title)
    _print_names(session, readable, notes)
    if not readable and session.show.settings.get(GUEST):
        session.show.notice(N_("You are in no channel yet. Ask a channel's owner to add you."))
    elif not readable:
        template = N_("There are no channels yet. To create one, type {create}")
        session.show.notice(template, create=session.show.usage("create"))


@command("topico", "topic", N_("show the topic of this channel, or change it"), OPTIONAL_TEXT)
async def topic(session: Session, text: str | None) -> None:
    if not text:
        await _print_settings(session)
        return
    text = to_single_line(text.strip())
    if not RULES[TOPIC].values.accepts(text):
        raise UserError(N_("A topic is one line of at most {most} bytes."), most=TOPIC_BYTES_MAX)
    await session.board.set(TOPIC, None if text == "-" else text, channel=session.outbox.require_channel())
    await _print_settings(session)


@command(
    "avisos",
    "notify",
    N_("choose when this channel notifies you: all, mentions or none"),
    profile.LEVEL,
    OPTIONAL_USER,
)
async def notify(session: Session, level: str | None, user: str | None) -> None:
    if user:
        await profile.notify_of_messages(session, await session.board.resolve_user(user), level)
    else:
        await profile.notify(session, session.outbox.require_channel(), level)
    await session.people.load_settings()


@command("bloquear", "block", N_("block a person, or list those whom you have blocked"), OPTIONAL_USER)
async def block(session: Session, user: str | None, *, remove: bool = False) -> None:
    await blocking.block(session, await session.board.resolve_user(user) if user else None, remove=remove)
    await session.people.load_settings()


@command("desbloquear", "unblock", N_("unblock a person"), USER)
async def unblock(session: Session, user: str) -> None:
    await block(session, user, remove=True)


@command("sossego", "quiet", N_("show or set quiet hours: 22:00-07:00, off, pause or resume"), WHEN)
async def quiet_hours(session: Session, words: tuple[str, ...]) -> None:
    await quiet.quiet(session, words)
    await session.people.load_settings()


async def _print_settings(session: Session) -> None:
    """Print the settings of the current channel."""
    channel = session.outbox.require_channel()
    settings = await session.board.settings(channel)
    board_settings = await session.people.load_settings()
    for line in describe_channel(
        session.show.language, channel, settings, board_settings, session.now().wall
    ):
        session.show.line(line)


async def split_names(session: Session, text: str) -> list[str]:
    """Split a typed list of people at its spaces, unless it is one person's name, or has commas or line breaks."""
    known = session.board.names
    if (name := await session.board.resolve_name(text.strip(), known.users)) in known.users:
        return [name]
    is_pasted = SEPARATOR.search(text) and '"' not in text
    return [text] if is_pasted else split_words(text.replace('",', '" ,'))


_CHANNEL_CHANGES: Final = {each.name: each for each in SUBCOMMANDS}


def _add_channel_command(change: str, portuguese: str, *aliases: str, name: str = "") -> None:
    """Register a slash command that applies a subcommand of ``channel`` to the current channel."""
    declared = _CHANNEL_CHANGES[change]

    async def run(session: Session, user: str | tuple[str] = "", *, yes: bool = False, **values: Any) -> None:
        async def confirm(question: Question) -> None:
            if yes or not (question.stops_scripts or session.is_interactive):
                return
            if question.drops_guests:
                hint = N_("To keep some of them, name them: {usage}")
                session.show.notice(hint, usage=session.show.usage(change))
            words = session.show.command(change), *values.values(), *(user or ()), CONFIRMATION.name
            raise UserError(N_("Nothing was changed yet. To go ahead, type: {line}"), line=" ".join(words))

        channel = session.outbox.require_channel()
        if user and isinstance(user, tuple):
            users = await split_names(session, *user)
        else:
            users = [await session.board.resolve_user(str(user))] if user else []
        if values.get("TEXT") == "-":
            values["TEXT"] = ""
        await moderation.apply_subcommand(session, channel, change, values, users, confirm=confirm)
        await _print_settings(session)

    in_chat = {"USER": USER, "users": USERS, "TEXT": Argument("TEXT", "TEXT", is_text=True)}
    arguments = [in_chat.get(each.key, each) for each in declared.arguments]
    if change == "private":
        arguments.append(OPTIONAL_USERS)  # the guests who stay
    if change in ASKING_SUBCOMMANDS:
        arguments.append(CONFIRMATION)
    command(portuguese, name or change, declared.summary, *arguments, aliases=aliases)(run)


_add_channel_command("mute", "silenciar")
_add_channel_command("unmute", "liberar", "unban")
_add_channel_command("ban", "banir")
_add_channel_command("private", "privado")
_add_channel_command("public", "publico")
_add_channel_command("announcements", "anuncios")
_add_channel_command("discussion", "discussao")
_add_channel_command("threads", "em-topicos", name="threaded")  # /threads only lists them
_add_channel_command("mention-all", "mencao-todos")
_add_channel_command("member", "membro", "invite", "convidar")
_add_channel_command("moderator", "moderador", "op")
_add_channel_command("owner", "dono")
_add_channel_command("remove", "remover", "kick")
_add_channel_command("title", "titulo")
_add_channel_command("archive", "arquivar")
_add_channel_command("unarchive", "desarquivar")
_add_channel_command("keep-days", "guardar-dias")
_add_channel_command("keep-posts", "guardar-posts")


@command(
    "apagar-recentes",
    "delete-recent",
    N_("for administrators: delete a user's posts of the last 24 hours, in all channels"),
    USER,
)
async def delete_recent(session: Session, user: str) -> None:
    await moderation.delete_recent(session, await session.board.resolve_name(user, session.board.names.users))


def _confirmed_channel(session: Session, typed: str) -> str:
    """Return the current channel. Typing its exact name is the confirmation of a deletion."""
    channel = session.outbox.require_channel()
    if typed not in (channel, session.show.spaces.label(channel)):
        raise UserError(N_("Nothing was deleted. Join the channel first, then type its exact name."))
    return channel


@command("lixeira", "trash", _CHANNEL_CHANGES["trash"].summary, CHANNEL)
async def trash_channel(session: Session, channel: str) -> None:
    channel = _confirmed_channel(session, channel)
    await warn_before_closing(session, channel)
    await session.board.trash_channel(channel)
    session.show.notice(N_("{channel} is in the trash."), channel=channel)
    await leave(session, channel)


@command("apagar-canal", "delete-channel", _CHANNEL_CHANGES["delete"].summary, CHANNEL)
async def delete_channel(session: Session, channel: str) -> None:
    channel = _confirmed_channel(session, channel)
    await session.board.set(REMOVED, True, channel=channel)
    session.show.notice(N_("{channel} was deleted."), channel=channel)
    await leave(session, channel)


# Messages


@command("dizer", "say", N_("post a message, even one that begins with /"), TEXT, echoed=False)
async def say(session: Session, text: str) -> None:
    session.post(text)


@command(
    "msg", "msg", N_("send a private message"), USER, TEXT, aliases=("mensagem", "message"), echoed=False
)
async def message(session: Session, user: str, text: str) -> None:
    users, typed = session.board.names.users, f"{user} {text}"
    receiver = await session.board.resolve_name(user, users)
    words = " ".join([user, *text.split()[:1]])  # a longer name that begins with both words may not be cached
    await session.board.wait_at_most(
        LOOKUP_WAIT_SECONDS, session.board.start(session.board.load_matches(words))
    )
    for longer in users.starting_with(f"{user} ", LISTED_NAMES_MAX) if receiver in users else ():
        rest = typed[len(longer) :]
        if typed.casefold().startswith(longer.casefold()) and rest[:1].isspace():
            command_ = session.show.command("msg")
            raise UserError(
                N_(
                    "Not sent, because this could mean two users.\n"
                    "To send it to {one}, type:\n"
                    "{first}\n"
                    "To send it to {other}, type:\n"
                    "{second}"
                ),
                one=receiver,
                first=f"{command_} @{receiver} {one_line(text)}",
                other=longer,
                second=f"{command_} {quote_name(longer)} {one_line(rest.lstrip())}",
            )
    session.outbox.enqueue(Send(session.board.user, receiver, text))


@command("responder", "reply", N_("reply to message #NUMBER"), NUMBER, TEXT, echoed=False)
async def reply(session: Session, seq: int, text: str, partner: str = "") -> None:
    if partner:
        original = await session.board.received(partner, seq)
        session.outbox.enqueue(Send(session.board.user, partner, text, reply=original.clock))
    else:
        session.outbox.enqueue(Publish(session.board.user, session.outbox.require_channel(), text, reply=seq))


@command("reagir", "react", N_("react to message #NUMBER; repeat to undo"), NUMBER, EMOJI)
async def react(session: Session, seq: int, emoji: str, partner: str = "") -> None:
    board = session.board
    stream = (
        Stream(StreamKind.INBOX, board.user)
        if partner
        else Stream(StreamKind.CHANNEL, session.outbox.require_channel())
    )
    post = await (board.received(partner, seq) if partner else board.fetch(stream, seq))
    reacted = post is not None and any(
        board.user in users and _strip_variation_selector(other) == _strip_variation_selector(emoji)
        for other, users in post.reactions
    )
    if not reacted:
        await refuse_in_own_anonymous_thread(board, stream.name, seq)
    await board.react(stream.name, seq, emoji, remove=reacted)
    await _print_revision(session, stream, seq)


def _strip_variation_selector(emoji: str) -> str:
    """Remove the emoji variation selector, which only some keyboards add."""
    return emoji.replace("\ufe0f", "")


@command("arquivo", "file", N_("send a file, with an optional message"), PATH, OPTIONAL_TEXT)
async def file(
    session: Session, paths: tuple[Path, ...], text: str | None, partner: str = "", description: str = ""
) -> None:
    extras: PostOptions = {"files": paths, "descriptions": description}
    if partner:
        posted = await session.board.send(partner, text or "", **extras)
        session.show.posted(N_("Sent to {stream} as #{seq}."), partner, posted)
        await session.people.check_privacy(partner)
    else:
        await session.board.publish(session.outbox.require_channel(), text or "", **extras)


@command(
    "descrever", "describe", N_("send a file, with a description for people who can't see it"), PATH, TEXT
)
async def describe(session: Session, paths: tuple[Path, ...], text: str, partner: str = "") -> None:
    await file(session, paths, None, partner, description=text)


@command("baixar", "download", N_("save the files of message #NUMBER"), NUMBER)
async def download(session: Session, seq: int, partner: str = "") -> None:
    place = partner or session.outbox.require_channel()
    if partner:  # each direction of a conversation has its own numbers
        post = await session.board.fetch(Stream(StreamKind.INBOX, session.board.user), seq)
        if post is not None and post.user == partner and post.files:
            place = session.board.user
    await reading.save_attachments(session, place, seq)


@command("apagar", "delete", N_("delete your last message, or message #NUMBER"), POST)
async def delete(session: Session, seq: int | None, partner: str = "") -> None:
    await _edit_or_delete(session, *await _target_post(session, seq, partner), "")


@command("editar", "edit", N_("edit your last message, or message #NUMBER"), POST, OPTIONAL_TEXT)
async def edit(session: Session, seq: int | None, text: str | None, partner: str = "") -> None:
    if seq is None and not partner:
        await _reject_ambiguous_edit(session, text or "")
    stream, seq = await _target_post(session, seq or None, partner)
    if text:
        await _edit_or_delete(session, stream, seq, text)
        return
    post = await session.board.fetch(stream, seq)
    if post is None or post.deleted:
        raise Refused(Refusal(Code.NO_SUCH_POST))
    is_current = stream == Stream(StreamKind.CHANNEL, session.outbox.channel or "")
    number = seq if is_current or partner else LAST_POST_SEQ  # a number can't refer to another stream
    prefix = f"{session.show.command('with')} {quote_name(partner)} " if partner else ""
    old_text, _ = split_attachment_lines(post.message or "", post.files)
    if session.show.screen is not None:
        session.show.screen.prefill(f"{prefix}{session.show.command('edit')} #{number} {old_text}")


@command("denunciar", "report", N_("report message #NUMBER, with an optional reason"), NUMBER, OPTIONAL_TEXT)
async def report(session: Session, seq: int, text: str | None, partner: str = "") -> None:
    if partner:
        await session.board.received(partner, seq)  # a mistyped number must not disclose another's message
    place = session.board.user if partner else session.outbox.require_channel()
    await reports.report(session, place, seq, [text or ""])


@command("escalar", "escalate", N_("report message #NUMBER to the administrators"), NUMBER, OPTIONAL_TEXT)
async def escalate(session: Session, seq: int, text: str | None) -> None:
    await reports.report(session, session.outbox.require_channel(), seq, [text or ""], to_admins=True)


_CONVERSATION_COMMANDS: Final = (
    reply,
    react,
    file,
    describe,
    download,
    delete,
    edit,
    report,
    *later_commands.CONVERSATION_COMMANDS,
)


@command(
    "com",
    "with",
    N_("use /reply, /react, /file, /later, /save, /edit or a similar command on private messages"),
    USER,
    Argument(N_("COMMAND"), "line", is_text=True),
)
async def with_(session: Session, user: str, line: str) -> None:
    parsed = parse_line(line if line.startswith("/") else f"/{line}", session.show.language)
    if not isinstance(parsed, ParsedCommand) or parsed.command.run not in _CONVERSATION_COMMANDS:
        raise UserError(
            N_("Only these commands work on private messages: {commands}"),
            commands=", ".join(
                slash_name(each, session.show.language)
                for each in COMMANDS
                if each.run in _CONVERSATION_COMMANDS
            ),
        )
    await parsed.command.run(session, partner=await session.board.resolve_user(user), **parsed.values)


async def _reject_ambiguous_edit(session: Session, text: str) -> None:
    """Reject an edit of the last message if the user may have meant another message.

    Editing the wrong message would lose its text.

    :raises UserError: the text starts with a number, or looks like the command line's ``edit CHANNEL NUMBER
        TEXT``.
    """
    match = _NUMBERED_TEXT.fullmatch(text)
    if match is None:
        return
    name, number, rest = match.groups("")
    edit_ = session.show.command("edit")
    last = f"{edit_} #{LAST_POST_SEQ} {one_line(text)}"
    if not name:
        template = N_(
            "Nothing was changed, because {number} may be the number of a message.\n"
            "To change message {number}, type:\n{one}\n"
            "To change your last message to this text, type:\n{last}"
        )
        one = f"{edit_} #{number} {one_line(rest)}".rstrip()
        raise UserError(template, number=number, one=one, last=last)
    await session.board.resolve_name(name, session.board.names.users)
    if any(known.resolve(name) for known in (session.board.names.channels, session.board.names.users)):
        template = N_(
            "Nothing was changed. {edit} does not take a name: it edits messages in the current "
            "channel.\n"
            "To change your last message to this text, type:\n"
            "{last}"
        )
        raise UserError(template, edit=edit_, last=last)


async def _target_post(session: Session, seq: int | None, partner: str) -> tuple[Stream, int]:
    """Return the stream (channel or inbox) and the number of the post to edit or delete.

    With ``partner``, this is post ``seq`` in that user's inbox. With only ``seq``, it is that post in the
    current channel. With neither, it is the user's last message, wherever it was posted.
    """
    if partner:
        if seq is None:
            raise UserError(N_("Which message? Add its number, such as #12."))
        return Stream(StreamKind.INBOX, partner), seq
    if seq is not None:
        return Stream(StreamKind.CHANNEL, session.outbox.require_channel()), seq
    await session.outbox.flush(session.client.link.settings.timeout)
    if session.outbox.entries:
        template = N_("Your last message is not sent yet. To delete it, type {discard}")
        raise UserError(template, discard=session.show.command("discard"))
    last_own_post = session.show.last_own_post
    if last_own_post is None or last_own_post.deleted:
        raise UserError(N_("Which message? Add its number, such as #12."))
    return Stream(last_own_post.kind, last_own_post.stream), last_own_post.seq


async def _edit_or_delete(session: Session, stream: Stream, seq: int, text: str) -> None:
    """Edit a post, or delete it if the text is empty, and print the result."""
    await session.board.edit(stream.name, seq, text)
    await _print_revision(session, stream, seq)


async def _print_revision(session: Session, stream: Stream, seq: int) -> None:
    """Print a post that the user has just changed."""
    post = await session.board.fetch(stream, seq)
    if post is not None:
        session.show.post(post, revised=True)


@command("fixar", "pin", N_("pin message #NUMBER, or list the pinned messages"), POST)
async def pin(session: Session, seq: int | None) -> None:
    await finding.pin(session, session.outbox.require_channel(), seq)


@command("desafixar", "unpin", N_("unpin message #NUMBER"), NUMBER)
async def unpin(session: Session, seq: int) -> None:
    await finding.pin(session, session.outbox.require_channel(), seq, remove=True)


@command("respostas", "thread", N_("show message #NUMBER with its chain of replies"), NUMBER)
async def thread(session: Session, seq: int) -> None:
    await finding.thread(session, session.outbox.require_channel(), seq)


@command("historico", "history", N_("show the last posts of a channel"), OPTIONAL_CHANNEL, COUNT)
async def history(session: Session, channel: str | None, number: int | None) -> None:
    typed = channel or session.outbox.channel
    if typed is None:
        raise _not_in_channel_error()
    channel, known = await _resolve_channel(session, typed), session.board.names.channels
    if number is not None and channel not in known:
        full_name = known.resolve(f"{typed} {number}")  # the number may be the end of the name
        if full_name is not None:
            channel, number = full_name, None
    try:
        await _print_recent_posts(session, Stream(StreamKind.CHANNEL, channel), number)
    except Refused as refused:
        if refused.refusal.code is not Code.NO_SUCH_CHANNEL:
            raise
        raise _no_such_channel_error(session, channel) from None


@command(
    "nao-lidas",
    "unread",
    N_("show the unread posts that were skipped, or mark message #NUMBER as unread"),
    POST,
)
async def unread(session: Session, seq: int | None) -> None:
    if seq is None:
        await session.subscriptions.show_skipped(session.outbox.channel)
        return
    channel = session.outbox.require_channel()
    await session.subscriptions.positions.save()
    await mark_unread(session, channel, NUMBER.kind.parse(str(seq)))
    session.subscriptions.positions.hold(channel)
    await session.subscriptions.positions.load()


@command(
    "lidas",
    "read",
    N_("mark the skipped posts as read; add all for everything"),
    Argument(N_("all"), "which", optional=True),
)
async def read(session: Session, which: str | None) -> None:
    if which is None:
        session.subscriptions.dismiss_skipped(session.outbox.channel)
    elif which.lower() in {"all", "tudo", "todas"}:
        await mark_read(session)
        session.subscriptions.forget_skipped()
    else:
        raise UserError(N_("Type it like this: {usage}"), usage=session.show.usage("read"))


@command("caixa", "inbox", N_("show your private messages, or those with a user"), OPTIONAL_USER, COUNT)
async def inbox(session: Session, user: str | None, number: int | None) -> None:
    partner = await session.board.resolve_user(user) if user and user != ERASED_NAME else user or None
    await _print_recent_posts(session, Stream(StreamKind.INBOX, session.board.user), number, partner)
    await session.people.check_privacy(partner or session.board.user)


async def _print_recent_posts(
    session: Session, stream: Stream, number: int | None, partner: str | None = None
) -> None:
    limit = min(PAGE_POSTS_MAX, max(1, DEFAULT_PAGE_POSTS if number is None else number))
    posts = (await session.board.page(stream, partner, limit=limit)).posts
    for post in posts:
        session.show.post(post, full=True)
    if not posts:
        session.show.notice(N_("There are no messages yet."))


@command("descartar", "discard", N_("delete the messages that are not sent yet"))
async def discard(session: Session) -> None:
    entries = list(session.outbox.entries.values())
    session.outbox.discard(entries)
    if not entries:
        session.show.say(N_("There are no unsent messages."))
        return
    for entry in entries:
        session.show.say(N_("Deleted: {line}"), line=session.show.summary(entry.request))
    session.show.say(
        N_("The first of the deleted messages may already have reached the board. If so, it stays posted.")
    )


# Users


@command("quem", "who", N_("show who is here, and who posted recently"))
async def who(session: Session) -> None:
    show, channel = session.show, session.outbox.channel
    if session.presence is not None:
        online = await session.presence.online_users()
        await session.board.load_display_names(online)
        show.say(N_("Here now: {names}"), names=", ".join(map(show.label, online)))
    if channel is None:
        return
    latest: dict[str, str] = {}
    for post in reversed((await session.board.history(channel, limit=PAGE_POSTS_MAX)).posts):
        latest.setdefault(post.user, show.format_timestamp(post.written))
    if latest:
        show.say(N_("Last messages in {channel}:"), channel=channel)
        show.print_columns(f"{show.label(user)} {time}" for user, time in latest.items())


@command("usuarios", "users", N_("list the users"))
async def users(session: Session) -> None:
    found = await session.board.search_users(manage=True, limit=LISTED_NAMES_MAX)
    _print_names(session, KnownNames((each.name, None) for each in found.people), {}, found.total)


@command(
    "nome",
    "name",
    N_("show or change your display name; - removes it"),
    NAME_WORDS,
    aliases=("nick", "apelido"),
)
async def display_name(session: Session, words: tuple[str, ...]) -> None:
    await profile.name(session, words)
    await session.people.refresh(session.board.user)


@command("ignorar", "ignore", N_("hide somebody's messages, or show them again"), OPTIONAL_USER)
async def ignore(session: Session, user: str | None) -> None:
    ignored = session.show.ignored
    if not user:
        session.show.say(N_("Ignored users: {names}"), names=", ".join(sorted(ignored)) or "-")
        return
    user = await session.board.resolve_user(user)
    ignored ^= {user}
    hidden = N_("Messages from {user} are now hidden. To undo this, repeat the command.")
    session.show.notice(
        hidden if user in ignored else N_("Messages from {user} are visible again."), user=user
    )


@command("login", "login", N_("show who you are, and how to change the user"), OPTIONAL_USER)
async def login(session: Session, user: str | None) -> None:
    show = session.show
    is_other = user is not None and user != session.board.user
    (show.error if is_other else show.say)(
        N_("You are {user}. To change the user, type {quit}, and start the chat with --user {other}"),
        user=session.board.user,
        quit=show.command("quit"),
        other=SYSTEM.quote(user) if user and is_other else show.translate(N_("NAME")),
    )
    if not is_other:
        show.say(
            N_("To log in with a password, or to choose one, type {password}"),
            password=show.command("password"),
        )


@command("senha", "password", N_("log in again, or choose a new password"))
async def password(session: Session) -> None:
    await session.board.has_password()  # detects whether another device has revoked this login
    changes = session.client.link.caller.token is not None
    try:
        result = await session.login_prompt.log_in_with_password(change=changes)
    finally:
        session.end_secret()
    if result is None:
        raise UserError(N_("The password was not changed."))
    session.on_login(result)
    session.show.notice(N_("You are logged in."))
    await session.subscriptions.positions.load()
    if changes and await take_back.list_grants(session) and session.show.screen is not None:
        line = session.show.command("revoke-all")
        session.show.notice(
            N_("{command} revokes them. Add the ids of any that you want to keep."), command=line
        )
        session.show.screen.prefill(f"{line} ")


@command(
    "revogar-tudo",
    "revoke-all",
    N_("end your other logins, and revoke your bots, webhooks and links except these"),
    Argument(N_("IDS"), "keep", optional=True, is_text=True),
)
async def revoke_all(session: Session, keep: str | None) -> None:
    listing = await session.board.grants()
    await take_back.revoke_grants(session, take_back.select_grants(listing.grants, keep or ""))


# The session itself


@command("relogios", "clocks", N_("show or hide each message's Lamport clock"))
async def clocks(session: Session) -> None:
    session.show.shows_clocks = not session.show.shows_clocks
    shown = N_("Lamport clocks are now shown, such as L42.")
    session.show.notice(shown if session.show.shows_clocks else N_("Lamport clocks are now hidden."))


@command("estado", "status", N_("show your name, your channels and the connection"), aliases=("whoami",))
async def status(session: Session) -> None:
    show, link = session.show, session.client.link
    connection = N_("connected")
    if session.board.is_unreachable:
        connection = N_("not connected")
    elif session.board.outage_monitor is not None and session.board.outage_monitor.is_down(OutageKind.PROXY):
        connection = N_("connected, but new posts may arrive a few seconds late")
    followed = [*session.subscriptions.channels, *session.subscriptions.to_resume]
    for template, value in (
        (N_("Your name: {value}"), session.board.user),
        (N_("Board: {value}"), f"{', '.join(link.settings.brokers)} ({show.translate(connection)})"),
        (N_("Your channels: {value}"), ", ".join(followed) or "-"),
        (N_("Your Lamport clock: {value}"), link.clock.value),
        (N_("Not sent yet: {value}"), len(session.outbox.entries)),
    ):
        show.say(template, value=value)
    for entry in session.outbox.entries.values():
        show.line("  " + show.summary(entry.request))


@command("servidores", "servers", N_("show each server's rank, state and clock offset"))
async def servers(session: Session) -> None:
    await session.servers.show()


@command(
    "ajuda",
    "help",
    N_("show all commands, or explain one"),
    Argument(N_("COMMAND"), "command_name", optional=True),
)
async def help_(session: Session, command_name: str | None) -> None:
    show, language = session.show, session.show.language
    if command_name is not None:
        command = find_command(command_name.removeprefix("/"), language)
        show.line(f"{usage(command, language)}: {show.translate(command.summary)}")
        show.line("  " + ", ".join("/" + name for name in all_names(command)))
        return
    first = map(commands_by_name().__getitem__, FIRST_COMMANDS)
    listed = [(usage(each, language), show.translate(each.summary)) for each in first]
    column_width = max(len(usage) for usage, _ in listed) + 2
    page = [usage.ljust(column_width) + summary for usage, summary in listed]
    if max(map(len, page)) > show.width:
        page = [f"{usage}: {summary}" for usage, summary in listed]
    others = [slash_name(each, language) for each in COMMANDS if each.name not in {*FIRST_COMMANDS, "help"}]
    show.say(N_("What you type is posted. In commands, put quotes around names with spaces:"))
    show.line("\n".join(page))
    show.say(N_("More commands (see {help}): {others}"), help=show.usage("help"), others=" ".join(others))
    show.say(N_("Tab completes a word. Up and Ctrl-R bring back earlier lines. Ctrl-D quits."))
    show.say(N_("Alt-Enter or Esc Enter starts a new line. Ctrl-C clears input; twice, it quits."))


@command("fim", "quit", N_("quit; unsent messages are sent next time"), aliases=("exit",))
async def quit_(session: Session) -> None:
    session.has_quit = True
    session.show.redraw()


async def _resolve_channel(session: Session, typed: str) -> str:
    """Return the board's spelling of a channel name, or the typed name if no channel matches."""
    known = session.board.names.channels
    if session.show.is_authenticated and not session.board.is_unreachable:
        await session.board.load_own_channels()
    if channel := _channel_of_space(session, typed):
        return channel
    if known.resolve(typed) is None and not session.outbox.is_creating(normalize_name(typed)):
        await session.board.look_up_channel(typed)
        return known.resolve(typed) or normalize_name(typed)
    return await session.board.resolve_name(typed, known)


def _channel_of_space(session: Session, typed: str) -> str | None:
    """Return the channel of a path, of a title in the current space, or of a title that nothing else has.

    ``/NAME`` reaches a channel whose name is also a title in the current space.
    """
    known = session.board.names.channels
    spaces, current = session.show.spaces, session.outbox.channel
    if typed == current or session.client.options["exact"]:
        return None
    if typed.startswith("/") and typed not in known:
        return known.resolve(typed[1:])
    titled = [] if known.resolve(typed) else spaces.titled(typed)
    return spaces.resolve(typed, current) or (titled[0] if len(titled) == 1 else None)


def _no_such_channel_error(session: Session, channel: str) -> UserError:
    near = session.show.spaces.suggest(channel) or session.board.names.channels.closest(channel)
    if near is not None:
        return UserError(
            N_("There is no channel {channel}. Did you mean {near}?"), channel=channel, near=near
        )
    if session.show.settings.get(GUEST):
        template = N_("You are in no channel called {channel}. To list yours, type {channels}")
        return UserError(template, channel=channel, channels=session.show.command("channels"))
    template = N_("There is no channel {channel}. To create it, type {create}")
    return UserError(template, channel=channel, create=f"{session.show.command('create')} {channel}")


def _not_in_channel_error() -> UserError:
    return UserError(N_("You are not in a channel. Add a channel name to the command."))


def _print_names(
    session: Session, names: KnownNames, notes: Mapping[str, str], total: int | None = None
) -> None:
    shown = names.first(LISTED_NAMES_MAX)
    session.show.print_columns(
        f"{delimited(session.show.spaces.label(name))} ({notes[name]})"
        if name in notes
        else session.show.label(name)
        for name in shown
    )
    more = (total or len(names)) - len(shown)
    if more:
        session.show.notice(session.show.language.count("… and {number} more", "… and {number} more", more))
