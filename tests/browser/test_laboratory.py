"""Goes through the lesson with a real laboratory: a teacher at a projector, and a student on a phone.

With ``LABORATORY_SCREENSHOTS=DIRECTORY``, it saves a picture of each part, and the exports.
"""

import json
import os
import re
import shutil
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree as ET

from selenium.webdriver.common.keys import Keys

from bulletin.roles.laboratory.server_probe import DELAY_SECONDS
from tests.browser.laboratory_board import FIRST_VISIBLE, LaboratoryBoard, Visitor
from tests.equipment.torture.waiting import until
from tests.support.causality import broken_clocks
from tests.support.optional import AXE_CORE, CHROMEDRIVER, CHROMIUM, PartialCase, skip_reason

SCREENSHOTS = os.environ.get("LABORATORY_SCREENSHOTS")
PROJECTOR, PHONE = (1280, 720), (390, 844)

OVERLAPPING_TEXTS = """const boxes = [...document.querySelectorAll('#picture text')].filter((text) => text.textContent)
      .map((text) => [text.textContent, text.getBoundingClientRect()]);
    const overlap = (a, b) => a.left < b.right - 2 && b.left < a.right - 2
      && Math.abs(a.top + a.bottom - b.top - b.bottom) < 0.6 * (a.height + b.height);
    return boxes.flatMap(([text, box], at) => boxes.slice(0, at).filter(([, other]) => overlap(box, other)).map(([other]) => [other, text]))"""
"""A text's box is higher and wider than its letters."""


def is_subsequence(wanted, items):
    rest = iter(items)
    return all(each in rest for each in wanted)


