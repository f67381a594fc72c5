"""Scales a JPEG or a still PNG down to a preview in WebP."""

from io import BytesIO
from typing import Final

from PIL import ExifTags, Image, JpegImagePlugin, PngImagePlugin

PIXELS_MAX: Final = 4096 * 4096
"""Counted after a JPEG's decoder has reduced the picture, to as little as an eighth of each side."""

PHOTO_QUALITY: Final = 70
SCREENSHOT_QUALITY: Final = 88
"""For PNG, which usually has text."""

TALL_RATIO: Final = 3
"""The page shows only the top of a taller picture, at full width. See ``model/dimensions.js``."""

THUMBNAIL_SIDE_MAX: Final = 128
COLOR_PROFILE_BYTES_MAX: Final = 4096

_UPRIGHT: Final = {
    2: Image.Transpose.FLIP_LEFT_RIGHT,
    3: Image.Transpose.ROTATE_180,
    4: Image.Transpose.FLIP_TOP_BOTTOM,
    5: Image.Transpose.TRANSPOSE,
    6: Image.Transpose.ROTATE_270,
    7: Image.Transpose.TRANSVERSE,
    8: Image.Transpose.ROTATE_90,
}
"""The correction for each Exif orientation."""

_SIDEWAYS: Final = frozenset({5, 6, 7, 8})


def make_preview(original: bytes, box: tuple[int, int]) -> bytes:
    """Return a preview that fits into the box, or no bytes if the original is the better choice.

    A damaged picture can raise any exception.
    """
    is_png = original.startswith(b"\x89PNG")
    # Unlike `Image.open`, these classes never hand the file to another decoder.
    decoder = PngImagePlugin.PngImageFile if is_png else JpegImagePlugin.JpegImageFile
    image: Image.Image = decoder(BytesIO(original))
    orientation = _orientation(image)
    width, height = image.size[::-1] if orientation in _SIDEWAYS else image.size
    if height > TALL_RATIO * width and max(box) > THUMBNAIL_SIDE_MAX:
        return b""
    scale = min(1, box[0] / width, box[1] / height)
    size = max(1, round(image.width * scale)), max(1, round(image.height * scale))
    image.draft(None, size)
    is_deep_gray = image.mode.startswith("I")  # Pillow would clip its 16 bits to white
    if image.width * image.height > PIXELS_MAX or getattr(image, "is_animated", False) or is_deep_gray:
        return b""
    profile = _color_profile(image)
    mode = "RGBA" if image.has_transparency_data else "RGB"
    if image.mode != mode:  # otherwise `convert` makes a copy
        image = image.convert(mode)
    image = image.resize(size, Image.Resampling.LANCZOS, reducing_gap=2)
    if orientation in _UPRIGHT:
        image = image.transpose(_UPRIGHT[orientation])
    output = BytesIO()
    image.save(output, "WEBP", quality=SCREENSHOT_QUALITY if is_png else PHOTO_QUALITY, icc_profile=profile)
    # A small saving is not worth the loss of detail, nor a second download for the viewer.
    return output.getvalue() if output.tell() <= len(original) * 3 // 4 else b""


def check_pillow() -> None:
    """Scale a valid picture of each format. Any exception means that previews don't work at all."""
    for kind in ("JPEG", "PNG"):
        sample = BytesIO()
        Image.new("RGB", (16, 16)).save(sample, kind)
        make_preview(sample.getvalue(), (8, 8))


def _orientation(image: Image.Image) -> int:
    """Read the orientation as browsers do. ``getexif`` would also obey XMP, and decode a PNG of any size."""
    exif = Image.Exif()
    exif.load(image.info.get("exif", b""))
    return int(exif.get(ExifTags.Base.Orientation, 1))


def _color_profile(image: Image.Image) -> bytes:
    """Return the ICC profile if it suits the preview. Without it, a phone's wide-gamut photo looks pale."""
    profile: bytes = image.info.get("icc_profile") or b""
    color_space = profile[16:20]
    return profile if color_space == b"RGB " and len(profile) <= COLOR_PROFILE_BYTES_MAX else b""
