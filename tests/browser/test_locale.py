"""Tests of the browser's language and the device's time zone."""

from datetime import datetime
from zoneinfo import ZoneInfo

from bulletin.core.errors import Code, Refusal
from bulletin.i18n import Language
from tests.browser.base import BrowserCase

SHOWN_TIMES = "return [...document.querySelectorAll('#list time')].map((time) => time.textContent)"


class LocaleTests(BrowserCase):
    def test_device_keeps_the_language_that_is_chosen_at_the_login_or_in_the_menu(self):
        self.page.write("channel", channel="geral")
        nuria = self.person("nuria", language="ca", size=(360, 640))

        def expect_language(tag):
            nuria.expect(lambda: nuria.run("return document.documentElement.lang")).to_equal(tag)

        nuria.open("/#geral")
        expect_language("en")
        nuria.find("#login-languages [lang=es]").click()
        nuria.find("#login-languages [lang=es][aria-current=true]")
        self.check_screen(nuria, "login-languages")
        nuria.set_viewport(1200, 800)
        nuria.log_in("/#geral")
        expect_language("es")
        refusal = nuria.run("return (await (await fetch('api/history?channel=none')).json()).message")
        self.assertEqual(refusal, Language("es").translate_refusal(Refusal(Code.NO_SUCH_CHANNEL)))
        entry = nuria.menu_entry("button[lang=pt]")
        self.check_screen(nuria, "menu-languages")
        entry.click()
        expect_language("pt-BR")
        nuria.open("/cluster")
        expect_language("pt-BR")

    def test_page_works_with_a_posix_locale_and_follows_the_time_zone(self):
        self.page.write("channel", channel="geral")
        ana = self.person("ana")
        ana.inject("Object.defineProperty(navigator, 'language', {value: 'pt_BR@posix'})")
        ana.log_in("/#geral")
        sent = []
        for zone in ("America/Sao_Paulo", "Asia/Kathmandu"):
            ana.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": zone})
            sent.append(zone)
            self.page.write("login", user=f"user{len(sent)}")
            self.page.write("publish", user=f"user{len(sent)}", channel="geral", message=zone)
            ana.wait_for_posts(sent)
            times = ana.find_all("#list time")
            written = [datetime.fromisoformat(time.get_attribute("datetime")) for time in times]
            self.assertEqual(len(written), len(sent))
            expected = [f"{time.astimezone(ZoneInfo(zone)):%H:%M}" for time in written]
            ana.expect(lambda: ana.run(SHOWN_TIMES)).to_equal(expected)
