"""A bot that tells a class's staff, once a day, how many questions wait for them.

BULLETIN_TOKEN=bib_… python waiting_bot.py https://board.example.org

Add it to each class as a plain member: bulletin space member SPACE robo
"""

import asyncio
import logging
import os
import sys
from collections.abc import Callable
from datetime import date, datetime
from hashlib import sha256

from bulletin.client import Board, Code, NoAnswer, Refused, run

HOUR = 8  # local time
log = logging.getLogger("waiting_bot")


async def reminders(board: Board) -> dict[str, list[str]]:
    """Return a line for each channel with waiting questions, by the user who can answer them."""
    lines: dict[str, list[str]] = {}
    for space in await board.spaces():
        if space.archived:
            continue
        roster = await board.space_members(space.name)
        staff = {*roster.owners, *roster.moderators} - {*roster.bots}
        for channel, title in zip(space.channels, space.titles, strict=True):
            is_threaded = (await board.settings(channel)).get("fios")
            if is_threaded and (waiting := await board.unanswered(channel)).posts:
                count = f"{len(waiting.posts)}{'+' if waiting.more else ''}"
                # People know a channel by its title. The page turns this form into a link.
                link = f"#{title} · {space.title or space.name}"
                for user in staff:
                    lines.setdefault(user, []).append(f"{count} waiting in {link}")
    return lines


async def remind(board: Board, day: date) -> None:
    for user, lines in (await reminders(board)).items():
        # The board ignores a repeated id, so a retry or a restart reminds nobody twice.
        request_id = sha256(f"{day} {user}".encode()).hexdigest()[:32]
        try:
            await board.send(user, "\n".join(lines), id=request_id)
        except Refused as refused:
            if refused.refusal.retry_after is not None:
                raise
            if refused.refusal.code is not Code.ID_REUSED:  # an earlier attempt, with other counts
                log.warning("%s was not reminded. %s", user, refused)


async def main(board: Board, now: Callable[[], datetime] = datetime.now, pause: float = 60) -> None:
    last_day = None
    while True:
        moment = now()
        if moment.hour >= HOUR and moment.date() != last_day:
            # Outside a handler of `serve`, requests don't wait for the end of an outage.
            try:
                await remind(board, moment.date())
                last_day = moment.date()
            except (NoAnswer, Refused) as error:
                if isinstance(error, Refused) and error.refusal.code is Code.NOT_AUTHORIZED:
                    raise  # the token was revoked
                log.warning("Retrying in %s s. %s", pause, error)
        await asyncio.sleep(pause)


if __name__ == "__main__":
    run(main, broker=sys.argv[1] if sys.argv[1:] else None, token=os.environ["BULLETIN_TOKEN"])
