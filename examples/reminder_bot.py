"""A bot that answers "!remind 10m tea" after ten minutes, once, even if it is restarted in between.

BULLETIN_TOKEN=bib_… python reminder_bot.py https://board.example.org

A handler that slept until then would hold the cursor back, so the reminders wait in a database.
"""

import asyncio
import os
import re
import sqlite3
import sys
import time
from contextlib import closing

from bulletin.client import Board, Code, NoAnswer, Published, Reason, Refused, run

COMMAND = re.compile(r"!remind (\d{1,6})([smhd]) (.+)", re.DOTALL)
SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


async def deliver(board: Board, stream: str, seq: int) -> bool:
    """Post a reminder, unless its request is gone. Return False if that must be retried."""
    try:
        post = await board.find_post(stream, seq)
    except NoAnswer:
        return False
    except Refused as refused:
        is_blocked = refused.refusal.reason is Reason.PROXY_BLOCKED
        return not is_blocked and refused.refusal.code in (Code.FORBIDDEN, Code.NO_SUCH_CHANNEL)
    if post and (command := COMMAND.fullmatch(post.text)):
        await board.reply(post, f"Reminder: {command[3]}", key="reminder")
    return True


async def main(board: Board) -> None:
    async def handle(post: Published) -> None:
        if command := COMMAND.fullmatch(post.text):
            due = post.written + int(command[1]) * SECONDS[command[2]]
            await board.reply(post, "I will remind you.", key="promise")
            database.execute("REPLACE INTO reminders VALUES (?, ?, ?)", (post.stream, post.seq, due))

    async def deliver_when_due() -> None:
        while True:
            due = database.execute("SELECT stream, seq FROM reminders WHERE due <= ?", (time.time(),))
            for stream, seq in due.fetchall():
                if await deliver(board, stream, seq):
                    database.execute("DELETE FROM reminders WHERE stream = ? AND seq = ?", (stream, seq))
            await asyncio.sleep(1)

    with closing(sqlite3.connect("reminders.sqlite", isolation_level=None)) as database:
        database.execute("CREATE TABLE IF NOT EXISTS reminders (stream, seq, due, PRIMARY KEY (stream, seq))")
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(board.serve(handle, cursor_file="reminder_bot.cursor"))
            tasks.create_task(deliver_when_due())


if __name__ == "__main__":
    run(main, broker=sys.argv[1] if sys.argv[1:] else None, token=os.environ["BULLETIN_TOKEN"])
