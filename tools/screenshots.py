"""Take the screenshots for the README and the docs: ``python -m tools.screenshots DIRECTORY``.

The viewports are sized for Noto Sans (Debian: fonts-noto-core). With a wider system font, posts are cut off.
"""

import os
import struct
import subprocess
import sys
import tempfile
from base64 import b64encode
from pathlib import Path

from attrs import frozen
from selenium.webdriver.common.keys import Keys

from bulletin.core.board.content.attachments import piece_count
from bulletin.core.limits import PIECE_BYTES
from bulletin.torture.cluster import ProcessCluster
from tests.browser.base import IS_DOWNLOADED
from tests.browser.driver import Person, WebRole

PASSWORD = "correct horse battery"
DISPLAY_NAMES = {"ana": "Ana", "bia": "Bia", "caio": "Caio", "davi": "Davi"}


@frozen
class Sample:
    """The content of the pictured board, in one language. ``pin`` and each of ``posts`` are an author and a text."""

    language: str
    suffix: str
    board_name: str
    channel: str
    announcements: str
    busy: str
    quiet: str
    muted: str
    topic: str
    private: str
    pin: tuple[str, str]
    posts: list[tuple[str, str]]


ENGLISH = Sample(
    language="en",
    suffix="",
    board_name="Systems 101",
    channel="general",
    announcements="announcements",
    busy="homework",
    quiet="library",
    muted="games",
    topic="Questions, answers, cake",
    private="Do you have the slides?",
    pin=("ana", "The project is due on Friday at noon."),
    posts=[
        ("ana", "Hi! Has anyone started the project?"),
        ("bia", "I began yesterday. Two servers already agree, the third one is stubborn."),
        ("caio", "Mine elect a new leader each time I open the laptop 😅"),
        ("ana", "Then your timeouts are too short, @caio. This helped me: https://raft.github.io"),
        ("caio", "That was it. Thank you!"),
        ("bia", "Library at two? We could kill servers together."),
        ("ana", "I’ll be there. I bring the cake 🍰"),
    ],
)
PORTUGUESE = Sample(
    language="pt-BR",
    suffix=".pt-BR",
    board_name="Sistemas 101",
    channel="geral",
    announcements="avisos",
    busy="exercícios",
    quiet="monitoria",
    muted="jogos",
    topic="Dúvidas, respostas e bolo",
    private="Você tem os slides?",
    pin=("ana", "A entrega do trabalho é sexta, ao meio-dia."),
    posts=[
        ("ana", "Oi, gente! Alguém já começou o trabalho?"),
        ("bia", "Comecei ontem. Dois servidores já concordam, o terceiro é teimoso."),
        ("caio", "Os meus elegem um líder novo cada vez que abro o notebook 😅"),
        ("ana", "Então seu timeout está curto demais, @caio. Isto me ajudou: https://raft.github.io"),
        ("caio", "Era isso. Valeu!"),
        ("bia", "Biblioteca às duas? A gente derruba servidores juntos."),
        ("ana", "Combinado. Eu levo o bolo 🍰"),
    ],
)

PICTURES = Path(__file__).parents[1] / "docs/pictures"


class Group:
    """Sets up a board with ana as its administrator, and makes requests as any of its users."""

    def __init__(self, board, page, sample):
        self._page = page
        command = [sys.executable, "-c", "from bulletin.cli.main import main; main()", "setup"]
        link = subprocess.check_output([*command, "--data", board.data(board.leader())], text=True)
        key = link.strip().partition("#setup=")[2]
        setup = {"key": key, "board_name": sample.board_name, "policy": "aberto", "channel": sample.channel}
        self._tokens = {"ana": page.write("setup", user="ana", password=PASSWORD, **setup)["token"]}
        for user, display_name in DISPLAY_NAMES.items():
            if user not in self._tokens:
                self._tokens[user] = page.write("login", user=user, password=PASSWORD)["token"]
            self.write("set", user=user, setting="apelido", value=display_name)

    def write(self, operation, user, **fields):
        return self._page.write(operation, user=user, token=self._tokens[user], **fields)


