"""Tests that a converted Slack message contains everything that Slack would display."""

import json
import os
import string
import time
from itertools import count
from random import Random
from unittest import mock
from urllib.parse import quote

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.text import validation
from bulletin.core.errors import Refusal
from bulletin.roles.web.slack.message import message_to_text, webhook_text
from bulletin.roles.web.slack.payload import parse_payload
from tests.roles.web.sample_alerts import ALERT, JENKINS

UPTIME = {
    "text": "Aviso\nsite: fora do ar",
    "attachments": [
        {
            "color": "#e01e5a",
            "blocks": [
                {"type": "header", "text": {"type": "plain_text", "text": "Aviso"}},
                {"type": "section", "fields": [{"type": "mrkdwn", "text": "*Hora*\n20:00"}]},
            ],
        }
    ],
}
GRAFANA = {
    "channel": "",
    "username": "Grafana",
    "text": "[FIRING:1] Disco <http://grafana/alerting|abrir>",
    "attachments": [
        {
            "color": "#D63232",
            "blocks": [
                {
                    "type": "section",
                    "text": {"type": "mrkdwn", "text": "[FIRING:1] Disco <http://grafana/alerting|abrir>"},
                },
                {"type": "context", "elements": [{"type": "mrkdwn", "text": "Grafana v12"}]},
            ],
        }
    ],
}
GITEA = {
    "channel": "#outro",
    "text": "[<http://gitea/turma/t1|turma/t1>:main] 1 new commit pushed by ana",
    "username": "gitea",
    "icon_url": "",
    "unfurl_links": 0,
    "link_names": 0,
    "attachments": [
        {
            "fallback": "",
            "color": "#36a64f",
            "title": "",
            "title_link": "",
            "text": "<http://gitea/c/1|1a2b3c>: Relógios - ana",
        }
    ],
}


