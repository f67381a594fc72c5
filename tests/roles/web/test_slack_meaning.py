"""Tests that the board's own parsers find a Slack message's links, mentions, code and styles in its post."""

import re
from itertools import count, groupby, zip_longest
from random import Random
from urllib.parse import unquote

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.text.names import NameIndex
from bulletin.core.formatting.blocks import Block, Kind, blocks
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.formatting.spans import spans
from bulletin.roles.web.slack.message import webhook_text

USERS = [f"user{number}" for number in range(200)]
NAMES = NameIndex.of(dict.fromkeys(USERS, ""))


def read(message):
    """Return the links, the mentioned names and the code that the board finds in a message's post."""
    post, links, code = webhook_text(message), [], []
    for block in blocks(post):
        found = spans(block)
        links += [  # A label with a formula or a style has several spans.
            href for href, _ in groupby(span.href for span in found) if href
        ]
        if block.kind in (Kind.CODE, Kind.TYPED):
            code.append(block.text)
        runs = groupby(found, lambda span: "code" in span.styles)
        code += ["".join(span.text for span in run) for is_code, run in runs if is_code]
    mentions = find_mentions(post, NAMES)
    return links, {*mentions.users, *["all"] * mentions.everyone}, code


def section(text, kind="mrkdwn", **fields):
    return {"blocks": [{"type": "section", "text": {"type": kind, "text": text, **fields}}]}


def rich(kind, elements):
    return {"type": f"rich_text_{kind}", "elements": elements}


def rich_message(*parts):
    return {"blocks": [{"type": "rich_text", "elements": list(parts)}]}


def words(text):
    return rich("section", [{"type": "text", "text": text}])


def run(text, *styles):
    return {"type": "text", "text": text, "style": dict.fromkeys(styles, True)}


def visible(text):
    return re.sub("[\u2060\u034f]", "", text)


def shown(message):
    """Return the kind of each block in a message's post, and its text with the styles, as `words{bold}`."""
    return [
        (
            block.kind,
            "".join(
                visible(span.text) + "".join(f"{{{style}}}" for style in sorted(span.styles))
                for span in spans(block)
            ),
        )
        for block in blocks(webhook_text(message))
    ]


def letters(block):
    """Return each visible character of a block, with its emphasis and its link."""
    return [
        (character, span.styles - {"formula"}, unquote(span.href))
        for span in spans(block)
        for character in "".join(visible(span.text).split())
    ]


def escaped(text):
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")


