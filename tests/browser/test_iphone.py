"""The page on an iPhone, which Chromium imitates: its keyboard, and the app on its Home Screen."""

import tempfile
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase

WIDTH, HEIGHT, ABOVE_KEYBOARD = 390, 664, 340
TABLET_WIDTH = 1180

COVER_WITH_KEYBOARD = """
    const height = arguments[0];
    for (const [name, value] of Object.entries({ height, offsetTop: innerHeight - height })) {
        Object.defineProperty(visualViewport, name, { value, configurable: true });
    }
    visualViewport.dispatchEvent(new Event('resize'));
"""
"""Safari keeps the window's size, and scrolls its visible part down to the field."""

REMOVE_KEYBOARD = """
    delete visualViewport.height;
    delete visualViewport.offsetTop;
    visualViewport.dispatchEvent(new Event('resize'));
"""
LAYOUT = """
    return arguments[0].map((selector) => {
        const { top, bottom } = document.querySelector(selector).getBoundingClientRect();
        return [top, bottom].map((edge) => Math.round(edge - visualViewport.offsetTop));
    });
"""
ADD_FOREIGN_STYLESHEET = """
    document.addEventListener('readystatechange', () => {
        const href = `http://localhost:${location.port}/basics/base.css`;
        document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href }));
    }, { once: true });
"""
INSTALLED_APP = """
    Object.defineProperties(navigator, { standalone: { value: true }, maxTouchPoints: { value: 5 } });
    window.shared = [];
    navigator.share = async ({ files: [file] }) => {
        if (window.isTapTooOld) throw new DOMException('', 'NotAllowedError');
        shared.push([file.name, await file.text()]);
    };
"""


class IphoneTests(BrowserCase):
    def setUp(self):
        super().setUp()
        self.page.write("channel", channel="geral")
        self.ana = self.person("ana")

    def layout_above_keyboard(self, *selectors, width=WIDTH):
        """Return the top and bottom of some elements, after checking that they are the same on Android.

        Android's keyboard shrinks the window. Safari's changes only the visual viewport.
        """
        ana = self.ana

        def layout():
            ana.wait_until_idle()
            return ana.run(LAYOUT, selectors)

        ana.set_viewport(width, ABOVE_KEYBOARD)
        on_android = layout()
        ana.set_viewport(width, HEIGHT)
        without_keyboard = layout()
        ana.run(COVER_WITH_KEYBOARD, ABOVE_KEYBOARD)
        ana.expect(layout).to_equal(on_android)
        ana.run(REMOVE_KEYBOARD)
        ana.expect(layout).to_equal(without_keyboard)
        return on_android

    def test_keyboard_leaves_half_of_the_room_to_the_thread(self):
        ana = self.ana
        self.page.write("publish", user="rui", channel="geral", message="Quem vem amanhã?")
        self.page.write("publish", user="bia", channel="geral", message="Eu vou", reply=1)
        ana.log_in("/#geral/1/replies")
        ana.find("#chain")
        ana.find("#text").send_keys(*["uma linha", Keys.SHIFT, Keys.ENTER, Keys.NULL] * 4, "a quinta")
        (top, bottom), _, (_, button_bottom) = self.layout_above_keyboard("#scroller", "#text", "#send")
        self.assertGreaterEqual(bottom - max(top, 0), ABOVE_KEYBOARD / 2)
        self.assertLessEqual(button_bottom, ABOVE_KEYBOARD)
        self.check_pickers_and_a_tablets_side_panel_stay_above_the_keyboard()

    def check_pickers_and_a_tablets_side_panel_stay_above_the_keyboard(self):
        ana = self.ana
        names = [f"colleague-{number}" for number in range(6)]
        for name in names:
            self.page.write("login", user=name)
        ana.set_viewport(*ana.size)
        ana.open("/#geral")
        ana.wait_until_gone("#chain")
        ana.find("#search-open").click()
        ana.find("#search.beside")
        self.layout_above_keyboard("#search", width=TABLET_WIDTH)
        ana.press(Keys.ESCAPE)

        ana.find("#emoji-open").click()
        ana.find(".emojis")
        self.layout_above_keyboard(".emojis")
        ana.press(Keys.ESCAPE)

        ana.set_viewport(TABLET_WIDTH, HEIGHT)
        ana.find("#new-message-open").click()
        ana.paste(ana.find("#new-message input"), "\n".join(names))
        ana.expect(lambda: len(ana.find_all("#new-message .chips li"))).to_equal(len(names))
        self.layout_above_keyboard("#new-message .chips")

    def test_page_starts_although_an_extension_has_added_a_stylesheet(self):
        """The page reads its media queries, to adjust them to the keyboard. It may not read foreign ones."""
        self.ana.inject(ADD_FOREIGN_STYLESHEET)
        self.ana.log_in("/#geral")
        self.assertTrue(self.ana.find("#text").is_enabled())
        self.ana.run("return new Promise((passed) => setTimeout(passed, 1500))")  # a reload would come first
        self.assertEqual(
            self.ana.run("return performance.getEntriesByType('navigation')[0].type"), "navigate"
        )

    def test_installed_app_opens_a_file_in_the_share_sheet(self):
        ana = self.ana
        ana.inject(INSTALLED_APP)
        ana.log_in("/#geral")
        file = Path(self.enterContext(tempfile.TemporaryDirectory()), "lição 1.txt")
        file.write_text("Leia o capítulo 2")
        ana.find_all("#files")[0].send_keys(str(file))
        ana.find("#attached li")
        ana.find("#send").click()
        link, shared = ".post:not(.waiting) a.file", [file.name, file.read_text()]
        ana.find(link).click()
        ana.expect(lambda: ana.run("return shared")).to_equal([shared])

        ana.run("window.isTapTooOld = true")
        ana.find(link).click()
        ana.expect_text("#question h2").to_equal(file.name)
        self.check_screen(ana, "downloaded-file")
        ana.run("window.isTapTooOld = false")
        ana.confirm()
        ana.expect(lambda: ana.run("return shared")).to_equal([shared, shared])

        ana.run("navigator.share = undefined")  # as without HTTPS
        ana.run("document.addEventListener('copy', () => (window.copies = 1))")
        ana.wait_until_gone("#question[open]")
        address = ana.driver.current_url
        ana.find(link).click()
        ana.confirm()
        ana.wait_until_gone("#question[open]")
        self.assertEqual((ana.run("return copies"), ana.driver.current_url), (1, address))
