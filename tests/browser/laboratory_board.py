"""A real ``bulletin start --laboratory``, and a visitor of its page."""

import json
import re
import signal
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

from tests.browser.driver import WAIT_TIMEOUT_SECONDS, Person
from tests.equipment.torture.cluster import free_base_port
from tests.interop.program import RunningProgram

LESSON = Path(__file__).parents[2] / "docs/teaching/lesson.md"
BULLETIN = str(Path(sys.executable).with_name("bulletin"))

FIRST_VISIBLE = """const [selector, text] = arguments;
    return [...document.querySelectorAll(selector)].find((each) => (text === null || each.textContent.trim() === text)
        && each.checkVisibility({ visibilityProperty: true }) && each.getBoundingClientRect().height > 0)"""
"""One call, since Selenium's ``is_displayed`` costs a round trip and a large script for each element."""


def lesson_client(path=LESSON):
    """Return the source of the client in the lesson."""
    (program,) = re.findall(r"^```python\n(.*?)^```$", path.read_text(), re.MULTILINE | re.DOTALL)
    return program


class LaboratoryBoard:
    """Starts the board. Call `wait_until_ready` before using it, and `stop` in any case."""

    def __init__(self, folder):
        self.base = free_base_port()
        self.address = f"http://127.0.0.1:{self.base + 4}"
        self.folder = folder
        options = ["--laboratory", "--data", str(folder), "--base-port", str(self.base)]
        self.program = RunningProgram([BULLETIN, "start", *options])

    def wait_until_ready(self):
        self.program.wait_for("#secret=", "All roles are ready now.")
        self.secret = re.search(r"#secret=(\S+)", "\n".join(self.program.lines))[1]

    def stop(self):
        return self.program.end(signal.SIGINT)

    def set_policy(self, policy):
        command = [BULLETIN, "policy", policy, "--data", str(self.folder)]
        subprocess.run(command, check=True, capture_output=True, timeout=WAIT_TIMEOUT_SECONDS)

    def call(self, url, fields=None, headers=None):
        """Send a GET, or a POST if there are fields. Return the status and the body."""
        body = None if fields is None else json.dumps(fields).encode()
        request = urllib.request.Request(url if "//" in url else self.address + url, body, headers or {})
        try:
            with urllib.request.urlopen(request, timeout=WAIT_TIMEOUT_SECONDS) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()

    def run_client(self, name, wrong="", instead=""):
        """Run the lesson's client with one piece replaced, until it has printed both replies."""
        program = lesson_client()
        assert wrong in program
        program = program.replace(wrong, instead).replace('"caio"', repr(name)).partition("while True")[0]
        program = program.replace(":5555", f":{self.base}").replace(":5558", f":{self.base + 3}")
        running = RunningProgram([sys.executable, "-u", "-c", program])
        running.process.wait(WAIT_TIMEOUT_SECONDS)
        assert running.end() == 0, running.lines


class Visitor(Person):
    """Somebody who uses the laboratory's page, and finds its controls by their text."""

    def find(self, selector, text=None):
        return self.wait_until(lambda: self.run(FIRST_VISIBLE, selector, text), text or selector)

    def wait_until_gone(self, selector):
        self.wait_until(lambda: not self.run(FIRST_VISIBLE, selector, None), f"no {selector}")

    def press(self, text, server=None):
        """Press the button, tab or checkbox with this text, on a server's card if one is named."""
        within = f"li[data-server={server}]" if server else ""
        self.find(f"{within} :is(button, label, summary)", text).click()

    def roles(self):
        """Return each server's role, as its card shows it."""
        cards = "[...document.querySelectorAll('#machines > li')]"
        return dict(self.run(f"return {cards}.map(({{ dataset }}) => [dataset.server, dataset.role])"))

    def settled(self):
        """Wait until the live page shows a leader with its followers. Return the leader's name, then theirs."""

        def names():
            roles = self.roles()
            is_settled = sorted(roles.values()) == ["follower", "follower", "leader"]
            return is_settled and sorted(roles, key=roles.get, reverse=True)

        self.wait_until_gone("#past")
        return self.wait_until(names, "a leader and two followers")

    def post(self, outcome="posted"):
        """Press the button that posts, and wait for the outcome."""
        self.wait_until(lambda: not self.find_all("#outcome[data-outcome=waiting]"), "the previous post")
        self.find("#post").click()
        self.find(f"#outcome[data-outcome={outcome}]")

    def story(self):
        """Return the kind and the server of each line of the story."""
        lines = "[...document.querySelectorAll('#story li')]"
        return [
            tuple(line)
            for line in self.run(f"return {lines}.map((li) => [li.className.trim(), li.dataset.process])")
        ]

    def click_in_diagram(self, selector):
        """Click on the lowest such part of the diagram that is in sight. Live, the diagram is redrawn meanwhile."""
        script = """const frame = document.getElementById('diagram').getBoundingClientRect();
            return [...document.querySelectorAll(`#picture ${arguments[0]}`)].map((each) => each.getBoundingClientRect())
              .map((box) => [box.x + box.width / 2, box.y + box.height / 2]).filter(([, y]) => y > frame.top && y < frame.bottom).at(-1)"""
        self.run("document.getElementById('diagram').scrollIntoView({ block: 'nearest' })")
        x, y = self.wait_until(lambda: self.run(script, selector), selector)
        for kind in ("mousePressed", "mouseReleased"):
            event = {"type": kind, "x": x, "y": y, "button": "left", "clickCount": 1}
            self.driver.execute_cdp_cmd("Input.dispatchMouseEvent", event)
