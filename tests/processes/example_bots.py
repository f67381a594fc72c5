"""Runs the example bots on a real board, while they and the leader are killed.

python -m tests.processes.example_bots --posts 500
"""

import asyncio
import os
import signal
import subprocess
import sys
import tempfile
from argparse import ArgumentParser
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

from bulletin.client import connect
from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.waiting import until

EXAMPLES = Path(__file__).parents[2] / "examples"
POSTS_PER_FAULT = 20
WAIT_SECONDS_MAX = 120

FAILING_SLOW_BOT = f"""
import asyncio, sys
sys.path.insert(0, {str(EXAMPLES)!r})
import slow_bot

async def think(question, original=slow_bot.think):
    print("thinking", flush=True)
    if len(question.split()) % 20 == 0:
        raise ValueError("every twentieth")
    return await original(question)

slow_bot.think = think
asyncio.run(slow_bot.main(sys.argv[1]))
"""


class BotProcess:
    def __init__(self, stack, folder, name, token, *arguments):
        self.stack, self.log, self.process = stack, folder / f"{name}.out", None
        self.command = [sys.executable, *arguments]
        self.environment = os.environ | {"BULLETIN_TOKEN": token, "BULLETIN_TIMEOUT": "30"}
        self.restart()
        until((folder / f"{name}.cursor").exists, "the bot has started")

    def restart(self):
        if self.process is not None:
            assert self.process.poll() is None, self.log.read_text()
            self.process.kill()
        with self.log.open("ab") as output:
            self.process = subprocess.Popen(
                self.command, cwd=self.log.parent, env=self.environment, stdout=output, stderr=output
            )
        self.stack.callback(self.stack.enter_context(self.process).kill)

    def interrupt(self):
        before = self.log.read_text()
        self.process.send_signal(signal.SIGINT)
        result = self.process.wait(WAIT_SECONDS_MAX), self.log.read_text().removeprefix(before)
        assert result == (0, ""), result


async def wait_for_replies(ana, cursor, expected):
    """Wait until the posts after a cursor are exactly the expected ones: (channel, replied-to post, text)."""
    deadline, expected = asyncio.get_running_loop().time() + WAIT_SECONDS_MAX, Counter(expected)
    while True:
        posts = ana.updates(cursor=cursor, wait=False)
        found = Counter([(post.channel, post.reply, post.text) async for post in posts])
        if found == expected:
            return
        assert asyncio.get_running_loop().time() < deadline, (found - expected, expected - found)
        await asyncio.sleep(0.3)


async def ask(ana, channel, bot, text):
    """Post in a channel or, with None, to the bot. Return how a reply refers to that post."""
    if channel:
        return channel, (await ana.publish(channel, text)).seq
    return None, (await ana.find_post(bot, (await ana.send(bot, text)).seq)).clock


async def check_slow_bot(board, ana, bot, posts):
    start, expected, kills = ana.cursor, [], Counter()
    for first in range(1, posts, POSTS_PER_FAULT):
        size = bot.log.stat().st_size
        for number in range(first, first + POSTS_PER_FAULT):
            post = await ask(ana, ("geral", "turma", None)[number % 3], "robo", "!ask" + " a" * number)
            expected.append((*post, f"Words: {number}" if number % 20 else "Sorry, that failed."))
        until(lambda size=size: bot.log.stat().st_size > size, "the bot is at work")
        victims = (("leader", "bot"), ("bot",), ("leader",))[first // POSTS_PER_FAULT % 3]
        kills.update(victims)
        leader = until(board.leader, "a leader")
        if "leader" in victims:
            leader.kill()
        if "bot" in victims:
            bot.restart()
        if "leader" in victims:
            leader.start()
            leader.wait_ready()
        await wait_for_replies(ana, start, expected)
    expected.append((*await ask(ana, "geral", "robo", "!ask done?"), "Words: 1"))
    await wait_for_replies(ana, start, expected)
    failures = {line for line in bot.log.read_text().splitlines() if "handler failed" in line}
    assert len(failures) == posts // 20, failures
    bot.interrupt()
    print(f"{posts - len(failures)} finished answers, {len(failures)} logged failures. Kills: {dict(kills)}")


async def check_reminder_bot(ana, bot):
    start = ana.cursor
    posts = [await ask(ana, channel, "lembra", "!remind 3s chá") for channel in ("geral", None)]
    await asyncio.wait_for(anext(ana.updates(cursor=start)), WAIT_SECONDS_MAX)
    bot.restart()
    posts.append(await ask(ana, "turma", "lembra", "!remind 0s chá"))
    texts = "I will remind you.", "Reminder: chá"
    await wait_for_replies(ana, start, [(*post, text) for post in posts for text in texts])
    bot.interrupt()
    print("Each reminder came once.")


async def scenario(stack, folder, posts):
    board = ProcessCluster(folder)
    stack.callback(board.destroy)
    web = WebRole(board)
    board.start()
    async with connect(board.broker_endpoint, user="ana", password="segredo", timeout=60) as ana:
        for channel in ("geral", "turma"):
            await ana.create(channel)
        await ana.serve(print, cursor_file=folder / "ana.cursor", wait=False)  # sets ana.cursor
        token = await ana.add_bot("robo")
        bot = BotProcess(stack, folder, "slow_bot", token, "-c", FAILING_SLOW_BOT, web.address)
        await check_slow_bot(board, ana, bot, posts)
        token, program = await ana.add_bot("lembra"), EXAMPLES / "reminder_bot.py"
        bot = BotProcess(stack, folder, "reminder_bot", token, program, board.broker_endpoint)
        await check_reminder_bot(ana, bot)


def main():
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--posts", type=int, default=500, help=f"a multiple of {POSTS_PER_FAULT}")
    options = parser.parse_args()
    # A shell's background job ignores SIGINT, and the bots would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="bulletin-bot-") as folder, ExitStack() as stack:
        os.environ.update(XDG_CONFIG_HOME=folder, XDG_STATE_HOME=folder)
        asyncio.run(scenario(stack, Path(folder), options.posts))


if __name__ == "__main__":
    main()
