"""README's bot answers commands through Caddy with TLS, while it, the web role and the leader are killed.

python -m tests.processes.https_bot --commands 1000 --missed 100000
"""

import asyncio
import os
import re
import subprocess
import sys
import tempfile
import time
from argparse import ArgumentParser
from collections import Counter
from contextlib import ExitStack
from itertools import cycle
from pathlib import Path

from bulletin.client import NoAnswer, connect
from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.waiting import until

README = Path(__file__).parents[2] / "README.md"
COMMANDS_PER_FAULT = 25
WAIT_SECONDS_MAX = 600

CADDYFILE = """{{
    admin off
    auto_https disable_redirects
    default_bind 127.0.0.1
    skip_install_trust
}}
{address} {{
    tls internal
    reverse_proxy {web}
}}
"""


def bot_program(address, token):
    """Return README's bot, changed to print what it gets, and to answer with another text in each run."""
    [code] = re.findall(r"^```python\n(.*?)^```", README.read_text(), re.MULTILINE | re.DOTALL)
    code = code.replace('"http://127.0.0.1:5559"', f"{address!r}, token={token!r}").replace(
        '"12:00"', "str(os.getpid())"
    )
    code = code.replace("getpid()))\n", "getpid()))\n            print(post.message, flush=True)\n")
    return "import os\n" + code


class Site:
    def __init__(self, folder, stack):
        self.folder, self.stack, self.bot = folder, stack, None
        self.board = ProcessCluster(folder)
        stack.callback(self.board.destroy)
        self.web = WebRole(self.board)
        self.board.start()
        port = self.board.base + 33
        self.address = f"https://localhost:{port}"
        (folder / "Caddyfile").write_text(CADDYFILE.format(address=self.address, web=self.web.address))
        self.spawn("caddy", "caddy", "run")
        until(lambda: any(folder.glob("caddy/certificates/*/*/*.crt")), "Caddy has a certificate")

    def spawn(self, name, *command, **variables):
        home = dict.fromkeys(("HOME", "XDG_DATA_HOME", "XDG_CONFIG_HOME"), str(self.folder))
        with (self.folder / f"{name}.out").open("ab") as output:
            process = subprocess.Popen(
                command, cwd=self.folder, env=os.environ | home | variables, stdout=output, stderr=output
            )
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def restart_bot(self):
        if self.bot is not None:
            self.bot.kill()
            self.bot.wait()
        root = str(self.folder / "caddy/pki/authorities/local/root.crt")
        self.bot = self.spawn("bot", sys.executable, "-c", self.program, SSL_CERT_FILE=root)

    def restart(self, role):
        role.kill()
        role.start()
        role.wait_ready()

    def seen(self):
        return (self.folder / "bot.out").read_text().splitlines()

    async def catch_up(self, ana):
        marker = f"marker {time.monotonic()}"
        await ana.publish("geral", marker)
        until(
            lambda: marker in self.seen() or self.bot.poll() is not None, "the bot", timeout=WAIT_SECONDS_MAX
        )
        assert self.bot.poll() is None, self.seen()[-20:]


async def check_certificate_is_verified(address):
    try:
        async with connect(address, timeout=2):
            raise AssertionError("an untrusted certificate was accepted")
    except NoAnswer as error:
        assert "SSL_CERT_FILE" in str(error), error


async def answer_under_faults(site, ana, commands):
    faults = cycle(
        (
            site.restart_bot,
            lambda: site.restart(site.web.role),
            lambda: site.restart(until(site.board.leader, "a leader")),
        )
    )
    asked, start = Counter(), site.folder / "ana.cursor"
    assert not [post async for post in ana.updates(cursor_file=start, wait=False)]
    for _ in range(commands // COMMANDS_PER_FAULT):
        before = len(site.seen())
        channels = [("geral", "nosso")[number % 2] for number in range(COMMANDS_PER_FAULT)]
        posted = await asyncio.gather(*(ana.publish(channel, "!hora") for channel in channels))
        asked.update((channel, post.seq) for channel, post in zip(channels, posted, strict=True))
        until(lambda before=before: len(site.seen()) > before, "the bot is at work")
        next(faults)()
        await site.catch_up(ana)
    answered = Counter(
        [(post.channel, post.reply) async for post in ana.updates(cursor_file=start, wait=False)]
    )
    assert answered == asked, (answered - asked, asked - answered)
    repeats = sum("earlier run" in line for line in site.seen())
    print(f"{asked.total()} commands were answered once each. The board refused {repeats} repeated replies.")


async def miss_posts(site, ana, count):
    site.bot.kill()
    for first in range(0, count, 100):
        await asyncio.gather(*(ana.publish("geral", f"missed {n}") for n in range(first, first + 100)))
    started = time.monotonic()
    site.restart_bot()
    await site.catch_up(ana)
    missed = [line for line in site.seen() if line.startswith("missed")]
    assert len(missed) == len(set(missed)) == count, len(missed)
    print(f"{count} missed posts arrived in {time.monotonic() - started:.1f} s.")


async def scenario(site, commands, missed):
    await check_certificate_is_verified(site.address)
    async with connect(site.board.broker_endpoint, user="ana", password="segredo", timeout=60) as ana:
        await ana.create("geral")
        await ana.create("nosso", private=True)
        site.program = bot_program(site.address, await ana.add_bot("robo"))
        await ana.set("role", "member", channel="nosso", which="robo")
        site.restart_bot()
        until((site.folder / "robo.cursor").exists, "the bot has started")
        await answer_under_faults(site, ana, commands)
        await miss_posts(site, ana, missed)
        await ana.set("role", None, channel="nosso", which="robo")
        await ana.publish("nosso", "segredo")
        await site.catch_up(ana)
        await ana.revoke_bot("robo")
        await ana.publish("geral", "segredo")
        assert site.bot.wait(WAIT_SECONDS_MAX) == 1
        assert "segredo" not in site.seen()
        print("The bot got nothing after it lost access.")


def main():
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--commands", type=int, default=1000, help=f"a multiple of {COMMANDS_PER_FAULT}")
    parser.add_argument("--missed", type=int, default=1000, help="a multiple of 100")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-bot-") as folder, ExitStack() as stack:
        os.environ.update(XDG_CONFIG_HOME=folder, XDG_STATE_HOME=folder)
        asyncio.run(scenario(Site(Path(folder), stack), options.commands, options.missed))


if __name__ == "__main__":
    main()