class LessonTests(PartialCase):
    skip = skip_reason(CHROMIUM, CHROMEDRIVER)
    timeout = 400

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-laboratory-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.board = LaboratoryBoard(self.folder / "class")
        self.addCleanup(self.board.stop)
        self.teacher = self.visitor("teacher", "en", PROJECTOR)
        self.student = self.visitor("student", "pt-BR", PHONE)
        self.board.wait_until_ready()

    def visitor(self, name, language, size):
        visitor = Visitor(self.board, name, language, size)
        self.addCleanup(visitor.quit)
        return visitor

    def look(self, visitor, name, *, audit=False):
        """Check that the page fits the screen, that no labels overlap, and with ``audit`` that it is accessible."""
        size = PHONE if visitor is self.student else PROJECTOR
        self.assertLessEqual(visitor.run("return document.documentElement.scrollWidth"), size[0], name)
        self.assertEqual(visitor.run(OVERLAPPING_TEXTS), [], name)
        for dark in (True, False) if audit or SCREENSHOTS else ():
            visitor.set_viewport(*size, dark)
            if self.can_use(AXE_CORE):
                self.assertEqual(visitor.accessibility_violations(), {}, name)
            if SCREENSHOTS:
                visitor.save_screenshot(Path(SCREENSHOTS, f"{name}-{visitor.name}{'-dark' * dark}.png"))

    def check_lamport_clocks(self):
        """Check the rule along every chain of the recorded events, and that servers stamp what they send in order."""
        events = json.loads(self.board.call("/api/laboratory?groups=reads,clocks,heartbeats")[1])["events"]
        self.assertEqual(broken_clocks(events), [])
        numbered = {event["process"] for event in events if "clock" in event}
        self.assertLessEqual({"web", "broker", "server1", "reference", "proxy"}, numbered)
        latest = {}
        for event in sorted(events, key=lambda each: (each["time"], each["n"])):
            process = event["process"]
            if event.get("fault") == "killed":
                latest.pop(process, None)
            elif process.startswith("server") and event["type"] == "send" and event["kind"] != "publication":
                self.assertGreater(event["carried"], latest.get(process, 0), event)
                latest[process] = event["carried"]

    def await_story(self, start, *wanted):
        """Wait until the story has these lines in this order, after the line ``start``."""
        teacher = self.teacher
        teacher.wait_until(lambda: is_subsequence([start, *wanted], teacher.story()), [start, *wanted])

    def await_election(self, start):
        """Wait for an election after a line of the story, check that it is told in order, and return the winner."""

        def elected():
            story = self.teacher.story()
            later = story[story.index(start) :] if start in story else []
            return [name for kind, name in later if kind == "elected"]

        winner = self.teacher.wait_until(elected, "an election")[-1]
        (voter,) = {"server1", "server2", "server3"} - {winner, start[1]}
        self.await_story(
            start, ("candidate", winner), ("voted", voter), ("elected", winner), ("follows", voter)
        )
        return winner

    def test_every_step_of_the_lesson_works(self):
        """The parts share one board. The student works while the teacher waits for a clock or a timeout."""
        self.teacher.open(f"/laboratory#secret={self.board.secret}")
        self.student.open("/laboratory")
        self.assertIn("<body data-laboratory>", self.board.call("/")[1])  # its menu links to the cluster
        self.part_1_a_board()
        self.part_3_physical_clocks(meanwhile=[self.part_2_lamport_clocks, self.part_6_a_client])
        self.check_lamport_clocks()
        self.part_4_the_leader_dies(meanwhile=self.solve_exercises)
        self.check_lamport_clocks()
        self.student.wait_until_gone(".buttons")  # they need the secret
        self.part_5_the_history()
        self.check_lamport_clocks()
        self.part_7_the_end()
        self.check_that_nothing_private_is_shown()
        self.check_who_may_watch_and_break()
        self.teacher.press("Pause", "server1")
        self.teacher.find("[data-server=server1][data-role=paused]")
        self.assertEqual(self.board.stop(), 0)
        self.assertNotIn("did not stop in time", "\n".join(self.board.program.lines))
        for log in (self.folder / "class/logs").iterdir():
            self.assertNotIn("Traceback", log.read_text(), log.name)

    def part_1_a_board(self):
        teacher = self.teacher
        teacher.settled()
        self.assertNotIn(self.board.secret, teacher.driver.current_url)
        teacher.post()
        teacher.find("#picture .event.receive ~ .event.receive")
        teacher.wait_until(lambda: "publication" in teacher.find("#picture").text, "the delivery")
        self.look(teacher, "1-live")
        teacher.press("Freeze")
        teacher.click_in_diagram("[data-post]")
        teacher.find("#steps tr")
        steps = [row.get_attribute("data-step") for row in teacher.find_all("#steps tr")]
        wanted = ["request", "dispatch", "written", "append", "synced", "accepted", "committed"]
        for end in (["reply", "acknowledged"], ["published", "delivered"]):
            self.assertTrue(is_subsequence(wanted + end, steps), steps)
        self.look(teacher, "1-path", audit=True)
        teacher.press("1/1000")
        captions = set()
        teacher.wait_until(lambda: captions.add(teacher.find("#caption").text) or len(captions) > 1, "replay")
        teacher.find("#veil")
        self.look(teacher, "1-replay")
        teacher.press("1/10")
        teacher.wait_until_gone("#veil")
        teacher.press("Go live")
        teacher.press("Heartbeats")
        teacher.find("#picture .label.heartbeats")
        teacher.find("#caption[data-sampled=true]")
        self.look(teacher, "1-heartbeats")
        teacher.press("Heartbeats")
        teacher.wait_until_gone("#picture .label.heartbeats")

    def part_2_lamport_clocks(self):
        student = self.student
        student.press("Rodadas de relógio")
        student.wait_until(lambda: "ajuste" in student.find("#picture").text, "a Berkeley round")
        self.look(student, "3-rounds")
        student.press("Rodadas de relógio")
        student.post()
        student.wait_until(lambda: len(student.find_all("#posts li")) >= 2, "both posts")
        self.look(student, "2-live")

        def choose_event():
            student.click_in_diagram(".event.local.posts .point")
            return student.run(FIRST_VISIBLE, "#relations", None)

        # A live diagram may scroll between aiming and clicking.
        student.wait_until(choose_event, "the relations of an event")
        for _ in range(30):  # the proxy and the broker get their messages concurrently, at the latest
            if all(student.find_all(f"#picture .event.{each}") for each in ("before", "after", "concurrent")):
                break
            student.find("#diagram").send_keys(Keys.ARROW_UP)
        else:
            self.fail("no event has causes, effects and concurrent events")
        self.look(student, "2-causality", audit=True)
        student.press("Ao vivo")

    def solve_exercises(self):
        self.student.press("Ao vivo")
        self.student.press("Exercícios")
        self.solve_lamport_exercise(receipt_adds=0)
        self.student.find("#task-kind").send_keys(Keys.ARROW_DOWN)
        self.solve_lamport_exercise(receipt_adds=1)
        self.solve_order_exercise()
        self.solve_leader_exercise()

    def solve_lamport_exercise(self, receipt_adds):
        student = self.student
        spoken = student.find("#question svg").get_attribute("aria-label")
        spoken = re.sub("[\u2068\u2069]", "", spoken)
        clocks = {name: int(clock) for name, clock in re.findall(r"(\w+) começa em (\d+)", spoken)}
        carried, answers = {}, []
        for name, verb, message in re.findall(r"[A-F] (\w+) (envia|recebe) a mensagem (\d)", spoken):
            if verb == "envia":
                carried[message] = clocks[name] + 1
            clocks[name] = max(clocks[name], carried[message]) + receipt_adds * (verb == "recebe")
            answers.append(clocks[name])
        for given, rule in (([0, *answers[1:]], "ruleSend"), (answers, "right")):
            student.run("document.getElementById('task').reset()")
            student.find(".numbers input").send_keys(Keys.TAB.join(map(str, given)), Keys.ENTER)
            student.find(f"#verdict[data-rule={rule}]")
            self.look(student, f"2-lamport-{receipt_adds}-{rule}", audit=rule != "right")

    def solve_order_exercise(self):
        student = self.student
        student.find("#task-kind").send_keys(Keys.ARROW_DOWN)
        verdicts = []
        for option in student.find_all("#question input"):
            option.click()
            student.press("Conferir")
            verdicts.append(student.find("#verdict").get_attribute("data-rule"))
        self.assertEqual(verdicts.count("right"), 1, verdicts)
        self.look(student, "2-order")

    def part_3_physical_clocks(self, meanwhile):
        teacher = self.teacher
        leader, follower, _ = teacher.settled()
        teacher.press("Clock +5 s", leader)
        teacher.press("Clocks")
        teacher.press("Clock rounds")
        teacher.wait_until(lambda: "adjust" in teacher.find("#picture").text, "a Berkeley round")
        self.await_story(("ahead on", leader), ("clockWrong", leader))
        self.check_the_round_that_found_the_error(leader)
        teacher.press("Clock rounds")
        teacher.press("Uncorrected clocks")
        teacher.post()
        teacher.find("#picture .label.backwards")
        self.look(teacher, "3-backwards")
        teacher.press("Repair everything")
        teacher.press("Uncorrected clocks")
        teacher.press("Clock +2%", follower)
        for part in meanwhile:
            part()
        before = f"#rounds [data-server={follower}] td:nth-of-type(2)"
        teacher.wait_until(lambda: re.match(r"\+[1-9]\d(\.\d)? ms", teacher.find(before).text), "a gain")
        teacher.press("Repair everything")
        self.await_story(("ahead on", leader), ("clockWrong", leader), ("clockRight", leader))
        teacher.press("Story")
        self.look(teacher, "3-story")

    def check_the_round_that_found_the_error(self, server):
        teacher = self.teacher
        teacher.press("Story")
        teacher.find(f"#story .clockWrong[data-process={server}] button").click()
        teacher.press("Clocks")
        reading, mean, median = (
            teacher.find(f"#round [data-row={row}] td").text for row in (server, "mean", "median")
        )
        self.assertRegex(reading, r"^\+[45][.\d]* s$")
        self.assertRegex(mean, r"^\+1\.\d+ s$")
        self.assertRegex(median, r" ms$")
        self.look(teacher, "3-rounds", audit=True)
        teacher.press("Go live")

    def part_4_the_leader_dies(self, meanwhile):
        teacher = self.teacher
        teacher.press("Keep posting")
        first = teacher.settled()[0]
        teacher.press("Kill", first)
        self.await_election(("killed on", first))
        self.look(teacher, "4-killed")
        teacher.find_all("#story .candidate button")[-1].click()
        teacher.wait_until(lambda: "leader" not in teacher.roles().values(), "the state during the election")
        self.look(teacher, "4-election")
        teacher.press("1/100")
        teacher.wait_until(lambda: "leader" in teacher.roles().values(), "the replay reaches the new leader")
        teacher.expect(lambda: teacher.roles()[first]).to_equal("killed")
        teacher.press("Start", first)
        self.await_story(("killed", first), ("caughtUp", first))

        second = teacher.settled()[0]
        teacher.press("Cut off", second)
        self.await_election(("cut on", second))
        teacher.find("#picture .label.lost")
        self.look(teacher, "4-cut")
        teacher.press("Reconnect", second)
        self.await_story(("cut", second), ("follows", second))
        teacher.wait_until_gone(f"[data-server={second}] [data-entry=written]")
        teacher.press("Keep posting")
        teacher.post()
        self.look(teacher, "4-reconnected")

        for follower in teacher.settled()[1:]:
            teacher.press("Pause", follower)
        teacher.find("#headline[data-tone=bad]")
        teacher.press("Post")
        meanwhile()
        teacher.find("#outcome[data-outcome=unknown]")
        self.look(teacher, "4-no-quorum", audit=True)
        teacher.press("Repair everything")
        teacher.settled()
        teacher.expect_text("#post").to_equal("Retry")
        teacher.post()

    def solve_leader_exercise(self):
        student = self.student
        student.find("#task-kind").send_keys(Keys.END)
        boxes = {box.get_attribute("value"): box for box in student.find_all("#question input")}
        for _ in range(len(boxes) + 1):  # each verdict names one server that is marked wrongly
            student.press("Conferir")
            verdict = student.find("#verdict")
            if verdict.get_attribute("data-rule") == "right":
                return
            self.look(student, "4-exercise")
            boxes[re.search(r"server\d", verdict.text)[0]].click()
        self.fail("following the verdicts didn't lead to the right answer")

    def part_5_the_history(self):
        teacher = self.teacher
        follower = teacher.settled()[1]
        missing = f"[data-server={follower}] [data-entry=missing]"
        teacher.press("Pause", follower)
        teacher.find(f"[data-server={follower}][data-role=paused]")
        for _ in range(3):
            teacher.post()
        teacher.wait_until(lambda: len(teacher.find_all(missing)) >= 3, "the log falls behind")
        self.look(teacher, "5-behind")
        teacher.press("Continue", follower)
        teacher.wait_until_gone(missing)
        leader = teacher.settled()[0]
        teacher.press("Slow down", leader)
        self.await_story(("slow on", leader))
        started = time.monotonic()
        self.assertEqual(self.board.call("/api/login", {"user": "caio"})[0], 200)
        self.assertGreater(time.monotonic() - started, 2 * DELAY_SECONDS)  # to a follower, and to the broker
        teacher.press("Full speed", leader)
        posts = json.loads(self.board.call("/api/history?channel=laboratory&limite=500")[1])["messages"]
        numbers = [int(post["message"].split()[1]) for post in posts if "Experiment " in post["message"]]
        self.assertEqual(numbers, list(range(1, len(numbers) + 1)))
        self.student.open("/#laboratory")
        self.student.find("#login-name").send_keys("student", Keys.ENTER)
        self.student.wait_for_posts([post["message"] for post in posts[-10:]])
        self.student.driver.get("about:blank")  # saves processor time

    def part_6_a_client(self):
        student = self.student
        student.press("Clientes")
        clients = {
            "caio": ("none", "", ""),
            "ana": ("clockNotIncremented", "    clock += 1\n", ""),
            "bia": ("replyIgnored", '    clock = max(clock, reply["clock"])\n', ""),
            "davi": ("idReused", "uuid.uuid4().hex", '"1"'),
        }
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: self.board.run_client(name, *clients[name][1:]), clients))
        for name, (rule, *_) in clients.items():
            student.find(f"[data-client={name}] [data-rule={rule}]")
        student.expect(lambda: len(student.find_all("#clients .verdict"))).to_equal(len(clients))
        student.run("document.getElementById('clients').scrollIntoView({ block: 'center' })")
        self.look(student, "6-clients")
        student.find("[data-client=caio] button").click()
        student.find("#lanes [data-lane='@caio']")
        self.look(student, "6-line")
        self.teacher.press("Clients")
        self.look(self.teacher, "6-clients")
        self.teacher.press("Clocks")
        self.board.run_client("ana")
        student.find("[data-client=ana] [data-rule=none]")
        events = json.loads(self.board.call("/api/laboratory")[1])["events"]
        self.assertIn("forward", {event["kind"] for event in events if event["group"] == "posts"})

    def part_7_the_end(self):
        teacher, downloads = self.teacher, self.folder / "downloads"
        teacher.driver.download_into(downloads)

        def save(text, name):
            teacher.press("Save")
            teacher.press(text)
            return until(lambda: (downloads / name).exists() and (downloads / name).read_text(), name)

        picture = save("Picture (SVG)", "laboratory.svg")
        self.assertIn("server1", ET.fromstring(picture).itertext())
        events = [json.loads(line) for line in save("Messages (JSON Lines)", "laboratory.jsonl").splitlines()]
        self.assertLessEqual({"requestVote", "vote", "append"}, {event["kind"] for event in events})
        log = save("Log for ShiViz", "laboratory.shiviz.log").splitlines()[2:]
        self.assertEqual([line.split()[0] for line in log[::2]], [event["process"] for event in events])
        if SCREENSHOTS:
            shutil.copytree(downloads, SCREENSHOTS, dirs_exist_ok=True)
        teacher.press("Go live")
        # The browser logs the board's refusals: of the missing channel, and of the post without a quorum.
        self.assertEqual([each for each in teacher.console_errors() if "api/publish" not in each], [])

    def check_that_nothing_private_is_shown(self):
        def call(operation, **fields):
            status, body = self.board.call(f"/api/{operation}", fields)
            self.assertEqual(status, 200, body)
            return json.loads(body)

        token = call("login", user="eva", password="a-long-password")["ficha"]
        eva = {"user": "eva", "ficha": token}
        call("channel", channel="hideout", **eva)
        call("set", channel="hideout", setting="privado", value=True, **eva)
        call("publish", channel="hideout", message="a-private-text", **eva)
        call("message", src="ulrike", dst="davi", message="a-private-text")
        last = call("publish", user="lab", channel="laboratory", message="a-public-text")["recibo"]["indice"]

        def trace():
            body = self.board.call("/api/laboratory?groups=reads,clocks,heartbeats")[1]
            return body if any(event.get("entry") == last for event in json.loads(body)["events"]) else None

        body = until(trace, "the last post is recorded")
        for secret in ("a-long-password", token, "hideout", "-text", "ulrike", self.board.secret):
            self.assertNotIn(secret, body)

    def check_who_may_watch_and_break(self):
        board, right = self.board, {"Laboratory-Secret": self.board.secret}
        kill = "/api/laboratory/faults?server=server1&fault=killed&on=true"
        for headers in ({}, {"Laboratory-Secret": "wrong"}):
            self.assertEqual(board.call(kill, {}, headers)[0], 403)
        self.assertEqual(board.call(kill.replace("server1", "broker"), {}, right)[0], 400)
        for port in json.loads((self.folder / "class/pages.json").read_text()).values():
            status = board.call(f"http://127.0.0.1:{port}/laboratory", {"secret": "wrong"})[0]
            self.assertEqual(status, 403)
        board.set_policy("invite")
        until(lambda: board.call("/api/laboratory")[0] == 401, "strangers can't watch any more")
        self.assertEqual(board.call("/api/laboratory", None, right)[0], 200)
        login = {"user": "eva", "password": "a-long-password"}
        token = json.loads(board.call("/api/login", login)[1])["ficha"]
        self.assertEqual(
            board.call("/api/laboratory?user=eva", None, {"Authorization": f"Bearer {token}"})[0], 200
        )
