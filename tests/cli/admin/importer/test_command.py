"""Tests of what ``bulletin import`` does to a board, whatever the format."""

import csv
import io
import json
import os
import re
import stat
import struct
import tracemalloc
import zipfile
from base64 import b64decode
from datetime import UTC
from unittest.mock import Mock

import apsw

from bulletin.cli import archive, foreground_job
from bulletin.cli.admin import control_client
from bulletin.cli.admin.importer import json_list, names as naming, plan, rosters
from bulletin.cli.admin.importer.model import Person
from bulletin.cli.output import Console, Printer
from bulletin.core.limits import MESSAGE_BYTES_MAX, PIECE_BYTES
from bulletin.core.wire.publications import read_flat
from bulletin.i18n import Language, UserError
from tests.cli.admin.importer.case import START, USERS, ImportCase, said, ts, workspace
from tests.core.server.case import AWKWARD_CHANNEL, AWKWARD_USER
from tests.support.board_size import on_three_servers
from tests.support.spreadsheet import formulas_in

NUMBERS = [str(number) for number in range(30)]


@on_three_servers
class WritingTests(ImportCase):
    def counting(self, name="export.zip", prefix=""):
        self.patch(control_client, "BATCH_REQUESTS_MAX", 10)
        files = workspace(*(said(int(text), text) for text in NUMBERS))
        return self.zip({prefix + path: content for path, content in files.items()}, name)

    def at_post(self, number, action):
        """Call ``action`` once, just before that post is sent."""

        def check(body):
            if json.loads(body)["dados"].get("numero") == number:
                self.before_request = lambda body: None
                action()

        self.before_request = check

    def interrupt(self):
        raise UserError("interrupted")

    def test_posts_keep_their_author_date_thread_reactions_and_files(self):
        photo = bytes(range(256)) * (PIECE_BYTES // 200)
        reactions = [
            {"name": "laughing", "users": ["U2", "U1"]},
            {"name": "+1::skin-tone-3", "users": ["U2"]},
        ]
        files = workspace(
            said(0, "Quando?", reactions=reactions),
            said(60, "Amanhã", "U2", thread_ts=ts(0), files=[{"id": "F1", "name": "sala.jpg"}]),
        )
        self.imports(self.zip(files | {"__uploads/F1/sala.jpg": photo}))
        question, answer = self.posts()
        self.assertEqual(self.lines(), ["dora.lima: Quando?", "edu: Amanhã\nsala.jpg"])
        self.assertEqual((int(question["timestamp"]), question["imported"]), (START, True))
        self.assertEqual(list(question["reacoes"].items()), [("😆", ["edu", "dora.lima"]), ("👍", ["edu"])])
        self.assertEqual((answer["responde"], answer["arquivos"][0]["tipo"]), (1, "image/jpeg"))
        pieces = self.done("download", file=answer["arquivos"][0]["id"])["partes"]
        self.assertEqual(b"".join(map(b64decode, pieces)), photo)
        self.assertEqual(self.done("settings", channel="turma")["settings"]["topico"], "Provas & notas")
        self.assertEqual(self.done("people", which="edu")["people"][0]["display_name"], "Eduardo")
        out = io.BytesIO()
        Printer(Console(out, out), Language(), zone=UTC).post(read_flat(question))
        self.assertIn(b"2023-11-14 22:13:20 dora.lima: Quando? (imported)", out.getvalue())

    def test_nothing_is_written_in_a_dry_run_or_without_a_confirmation(self):
        export = self.counting()
        self.assertEqual(self.run_import(export, "--dry-run", "--yes"), 0)
        self.assertEqual(
            [(each["posts"], each["readers"]) for each in self.shown("channel")], [(30, "anybody")]
        )
        self.patch(foreground_job, "can_prompt", lambda: False)
        self.assertEqual(self.run_import(export, json_output=False), 1)
        self.assertIn("dora.lima", self.out)
        self.assertEqual(self.done("channels")["channels"], ["geral", AWKWARD_CHANNEL])
        self.assertEqual(self.done("users")["users"], ["ana", "bia", "caio", AWKWARD_USER])

    def test_interrupted_import_resumes_from_a_repacked_export_and_keeps_the_channel_closed(self):
        self.at_post(15, self.interrupt)
        self.assertEqual(self.run_import(self.counting(), "--yes"), 1)
        self.assertEqual(
            self.ask("publish", user="ana", channel="turma", message="oi")["motivo"], "importando"
        )
        self.assert_refused("#turma", self.counting(), "--private")
        for _ in range(2):
            self.imports(self.counting("again.zip", "Acme/"))
            self.assertEqual(self.texts(channel="turma"), NUMBERS)
        self.assertEqual(self.done("publish", user="ana", channel="turma", message="oi")["seq"], 31)

    def test_export_with_files_is_not_taken_for_the_same_one_without(self):
        files = workspace(said(0, "", files=[{"id": "F1", "name": "a.pdf"}]))
        self.imports(self.zip(files))
        self.assert_refused("#turma", self.zip(files | {"__uploads/F1/a.pdf": b"pdf"}))

    def test_posts_stay_in_order_when_the_leader_dies_within_a_batch(self):
        def replace_leader():
            self.cluster.leader.kill()
            self.cluster.until(lambda: self.cluster.leader is not None)
            self.cluster.run(1)

        self.at_post(15, replace_leader)
        self.imports(self.counting())
        self.assertEqual(self.texts(channel="turma"), NUMBERS)

    def test_deleted_channel_can_be_imported_again(self):
        export = self.zip(workspace(said(0, "a"), said(1, "b", thread_ts=ts(0))))
        self.imports(export)
        self.administer("set", channel="turma", setting="removido", value=True)
        self.imports(export)
        self.assertEqual([(post["seq"], post.get("responde")) for post in self.posts()], [(3, None), (4, 3)])

    def test_existing_channel_is_refused_until_it_is_renamed(self):
        self.done("channel", channel="turma")
        self.assert_refused("#turma = ", self.counting())
        self.imports(self.counting(), "--names", self.write("names.txt", "#turma = #antiga\n"))
        self.assertEqual((self.texts(channel="turma"), self.texts(channel="antiga")), ([], NUMBERS))

    def test_unused_first_channel_takes_a_public_history_and_the_preview_says_so(self):
        export = self.counting()
        self.assert_refused("#geral = ", export, "--channel", "geral", "--private")
        self.assertEqual(self.run_import(export, "--channel", "geral", "--dry-run"), 0)
        self.assertIn("#geral", self.err)
        for _ in range(2):
            self.imports(export, "--channel", "geral")
            self.assertEqual(self.texts(channel="geral"), NUMBERS)

    def test_message_beyond_the_limits_of_a_post_is_split(self):
        text = "€" * (MESSAGE_BYTES_MAX // 2)  # The limit falls inside a character.
        uploads = {f"__uploads/F{number}/{number}.txt": b"" for number in range(21)}
        files = [{"id": f"F{number}", "name": f"{number}.txt"} for number in range(21)]
        self.imports(self.zip(workspace(said(0, text), said(1, "", files=files)) | uploads))
        posts = self.posts()
        self.assertEqual(posts[0]["message"] + posts[1]["message"], text)
        self.assertEqual([len(post.get("arquivos", ())) for post in posts], [0, 0, 20, 1])

    def test_file_limits_of_the_board_are_known_before_anything_is_written(self):
        files = workspace(said(0, "", files=[{"id": "F1", "name": "a.pdf"}])) | {
            "__uploads/F1/a.pdf": b"x" * 99
        }
        self.administer("set", setting="espaco_conta", value=50)
        self.assert_refused("quota", self.zip(files))
        self.administer("set", setting="arquivo_max", value=50)
        self.imports(self.zip(files))
        self.assertEqual((self.omitted(), self.lines()), ({"large_files": 1}, ["dora.lima: a.pdf"]))


@on_three_servers
class NameTests(ImportCase):
    def chat(self, *authors):
        return self.write("turma.txt", "".join(f"25/12/2023 19:02 - {author}: oi\n" for author in authors))

    def test_new_author_is_locked_until_a_reset_link_is_used(self):
        links, chat = self.folder / "links.csv", self.chat("Dora", "Edu")
        self.imports(chat, "--links", links)
        self.refused("nao_autorizado", "publish", user="Dora", channel="geral", message="sou eu")
        self.refused("senha_errada", "login", user="Dora", password="segredo")
        self.assertEqual(stat.S_IMODE(links.stat().st_mode), 0o600)
        key = dict(csv.reader(links.read_text("utf-8-sig").splitlines()))["Dora"].partition("=")[2]
        self.done("reset_password", user="Dora", key=key, password="minha")
        self.imports(chat, "--links", self.folder / "more.csv")
        self.assertEqual(
            [row[0] for row in csv.reader((self.folder / "more.csv").read_text("utf-8-sig").splitlines())],
            ["Edu"],
        )
        self.token("Dora", "minha")

    def test_file_of_links_has_no_formula(self):
        links = self.folder / "links.csv"
        self.imports(self.chat("Eva;=2+3;", "Ana,=1+1", "=Rui"), "--links", links)
        text = links.read_text("utf-8-sig")
        self.assertEqual((formulas_in(text), [*map(len, csv.reader(text.splitlines()))]), ([], [2, 2, 2]))

    def test_links_are_also_for_authors_whom_an_earlier_import_has_locked(self):
        self.token("ana")
        self.imports(self.chat("Dora", "Edu"))
        links, names = self.folder / "links.csv", self.write("names.txt", "Dora = Dora\nAna = ana")
        self.imports(self.chat("Ana", "Dora", "Gil"), "--channel", "nova", "--names", names, "--links", links)
        self.assertEqual(
            [row[0] for row in csv.reader(links.read_text("utf-8-sig").splitlines())], ["Dora", "Gil"]
        )

    def test_author_gets_an_existing_account_only_through_the_file_of_names(self):
        self.token("ana")
        self.assert_refused("Ana = ana", self.chat("Ana"))
        self.assert_refused("geral = ", self.chat("geral"))
        self.imports(self.chat("Ana"), "--names", self.write("names.txt", "Ana = ANA"))
        self.assertEqual(self.lines(), ["ana: oi"])
        self.token("ana")

    def slack(self, *people):
        """Return an export in which each pair of a handle and a full name has posted its number."""
        users = [{"id": f"U{n}", "name": name, "real_name": full} for n, (name, full) in enumerate(people)]
        return self.zip(
            workspace(*(said(n, str(n), f"U{n}") for n in range(len(users)))) | {"users.json": users}
        )

    def suggestions(self, export, *words):
        self.assert_refused(" = ", export, *words)
        return [line.strip() for line in self.err.splitlines() if line.startswith("    ")]

    def test_people_are_merged_only_by_a_line_for_each_and_the_preview_shows_it(self):
        export = self.slack(("dora", "Dora Lima"), ("edu", "Dora Lima"))
        for cause, names in (("dora, edu", "Dora Lima = dl"), ("U0 = b", "dora = a\nU0 = b")):
            self.assert_refused(cause, export, "--names", self.write("names.txt", names))
        names = self.write("names.txt", "dora = dl\nEDU = dl")
        self.run_import(export, "--dry-run", "--names", names, json_output=False)
        self.assertRegex(self.out, r"dl .*dora.*edu")

    def test_exact_match_wins(self):
        export = self.slack(("bia.melo", "Bia"), ("bia", ""))
        self.assertEqual(self.suggestions(export), ["bia = bia"])
        self.assert_refused("bia.melo, bia", export, "--names", self.write("names.txt", "BIA = bia"))
        self.imports(export, "--names", self.write("names.txt", "bia = bia"))
        self.assertEqual(self.lines(), ["bia.melo: 0", "bia: 1"])
        names = self.write("names.txt", "gil = a\nGil = b")
        self.imports(self.chat("Gil", "gil"), "--channel", "outra", "--names", names)
        self.assertEqual(self.lines("outra"), ["b: oi", "a: oi"])

    def test_right_side_that_fits_two_accounts_is_refused(self):
        self.done("login", user="Bia")
        self.assert_refused("Bia, bia", self.chat("Bê"), "--names", self.write("names.txt", "Bê = BIA"))
        self.imports(self.chat("Bê"), "--names", self.write("names.txt", "Bê = Bia"))
        self.assertEqual(self.lines(), ["Bia: oi"])

    def test_suggested_lines_neither_merge_nor_swap_people(self):
        self.done("set", user="bia", setting="apelido", value="Beatriz Melo")
        self.imports(self.chat("~ Gil", "Gil"), "--channel", "antiga")
        for authors, lines in (
            (("bia", "Beatriz Melo"), ["bia = bia", "Beatriz Melo = NEW-NAME"]),
            (("Bia", "Beatriz Melo"), ["Bia = NEW-NAME", "Beatriz Melo = NEW-NAME"]),
            (("~ Ana", "Ana"), ["~ Ana = NEW-NAME"]),
            (("Gil", "~ Gil"), ["Gil = NEW-NAME", "~ Gil = NEW-NAME"]),
        ):
            self.assertEqual(self.suggestions(self.chat(*authors)), lines)
            self.assert_refused(
                "NEW-NAME", self.chat(*authors), "--names", self.write("n.txt", "\n".join(lines))
            )
        self.assertEqual(
            self.suggestions(self.slack(("bia", "Bia Reis"), ("bm", "Beatriz Melo"))), ["bia = NEW-NAME"]
        )
        self.assertEqual(self.suggestions(self.slack(("ana", ""), ("ana", ""))), ["U0 = NEW-NAME"])

    def test_erased_person_does_not_return_under_another_spelling(self):
        names = "Léo", "+55 11 90000-0002"
        as_written = self.write("n.txt", f"{names[1]} = {names[1]}")
        self.imports(self.chat(*names), "--channel", "antiga", "--names", as_written)
        for name in names:
            self.assertEqual(self.run_command("users", name, "erase", "--yes"), 0)
        export = self.chat("Leo", "LÉO", "+55\xa011\xa090000\u20110002", "Nina")
        lines = self.suggestions(export)
        self.assertEqual([line.split(" = ")[1] for line in lines], ["-"] * 3)
        self.imports(export, "--names", self.write("n.txt", "\n".join(["Leo = Leo Reis", *lines[1:]])))
        self.assertEqual([post["user"] for post in self.posts()], ["Leo Reis", "Nina"])

    def test_channel_of_a_second_workspace_is_to_be_renamed(self):
        self.imports(self.slack(("dora", "")))
        self.assertEqual(self.suggestions(self.slack(("edu", ""))), ["#turma = NEW-NAME"])

    def test_advice_finishes_an_interrupted_import_after_an_erasure(self):
        def interrupt(body):
            if b"segunda" in body:
                raise UserError("interrupted")

        export = self.zip(workspace(said(0, "primeira", "U2"), said(1, "segunda")))
        self.before_request = interrupt
        self.assertEqual(self.run_import(export, "--yes"), 1)
        self.before_request = lambda _body: None
        self.assertEqual(self.run_command("users", "edu", "erase", "--yes"), 0)
        names = self.write("n.txt", "\n".join(self.suggestions(export)))
        self.assertRegex(self.err, "delete these unfinished channels.*: turma")
        self.administer("set", setting="removido", channel="turma", value=True)
        self.imports(export, "--names", names)
        self.assertEqual(self.lines(), ["dora.lima: segunda"])

    def test_skipped_author_leaves_no_post_reaction_or_name(self):
        reply = {"thread_ts": ts(0), "reactions": [{"name": "+1", "users": ["U2"]}]}
        export = self.zip(workspace(said(0, "a", "U2"), said(1, "<@U2> b", **reply), said(2, "c", **reply)))
        self.imports(export, "--names", self.write("names.txt", "edu = -"))
        self.assertEqual(self.lines(), ["dora.lima: @[…] b", "dora.lima: c"])
        self.assertEqual(self.omitted(), {"skipped_messages": 1, "thread_links": 1, "people": 1})
        self.assertEqual(self.done("users")["users"], ["ana", "bia", "caio", AWKWARD_USER, "dora.lima"])

    def test_author_of_another_export_is_not_merged_unasked(self):
        self.imports(self.chat("Dora"))
        self.assert_refused("Dora = Dora", self.chat("Edu", "Dora"), "--channel", "outra")

    def test_names_that_the_board_would_refuse_or_confuse_are_numbered(self):
        self.imports(self.chat("Dora", "dora", "turma", "servers", "todos", "é" * 40))
        expected = ["Dora", "dora-2", "turma-2", "servers-2", "todos-2", "é" * 32]
        self.assertEqual([post["user"] for post in self.posts()], expected)

    def test_authors_lose_badges_and_pass_for_nobody_else(self):
        names = {
            "~ Eva (admin)": "Eva-admin", "Ivo 🛡\ufe0f": "Ivo", "🛡": "_", "the operator": "the-operator-2",
            "#avisos": "avisos", "todos a": "todos-a", "Paulo": "Paulo", "PauIo": "PauIo-2", "Lia (mãe)": "Lia (mãe)",
        }  # fmt: skip
        self.imports(self.chat(*names))
        self.assertEqual([post["user"] for post in self.posts()], list(names.values()))

    def test_display_name_with_a_badge_is_left_out(self):
        users = [user | {"profile": {"real_name": "Dora [admin]"}} for user in USERS]
        self.imports(self.zip(workspace(said(0, "oi")) | {"users.json": users}))
        self.assertNotIn("[admin]", str(self.done("people")))

    def test_lookalike_of_a_channel_is_refused(self):
        self.assert_refused("geraI = ", self.chat("geraI"))
        self.assert_refused("#geraI = ", self.chat("Dora"), "--channel", "geraI")

    def test_file_of_names_cannot_give_a_badge(self):
        for line in ("Dora = Dora [admin]", "#turma = Dora 🛡"):
            self.assert_refused("Dora", self.chat("Dora"), "--names", self.write("names.txt", line))

    def test_phone_number_is_renamed_in_any_spelling(self):
        chat = self.write(
            "turma.txt", "25/12/2023 19:02 - \u202a+55 11 98765‑4321\u202c: sou @5511987654321\n"
        )
        for names in (
            "+5511987654321 = Dora",
            "\ufeff+55 11 98765-4321;Dora;\r\n;;\r\n",
            '"5511987654321","Dora"'.encode("utf-16"),
        ):
            self.imports(chat, "--names", self.write("names.csv", names))
            self.assertEqual((self.lines(), self.err), (["Dora: sou @Dora"], ""))

    def test_accounts_that_can_be_claimed_get_a_warning(self):
        self.token("ana")
        names = self.write("names.txt", "Ana = ana\nCaio = caio")
        self.run_import(self.chat("Ana", "Caio", "Dora"), "--dry-run", "--names", names, "--public")
        self.assertEqual(re.findall(r"\b(?:ana|caio|Dora)\b", self.err), ["caio"])

    def test_namesakes_are_numbered_in_linear_time(self):
        forms = Mock(wraps=naming.lookalike_forms)
        self.patch(naming, "lookalike_forms", forms)
        namer, count = naming.Namer(naming.Renames(), ()), 300
        given = [namer.user(Person(str(n), f"Maria {chr(0x1F600 + n % 50)}")) for n in range(count)]
        self.assertEqual([name.partition("-")[2] for name in given], ["", *map(str, range(2, count + 1))])
        self.assertLess(forms.call_count, 5 * count)

    def test_invalid_file_of_names_is_refused_with_its_line(self):
        self.assert_refused("Line 2", self.chat("Dora"), "--names", self.write("names.txt", "# quem\nDora\n"))

    def test_private_channel_has_a_member_limit(self):
        self.patch(rosters, "CHANNEL_MEMBERS_MAX", 3)
        self.assert_refused("3 members", self.chat("Dora", "Edu", "Rui", "Tito"), "--private")
        self.imports(self.chat("Dora", "Edu", "Rui"), "--private")

    def test_chat_is_for_its_authors_only(self):
        ana, bia = ({"user": user, "token": self.token(user)} for user in ("ana", "bia"))
        names = self.write("names.txt", "Ana = ana\nCaio = caio")
        self.imports(self.chat("Ana", "Dora", "Caio"), "--names", names)
        self.assertEqual(self.shown("channel")[0]["readers"], "authors")
        self.assertIn("caio", self.err)
        self.assertEqual(len(self.posts(**ana)), 3)
        self.refused("sem_permissao", "history", channel="turma", **bia)
        self.refused("nao_autorizado", "history", channel="turma")
        self.assertNotIn("importados", self.done("settings", **bia)["settings"])

    def test_options_change_the_audience(self):
        slack = self.slack(("edu", ""))
        for channel, export, options, is_public in (
            ("a", self.chat("Dora"), ["--public"], True),
            ("b", self.chat("Dora"), ["--private"], False),
            ("c", slack, [], True),
            ("d", slack, ["--public"], True),
            ("e", slack, ["--private"], False),
        ):
            self.imports(export, "--channel", channel, *options)
            self.assertEqual("messages" in self.ask("history", channel=channel), is_public, channel)
        self.assertEqual(self.run_import(slack, "--channel", "f", "--yes", "--public", "--private"), 2)

    def test_public_chat_is_continued_only_on_request(self):
        self.imports(self.chat("Dora"), "--public")
        self.assert_refused("--public", self.chat("Dora"))
        self.imports(self.chat("Dora"), "--public")
        self.assertEqual(self.texts(channel="turma"), ["oi"])


@on_three_servers
class RefusalTests(ImportCase):
    def test_export_that_leaves_nothing_or_too_much_to_choose_is_refused(self):
        export = self.zip(workspace(said(0, "oi")))
        self.assert_refused("every channel", export, "--names", self.write("names.txt", "#turma = -"))
        self.assert_refused("no channel", self.zip({"users.json": USERS, "channels.json": []}))
        channels = [{"id": "C1", "name": "turma"}, {"id": "C2", "name": "outra"}]
        two = self.zip(workspace(said(0, "oi")) | {"channels.json": channels})
        self.assert_refused("--names", two, "--channel", "nova")

    def test_file_that_cannot_be_read_is_named(self):
        export = self.zip(workspace(said(0, "oi")))
        self.assert_refused(
            "names.txt is not valid", export, "--names", self.write("names.txt", b"\xff\xfe\0\xd8")
        )
        data = bytearray(export.read_bytes())
        data[data.index(b"PK\1\2") + 8] |= 1  # the flag for encryption
        self.assert_refused("secret.zip is encrypted", self.write("secret.zip", bytes(data)))
        os.mkfifo(self.folder / "pipe")
        self.assert_refused("pipe is not a regular file", self.folder / "pipe")

    def test_shortage_is_named_with_its_remedy(self):
        export = self.zip(workspace(said(0, "oi")))
        for error, cause in (MemoryError(), "memory"), (apsw.FullError("disk is full"), "TMPDIR"):
            self.patch(plan.Plan, "add", Mock(side_effect=error))
            self.assert_refused(cause, export)

    def test_reactions_are_imported_up_to_the_limit(self):
        export = self.zip(workspace(said(0, "oi", reactions=[{"name": "tada", "users": ["U1", "U2"]}])))
        self.patch(plan, "REACTIONS_MAX", 1)
        self.assert_refused("1 reactions", export)
        self.patch(plan, "REACTIONS_MAX", 2)
        self.imports(export)

    def test_links_that_cannot_be_written_come_from_a_second_run(self):
        export, links = self.zip(workspace(said(0, "oi"))), self.folder / "links.csv"
        taken = self.folder / "taken.csv"
        self.before_request = lambda _: taken.write_text("mine")  # after the options are checked
        self.assertEqual(self.run_import(export, "--yes", "--links", taken), 1)
        self.assertIn("taken.csv", self.err)
        self.assertEqual(taken.read_text(), "mine")
        self.imports(export, "--links", links)
        self.assertEqual(self.texts(channel="turma"), ["oi"])
        self.assertIn("dora.lima,", links.read_text())

    def test_what_is_no_export_is_refused_with_the_cause(self):
        export = self.zip(workspace(said(0, "oi")))
        for cause, path in (
            ("is no export", self.write("notes.txt", "Prova em 25/12/2023 19:02 - sala 5\n")),
            ("is no export", self.write("empty.txt", "")),
            ("is no export", self.zip({"a.jpg": b"\xff\xd8", "b.txt": bytes(10**6)}, "photos.zip")),
            ("Cannot read", self.folder / "missing.zip"),
            ("damaged", self.write("cut.zip", export.read_bytes()[:-40])),
            ("2023-11-15.json", self.zip(workspace() | {"turma/2023-11-15.json": '[{"ts":'}, "json.zip")),
            ("Extra data", self.zip(workspace() | {"users.json": "[] []"}, "extra.zip")),
            ("Expecting ','", self.zip(workspace() | {"users.json": "[{} {}]"}, "comma.zip")),
            ("users.json", self.zip(workspace() | {"users.json": {}}, "object.zip")),
            (
                "a.txt, b.txt",
                self.zip(dict.fromkeys(("a.txt", "b.txt"), "25/12/2023 19:02 - Dora: oi"), "two.zip"),
            ),
            ("several", self.zip({"a/channels.json": [], "b/channels.json": []}, "grid.zip")),
            ("more than 2 MiB", self.write("long.txt", "25/12/2023 19:02 - Dora: " + "a" * 5 * 2**20)),
        ):
            self.assert_refused(cause, path)

    def test_limits_on_entries_and_unpacked_size(self):
        export = self.zip(workspace(said(0, "oi" * 1000)))
        self.patch(plan, "AUTHORS_MAX", 0)
        self.assert_refused(" 0 ", export)
        self.patch(archive, "UNPACKED_BYTES_MAX", 1000)
        self.assert_refused("1 kB", export)
        self.patch(archive, "ENTRIES_MAX", 1)
        self.assert_refused("1 files", export)

    def test_limits_hold_whatever_a_zip_declares(self):
        files = workspace(said(0, "", files=[{"id": "F1"}])) | {"__uploads/F1/a.pdf": b"x" * 1000}
        data = bytearray(self.zip(files).read_bytes())
        for size in (10, 2000):
            struct.pack_into("<I", data, data.rindex(b"PK\1\2") + 24, size)
            self.assert_refused("a.pdf is damaged", self.write("size.zip", bytes(data)))
        with zipfile.ZipFile(self.folder / "bzip2.zip", "w", zipfile.ZIP_BZIP2) as packed:
            packed.writestr("channels.json", "[]")
        self.assert_refused("compression", self.folder / "bzip2.zip")
        self.patch(archive, "ENTRIES_MAX", 5)
        data = bytearray(self.zip(files | {f"{number}/": b"" for number in range(5)}).read_bytes())
        struct.pack_into("<HH", data, len(data) - 14, 1, 1)
        self.assert_refused("5 files", self.write("count.zip", bytes(data)))

    def test_large_json_is_refused_with_its_cause_in_little_memory(self):
        self.patch(json_list, "OBJECT_LENGTH_MAX", 10_000)
        self.patch(archive, "LISTED_MAX", 100)
        objects = "[" + "{}," * 500_000 + "{}]"
        for cause, path, content in (
            ("no valid time", "turma/2023-11-14.json", objects),
            ("an entry of more", "turma/2023-11-14.json", f'[{{"a": {objects}}}]'),
            ("100 people", "users.json", objects),
            ("100 people", "channels.json", objects),
        ):
            export = self.zip(workspace() | {path: content})
            tracemalloc.start()
            self.addCleanup(tracemalloc.stop)
            self.assert_refused(cause, export)
            self.assertNotIn("damaged", self.err)
            self.assertLess(tracemalloc.get_traced_memory()[1], 4 * len(content))
            tracemalloc.stop()

    def test_json_is_read_alike_wherever_the_window_ends(self):
        objects = [{"a": 'é"]', "b": [None, 1.5]}, {}, {"c": "ação"}] * 5
        for encoding in ("utf-8-sig", "utf-16", "cp1252"):
            path = self.write("a.json", json.dumps(objects, ensure_ascii=False).encode(encoding))
            for length in range(32, 70):
                self.patch(json_list, "OBJECT_LENGTH_MAX", length)
                read = json_list.read_objects(archive.Archive(path), "a.json", encoding)
                self.assertEqual(list(read), objects)
