"""A file's address, copied from one person's page and opened by another."""

import json
from functools import partial
from io import BytesIO
from urllib.request import Request, urlopen

from PIL import Image
from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.select import Select

from tests.browser.base import IS_DOWNLOADED
from tests.browser.class_case import PASSWORD, ClassCase
from tests.browser.other_browsers import FirefoxPerson, WebKitPerson
from tests.browser.screen_sizes import COMPUTER
from tests.equipment.torture.forked import run
from tests.support.optional import FIREFOX, GECKODRIVER, WEBKIT, XVFB, require

ADDRESSES = """
    const nodes = document.querySelectorAll('[href], [src], [srcset]');
    return [...nodes].map((each) => `${each.href} ${each.src} ${each.srcset}`).join(' ');
"""

LINK_AFTER_EVENT = """
    const [link, type] = arguments;
    link.addEventListener(type, (event) => event.preventDefault(), { once: true });
    link.dispatchEvent(new MouseEvent(type, { bubbles: true, cancelable: true }));
    return link.origin;
"""

RECORD_DRAG = """
    addEventListener('dragstart', (event) => {
      window.dragged = new URL(event.dataTransfer.getData('text/uri-list')).origin;
      event.preventDefault();
    });
"""


class FileLinkTests(ClassCase):
    def setUp(self):
        super().setUp()
        self.upload("lista.pdf", b"%PDF")
        picture = BytesIO()
        Image.new("RGB", (40, 30)).save(picture, "PNG")
        self.path = f"/api/file/{self.upload('quadro.png', picture.getvalue())}/quadro.png"

    def upload(self, name, content):
        address = f"{self.page.address}/api/files/{name}?user=marta&channel=Calculo"
        headers = {"Authorization": f"Bearer {self.tokens['marta']}"}
        with urlopen(Request(address, content, headers, method="PUT")) as response:
            return json.load(response)["id"]

    def follow_link_on_another_site(self, person, path):
        other_site = self.page.address.replace("127.0.0.1", "localhost")
        person.driver.get(f"{other_site}/nothing")
        person.run("location = arguments[0]", self.page.address + path)

    def expect_picture(self, person):
        shown = partial(person.run, "return [document.contentType, location.pathname + location.search]")
        person.expect(shown).to_equal(["image/png", self.path])

    def check_links(self, person):
        self.follow_link_on_another_site(person, self.path)
        person.find("p#login")
        person.log_in_with_password(PASSWORD, "/#Calculo")
        person.expect(lambda: person.run(IS_DOWNLOADED, person.find(".picture img"))).to_be_true()
        self.assertNotIn("user=", person.run(ADDRESSES))
        for path in (self.path, f"{self.path}#page=2", f"{self.path}?user=marta"):
            self.follow_link_on_another_site(person, path)
            self.expect_picture(person)
        person.open(f"{self.path}?user=marta")
        self.expect_picture(person)

    def test_address_names_nobody_and_opens_as_the_current_user(self):
        pupil = self.person("bia", language="en")
        self.check_links(pupil)
        pupil.open(f"/api/file/{'0' * 32}/deleted.pdf")
        pupil.find("p#missing")
        # Nobody is logged in any more, but the cookie with her token stays.
        pupil.run("localStorage.clear(); localStorage['bulletin / visited'] = 'yes'")
        pupil.open()
        pupil.find("#login-name")
        pupil.open(f"{self.path}?user=bia")
        pupil.find("p#login")
        self.check_screen(pupil, "file-needs-login")

    def test_address_opens_after_safari_has_cleared_the_storage(self):
        pupil = self.person("bia", language="en")
        pupil.log_in_with_password(PASSWORD, "/#Calculo")
        pupil.expect(lambda: "bulletin-read" in pupil.run("return document.cookie")).to_be_true()
        pupil.open(f"/api/file/{'0' * 32}/deleted.pdf")
        pupil.find("p#missing")
        pupil.run(
            "localStorage.clear(); document.cookie = `bulletin-user${location.port}=; Path=/; Max-Age=0`"
        )
        pupil.open(self.path)
        self.expect_picture(pupil)

    def test_address_is_copied_with_the_public_url_and_followed_with_the_pages_own(self):
        run("bulletin-admin", "--data", self.board.folder, "page", "http://board.invalid").check_returncode()
        pupil = self.person("bia")
        pupil.log_in_with_password(PASSWORD, "/#Calculo")
        link = pupil.find("a[href*='lista.pdf']")
        after = partial(pupil.run, LINK_AFTER_EVENT, link)
        pupil.expect(lambda: after("contextmenu")).to_equal("http://board.invalid")
        self.assertEqual(after("click"), self.page.address)
        pupil.run(RECORD_DRAG)
        ActionChains(pupil.driver).drag_and_drop_by_offset(link, 0, -60).perform()
        pupil.expect(lambda: pupil.run("return window.dragged")).to_equal("http://board.invalid")

    def test_other_browsers_send_the_cookies_after_a_link_on_another_site(self):
        require(FIREFOX, GECKODRIVER, WEBKIT, XVFB)
        for cls in (FirefoxPerson, WebKitPerson):
            person = cls(self.page, "bia", "en-US")
            self.addCleanup(person.quit)
            self.check_links(person)

    def test_anonymous_question_and_its_edit_warn_of_an_address_with_a_name(self):
        pupil, address = self.enter("bia", COMPUTER), self.page.address + self.path
        pupil.find("#ask-title").send_keys("O que diz o quadro?", Keys.ENTER)
        pupil.press(f"{address}?user=bia&view=1")
        pupil.expect_all("#ask-audience [value=anonymous]:disabled").to_be_absent()
        Select(pupil.find("#ask-audience")).select_by_value("anonymous")
        pupil.find("#ask-send").click()
        pupil.find("#question footer")
        self.check_screen(pupil, "named-link")
        pupil.confirm()
        pupil.press_action(pupil.find("[data-key='post 8']"), "edit")
        pupil.find("#text").send_keys(f" ({address}?user=bia)", Keys.ENTER)
        pupil.confirm()
        pupil.expect(lambda: self.act("jp", "history")["messages"][-1]["message"]).to_equal(
            f"O que diz o quadro?\n\n{address}?view=1 ({address})"
        )
