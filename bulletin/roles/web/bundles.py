"""Joins the page's modules, and its stylesheets, into a few files when the web role starts.

Over HTTP/1.1 a browser fetches six files per round trip, so a hundred modules take seconds on a mobile network, even
if they are compressed and preloaded. The sources stay ordinary ES modules, and are also served as they are.

In a bundle, each module is a function that returns its exports to a registry, in dependency order. That supports
relative, named imports without cycles, ``export`` before a single ``const``, ``class`` or ``function``, and
``import()`` with a literal path. ``import.meta`` would describe the bundle.

In a stack trace, the nearest ``$modules['…'] ??=`` above a line names its file.

The patterns would also find these statements inside a literal, so ESLint's rule ``survives-bundling`` refuses that.
"""

import posixpath
import re
from collections.abc import Iterable, Mapping
from typing import Final

from bulletin.roles.web.minify import minify

_MODULE_SCRIPT: Final = re.compile(r'(?<=<script type="module" src=")[^"]+')
_STYLESHEETS: Final = re.compile(
    r'<link rel="stylesheet" href="[^"]+">(?:\s*<link rel="stylesheet" href="[^"]+">)+'
)
_IMPORT: Final = re.compile(r"\nimport (\{[^}]*\}) from '(\.[^']+)';")
_EXPORT: Final = re.compile(r"\nexport ((?:const|class|(?:async )?function\*?) ([\w$]+))")
_LAZY_IMPORT: Final = re.compile(r"import\('(\.[^']+)'\)")
_STYLE_PADDING: Final = re.compile(
    r"""("[^"]*"|'[^']*')|/\*.*?\*/\n?|(?<=[\n{;:,])\s+| (?=[{}])""", re.DOTALL
)
"""A stylesheet's comments and needless blanks, which bundles omit. The group is a string, which stays."""
_UNSUPPORTED: Final = re.compile(r"\n(?:import|export)[ {].*")

_REGISTRY: Final = "const $modules = (globalThis[Symbol.for('modules 3.0')] ??= {});\n"
"""Change the symbol's name when new bundles can't work with the modules of a page from the previous release.

In such a page, the new bundles then fail to load, and the page offers a reload.
"""


def with_bundles(files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the files by their URL paths, with bundles added, and with HTML files that load those.

    :raises ValueError: a module uses unsupported syntax, or imports form a cycle.
    """
    texts = {path: data.decode() for path, data in files.items() if path.endswith((".html", ".js", ".css"))}
    bundler = _Bundler(texts)
    pages = {path: bundler.page(path) for path in texts if path.endswith(".html")}
    return {**files, **{path: text.encode() for path, text in (bundler.bundles | pages).items()}}


def _resolve(origin: str, reference: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(origin), reference))


class _Bundler:
    """Creates bundles from the texts of files. All are at the top level, so they can import each other by name."""

    def __init__(self, texts: Mapping[str, str]) -> None:
        self._texts: Final = {path: f"\n{text}" for path, text in texts.items()}
        """Each begins with a line break, since patterns that begin with a literal are much faster than with ``^``."""
        self.bundles: Final[dict[str, str]] = {}

    def page(self, path: str) -> str:
        """Bundle what an HTML file loads, and return its new text."""
        page = posixpath.basename(path).removesuffix(".html")

        def styles(links: re.Match[str]) -> str:
            sources = (_resolve(path, each) for each in re.findall(r'href="([^"]+)"', links[0]))
            joined = "".join(self._texts[source] for source in sources)
            self.bundles[f"/{page}.bundle.css"] = _STYLE_PADDING.sub(r"\1", joined)
            return f'<link rel="stylesheet" href="{page}.bundle.css">'

        html = _STYLESHEETS.sub(styles, self._texts[path][1:], count=1)
        return _MODULE_SCRIPT.sub(
            lambda script: self._script(page, _resolve(path, script[0]), frozenset()), html
        )

    def _script(self, page: str, entry: str, loaded: frozenset[str]) -> str:
        """Bundle a module with those of its dependencies that the page has not loaded, and return the bundle's name."""
        name = page + entry.removesuffix(".js").replace("/", ".") + ".bundle.js"
        if f"/{name}" in self.bundles:
            return name
        self.bundles[f"/{name}"] = ""  # a module in it may import it lazily
        modules = [path for path in self._dependencies(entry) if path not in loaded]
        aliases = {path: f"${number}" for number, path in enumerate(modules)}
        parts = [self._module(page, path, loaded or frozenset(modules), aliases) for path in modules]
        exports = f"export const {{ {self._exports(entry)} }} = $modules['{entry}'];\n"
        self.bundles[f"/{name}"] = "".join((_REGISTRY, *parts, exports))
        return name

    def _dependencies(self, entry: str) -> Iterable[str]:
        """Return a module and all that it imports, each after its own imports.

        The order is depth-first, as in a browser. It keeps related modules together, which compresses better.
        """
        ordered: dict[str, None] = {}

        def visit(path: str, importers: tuple[str, ...]) -> None:
            if path in importers:
                raise ValueError(f"imports form a cycle: {' -> '.join((*importers, path))}")
            if path not in ordered:
                for match in _IMPORT.finditer(self._texts[path]):
                    visit(_resolve(path, match[2]), (*importers, path))
                ordered[path] = None

        visit(entry, ())
        return ordered

    def _exports(self, path: str) -> str:
        return ",".join(match[2] for match in _EXPORT.finditer(self._texts[path]))

    def _module(self, page: str, path: str, loaded: frozenset[str], aliases: Mapping[str, str]) -> str:
        """Return a module's code. It refers to those in the same bundle by their aliases, which are shorter.

        The registry's keys must be paths, since an open page may get a lazy bundle of another build.
        """

        def static(match: re.Match[str]) -> str:
            source = _resolve(path, match[2])
            names = "".join(match[1].replace(" as ", ":").split())
            return f"\nconst {names}={aliases.get(source, f'$modules[{source!r}]')};"

        def lazy(match: re.Match[str]) -> str:
            return f"import('./{self._script(page, _resolve(path, match[1]), loaded)}')"

        body = _EXPORT.sub(r"\n\1", _IMPORT.sub(static, self._texts[path]))
        if unsupported := _UNSUPPORTED.search(body):
            raise ValueError(f"{path} cannot be bundled, because of: {unsupported[0].strip()}")
        body = _LAZY_IMPORT.sub(lazy, minify(body))
        call = f"(() => {{{body}\nreturn {{{self._exports(path)}}};\n}})()"
        return f"const {aliases[path]} = $modules['{path}'] ??= {call};\n"
