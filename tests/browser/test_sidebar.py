"""The sidebar of a lab with 30 channels and a course: stars, unread conversations, and a long space."""

from tests.browser.base import BrowserCase
from tests.browser.page_contents import wait_for_texts
from tests.equipment.torture.forked import run

PASSWORD = "segredo1"
LAPTOP, PHONE = (1280, 720), (360, 700)
CHANNELS = [f"project-{number:02}" for number in range(30)]

IS_IN_SIGHT = """
    const { x, y, width, height } = arguments[0].getBoundingClientRect();
    return arguments[0].contains(document.elementFromPoint(x + width / 2, y + height / 2));
"""


class SidebarTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.tokens = {
            user: self.page.write("login", user=user, password=PASSWORD)["token"]
            for user in ("ana", "bia", "caio")
        }
        run("bulletin-admin", "--data", self.board.folder, "users", "bia", "admin").check_returncode()
        self.act("bia", "set", setting="finalidade", value="equipe")
        for channel in CHANNELS:
            self.act("bia", "channel", channel=channel)

    def act(self, user, operation, **fields):
        return self.page.write(operation, user=user, token=self.tokens[user], **fields)

    def log_in(self, name, path, size=LAPTOP):
        person = self.person(name, language="en", size=size)
        person.log_in_with_password(PASSWORD, path)
        person.wait_for_channels()
        return person

    def test_stars_come_first_on_every_device_and_unread_conversations_stay_in_sight(self):
        laptop, phone = self.log_in("ana", "/#project-27"), self.log_in("ana", "/#project-00", PHONE)
        laptop.find("#star[aria-pressed=false]").click()
        laptop.find("#star[aria-pressed=true]")
        self.assertEqual(laptop.find_all("#channels [href='#project-27']"), [])
        self.act("bia", "message", to="ana", message="Lunch?")
        self.check_screen(phone, "star")
        phone.find("#menu").click()
        wait_for_texts(phone, "#starred bdi", ["project-27"])
        row = phone.find("#docked a")
        phone.expect(lambda: phone.run(IS_IN_SIGHT, row)).to_be_true()
        self.check_screen(phone, "docked")
        row.click()
        phone.wait_for_posts(["Lunch?"])
        phone.find("#star[aria-pressed=false]").click()
        wait_for_texts(laptop, "#starred bdi", ["project-27", "bia"])

        self.act("caio", "message", to="ana", message="The printer is back")
        wait_for_texts(laptop, "#docked bdi", ["caio"])
        self.check_screen(laptop, "starred")
        laptop.run("document.getElementById('lists').scrollTop = 1e6")
        laptop.wait_until_gone("#docked [href='#@caio']")
        self.assertTrue(laptop.run(IS_IN_SIGHT, laptop.find("#people a")))

        laptop.find("#star").click()
        wait_for_texts(laptop, "#starred bdi", ["bia"])
        laptop.find("#channels [href='#project-27']")

        laptop.run("document.getElementById('lists').scrollTop = 1e6")
        laptop.find("#filter").send_keys("project")
        laptop.expect(lambda: laptop.run(IS_IN_SIGHT, laptop.find("#channels a"))).to_be_true()

    def test_far_rows_of_a_long_list_come_into_sight_and_reach_screen_readers(self):
        for number in range(120):
            self.act(
                "bia", "channel", channel=f"topic-{number:03}" + "-with-a-name-that-wraps" * (number % 2)
            )
        self.act("bia", "publish", channel="topic-118", message="@ana look")
        ana = self.log_in("ana", "/#topic-070")

        def expect_in_sight(channel):
            row = f"#channels [href='#{channel}']"
            ana.expect(lambda: ana.run(IS_IN_SIGHT, ana.find_all(row)[0])).to_equal(True)

        expect_in_sight("topic-070")
        # With `content-visibility`, far rows would be cheaper to restyle, but missing from this tree.
        nodes = ana.driver.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
        self.assertIn("topic-110", [node.get("name", {}).get("value") for node in nodes])
        ana.find("#unread-below").click()
        expect_in_sight("topic-118")
        ana.set_viewport(*PHONE)
        ana.open("/#topic-020")
        ana.expect(lambda: len(ana.find_all("#channels [aria-current][href='#topic-020']"))).to_equal(1)
        ana.find("#menu").click()
        expect_in_sight("topic-020")

    def test_long_space_lists_its_channels_vertically_and_has_a_queue_on_a_teams_board(self):
        channels = [
            {"title": "Announcements", "kind": "announcements"},
            {"title": "Questions", "kind": "threads"},
        ]
        channels += [{"title": f"Group {number}"} for number in range(1, 31)]
        created = self.act("bia", "create_space", space="Optics", channels=channels, members=["ana"])
        questions, group = created["channels"][1:3]
        self.act("ana", "publish", channel=questions, message="Is the exam open book?")
        self.act("ana", "publish", channel=group, message="@bia we are done")

        bia = self.log_in("bia", "/#@")
        wait_for_texts(bia, "#home-waiting .excerpt", ["Is the exam open book?"])
        bia.expect_text("#home-mentions .place").to_match("Group 1.*Optics")
        self.assertEqual(bia.find_all("#spaces li li"), [])
        self.check_screen(bia, "team-home-with-a-course")
        bia.find("#home-waiting a").click()
        bia.expect(lambda: len(bia.find_all("#spaces li li"))).to_equal(32)
        wait_for_texts(bia, "#space-tabs li bdi", ["Questions"])
        self.check_screen(bia, "long-space")

        bia.set_viewport(*PHONE)
        bia.open(f"/#{group}")
        self.check_screen(bia, "long-space")
        bia.find("#all-channels").click()
        bia.find("#spaces li li:nth-child(4) a").click()
        wait_for_texts(bia, "#space-tabs li bdi", ["Group 2"])
