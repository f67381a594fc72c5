"""Tests of ``bulletin user NAME export`` and ``erase``."""

import json
from typing import NamedTuple
from unittest.mock import patch

from bulletin.cli import foreground_job
from bulletin.cli.admin.diagnosis.classes import check_classes
from bulletin.cli.admin.diagnosis.erasures import check_erasures
from bulletin.core.board import settings
from bulletin.core.board.commands import token_id
from bulletin.core.board.handlers import bulk_deletion, erasure
from bulletin.core.board.merges import Merge
from bulletin.core.board.setting_rules import TRUE, Audit, Ends, Key, Personal, Reader, Scope, Writer, record
from bulletin.core.server.reading import author_queries
from bulletin.core.server.reading.staffing import classes_without_teacher
from bulletin.i18n import UserError
from bulletin.roles.server.probes import probe
from bulletin.runtime.errors import CommandLineError
from bulletin.storage.sql import author_scans
from tests.cli.admin.importer.case import ImportCase
from tests.cli.answers import answer_with
from tests.core.server.case import BYTES, PHOTO, PLAN
from tests.core.server.set_up_case import SetUpBoardTestCase
from tests.support.board_size import on_three_servers
from tests.support.spreadsheet import formulas_in

NAME, BOT_KEY, HOOK_KEY = "Zuleica", "bib_" + "b" * 32, "bib_" + "h" * 32


