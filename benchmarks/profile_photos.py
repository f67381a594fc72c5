"""Measure what profile photos add to the CPU time of a visit, in all roles.

    python -m benchmarks.profile_photos

A member opens a channel in Chromium whose 20 authors are all on the screen. The page has no service worker, as
with plain HTTP. Two boards are visited in turn, and only the second one's people have photos. Needs Pillow.
"""

import argparse
import base64
import io
import os
import re
import secrets
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path
from statistics import mean

from PIL import Image

from benchmarks.page_load import PASSWORD
from benchmarks.side_by_side import boards_of
from benchmarks.visits import SETTLE_SECONDS
from tests.browser.driver import Person

AUTHORS, POSTS = 20, 50
VISITS_PER_ROUND = 10
INVITATION = "i" * 22
PLAIN_HTTP = "Object.defineProperty(window, 'isSecureContext', { value: false })"
HAS_ALL_PHOTOS = "return !document.querySelector('.post > .face:not(:has(img))')"
PHOTO_TRANSFERS = """return performance.getEntriesByType('resource')
    .filter(({ name, transferSize }) => name.includes('api/file/') && transferSize).length"""


def jpeg():
    """Return a picture of about a portrait's 14 kB."""
    picture, content = Image.frombytes("RGB", (96, 96), os.urandom(96 * 96 * 3)), io.BytesIO()
    picture.resize((192, 192)).save(content, "JPEG", quality=70)
    return content.getvalue()


def fill(board, *, has_photos):
    command = [board.command, "setup", f"--data={board.folder}/data"]
    printed = subprocess.check_output(command, text=True, stderr=subprocess.STDOUT)
    key = re.search(r"#setup=([\w-]+)", printed)[1]
    team = {"board_name": "Team", "policy": "invite", "purpose": "team", "channel": "geral"}
    tokens = {"ana": board.write("setup", user="ana", password=PASSWORD, key=key, **team)["token"]}

    def write(user, operation, **fields):
        return board.write(operation, user=user, token=tokens[user], **fields)

    write("ana", "create_link", kind="invite", key=INVITATION)
    authors = [f"colleague {number}" for number in range(AUTHORS)]
    for user in authors:
        tokens[user] = board.write("login", user=user, password=PASSWORD, invite=INVITATION)["token"]
        if has_photos:
            file, content = secrets.token_hex(16), jpeg()
            write(
                user, "upload", file=file, size=len(content), part=1, data=base64.b64encode(content).decode()
            )
            write(user, "set_profile", photo=file)
    for number in range(POSTS):
        write(
            authors[number % AUTHORS], "publish", channel="geral", message=f"Post {number}: who has the key?"
        )
    write("ana", "set", setting="read", which="geral", value=POSTS)


def visit(person, *, forgets_photos):
    """Return the number of photos that the board has sent."""
    if forgets_photos:  # A photo's response varies with the cookies, unlike the page's own files.
        cookie = {"name": "visit", "value": secrets.token_hex(4), "url": person.page.address}
        person.driver.execute_cdp_cmd("Network.setCookie", cookie)
    person.open("/#geral")
    person.find(".post")
    person.wait_for_channels()
    person.wait_until(lambda: person.run(HAS_ALL_PHOTOS) or not person.expects_photos, "the photos")
    person.wait_until_idle()
    time.sleep(SETTLE_SECONDS)
    sent = person.run(PHOTO_TRANSFERS)
    person.driver.get("about:blank")
    return sent


def measure(person, *, forgets_photos):
    """Return the CPU seconds and the photos of a visit, as means of one round."""
    sent = []
    used = person.page.cpu_seconds(
        lambda: sent.extend(visit(person, forgets_photos=forgets_photos) for _ in range(VISITS_PER_ROUND))
    )
    return used / VISITS_PER_ROUND, mean(sent)


def report(results):
    """Print the means of all rounds so far."""
    means = {label: [*map(mean, zip(*runs, strict=True))] for label, runs in results.items()}
    print(f"After {VISITS_PER_ROUND * len(results['no photos'])} visits of each kind:")
    for label, (seconds, photos) in means.items():
        ratio = seconds / means["no photos"][0]
        print(
            f"  {label}: {1000 * seconds:.1f} ms, {ratio:.2f} of the first, {photos:.1f} photos sent",
            flush=True,
        )


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument(
        "--rounds", type=int, default=10, help=f"each has {VISITS_PER_ROUND} visits of a kind"
    )
    rounds = parser.parse_args().rounds
    with boards_of([Path(sys.executable).with_name("bulletin")] * 2) as boards, ExitStack() as stack:
        plain, pictured = people = [Person(board, "ana", size=(1200, 1600)) for board in boards]
        for person in people:
            stack.callback(person.quit)
            person.expects_photos = person is pictured
            fill(person.page, has_photos=person.expects_photos)
            person.inject(PLAIN_HTTP)
            person.log_in_with_password(PASSWORD, "/#geral")
            person.driver.get("about:blank")
            visit(person, forgets_photos=False)
        kinds = {
            "no photos": (plain, False),
            "new photos": (pictured, True),
            "photos again": (pictured, False),
        }
        results = {label: [] for label in kinds}
        for _ in range(rounds):
            for label, (person, forgets_photos) in kinds.items():
                results[label].append(measure(person, forgets_photos=forgets_photos))
            report(results)


if __name__ == "__main__":
    main()