class TextTests(SynchronousTestCase):
    def test_payloads_of_real_senders_are_converted(self):
        for message, text in (
            (ALERT, "[[FIRING:1] DiscoCheio](http://alertas.example/)"),
            (UPTIME, "Aviso\nsite: fora do ar\n🔴 Aviso\n*Hora*\n20:00"),
            (JENKINS, "Build 12 falhou"),
            ({"version": "1.0", "title": "Backup", "text": "falhou"}, "Backup\nfalhou"),  # Apprise
            ({"version": "1.0", "title": "Backup", "message": "a <b>", "type": "info"}, "Backup\na <b>"),
            ({"title": "", "message": "a", "attachments": [{"filename": "b", "base64": "AA=="}]}, "a\n📎 b"),
            ({"text": "a", "message": "a", "body": "b"}, "b\na"),
            ({"subject": "S", "body": "b"}, "S\nb"),
            ({"title": "T", "text": "T", "details": "disco"}, "T\ndisco"),
            ({"title": "T", "message": "disco", "alerts": [{"token": "S3"}]}, "T\ndisco"),
            ({"text": "oi", "body": {"password": "p"}, "message": False}, "oi\n⚠️ body: […]"),
            ({"title": "T", "text": "T", "summary": "a", "username": "b"}, "T\n⚠️ summary: […]"),
            ({"title": "T", "text": "a", "sections": [{"text": "b"}]}, "T\na\n⚠️ sections: […]"),
            ({"text": "<http://a|b>", "content": "<http://a|b>"}, "[b](http://a)"),
            ({"version": "1.0", "title": "Backup", "message": "", "attachments": []}, "Backup"),
            (GRAFANA, "🔴 [FIRING:1] Disco [abrir](http://grafana/alerting)\nGrafana v12"),
            (
                GITEA,
                "[[turma/t1](http://gitea/turma/t1):main] 1 new commit pushed by ana\n🟢 [1a2b3c](http://gitea/c/1): Relógios - ana",
            ),
            (
                {"text": "<http://a/?x=1&amp;y=2|o site> &lt;b&gt; <!channel>"},
                "[o site](http://a/?x=1&y=2) <b> @channel",
            ),
            ({"attachments": [{"fallback": "só isto"}]}, "só isto"),
            ({"text": [5], "attachments": "x", "blocks": None}, ""),
        ):
            with self.subTest(text):
                self.assertEqual(webhook_text(message), text)

    def test_nothing_is_posted_if_the_body_is_not_understood(self):
        for body in (
            {"content": "Alerta", "embeds": [{"description": "disco"}]},
            {"text": "T", "sections": [{"text": "disco"}]},
            {"attachments": ["disco"]},
            {"data": {"token": "S3"}},
            {"issue_key": "A-1"},
            {"text": ["a"]},
        ):
            self.assertEqual(webhook_text({"title": "T", **body}), "", body)

    def test_link_that_is_labelled_with_its_address_stays_a_link(self):
        for url in ("https://example.com", "http://example.com/a/b", "http://ci:8080", "http://a.org?b"):
            label = url.partition("//")[2]
            self.assertEqual(message_to_text({"text": f"<{url}|{label}>"}), f"[{label}]({url})")

    def test_label_hides_its_target_only_if_nothing_but_formatting_differs(self):
        for mark in "*_":
            self.assertEqual(
                message_to_text({"text": f"<http://setup.py|{mark}setup.py{mark}>"}), f"{mark}setup.py{mark}"
            )
        for extra in string.ascii_letters + string.digits + "-":
            for label in f"{extra}setup.py", f"setup.py{extra}":
                self.assertEqual(
                    message_to_text({"text": f"<http://setup.py|{label}>"}), f"{label} (http://setup.py)"
                )

    def test_code_stays_as_it_was_typed(self):
        for text, expected in {
            "`git clone <mailto:git@example.com|git@example.com>:a/b.git`": "`git clone git@example.com:a/b.git`",
            "```requests\nflask\nnumpy```": "```\nrequests\nflask\nnumpy```",
            "```<http://a.example|a.example>\n<http://b>```ok\n.": "```\na.example\nhttp://b```ok\n.",
            "`<http://a/f00|f00>` <http://a|`b`>": "`f00` (http://a/f00) `b` (http://a)",
        }.items():
            self.assertEqual(message_to_text({"text": text}), expected)
        link = {"type": "link", "text": "a.example", "url": "http://a.example"}
        block = {"type": "rich_text_preformatted", "elements": [link]}
        self.assertEqual(message_to_text({"blocks": [block]}), "```\na.example\n```")

    def test_plain_text_is_unchanged(self):
        for text in (
            "web1\nDOWN\nweb2\nDOWN",
            "```\na\n\n  a\n```\n\n```\nb\n```",
            "free < 5% and load > 8",
            "<b>x</b> List<int> Optional<int|None> <!DOCTYPE html> <none> a<b|c>d",
            "12:100:30 2001:db8::x:1 fe80::1 arn:aws:fire:1 :no_such_emoji: :space: `:fire:` http://a/:fire:/",
            "cd ~/a ~/b, ~5 or ~6, ~~struck~~ *bold* _it_",
        ):
            self.assertEqual(message_to_text({"text": text}), text)

    def test_inline_markup_is_converted(self):
        self.addCleanup(time.tzset)
        self.enterContext(mock.patch.dict(os.environ, TZ="WEST3"))  # dates must not follow the machine's zone
        time.tzset()
        for markup, text in (
            ("&amp;lt; &gt; &quot;", "&lt; > &quot;"),
            ("<https://a.example> <mailto:a@b.c|Ana>", "https://a.example Ana (mailto:a@b.c)"),
            ("<https://evil.example|https://bank.example>", "https://bank.example (https://evil.example)"),
            ("<!everyone> <!everyone|everyone> <!group>", "@all @all @all"),
            ("<@U1> <@U1|ana> <#C1|geral> <!here> <!subteam^S1|@ops>", "@U1 @ana #geral @here @ops"),
            ("<!subteam^oncall> <!subteam^qa-team>", "@oncall @qa-team"),
            ("<!date^60^{time}^http://a>", "[1970-01-01 00:01:00 UTC](http://a)"),
            ("<!date^0^{ago}|just now>", "1970-01-01 00:00:00 UTC"),
            ("<!date^0^Due {date_short} at {time}|Due soon>", "Due 1970-01-01 at 00:00:00 UTC"),
            ("<!date^99999999999999999^{date}|never>", "never"),
            (">*Host:* db2\n&gt;down\n>>> 1 + 1", "> *Host:* db2\n> down\n>>> 1 + 1"),
            (
                "<grafana.example.org/d/abc|the dashboard>",
                "[the dashboard](https://grafana.example.org/d/abc)",
            ),
            ("<ci.example:8080|CI> <a.example/b>", "[CI](https://ci.example:8080) https://a.example/b"),
            ("Maybe<io.file|None> `<a.example/b|c>`", "Maybe<io.file|None> `<a.example/b|c>`"),
            (":fire::x: *:warning:* :+1::skin-tone-2: <http://a|:bug:>", "🔥❌ *⚠️* 👍🏻 [🐛](http://a)"),
            ("was ~up~.", "was ~~up~~."),
            ("\x1b[31mred\x1b[0m\x1b[K\a\r\nhalf \ud83d", "red\nhalf \ufffd"),
        ):
            self.assertEqual(message_to_text({"text": markup}), text)

    def test_colour_of_an_attachment_becomes_a_circle(self):
        circles = {
            "🟢": ("good", "#36a64f", "2EB886", " #0F0 "),
            "🟡": ("warning", "#daa038", "#ECB22E"),
            "🟠": ("#ff7f00",),
            "🔴": ("danger", "Danger", "#e01e5a", "#a30200"),
            "🔵": ("#439FE0",),
            "🟣": ("#764FA5",),
            "⚪": ("#808080", "#fff"),
            "⚫": ("#000000",),
            "": ("", "#12", "#gggggg", None, ["good"]),
        }
        for circle, colors in circles.items():
            for color in colors:
                text = message_to_text({"attachments": [{"color": color, "text": "build"}]})
                self.assertEqual(text, f"{circle} build".strip(), color)

    def test_circle_marks_its_own_attachment_and_breaks_no_formatting(self):
        for attachments, text in (
            ([{"pretext": "CI", "text": "a"}, {"color": "good", "text": "b"}], "CI\n🔴 a\n🟢 b"),
            ([{"pretext": "CI"}], "🔴 CI"),
            ([{"text": "> a"}, {"text": "```\nb\n```"}], "🔴\n> a\n🔴\n```\nb\n```"),
            ([{"text": ":red_circle: down"}], "🔴 down"),
            ([{}], ""),
        ):
            message = {"attachments": [{"color": "danger"} | each for each in attachments]}
            self.assertEqual(message_to_text(message), text)

    def test_repeated_fields_and_attachments_are_kept(self):
        fields = [{"type": "mrkdwn", "text": text} for text in ("web1", "DOWN", "web2", "DOWN")]
        self.assertEqual(
            message_to_text({"blocks": [{"type": "section", "fields": fields}]}), "web1\nDOWN\nweb2\nDOWN"
        )
        self.assertEqual(message_to_text({"attachments": [{"text": "DOWN"}] * 2}), "DOWN\nDOWN")

    def test_rich_text_emoji_is_built_from_its_code_points(self):
        for numbers, shown in (("1f1e7-1f1f7", "🇧🇷"), ("", ":our-flag:"), ("f" * 30, ":our-flag:")):
            flag = {"type": "emoji", "name": "our-flag", "unicode": numbers}
            self.assertEqual(
                message_to_text({"blocks": [{"type": "rich_text_section", "elements": [flag]}]}), shown
            )

    def test_rich_text_is_converted_to_the_boards_markup(self):
        def part(kind, *elements, **more):
            return {"type": f"rich_text_{kind}", "elements": elements, **more}

        def text(words, **style):
            return {"type": "text", "text": words, "style": style}

        parts = [
            part("section", text("a &lt; "), text("b ", bold=True), {"type": "emoji", "name": "tada"}),
            part(
                "list", part("section", text("one")), part("section", text("one")), style="ordered", offset=2
            ),
            part("list", part("section", {"type": "link", "url": "http://a", "text": "A"}), indent=1),
            part("quote", text("q\nr")),
            part("preformatted", text("x\nx", bold=True)),
        ]
        body = json.dumps({"attachments": [{"blocks": [{"type": "rich_text", "elements": parts}]}]})
        self.assertEqual(
            message_to_text(parse_payload(body.encode())),
            "a &lt; *b* 🎉\n3. one\n4. one\n  - [A](http://a)\n> q\n> r\n```\nx\nx\n```",
        )


