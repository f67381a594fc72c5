"""Tests of the browser's language and the device's time zone."""

from datetime import datetime
from zoneinfo import ZoneInfo

from tests.browser.base import BrowserCase

SHOWN_TIMES = "return [...document.querySelectorAll('#list time')].map((time) => time.textContent)"


class LocaleTests(BrowserCase):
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