class ExampleTests(SynchronousTestCase):
    def test_indented_lines_are_formatted_and_lists_stay_nested(self):
        for text, post in {
            "\n        :red_circle: Failed\n        *Step*: load\n    ": "🔴 Failed\n*Step*: load",
            "*Details:*\n   • a\n      ◦ b\n   • c\n\tend": "*Details:*\n• a\n   ◦ b\n• c\nend",
            "Log: ```a b\n  c```  end": "Log: \n```a b\n  c```\nend",
        }.items():
            self.assertEqual(webhook_text({"text": text}), post)

    def test_button_keeps_its_whole_address(self):
        start = "https://example.org/#/silences/new?filter=%7Bname%3D"
        button = {"type": "button", "text": "Silence", "url": start + '"DiskFull"%7D'}
        self.assertEqual(
            webhook_text({"attachments": [{"actions": [button]}]}), f"[Silence]({start}%22DiskFull%22%7D)"
        )

    def test_address_is_encoded_only_if_the_board_would_cut_it(self):
        for url, shown in {
            "https://a.org/São_Paulo_(cidade)?a[]={b}": "https://a.org/São_Paulo_(cidade)?a[]={b}",
            "https://münchen.example/a b.": "https://münchen.example/a%20b%2E",
            "https://[::1]:9093/a?": "https://[::1]:9093/a",
        }.items():
            self.assertEqual(webhook_text({"text": f"<{url}>"}), shown)

    def test_bare_mention_works_unless_the_message_says_otherwise(self):
        text = "Fix @all and @user1"
        for mentions, message in (
            (True, {"text": text}),
            (True, {"text": text, "link_names": 1, "parse": "none", "mrkdwn": False}),
            (True, {"text": text, "link_names": 0, "parse": "full"}),
            (True, {"attachments": [{"title": text, "title_link": "http://a"}]}),
            (True, {"title": "Backup", "message": text}),
            (True, section(text) | {"link_names": 0}),
            (True, section(text, "plain_text") | {"text": text}),
            *((False, {"text": text, "link_names": off}) for off in (0, False, "0", "false")),
            (False, {"attachments": [{"text": text}], "link_names": 0}),
            (False, {"text": text, "parse": "none"}),
            (False, {"text": text, "mrkdwn": False}),
            (False, {"text": f"<http://a|{text}>"}),
            (False, section(text, verbatim=True)),
            (False, section(text, "plain_text")),
        ):
            self.assertEqual(read(message)[1], {"all", "user1"} if mentions else set(), message)

    def test_marked_mention_always_works(self):
        for text in ("down\n    %s look", "> %s", "&gt;&gt;&gt; a\n%s", "`%s`", "a%sb", "@a " * 600 + "%s"):
            for options in ({}, {"link_names": 0}, {"mrkdwn": False}):
                self.assertEqual(read({"text": text % "<!channel>", **options})[1], {"all"}, text)

    def test_invisible_character_is_inserted_only_into_a_mention(self):
        text = "a@b.org https://a.org/@b youtube.com/@c `@d` 3 @ 4 @all"
        self.assertEqual(webhook_text({"text": text, "link_names": 0}), text.replace("@all", "@\u2060all"))

    def test_text_that_a_block_repeats_is_shown_once(self):
        self.assertEqual(webhook_text(section("@a b") | {"text": "@a b", "link_names": 0}), "@a b")

    def test_title_that_is_its_own_link_is_shown_once(self):
        for url, title, post in (("http://a", "<http://a>", "http://a"), ("tel:1", "<tel:1>", "tel:1")):
            self.assertEqual(webhook_text({"attachments": [{"title": title, "title_link": url}]}), post)

    def test_markdown_and_plain_bodies_have_code_only_between_backticks(self):
        text = "1. Run:\n   ````sh\n   echo ```\n     :x:\n   ````\n\n    @user1 `see`"
        for message in ({"blocks": [{"type": "markdown", "text": text}]}, {"message": text}):
            self.assertEqual(read(message), ([], {"user1"}, ["echo ```\n  :x:", "see"]))

    def test_backticks_that_enclose_no_code_stay_as_they_are(self):
        for text, code in {
            "*Job:* `` on `db1` and `db2`": ["db1", "db2"],
            "Use ``a`b`` here": [],
            "app.rb:3:in `save': undefined method `name' for nil": [],
        }.items():
            for message in ({"text": text}, {"message": text}):
                self.assertEqual((webhook_text(message), read(message)[2]), (text, code))

    def test_code_block_loses_only_a_prefix_that_all_its_lines_have(self):
        for text, code in {
            "&gt; look\n&gt; ```\n&gt; a\n&gt;   b\n&gt; ```": "a\n  b",
            "1. Run:\n   ```\n   a\n\n     b\n   ```": "a\n\n  b",
            "    ```\n    Traceback\n  File\n    x\n    ```": "    Traceback\n  File\n    x\n    ",
        }.items():
            self.assertEqual(read({"text": text})[2], [code])

    def test_word_that_slack_links_by_mistake_stays_joined_to_its_neighbours(self):
        text = "<mailto:git@a.org|git@a.org>:b/c.git <http://setup.py|setup.py>:12"
        self.assertEqual(webhook_text({"text": text}), "git@a.org:b/c.git setup.py:12")

    def test_inline_code_stays_one_piece_around_a_link(self):
        elements = [
            {"type": "text", "text": "curl "},
            {"type": "link", "url": "https://a.org/x"},
            {"type": "text", "text": " -o "},
            {"type": "link", "url": "http://run.sh", "text": "run.sh"},
        ]
        message = rich_message(rich("section", [each | {"style": {"code": True}} for each in elements]))
        self.assertEqual(read(message), (["https://a.org/x"], set(), ["curl https://a.org/x -o run.sh"]))

    def test_rich_text_keeps_its_blank_lines_and_quoted_lists(self):
        items = rich("list", [words("a"), words("b")])
        message = rich_message(words("Plan:\n\n"), items, words("\nYou said:\n"), items | {"border": 1})
        self.assertEqual(webhook_text(message), "Plan:\n\n- a\n- b\n\nYou said:\n> - a\n> - b")

    def test_style_is_kept_only_where_the_board_reads_it(self):
        for elements, post in (
            (
                [
                    run("Take the ", "italic"),
                    run("old", "italic", "bold"),
                    run(", not the new one", "italic"),
                ],
                "_Take the *old*, not the new one_",
            ),
            ([run("un"), run("do", "bold"), run("ne and "), run("gone", "strike")], "undone and ~~gone~~"),
            ([run("a ", "bold"), run("b ", "bold", "italic"), run("c", "italic")], "*a _b_* _c_"),
            ([run("これは"), run("重要", "bold"), run("です")], "これは**重要**です"),
            ([run("COUNT(*) of *.log in my_dir")], "COUNT(*) of *.log in my_dir"),
        ):
            self.assertEqual(webhook_text(rich_message(rich("section", elements))), post)

    def test_stroke_is_never_dropped(self):
        for elements, post in (
            ([run("40", "strike"), run("35")], "~~40~~ 35"),
            ([run("R$"), run("40", "strike"), run(", now 35")], "R$ ~~40~~, now 35"),
            ([run("un"), run("do", "strike"), run("ne")], "un ~~do~~ ne"),
            ([run("40", "strike", "bold"), run("35", "bold")], "*~~40~~ 35*"),
            ([run("at "), run(".5", "strike")], "at ~~\u034f.5~~"),
        ):
            self.assertEqual(webhook_text(rich_message(rich("section", elements))), post)

    def test_stroke_is_kept_in_a_text_that_is_too_long_to_check(self):
        elements = [run("*a*\n" * 20_000, "italic"), run("40", "strike"), run("35")]
        self.assertEqual(shown(rich_message(rich("section", elements)))[-1][1][-13:], "40{struck} 35")

    def test_label_stands_before_its_url_if_the_board_would_not_show_it_as_a_label(self):
        for label in ("README.md", "a] b", "`code`", "two\nlines"):
            self.assertEqual(webhook_text({"text": f"<http://a/b|{label}>"}), f"{label} (http://a/b)")

    def test_labelled_links_work_beside_each_other_and_inside_emphasis(self):
        self.assertEqual(
            webhook_text({"text": "_<http://a/1|one>_,<http://a/2_(b)|*two*>."}),
            "_[one](http://a/1)_,[*two*](http://a/2_(b)).",
        )

    def test_escapes_in_a_markdown_block_become_plain_characters(self):
        for text, expected in {
            r"nightly\_backup on \(db1\)": "nightly_backup on (db1)",
            r"\*a\* \_b\_ **c** \$x\$ \\(y\\)": r"*a* _b_ c{bold} $x$ \(y\)",
            r"\[a\](http://b) `\_` C:\dir \| \@all": r"[a](http://b) \_{code} C:\dir | @all",
            "1\\. a\n\\- b\n\\> c": "1. a\n- b\n> c",
        }.items():
            message = {"blocks": [{"type": "markdown", "text": text}]}
            self.assertEqual((shown(message), read(message)[1]), ([(Kind.TEXT, expected)], set()))
        self.assertEqual(webhook_text({"blocks": [{"type": "markdown", "text": r"a\_b \(c\)"}]}), "a_b (c)")
        self.assertEqual(webhook_text({"message": r"\\nas\_old"}), r"\\nas\_old")

    def test_missing_cell_stays_empty(self):
        rows = [
            [cell and {"type": "raw_text", "text": cell} for cell in row]
            for row in ("abc", ("beta", None, "7"))
        ]
        self.assertEqual(
            webhook_text({"blocks": [{"type": "table", "rows": rows}, "x | y"]}),
            "| a | b | c |\n| --- | --- | --- |\n| beta |  | 7 |\n\nx | y",
        )

    def test_text_that_is_too_long_to_check_keeps_its_words_and_links(self):
        lines = [f"*{number}*" for number in range(10_000)]
        last = {"type": "link", "url": "http://a", "text": "end"}
        post = webhook_text(rich_message(rich("section", [run("\n".join(lines) + "\n", "italic"), last])))
        self.assertEqual(visible(post).replace("_", "").split("\n"), [*lines, "end (http://a)"])


