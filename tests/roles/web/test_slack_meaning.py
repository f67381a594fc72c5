"""Tests that the board's own parsers find a Slack message's links, mentions and code in its post."""

from itertools import count, groupby
from random import Random
from urllib.parse import unquote

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.text.names import NameIndex
from bulletin.core.formatting.blocks import Kind, blocks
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
        links += [span.href for span in found if span.href]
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
            webhook_text({"attachments": [{"actions": [button]}]}), f"Silence ({start}%22DiskFull%22%7D)"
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
