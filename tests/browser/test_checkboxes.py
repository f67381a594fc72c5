"""An author ticks the checkboxes of a post, and a reader sees that."""

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase

LIST = """Release:
- [ ] Write the *notes*, which take more than one line on the narrow screen of a phone
  - [x] Ask @bia
- [ ] Tag it
- No box here
1. [ ] Announce it"""
BOXES = "[...document.querySelectorAll('#list .text input')]"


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

        ana.find("#list .text input:enabled").click()
        self.expect_ticks(bia, 1, 1, 0, 0)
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