class StyledText:
    """Builds random rich text, with the characters that Slack would show and their styles."""

    WORDS = ("old", "new", "ação", "x1")
    AWKWARD = (
        *WORDS,
        " ",
        " ",
        " ",
        ", ",
        ".",
        "(",
        ")",
        '"',
        "*",
        "_",
        "~",
        "**",
        "見て",
        "🔥",
        "|",
        "\\",
        "$",
        "a_b",
    )
    STYLES = (("bold", "bold"), ("italic", "italic"), ("strike", "struck"))

    def __init__(self, seed):
        self.random = Random(seed)
        self.is_awkward = seed % 3 > 0

    def line(self):
        elements, meant = [run("go ")], [("g", set(), ""), ("o", set(), "")]
        for number in range(self.random.randint(1, 6)):
            styles = dict(each for each in self.STYLES if self.random.random() < 0.35)
            text, url = self.random.choice(self.WORDS) + " ", ""
            if self.random.random() < 0.15:
                url = f"https://example.org/{number}"
            elif self.is_awkward:
                text = "".join(self.random.choices(self.AWKWARD, k=self.random.randint(1, 3)))
            elements.append(run(text, *styles) | ({"type": "link", "url": url} if url else {}))
            meant += [(character, {*styles.values()}, url) for character in "".join(text.split())]
        return elements, meant


