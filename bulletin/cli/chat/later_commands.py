"""The slash commands for saved posts, reminders and scheduled posts."""

from functools import partial
from typing import Final

from bulletin.cli import later
from bulletin.cli.arguments import NUMBER
from bulletin.cli.chat.line_parser import OPTIONAL_TEXT, POST, TEXT, command
from bulletin.cli.chat.session import Session
from bulletin.cli.later import SCHEDULED_NUMBER, TIME
from bulletin.cli.times import split_time
from bulletin.core.board.model import StreamKind
from bulletin.core.client.streams import Stream
from bulletin.core.errors import N_
from bulletin.i18n import UserError

# Scheduled posts


@command("depois", "later", N_("post at TIME, such as 2h or 08:00; #NUMBER replies"), POST, TIME, TEXT)
async def post_later(
    session: Session, seq: int | None, at: str, text: str, partner: str = "", *, weekly: bool = False
) -> None:
    at, text = split_time(session, at, text)
    if not text:
        usage = session.show.usage("weekly" if weekly else "later")
        raise UserError(N_("Type it like this: {usage}"), usage=usage)
    stream = partner or session.outbox.require_channel()
    send = session.board.send_later if partner else session.board.publish_later
    await later.schedule(
        session, partial(send, stream, text, reply=seq or 0), stream, at, text, weekly=weekly
    )


@command("semanal", "weekly", N_("post at TIME, and then every week"), POST, TIME, TEXT)
async def post_weekly(session: Session, seq: int | None, at: str, text: str, partner: str = "") -> None:
    await post_later(session, seq, at, text, partner, weekly=True)


@command("agendadas", "scheduled", N_("list your scheduled posts and reminders"))
async def list_scheduled(session: Session) -> None:
    await later.list_scheduled(session)


@command("reagendar", "reschedule", N_("change the time of a scheduled post"), SCHEDULED_NUMBER, TIME)
async def reschedule(session: Session, number: int, at: str) -> None:
    await later.edit_scheduled(session, number, at=at)


@command(
    "editar-agendada", "edit-scheduled", N_("change the text of a scheduled post"), SCHEDULED_NUMBER, TEXT
)
async def edit_scheduled(session: Session, number: int, text: str) -> None:
    await later.edit_scheduled(session, number, text)


@command("enviar-agora", "send-now", N_("send a scheduled post now"), SCHEDULED_NUMBER)
async def send_now(session: Session, number: int) -> None:
    await later.send_now(session, number)


@command("desagendar", "unschedule", N_("cancel a scheduled post or a reminder"), SCHEDULED_NUMBER)
async def unschedule(session: Session, number: int) -> None:
    await later.unschedule(session, number)


# Saved posts and reminders


async def _place(session: Session, seq: int, partner: str) -> str:
    """Return the stream of a post. Each direction of a private conversation has its own numbers."""
    if not partner:
        return session.outbox.require_channel()
    received = await session.board.fetch(Stream(StreamKind.INBOX, session.board.user), seq)
    return session.board.user if received is not None and received.user == partner else partner


@command("salvar", "save", N_("save message #NUMBER for later"), NUMBER)
async def save(session: Session, seq: int, partner: str = "") -> None:
    await later.save(session, await _place(session, seq, partner), seq)


@command("nao-salvar", "unsave", N_("remove message #NUMBER from your saved posts"), NUMBER)
async def unsave(session: Session, seq: int, partner: str = "") -> None:
    await later.save(session, await _place(session, seq, partner), seq, remove=True)


@command(
    "lembrar", "remind", N_("be reminded at TIME of message #NUMBER, or of a text"), POST, TIME, OPTIONAL_TEXT
)
async def remind(session: Session, seq: int | None, at: str, text: str | None, partner: str = "") -> None:
    at, text = split_time(session, at, text or "")
    if seq is not None:
        await later.set_reminder(session, await _place(session, seq, partner), seq, at, text)
    elif text:
        await post_later(session, None, at, text, session.board.user)
    else:
        raise UserError(N_("Type it like this: {usage}"), usage=session.show.usage("remind"))


CONVERSATION_COMMANDS: Final = post_later, post_weekly, save, unsave, remind
"""Those that also work on private messages."""
