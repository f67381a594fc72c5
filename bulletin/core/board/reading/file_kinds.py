"""The kinds of attachments that a search can select, as in ``has:photo``.

The search index has the words of file names, so a kind's extensions find its candidates without a scan.
"""

from enum import Enum


class FileKind(Enum):
    """A kind of attachment: the prefix of its media types, and its file name extensions."""

    IMAGE = "image/", "avif bmp gif heic heif jfif jpeg jpg png svg tif tiff webp"
    VIDEO = "video/", "3gp avi m4v mkv mov mp4 mpeg mpg ogv webm wmv"
    AUDIO = "audio/", "aac aiff amr flac m4a mp3 mp4 oga ogg opus wav weba webm wma"
    PDF = "application/pdf", "pdf"

    def __init__(self, type_prefix: str, extensions: str) -> None:
        self.type_prefix = type_prefix
        self.extensions = tuple(extensions.split())


def file_kind(name: str, media_type: str) -> FileKind | None:
    """Classify a file by its extension. The media type tells audio from video in the same container."""
    extension = name.rpartition(".")[2].lower()
    kinds = [kind for kind in FileKind if extension in kind.extensions]
    return max(kinds, key=lambda kind: media_type.lower().startswith(kind.type_prefix), default=None)
