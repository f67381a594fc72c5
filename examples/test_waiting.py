"""Tests the bot on a temporary real board, which needs Linux: python -m unittest test_waiting"""

import asyncio
import os
import subprocess
import sysconfig
import tempfile
import unittest
from datetime import datetime
from unittest.mock import patch

import waiting_bot

from bulletin.client import connect

BULLETIN = f"{sysconfig.get_path('scripts')}/bulletin"
PORT = os.environ.get("TEST_PORT", "7555")  # the board also uses the ports after it
ADDRESS = f"tcp://127.0.0.1:{PORT}"
MORNING = datetime(2027, 3, 1, 9).astimezone()


class WaitingBotTests(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)  # or it warns while `start_board` blocks
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        # Keeps your own board's address, token and saved logins out of the test.
        kept = {name: value for name, value in os.environ.items() if not name.startswith("BULLETIN_")}
        homes = {"XDG_CONFIG_HOME": self.folder, "XDG_STATE_HOME": self.folder}
        self.enterContext(patch.dict(os.environ, kept | homes, clear=True))

    def start_board(self):
        command = [BULLETIN, "start", "--servers=1", f"--base-port={PORT}"]
        board = self.enterContext(
            subprocess.Popen(command, cwd=self.folder, stdout=subprocess.PIPE, text=True)
        )
        self.addCleanup(board.terminate)
        self.assertTrue(any("#setup=" in line for line in board.stdout), "The board did not start.")
        return board

    async def log_in(self, **login):
        return await self.enterAsyncContext(connect(ADDRESS, **login))

    async def test_staff_are_reminded_once_despite_an_outage(self):
        board = self.start_board()
        teacher = await self.log_in(user="ana", password="a test password")
        pupil = await self.log_in(user="bia", password="a test password")
        bot = await self.log_in(token=await teacher.add_bot("robo"), timeout=5)
        await teacher.create_space("calc", roles={"bia": "member", "robo": "member"}, language="en")
        await pupil.publish("calc/Questions", "What is a limit?")
        board.terminate()
        board.wait()

        async with asyncio.timeout(60), asyncio.TaskGroup() as tasks:
            with self.assertLogs(waiting_bot.log) as warnings:
                job = tasks.create_task(waiting_bot.main(bot, now=lambda: MORNING, pause=0.1))
                while not warnings.records:
                    await asyncio.sleep(0.1)
            self.start_board()
            while not (await teacher.inbox()).posts:
                await asyncio.sleep(0.1)
            job.cancel()

        await pupil.publish("calc/Questions", "What is a derivative?")
        await waiting_bot.remind(bot, MORNING.date())  # as after a restart of the bot
        [reminder] = (await teacher.inbox()).posts
        self.assertRegex(reminder.text, r"^1 .*#Questions · calc")
        self.assertEqual((await pupil.inbox()).posts, ())
