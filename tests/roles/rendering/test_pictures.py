"""Tests previews with the real worker, whose limits would also break a late import in Pillow."""

import sys
from io import BytesIO

from PIL import ExifTags, Image, ImageCms, ImageOps
from twisted.internet import reactor
from twisted.internet.process import ProcessReader, ProcessWriter
from twisted.internet.task import deferLater
from twisted.trial.unittest import TestCase

from bulletin.roles.rendering import pictures, process
from tests.support.pictures import picture

IMPORT = "from bulletin.roles.rendering import picture_worker as worker\n"


def white_corners(image):
    return [value > 127 for value in image.convert("L").resize((2, 2)).tobytes()]


class PictureTests(TestCase):
    def setUp(self):
        self.worker = process.PictureProcess(lambda: reactor)

    async def tearDown(self):
        self.worker.stop()
        while any(isinstance(reader, ProcessReader | ProcessWriter) for reader in reactor.getReaders()):
            await deferLater(reactor, 0.01)

    async def preview(self, original, box=(128, 128)):
        content = await self.worker.scale([original], box)
        return Image.open(BytesIO(content), formats=["WEBP"]) if content else None

    async def test_preview_keeps_proportions_colors_and_transparency(self):
        profile = ImageCms.ImageCmsProfile(ImageCms.createProfile("sRGB")).tobytes()
        for kind, mode, options, expected in (
            ("JPEG", "RGB", {"progressive": True, "icc_profile": profile}, "RGB"),
            ("JPEG", "L", {}, "RGB"),
            ("JPEG", "CMYK", {}, "RGB"),
            ("MPO", "RGB", {"save_all": True, "append_images": [Image.new("RGB", (8, 8))]}, "RGB"),
            ("PNG", "1", {}, "RGB"),
            ("PNG", "RGB", {"transparency": (0, 0, 0)}, "RGBA"),
            *(("PNG", mode, {}, "RGBA") for mode in ("RGBA", "LA", "P")),
        ):
            image = await self.preview(picture((400, 200), kind, mode, **options))
            self.assertEqual((image.size, image.mode), ((128, 64), expected), (kind, mode))
            self.assertEqual(white_corners(image), [True, False, False, False], (kind, mode))
            self.assertEqual(image.info.get("icc_profile"), options.get("icc_profile"))

    async def test_preview_is_upright_and_has_no_metadata(self):
        for orientation in range(10):
            exif = Image.Exif()
            exif.update({ExifTags.Base.Orientation: orientation, ExifTags.Base.Artist: "ana"})
            original = picture((400, 200), exif=exif, xmp=b"ana")
            expected = ImageOps.contain(ImageOps.exif_transpose(Image.open(BytesIO(original))), (128, 96))
            image = await self.preview(original, (128, 96))
            self.assertEqual((image.size, white_corners(image)), (expected.size, white_corners(expected)))
            self.assertEqual(image.info.keys() & {"exif", "xmp"}, set())

    async def test_unsuitable_pictures_have_no_preview(self):
        size, oversized = (200, 200), BytesIO()
        Image.new("1", (4097, 4096)).save(oversized, "PNG", compress_level=0)
        for name, original in {
            "empty": b"",
            "truncated": picture(size, "PNG")[:50_000],
            "another format": picture(size, "BMP"),
            "animated": picture(size, "PNG", save_all=True, append_images=[Image.new("RGB", size)]),
            "16 bits of gray": picture(size, "PNG", "I;16"),
            "tall": picture((100, 800), "PNG"),
            "already small": picture(size, "PNG", "1", compress_level=9),
            "oversized": oversized.getvalue(),
        }.items():
            self.assertIsNone(await self.preview(original, (960, 720)), name)
        self.assertEqual((await self.preview(picture((100, 800), "PNG"))).size, (16, 128))

    def test_size_of_a_preview_at_the_limits(self):
        pictures.check_pillow()
        self.patch(pictures, "PIXELS_MAX", 100 * 400)
        for size, box, expected in (
            ((100, 300), (129, 30), (10, 30)),
            ((100, 301), (129, 30), None),
            ((100, 400), (128, 40), (10, 40)),
            ((101, 400), (128, 40), None),
            ((40, 30), (128, 128), (40, 30)),
            ((400, 1), (10, 10), (10, 1)),
            ((1, 400), (10, 10), (1, 10)),
        ):
            content = pictures.make_preview(picture(size, "PNG"), box)
            self.assertEqual(Image.open(BytesIO(content)).size if content else None, expected, size)

    async def test_limits_end_one_job_and_the_next_one_works(self):
        program = (
            "worker.CPU_SECONDS_MAX = 0.1; worker.make_preview = lambda job, _: eval(job); worker.main()"
        )
        self.patch(process, "PICTURE_COMMAND", (sys.executable, "-c", IMPORT + program))
        for job in (b"bytes(300_000_000)[:1]", b"open(worker.__file__, 'rb').read()", b"sum(range(10**12))"):
            self.assertEqual(await self.worker.scale([job], (1, 1)), b"", job)
        self.assertEqual(await self.worker.scale([b"b'a'"], (1, 1)), b"a")

    async def test_broken_library_is_a_failure_of_the_worker_and_not_of_the_picture(self):
        original, command = picture((400, 200)), process.PICTURE_COMMAND
        program = "del worker.Image.Image.resize; worker.main()"
        self.patch(process, "PICTURE_COMMAND", (sys.executable, "-c", IMPORT + program))
        for is_failing in (False, True):
            with self.assertRaisesRegex(process.WorkerFailed, "resize"):
                await self.preview(original)
            self.assertEqual(self.worker.is_failing, is_failing)
        self.patch(process, "PICTURE_COMMAND", command)
        self.assertIsNotNone(await self.preview(original))
        self.assertFalse(self.worker.is_failing)

    async def test_worker_that_always_crashes_counts_as_failing(self):
        self.patch(process, "PICTURE_COMMAND", (sys.executable, "-c", "import os; os.kill(os.getpid(), 11)"))
        for is_failing in (False, True):
            self.assertIsNone(await self.preview(b"any"))
            self.assertEqual(self.worker.is_failing, is_failing)
