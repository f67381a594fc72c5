"""Attachments in the page: camera metadata, pictures and players, cancelled uploads, and edits."""

import base64
import io
import struct
import tempfile
import urllib.error
import urllib.request
import wave
import zlib
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from tests.browser.people import AXE
from tests.browser.test_chat import BrowserCase
from tests.browser.test_staying_current import MANUAL_TIMER

PICTURE = """
    const canvas = document.createElement('canvas');
    [canvas.width, canvas.height] = arguments;
    const context = canvas.getContext('2d');
    context.fillStyle = 'white';
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.fillStyle = 'black';
    context.font = '40px sans-serif';
    for (let y = 50; y < canvas.height; y += 60) context.fillText(`Line at ${y} of a long screenshot`, 20, y);
    return canvas.toDataURL(arguments[2]).split(',')[1];
"""

RECORD_UPLOADS = """
    const send = fetch;
    window.uploads = [];
    window.fetch = async (address, options) => {
      if (address !== 'api/upload') return send(address, options);
      const piece = JSON.parse(options.body);
      if (piece.part === 1) uploads.push(piece.file);
      else await window.secondPiece;
      return send(address, options);
    };
"""
HOLD_SECOND_PIECE = "window.secondPiece = new Promise((resolve) => (window.release = resolve))"

POSITION = b"GPS 48.8584 2.2945"
HEIC = b"\0\0\0\x18ftypheic\0\0\0\0mif1heic" + POSITION
TWO_PIECES = bytes(100_000)


def with_exif(png):
    chunk = b"eXIf" + b"II*\0\x08\0\0\0\0\0" + POSITION
    return (
        png[:33] + struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk)) + png[33:]
    )


def silence():
    content = io.BytesIO()
    with wave.open(content, "wb") as sound:
        sound.setparams((1, 2, 8000, 0, "NONE", ""))
        sound.writeframes(bytes(16000))
    return content.getvalue()