class EncodingTests(SynchronousTestCase):
    def test_common_encodings_are_detected_without_a_charset(self):
        message = {"text": "Memória em São Paulo: größer, 5 µs"}
        text = json.dumps(message, ensure_ascii=False)
        for encoding in ("utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32", "latin-1"):
            for body in (f" {text}\r\n", f"a=b&payload={quote(text)}"):
                self.assertEqual(parse_payload(body.encode(encoding)), message, encoding)
        self.assertEqual(parse_payload(f"payload={quote(text, encoding='latin-1')}".encode()), message)

    def test_declared_charset_is_used_unless_the_body_is_valid_utf_8(self):
        for encoding in ("windows-1251", "utf-8"):
            body = '{"text": "Диск"}'.encode(encoding)
            self.assertEqual(parse_payload(body, "application/json; charset=Windows-1251"), {"text": "Диск"})

    def test_multipart_form_is_read(self):
        for name, encoding in (('"payload"', "utf-8"), ("payload", "windows-1251")):
            body = (
                '--x\r\nContent-Disposition: form-data; name="a"; filename="payload"\r\n\r\n{}\r\n'
                f"--x\r\nContent-Disposition: form-data; name={name}\r\nContent-Type: text/plain; charset={encoding}\r\n"
                '\r\n{"text":\r\n\r\n"Диск 1+1 %20"}\r\n--x--\r\n'
            )
            self.assertEqual(parse_payload(body.encode(encoding)), {"text": "Диск 1+1 %20"})

    def test_declared_charset_wins_over_the_likelier_one(self):
        for charset, text in (
            *((f"iso-8859-{number}", "\xa0\n") for number in (*range(1, 12), *range(13, 17))),
            *((f"windows-125{number}", "«a»") for number in range(9)),
            *((label, '"中\\~') for label in ("Shift_JIS", "EUC-JP", "EUC-KR", "GBK", "GB2312", "Big5")),
            ("windows-1251", "Josй"),
            ("ISO-8859-1", "Äèñê çàïîëíåí íà ñåðâåðå"),
        ):
            body = json.dumps({"text": text}, ensure_ascii=False).encode(charset)
            self.assertEqual(parse_payload(body, f"text/plain; charset={charset}"), {"text": text}, charset)

    def test_sentence_in_another_code_page_needs_no_charset(self):
        message = {"text": "На сервере закончилось место на диске."}
        self.assertEqual(parse_payload(json.dumps(message, ensure_ascii=False).encode("cp1251")), message)

    def test_text_that_is_cut_inside_a_letter_stays_utf_8_unless_a_code_page_is_declared(self):
        cut = "ção falhou até".encode()[1:-1]
        body = b'{"text": "%b"}' % cut
        self.assertEqual(parse_payload(body), {"text": "\ufffdão falhou at\ufffd"})
        self.assertEqual(
            parse_payload(body, "text/plain; charset=iso-8859-1"), {"text": cut.decode("cp1252")}
        )

    def test_stray_byte_does_not_garble_what_is_declared_as_utf_8(self):
        body = '{"text": "é 🔥 '.encode() + b'\x80"}'
        self.assertEqual(parse_payload(body, "application/json; charset=utf-8"), {"text": "é 🔥 \ufffd"})

    def test_body_that_is_not_a_message_is_refused(self):
        for body in (b"", b"{", b"[]", b"payload=[]", b"text=oi", b"--x\r\n", b"\xff\xfe\0", b'{"a":' * 5000):
            self.assertRaises(Refusal, parse_payload, body)