class PersonalDataTests(ImportCase, SetUpBoardTestCase):
    """Everything that Zuleica writes or chooses contains "zzz"."""

    def setUp(self):
        super().setUp()
        self.patch(author_scans, "SCAN_ROWS", 3)
        self.patch(author_queries, "BATCH_POSTS", 2)
        self.patch(author_queries, "ENTRIES_PER_PAGE", 1)
        for module in (erasure, bulk_deletion):
            self.patch(module, "BATCH_SETTINGS", 2)
        self.she = she = {"user": NAME, "token": self.token(NAME, device="zzz")}
        chat = self.write("turma.txt", "25/12/2023 19:02 - Z: zzz antiga\n25/12/2023 19:03 - Edu: fica")
        self.import_words = chat, "--public", "--names", self.write("names.txt", f"Z = {NAME}")
        self.imports(*self.import_words)
        self.change(self.ana, "apelido", "zzz", which=NAME)
        self.change(self.ana, "administrador", True, which=NAME)
        self.done("poll", **self.bia, channel="geral", question="?", options=["a", "b"])
        for who in (she, self.bia):
            self.done("vote", **who, channel="geral", seq=1, options=[1])
            self.done("react", **who, channel="geral", seq=1, emoji="👍")
        for file in (PHOTO, PLAN):
            self.upload(file, **she)
        self.say(she, "zzz foto", reply=1, files=[{"id": PHOTO, "name": "zzz.jpg"}])
        self.done("react", **self.bia, channel="geral", seq=2, emoji="🎉")
        self.done("pin", **she, channel="geral", seq=2)
        self.done("delete", **she, channel="geral", seq=self.say(she, "zzz engano"))
        self.done("add_bot", **she, name=f"{NAME}-bot", key=BOT_KEY)
        self.say({"token": BOT_KEY}, "zzz robô")
        self.say(self.bia, "resposta", reply=2)
        self.done("create_webhook", **she, channel="geral", name="ci", key=HOOK_KEY)
        self.group = self.done("group", **self.bia, members=["ana", NAME])["channel"]
        self.say(she, "zzz grupo", self.group)
        self.change(she, "papel", None, channel=self.group, which=NAME)
        self.done("message", **she, dst="bia", message="zzz privada")
        self.done("message", **self.bia, dst=NAME, message="recebida")
        for seq in (1, 0):
            self.change(self.bia, "lido", seq, which=NAME)
        self.done("channel", **she, channel="clube")
        self.change(she, "topico", "xadrez", channel="clube")
        self.change(she, "avisos", "nada", which="geral")
        self.change(self.ana, "silenciado", 60, which=NAME)

    def erase(self):
        self.assertEqual(self.run_command("users", NAME, "erase", "--yes"), 0, self.err)

    def test_accused_of_a_kept_report_is_erased_only_on_explicit_request(self):
        self.change(self.ana, "provas_dias", 30)
        self.done("report", **self.bia, channel="geral", seq=2)
        self.done("delete", **self.ana, channel="geral", seq=2)
        users, leavers = self.cluster.leader.replica.board.settings.users, self.write("l.txt", f"{NAME}\nbia")
        answer_with(self, b"y\n", b"y\n")
        self.assertEqual(self.run_command("users", "--names-from", leavers, "erase"), 0, self.err)
        self.assertEqual(self.shown("skipped"), [{"type": "skipped", "reason": "evidence", "users": [NAME]}])
        self.assertEqual(self.run_command("users", NAME, "erase", "--yes"), 1)
        self.assertEqual((users.is_erased("bia"), users.is_erased(NAME)), (True, False))
        self.assertEqual(self.run_command("users", NAME, "erase", "--yes", "--discard-evidence"), 0, self.err)
        self.assertEqual(self.done("kept_reports", **self.ana)["reports"], [])

    def test_people_from_a_file_are_erased_in_one_scan(self):
        self.patch(author_scans, "_FILTERED_AUTHORS_MAX", 1)
        self.change(self.ana, "silenciado", None, which=NAME)
        self.done("create_space", **self.she, space="7A")
        self.say({"token": self.token("rui")}, "zzz rui")
        words = "users", "--names-from", self.write("left.txt", f"\ufeffrui\t7A\r\n {NAME} \r\nBia\r\n")
        answer_with(self, b"\n")
        self.assertEqual(self.run_command(*words, "erase", "--dry-run"), 0)
        self.assertIn("7A", str(self.err))
        self.assertEqual(self.run_command(*words, "erase"), 1)
        self.done("login", **self.she)
        for action in "remove", "erase", "erase":
            answer_with(self, b"y\n", b"y\n")
            self.assertEqual(self.run_command(*words, action), 0, self.err)
            self.refused("usuario_removido", "login", user="rui", password="segredo")
        self.assert_nothing_is_left()
        self.done("login", **self.bia)

    def test_unknown_column_stops_an_erasure_despite_yes(self):
        words = "users", "--names-from", self.write("left.csv", "user;Formado\nbia;"), "erase", "--yes"
        self.assertEqual(self.run_command(*words), 1)
        self.done("login", **self.bia)
        self.assertEqual(self.run_command(*words, "--ignore-columns", "Formado"), 0, self.err)
        self.assertEqual(self.shown("erased")[0]["users"], ["bia"])

    def test_line_between_accounts_stops_an_erasure_until_it_is_skipped(self):
        self.token("rui")
        words = "users", "--names-from", self.write("left.txt", "bia\nThese stay:\nrui"), "erase", "--yes"
        self.assertEqual(self.run_command(*words), 1)
        self.assertIn("--skip-lines 2", str(self.err))
        self.assertEqual(self.run_command(*words, "--skip-lines", "2,3"), 0, self.err)
        self.assertEqual(self.shown("erased")[0]["users"], ["bia"])

    def test_dry_run_lists_first_those_who_do_not_look_like_graduates(self):
        for name in "vera", "rui":
            self.token(name)
        self.done("create_space", space="9Z", members=["rui"], **self.ana)
        file = self.write("left.txt", f"vera\n{NAME}\nrui\nana")
        for action in "remove", "erase":
            self.assertEqual(self.run_command("users", "--names-from", file, action, "--dry-run", "--yes"), 0)
            marks = [(each["user"], *each["doubts"][:1]) for each in self.shown("plan")[0]["people"]]
            self.assertEqual(
                marks, [("ana", "administrator"), (NAME, "administrator"), ("rui", "enrolled"), ("vera",)]
            )
            self.assertIn("recent", self.shown("plan")[0]["people"][1]["doubts"])
            self.assertRaises(CommandLineError, self.run_command, "users", NAME, action, "--dry-run", "--yes")
        self.done("login", **self.she)

    def test_lines_of_the_list_of_people_name_exactly_those_people(self):
        leaving = ['"vera"', "-zed", 'vera"']
        for name in "vera", *leaving:
            self.token(name)
        self.run_command("users", "--latest-space", json_output=False)
        lines = [line for line in self.out.splitlines() if any(name in line for name in leaving)]
        self.run_command("users", "--names-from", self.write("left.txt", "\n".join(lines)), "remove", "--yes")
        self.assertEqual(self.shown("removed")[0]["users"], leaving)

    def test_list_of_people_has_no_formula_and_is_read_back_with_or_without_its_header(self):
        leaving = ["=1+1", "Ana,=1+1", "Eva;=2+3;", 'Rui; "@x"']
        for name in "Ana,", "Eva", *leaving:
            token = self.token(name)
            self.done("set", user=name, token=token, setting="apelido", value=f"x;=4,-{name}")
        self.run_command("users", "--latest-space", json_output=False)
        self.assertEqual(formulas_in(self.out), [])
        header, *lines = self.out.splitlines()
        rows = [line for line in lines if "'" in line.split("\t")[0]]
        for kept in rows, [header, *rows]:
            file = self.write("left.txt", "\n".join(kept))
            self.assertEqual(self.run_command("users", "--names-from", file, "remove", "--dry-run"), 0)
            self.assertCountEqual([each["user"] for each in self.shown("plan")[0]["people"]], leaving)

    def test_doctor_reports_an_erasure_until_it_is_finished(self):
        def advice():
            probed = self.successResultOf(probe(self.cluster.leader.core, None, None))
            return [each.command for each in check_erasures(probed)]

        self.administer("erase_user", which=NAME)
        self.assertEqual(advice(), [("users", NAME, "erase")])
        self.erase()
        self.assertEqual(advice(), [])

    def test_full_quota_gives_its_figures(self):
        self.change(self.ana, "silenciado", None, which=NAME)
        self.change(self.ana, "espaco_conta", 1000)
        reply = self.ask("upload", **self.piece("9" * 32, 1, **self.she))
        self.assertEqual((reply["quota_used"], reply["quota"]), (2 * len(BYTES), 1000))

    def assert_nothing_is_left(self):
        self.cluster.run(1)
        for server in self.cluster.servers:
            database = server.disk.database
            self.assertNotIn(
                "zzz", str(database.execute("SELECT * FROM posts; SELECT * FROM settings").fetchall())
            )
            self.assertEqual(database.execute("SELECT count(*) FROM pieces").get, 0)
            naming = {
                row[0].split("\n")[0]
                for row in database.execute("SELECT * FROM settings")
                if NAME in str(row)
            }
            self.assertEqual(naming, {"eliminado", "banido", "robo"})

    def test_export_names_a_place_that_cannot_be_written(self):
        self.assertEqual(self.run_command("users", NAME, "export", self.write("file", "") / "out"), 1)
        self.assertIn("file/out", self.err)

    def test_export_has_her_posts_and_attachments_and_nothing_by_others(self):
        to = self.folder / "out"
        self.assertEqual(self.run_command("users", NAME, "export", to), 0, self.err)
        posts = [json.loads(line) for path in to.rglob("*.jsonl") for line in path.read_text().splitlines()]
        self.assertCountEqual(
            [post["message"] for post in posts],
            [f"zzz {word}" for word in ("antiga", "foto", "robô", "grupo", "privada")],
        )
        self.assertEqual([path.read_bytes() for path in to.rglob("zzz.jpg")], [BYTES])
        self.assertFalse([post for post in posts if "reacoes" in post])
        self.assertEqual(self.audited()[-1], ("", "exportar", NAME, True))

    @on_three_servers
    def test_erasure_removes_her_data_and_keeps_that_of_others(self):
        cursor = self.done("changes", **self.bia)["cursor"]
        self.erase()
        self.assertEqual(self.records, [{"user": NAME, "erased": True, "deleted": 5}])
        self.assert_nothing_is_left()
        poll, *_, answer = self.page()
        self.assertEqual((poll["reacoes"], answer["message"]), ({"👍": ["bia"]}, "resposta"))
        self.assertEqual(self.texts(**self.bia, **{"with": NAME}, skip_bulk_deleted=True), ["recebida"])
        self.assertEqual([entry[1] for entry in self.audited()].count("eliminado"), 1)
        lists = [
            self.done(name, **self.ana)
            for name in ("users", "people", "bots", "webhooks", "settings", "busiest")
        ]
        lists += [self.done(name, channel="geral") for name in ("history", "threads", "pins", "settings")]
        lists += [self.done(name, **self.bia, cursor=cursor) for name in ("changes", "settings", "history")]
        lists += [self.done("unread", **self.bia, final=True, positions=f"- 0 1 {NAME}")]
        lists += [self.audited(), self.ask("login", user=NAME.lower(), conferir=True)]
        self.assertEqual([each for each in lists if NAME in str(each)], [])

    def test_mention_by_display_name_does_not_reveal_the_erased_name(self):
        self.change(self.ana, "apelido", "Zu", which=NAME)
        self.say(self.bia, "oi @Zu e @ana")
        self.assertEqual(self.page()[-1]["mencoes"], [NAME, "ana"])
        self.erase()
        self.assertEqual(self.page()[-1]["mencoes"], ["ana"])
        self.assertNotIn(NAME, str([self.done("mentions", **self.ana), self.done("search", text="oi")]))

    @on_three_servers
    def test_name_stays_reserved_even_for_the_operator(self):
        self.erase()
        for fields in ({}, {"password": "nova"}):
            self.refused("usuario_removido", "login", user=NAME, **fields)
        self.assertIn("erro", self.ask("set", **self.ana, setting="banido", which=NAME))
        for action in (["restore"], ["password"], ["token"], ["reset"], ["name", "Zu"]):
            self.assertEqual(self.run_command("users", NAME, *action), 1, action)
        self.imports(*self.import_words, "--links", self.folder / "links.csv")
        self.assert_refused("Z = -", *self.import_words, "--channel", "outra")
        self.assert_nothing_is_left()

    @on_three_servers
    def test_erasure_can_be_interrupted_after_every_step_and_across_a_restart(self):
        def interrupt(_body):
            nonlocal left
            left -= 1
            if left < 0:
                raise UserError("interrupted")

        self.before_request = interrupt
        for requests in range(7, 30):
            left = requests
            if self.run_command("users", NAME, "erase", "--yes") == 0:
                break
            if requests == 7:
                self.refused("usuario_removido", "login", user=NAME)  # the erasure has begun
                for server in self.cluster.servers:
                    server.kill()
                self.cluster.form()
        self.assertGreater(requests, 9)
        self.assert_nothing_is_left()

    def test_nothing_is_erased_without_a_confirmation_or_under_a_similar_name(self):
        self.patch(foreground_job, "can_prompt", lambda: False)
        self.assertEqual(self.run_command("users", NAME, "erase"), 1)
        self.assertEqual(self.run_command("users", NAME.lower(), "erase", "--yes"), 1)
        self.assertFalse(self.person(NAME)["removed"])

    def test_erased_name_is_answered_like_one_that_never_existed(self):
        def answers(name):
            replies = [
                *(self.ask("search", text=f"from:{typed}") for typed in (name, name.lower(), name[:-1])),
                self.ask("check_mentions", **self.bia, channel="geral", text=f"@{name.lower()}"),
                self.ask("mentions", user=name),
                self.ask("unread", user=name, final=True),
                self.ask("people", which=name),
                self.ask("message", **self.bia, dst=name, message="oi"),
                self.ask("group", **self.bia, members=["ana", name]),
            ]
            varying = dict.fromkeys(("timestamp", "clock", "id", "index"))
            return [str(reply | varying).replace(name[1:-1], "…") for reply in replies]

        self.erase()
        self.assertEqual(answers(NAME), answers("Zenobia"))

    def test_erased_name_makes_no_other_ambiguous_and_cannot_be_imitated(self):
        self.say({"user": "Zulmira"}, "oi")
        self.erase()
        self.assertEqual(self.listed("search", self.bia, text="from:Zul"), ["oi"])
        self.assertIn("erro", self.ask("login", user="ZuIeica"))
        self.assertIn("erro", self.ask("set", **self.bia, setting="apelido", value=NAME.lower()))

    def test_erased_owners_channel_is_managed_only_by_administrators_and_a_new_owner(self):
        def permissions(who):
            shown = self.done("settings", **who, channel="aula")["settings"]
            sets_topic = "erro" not in self.ask("set", **who, channel="aula", setting="topico", value="x")
            return {sets_topic, shown["pode_fixar"], shown["pode_todos"], shown["pode_ganchos"]}

        self.change(self.ana, "silenciado", None, which=NAME)
        self.done("channel", **self.she, channel="aula")
        self.erase()
        self.say(self.bia, "oi", "aula")
        self.assertEqual((permissions(self.bia), permissions(self.ana)), ({False}, {True}))
        self.change(self.ana, "papel", "dono", channel="aula", which="bia")
        self.assertEqual(permissions(self.bia), {True})

    def test_last_teacher_is_pointed_out_on_every_way_out(self):
        self.patch(foreground_job, "can_prompt", lambda: False)
        self.change(self.ana, "finalidade", "escola")
        self.done("create_space", **self.ana, space="Física", owners=["bia"], without_me=True)
        for action, status, warns in (
            ("admin no", 0, False),
            ("teacher no", 0, True),
            ("free", 1, True),
            ("erase", 1, True),
            ("remove", 0, True),
        ):
            self.change(self.ana, "convida", True, which="bia")
            self.assertEqual(self.run_command("users", "bia", *action.split()), status, self.err)
            self.assertEqual("no teacher: Física" in self.err, warns, action)
        probe = {
            "classes_without_teacher": classes_without_teacher(self.cluster.leader.replica.board.settings)
        }
        self.assertEqual([each.values["spaces"] for each in check_classes(probe)], ["Física"])

    def test_last_administrator_is_pointed_out_before_the_question(self):
        self.patch(foreground_job, "can_prompt", lambda: False)
        self.erase()
        self.assertNotIn("last administrator", self.err)
        self.assertEqual(self.run_command("users", "ana", "erase"), 1)
        self.assertIn("last administrator", self.err)

    @on_three_servers
    def test_repeated_export_keeps_nothing_that_was_deleted_meanwhile(self):
        to = self.folder / "out"
        self.assertEqual(self.run_command("users", NAME, "export", to), 0, self.err)
        self.write("out/channels/notes.txt", "my notes")
        for channel, seq in ((self.group, 1), ("geral", 2)):
            self.done("delete", **self.she, channel=channel, seq=seq)
        self.assertEqual(self.run_command("users", NAME, "export", to), 0, self.err)
        written = b"".join(path.read_bytes() for path in to.rglob("*") if path.is_file())
        contents = b"zzz privada", b"my notes", b"zzz grupo", self.group.encode(), BYTES
        self.assertEqual([each in written for each in contents], [True, True, False, False, False])

    def test_export_has_her_photo_until_she_removes_it(self):
        self.change(self.ana, "politica", "convite")
        self.change(self.ana, "perfis", "ligados")
        self.change(self.ana, "silenciado", None, which=NAME)
        file = "e" * 32
        self.upload(file, b"a face", **self.she)
        self.done("set_profile", **self.she, about="zzz", photo=file)
        self.change(self.ana, "perfis", "desligados")
        photo = self.folder / NAME / "profile-photo.jpg"
        self.assertEqual((self.exported_data()["profile"][0]["photo"], photo.read_bytes()), (file, b"a face"))
        self.done("set_profile", **self.she, remove=["photo"])
        self.assertEqual((self.exported_data()["profile"][0]["photo"], photo.exists()), ("", False))

    def exported_data(self, name=NAME):
        self.assertEqual(self.run_command("users", name, "export", self.folder / name), 0, self.err)
        return json.loads((self.folder / name / "personal-data.json").read_bytes())

    def test_export_has_her_settings_but_no_secret_and_no_other_person(self):
        self.change(self.ana, "topico", "de outra", channel="geral")
        data, post = self.exported_data(), {"conversation": "geral", "seq": 1}
        expected = {
            "display_name": {"value": "zzz"},
            "role": {"channel": "clube", "value": "owner"},
            "written_topic": {"channel": "clube", "topic": "xadrez"},
            "reaction": post | {"emoji": "👍"},
            "vote": post | {"value": [1]},
            "notifications": {"channel": "geral", "value": "none"},
        }
        for setting, entry in expected.items():
            self.assertEqual(data[setting], [{"user": NAME} | entry])
        self.assertEqual([each["user"] for each in data["token"]], [NAME, f"{NAME}-bot"])
        self.assertEqual((data["token"][0]["device"], data["password"][0]), ("zzz", {"user": NAME}))
        for hidden in (*map(token_id, (self.she["token"], BOT_KEY, HOOK_KEY)), "'bia'", "'ana'"):
            self.assertNotIn(hidden, str(data))

    @on_three_servers
    def test_new_settings_are_exported_and_erased_by_their_declarations(self):
        class Complaint(NamedTuple):
            by: str
            about: str
            text: str

        self.enterContext(patch.dict(settings.RULES))
        rest = Audit.NOTHING, Ends.NEVER
        settings.declare(
            "dislike",
            Scope.OWN,
            Key.USER,
            TRUE,
            Writer.SELF,
            Reader.SELF,
            *rest,
            restricts=False,
            merge=Merge.BACKUP,
        )
        complaint = (
            "complaint",
            Scope.BOARD,
            Key.OTHER,
            record(Complaint),
            Writer.HANDLER,
            Reader.NOBODY,
            *rest,
        )
        self.assertRaises(ValueError, settings.declare, *complaint, restricts=False, merge=Merge.BACKUP)
        misspelt = [Personal("by", export={"txet": "reason"})]
        self.assertRaises(
            ValueError, settings.declare, *complaint, restricts=False, merge=Merge.BACKUP, personal=misspelt
        )
        personal = [Personal("by", export={"text": "reason"}), Personal("about", export=False)]
        settings.declare(*complaint, restricts=False, merge=Merge.BACKUP, personal=personal)
        for who, whom in ((self.she, "ana"), (self.bia, NAME), (self.bia, "ana")):
            self.change(who, "dislike", True, which=whom)
            for server in self.cluster.servers:
                by = who["user"]
                server.core.replica.board.settings.set(
                    "complaint", "", by + whom, Complaint(by, whom, f"by {by}")
                )
        data = self.exported_data()
        self.assertEqual(data["dislike"], [{"user": NAME, "person": "ana", "value": True}])
        self.assertEqual(data["complaint"], [{"user": NAME, "reason": f"by {NAME}"}])
        self.erase()
        self.assert_nothing_is_left()
        data = self.exported_data("bia")
        self.assertEqual((len(data["dislike"]), len(data["complaint"])), (1, 1))

    @on_three_servers
    def test_erasure_of_somebody_without_posts_has_the_logs_compacted(self):
        self.change({"user": "dora", "token": self.token("dora")}, "apelido", "Dorinha")
        self.cluster.run(60)
        self.token("dora", device="phone")
        logs = [server.core.replica.log for server in self.cluster.servers]
        last = max(log.status().last for log in logs)
        self.assertEqual(self.run_command("users", "dora", "erase", "--yes"), 0, self.err)
        self.cluster.run(31)
        self.assertGreater(min(log.status().first for log in logs), last)

    def test_messages_to_erased_people_stay_in_one_conversation_for_their_author(self):
        for who, dst, text in (
            (self.bia, "caio", "dois"),
            (self.bia, NAME, "tres"),
            (self.ana, NAME, "alheia"),
        ):
            self.done("message", **who, dst=dst, message=text)
        self.done("message", **self.bia, dst="ana", message="viva")
        self.erase()
        self.assertEqual(self.run_command("users", "caio", "erase", "--yes"), 0, self.err)
        erased = {"with": "(erased)"}
        self.assertEqual(self.texts(**self.bia, **erased), ["recebida", "dois", "tres"])
        page = self.done("history", **self.bia, **erased, limit=2)
        self.assertEqual(self.texts(**self.bia, **erased, before=page["messages"][0]["clock"]), ["recebida"])
        self.assertEqual(self.done("partners", **self.bia)["partners"], ["(erased)", "ana"])
        unread = self.done("unread", **self.bia, final=True)
        for reply in (page, unread, self.done("search", **self.bia, text="tres")):
            self.assertEqual([each in str(reply) for each in ("tres", "(erased)", NAME)], [True, True, False])
        for other in ({}, {"token": self.ana["token"]}):
            self.assertIn("erro", self.ask("history", user="bia", **other, **erased))
        self.exported_data("bia")
        written = "".join(path.read_text() for path in (self.folder / "bia").rglob("*.json*"))
        self.assertEqual([each in written for each in ("recebida", "dois", NAME)], [True, True, False])

    def test_stranger_cannot_tell_an_erased_name_on_an_invite_only_board(self):
        def answers(name):
            replies = [
                self.ask(operation, user=typed, conferir=careful, **fields)
                for typed in (name, name.lower(), f"{name}-bot")
                for careful in (False, True)
                for operation, fields in (
                    ("login", {}),
                    ("login", {"password": "uma senha"}),
                    ("login", {"password": "uma senha", "invite": "errado"}),
                    ("login", {"token": "bib_" + "x" * 32}),
                    ("publish", {"channel": "geral", "message": "oi"}),
                    ("present", {}),
                    ("settings", {}),
                )
            ]
            return [reply | dict.fromkeys(("timestamp", "clock", "id", "index")) for reply in replies]

        self.change(self.ana, "convite", "o convite")
        self.change(self.ana, "politica", "convite")
        self.assertEqual(self.run_command("users", NAME, "erase", "--yes", "--keep-invitations"), 0)
        self.assertEqual(answers(NAME), answers("Zenobia"))
        self.refused("usuario_removido", "login", user=NAME, password="uma senha", invite="o convite")
