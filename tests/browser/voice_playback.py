"""Records in Chromium and Firefox, and plays both recordings there and in WebKitGTK.

Run it with ``python -m twisted.trial tests.browser.voice_playback``. Firefox needs an audio output, such as
PulseAudio's null sink. With ``RECORD_SECONDS=300``, the recordings run into their limit.
"""

import os

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.browser.driver import Person
from tests.browser.other_browsers import FirefoxPerson, WebKitPerson
from tests.equipment.torture.waiting import until

SECONDS = int(os.environ.get("RECORD_SECONDS", "30"))


class PlaybackTests(BrowserCase):
    timeout = 900

    def start(self, cls):
        person = cls(self.page, cls.__name__, "en-US")
        self.addCleanup(person.quit)
        person.log_in("/#geral")
        return person

    def finish_recording(self, person):
        def is_done():
            clock = person.run("return document.querySelector('#voice [role=timer]')?.textContent")
            return clock is None or clock >= f"{SECONDS // 60}:{SECONDS % 60:02}"

        until(is_done, lambda: "the recording's end", SECONDS + 60, every=1)
        person.find("#send").click()

    def check_playback(self, person, post):
        player = f".post[data-key='post {post['seq']}'] .player"

        def audio(expression):
            return person.run(f"return document.querySelector(arguments[0])?.{expression}", f"{player} audio")

        position = person.find(f"{player} input")
        length = int(position.get_attribute("max"))
        person.find(f"{player} .toggle").click()
        person.wait_until(lambda: audio("currentTime > 1"), "playback")
        self.assertApproximates(audio("duration"), length, 2)
        for _ in range(2):
            person.find(f"{player} .speed").click()
        person.run(
            "arguments[0].value = arguments[1]; arguments[0].dispatchEvent(new Event('change'))",
            position,
            length - 6,
        )
        self.assertTrue(audio("ended") or not audio("paused"), "playback had ended before the seek")
        person.wait_until(lambda: audio("ended"), "the end")
        self.assertApproximates(audio("currentTime"), length, 2)
        self.assertEqual((audio("playbackRate"), audio("played.length")), (2, 2))
        print(person.name, post["arquivos"], audio("duration"), flush=True)

    def test_recordings_play_and_seek_in_every_browser(self):
        self.page.write("channel", channel="geral")
        authors = [self.start(cls) for cls in (Person, FirefoxPerson)]
        for person in authors:
            person.find("#record").send_keys(Keys.ENTER)
            person.find("#voice .recording")
        for person in authors:
            self.finish_recording(person)
        authors[0].find(".post[data-key='post 2']")
        for person in (*authors, self.start(WebKitPerson)):
            for post in self.page.write("history", channel="geral")["messages"]:
                self.check_playback(person, post)
            if folder := os.environ.get("SCREENSHOTS"):
                person.save_screenshot(f"{folder}/voice-{person.name}.png")
