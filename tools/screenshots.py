"""Makes the pictures of the page for README and docs: ``python -m tools.screenshots DIRECTORY``."""

import os
import struct
import sys
import tempfile
from base64 import b64encode
from pathlib import Path

from bulletin.core.board.state import pieces_in
from bulletin.core.limits import PIECE_BYTES
from bulletin.torture.cluster import Board
from tests.browser.people import Page, Person

ENGLISH = (
    "general",
    "Distributed systems: questions, answers, cake",
    ["games", "homework", "library"],
    [
        ("ana", "Hi! Has anyone started the project?"),
        ("bia", "Hi 👋"),
        ("bia", "I began yesterday. Two servers already agree, the third one is stubborn."),
        ("caio", "Mine elect a new leader each time I open the laptop 😅"),
        ("ana", "Then your timeouts are too short, @caio. This helped me: https://raft.github.io"),
        ("caio", "That was it. Thank you!"),
        ("bia", "Library at two? We could kill servers together."),
        ("ana", "I’ll be there. I bring the cake 🍰"),
    ],
)
PORTUGUESE = (
    "geral",
    "Sistemas distribuídos: dúvidas, respostas e bolo",
    ["biblioteca", "jogos", "lição"],
    [
        ("ana", "Oi, gente! Alguém já começou o trabalho?"),
        ("bia", "Oi 👋"),
        ("bia", "Comecei ontem. Dois servidores já concordam, o terceiro é teimoso."),
        ("caio", "Os meus elegem um líder novo cada vez que abro o notebook 😅"),
        ("ana", "Então seu timeout está curto demais, @caio. Isto me ajudou: https://raft.github.io"),
        ("caio", "Era isso. Valeu!"),
        ("bia", "Biblioteca às duas? A gente derruba servidores juntos."),
        ("ana", "Combinado. Eu levo o bolo 🍰"),
    ],
)


PICTURES = Path(__file__).parents[1] / "docs/pictures"


def upload(page, user, path):
    """A picture for a post."""
    content, file = path.read_bytes(), os.urandom(16).hex()
    for number in range(pieces_in(len(content))):
        piece = b64encode(content[number * PIECE_BYTES :][:PIECE_BYTES]).decode()
        page.write("upload", user=user, file=file, size=len(content), part=number + 1, data=piece)
    width, height = struct.unpack(">II", content[16:24])
    return {"id": file, "name": path.name, "type": "image/png", "width": width, "height": height}


def talk(page, picture, channel, topic, others, posts):
    """What the pictures show. The fourth post has a picture, and the last one answers the one before it."""
    for name in (channel, *others):
        page.write("channel", channel=name)
    page.write("set", user=posts[0][0], channel=channel, setting="topico", value=topic)
    for number, (user, text) in enumerate(posts, 1):
        more = {"files": [upload(page, user, picture)]} if number == 4 else {}
        if number == len(posts):
            more = {"reply": number - 1}
        page.write("publish", user=user, channel=channel, message=text, **more)
    for user, emoji in (("bia", "🎉"), ("caio", "🎉"), ("caio", "❤️")):
        page.write("react", user=user, channel=channel, seq=len(posts), emoji=emoji)


def kill_leader(page, board, person, channel, posts):
    """What the page about the servers shows then."""
    person.open("/cluster")
    beats = "return document.querySelector('#servers path').getAttribute('d').split('L').length > 50"
    person.until(lambda: person.run(beats), "a line full of heartbeats")
    board.leader().kill()
    person.find("#servers [data-role=silent]")
    for user, text in posts:
        page.write("publish", user=user, channel=channel, message=text)
    person.until(
        lambda: len(person.all("#servers [data-entry=missing]")) >= len(posts), "what the dead one lacks"
    )


def make(directory, suffix, language, channel, topic, others, posts):
    """One board, seen by caio."""
    with tempfile.TemporaryDirectory() as folder:
        board = Board(Path(folder))
        page = Page(board)
        try:
            board.start()
            talk(page, PICTURES / f"cluster{suffix}.png", channel, topic, others, posts)
            caio = Person(page, "caio", language)
            try:
                caio.log_in(f"/#{channel}")
                caio.sees([posts[-1][1]])
                page.write("publish", user="bia", channel=others[0], message="!")
                page.write("message", user="bia", dst="caio", message="🙂")
                page.write("present", user="bia")
                caio.find("#people .here .calls")
                caio.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
                caio.driver.execute_cdp_cmd(
                    "Input.dispatchMouseEvent", {"type": "mouseMoved", "x": 0, "y": 0}
                )
                caio.look(1000, 820, scale=1.5)
                caio.picture(directory / f"chat{suffix}.png")
                caio.look(360, 820, dark=True, scale=1.5)
                caio.picture(directory / f"phone{suffix}.png")
                caio.look(1280, 720, scale=1.1)
                kill_leader(page, board, caio, channel, posts)
                caio.picture(directory / f"cluster{suffix}.png")
            finally:
                caio.quit()
        finally:
            board.destroy()


def main():
    directory = Path(sys.argv[1])
    directory.mkdir(parents=True, exist_ok=True)
    make(directory, "", "en", *ENGLISH)
    make(directory, ".pt-BR", "pt-BR", *PORTUGUESE)


if __name__ == "__main__":
    main()
