"""A bot that takes its time, as one with a language model does. It answers up to eight posts at once.

BULLETIN_TOKEN=bib_… python slow_bot.py https://board.example.org
"""

import asyncio
import sys

from bulletin.client import Published, connect


async def think(question: str) -> str:
    """Stand in for the slow work. Run blocking code with `asyncio.to_thread`."""
    await asyncio.sleep(1)
    return f"Words: {len(question.split())}"


async def main(address: str | None = None) -> None:
    async with connect(address) as board:

        async def handle(post: Published) -> None:
            if post.channel and not post.text.startswith("!ask "):
                return
            # After a restart, the key returns the earlier placeholder instead of posting another.
            answer = await board.reply(post, "thinking…", key="answer")
            if not answer:
                return
            try:
                await board.edit(answer, await think(post.text.removeprefix("!ask ")) or "I have no answer.")
            except Exception:  # the work failed, or its result was refused, perhaps as too long
                await board.edit(answer, "Sorry, that failed.")
                raise

        await board.serve(handle, cursor_file="slow_bot.cursor", concurrency=8)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:2]))
