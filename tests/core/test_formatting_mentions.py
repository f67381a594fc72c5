"""Tests that the server notifies exactly those whom the page shows as mentioned."""

import json
import subprocess
from functools import partial
from pathlib import Path
from random import Random
from time import thread_time
from timeit import repeat

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.gates import Gate
from bulletin.core.board.text.names import NameIndex
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.limits import MESSAGE_BYTES_MAX
from bulletin.roles import web
from tests.support.optional import NODE

USERS = ["bia", "ana", "ana José", "José", "Jose", "Việt", "小明"]
NAMES = NameIndex.of(dict.fromkeys(USERS, ""))

MENTIONS = [*(f"@{user}" for user in USERS), "@BIA", "@all", "@Jose\u0301", "@ana Jose\u0301", "@Viê\u0323t"]
LINKS = [
    *("https://example.org", "https://example.org/a", "https://example.org/", "www.example.org", "forms.gle/a"),
    *("[notes](https://example.org/a)", "[notes](www.example.org)", "[", "](https://example.org/a", "https://"),
    *("mastodon.social/", "http://256.1", "t.ms/10", "/b_c", "?q=", ":80", ".pdf", "(", ")", "]", "{", "}"),
]  # fmt: skip
PROSE = [
    *(" ", " ", " ", " ", "\n", "\r\n", "\xa0", ",", ".", "!", ":", ";", "'", '"', "<", ">", "-", "/", "@", "…", "—"),
    *("，", "。", "（", "请", "を見て", "مريم", "a", "ação", "42", "👍🏽", "\u0301", "*", "**", "_", "~", "`", "`code`"),
]  # fmt: skip
BLOCKS = ["\n> ", "\n  ", "\n- ", "```", "\n```\n", "|"]
LINE_STARTS = [
    "",
    "",
    "",
    "> ",
    "> ",
    ">",
    "  ",
    "  ",
    "- ",
    "1. ",
    "\t",
    " ",
    "  > ",
    "# ",
    "a|b\n-|-\n",
    "a\t",
]
IN_LINES = [
    *("```", "```", "```", "@bia", "@bia", "@ana", " ", " ", "  ", "a", "> ", "`", "|", "\t", "**b**"),
    "[a](www.example.org/@a)",
]  # fmt: skip

PAGE_SCRIPT = """
    import { readFileSync } from 'node:fs';
    const { blocks, parts, timesCalled } = await import(process.argv[1]);
    const [users, texts] = JSON.parse(readFileSync(0));
    const ways = {
      counted: (text, ...reader) => timesCalled(text, ...reader) > 0,
      highlighted: (text, ...reader) => blocks(text).some((block) => parts(block, ...reader).some((part) => part.mention)),
    };
    const finds = ways[process.argv[2]];
    console.log(JSON.stringify(texts.map((text) =>
      [users.filter((user) => finds(text, user, users)).sort(), finds(text, '', users, true)])));
"""


def random_texts(seed, tokens):
    random = Random(seed)
    return ["".join(random.choices(tokens, k=random.randint(2, 9))) for _ in range(3000)]


def random_lines(seed):
    """Return texts in which fences open and close on lines of all kinds."""
    random = Random(seed)

    def line():
        return random.choice(LINE_STARTS) + "".join(random.choices(IN_LINES, k=random.randint(0, 3)))

    return ["\n".join(line() for _ in range(random.randint(2, 4))) for _ in range(3000)]


class MentionTests(SynchronousTestCase):
    def assert_page_agrees(self, way, texts):
        module = (Path(web.__file__).parent / "page" / "model/formatting/markup.js").as_uri()
        command = [NODE.path, "--input-type=module", "--eval", PAGE_SCRIPT, module, way]
        given = json.dumps([USERS, texts]).encode()
        output = subprocess.run(command, input=given, capture_output=True, check=True)
        found = (find_mentions(text, NAMES) for text in texts)
        differences = [
            (text, page)
            for text, server, page in zip(texts, found, json.loads(output.stdout), strict=True)
            if [sorted(server.users), server.everyone] != page
        ]
        self.assertEqual(differences, [])

    def test_page_counts_the_same_mentions_in_random_texts(self):
        self.assert_page_agrees(
            "counted", random_texts(1, MENTIONS + LINKS + PROSE + BLOCKS) + random_lines(3)
        )

    def test_page_highlights_the_same_mentions_in_random_texts(self):
        self.assert_page_agrees(
            "highlighted", random_texts(2, MENTIONS + LINKS + PROSE + BLOCKS) + random_lines(4)
        )

    def test_link_went_on_to_the_next_space_before_the_gate(self):
        text, gate = "[notes](https://example.org/a),@bia look, @ana", Gate.MENTIONS_FOLLOW_LINKS
        self.assertEqual(find_mentions(text, NAMES, gate - 1).users, {"ana"})
        self.assertEqual(find_mentions(text, NAMES, gate).users, {"ana", "bia"})

    def test_mention_right_after_a_link_is_found_below_any_number_of_other_links(self):
        text = "https://example.org/a\n" * 2900 + "[notes](https://example.org/a),@bia look"
        self.assertEqual(find_mentions(text, NAMES).users, {"bia"})

    def test_longest_post_of_links_costs_about_as_much_as_one_of_words(self):
        def seconds(piece):
            text = piece * (MESSAGE_BYTES_MAX // len(piece)) + " @bia"
            self.assertEqual(find_mentions(text, NAMES).users, {"bia"})
            return min(repeat(partial(find_mentions, text, NAMES), timer=thread_time, number=1, repeat=3))

        usual = seconds("word ")
        for piece in ("https://example.org/a ", "a.io/a\n", "a.io/@ ", "www.a/@\n", "www.a,", "`a`www.a "):
            self.assertLess(seconds(piece), 6 * usual, piece)
