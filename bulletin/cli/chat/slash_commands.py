"""The commands that only sessions have: names, arguments, a line of help, and a coroutine for each.

`lines.COMMANDS` also has those of shells with a Portuguese name.  What is wrong is raised as a `Complaint`.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

from bulletin.cli import commands
from bulletin.cli.chat.line_parser import (
    COMMANDS,
    COUNT,
    OPTIONAL_CHANNEL,
    OPTIONAL_TEXT,
    OPTIONAL_USER,
    POST,
    TEXT,
    Order,
    command,
    find,
    names_of,
    quoted,
    understand,
    usage,
    word_of,
)
from bulletin.cli.chat.renderer import shortened
from bulletin.cli.chat.session import Session
from bulletin.cli.commands import CHANNEL, EMOJI, FILE, NUMBER, USER
from bulletin.cli.moderation import CHANGES, describe, setting_of
from bulletin.cli.outage_notice import Trouble
from bulletin.cli.parser import Argument
from bulletin.client.attachments import split_file_lines
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.suggestions import Names
from bulletin.core.board.commands import Value
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.settings import REMOVED, RULES, TOPIC, TOPIC_BYTES_MAX
from bulletin.core.client.naming import tidy
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Code, Refusal
from bulletin.core.limits import PAGE_POSTS_MAX
from bulletin.core.wire.requests import Publish, Send
from bulletin.core.wire.texts import in_one_line
from bulletin.language import N_, Complaint

PAGE: Final = 20
"""Posts that are shown if no number is given."""

LISTED_MAX: Final = 500
"""Names of a list that are shown."""

PATH: Final = Argument(N_("FILE"), "paths", FILE.kind)

LAST: Final = 0
"""As the number of a message to edit: the last one, wherever it is."""

_NUMBERED: Final = re.compile(
    r"(?:(\S+)\s+)??(?:#|n[º°.]{1,2})?\s*([0-9]{1,9})[.:;,)–—-]*(?:\s+(.*))?", re.DOTALL | re.IGNORECASE
)
"""``1 text``, as people write the number of a message, perhaps with a name before it."""


# Channels


@command(
    "entrar", "join", N_("enter a channel, to read and post in it"), CHANNEL, further=("canal",), enters=True
)
async def join(session: Session, channel: str) -> None:
    channel = await _channel(session, channel)
    new = channel not in session.reading.followed and not session.outbox.creates(channel)
    if new:
        if channel not in session.board.names.channels:
            raise _no_channel(session, channel)
        await session.reading.follow(channel)
    session.outbox.enter(channel)
    session.outbox.say_where()
    if new:
        with suppress(Refused, NoAnswer):  # a topic that can't be had is no loss
            topic = (await session.board.settings(channel)).get(TOPIC)
            if topic:
                session.show.notice(N_("Topic of {channel}: {topic}"), channel=channel, topic=topic)


@command("criar", "create", N_("create a channel and enter it"), CHANNEL, enters=True)
async def create(session: Session, channel: str) -> None:
    channel = tidy(channel.removeprefix("#"))  # the page shows it, so people type it
    session.outbox.create(channel)
    session.outbox.enter(channel)


@command("sair", "leave", N_("leave this channel, or another one"), OPTIONAL_CHANNEL, further=("part",))
async def leave(session: Session, channel: str | None) -> None:
    channel = channel or session.outbox.channel
    if channel is None:
        raise _nowhere()
    channel = session.board.names.channels.spelled(channel) or channel
    if channel in session.reading.followed:
        session.reading.leave(channel)
    elif channel != session.outbox.channel:
        raise Complaint(N_("You are not in {channel}."), channel=channel)
    session.show.notice(N_("You have left {channel}."), channel=channel)
    if session.outbox.channel == channel:
        session.outbox.enter(next(reversed(session.reading.channels), None))
        session.outbox.say_where()


@command("canais", "channels", N_("list the channels, and count their new messages"), further=("list",))
async def channels(session: Session) -> None:
    await session.board.refresh()
    notes = {name: str(number) for name, number in (await session.reading.unread()).items()}
    private = session.show.words(N_("private"))
    with suppress(Refused):  # an older board has no private channels
        for name in (await session.board.settings()).get("privados") or ():
            notes[name] = f"{private}, {notes[name]}" if name in notes else private
    _list(session, session.board.names.channels, notes)
    if not len(session.board.names.channels):
        sentence = N_("There are no channels yet. To create one, type {create}")
        session.show.notice(sentence, create=session.show.usage("create"))


@command("topico", "topic", N_("show the topic of this channel, or change it"), OPTIONAL_TEXT)
async def topic(session: Session, text: str | None) -> None:
    if not text:
        await _describe(session)
        return
    text = in_one_line(text.strip())
    if not RULES[TOPIC].takes(text):
        raise Complaint(N_("A topic is one line of at most {most} bytes."), most=TOPIC_BYTES_MAX)
    await _set(session, TOPIC, "", None if text == "-" else text)


async def _describe(session: Session) -> None:
    """Show the settings of the current channel."""
    channel = session.outbox.here()
    settings = await session.board.settings(channel)
    for line in describe(session.show.language, channel, settings, session.now().wall):
        session.show.line(line)


async def _set(session: Session, setting: str, user: str, value: Value) -> None:
    """Change a setting of the current channel, and show what holds now."""
    await session.board.set(setting, value, channel=session.outbox.here(), which=user)
    await _describe(session)


def _add_change(change: str, portuguese: str, *further: str) -> None:
    """Add a command that changes the current channel as the shell's command ``channel`` does."""
    needs, phrase = CHANGES[change]

    async def carry_out(session: Session, user: str = "", **given: Any) -> None:
        session.outbox.here()
        setting, value = setting_of(change, given | {"TEXT": ""} if given.get("TEXT") == "-" else given)
        await _set(session, setting, await session.board.find_user(user) if user else "", value)

    arguments = (USER if need == "USER" else Argument(need, need, free=need == "TEXT") for need in needs)
    command(portuguese, change, phrase, *arguments, further=further, listed=False)(carry_out)


