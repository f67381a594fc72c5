"""Take the screenshots for the README and the docs: ``python -m tools.screenshots DIRECTORY``."""

import os
import struct
import sys
import tempfile
from base64 import b64encode
from pathlib import Path

from bulletin.core.board.attachments import piece_count
from bulletin.core.limits import PIECE_BYTES
from bulletin.torture.cluster import ProcessCluster
from tests.browser.driver import Person, WebRole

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
    """Upload a PNG file, and return the attachment entry for a post."""
    content, file = path.read_bytes(), os.urandom(16).hex()
    for number in range(piece_count(len(content))):
        piece = b64encode(content[number * PIECE_BYTES :][:PIECE_BYTES]).decode()
        page.write("upload", user=user, file=file, size=len(content), part=number + 1, data=piece)
    width, height = struct.unpack(">II", content[16:24])
    return {"id": file, "name": path.name, "type": "image/png", "width": width, "height": height}


def post_conversation(page, picture, channel, topic, other_channels, posts):
    """Post the sample conversation. The fourth post has a picture, and the last one is a reply."""
    for name in (channel, *other_channels):
        page.write("channel", channel=name)
    page.write("set", user=posts[0][0], channel=channel, setting="topico", value=topic)
    for number, (user, text) in enumerate(posts, 1):
        extra_fields = {"files": [upload(page, user, picture)]} if number == 4 else {}
        if number == len(posts):
            extra_fields = {"reply": number - 1}
        page.write("publish", user=user, channel=channel, message=text, **extra_fields)
    for user, emoji in (("bia", "🎉"), ("caio", "🎉"), ("caio", "❤️")):
        page.write("react", user=user, channel=channel, seq=len(posts), emoji=emoji)


def kill_leader(page, board, person, channel, posts):
    """Kill the leader, and wait until the cluster page shows it as silent and lagging."""
    person.open("/cluster")
    beats = "return document.querySelector('#servers path').getAttribute('d').split('L').length > 50"
    person.wait_until(lambda: person.run(beats), "a line full of heartbeats")
    board.leader().kill()
    person.find("#servers [data-role=silent]")
    for user, text in posts:
        page.write("publish", user=user, channel=channel, message=text)
    person.wait_until(
        lambda: len(person.find_all("#servers [data-entry=missing]")) >= len(posts), "what the dead one lacks"
    )


def take_screenshots(directory, suffix, language, channel, topic, other_channels, posts):
    """Start a board, and take the screenshots of one language as the user caio."""
    with tempfile.TemporaryDirectory() as folder:
        board = ProcessCluster(Path(folder))
        page = WebRole(board)
        try:
            board.start()
            post_conversation(page, PICTURES / f"cluster{suffix}.png", channel, topic, other_channels, posts)
            caio = Person(page, "caio", language)
            try:
                caio.log_in(f"/#{channel}")
                caio.wait_for_posts([posts[-1][1]])
                page.write("publish", user="bia", channel=other_channels[0], message="!")
                page.write("message", user="bia", dst="caio", message="🙂")
                page.write("present", user="bia")
                caio.find("#people .here .calls")
                caio.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
                caio.driver.execute_cdp_cmd(
                    "Input.dispatchMouseEvent", {"type": "mouseMoved", "x": 0, "y": 0}
                )
                caio.set_viewport(1000, 820, scale=1.5)
                caio.save_screenshot(directory / f"chat{suffix}.png")
                caio.set_viewport(360, 820, dark=True, scale=1.5)
                caio.save_screenshot(directory / f"phone{suffix}.png")
                caio.set_viewport(1280, 720, scale=1.1)
                kill_leader(page, board, caio, channel, posts)
                caio.save_screenshot(directory / f"cluster{suffix}.png")
            finally:
                caio.quit()
        finally:
            board.destroy()


def main():
    directory = Path(sys.argv[1])
    directory.mkdir(parents=True, exist_ok=True)
    take_screenshots(directory, "", "en", *ENGLISH)
    take_screenshots(directory, ".pt-BR", "pt-BR", *PORTUGUESE)


if __name__ == "__main__":
    main()