class AwkwardMessage:
    """Builds a random message, and records the links, mentions and code that it puts in."""

    PROSE = (
        "down", "ação", "見て", "🔥", "5%", "it's", ".", ",", "-x", "/", "(",
        ")", '"', "*", "_", "$", "a | b",
    )  # fmt: skip
    GAPS = (
        "", "", " ", " ", "\n", "\n\n", "\n    ", "\n\t", "\n> ", "\n  > ",
        "\n- ", "\n   • ", "  ", "\r\n  ",
    )  # fmt: skip
    URL_PARTS = (
        "a", "é", "見", "🔥", '"', " ", "(", ")", "[", "}", "`", "@all", ".",
        "_", "*", "~", "'", ":x:", "&b",
    )  # fmt: skip
    CODE_PARTS = ("x", "a b", "*c*", "@all", ":fire:", "~d~", "<e>", "&", "$f$", "|")

    def __init__(self, seed):
        self.random, self.numbers = Random(seed), count()
        self.links, self.mentions, self.code = [], set(), []
        self.link_names = self.random.random() < 0.5

    def some(self, make, most=5):
        return [make() for _ in range(self.random.randint(1, most))]

    def joined(self, parts, most=3):
        return "".join(self.some(lambda: self.random.choice(parts), most))

    def one_of(self, *makers):
        return self.random.choice(makers)()

    def url(self, parts=URL_PARTS):
        self.links.append(f"https://example.org/{next(self.numbers)}/{self.joined(parts)}".strip())
        return self.links[-1]

    def name(self, *, mentions=True):
        name = USERS[next(self.numbers)]
        self.mentions |= {name} if mentions else set()
        return name

    def everyone(self):
        self.mentions.add("all")
        return self.random.choice(("channel", "here", "everyone"))

    def snippet(self, *more):
        self.code.append(f"={self.joined(self.CODE_PARTS + more)}=".replace("`" * 9, "`"))
        return self.code[-1]

    def literal(self):
        """Return a text for a field without markup, in which nothing is code or a mention."""
        parts = (*self.PROSE, *self.GAPS, "`", "`a`", "``", "```", "@all ", f"@{self.name(mentions=False)} ")
        return self.joined(parts, 4)

    def mrkdwn(self, *, bare):
        def piece():
            return self.one_of(
                lambda: self.joined(self.PROSE),
                lambda: f"<{escaped(self.url())}>",
                lambda: f"<{escaped(self.url())}|{self.joined(self.PROSE)} @all>",
                lambda: f" {self.url(('a', '/@all'))} ",
                lambda: f"<@U1|{self.name()}>",
                lambda: f"<!{self.everyone()}>",
                lambda: f"\nby @{self.name(mentions=bare)} ",
                lambda: self.random.choice((" `%s`", " ` %s `", ":fire:`%s`")) % escaped(self.snippet()),
                lambda: "```" + escaped(self.snippet("\n", "\n  ", "\n> ", "`a")) + "```",
            )

        return "".join(self.some(lambda: piece() + self.random.choice(self.GAPS)))

    def element(self):
        return self.one_of(
            lambda: {"type": "text", "text": self.literal()},
            lambda: {"type": "text", "text": self.snippet("`", "```"), "style": {"code": True}},
            lambda: {"type": "link", "url": self.url(), "text": self.random.choice(("", self.literal()))},
            lambda: {"type": "user", "user_id": self.name(), "style": {"italic": self.random.random() < 0.5}},
            lambda: {"type": "broadcast", "range": self.everyone()},
        )

    def elements(self):
        elements = []
        for _ in range(self.random.randint(1, 5)):
            elements.append(self.element())
            if [each.get("style") for each in elements[-2:]] == [{"code": True}] * 2:
                self.code[-2:] = ["".join(self.code[-2:])]  # Slack shows them as one piece.
        return elements

    def block(self):
        verbatim = self.random.random() < 0.5
        return self.one_of(
            lambda: section(self.mrkdwn(bare=not verbatim), verbatim=verbatim)["blocks"][0],
            lambda: {"type": "header", "text": {"type": "plain_text", "text": escaped(self.literal())}},
            lambda: {"type": "button", "text": {"type": "plain_text", "text": "Open"}, "url": self.url()},
            lambda: rich(self.random.choice(("section", "quote")), self.elements()),
            lambda: rich("list", [rich("section", self.elements())]) | {"indent": int(verbatim)},
            lambda: rich("preformatted", [{"type": "text", "text": self.snippet("\n  ", "`", "```")}]),
        )

    def attachment(self):
        return {
            "color": "danger",
            "text": self.mrkdwn(bare=self.link_names),
            "fields": [{"title": "Host", "value": self.mrkdwn(bare=self.link_names)}],
            "image_url": self.url(),
        }

    def message(self):
        return {
            "link_names": self.link_names,
            "text": "Alert" + self.random.choice(self.GAPS) + self.mrkdwn(bare=self.link_names),
            "blocks": self.some(self.block, 3),
            "attachments": [self.attachment()] if self.random.random() < 0.3 else [],
        }