_add_change("mute", "silenciar")
_add_change("unmute", "liberar", "unban")
_add_change("ban", "banir")
_add_change("private", "privado")
_add_change("public", "publico")
_add_change("member", "membro", "invite", "convidar")
_add_change("moderator", "moderador", "op")
_add_change("owner", "dono")
_add_change("remove", "remover", "kick")
_add_change("title", "titulo")
_add_change("archive", "arquivar")
_add_change("unarchive", "desarquivar")
_add_change("keep-days", "guardar-dias")
_add_change("keep-posts", "guardar-posts")


@command("apagar-canal", "delete-channel", N_("delete the channel with all its posts"), CHANNEL, listed=False)
async def delete_channel(session: Session, channel: str) -> None:
    # Typing the exact name of the current channel is the confirmation.
    if channel != session.outbox.here():
        raise Complaint(N_("Nothing was deleted. Enter the channel first, then type its exact name."))
    await session.board.set(REMOVED, True, channel=channel)
    session.show.notice(N_("{channel} is deleted."), channel=channel)
    await leave(session, channel)


# Messages


@command("dizer", "say", N_("post a text, even one that begins with /"), TEXT, echoed=False, listed=False)
async def say(session: Session, text: str) -> None:
    session.say(text)


@command(
    "msg", "msg", N_("send a private message"), USER, TEXT, further=("mensagem", "message"), echoed=False
)
async def message(session: Session, user: str, text: str) -> None:
    users, typed = session.board.names.users, f"{user} {text}"
    receiver = await session.board.find(user, users)
    for longer in users.beginning(f"{user} ", LISTED_MAX) if receiver in users else ():
        rest = typed[len(longer) :]
        if typed.casefold().startswith(longer.casefold()) and rest[:1].isspace():
            command_ = session.show.command("msg")
            raise Complaint(
                N_(
                    "Not sent, because two users may be meant.\nTo {one}, type:\n{first}\nTo {other}, type:\n{second}"
                ),
                one=receiver,
                first=f"{command_} @{receiver} {shortened(text)}",
                other=longer,
                second=f"{command_} {quoted(longer)} {shortened(rest.lstrip())}",
            )
    session.outbox.send(Send(session.board.user, receiver, text))


@command("responder", "reply", N_("answer message #NUMBER"), NUMBER, TEXT, echoed=False, listed=False)
async def reply(session: Session, seq: int, text: str, partner: str = "") -> None:
    if partner:
        answered = await session.board.received(partner, seq)
        session.outbox.send(Send(session.board.user, partner, text, reply=answered.clock))
    else:
        session.outbox.send(Publish(session.board.user, session.outbox.here(), text, reply=seq))


@command(
    "reagir",
    "react",
    N_("react to message #NUMBER; repeat it to take that back"),
    NUMBER,
    EMOJI,
    listed=False,
)
async def react(session: Session, seq: int, emoji: str, partner: str = "") -> None:
    board = session.board
    stream = (
        Stream(StreamKind.INBOX, board.user) if partner else Stream(StreamKind.CHANNEL, session.outbox.here())
    )
    post = await (board.received(partner, seq) if partner else board.fetch(stream, seq))
    reacted = post is not None and any(
        board.user in users and _bare(other) == _bare(emoji) for other, users in post.reactions
    )
    await board.react(stream.name, seq, emoji, remove=reacted)
    await _show_again(session, stream, seq)


