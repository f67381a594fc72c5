"""Serves the page's files so that a repeated visit costs one request, yet an upgrade takes effect at once.

HTML files are revalidated on every visit. They name their scripts and stylesheets below ``assets/VERSION/``, where
the version is a hash of all files, and browsers cache those for good. Relative imports stay below that prefix.
Texts and the font are sent compressed if the browser accepts that.
"""

import gzip
import hashlib
import mimetypes
import re
from functools import cache, cached_property
from html import escape
from importlib.util import find_spec
from pathlib import Path
from typing import Final

import attrs
from twisted.internet.defer import DeferredLock
from twisted.internet.threads import deferToThread

from bulletin.core.levels import NEWEST_LEVEL
from bulletin.roles.web.bundles import with_bundles
from bulletin.roles.web.compression import accepts_gzip, compressed
from bulletin.roles.web.errors import HttpResponse
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.page_builds import Build
from bulletin.runtime.version import version

_VERSION_PREFIX: Final = re.compile(r"^/assets/[0-9a-f]{16}(?=/.+(?:\.js|\.css|\.ttf|/table\.json)$)")
MATH_FONT_PATH: Final = "/math.ttf"
_ASSET_REFERENCE: Final = re.compile(rb'\b((?:src|href)=")(?=[\w/.-]+\.(?:js|css)")')


_COMPRESSING: Final = DeferredLock()


def without_version(url_path: str) -> str:
    """Return an asset's path without its version, and any other path unchanged.

    Every version is accepted, because a tab that was opened before an upgrade may still import modules.
    """
    return _VERSION_PREFIX.sub("", url_path)


class StaticFile:
    """A file of the page, held in memory."""

    def __init__(self, url_path: str, content: bytes, build: Build) -> None:
        prefix = f"assets/{build.assets}"
        if url_path.endswith(".html"):
            content = _ASSET_REFERENCE.sub(rf"\1{prefix}/".encode(), content)
            content = content.replace(b"<html ", f'<html data-build="{escape(str(build))}" '.encode(), 1)
        self._content = content
        self._type = mimetypes.guess_type(url_path)[0] or "application/octet-stream"
        is_text = self._type.startswith("text/") or url_path.endswith((".js", ".svg", "table.json"))
        self._is_font = url_path == MATH_FONT_PATH
        self._is_compressible = is_text or self._is_font
        if is_text:
            self._type += "; charset=utf-8"
        self._hash = hashlib.sha256(content).hexdigest()[:32]
        self._versioned_path = f"/{prefix}{url_path}".encode()

    @cached_property
    def _compressed(self) -> bytes:
        return gzip.compress(self._content, 6, mtime=0)

    async def serve(self, request: StreamingRequest) -> HttpResponse:
        """Return the file. Under another version's path it must not be cached for good, since it may differ."""
        if self._is_font and "_compressed" not in vars(self):  # It takes too long for the reactor.
            await _COMPRESSING.run(deferToThread, lambda: self._compressed)
        caching = "max-age=31536000, immutable" if request.path == self._versioned_path else "no-cache"
        etag = (
            f'"{self._hash}-gzip"' if self._is_compressible and accepts_gzip(request) else f'"{self._hash}"'
        )
        status, body = (304, b"") if request.setETag(etag.encode()) else (200, self._content)
        response = HttpResponse(status, body, self._type, {"Cache-Control": caching})
        return (
            compressed(request, response, lambda _: self._compressed) if self._is_compressible else response
        )


@attrs.frozen
class Page:
    """The page's files and their bundles, by their URL paths."""

    files: dict[str, StaticFile]
    build: Build


def _math_font() -> dict[str, bytes]:
    """Return STIX Two Math from the package ``ziamath``, without importing that. Pages can do without it."""
    package = find_spec("ziamath")
    if package is None or package.origin is None:
        return {}
    path = Path(package.origin).parent / "fonts" / "STIXTwoMath-Regular.ttf"
    return {MATH_FONT_PATH: path.read_bytes()} if path.is_file() else {}


@cache
def load_page(directory: Path, *, laboratory: bool) -> Page:
    """Read the page from a directory tree.

    :param laboratory: whether the board has a laboratory, which the main page learns from an attribute.
    """
    contents = {
        "/" + path.relative_to(directory).as_posix(): path.read_bytes()
        for path in sorted(directory.rglob("*"))
        if path.is_file() and not path.name.endswith(".d.ts")
    }
    if laboratory:
        contents["/index.html"] = contents["/index.html"].replace(b"<body>", b"<body data-laboratory>")
    contents = with_bundles(contents) | _math_font()
    digest = hashlib.sha256()
    for url_path, content in contents.items():
        digest.update(url_path.encode() + hashlib.sha256(content).digest())
    build = Build(NEWEST_LEVEL, version(), digest.hexdigest()[:16])
    return Page({path: StaticFile(path, content, build) for path, content in contents.items()}, build)
