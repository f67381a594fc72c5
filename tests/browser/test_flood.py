"""A teacher finds a runaway bot, and deletes its flood."""

import re

from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run
from tests.recorded.sample_data import RUN_SHORT, command

HISTORY_REQUESTS = (
    "return performance.getEntriesByType('resource')"
    ".filter(({ name }) => name.includes('api/history')).length"
)


class FloodTests(BrowserCase):
    def test_flood_leaves_no_trace(self):
        def administer(*words):
            run("bulletin-admin", "--data", self.board.folder, *words).check_returncode()

        write, key = self.page.write, "bib_" + "k" * 32
        write("channel", channel="geral")
        write("add_bot", token=write("login", user="ana", password="segredo")["token"], name="robo", key=key)
        administer("users", "ana", "admin")
        administer("limits", "--rate", "on", "--exempt", "robo")
        write("channel", channel="outro")
        ana = self.person("ana")
        ana.open("/#outro")
        ana.find("#login-name").send_keys("ana\n")
        ana.find("input[type=password]").send_keys("segredo\n")
        ana.find("#text")
        write("channel", token=key, channel="lixo")
        for text in ("antes", "durante"):
            write("publish", user="bia", channel="geral", message=text)
            for _ in range(300):
                write("publish", token=key, channel="geral", message="spam")
        write("message", token=key, dst="ana", message="spam")

        ana.menu_entry("#open-people").click()
        ana.find("#busiest button").click()
        ana.find("#mute").click()
        ana.find("#delete-everything").click()
        ana.find("#delete-recent").click()
        ana.run("document.querySelector('#question form').requestSubmit()")
        ana.wait_until_gone("#question[open]")

        def wait_for_a_clean_sidebar():
            ana.wait_until(
                lambda: re.findall(r"\d+|lixo", ana.find("#side").text) == ["2"], "two unread posts"
            )

        wait_for_a_clean_sidebar()
        ana.driver.refresh()
        wait_for_a_clean_sidebar()
        ana.run("performance.clearResourceTimings(); location.hash = 'geral'")
        ana.wait_for_posts(["antes", "durante"])
        self.assertLessEqual(ana.run(HISTORY_REQUESTS), 2)
        write("publish", user="bia", channel="geral", message="depois")
        ana.wait_for_posts(["antes", "durante", "depois"])
        self.assertEqual(
            len(command("--broker", self.page.address, "read", "geral", program=RUN_SHORT).splitlines()), 3
        )
