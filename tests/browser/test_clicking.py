"""The tests' own clicks reach their element on a page that is being redrawn."""

from urllib.parse import quote

from tests.browser.base import ScreenCase
from tests.browser.driver import Person

PAGE = """
    <style>button:not([hidden]) { display: block; height: 40px }</style>
    <div id="space"></div><button id="other" hidden>Other</button><button id="wanted">Wanted</button>
    <script>
        const clicked = [];
        document.onclick = ({ target }) => clicked.push(target.id);
        const move = () => (other.hidden = false);
        const replace = () => wanted.replaceWith(wanted.cloneNode(true));
        const once = (type, action) => wanted.addEventListener(type, action, { once: true });
        const moveInOverdueFrame = () => {
            requestAnimationFrame(move);
            for (const end = performance.now() + 100; performance.now() < end; );
        };
    </script>
"""


class ClickTests(ScreenCase):
    def setUp(self):
        self.ana = Person(None, "ana")
        self.addCleanup(self.ana.quit)

    def clicked_after(self, script):
        """Run a script on a new page, click the wanted button, and return the IDs that got a click."""
        self.ana.driver.get(f"data:text/html,{quote(PAGE)}")
        self.ana.run(script)
        self.ana.find("#wanted").click()
        return self.ana.run("return clicked")

    def test_element_that_moves_before_the_press_gets_the_only_click(self):
        self.assertEqual(self.clicked_after("once('pointermove', move)"), ["wanted"])

    def test_element_that_moves_after_scrolling_gets_the_only_click(self):
        script = "space.style.height = '200vh'; once('pointermove', move)"
        self.assertEqual(self.clicked_after(script), ["wanted"])

    def test_element_that_moves_before_the_release_gets_the_only_click(self):
        self.assertEqual(self.clicked_after("once('pointerdown', moveInOverdueFrame)"), ["wanted"])

    def test_element_that_is_replaced_gets_the_only_click(self):
        self.assertEqual(self.clicked_after("once('pointermove', replace)"), ["wanted"])

    def test_element_that_flees_from_the_press_gets_no_click(self):
        for event in "pointerdown", "mousedown", "focus":
            self.assertNotIn("wanted", self.clicked_after(f"once('{event}', move)"), event)
