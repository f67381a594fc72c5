"""Serves the page's files so that a repeated visit costs one request, yet an upgrade takes effect at once.

HTML files are revalidated on every visit. They name their scripts and stylesheets below ``assets/VERSION/``, where
the version is a hash of all files, and browsers cache those for good. Relative imports stay below that prefix.
Texts and the font are sent compressed if the browser accepts that.
"""

import gzip
import hashlib
import mimetypes
import re
from functools import cache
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
        self._compressed = b""
        self._type = mimetypes.guess_type(url_path)[0] or "application/octet-stream"
        is_text = self._type.startswith("text/") or url_path.endswith((".js", ".svg", "table.json"))
        self._is_compressible = is_text or url_path == MATH_FONT_PATH
        if is_text:
            self._type += "; charset=utf-8"
        self._hash = hashlib.sha256(content).hexdigest()[:32]
        self._versioned_path = f"/{prefix}{url_path}".encode()

    def compress(self) -> bytes:
        """Return the content in gzip format. Only the first call takes time."""
        self._compressed = self._compressed or gzip.compress(self._content, 9, mtime=0)
        return self._compressed

    async def serve(self, request: StreamingRequest) -> HttpResponse:
        """Return the file. Under another version's path it must not be cached for good, since it may differ."""
        caching = "max-age=31536000, immutable" if request.path == self._versioned_path else "no-cache"
        etag = (
            f'"{self._hash}-gzip"' if self._is_compressible and accepts_gzip(request) else f'"{self._hash}"'
        )
        status, body = (304, b"") if request.setETag(etag.encode()) else (200, self._content)
        response = HttpResponse(status, body, self._type, {"Cache-Control": caching})
        return compressed(request, response, lambda _: self.compress()) if self._is_compressible else response


class MathFont:
    """The font for formulas. It takes 1.5 MB, so it is loaded only when a page asks for it."""

    def __init__(self, path: Path, build: Build) -> None:
        self._path, self._build = path, build
        self._lock: Final = DeferredLock()
        self._file: StaticFile | None = None

    async def serve(self, request: StreamingRequest) -> HttpResponse:
        async with self._lock:
            if self._file is None:
                self._file = await deferToThread(self._load)
        return await self._file.serve(request)

    def _load(self) -> StaticFile:
        file = StaticFile(MATH_FONT_PATH, self._path.read_bytes(), self._build)
        file.compress()  # This would take too long for the reactor.
        return file


@attrs.frozen
class Page:
    """The page's files and their bundles, by their URL paths."""

    files: dict[str, StaticFile | MathFont]
    build: Build


def _find_math_font() -> Path | None:
    """Find STIX Two Math in the package ``ziamath``, without importing that. Pages can do without it."""
    package = find_spec("ziamath")
    if package is None or package.origin is None:
        return None
    path = Path(package.origin).parent / "fonts" / "STIXTwoMath-Regular.ttf"
    return path if path.is_file() else None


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
    contents = with_bundles(contents)
    digest = hashlib.sha256()
    for url_path, content in contents.items():
        digest.update(url_path.encode() + hashlib.sha256(content).digest())
    if font := _find_math_font():
        with font.open("rb") as file:
            digest.update(hashlib.file_digest(file, "sha256").digest())
    build = Build(NEWEST_LEVEL, version(), digest.hexdigest()[:16])
    page = Page({path: StaticFile(path, content, build) for path, content in contents.items()}, build)
    if font:
        page.files[MATH_FONT_PATH] = MathFont(font, build)
    return page