def _bare(emoji: str) -> str:
    """An emoji without the variation selector, which only some keyboards add."""
    return emoji.replace("\ufe0f", "")


@command("arquivo", "file", N_("send a file, perhaps with a text"), PATH, OPTIONAL_TEXT, listed=False)
async def file(session: Session, paths: tuple[Path, ...], text: str | None, partner: str = "") -> None:
    if partner:
        posted = await session.board.send(partner, text or "", files=paths)
        session.show.posted(N_("Sent to {stream} as number {seq}."), partner, posted)
    else:
        await session.board.publish(session.outbox.here(), text or "", files=paths)


@command("baixar", "download", N_("save the files of message #NUMBER"), NUMBER, listed=False)
async def download(session: Session, seq: int, partner: str = "") -> None:
    place = partner or session.outbox.here()
    if partner:  # each direction of a conversation has its own numbers
        post = await session.board.fetch(Stream(StreamKind.INBOX, session.board.user), seq)
        if post is not None and post.user == partner and post.files:
            place = session.board.user
    await commands.download(session, place, seq)


@command("apagar", "delete", N_("delete your last message, or message #NUMBER"), POST)
async def delete(session: Session, seq: int | None, partner: str = "") -> None:
    await _amend(session, *await _meant(session, seq, partner), "")


@command("editar", "edit", N_("edit your last message, or message #NUMBER"), POST, OPTIONAL_TEXT)
async def edit(session: Session, seq: int | None, text: str | None, partner: str = "") -> None:
    if seq is None and not partner:
        _refuse_doubtful(session, text or "")
    stream, seq = await _meant(session, seq or None, partner)
    if text:
        await _amend(session, stream, seq, text)
        return
    post = await session.board.fetch(stream, seq)
    if post is None or post.deleted:
        raise Refused(Refusal(Code.NO_SUCH_POST), "")
    here = stream == Stream(StreamKind.CHANNEL, session.outbox.channel or "")
    number = seq if here or partner else LAST  # the last one may be elsewhere, where a number can't name it
    prefix = f"{session.show.command('with')} {quoted(partner)} " if partner else ""
    written, _ = split_file_lines(post.message or "", post.files)
    if session.show.screen is not None:
        session.show.screen.offer(f"{prefix}{session.show.command('edit')} #{number} {written}")


_FOR_CONVERSATIONS: Final = (reply, react, file, download, delete, edit)


@command(
    "com",
    "with",
    N_("use /reply, /react, /file, /download, /edit or /delete on private messages"),
    USER,
    Argument(N_("COMMAND"), "line", free=True),
    listed=False,
)
async def with_(session: Session, user: str, line: str) -> None:
    order = understand(line if line.startswith("/") else f"/{line}", session.show.language)
    if not isinstance(order, Order) or order.command.run not in _FOR_CONVERSATIONS:
        raise Complaint(
            N_("Only /reply, /react, /file, /download, /edit and /delete work on private messages.")
        )
    await order.command.run(session, partner=await session.board.find_user(user), **order.values)


def _refuse_doubtful(session: Session, text: str) -> None:
    """Refuse a new text for the last message if another message may be meant: the old text would be lost.

    :raises Complaint: it begins with a number, or as the shell's ``edit CHANNEL NUMBER TEXT`` does.
    """
    found = _NUMBERED.fullmatch(text)
    if found is None:
        return
    name, number, rest = found.groups("")
    edit_ = session.show.command("edit")
    last = f"{edit_} #{LAST} {shortened(text)}"
    if not name:
        sentence = N_(
            "Nothing was changed, because {number} may be the number of a message.\n"
            "To change message {number}, type:\n{one}\n"
            "To change your last message to this text, type:\n{last}"
        )
        one = f"{edit_} #{number} {shortened(rest)}".rstrip()
        raise Complaint(sentence, number=number, one=one, last=last)
    if any(known.spelled(name) for known in (session.board.names.channels, session.board.names.users)):
        sentence = N_(
            "Nothing was changed. {edit} takes no name: it changes messages of the channel that you are in.\n"
            "To change your last message to this text, type:\n{last}"
        )
        raise Complaint(sentence, edit=edit_, last=last)