class RandomMessage:
    """Builds a random valid message and records each value that Slack would display."""

    def __init__(self, seed):
        self.random = Random(seed)
        self.numbers = count()
        self.visible = []

    def some(self, make, most=4):
        return [make() for _ in range(self.random.randint(1, most))]

    def one_of(self, *makers):
        return self.random.choice(makers)()

    def shown(self, value):
        self.visible.append(value)
        return value

    def word(self):
        words = ("DOWN", "ação", "a < b", "c > d", "<tag>", "x & y", "5%", "a|b", f"w{next(self.numbers)}w")
        return self.shown(self.random.choice(words))

    def label(self):
        return self.shown(f"label{next(self.numbers)}x")

    def url(self):
        return self.shown(f"https://example.org/{next(self.numbers)}?a=1&b=_2_")

    def mrkdwn(self):
        def escaped():
            return self.word().replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")

        def short_code():
            code, shown = self.random.choice(((":fire:", "🔥"), (":our_logo:", ":our_logo:")))
            self.shown(shown)
            return code

        def piece():
            return self.one_of(
                self.word,
                escaped,
                short_code,
                lambda: f"<{self.url()}|{self.label()}>",
                lambda: f"<{self.url().replace('&', '&amp;')}>",
                lambda: f"*{self.word()}*",
                lambda: self.shown("```\nsame\nsame\n```"),
            )

        return self.random.choice(" \n").join(self.some(piece))

    def plain(self):
        return {"type": "plain_text", "text": self.word()}

    def text(self):
        return self.one_of(self.plain, lambda: {"type": "mrkdwn", "text": self.mrkdwn()})

    def image(self):
        return {"type": "image", "image_url": self.url(), "alt_text": self.word()}

    def control(self):
        return self.one_of(
            lambda: {"type": "button", "text": self.plain(), "url": self.url(), "value": "hidden"},
            lambda: {
                "type": "checkboxes",
                "options": self.some(lambda: {"text": self.text(), "value": "hidden"}),
            },
            lambda: {"type": "datepicker", "placeholder": self.plain(), "action_id": "hidden"},
        )

    def inline(self):
        return self.one_of(
            lambda: {
                "type": "text",
                "text": f" {self.word()} ",
                "style": {"bold": self.random.random() < 0.5},
            },
            lambda: {"type": "link", "url": self.url(), "text": self.label()},
            lambda: {"type": "link", "url": self.url()},
            lambda: {"type": "emoji", "name": self.label()},
            lambda: {"type": "user", "user_id": self.label()},
            lambda: {
                "type": "date",
                "timestamp": 1,
                "format": self.label() + " {date}",
                "fallback": "hidden",
            },
        )

    def rich_text(self):
        def part(kind="section"):
            return {"type": f"rich_text_{kind}", "elements": self.some(self.inline)}

        def any_part():
            return self.one_of(
                lambda: part(self.random.choice(("section", "quote", "preformatted"))),
                lambda: {"type": "rich_text_list", "style": "bullet", "elements": self.some(part)},
            )

        return {"type": "rich_text", "elements": self.some(any_part)}

    def block(self):
        def cell():
            return self.one_of(self.rich_text, lambda: {"type": "raw_text", "text": self.word()})

        return self.one_of(
            lambda: {"type": "header", "text": self.plain()},
            lambda: {"type": "divider", "block_id": "hidden"},
            lambda: {
                "type": "section",
                "text": self.text(),
                "accessory": self.one_of(self.image, self.control),
            },
            lambda: {"type": "section", "text": self.text(), "fields": self.some(self.text, 10)},
            lambda: {"type": "context", "elements": self.some(lambda: self.one_of(self.text, self.image))},
            lambda: {"type": "actions", "elements": self.some(self.control)},
            lambda: self.image() | {"title": self.plain()},
            lambda: {
                "type": "video",
                "title": self.plain(),
                "video_url": self.url(),
                "description": self.plain(),
            },
            lambda: {"type": "markdown", "text": self.shown(f"[a]({self.label()})")},
            lambda: {"type": "table", "rows": self.some(lambda: self.some(cell, 2), 2)},
            self.rich_text,
        )

    def attachment(self):
        def field():
            return {"title": self.word(), "value": self.one_of(self.mrkdwn, lambda: int(self.shown("0")))}

        makers = {
            **dict.fromkeys(("pretext", "title", "text", "footer", "author_name"), self.mrkdwn),
            **dict.fromkeys(("title_link", "author_link", "image_url", "thumb_url"), self.url),
            "fields": lambda: self.some(field),
            "actions": lambda: [{"type": "button", "text": self.word(), "url": self.url()}],
            "blocks": lambda: self.some(self.block),
        }
        return {name: make() for name, make in makers.items() if self.random.random() < 0.5}

    def message(self):
        blocks = self.some(self.block, self.random.choice((3, 50)))
        return {
            "text": f"{self.label()} {self.mrkdwn()}",
            "blocks": blocks,
            "attachments": self.some(self.attachment),
        }