class PropertyTests(SynchronousTestCase):
    def assert_shows(self, block, meant, maker):
        """Bold and italics may be lost beside punctuation or inside a word, but no style may be added."""
        found = letters(block)
        self.assertEqual([each[::2] for each in found], [each[::2] for each in meant], block.text)
        for (_, styles, _), (_, wanted, _) in zip(found, meant, strict=True):
            self.assertTrue(styles <= wanted if maker.is_awkward else styles == wanted, block.text)
            self.assertEqual("struck" in styles, "struck" in wanted, block.text)

    def test_words_and_styles_are_those_that_were_put_in(self):
        kinds = {"section": Kind.TEXT, "quote": Kind.QUOTE, "list": Kind.ITEM}
        for seed in range(600):
            maker = StyledText(seed)
            kind, (elements, meant) = maker.random.choice([*kinds]), maker.line()
            part = rich(kind, [rich("section", elements)] if kind == "list" else elements)
            (block,) = blocks(webhook_text(rich_message(part)))
            self.assertEqual(block.kind, kinds[kind])
            self.assert_shows(block, meant, maker)

    def test_cells_stay_in_their_columns(self):
        for seed in range(150):
            maker = StyledText(seed)
            rows = [
                [
                    maker.line() if maker.random.random() < 0.7 else None
                    for _ in range(maker.random.randint(0, 3))
                ]
                for _ in range(2)
            ] + [[maker.line()]]
            cells = [[cell and rich("section", cell[0]) for cell in row] for row in rows]
            message = {"blocks": [{"type": "table", "rows": cells}] * 2}
            tables = [block.table for block in blocks(webhook_text(message)) if block.table]
            self.assertEqual(len(tables), 2, seed)
            for row, found in zip(rows, tables[1].rows, strict=True):
                for cell, text in zip_longest(row, found):
                    self.assert_shows(Block(Kind.TEXT, text), cell[1] if cell else [], maker)

    def test_links_mentions_and_code_are_those_that_were_put_in(self):
        for seed in range(1500):
            maker = AwkwardMessage(seed)
            message = maker.message()
            links, mentions, code = read(message)
            self.assertEqual(
                (list(map(unquote, links)), mentions, code),
                (maker.links, maker.mentions, maker.code),
                (seed, webhook_text(message)),
            )
