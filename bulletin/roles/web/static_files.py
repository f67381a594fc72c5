"""Serves the page's files so that a repeated visit costs one request, yet an upgrade takes effect at once.

HTML files are revalidated on every visit. They name their scripts and stylesheets below ``assets/VERSION/``, where
the version is a hash of all files, and browsers cache those for good. Relative imports stay below that prefix.
Texts and the font are sent compressed if the browser accepts that.

Each language has a version of its own, so no cache can mix two languages. A file that is requested without a current
version, such as an HTML file, follows the device's choice of language, or else ``Accept-Language``.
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
from bulletin.i18n import DOMAIN, LANGUAGES, LOCALE_DIRECTORY, Language
from bulletin.roles.web.bundles import with_bundles
from bulletin.roles.web.compression import accepts_gzip, compressed
from bulletin.roles.web.errors import HttpResponse, preferred_language
from bulletin.roles.web.http_channel import StreamingRequest
from bulletin.roles.web.page_builds import Build
from bulletin.roles.web.page_texts import translate_file
from bulletin.runtime.version import version

_VERSION_PREFIX: Final = re.compile(r"^/assets/[0-9a-f]{16}(?=/.+(?:\.js|\.css|\.ttf|/table\.json)$)")
MATH_FONT_PATH: Final = "/math.ttf"
_ASSET_REFERENCE: Final = re.compile(r'\b((?:src|href)=")(?=[\w/.-]+\.(?:js|css)")')


def without_version(url_path: str) -> str:
    """Return an asset's path without its version, and any other path unchanged.

    Every version is accepted, because a tab that was opened before an upgrade may still import modules.
    """
    return _VERSION_PREFIX.sub("", url_path)


@cache
def _version_prefix(build: Build, language: Language) -> str:
    return "assets/" + hashlib.sha256(f"{build.assets} {language.code}".encode()).hexdigest()[:16]


class _Body:
    """The bytes of a file in one language."""

    def __init__(self, content: bytes) -> None:
        self.content: Final = content
        self.hash: Final = hashlib.sha256(content).hexdigest()[:32]

    @cached_property
    def gzipped(self) -> bytes:
        return gzip.compress(self.content, 9, mtime=0)


class StaticFile:
    """A file of the page, held in memory. It is translated and compressed at the first request for that."""

    def __init__(self, url_path: str, content: bytes, build: Build) -> None:
        self._url_path, self._build = url_path, build
        self.source: Final = _Body(content)
        self._bodies: Final[dict[Language, _Body]] = {}
        self._type = mimetypes.guess_type(url_path)[0] or "application/octet-stream"
        is_text = self._type.startswith("text/") or url_path.endswith((".js", ".svg", "table.json"))
        self._is_compressible = is_text or url_path == MATH_FONT_PATH
        self._is_translatable = url_path.endswith((".html", ".js", "/manifest.json"))
        if is_text:
            self._type += "; charset=utf-8"

    async def serve(self, request: StreamingRequest) -> HttpResponse:
        """Return the file. Under another version's path it must not be cached for good, since it may differ."""
        language = self._language_in_path(request.path)
        if language:
            headers = {"Cache-Control": "max-age=31536000, immutable"}
        else:
            headers = {"Cache-Control": "no-cache", "Vary": "Accept-Language"}
        body = self._body(language or preferred_language(request)) if self._is_translatable else self.source
        etag = f'"{body.hash}-gzip"' if self._is_compressible and accepts_gzip(request) else f'"{body.hash}"'
        status, content = (304, b"") if request.setETag(etag.encode()) else (200, body.content)
        response = HttpResponse(status, content, self._type, headers)
        return compressed(request, response, lambda _: body.gzipped) if self._is_compressible else response

    def _language_in_path(self, path: bytes) -> Language | None:
        """Return the language whose current version a path names, if there is one."""
        for language in map(Language, LANGUAGES):
            if path == f"/{_version_prefix(self._build, language)}{self._url_path}".encode():
                return language
        return None

    def _body(self, language: Language) -> _Body:
        if language not in self._bodies:
            text = translate_file(self._url_path, self.source.content.decode(), language)
            if self._url_path.endswith(".html"):
                text = _ASSET_REFERENCE.sub(rf"\1{_version_prefix(self._build, language)}/", text)
                build, choices = escape(str(self._build)), " ".join(LANGUAGES)
                root = f'<html data-build="{build}" data-languages="{choices}" lang="{language.tag}"'
                text = text.replace('<html lang="en"', root, 1)
            content = text.encode()
            self._bodies[language] = self.source if content == self.source.content else _Body(content)
        return self._bodies[language]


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
        _ = file.source.gzipped  # This would take too long for the reactor.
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
    font = _find_math_font()
    for path in [*sorted(LOCALE_DIRECTORY.rglob(f"{DOMAIN}.mo")), *([font] if font else [])]:
        with path.open("rb") as file:
            digest.update(hashlib.file_digest(file, "sha256").digest())
    build = Build(NEWEST_LEVEL, version(), digest.hexdigest()[:16])
    page = Page({path: StaticFile(path, content, build) for path, content in contents.items()}, build)
    if font:
        page.files[MATH_FONT_PATH] = MathFont(font, build)
    return page