async def _meant(session: Session, seq: int | None, partner: str) -> tuple[Stream, int]:
    """The message to change: one to a partner or of this channel by its number, or else the user's last one, wherever it is."""
    if partner:
        if seq is None:
            raise Complaint(N_("Which message? Add its number, such as #12."))
        return Stream(StreamKind.INBOX, partner), seq
    if seq is not None:
        return Stream(StreamKind.CHANNEL, session.outbox.here()), seq
    await session.outbox.settle(session.client.link.reach.timeout)
    if session.outbox.lines:
        sentence = N_("Your last message is not sent yet. {discard} deletes it.")
        raise Complaint(sentence, discard=session.show.command("discard"))
    mine = session.show.mine
    if mine is None or mine.deleted:
        raise Complaint(N_("Which message? Add its number, such as #12."))
    return Stream(mine.kind, mine.stream), mine.seq


async def _amend(session: Session, stream: Stream, seq: int, text: str) -> None:
    """Change a message, or delete it, and show what is there now."""
    await session.board.edit(stream.name, seq, text)
    await _show_again(session, stream, seq)


async def _show_again(session: Session, stream: Stream, seq: int) -> None:
    """Show a message that the user has changed."""
    post = await session.board.fetch(stream, seq)
    if post is not None:
        session.show.post(post, revised=True)


@command("historico", "history", N_("show the last posts of a channel"), OPTIONAL_CHANNEL, COUNT)
async def history(session: Session, channel: str | None, number: int | None) -> None:
    typed = channel or session.outbox.channel
    if typed is None:
        raise _nowhere()
    channel, known = await _channel(session, typed), session.board.names.channels
    if number is not None and channel not in known:
        whole = known.spelled(f"{typed} {number}")  # the number was the end of a name
        if whole is not None:
            channel, number = whole, None
    try:
        await _page(session, Stream(StreamKind.CHANNEL, channel), number)
    except Refused as refused:
        if refused.refusal.code is not Code.NO_SUCH_CHANNEL:
            raise
        raise _no_channel(session, channel) from None


@command("caixa", "inbox", N_("show your private messages, or those with a user"), OPTIONAL_USER, COUNT)
async def inbox(session: Session, user: str | None, number: int | None) -> None:
    partner = await session.board.find_user(user) if user else None
    await _page(session, Stream(StreamKind.INBOX, session.board.user), number, partner)


async def _page(session: Session, stream: Stream, number: int | None, partner: str | None = None) -> None:
    """Show the last posts."""
    limit = min(PAGE_POSTS_MAX, max(1, PAGE if number is None else number))
    posts = (await session.board.page(stream, partner, limit=limit)).posts
    for post in posts:
        session.show.post(post, whole=True)
    if not posts:
        session.show.notice(N_("There are no messages yet."))


@command("descartar", "discard", N_("delete the messages that are not sent yet"), listed=False)
async def discard(session: Session) -> None:
    lines = list(session.outbox.lines.values())
    session.outbox.discard(lines)
    if not lines:
        session.show.say(N_("Everything is sent."))
        return
    for line in lines:
        session.show.say(N_("Deleted: {line}"), line=session.show.summary(line.request))
    session.show.say(N_("The first one may have reached the board before."))


# People


@command("quem", "who", N_("show who is here, and who wrote lately"))
async def who(session: Session) -> None:
    show, channel = session.show, session.outbox.channel
    if session.presence is not None:
        show.say(N_("Here now: {names}"), names=", ".join(session.presence.present()))
    if channel is None:
        return
    latest: dict[str, str] = {}
    for post in reversed((await session.board.history(channel, limit=PAGE_POSTS_MAX)).posts):
        latest.setdefault(post.user, show.time(post.received))
    if latest:
        show.say(N_("Last messages in {channel}:"), channel=channel)
        show.columns(f"{user} {time}" for user, time in latest.items())


@command("usuarios", "users", N_("list the users"))
async def users(session: Session) -> None:
    await session.board.refresh()
    _list(session, session.board.names.users, {})


@command("ignorar", "ignore", N_("hide somebody's messages, or show them again"), OPTIONAL_USER, listed=False)
async def ignore(session: Session, user: str | None) -> None:
    ignored = session.show.ignored
    if not user:
        session.show.say(N_("You ignore: {names}"), names=", ".join(sorted(ignored)) or "-")
        return
    user = await session.board.find_user(user)
    ignored ^= {user}
    hidden = N_("You no longer see what {user} writes. To see it again, repeat the command.")
    session.show.notice(hidden if user in ignored else N_("You see what {user} writes again."), user=user)


