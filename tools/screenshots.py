"""Take the screenshots for the README and the docs: ``python -m tools.screenshots DIRECTORY``.

This needs the extras ``test`` and ``docs``. The viewports are sized for Noto Sans (Debian: fonts-noto-core).
With a wider system font, posts are cut off.
"""

import sys
import tempfile
from contextlib import ExitStack
from io import BytesIO
from pathlib import Path

from PIL import Image
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.select import Select

from tests.browser.driver import Person, WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.support import busy_week
from tools.sample_class import ENGLISH, PASSWORD, PORTUGUESE, TEACHER, School
from tools.sample_company import grow_into_company

COMPUTER, TALL_COMPUTER, PHONE = (1200, 640), (1200, 800), (360, 640)
SCALE = 1.5
PUBLIC_URL = "https://board.example.org"
MISSED_POSTS = 7


class Photographer(Person):
    """A user who saves pictures of their page."""

    def __init__(self, page, name, sample, size, directory):
        super().__init__(page, name, sample.language)
        self.sample = sample
        self._directory = directory
        self.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
        self.set_viewport(*size, scale=SCALE)

    def enter(self):
        self.find("#login-name").send_keys(self.name)
        self.find("#login-password").send_keys(PASSWORD, Keys.ENTER)
        self.wait_for_channels()

    def click(self, *selectors):
        for selector in selectors:
            self.find(selector).click()

    def save(self, name, selector=None):
        """Save the viewport or one element. A palette makes the file much smaller."""
        self.driver.execute_cdp_cmd("Input.dispatchMouseEvent", {"type": "mouseMoved", "x": 0, "y": 0})
        self.wait_until_idle()
        picture = Image.open(BytesIO(self.driver.get_screenshot_as_png())).convert("RGB")
        if selector:
            box = self.run("return arguments[0].getBoundingClientRect()", self.find(selector))
            picture = picture.crop([SCALE * box[side] for side in ("left", "top", "right", "bottom")])
        picture = picture.quantize(method=Image.Quantize.MAXCOVERAGE, kmeans=1)
        picture.save(self._directory / f"{name}{self.sample.suffix}.png", optimize=True)


def create_class(teacher):
    """Create the space and its invitation, as the teacher's guide says. Return the link's fragment."""
    teacher.open()
    teacher.enter()
    teacher.click("#new-channel", "#space-instead", "#space-anonymous")
    teacher.find("#space-name").send_keys(teacher.sample.space)
    teacher.save("new-space", "#question")
    teacher.confirm()
    teacher.click("#create-invitation")
    teacher.find(".share .qr img")
    teacher.save("invitation", "#space")
    return teacher.find(".share input").get_property("value").partition("#")[2]


def join_class(pupil, fragment):
    pupil.open(f"/#{fragment}")
    pupil.expect_text("#login-form").to_contain(pupil.sample.space)
    pupil.save("join")
    pupil.enter()


def show_members(teacher):
    teacher.click("#tab-members")
    teacher.find("#space-members [data-user=davi]")
    teacher.save("members", "#space")
    teacher.click("#space > header button")


def show_readers(teacher):
    teacher.press_action(teacher.find(".post"), "seenBy")
    teacher.expect_text("#seen-by").to_contain("Davi")
    teacher.save("seen-by", "#seen-by")
    teacher.press(Keys.ESCAPE)


def show_home(person, name):
    person.open("/")
    person.find("#home[aria-busy=false] #home-announcements")
    person.save(name)


def show_thread(person, channel, seq, name):
    person.open(f"/#{channel}")
    person.click(f"[data-key='thread {seq}']")
    person.find(".post math")
    person.save(name)


def draft_question(pupil):
    pupil.click("#chain-back")
    pupil.find("#ask-title").send_keys(pupil.sample.draft_title, Keys.ENTER)
    pupil.press(pupil.sample.draft_details)
    Select(pupil.find("#ask-audience")).select_by_value("anonymous")
    pupil.find("#similar a")
    pupil.save("ask")


def show_dead_leader(person, school, board):
    """Kill the leader, and save the cluster page once it shows that server as silent and lagging."""
    person.set_viewport(1280, 720, scale=1.1)
    person.open("/cluster")
    beats = "return document.querySelector('#servers path')?.getAttribute('d')?.split('L').length > 50"
    person.wait_until(lambda: person.run(beats), "a line full of heartbeats")
    board.leader().kill()
    person.find("#servers [data-role=silent]")
    for _ in range(MISSED_POSTS):
        school.write(TEACHER, "publish", channel=person.sample.public_channel, message="!")
    person.wait_until(
        lambda: len(person.find_all("#servers [data-entry=missing]")) >= MISSED_POSTS, "the missing entries"
    )
    person.save("cluster")


def take_screenshots(directory, sample):
    """Start a board, and take the screenshots of one language."""
    with tempfile.TemporaryDirectory() as folder, ExitStack() as cleanup:
        board = ProcessCluster(Path(folder))
        cleanup.callback(board.destroy)
        page = WebRole(board)
        board.start()
        school = School(board, page, sample)
        school.write("admin", "set", setting="pagina", value=PUBLIC_URL)  # for the invitation
        teacher = Photographer(page, TEACHER, sample, COMPUTER, directory)
        cleanup.callback(teacher.quit)
        pupil = Photographer(page, "bia", sample, PHONE, directory)
        cleanup.callback(pupil.quit)

        join_class(pupil, create_class(teacher))
        school.enrol_pupils()
        show_members(teacher)
        school.announce()
        show_readers(teacher)
        channel, question, answer = school.ask_questions()
        school.fill_home()
        show_home(teacher, "home")
        show_home(pupil, "home-phone")
        show_thread(pupil, channel, question, "phone")
        school.confirm_answer(channel, question, answer)
        show_thread(teacher, channel, question, "questions")
        draft_question(pupil)
        if sample is ENGLISH:  # no Portuguese page shows this picture
            show_dead_leader(teacher, school, board)


def show_busy_week(directory):
    """Start a team's board, and save its channel as it looks after a week away."""
    with tempfile.TemporaryDirectory() as folder, ExitStack() as cleanup:
        board = ProcessCluster(Path(folder))
        cleanup.callback(board.destroy)
        page = WebRole(board)
        board.start()
        grow_into_company(busy_week.BusyWeek(board, page))
        reader = Photographer(page, busy_week.READER, ENGLISH, TALL_COMPUTER, directory)
        cleanup.callback(reader.quit)
        reader.log_in_with_password(busy_week.PASSWORD, f"/#{busy_week.CHANNEL}")
        reader.click("#browse-offer .icon")
        reader.find(".thread-line")
        reader.find(".post .face img")
        reader.save("team")


def main():
    directory = Path(sys.argv[1])
    directory.mkdir(parents=True, exist_ok=True)
    for sample in (ENGLISH, PORTUGUESE):
        take_screenshots(directory, sample)
    show_busy_week(directory)


if __name__ == "__main__":
    main()
