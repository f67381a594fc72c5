"""Tests of mentions and of the layout in scripts other than Latin."""

from selenium.webdriver.common.keys import Keys

from bulletin.core.server.feed.people import SMALL_BOARD_PEOPLE
from tests.browser.base import BrowserCase

EDGES = """
    return [...document.querySelectorAll(arguments[0])].map((each) => {
      const range = document.createRange();
      range.selectNodeContents(each);
      return Math.round(range.getBoundingClientRect()[arguments[1]]);
    });
"""
FIRST_CHARACTER = """
    const range = document.createRange();
    range.setStart(arguments[0].firstChild, 0);
    range.setEnd(arguments[0].firstChild, 1);
    return range.getBoundingClientRect().left;
"""


class ScriptTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.page.write("channel", channel="geral")

    def test_names_are_offered_while_typing_and_after_a_mention_that_missed(self):
        """The board is too large for the page to know everybody."""
        for user in "王小明", "田中", *(f"田{number}" for number in range(SMALL_BOARD_PEOPLE)):
            self.page.write("login", user=user)
        writer = self.person("ana")
        writer.log_in("/#geral")
        writer.find("#text").send_keys("请＠小明")
        writer.expect_text("#names bdi").to_equal("王小明")
        writer.press(Keys.ENTER)
        writer.expect_value("#text").to_equal("请@王小明 ")
        writer.press(Keys.ENTER)
        for typed, corrected in ("@田中さん、どうぞ", "@田中 さん、どうぞ"), ("＠田中 はい", "@田中 はい"):
            writer.send_posts(typed)
            writer.expect_text("#mention-hint .offer").to_equal("@田中")
            writer.find("#mention-hint .offer").click()
            writer.wait_for_posts([corrected])

        def stored_mentions():  # the page shows a correction before the board has stored it
            return [post.get("mencoes") for post in self.page.write("history", channel="geral")["messages"]]

        writer.expect(stored_mentions).to_equal([["王小明"], ["田中"], ["田中"]])

    def test_right_to_left_list_keeps_one_side_near_its_author(self):
        self.page.write("publish", user="مريم", channel="geral", message="- PDF الدرس\n- حل التمارين\n- C++")
        reader = self.person("ana")
        reader.log_in("/#geral")
        reader.find(".text li")
        for size in (1200, 800), (360, 740):
            reader.set_viewport(*size)
            reader.expect(lambda: len(set(reader.run(EDGES, ".text li > [dir]", "right")))).to_equal(1)
            reader.expect(
                lambda: min(reader.run(EDGES, ".text li", "left")) - reader.run(EDGES, ".who", "left")[0] < 20
            ).to_equal(True)
        self.check_code_keeps_its_order_in_a_right_to_left_post(reader)

    def check_code_keeps_its_order_in_a_right_to_left_post(self, reader):
        self.page.write("publish", user="דני", channel="geral", message="נסו את `--help` שוב\n```\nls\n```")
        reader.set_viewport(1200, 800)
        code = reader.find(".text code")
        reader.expect(lambda: reader.run(FIRST_CHARACTER, code) - code.rect["x"] < 10).to_equal(True)
        reader.expect(lambda: code.rect["x"] - reader.find(".who").rect["x"] < 400).to_equal(True)
