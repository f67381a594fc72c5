"""Programs that use a board: the bot in the documentation, as people copy it."""

import re
from pathlib import Path
from socket import socket

from twisted.internet.task import LoopingCall

from bulletin.core.errors import Code, Refusal
from bulletin.core.wire.requests import History
from tests.cli.test_foreground import Commands

DOCUMENT = Path(__file__).parents[2] / "docs/using/python-api.md"
(BOT,) = re.findall(r"^```python\n(.*?)^```", DOCUMENT.read_text(), re.MULTILINE | re.DOTALL)


class Programs(Commands):
    program = BOT
    words = ()

    async def test_the_documented_bot(self):
        """It answers, and Ctrl-C ends it."""
        bot = self.begin()
        await self.until(lambda: any(isinstance(each.request, History) for each in self.board.seen))
        publications = self.board.write("geral", "Oi", "!hora")
        publishing = LoopingCall(lambda: [self.publisher.publish(*each) for each in publications])
        publishing.start(0.05)
        (posts,) = self.board.posts.values()
        await self.until(lambda: len(posts) == 3)
        publishing.stop()
        self.assertEqual(posts[2].user, "robo")
        self.assertRegex(posts[2].message, r"^\d\d:\d\d$")
        bot.transport.signalProcess("INT")
        status, lines, complaints = await self.end(bot)
        self.assertEqual((lines, complaints), ([], []), status)

    async def test_a_refusal_is_raised(self):
        """In English, like all exceptions; what ``main`` returns is what ``run`` returns."""
        self.program = """
from bulletin.client import Refused, run
async def main(board):
    try:
        await board.publish("nada", "Oi")
    except Refused as refused:
        return str(refused)
print(run(main, user="ana"))
"""
        status, (line,), complaints = await self.end(self.begin())
        self.assertEqual((status, complaints), (0, []))
        self.assertEqual(line, Refusal(Code.NO_SUCH_CHANNEL).sentence("en"))

    async def test_nobody_there(self):
        """A login that fails is told in a sentence."""
        with socket() as nobody:
            nobody.bind(("127.0.0.1", 0))
            broker = f"127.0.0.1:{nobody.getsockname()[1]}"
            self.program = f"""
from bulletin.client import run
async def main(board):
    raise AssertionError
run(main, user="ana", broker="{broker}", timeout="0.2")
"""
            status, lines, complaints = await self.end(self.begin())
        self.assertEqual((status, lines, len(complaints)), (1, [], 1), complaints)

    async def test_following_again(self):
        """A loop that was left doesn't keep the next one from its posts."""
        self.board.write("geral", "um", "dois", "tres")
        self.program = """
from bulletin.client import run
async def main(board):
    for since in range(3):
        async for post in board.follow("geral", since=since):
            print(post.message)
            break
run(main, user="ana")
"""
        self.assertEqual(await self.end(self.begin()), (0, ["um", "dois", "tres"], []))

    async def test_one_after_the_other(self):
        """As with ``asyncio.run``."""
        self.program = """
from bulletin.client import run
async def main(board):
    return len(await board.users())
print(run(main, user="ana"), run(main, user="bia"))
"""
        self.assertEqual(await self.end(self.begin()), (0, ["1 2"], []))
