"""The commands ``vote`` and ``close-poll``."""

from collections.abc import Sequence

import attrs

from bulletin.cli.anonymity import refuse_in_own_anonymous_thread
from bulletin.cli.arguments import CHANNEL, CHOICES, NUMBER
from bulletin.cli.output import CommandContext, show_post
from bulletin.cli.parser import command
from bulletin.client.connection import Refused
from bulletin.client.suggestions import KnownNames
from bulletin.core.board.model import Poll, StreamKind
from bulletin.core.client.streams import Stream
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import FLAG, Option


@command(
    "vote",
    N_(
        "Votes in poll NUMBER, and shows its counts. OPTION is an option's number or text. A new vote replaces your earlier one."
    ),
    CHANNEL,
    NUMBER,
    attrs.evolve(CHOICES, optional=True),
    options=(Option("remove", FLAG, N_("take your vote back")),),
    needs_user=True,
)
async def vote(host: CommandContext, channel: str, seq: int, choices: Sequence[str], *, remove: bool) -> None:
    """Vote for options, given by number or text, or take the vote back. Then print the poll with its counts."""
    if bool(choices) == remove:
        raise UsageError(N_("name the options that you vote for, or take your vote back with --remove"))
    board, stream = host.board, Stream(StreamKind.CHANNEL, channel)
    post = await board.fetch(stream, seq)
    if post is None or post.poll is None:
        raise Refused(Refusal(Code.NO_SUCH_POST, "seq", None if post is None else Reason.NOT_A_POLL))
    if not remove:
        await refuse_in_own_anonymous_thread(board, channel, seq)
    await board.vote(channel, seq, *(number for typed in choices for number in _numbers(post.poll, typed)))
    await show_post(host, await board.fetch(stream, seq) or post)


@command(
    "close-poll",
    N_("Closes poll NUMBER, so that its result stays as it is. Its author and the channel's moderators may."),
    CHANNEL,
    NUMBER,
    options=(Option("reopen", FLAG, N_("let people vote again")),),
    needs_user=True,
)
async def close_poll(host: CommandContext, channel: str, seq: int, *, reopen: bool = False) -> None:
    """Close or reopen a poll, and print it with its counts."""
    await host.board.close_poll(channel, seq, reopen=reopen)
    if post := await host.board.fetch(Stream(StreamKind.CHANNEL, channel), seq):
        await show_post(host, post)


def _numbers(poll: Poll, typed: str) -> list[int]:
    """Return the options that a word chooses: ``2``, ``1,3``, ``sexta`` or ``sexta, sábado``. Numbers win over texts."""
    numbers = {str(number): number for number in range(1, len(poll.options) + 1)}
    texts = KnownNames(dict.fromkeys(poll.options))
    parts = typed.replace(",", " ").split() or [typed]
    if not numbers.keys() >= set(parts):
        for split in ([typed], [part.strip() for part in typed.split(",")]):
            if all(part in numbers or texts.resolve(part) is not None for part in split):
                parts = split
                break
    chosen = []
    for part in parts:
        if part in numbers:
            chosen.append(numbers[part])
        elif (text := texts.resolve(part)) is not None:
            chosen.append(poll.options.index(text) + 1)
        else:
            culprit = part if part.isdecimal() else typed
            raise Refused(Refusal(Code.INVALID_FIELD, "opcoes", Reason.NO_SUCH_OPTION), name=culprit)
    return chosen
