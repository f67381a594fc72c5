"""Generates picture files."""

from io import BytesIO

from PIL import Image


def picture(size, kind="JPEG", mode="RGB", **options):
    """Return a barely compressed picture whose top left quarter is white. The rest is black or transparent."""
    image, output = Image.new("RGBA", size), BytesIO()
    image.paste("white", (0, 0, size[0] // 2, size[1] // 2))
    image.convert(mode).save(output, kind, **{"quality": 100, "compress_level": 0, **options})
    return output.getvalue()
