"""Tests the bundles of the page's modules and stylesheets. The browser tests run them."""

import gzip
import re

from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.web.bundles import with_bundles
from bulletin.roles.web.service import PAGE_DIRECTORY

PAGE = b'<script type="module" src="start.js"></script>'

FIRST_VISIT_BYTES_MAX = 252_500
"""For the HTML, scripts and styles. ``benchmarks.page_load`` also counts API replies, headers and icons."""


def page_files():
    sources = (path for path in PAGE_DIRECTORY.rglob("*") if path.is_file())
    return with_bundles({f"/{path.relative_to(PAGE_DIRECTORY)}": path.read_bytes() for path in sources})


def loaded_by(files, page):
    """Return the contents of the scripts and stylesheets that an HTML file names."""
    return [files[f"/{name}"] for name in re.findall(r'"([\w/.]+\.(?:js|css))"', files[page].decode())]


class BundleTests(SynchronousTestCase):
    def test_chat_starts_with_three_files_and_without_the_administration_dialog(self):
        files = page_files()
        _retry, _styles, script = loaded_by(files, "/index.html")
        self.assertIn(b"class Conversation{", script)
        self.assertNotIn(b"class AdminDialog ", script)

    def test_stylesheets_keep_their_order_and_lose_their_comments(self):
        page = b'<link rel="stylesheet" href="b.css"><link rel="stylesheet" href="a.css">'
        files = {"/index.html": page, "/a.css": b"a :is(i) { b: ', ' }", "/b.css": b"/* x\n */\nb {}"}
        (styles,) = loaded_by(with_bundles(files), "/index.html")
        self.assertEqual(styles.strip(), b"b{}\na :is(i){b:', '}")

    def test_scripts_lose_their_comments_and_keep_their_literals(self):
        literals = (
            r"'a , // b'",
            r'"\" /* c */ "',
            r"/[/'] , \/ /",
            "`d\n    // e\n ${f ? ` ; ${g} ` : ''} , `",
        )
        script = f"/** It's `h`. */\nconst all = /** @type {{j}} */ [ {' , '.join(literals)} ]; // it's i\n"
        (bundle,) = loaded_by(
            with_bundles({"/index.html": PAGE, "/start.js": script.encode()}), "/index.html"
        )
        self.assertIn(f"const all=[{','.join(literals)}];\nreturn", bundle.decode())

    def test_scripts_keep_the_blanks_and_line_breaks_that_separate_tokens(self):
        for code in (
            "a + +b",
            "a - -b",
            "a / b / c",
            "a / /b/.lastIndex",
            "/a/ instanceof b",
            "return\na",
            "a\n++b",
        ):
            files = with_bundles({"/index.html": PAGE, "/start.js": code.encode()})
            self.assertIn(code, loaded_by(files, "/index.html")[0].decode())

    def test_first_visit_stays_within_its_budget(self):
        files = page_files()
        loaded = files["/index.html"], *loaded_by(files, "/index.html")
        self.assertLess(sum(len(gzip.compress(each, 9)) for each in loaded), FIRST_VISIT_BYTES_MAX)

    def test_lazy_bundle_has_only_the_modules_that_the_page_lacks(self):
        files = with_bundles(
            {
                "/index.html": PAGE,
                "/start.js": b"import { a } from './a.js';\nimport('./more/lazy.js');",
                "/a.js": b"export const a = 'shared';",
                "/more/b.js": b"export const b = 'own';",
                "/more/lazy.js": b"import { a } from '../a.js';\nimport { b as c } from './b.js';",
            }
        )
        (script,) = loaded_by(files, "/index.html")
        lazy = files[re.search(r"import\('\.(.+?)'\)", script.decode())[1]]
        self.assertEqual(
            [[text in bundle for text in (b"'shared'", b"'own'")] for bundle in (script, lazy)],
            [[True, False], [False, True]],
        )

    def test_unsupported_syntax_and_cycles_are_refused_with_the_name_of_the_file(self):
        for source in (
            b"export let a;",
            b"export default 1;",
            b"export { a };",
            b"import * as all from './a.js';",
            b"import { a } from './start.js';",
        ):
            error = self.assertRaises(ValueError, with_bundles, {"/index.html": PAGE, "/start.js": source})
            self.assertIn("start.js", str(error))