def upload(group, user, path):
    """Upload a PNG file, and return the attachment entry for a post."""
    content, file = path.read_bytes(), os.urandom(16).hex()
    for number in range(piece_count(len(content))):
        piece = b64encode(content[number * PIECE_BYTES :][:PIECE_BYTES]).decode()
        group.write("upload", user=user, file=file, size=len(content), part=number + 1, data=piece)
    width, height = struct.unpack(">II", content[16:24])
    return {"id": file, "name": path.name, "type": "image/png", "width": width, "height": height}


def post_conversation(group, sample):
    """Create the channels, and post the sample conversation. It has a pin and a picture, and ends with a reply."""
    channel = sample.channel
    for name in (sample.announcements, sample.busy, sample.quiet, sample.muted):
        group.write("channel", user="ana", channel=name)
    group.write("set", user="ana", channel=sample.announcements, setting="anuncios", value=True)
    group.write("set", user="ana", channel=channel, setting="topico", value=sample.topic)
    group.write("set", user="caio", setting="avisos", which=sample.muted, value="nada")
    posts = [sample.pin, *sample.posts]
    for seq, (user, text) in enumerate(posts, 1):
        fields = (
            {"files": [upload(group, user, PICTURES / f"cluster{sample.suffix}.png")]} if seq == 4 else {}
        )
        if seq == len(posts):
            fields = {"reply": seq - 1}
        group.write("publish", user=user, channel=channel, message=text, **fields)
    group.write("set", user="caio", setting="lido", which=channel, value=len(posts))
    group.write("pin", user="ana", channel=channel, seq=1)
    for user, emoji in (("bia", "🎉"), ("caio", "🎉"), ("caio", "❤️")):
        group.write("react", user=user, channel=channel, seq=len(posts), emoji=emoji)


def post_elsewhere(group, sample):
    """Give caio a badge of each kind."""
    group.write("publish", user="ana", channel=sample.announcements, message="!")
    for text in ["!"] * 11 + ["@caio"]:
        group.write("publish", user="davi", channel=sample.busy, message=text)
    group.write("message", user="bia", dst="caio", message=sample.private)
    group.write("present", user="bia")


def kill_leader(group, board, person, channel, posts):
    """Kill the leader, and wait until the cluster page shows it as silent and lagging."""
    person.open("/cluster")
    beats = "return document.querySelector('#servers path')?.getAttribute('d')?.split('L').length > 50"
    person.wait_until(lambda: person.run(beats), "a line full of heartbeats")
    board.leader().kill()
    person.find("#servers [data-role=silent]")
    for user, text in posts:
        group.write("publish", user=user, channel=channel, message=text)
    person.wait_until(
        lambda: len(person.find_all("#servers [data-entry=missing]")) >= len(posts), "what the dead one lacks"
    )


def take_screenshots(directory, sample):
    """Start a board, and take the screenshots of one language as the user caio."""
    with tempfile.TemporaryDirectory() as folder:
        board = ProcessCluster(Path(folder))
        page = WebRole(board)
        try:
            board.start()
            group = Group(board, page, sample)
            post_conversation(group, sample)
            caio = Person(page, "caio", sample.language)
            try:
                caio.open(f"/#{sample.channel}")
                caio.find("#login-name").send_keys("caio", Keys.ENTER)
                caio.find("#login-password").send_keys(PASSWORD, Keys.ENTER)
                caio.wait_for_posts([sample.posts[-1][1]])
                post_elsewhere(group, sample)
                caio.find("#people .here .calls")
                caio.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
                caio.driver.execute_cdp_cmd(
                    "Input.dispatchMouseEvent", {"type": "mouseMoved", "x": 0, "y": 0}
                )
                caio.set_viewport(1030, 902, scale=1.5)
                caio.wait_until(lambda: caio.run(IS_DOWNLOADED, caio.find(".picture img")), "the picture")
                caio.save_screenshot(directory / f"chat{sample.suffix}.png")
                caio.set_viewport(360, 876, dark=True, scale=1.5)
                caio.save_screenshot(directory / f"phone{sample.suffix}.png")
                caio.set_viewport(1280, 720, scale=1.1)
                kill_leader(group, board, caio, sample.channel, sample.posts)
                caio.save_screenshot(directory / f"cluster{sample.suffix}.png")
            finally:
                caio.quit()
        finally:
            board.destroy()


def main():
    directory = Path(sys.argv[1])
    directory.mkdir(parents=True, exist_ok=True)
    for sample in (ENGLISH, PORTUGUESE):
        take_screenshots(directory, sample)


if __name__ == "__main__":
    main()
