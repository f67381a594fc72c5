"""A guest chooses a profile photo on a phone, and a colleague sees it until it is removed."""

import io
import json
from base64 import b64decode, b64encode
from urllib.request import Request, urlopen

from PIL import ExifTags, Image

from tests.browser.base import SAVE_NOW, STORED
from tests.browser.gestures import PASSWORD, click, fill, log_in
from tests.browser.school_case import SchoolCase

INVITATION, HOOK_KEY = "g" * 22, "bib_" + "k" * 32
LAPTOP, PHONE = (1280, 720), (360, 700)
NAME_FIELD = "#profile-fields > label input"
PICTURED_POSTS = """return [...document.querySelectorAll('.post:has(> .face img) > .text')]
    .map((text) => text.textContent)"""
FETCHED = (
    "return performance.getEntriesByType('resource').filter(({ name }) => name.includes('api/file/')).length"
)


class PhotoTests(SchoolCase):
    def setUp(self):
        super().setUp()
        key = self.page.setup_link().partition("=")[2]
        self.tokens = {"root": None, "omar": None}  # nobody can log in before the setup
        board = {"board_name": "Acme", "policy": "convite", "purpose": "equipe", "channel": "general"}
        self.tokens["root"] = self.write("root", "setup", key=key, password=PASSWORD, **board)["token"]

        # Omar takes the name of a revoked webhook.
        hook = self.write("root", "create_webhook", channel="general", name="omar", key=HOOK_KEY)
        body = json.dumps({"text": "By the webhook"}).encode()
        urlopen(
            Request(
                f"{self.page.address}/hooks/general/omar/{HOOK_KEY}",
                body,
                {"Content-Type": "application/json"},
            )
        ).close()
        self.write("root", "revoke_webhook", channel="general", webhook=hook["webhook"])
        self.write("root", "create_link", kind="invite", key=INVITATION, guest=True, channels=["general"])
        self.tokens["omar"] = self.write("omar", "login", password=PASSWORD, invite=INVITATION)["token"]
        self.write("omar", "publish", channel="general", message="By Omar")

    def arrive(self, person, size):
        person.set_viewport(*size)
        person.open("/#general")
        log_in(person)
        person.wait_for_posts(["By Omar"])
        return person

    def choose(self, person, name, content):
        path = self.page.folder / name
        path.write_bytes(content)
        person.find_all("#profile-photo input")[0].send_keys(str(path))

    def stored_photo(self):
        id_ = self.write("root", "find_people", names=["omar"])["people"][0]["photo"]
        return id_, b64decode(self.write("root", "download", file=id_)["parts"][0])

    def test_photo_is_cropped_shown_where_it_belongs_and_removed(self):
        # Turned upright, its centre is blue above and green below.
        picture, exif, content = Image.new("RGB", (900, 300), "red"), Image.Exif(), io.BytesIO()
        picture.paste("blue", (300, 0, 450, 300))
        picture.paste("lime", (450, 0, 600, 300))
        exif.update({ExifTags.Base.Orientation: 6, ExifTags.Base.Make: "Secret camera"})
        picture.save(content, "JPEG", exif=exif)

        head = self.arrive(self.head, LAPTOP)
        omar = self.arrive(self.person("omar", language="en", size=PHONE), PHONE)
        click(omar, "#menu")
        omar.menu_entry("#display-name").click()
        omar.find("#profile-photo")
        self.choose(omar, "notes.jpg", b"no picture")
        omar.find("#profile-photo .error")
        self.choose(omar, "me.jpg", content.getvalue())
        omar.find("#profile-photo canvas")
        self.check_screen(omar, "chosen-photo")
        fill(omar, NAME_FIELD, "Root")
        omar.confirm()
        omar.find("#question form > .error")
        self.assertNotIn("photo", self.write("root", "find_people", names=["omar"])["people"][0])
        fill(omar, NAME_FIELD, "omar")
        omar.confirm()
        omar.find("#me .face img")
        id_, jpeg = self.stored_photo()
        stored = Image.open(io.BytesIO(jpeg))
        strongest = [max(range(3), key=stored.getpixel((96, y)).__getitem__) for y in (5, 186)]
        self.assertEqual((stored.size, strongest, b"Secret" in jpeg), ((192, 192), [2, 1], False))

        head.expect(lambda: head.run(PICTURED_POSTS)).to_equal(["By Omar"])
        self.check_screen(head, "photo")
        click(head, ".post:has(.bot) .who")
        head.find("#person-card .face")
        head.expect_all("#person-card .face img").to_be_absent()
        head.run("document.querySelector('#person-card').close()")
        head.write_to("omar")
        head.find("#people .face img")
        head.run("location.hash = '#general'")
        head.expect(lambda: head.run(PICTURED_POSTS)).to_equal(["By Omar"])
        head.expect(lambda: head.run(FETCHED)).to_remain(1)

        click(
            head, ".post:has(> .face img) .who", "#card-manage", "#remove-details", "#question [value=photo]"
        )
        self.check_screen(head, "remove-photo")
        head.confirm()
        for person in head, omar:
            person.expect(lambda person=person: len(person.find_all(".face img"))).to_equal(0)
        head.expect(lambda: head.run(SAVE_NOW) or id_ in head.run(STORED)).to_equal(False)

        # A program can skip the cropping.
        content, id_ = io.BytesIO(), "ab" * 16
        Image.new("L", (1025, 8)).save(content, "JPEG")
        data = b64encode(content.getvalue()).decode()
        self.write("omar", "upload", file=id_, size=content.tell(), part=1, data=data)
        self.write("omar", "set_profile", photo=id_)
        head.expect(lambda: head.run(FETCHED) > 1).to_equal(True)
        head.expect(lambda: len(head.find_all(".face img"))).to_remain(0)
