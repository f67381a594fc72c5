"""Uses the library in each kind of program. The argument is a board's address; channel "geral" must exist."""

import asyncio
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import TestCase

from twisted.internet.task import react

from bulletin.client import Reason, Refused, connect, run

check = TestCase()


class LoopWithoutReaders(asyncio.SelectorEventLoop):
    """Can't watch other libraries' sockets, like the default loop of Windows."""

    def add_reader(self, *_):
        raise NotImplementedError


async def echo(address):
    async with connect(address, user="bia") as board:
        seq = (await board.publish("geral", "eco")).seq
        check.assertEqual((await anext(board.follow("geral", since=seq - 1))).message, "eco")


async def converse(address):
    async with connect(address, user="ana", password="segredo") as ana:
        token = await ana.add_bot(f"robo{os.getpid()}")
        async with connect(address, token=token + "\n") as bot:
            with check.assertLogs("bulletin.client"):
                check.assertEqual([post async for post in bot.updates(wait=False)], [])
            updates, data = bot.updates(cursor=bot.cursor), os.urandom(300_000)
            await asyncio.to_thread(Path("dados").write_bytes, data)
            for _ in range(3):
                waiting = asyncio.ensure_future(anext(updates))
                await ana.send(bot.user, "oi", files="dados")
                post = await waiting
            check.assertEqual(b"".join([piece async for piece in bot.read_file(post.files[0].id)]), data)
            with check.assertRaises(OSError):
                await bot.reply(post, "anexo", files=["nenhum"])
            await bot.reply(post, "um")
            await bot.reply(post, "dois")
            with check.assertLogs("bulletin.client"):
                check.assertIsNone(await bot.reply(post, ""))
        async with connect(address, token=token) as bot:
            with check.assertLogs("bulletin.client"):
                check.assertIsNone(await bot.reply(post, "outro"))
        replies = [(each.message, each.reply) for each in (await ana.inbox()).posts if each.user == bot.user]
        check.assertEqual(replies, [("um", post.clock), ("dois", post.clock)])
        logins = (await ana.settings())["token"].values()
        check.assertEqual(sum("script" in login["device"] for login in logins), 1)


async def make_mistakes(address):
    for token in ("bib_errada", "errada"):
        with check.assertRaises(Refused) as raised:
            await connect(address, token=token).__aenter__()
        check.assertIs(raised.exception.refusal.reason, Reason.INVALID_TOKEN)
    with check.assertRaises(ValueError):
        await connect(address, usr="ana").__aenter__()
    async with connect(address, user="bia") as board:
        for mistake in ({"reply_to": 1}, {"reply": "1"}):
            with check.assertWarns(UserWarning):
                seq = (await board.publish("geral", "oi", **mistake)).seq
        with check.assertRaises(RuntimeError):
            await asyncio.to_thread(asyncio.run, board.publish("geral", "de outra thread"))
        check.assertEqual((await board.channels())["geral"], seq)
        with check.assertLogs("bulletin.client"):
            first, second = (asyncio.ensure_future(anext(board.follow("geral"), None)) for _ in range(2))
            check.assertIsNone(await first)
        third = asyncio.ensure_future(anext(board.updates()))
        await board.users()
    for late in (second, third, board.users()):
        with check.assertRaises(RuntimeError):
            await late


def main(address):
    def post(user):
        return run(lambda board: board.publish("geral", "oi"), user, "segredo", broker=address).seq

    with ThreadPoolExecutor() as threads:
        check.assertEqual(len(set(threads.map(post, ("ana", "caio", "dora")))), 3)
    asyncio.run(converse(address))
    asyncio.run(make_mistakes(address))
    with asyncio.Runner(loop_factory=LoopWithoutReaders) as runner:
        runner.run(echo(address))
    react(lambda _: echo(address))


if __name__ == "__main__":
    main(sys.argv[1])
