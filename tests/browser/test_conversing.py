"""A conversation as people know it: pictures, files, answers, reactions, and channels that change."""

import base64
import struct
import tempfile
import urllib.error
import urllib.request
from pathlib import Path

from selenium.webdriver.common.keys import Keys

from tests.browser.people import AXE
from tests.browser.test_chat import BrowserCase

PHOTO = """
    const canvas = document.createElement('canvas');
    [canvas.width, canvas.height] = [3000, 2000];
    canvas.getContext('2d').fillRect(0, 0, 1000, 2000);
    return canvas.toDataURL('image/jpeg').split(',')[1];
"""

PASTE = """
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', arguments[0]);
    clipboardData.items.add(new File(['x'], 'image.png', { type: 'image/png' }));
    const event = new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true });
    document.getElementById('text').dispatchEvent(event);
    return event.defaultPrevented;
"""


def turned(photo):
    """A photo with the data of a camera that was held upright."""
    entry = struct.pack("<HHIHH", 0x0112, 3, 1, 6, 0)
    data = b"Exif\0\0" + b"II*\0" + struct.pack("<IH", 8, 1) + entry + bytes(4)
    return photo[:2] + b"\xff\xe1" + struct.pack(">H", len(data) + 2) + data + photo[2:]


class ConversingTests(BrowserCase):
    def test_a_conversation(self):
        """One board and one browser for all of it: to start them takes longer than each part."""
        self.bia = self.page.write("login", user="bia", password="segredos")["token"]
        for name in ("geral", "outro", "turma"):
            self.page.write("channel", user="bia", channel=name, token=self.bia)
        ana = self.person("ana")
        ana.log_in("/#geral")
        ana.find("#text")
        for part in (
            self.cells_of_a_spreadsheet,
            self.files,
            self.a_weak_signal,
            self.answers,
            self.reactions,
            self.take_back_a_picture,
            self.channels,
        ):
            part(ana)
        self.assertEqual([each for each in ana.complaints() if "/api/" not in each], [])

    def accessible(self, person):
        if AXE.exists():  # a test of the cluster's page says so where it is missing
            self.assertEqual(person.barriers(), {})

    def newest(self):
        return self.page.write("history", channel="geral", limit=1)["messages"][0]

    def choose(self, person, **files):
        """Has somebody choose files, here given by their names and contents."""
        folder = tempfile.TemporaryDirectory(prefix="bulletin-browser-")
        self.addCleanup(folder.cleanup)
        paths = [Path(folder.name) / name for name in files]
        for path, content in zip(paths, files.values(), strict=True):
            path.write_bytes(content)
        person.run("return document.getElementById('files')").send_keys("\n".join(map(str, paths)))

    def cells_of_a_spreadsheet(self, ana):
        """They come with a picture of themselves, but people want the text. A picture alone is sent."""
        self.assertFalse(ana.run(PASTE, "10\t20"))
        self.assertEqual(ana.all("#attached li"), [])
        self.assertTrue(ana.run(PASTE, ""))
        ana.find("#attached li button").click()
        ana.until_gone("#attached")

    def files(self, ana):
        """A photo arrives upright, smaller, and without the camera's data; only pictures are shown."""
        photo = turned(base64.b64decode(ana.run(PHOTO)))
        svg = b"<svg xmlns='http://www.w3.org/2000/svg'/>"
        long = f"{'x' * 196}.txt"
        self.choose(ana, **{"quadro.jpg": photo, "lição #1 100%.svg": svg, "vazio.txt": b"", long: b"x"})
        self.accessible(ana)
        ana.say("O quadro")
        image = ana.find(".post:not(.waiting) .picture img")
        ana.until(lambda: ana.run("return arguments[0].naturalHeight", image) == 2048, "the photo, upright")
        self.assertEqual(ana.texts(), ["O quadro"])
        self.assertEqual(
            [each.text.split("\n")[0] for each in ana.all(".file")], ["lição #1 100%.svg", "vazio.txt", long]
        )
        ana.look(390, 800)
        wide = "const { scrollWidth, clientWidth } = document.getElementById('scroller'); return scrollWidth > clientWidth"
        self.assertFalse(ana.run(wide))  # a phone shows all of it, also with a long name
        ana.look(1200, 800)
        self.accessible(ana)
        with urllib.request.urlopen(image.get_property("src")) as answer:
            self.assertNotIn(b"Exif", answer.read())
        with urllib.request.urlopen(ana.find(".file").get_property("href")) as answer:
            self.assertEqual(answer.read(), svg)
        image.click()
        ana.find("dialog.large img")
        self.accessible(ana)
        ana.driver.switch_to.active_element.send_keys(Keys.ESCAPE)
        ana.until_gone("dialog.large")

    def a_weak_signal(self, ana):
        """Whoever sends during an upload need not wait for it, and a break costs no file."""
        content = bytes(range(256)) * 4000
        self.board.broker.kill()
        self.choose(ana, **{"aula.bin": content})
        ana.say("A aula")
        ana.until(lambda: ana.all("#attached-state:not(:empty)"), "told that the post waits for the file")
        self.board.broker.start()
        ana.sees(["A aula"])
        (file,) = self.newest()["arquivos"]
        with urllib.request.urlopen(f"{self.page.address}/api/file/{file['id']}/aula.bin") as answer:
            self.assertEqual(answer.read(), content)

    def answers(self, ana):
        """An answer shows the post as it is now, and leads to it."""
        seq = self.page.write("publish", user="bia", channel="geral", message="Quem vem?", token=self.bia)[
            "seq"
        ]
        ana.sees(["Quem vem?"])
        ana.act(ana.find(f"[data-key='post {seq}']"), "reply")
        self.accessible(ana)
        ana.say("Eu!")
        ana.sees(["@bia Eu!"])
        self.assertEqual(self.newest()["responde"], seq)
        self.assertIn("Quem vem?", ana.find(".quote").text)
        ana.find(".quote").click()
        self.assertEqual(ana.find(".found .text").text, "Quem vem?")
        self.page.write("delete", user="bia", channel="geral", seq=seq, token=self.bia)
        ana.until(lambda: "Quem vem?" not in ana.find("#list").text, "nothing of the deleted post")

    def reactions(self, ana):
        """They are added and taken back with a click, and are no news."""
        ana.act(ana.all(".post")[-1], "react")
        self.accessible(ana)
        ana.find(".emojis button").click()
        seq = self.newest()["seq"]
        ana.find("#channels [href='#outro']").click()
        self.page.write("react", user="bia", channel="geral", seq=seq, emoji="🎉", token=self.bia)
        ana.find("#channels [href='#geral']").click()
        ana.until(lambda: len(ana.all(".reactions button")) == 2, "two reactions")
        ana.find(".reactions button").click()
        ana.until(lambda: len(ana.all(".reactions button")) == 1, "one reaction")
        self.assertEqual(self.newest()["reacoes"], {"🎉": ["bia"]})

    def take_back_a_picture(self, ana):
        """The browser that sent it may correct and delete it without a password, and the file is gone at once."""
        post = ana.find(".post:has(.picture)")
        address = ana.find(".picture img").get_property("src")
        ana.act(post, "edit")
        ana.say(" de hoje")
        ana.sees(["O quadro de hoje"])
        self.assertEqual(len(ana.all(".picture")), 1)
        ana.act(post, "delete")
        ana.find("#question footer button:last-child").click()
        ana.until(lambda: not ana.all(".picture"), "no picture")
        with self.assertRaises(urllib.error.HTTPError) as refused:
            urllib.request.urlopen(address)
        self.assertEqual(refused.exception.code, 404)

    def channels(self, ana):
        """Whoever owns one changes its title, archives and deletes it. Its old address works until then."""

        def set_(setting, value):
            self.page.write("set", user="bia", channel="turma", setting=setting, value=value, token=self.bia)

        turma = "#channels [href='#turma']"
        set_("titulo", "Turma de 2027")
        ana.until(lambda: ana.find(turma).text.endswith("Turma de 2027"), "the title")
        ana.run("location.hash = '#turma'")
        ana.until(lambda: ana.find("#title").text == "#Turma de 2027", "the title")
        seq = self.page.write("publish", user="bia", channel="turma", message="Fim", token=self.bia)["seq"]
        self.page.write("react", user="bia", channel="turma", seq=seq, emoji="🎉", token=self.bia)
        for archived in (True, None, True):
            set_("arquivado", archived)
            ana.find(f".post:last-child .reactions button:{'disabled' if archived else 'enabled'}")
        ana.until_gone("#text")
        self.page.write("publish", user="bia", channel="outro", message="Aqui", token=self.bia)
        set_("removido", True)
        ana.until(lambda: not ana.all(turma), "the channel is gone")
        self.assertEqual(ana.find("#channels [href='#outro'] .count").text, "1")
