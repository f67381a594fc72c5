"""An author ticks the checkboxes of a post, and a reader sees that."""

from functools import partial

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase

PASSWORD = "a long password"
LIST = """Release:
- [ ] Write the *notes*, which take more than one line on the narrow screen of a phone
  - [x] Ask @bia
- [ ] Tag it
- No box here
1. [ ] Announce it"""
BOXES = "[...document.querySelectorAll('#list .text input')]"
HEIGHT = "return document.querySelector('#list .post').offsetHeight"


class CheckboxTests(BrowserCase):
    def expect_ticks(self, person, *expected):
        person.expect(lambda: person.run(f"return {BOXES}.map((box) => +box.checked)")).to_equal([*expected])

    def test_only_the_author_ticks(self):
        self.page.write("channel", channel="geral")
        ana, bia = self.person("ana"), self.person("bia")
        for person in bia, ana:
            person.log_in("/#geral")
        bia.set_viewport(390, 780)
        ana.find("#text").click()
        ana.run("document.execCommand('insertText', false, arguments[0])", LIST)
        ana.find("#send").click()
        self.expect_ticks(bia, 0, 1, 0, 0)
        bia.expect(lambda: bia.run(f"return {BOXES}.every((box) => box.disabled)")).to_equal(True)

        ana.find("#list .text input:enabled")
        height = ana.run(HEIGHT)
        ana.find("#list .text input:enabled").click()
        self.expect_ticks(bia, 1, 1, 0, 0)
        ana.expect(lambda: ana.run(HEIGHT)).to_equal(height)  # or the boxes would move under the finger
        bia.find("#list .edited")
        # Each tick redraws the post. The focus must stay, and a quick second tick must keep the first.
        ana.press(Keys.TAB, Keys.SPACE, Keys.TAB, Keys.SPACE, Keys.TAB, Keys.SPACE)
        for person in bia, ana:
            self.expect_ticks(person, 1, 0, 1, 1)
        ana.expect(lambda: ana.run(f"return {BOXES}.indexOf(document.activeElement)")).to_equal(3)
        copied = "getSelection().selectAllChildren(document.querySelector('#list .text')); return `${getSelection()}`"
        ana.expect(lambda: ana.run(copied)).to_contain("- [x] Tag it")
        self.check_screen(ana, "own-checkboxes")
        self.check_screen(bia, "checkboxes")

    def test_waiting_ticks_keep_an_edit_from_another_device(self):
        token = self.page.write("login", user="ana", password=PASSWORD)["token"]
        self.page.write("login", user="bia")
        laptop = partial(self.page.write, user="ana", token=token, dst="bia")
        seq = laptop("message", message="- [ ] milk\n- [ ] tea\n- [ ] rice")["seq"]
        ana = self.person("ana")
        ana.log_in_with_password(PASSWORD, "/#@bia")
        self.expect_ticks(ana, 0, 0, 0)

        ana.driver.execute_cdp_cmd("Network.enable", {})
        ana.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": ["*/api/*"]})
        for index in range(3):
            ana.find(f"[data-action='tick {index}']").click()
        self.expect_ticks(ana, 1, 1, 1)
        laptop("edit", seq=seq, message="- [ ] eggs\n- [ ] milk\n- [ ] tea\n- [ ] brown rice")
        ana.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": []})
        self.expect_ticks(ana, 0, 1, 1, 0)
        ana.expect_text("#list .text").to_contain("brown rice")
