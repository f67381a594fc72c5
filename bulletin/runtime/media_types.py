"""Guesses the media type of an attachment from its name."""

import mimetypes
from pathlib import PurePosixPath
from typing import Final

_FROM_PHONES: Final = {".webp": "image/webp", ".m4a": "audio/mp4", ".opus": "audio/ogg", ".ogg": "audio/ogg"}
"""Python knows these only from the system's own table, which a container lacks, or by a name that browsers don't play."""


def guess_media_type(name: str) -> str | None:
    # The slash keeps a name such as "data:a.png" from being read as a URL.
    return _FROM_PHONES.get(PurePosixPath(name).suffix.lower()) or mimetypes.guess_type(f"/{name}")[0]
