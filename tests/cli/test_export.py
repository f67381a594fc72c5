"""Tests the ``export`` command against the real server logic."""

import errno
import json
import os
import re
import unicodedata
from pathlib import Path
from secrets import token_hex

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.export import exporter
from bulletin.cli.export.directory import file_stem, portable_name
from bulletin.cli.export.markup import format_text
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations import replies, request_codec
from bulletin.core.operations.basics import History
from bulletin.core.operations.erasure import EraseUser, ListUserPosts
from bulletin.core.operations.files import Download
from bulletin.core.operations.table import ReadLevel
from tests.cli.exported_page import MARKUP, Page
from tests.support.command_test_case import CommandTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.formatting_cases import FORMATTING_CASES, outline


class ExportTests(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard().with_page()
        self.token = self.environment["BULLETIN_TOKEN"] = self.board.account("ana")
        self.folder = Path(self.mktemp()).absolute()
        self.folder.mkdir()
        self.to = self.folder / "export"
        self.run_command("create", "geral")

    def export(self, *names, status=0):
        """Export, and return the JSON results by the conversation's name."""
        lines = self.run_command("--json", "export", "--to", str(self.to), *names, status=status)
        return {each.get("channel") or each.get("user"): each for each in map(json.loads, lines)}

    def posts(self, result):
        return [json.loads(line) for line in Path(result["jsonl"]).read_text().splitlines()]

    def texts(self, result):
        return [post["message"] for post in self.posts(result)]

    def attach(self, *names, to=("publish", "geral")):
        options = []
        for name in names:
            (self.folder / name).write_text(name)
            options += ["--file", str(self.folder / name)]
        self.run_command(to[0], *options, to[1], "see")

    def erase(self, user):
        def administer(request):
            server, bodies = self.board.servers[0], []
            body = request_codec.write(request, clock=0, timestamp=0.0, id=token_hex())
            server.input(server.core.admin_request, body, bodies.append)
            self.board.until(lambda: bodies)
            return replies.read(bodies[0]).result

        while administer(EraseUser(user="", author=user)).more:
            pass
        posts = administer(ListUserPosts(ReadLevel.LINEARIZABLE, user)).posts
        administer(EraseUser(user="", author=user, posts=tuple((post.stream, post.seq) for post in posts)))

    def test_place_that_cannot_be_written_is_named(self):
        (self.folder / "file").touch()
        self.to = self.folder / "file" / "export"
        self.export("geral", status=1)
        self.assertRegex(self.screen.stderr_lines[-1], f"file/export.*: {os.strerror(errno.ENOTDIR)}")

    def test_damaged_copy_of_expired_posts_is_named_and_kept(self):
        self.run_command("publish", "geral", "um")
        path = Path(self.export("geral")["geral"]["jsonl"])
        path.write_text("{damaged\n")
        self.run_command("publish", "geral", "dois")
        self.run_command("channel", "geral", "keep-posts", "1", "--yes")
        self.board.until(lambda: self.board.posts()[0]["seq"] == 2)
        self.export("geral", status=1)
        self.assertIn(str(path), self.screen.stderr_lines[-1])
        self.assertEqual(path.read_text(), "{damaged\n")

    def test_conversation_with_an_erased_person_keeps_only_the_own_messages(self):
        for user, names in (("beatriz", ()), ("caetano", ("geral",))):
            self.board.do("message", user=user, token=self.board.account(user), dst="ana", message="segredo")
            self.attach("mine.txt", to=("send", user))
            self.export()
            self.erase(user)
            self.assertEqual(set(self.export(*names)), {"geral", "(erased)"})
            written = str([(path.name, path.is_file() and path.read_text()) for path in self.to.rglob("*")])
            self.assertEqual([each for each in (user, "segredo") if each in written], [])
        self.assertEqual(len(list(self.to.rglob("mine.txt"))), 2)
        self.to = self.folder / "fresh"
        self.assertEqual(self.export("(erased)")["(erased)"]["posts"], 2)

    def test_everything_readable_is_exported_in_order_and_nothing_else(self):
        self.patch(exporter, "PAGE_POSTS_MAX", 2)
        bia = {"user": "bia", "token": self.board.account("bia")}
        self.board.account("caio")
        self.board.do("channel", channel="secret", **bia)
        self.board.do("set", channel="secret", ajuste="privado", valor=True, **bia)
        self.board.do("message", dst="caio", message="not for ana", **bia)
        for text in "123":
            self.run_command("publish", "geral", text)
            self.board.do("message", dst="ana", message=f"question {text}", **bia)
            self.run_command("send", "bia", f"answer {text}")
        self.attach("grades.txt", to=("send", "caio"))  # caio never answers
        results = self.export()
        self.assertEqual(list(results), ["geral", "bia", "caio"])
        self.assertEqual(self.texts(results["geral"]), ["1", "2", "3"])
        self.assertEqual(
            self.texts(results["bia"]), [f"{kind} {n}" for n in "123" for kind in ("question", "answer")]
        )
        (sent,) = self.posts(results["caio"])
        self.assertEqual((self.to / sent["arquivos"][0]["path"]).read_text(), "grades.txt")
        self.assertEqual(self.to.stat().st_mode & 0o077, 0)
        self.assertEqual(list(self.export("GERAL", "@bia", "geral")), ["geral", "bia"])
        self.export("secret", status=1)

    def test_reply_hides_the_mention_on_its_first_line_but_not_a_longer_name(self):
        self.run_command("login", "ana maria")
        self.run_command("publish", "geral", "question")
        self.run_command("publish", "--reply", "1", "geral", "@ana\nmaria knows")
        self.run_command("publish", "--reply", "1", "geral", "@ana maria, help")
        result = self.export()["geral"]
        text = Page(Path(result["html"])).text
        self.assertEqual((text.count("@ana"), text.count("@ana maria, help")), (1, 1))
        lines = Path(result["jsonl"]).read_text().splitlines()
        self.assertEqual([json.loads(line).get("mencoes") for line in lines], [None, ["ana"], ["ana maria"]])

    def test_index_ignores_case_and_a_post_has_two_initials(self):
        for channel in ("Provas", "avisos"):
            self.board.write(channel, "oi", user="bia de Lima")
        page = Path(self.export("Provas", "avisos", "geral")["Provas"]["html"])
        self.assertIn('data-initials="BD"', page.read_text())
        self.assertRegex(Page(self.to / "index.html").text, "(?s)avisos.*geral.*Provas")

    def test_description_is_exported_as_text(self):
        (picture := self.folder / "map.png").write_bytes(b"x")
        self.run_command("publish", "--file", str(picture), "--description", MARKUP, "geral", "see")
        result = self.export()["geral"]
        page = Page(Path(result["html"]))
        self.assertIn(MARKUP, page.text)
        self.assertFalse(page.names & {"script", "onerror"})
        self.assertEqual(json.loads(Path(result["jsonl"]).read_text())["arquivos"][0]["descricao"], MARKUP)

    def test_description_keeps_its_line_breaks(self):
        (picture := self.folder / "map.png").write_bytes(b"x")
        self.run_command("publish", "--file", str(picture), "--description", "north\nsouth", "geral", "see")
        html = Path(self.export()["geral"]["html"]).read_text()
        self.assertIn('alt="north\nsouth"', html)
        self.assertIn(">north\nsouth<", html)

    def test_pins_are_marked_and_a_reply_does_not_repeat_the_name_in_its_quotation(self):
        self.run_command("publish", "geral", "question")
        self.run_command("publish", "--reply", "1", "geral", "@ana answer")
        before = Page(Path(self.export()["geral"]["html"])).text
        self.assertNotIn("@ana", before)
        self.run_command("pin", "geral", "1")
        result = self.export()["geral"]
        self.assertEqual(Page(Path(result["html"])).text.count("·"), before.count("·") + 1)
        self.assertEqual(self.texts(result), ["question", "@ana answer"])

    def test_only_an_administrators_post_has_a_badge(self):
        self.board.do("publish", user="Administrator", channel="geral", message='<span class="badge">')
        self.board.configure("administrador", True, "ana")
        self.run_command("publish", "geral", "exam")
        result = self.export()["geral"]
        self.assertEqual([post.get("administrator") for post in self.posts(result)], [None, True])
        articles = Path(result["html"]).read_text().split("<article")[1:]
        self.assertEqual(['<span class="badge">' in article for article in articles], [False, True])

    def test_any_name_or_text_stays_text_inside_the_directory(self):
        names = ["a/b", "..", ".", "Geral", "index", "con", "x" * 64, "é" * 32, "a?b#c%20", MARKUP]
        for name in names:
            self.run_command("--exact", "create", name)
            self.run_command("--exact", "publish", name, f"{name} {MARKUP} https://example.org/{MARKUP}")
        self.run_command("channel", "geral", "topic", MARKUP)
        self.attach('<img src=x onerror=y>".png', "a.txt", "A.txt", "%2e%2e#.txt")
        self.run_command("publish", "--reply", "1", "geral", f"`{MARKUP}` *a{MARKUP}* ```{MARKUP}```")
        before = set(self.folder.iterdir())
        results = self.export()
        self.assertEqual(set(self.folder.iterdir()) - before, {self.to})
        self.assertEqual(len({each["html"].casefold() for each in results.values()}), len(names) + 1)
        for name in names:
            self.assertIn(f"{name} {MARKUP}", Page(Path(results[name]["html"])).text)
        for page in map(Page, self.to.rglob("*.html")):
            self.assertEqual(page.names & {"script", "onerror"}, set())
            self.assertEqual([link for link in page.links if not link.is_file()], [])
        for file in self.posts(results["geral"])[0]["arquivos"]:
            self.assertEqual((self.to / file["path"]).read_text(), file["nome"])

    def test_second_export_applies_changes_and_keeps_expired_posts_and_other_conversations(self):
        self.run_command("create", "other")
        for name in ("expires.txt", "stays.txt", "regret.txt"):
            self.attach(name)
        self.export()
        self.run_command("delete", "geral", "3")
        self.run_command("edit", "geral", "2", "edited")
        self.run_command("channel", "geral", "keep-posts", "2", "--yes")
        self.board.until(lambda: self.board.posts()[0]["seq"] == 2)
        self.board.seen.clear()
        posts = self.posts(self.export("geral")["geral"])
        self.assertEqual([post["message"].split()[0] for post in posts[:2]], ["see", "edited"])
        self.assertTrue(posts[2]["deleted"])
        self.assertEqual({path.name for path in self.to.rglob("*.txt")}, {"expires.txt", "stays.txt"})
        self.assertFalse(any(isinstance(each.request, Download) for each in self.board.seen))
        self.assertEqual(len(Page(self.to / "index.html").links), 2)

    def test_second_export_keeps_expired_private_messages(self):
        bia = {"user": "bia", "token": self.board.account("bia")}
        self.board.do("message", dst="ana", message="question", **bia)
        self.attach("answer.txt", to=("send", "bia"))
        before = self.posts(self.export()["bia"])
        self.board.expire_private_messages()
        self.assertEqual(self.posts(self.export("bia")["bia"]), before)
        self.board.do("message", dst="ana", message="new", **bia)
        result = self.export()["bia"]
        self.assertEqual((self.posts(result)[:2], self.texts(result)[2:]), (before, ["new"]))

    def test_failed_export_leaves_the_earlier_one_whole(self):
        self.run_command("publish", "geral", "first")
        self.export()
        before = self.files_in(self.to)
        self.attach("plan.txt")
        self.board.refuses = lambda request: isinstance(request, Download) and Refusal(Code.INVALID_FIELD)
        self.export(status=1)
        self.assertEqual(self.files_in(self.to), before)

    def test_channel_deleted_during_the_export_is_skipped(self):
        self.run_command("create", "other")
        self.board.refuses = lambda request: (
            isinstance(request, History) and request.query.stream == "geral" and Refusal(Code.NO_SUCH_CHANNEL)
        )
        self.assertEqual(list(self.export()), ["other"])
        self.assertIn("geral", self.screen.stderr_lines[0])

    def test_foreign_files_and_exports_of_other_users_are_not_overwritten(self):
        self.to.mkdir()
        for name in ("index.html", "export.json"):
            (self.to / name).write_text("mine")
            self.export(status=1)
            self.assertEqual([path.read_text() for path in self.to.iterdir()], ["mine"])
            (self.to / name).unlink()
        self.export()
        self.environment |= {"BULLETIN_USER": "bia", "BULLETIN_TOKEN": self.board.account("bia")}
        self.export(status=1)

    def files_in(self, folder):
        return {path.relative_to(folder): path.read_bytes() for path in folder.rglob("*") if path.is_file()}

    def test_export_from_before_a_restore_is_not_overwritten(self):
        self.run_command("publish", "geral", "lost")
        self.export()
        before = self.files_in(self.to)
        self.board.servers[0].core.replica.journal.board_id = "2e57032ed2"
        self.export(status=1)
        self.assertEqual(self.files_in(self.to), before)
        self.to = self.folder / "another"
        self.export()

    def test_export_without_a_board_id_is_moved_aside_once(self):
        self.attach("plan.txt")
        self.export()
        for folder in "earlier-1", "earlier-2":  # An older client drops the id again.
            manifest = json.loads((self.to / "export.json").read_text())
            del manifest["board_id"]
            (self.to / "export.json").write_text(json.dumps(manifest))
            files = self.files_in(self.to)
            before = {path: data for path, data in files.items() if path.parts[0] != "earlier-1"}
            self.run_command("publish", "geral", folder)
            self.assertEqual(self.texts(self.export()["geral"])[-1], folder)
            self.assertIn(str(self.to / folder), self.screen.stderr_lines[0])
            self.export()
            self.assertEqual(self.files_in(self.to / folder), before)
        self.assertEqual(len(list(self.to.glob("earlier-*"))), 2)

    def test_public_channel_is_exported_without_the_users_token(self):
        del self.environment["BULLETIN_TOKEN"]
        self.assertEqual(list(self.export("geral")), ["geral"])

    def test_nothing_is_written_for_an_unknown_channel_or_without_the_users_token(self):
        self.export("geral", "gerl", status=1)
        del self.environment["BULLETIN_TOKEN"]
        self.export(status=1)
        self.assertFalse(self.to.exists())


class NameTests(SynchronousTestCase):
    def test_names_keep_separate_files_where_case_and_normalization_are_ignored(self):
        names = ["a-b", "a/b", "a b", "A-B", "caf\xe9", "cafe\u0301", file_stem("a/b")]
        stems = {unicodedata.normalize("NFC", file_stem(name)).casefold() for name in names}
        self.assertEqual(len(stems), len(names))

    def test_attachment_names_are_portable(self):
        for name, expected in (
            ("../../x", "_.._.._x"),
            ("..", "_"),
            ("a:b?.txt", "a_b_.txt"),
            ("NUL.txt", "_NUL.txt"),
            ("é" * 200 + ".pdf", "é" * 68 + ".pdf"),
        ):
            self.assertEqual(portable_name(name), expected)


class FormatTests(SynchronousTestCase):
    def test_examples_are_formatted_as_in_the_page(self):
        for case in FORMATTING_CASES:
            self.assertEqual(outline("".join(format_text(case["text"]))), case["outline"])

    def test_lists_nest_at_every_two_spaces_and_four_deep_at_most(self):
        def nesting(*indents):
            markup = "".join(format_text("\n".join(" " * indent + "- a" for indent in indents)))
            return [
                (head := markup[: item.start()]).count("<ul") - head.count("</ul") - 1
                for item in re.finditer("<li", markup)
            ]

        self.assertEqual(nesting(0, 1, 2, 3, 0), [0, 1, 1, 2, 0])
        self.assertEqual(nesting(*range(0, 14, 2)), [0, 1, 2, 3, 4, 4, 4])

    def test_list_has_the_direction_of_most_of_its_words(self):
        self.assertIn('<ul dir="rtl">', "".join(format_text("- PDF\n- מחברת")))
        self.assertIn('<ul dir="ltr">', "".join(format_text("- pen: עט\n- book: ספר")))
        self.assertNotIn("rtl", "".join(format_text("- Say: בוקר טוב\n- and then good night")))

    def test_label_is_followed_by_its_whole_url(self):
        self.assertIn("(https://a.example/b)<", "".join(format_text("[bank](https://a.example/b)")))

    def test_control_characters_are_made_visible_also_in_code_and_links(self):
        markup = "".join(format_text("a\u202e `b\x1b` https://a.example/\u202e\n```\n\u202e\n```"))
        self.assertNotRegex(markup, "[\u202e\x1b]")
