"""Measure what a phone downloads to scroll past photos.

    python -m benchmarks.photos FOLDER

One Chromium posts the first 30 JPEG files below the folder, and the page scales them as usual. A second one
reads the channel on a phone's screen.
"""

import argparse
import json
import tempfile
from functools import partial
from pathlib import Path
from types import SimpleNamespace

from benchmarks.files import MB, FileBoard
from tests.browser.base import IS_DOWNLOADED
from tests.browser.driver import Person

PHOTOS = 30

# Resource timing has no transfer sizes for what passes through a service worker.
WITHOUT_WORKER = "navigator.serviceWorker.register = () => new Promise(() => {})"
TRANSFERS = """return performance.getEntriesByType('resource')
    .filter(({ name }) => name.includes('api/file/')).map(({ transferSize }) => transferSize)"""


def post_photos(person: Person, paths: list[Path]) -> None:
    person.log_in("/#geral")
    person.find("#text")
    for number, path in enumerate(paths):
        person.find_all("input[type=file]")[0].send_keys(str(path.resolve()))
        person.send_posts(f"Photo {number}")
        person.wait_for_posts([f"Photo {number}"])


def scroll(person: Person, count: int) -> list[int]:
    """Look at every photo, and return the bytes of each download, including its headers."""
    person.inject(WITHOUT_WORKER)
    person.log_in("/#geral")  # the driver waits for the sidebar, which a phone hides
    person.set_viewport(390, 800, scale=3)
    person.wait_until(lambda: len(person.find_all(".picture img")) == count, "all posts")
    for image in reversed(person.find_all(".picture img")):
        person.run("arguments[0].scrollIntoView()", image)
        person.wait_until(partial(person.run, IS_DOWNLOADED, image), "the photo")
    return person.run(TRANSFERS)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("folder", type=Path)
    paths = sorted(parser.parse_args().folder.rglob("*.jpg"))[:PHOTOS]
    with tempfile.TemporaryDirectory() as folder:
        board = FileBoard(Path(folder))
        page = SimpleNamespace(address="http://{}:{}".format(*board.web_address))
        sender, reader = Person(page, "bia"), Person(page, "eva")
        try:
            board.start()
            post_photos(sender, paths)
            posts = json.loads(board.http("GET", "/api/history?channel=geral"))["messages"]
            stored = sum(file["tamanho"] for post in posts for file in post["arquivos"])
            sizes = scroll(reader, len(paths))
            print(f"{len(posts)} photos of {stored / MB:.2f} MB")
            print(f"{len(sizes)} downloads of {sum(sizes) / MB:.2f} MB, ratio {sum(sizes) / stored:.2f}")
        finally:
            sender.quit()
            reader.quit()
            board.close()


if __name__ == "__main__":
    main()