class AttachmentTests(BrowserCase):
    def test_attachments(self):
        """One board and one browser for all of it: starting them takes longer than each part."""
        self.page.write("channel", channel="geral")
        self.ana = self.person("ana")
        self.ana.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": MANUAL_TIMER})
        self.ana.log_in("/#geral")
        self.ana.find("#text")
        self.ana.run(RECORD_UPLOADS)
        self.a_photo_that_cannot_be_cleaned_waits_for_consent()
        self.a_png_loses_only_its_metadata()
        self.long_screenshots_stay_readable()
        self.removed_files_are_cancelled()
        self.an_upload_that_the_board_dropped_starts_again()
        self.editing_keeps_the_files()
        self.a_post_whose_file_was_dropped_keeps_its_attachments()
        self.a_picture_of_unknown_size_moves_nothing()
        self.a_failed_picture_is_loaded_again()
        self.the_viewer_closes_with_its_post()
        self.a_video_without_a_picture_can_be_heard_and_saved()
        self.a_reaction_does_not_disturb_a_player()
        self.closing_the_page_cancels_its_uploads()
        self.assertEqual([each for each in self.ana.complaints() if "/api/" not in each], [])

    def choose(self, files):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        for name, content in files.items():
            (Path(folder.name) / name).write_bytes(content)
        paths = "\n".join(f"{folder.name}/{name}" for name in files)
        self.ana.run("return document.getElementById('files')").send_keys(paths)

    def picture(self, width, height, media_type):
        return base64.b64decode(self.ana.run(PICTURE, width, height, media_type))

    def newest(self):
        return self.page.write("history", channel="geral", limit=1)["messages"][0]

    def send(self, text):
        """The files of the post, as the board has them."""
        self.ana.say(text)
        self.ana.sees([text])
        return self.newest()["arquivos"]

    def content(self, file):
        with urllib.request.urlopen(f"{self.page.address}/api/file/{file['id']}/x") as answer:
            return answer.read()

    def accessible(self):
        if AXE.exists():  # a test of the cluster's page says so where it is missing
            self.assertEqual(self.ana.barriers(), {})

    def a_photo_that_cannot_be_cleaned_waits_for_consent(self):
        ana = self.ana
        self.choose({"a.heic": HEIC, "misnamed.jpg": HEIC, "raw.dng": b"II*\0" + POSITION})
        ana.until(lambda: len(ana.all("#attached .asking")) == 3, "three questions")
        ana.say("Holiday")
        ana.find("#attached-state")
        self.accessible()
        self.assertEqual((ana.run("return uploads"), ana.all(".post")), ([], []))
        for _ in range(2):
            ana.find("#attached li:last-child .icon").click()
        ana.find("#attached .consent").click()
        ana.find("#send").click()
        ana.sees(["Holiday"])
        self.assertEqual(self.content(*self.newest()["arquivos"]), HEIC)

    def a_png_loses_only_its_metadata(self):
        png = self.picture(300, 200, "image/png")
        self.choose({"a.png": with_exif(png)})
        self.assertEqual(self.content(*self.send("A drawing")), png)

    def long_screenshots_stay_readable(self):
        ana = self.ana
        for size in ((1080, 12000), (12000, 1080)):
            self.choose({"long.jpg": self.picture(*size, "image/jpeg")})
            (file,) = self.send(f"A screenshot of {size}")
            self.assertEqual((file["largura"], file["altura"]), size)
            ana.find(".post:last-child .picture").click()
            ana.until(lambda: min(ana.find("dialog.large img").size.values()) > 500, "a readable size")
            self.accessible()
            ana.driver.switch_to.active_element.send_keys(Keys.ESCAPE)
            ana.until_gone("dialog.large")

    def has_upload(self, file):
        """Whether the board takes the last piece of a file, as it does only while it has the first."""
        data = base64.b64encode(TWO_PIECES[98304:]).decode()
        try:
            self.page.write("upload", user="ana", file=file, size=len(TWO_PIECES), part=2, data=data)
        except urllib.error.HTTPError as refusal:
            self.assertEqual(refusal.code, 404)
            return False
        return True

    def start_upload(self):
        """The id of an upload whose first piece the board has."""
        self.choose({"notes.bin": TWO_PIECES})
        progress = "return document.querySelector('#attached progress')?.value"
        self.ana.until(lambda: self.ana.run(progress), "the first piece")
        return self.ana.run("return uploads.at(-1)")

    def removed_files_are_cancelled(self):
        ana = self.ana
        for finished in (True, False):
            ana.run(HOLD_SECOND_PIECE)
            file = self.start_upload()
            if finished:
                ana.run("release()")
                ana.until_gone("#attached progress")
                self.assertTrue(self.has_upload(file))
            ana.find("#attached li .icon").click()
            ana.run("release()")
            ana.until(lambda file=file: not self.has_upload(file), "the board has dropped the file")

    def an_upload_that_the_board_dropped_starts_again(self):
        self.ana.run(HOLD_SECOND_PIECE)
        self.page.write("cancel_upload", user="ana", file=self.start_upload())
        self.ana.run("release()")
        self.assertEqual(self.content(*self.send("Notes")), TWO_PIECES)

    def editing_keeps_the_files(self):
        """Also without any text. Old clients still get a line for each."""
        ana = self.ana
        ana.act(ana.find(".post:last-child"), "edit")
        self.assertEqual(ana.find("#text").get_property("value"), "Notes")
        ana.say(Keys.BACKSPACE * len("Notes"))
        ana.find(".post:last-child .edited")
        self.assertIn("notes.bin", ana.find(".post:last-child .file").text)
        self.assertRegex(self.newest()["message"], r"\Anotes\.bin http\S+\Z")

    def a_post_whose_file_was_dropped_keeps_its_attachments(self):
        ana = self.ana
        uploaded = "return [...document.querySelectorAll('#attached progress')].map((each) => each.hidden)"
        self.choose({"a.txt": b"first", "b.txt": b"second"})
        ana.until(lambda: ana.run(uploaded) == [True, True], "two uploaded files")
        self.page.write("cancel_upload", user="ana", file=ana.run("return uploads.at(-1)"))
        ana.say("Both")
        ana.find("#notice.problem")
        ana.find("#send").click()
        ana.sees(["Both"])
        self.assertEqual([self.content(file) for file in self.newest()["arquivos"]], [b"first", b"second"])

    def post_by_script(self, name, content):
        """Posts a file as scripts do, without its width and height, and waits until the page has the post."""
        address = f"{self.page.address}/api/files/{name}?user=bia&channel=geral&message=Sent+{name}"
        urllib.request.urlopen(urllib.request.Request(address, content, method="PUT")).close()
        self.ana.sees([f"Sent {name}"])

    def a_picture_of_unknown_size_moves_nothing(self):
        ana = self.ana
        heights = set()
        for width, height in ((400, 300), (400, 900), (100, 2000), (900, 100)):
            self.post_by_script(f"{width}x{height}.png", self.picture(width, height, "image/png"))
            image = ana.find(".post:last-child img")
            ana.until(lambda image=image: image.get_property("naturalWidth"), "the picture")
            heights.add(image.size["height"])
        self.assertEqual(len(heights), 1)

    def a_failed_picture_is_loaded_again(self):
        """Also if the connection for events was never lost."""
        ana = self.ana
        ana.driver.execute_cdp_cmd("Network.enable", {})
        ana.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": ["*/api/file/*"]})
        self.choose({"late.png": self.picture(300, 200, "image/png")})
        self.send("Late")
        ana.find(".post:last-child .file")
        ana.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": []})
        ana.run("halfAMinutePasses()")
        ana.find(".post:last-child .picture")

    def the_viewer_closes_with_its_post(self):
        ana = self.ana
        post = ana.find(".post:last-child")
        ana.find(".post:last-child .picture").click()
        ana.find("dialog.large")
        secret = ana.run("return Object.entries(localStorage).find(([key]) => key.includes('secret'))[1]")[8:]
        self.page.write("delete", user="ana", channel="geral", seq=self.newest()["seq"], secret=secret)
        ana.until_gone("dialog.large")
        ana.until(lambda: ana.driver.switch_to.active_element == post, "the focus is on the post")

    def a_video_without_a_picture_can_be_heard_and_saved(self):
        """To a browser, a video whose codec it lacks is such a file."""
        self.post_by_script("clip.webm", silence())
        self.ana.find(".post:last-child audio")
        self.assertIn("clip.webm", self.ana.find(".post:last-child .file").text)

    def a_reaction_does_not_disturb_a_player(self):
        """A player that is detached for a moment loses the focus, and leaves full screen."""
        ana = self.ana
        player = ana.find(".post:last-child audio")
        ana.run("arguments[0].focus()", player)
        self.page.write("react", user="bia", channel="geral", seq=self.newest()["seq"], emoji="🎉")
        ana.find(".post:last-child .reactions")
        self.assertEqual(ana.driver.switch_to.active_element, player)

    def closing_the_page_cancels_its_uploads(self):
        ana = self.ana
        ana.run(HOLD_SECOND_PIECE)
        file = self.start_upload()
        ana.driver.refresh()
        ana.until(lambda: not self.has_upload(file), "the board has dropped the file")
