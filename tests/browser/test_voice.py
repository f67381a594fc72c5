"""Voice messages, with Chromium's fake microphone. `voice_playback` tries them in the other browsers."""

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase

WATCH_MICROPHONE = """
    const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
    window.tracks = [];
    navigator.mediaDevices.getUserMedia = async (constraints) => {
      const stream = await open(constraints);
      tracks.push(...stream.getTracks());
      return stream;
    };
"""
IS_RELEASED = "return tracks.length > 0 && tracks.every((track) => track.readyState === 'ended')"
NO_MICROPHONE = """
    navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException('', 'NotFoundError'));
"""
REFUSE_POSTS = """
    const send = fetch;
    const refusal = { status: 'erro', erro: 'sem_permissao', description: 'Sem permissão.' };
    window.fetch = async (url, options) =>
      String(url).includes('publish') ? Response.json(refusal, { status: 403 }) : send(url, options);
"""
REQUESTED_URLS = "return performance.getEntriesByType('resource').map((each) => each.name).join()"


class VoiceTests(BrowserCase):
    def record(self, person):
        person.find("#record").click()
        person.find("#voice .recording")
        person.wait_until(lambda: person.find("#voice [role=timer]").text >= "0:01", "a second of sound")

    def play(self, person, place):
        person.find(f"{place} .toggle").click()
        has_played = f"return document.querySelector('{place} audio').currentTime > 0"
        person.wait_until(lambda: person.run(has_played), "playback")

    def test_recording_stays_in_its_draft_until_it_is_sent_or_discarded(self):
        for channel in ("geral", "outro"):
            self.page.write("channel", channel=channel)
        ana = self.person("ana")
        ana.log_in("/#geral")
        ana.set_viewport(360, 640)
        ana.run(WATCH_MICROPHONE)

        self.record(ana)
        self.check_screen(ana, "voice-recording")
        ana.run("location.hash = '#outro'")
        ana.wait_until_gone("#voice *")
        ana.expect(lambda: ana.run(IS_RELEASED)).to_be_true()
        ana.run("location.hash = '#geral'")
        self.play(ana, "#voice")
        self.check_screen(ana, "voice-recorded")
        ana.find("#voice .discard").click()
        self.assertNotRegex(ana.run(REQUESTED_URLS), "api/(upload|file)")

        self.record(ana)
        ana.send_posts("ouçam")
        ana.expect(lambda: ana.run(IS_RELEASED)).to_be_true()
        ana.expect_text(".post .player").to_match(r"0:00 / 0:(?!00)\d\d")
        ana.expect(lambda: ana.run(REQUESTED_URLS)).not_to_contain("api/file/")
        (post,) = self.page.write("history", channel="geral")["messages"]
        self.assertEqual([file["tipo"] for file in post["arquivos"]], ["audio/webm"])
        ana.expect(ana.post_texts).to_equal(["ouçam"])
        ana.find(".post .player input").send_keys(Keys.ARROW_RIGHT)
        self.page.write("channel", channel="outro")
        ana.run("location.hash = '#outro'")
        ana.wait_until_gone(".post .player")
        ana.run("location.hash = '#geral'")
        ana.expect_text(".post .player").to_contain("0:01 /")
        ana.find(".post .player input").send_keys(Keys.HOME)
        ana.driver.set_network_conditions(offline=True, latency=0, throughput=-1)
        ana.find(".post .toggle").click()
        ana.wait_until(lambda: "0:00" not in ana.find(".post .player").text, "the player's error")
        self.check_screen(ana, "voice-offline")
        ana.driver.delete_network_conditions()
        ana.find(".post .speed").click()
        self.play(ana, ".post")
        ana.expect(lambda: ana.run("return document.querySelector('audio').playbackRate")).to_equal(1.5)

        self.record(ana)
        ana.run(REFUSE_POSTS)
        ana.find("#send").click()
        ana.expect(lambda: ana.find("#unsent a[href^='blob:']").get_attribute("download")).to_match(
            r"\.webm$"
        )

        ana.run(NO_MICROPHONE)
        ana.find("#text").send_keys("texto")
        ana.find("#record").click()
        ana.find("#voice [role=alert]")
        self.check_screen(ana, "voice-sent")
        self.assertEqual([error for error in ana.console_errors() if "DISCONNECTED" not in error], [])
