"""Tests the page on a board with more people than its directory holds."""

from concurrent.futures import ThreadPoolExecutor

from selenium.webdriver.common.keys import Keys

from bulletin.core.server.feed.people import SMALL_BOARD_PEOPLE
from bulletin.roles.web.presence import PUSHED_USERS_MAX
from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run

STRANGERS = {
    "rui": "Rui Prado",
    "lk": "Łukasz Nowak",
    "vr": "Vitória Ramos",
    "pa": "Pedro Alves",
    "zr": "Zeca Reis",
}

RECORD_AUTHORS = """
    window.drawnAuthors = [];
    new MutationObserver((records) => {
        const added = records.flatMap(({ addedNodes }) => [...addedNodes]);
        const headers = new Set(added.flatMap((node) => [...node.querySelectorAll?.('.who') ?? []]));
        drawnAuthors.push(...[...headers].map(({ textContent }) => textContent));
    }).observe(document, { subtree: true, childList: true });
"""


class LargeBoardTests(BrowserCase):
    def rename(self, user, name):
        self.page.write("set", user=user, setting="apelido", value=name)

    def wait_for(self, selector, texts):
        self.ana.wait_until(lambda: [each.text for each in self.ana.find_all(selector)] == texts, texts)

    def test_opening_draws_each_post_once_with_its_authors_display_name(self):
        write, ana = self.page.write, self.person("ana")
        write("channel", channel="geral")
        for user, name in STRANGERS.items():
            write("login", user=user)
            self.rename(user, name)
            write("publish", user=user, channel="geral", message="oi")
        ana.inject(RECORD_AUTHORS)
        ana.log_in("/#geral")
        for people in (0, SMALL_BOARD_PEOPLE):
            with ThreadPoolExecutor(10) as pool:
                list(pool.map(lambda number: write("login", user=f"u{number}"), range(people)))
            ana.driver.refresh()
            ana.wait_for_channels()
            ana.find(".post")
            ana.expect(lambda: ana.run("return drawnAuthors")).to_remain([*STRANGERS.values()])

    def test_strangers_are_shown_found_and_forgotten(self):
        write = self.page.write
        users = [*(f"u{number}" for number in range(SMALL_BOARD_PEOPLE)), *STRANGERS]
        with ThreadPoolExecutor(10) as pool:
            list(pool.map(lambda user: write("login", user=user), users))
        for user, name in STRANGERS.items():
            self.rename(user, name)
        write("channel", user="rui", channel="geral")
        write("publish", user="rui", channel="geral", message="oi")
        ana = self.ana = self.person("ana")
        ana.log_in("/#geral")
        ana.set_viewport(390, 760)
        self.wait_for(".post .who", ["Rui Prado"])
        self.rename("rui", "Rui P. Prado")
        self.wait_for(".post .who", ["Rui P. Prado"])

        ana.find("#text").send_keys("@lukasz")
        self.wait_for("#names bdi:not(.muted)", ["Łukasz Nowak"])
        ana.press(Keys.TAB, "veja", Keys.ENTER)
        ana.wait_for_posts(["oi", "@Łukasz Nowak veja"])

        erased = run("bulletin-admin", "--data", self.board.folder, "users", "rui", "erase", "--yes")
        self.assertEqual(erased.returncode, 0, erased.stderr)
        ana.wait_until(lambda: "rui" not in ana.find("#list").text.lower(), "no trace of the erased author")

        for user in (*users[:PUSHED_USERS_MAX], "zr"):
            write("present", user=user)
        ana.open("/#@ninguem")
        ana.find("#nothing")
        ana.open("/#@zr")
        self.wait_for("#title", ["Zeca Reis"])
        ana.find("#privacy")

        ana.find("#menu").click()
        ana.find("#people .here[href='#@zr']")  # in a crowd, only a poll tells
        ana.find("#filter").send_keys("ramos vitoria", Keys.ENTER)
        self.wait_for("#title", ["Vitória Ramos"])

        ana.find("#menu").click()
        ana.find("#new-message-open").click()
        ana.paste(
            ana.find("#recipients"),
            "Nome;Fase;Nota\nAlves, Pedro;Cursando;7\nNunes, Beatriz\n"
            "Zeca Reis;Trancado\nVitória Ramos;Férias",
        )
        self.wait_for("#new-message .chips li", ["Pedro Alves"])
        for part in "unknown", "inactive", "columns-read":
            ana.find(f"#new-message .report .{part}")
        self.wait_for("#new-message .row-groups label:not(:has(:checked)) bdi", ["Férias"])
        ana.find("#recipients").send_keys("u299", Keys.ENTER)
        self.wait_for("#new-message .chips li", ["Pedro Alves", "u299"])
        self.check_screen(ana, "large-board-picker")