@command("senha", "password", N_("log in again, or choose a new password"))
async def password(session: Session) -> None:
    await session.board.has_password()  # this finds out whether another device has ended the login
    try:
        result = await session.entering.with_password(change=session.client.link.caller.token is not None)
    finally:
        session.reveal()
    if result is None:
        raise Complaint(N_("The password is not changed."))
    session.entered(result)
    session.show.notice(N_("You are logged in."))


# The session itself


@command("relogios", "clocks", N_("show the Lamport clock of each message, or hide it again"), listed=False)
async def clocks(session: Session) -> None:
    session.show.clocks = not session.show.clocks
    shown = N_("Messages show their Lamport clocks now, as in L42.")
    session.show.notice(shown if session.show.clocks else N_("Messages show no Lamport clocks now."))


@command(
    "estado",
    "status",
    N_("show your name, your channels and the connection"),
    further=("whoami",),
    listed=False,
)
async def status(session: Session) -> None:
    show, link = session.show, session.client.link
    connection = N_("connected")
    if session.board.away:
        connection = N_("not connected")
    elif session.board.connection is not None and session.board.connection.fails(Trouble.PROXY):
        connection = N_("connected, but new posts may arrive a few seconds late")
    mine = [*session.reading.channels, *session.reading.earlier]
    for sentence, value in (
        (N_("Your name: {value}"), session.board.user),
        (N_("Board: {value}"), f"{', '.join(link.reach.brokers)} ({show.words(connection)})"),
        (N_("Your channels: {value}"), ", ".join(mine) or "-"),
        (N_("Your Lamport clock: {value}"), link.clock.value),
        (N_("Not sent yet: {value}"), len(session.outbox.lines)),
    ):
        show.say(sentence, value=value)
    for line in session.outbox.lines.values():
        show.line("  " + show.summary(line.request))


@command(
    "ajuda",
    "help",
    N_("show all commands, or explain one"),
    Argument(N_("COMMAND"), "asked", optional=True),
    listed=False,
)
async def help_(session: Session, asked: str | None) -> None:
    show, language = session.show, session.show.language
    if asked is not None:
        command = find(asked.removeprefix("/"), language)
        show.line(f"{usage(command, language)}: {show.words(command.phrase)}")
        show.line("  " + ", ".join("/" + name for name in names_of(command)))
        return
    listed = [(usage(each, language), show.words(each.phrase)) for each in COMMANDS if each.listed]
    wide = max(len(usage) for usage, _ in listed) + 2
    page = [usage.ljust(wide) + phrase for usage, phrase in listed]
    if max(map(len, page)) > show.width:
        page = [f"{usage}: {phrase}" for usage, phrase in listed]
    others = [word_of(each, language) for each in COMMANDS if not each.listed and each.name != "help"]
    show.say(N_("Type a text to post it in the channel that the prompt shows. Commands:"))
    show.line("\n".join(page))
    show.say(N_("{help} explains these, too: {others}"), help=show.usage("help"), others=" ".join(others))
    show.say(N_("Type // to begin a text with /. Put quotes around a name that has spaces."))
    show.say(N_("Tab completes a word. Up and Ctrl-R bring back earlier lines. Ctrl-D quits."))
    show.say(N_("Alt-Enter starts a new line in your text. Ctrl-C clears it; twice, it quits."))


@command("fim", "quit", N_("quit; unsent messages are sent next time"), further=("exit",))
async def quit_(session: Session) -> None:
    session.over = True
    session.show.redraw()


async def _channel(session: Session, typed: str) -> str:
    """A channel's name as the board spells it; if it has none like it, as it was typed."""
    known = session.board.names.channels
    if known.spelled(typed) is None and not session.outbox.creates(tidy(typed)):
        await session.board.refresh()
    return await session.board.find(typed, known)


def _no_channel(session: Session, channel: str) -> Complaint:
    near = session.board.names.channels.near(channel)
    if near is not None:
        return Complaint(N_("There is no channel {channel}. Do you mean {near}?"), channel=channel, near=near)
    sentence = N_("There is no channel {channel}. To create it, type {create}")
    return Complaint(sentence, channel=channel, create=f"{session.show.command('create')} {channel}")


def _nowhere() -> Complaint:
    return Complaint(N_("You are not in a channel. Add the name of one to the command."))


def _list(session: Session, names: Names, notes: Mapping[str, str]) -> None:
    shown = names.first(LISTED_MAX)
    session.show.columns(f"{name} ({notes[name]})" if name in notes else name for name in shown)
    more = len(names) - len(shown)
    if more:
        session.show.notice(session.show.language.count("… and {number} more", "… and {number} more", more))