class PropertyTests(SynchronousTestCase):
    def test_post_converted_from_a_random_slack_message_keeps_all_text_that_slack_would_display(self):
        for seed in range(200):
            maker = RandomMessage(seed)
            text = message_to_text(parse_payload(json.dumps(maker.message()).encode()))
            text = text.replace("\\|", "|")  # as a table's cell shows it
            for value in set(maker.visible):
                self.assertGreaterEqual(text.count(value), maker.visible.count(value), (seed, value))
            self.assertNotIn("hidden", text)

    def test_values_of_the_wrong_type_never_produce_an_invalid_post(self):
        odd = (
            None,
            True,
            -1,
            10**60,
            float("nan"),
            "",
            "\0\ud800",
            "<!date^99999999999999999^x>",
            [],
            [[1]],
            {},
        )

        def damaged(value, random):
            if random.random() < 0.1:
                return random.choice(odd)
            if isinstance(value, dict):
                extra = {random.choice(("ts", "offset", "indent", "style", "rows")): random.choice(odd)}
                return extra | {name: damaged(each, random) for name, each in value.items()}
            return [damaged(each, random) for each in value] if isinstance(value, list) else value

        for seed in range(200):
            maker = RandomMessage(seed)
            message = {name: damaged(value, maker.random) for name, value in maker.message().items()}
            self.assertNotRegex(message_to_text(message), validation.CONTROL_IN_TEXT, seed)
