"""Tests of the media types that attachments get from their names."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.web.downloads import INLINE_TYPES
from bulletin.runtime.media_types import guess_media_type


class MediaTypeTests(SynchronousTestCase):
    def test_pictures_and_recordings_from_phones_are_shown_inline(self):
        names = ("STK-1.webp", "PTT-1.opus", "Gravação.M4A", "data:foto.JPG", "VID-1.mp4")
        self.assertLessEqual(set(map(guess_media_type, names)), INLINE_TYPES)
        self.assertIsNone(guess_media_type("webp"))
