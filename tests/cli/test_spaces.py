"""The ``space`` command, and how the other commands and the chat name a space's channels."""

import json
import re
from functools import partial
from pathlib import Path
from unittest.mock import AsyncMock

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.chat.session import LOAD_SETTINGS_INTERVAL_SECONDS
from bulletin.cli.last_teacher import warn_before_revocation
from bulletin.cli.lists.enrolments import Enrolment, EnrolmentReader
from bulletin.cli.moderation import RECEIPTS_NOTICE
from bulletin.cli.output import Printer
from bulletin.core.board.identity_provider import LinkedIdentity, Provider
from bulletin.core.board.settings import (
    AUDIT_LOG,
    LINKED_IDENTITY,
    OWNER,
    PROVIDER,
    PURPOSE,
    SPACE_RESET,
    TEAM,
)
from bulletin.core.class_lists.status import Status
from bulletin.core.errors import Code, Refusal
from bulletin.core.operations.space_replies import Space, SpaceList
from bulletin.core.operations.spaces import SetRoles
from bulletin.i18n import Language, UserError
from tests.cli.answers import answer_with
from tests.cli.conversation_case import ConversationTestCase
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_board import CapturedConsole
from tests.support.fake_terminal import SessionTestCase


class SpaceCase(ConversationTestCase):
    def roster(self, space):
        return self.records("ana", "space show", space)[0]["roles"]


class SpaceTests(SpaceCase):
    def setUp(self):
        super().setUp()
        for space in ("7A", "7B"):
            self.run_as("ana", "--lang pt space create", space)

    def test_a_term_from_the_link_to_the_archive(self):
        (link,) = self.values("link", "ana", "space link 7a")
        self.run_as("bia", "space join", link)
        notice = RECEIPTS_NOTICE.format(channel="7A/Avisos")
        self.assertEqual(self.screen.stderr_lines, [notice])
        self.run_as("ana", "space member 7A ana,caio")
        self.assertEqual(self.roster("7A"), {"ana": "owner", "bia": "member", "caio": "member"})
        self.run_as("ana", "publish 7A/avisos prova")
        self.run_as("bia", "unread --clear 7A/Avisos")
        self.assertEqual(self.screen.stderr_lines, [notice])
        self.assertEqual(self.values("unseen", "ana", "seen 7A/Avisos 1"), [["caio"]])
        self.run_as("ana", "space remove 7A bia")
        self.run_as("bia", "space join", link, status=1)
        self.run_as("ana", "space revoke 7A", *self.values("id", "ana", "space links 7A"))
        self.assertEqual(self.records("ana", "space links 7A"), [])
        self.run_as("ana", "space archive 7A --dry-run")
        self.run_as("ana", "channel 7A/Avisos archive", status=1)
        for action, status in (("archive", 1), ("unarchive", 0)):
            self.run_as("ana", f"space {action} 7A")
            self.run_as("caio", "publish 7A/conversa oi", status=status)

    def test_class_list_demotes_nobody_even_if_it_chooses_only_the_teacher(self):
        lists = "user,role\nana,Teacher\nbia,Student", "user\nana", "ana\nana", "ana,bia"
        for line in (
            "space member 7A",
            "space moderator 7A",
            "channel geral member",
            "channel geral moderator",
        ):
            for text in lists:
                self.set_stdin(text)
                self.run_as("ana", line, "--yes", "-")
                self.assertIn("ana", self.screen.stderr_lines[-1])
        self.assertEqual(self.roster("7A"), {"ana": "owner", "bia": "moderator"})
        self.assertEqual(self.values("papel", "ana", "channel geral"), [{"ana": "dono", "bia": "moderador"}])

    def test_class_list_names_who_returns_and_which_teachers_become_ordinary_members(self):
        table = "Usuario;Rol\nana;Profesora\nbia;Alumna\ncaio;Profesor"
        self.run_as("ana", "space member 7A bia")
        self.run_as("ana", "space remove 7A bia")
        for line in "space member 7A --dry-run", "channel 7A member":
            self.run_as("ana", line, table)
            named = [re.findall(r"\b(?:ana|bia|caio)\b", each) for each in self.screen.stderr_lines]
            self.assertEqual(list(filter(None, named)), [["bia"], ["caio"], ["ana"]])
        self.assertEqual(self.roster("7A"), {"ana": "owner", "bia": "member", "caio": "member"})

    def test_typed_names_still_demote(self):
        self.set_stdin("\ufeffbia\r\n,\r\n")
        for words, role in ("-", "member"), ("bia", "member"), ("bia caio", "moderator"):
            self.run_as("ana", "space owner 7A bia")
            self.run_as("ana", f"space {role} 7A {words}")
            self.assertEqual(self.roster("7A")["bia"], role)

    def test_removal_takes_a_table_of_leavers_but_refuses_one_with_active_people_too(self):
        self.run_as("ana", "space member 7A bia caio")
        self.run_as("ana", "space remove 7A", "user,Situação\nbia,Trancado\ncaio,Cursando", status=1)
        self.run_as("ana", "space remove 7A", "user,Motivo\nbia,Trancado")
        self.assertEqual(list(self.roster("7A")), ["ana", "caio"])

    def test_a_pattern_limits_and_deletes_only_archived_spaces_and_asks_first(self):
        self.run_as("ana", "space archive *a --yes")
        self.run_as("ana", "space keep-days 7* 30 --yes")
        for channel, days in ("7A", 30), ("7A/Conversa", 30), ("7B", None):
            self.assertEqual(self.records("ana", "channel", channel)[0].get("guardar_dias") or None, days)
        for options, status, left in ("", 1, ["7A", "7B"]), ("--yes", 0, ["7B"]), ("--yes", 1, ["7B"]):
            self.run_as("ana", f"space delete 7* {options}", status=status)
            self.assertEqual(self.values("space", "ana", "space list"), left)

    def test_sync_skips_a_refused_space_but_stops_at_a_refusal_that_would_hit_all(self):
        self.board.configure("administrador", True, "ana")
        for code, user, updated in ((Code.FORBIDDEN, "bia", 1), (Code.NOT_AUTHORIZED, "caio", 0)):
            self.board.refuses = lambda request, code=code: (
                isinstance(request, SetRoles) and request.space == "7A" and Refusal(code)
            )
            self.set_stdin(f"space,user,role\n7A,{user},member\n7B,{user},member")
            records = [*map(json.loads, self.run_as("ana", "--json space sync --yes -", status=1))]
            self.assertIn({"type": "applied", "spaces": updated}, records)
            refused = [(each["space"], each["reason"]) for each in records if "reason" in each]
            self.assertEqual(refused, [("7A", "forbidden")] * updated)
            self.assertEqual([user in self.roster(space) for space in ("7A", "7B")], [False, bool(updated)])

    def test_deleting_a_space_removes_its_read_positions(self):
        for space in "7A", "7B":
            self.run_as("ana", f"publish {space} oi")
            here = {"token": self.tokens["ana"], "channel": space, "seq": 1}
            self.board.do("follow", **here)
            self.board.do("set", token=here["token"], setting="lido", which=space, value=1)
        self.run_as("ana", "space delete 7A --yes")
        own = self.board.do("settings", user="ana", token=self.tokens["ana"])["settings"]
        self.assertEqual([*own["lido"], *own["seguindo"]], ["7B", "7B 1"])

    def test_class_list_omits_those_who_have_left(self):
        self.run_as("ana", "space member 7A", "user,status\nbia,active\ncaio,abroad", status=1)
        self.run_as("ana", "space member 7A", "user,status\nbia,deleted\nbia,active\ncaio,deleted")
        self.assertEqual(list(self.roster("7A")), ["ana", "bia"])

    def test_class_list_adds_nobody_whose_enrolment_may_have_ended(self):
        for end in "1969-06-30", "soon":
            self.run_as("ana", "space member 7A", f"user,end_date\nbia,2999-01-01\ncaio,{end}")
            self.assertEqual(list(self.roster("7A")), ["ana", "bia"])

    def test_member_whose_end_date_has_passed_is_left_out(self):
        self.run_as("ana", "space member 7A", "user,end_date\nbia,2999-01-01\ncaio,1969-06-30")
        self.assertEqual(list(self.roster("7A")), ["ana", "bia"])

    def test_class_list_adds_no_guardian_but_removes_one(self):
        table = "user,role\nbia,student\ncaio,guardian"
        self.run_as("ana", "space member 7A", table)
        self.assertEqual(list(self.roster("7A")), ["ana", "bia"])
        self.run_as("ana", "space member 7A caio")
        self.run_as("ana", "space remove 7A", table)
        self.assertEqual(list(self.roster("7A")), ["ana"])

    def test_options_choose_among_the_groups_of_a_class_list(self):
        table = "user,Perfil\nbia,Aluno\ncaio,Responsável"
        self.run_as("ana", "create --private lab")
        for options, added in (
            ("--only Perfil=Aluno,Perfil=Responsável", ["bia", "caio"]),
            ("--only Perfil=Aluno,Perfil=Professor", ["bia"]),
            ("--yes --only perfil=aluno", ["bia"]),
            ("--only Perfil=Responsavel", ["caio"]),
        ):
            (plan,) = self.records("ana", f"space member 7A --dry-run {options}", table)
            self.assertEqual(plan["users"], added)
            self.assertIn("Responsável (1)", str(self.screen.stderr_lines))
        for misspelled in "Prefil=Aluno", "Perfil=Alunos":
            self.run_as("ana", f"space member 7A --only {misspelled}", table, status=1)
            self.assertIn("--only", self.screen.stderr_lines[-1])
        self.run_as("ana", "channel lab member --only Role=Mãe", "user,Role\nbia,Aluno\ncaio,Mãe")
        self.run_as("caio", "history lab")
        self.run_as("bia", "history lab", status=1)

    def test_doubtful_groups_stop_a_command_until_the_user_chooses(self):
        self.run_as("ana", "create --private lab")
        for table, option in (
            ("user,Perfil\nbia,Aluno\ncaio,Madrinha", "--only Perfil=Aluno"),
            ("user,Role\nbia,Students\ncaio,Guardian", "--only Role=Students"),
        ):
            for line in "space member 7A", "space member 7A --yes", "channel lab member --yes":
                self.run_as("ana", line, table, status=1)
                self.assertIn(option, self.screen.stderr_lines[-1])
            self.assertEqual(list(self.roster("7A")), ["ana"])
            self.run_as("ana", f"space member 7A {option}", table)
            self.assertEqual(list(self.roster("7A")), ["ana", "bia"])
            self.run_as("ana", "space remove 7A bia")

    def test_list_in_an_unknown_language_takes_two_options(self):
        self.run_as("bia", "name 'Marie Dupont'")
        self.run_as("caio", "name 'Luc Martin'")
        self.run_as("ana", "create --private lab")
        table, columns = "Nom;Prénom;Statut\nDupont;Marie;1\nMartin;Luc;2", "--columns name=Nom,name=Prénom"
        for line, only, members in (
            ("space member 7A", "Statut=1", ["ana", "bia"]),
            ("channel 7A member", "Statut=2", ["ana", "bia", "caio"]),
            ("space remove 7A", "Statut=2", ["ana", "bia"]),
            ("channel 7A remove", "Statut=1", ["ana"]),
        ):
            self.run_as("ana", line, table, status=1)
            self.assertIn(columns, self.screen.stderr_lines[-1])
            self.run_as("ana", f"{line} {columns}", table, status=1)
            self.assertEqual(self.screen.stderr_lines[-1].split()[-2:], ["--only", "Statut=1"])
            self.run_as("ana", f"{line} {columns} --only {only}", table)
            self.assertEqual(sorted(self.roster("7A")), members)

    def test_only_also_chooses_in_a_column_with_one_value(self):
        for heading, stays, left in (
            ("Statut", "Inscrit", "Sorti"),
            ("Sortie", "", "x"),
            ("Status", "active", "weg"),
        ):
            for line, members in ("space member 7A", ["ana", "bia"]), ("space remove 7A", ["ana"]):
                before, command = self.roster("7A"), f"{line} --only {heading}={stays}"
                self.run_as("ana", command, f"user,{heading}\nbia,{left}", status=1)
                self.assertEqual(self.roster("7A"), before)
                self.run_as("ana", command, f"user,{heading}\nbia,{stays}")
                self.assertEqual(list(self.roster("7A")), members)

    def test_subtitle_stops_a_command_until_the_user_chooses(self):
        text = "bia\nAbgemeldet:\ncaio"
        self.run_as("ana", "space member 7A --yes", text, status=1)
        self.run_as("ana", f"space member 7A --only {self.screen.stderr_lines[-1].split()[-1]}", text)
        self.assertEqual(list(self.roster("7A")), ["ana", "bia"])

    def test_row_is_named_with_the_group_that_leaves_it_out(self):
        table = "user;Profil;Sortie\nbia;Élève;\ncaio;Élève;1.2.2026\neva;Mère;"
        self.run_as("ana", "space member 7A --only Profil=Élève,Sortie=", table)
        self.assertIn("caio (Sortie: ...); eva (Mère)", str(self.screen.stderr_lines))

    def test_unknown_role_stops_a_command_except_on_a_teams_board(self):
        table = "user,Role\nbia,Engineer\ncaio,Manager"
        self.run_as("ana", "space member 7A", table, status=1)
        self.board.configure(PURPOSE, TEAM)
        self.run_as("ana", "space member 7A", table)
        self.assertEqual(list(self.roster("7A")), ["ana", "bia", "caio"])

    def test_doubtful_groups_stop_a_command_that_cannot_choose(self):
        self.run_as("ana", "group", "user,Perfil\nbia,Aluno\ncaio,Madrinha", status=1)
        self.assertIn("Perfil", self.screen.stderr_lines[-1])
        self.assertEqual(self.records("ana", "group"), [])

    def test_roles_and_end_dates_leave_nobody_out_unless_the_caller_is_adding(self):
        text = "user,role,end_date\nbia,student,1969-06-30\ncaio,guardian,"
        read = self.board.do("read_class_list", token=self.tokens["ana"], text=text)
        self.assertEqual([each["entry"] for each in read["entries"]], ["bia", "caio"])

    def test_bots_are_demoted_with_their_owner(self):
        self.run_as("bia", "bot add robo")
        for command, role in ("space moderator 7A", "moderator"), ("channel 7A member", "member"):
            self.run_as("ana", "space owner 7A bia robo")
            self.run_as("ana", command, "bia")
            self.assertIn("robo", self.screen.stderr_lines[0])
            self.assertEqual(self.roster("7A"), {"ana": "owner", "bia": role, "robo": role})

    def test_a_former_administrators_bot_loses_its_higher_role(self):
        self.run_as("bia", "bot add robo")
        self.board.configure("administrador", True, "bia")
        self.run_as("bia", "space member 7A bia")
        self.run_as("bia", "space owner 7A robo")
        self.board.do("set", token=self.tokens["bia"], setting="administrador", which="bia")
        self.assertEqual(self.roster("7A")["robo"], "member")

    def test_deletion_skips_what_is_gone_and_no_name_captures_a_pattern(self):
        self.run_as("ana", "space create 7*")
        self.run_as("ana", "space delete 7* --yes", status=1)
        for names in "7A", "7A 7B":
            self.run_as("ana", f"space delete {names} --yes")
        self.assertEqual(self.values("space", "ana", "space list"), ["7*"])

    def test_member_and_moderator_leave(self):
        self.run_as("ana", "space member 7A bia")
        self.run_as("ana", "space moderator 7A caio")
        for user in ("bia", "caio"):
            self.run_as(user, "space remove 7A", user)
        self.assertEqual(self.roster("7A"), {"ana": "owner"})

    def test_link_mentions_the_provider_that_may_admit_new_people(self):
        self.board.configure("politica", "convite")
        self.run_as("ana", "space link 7A")
        self.assertIn("ask an administrator", self.screen.stderr_lines[-1])
        provider = Provider("https://sso.example.org", "board", "Escola", "openid", "hd=example.org", "", 7)
        self.board.configure(PROVIDER, provider)
        self.run_as("ana", "space link 7A")
        self.assertIn("Escola", self.screen.stderr_lines[-1])

    def test_class_list_goes_past_somebody_who_has_blocked_the_teacher(self):
        self.run_as("ana", "create --private lab")
        self.run_as("bia", "block ana")
        for command, channel in (("space member 7A", "7A"), ("channel lab member", "lab")):
            self.run_as("ana", f"{command} bia,caio", status=1)
            self.run_as("caio", f"history {channel}")
            self.run_as("bia", f"history {channel}", status=1)

    def test_only_a_yes_in_either_language_confirms(self):
        for answer, status in ("y", 0), (" YES", 0), ("s", 0), ("Sim", 0), ("", 1), ("n", 1), ("yn", 1):
            answer_with(self, f"{answer}\r\n".encode())
            self.run_as("ana", "space keep-days 7A 30", status=status)

    def test_moving_a_channel_in_needs_a_confirmation(self):
        self.run_as("ana", "create --private lab")
        self.run_as("ana", "space member 7A bia")
        self.assertIn("bia", self.run_as("ana", "space move-in 7A lab", status=1)[0])
        self.run_as("bia", "history lab", status=1)
        self.run_as("ana", "space move-in --yes 7A lab")
        self.run_as("ana", "space move-out 7A/lab")
        self.run_as("ana", "space remove 7A bia")
        self.run_as("bia", "history lab")

    def test_paths_are_resolved_and_shown(self):
        self.run_as("ana", "space rename 7B 2026/1")
        self.run_as("ana", "publish --id 1 '2026/1 / duvidas' integral")
        self.assertEqual(self.records("ana", "history 7A/Dúvidas"), [])
        self.assertIn("2026/1/Dúvidas", self.run_as("ana", "search integral")[0])
        (exported,) = self.records("ana", "export 7B/Dúvidas --to", self.mktemp())
        self.assertIn("2026/1/Dúvidas", Path(exported["html"]).read_text(encoding="utf-8"))
        self.run_as("ana", "publish dúvidas oi", status=1)
        self.assertIn("7A/Dúvidas, 2026/1/Dúvidas", self.screen.stderr_lines[0])

    def test_channel_that_imitates_a_path_gets_no_post(self):
        self.run_as("bia", "create --exact 7A/Avisos")
        self.run_as("ana", "publish 7A/Avisos gabarito", status=1)
        self.run_as("ana", "channel 7A-duvidas trash --yes")
        self.run_as("bia", "create 7A/Dúvidas")
        self.run_as("ana", "publish 7A/Dúvidas gabarito", status=1)
        for imitation in "7A/Avisos", "7A/Dúvidas":
            self.assertEqual(self.records("bia", "history", imitation), [])


class ChatTests(SessionTestCase):
    def test_title_means_the_current_space_and_members_are_told_of_receipts(self):
        board = self.board = self.sockets.board = CoreBoard()
        teacher = {"user": "prof", "token": board.account("prof")}
        board.do("channel", channel="conversa")
        self.begin()
        self.type("/password")
        self.answer("a password", "a password")
        chats = [
            board.do("create_space", **teacher, space=name, members=["ana"])["channels"][2]
            for name in ("7A", "7B")
        ]
        self.type("/join 7b/avisos", "/join #conversa", "turma", "/join /conversa", "todos", seconds=5)
        self.assertEqual(
            [board.texts(each, **teacher) for each in ("conversa", *chats)], [["todos"], [], ["turma"]]
        )
        self.assertIn(RECEIPTS_NOTICE.format(channel="7B/Avisos"), " ".join(self.lines))
        board.do("set", **teacher, channel=chats[1], setting="anuncios", value=True)
        self.pass_time(LOAD_SETTINGS_INTERVAL_SECONDS)
        self.assertIn(RECEIPTS_NOTICE.format(channel="7B/Conversa"), " ".join(self.lines))
        self.assertEqual(self.errors, [])


class SyncTests(SpaceCase):
    def setUp(self):
        super().setUp()
        self.board.configure("administrador", True, "ana")

    def sync(self, rows, options="--yes", user="ana", status=0, header="space,user,role"):
        file = Path(self.mktemp())
        file.write_text("\n".join((header, *rows.split())), encoding="utf-16")
        lines = self.run_as(user, f"--json space sync {options}", str(file), status=status)
        return [json.loads(line) for line in lines]

    def test_it_asks_first_matches_user_names_only_and_can_be_repeated(self):
        self.run_as("caio", "name Zeca")
        rows = "7A,Bia,owner 7a,bia,member 7A,Zeca,member 7A,eva,"
        self.sync(rows, "", status=1)
        self.sync(rows, "--dry-run --yes")
        self.sync(rows, user="bia", status=1)
        self.assertEqual(self.records("ana", "space list --all"), [])
        skipped = {each["reason"]: each["users"] for each in self.sync(rows) if each["type"] == "skipped"}
        self.assertEqual(skipped, {"unknown": ["Zeca"], "no_password": ["eva"]})
        self.assertEqual(self.roster("7A"), {"bia": "owner"})
        self.run_as("bia", "space rename 7A Sétimo")
        self.assertNotIn("plan", [each["type"] for each in self.sync(rows, "")])

    def test_preview_names_a_guessed_encoding(self):
        (file := Path(self.mktemp())).write_text("space;user;role\nFísica;bia;member\n", encoding="cp1252")
        lines = self.run_as("ana", "space sync --dry-run", str(file))
        self.assertIn("Física", "".join(lines))
        self.assertIn("Windows-1252", "".join(self.screen.stderr_lines))

    def sync_bytes(self, utf_8_rows, windows_rows, status):
        """Sync a file to which rows in Windows-1252 were appended."""
        self.sync_file(f"space,user,role\n{utf_8_rows}".encode() + windows_rows.encode("cp1252"), status)

    def sync_file(self, data, status):
        file = Path(self.mktemp())
        file.write_bytes(data)
        self.run_as("ana", "space sync --yes --remove-missing", str(file), status=status)

    def test_misread_name_of_a_user_removes_nobody(self):
        for user in "João", "Inês":
            self.board.account(user)
        self.sync("7A,bia, 7A,João, 7A,Inês,")
        self.sync_bytes("7A,bia,\n7A,João,\n", "7A,Inês,\n", status=1)
        self.assertRegex(self.screen.stderr_lines[-1], "3.*Jo..o.*João.*UTF-8")
        self.assertEqual(set(self.roster("7A")), {"bia", "João", "Inês"})

    def test_misread_name_of_a_space_removes_nobody(self):
        self.sync("Matemática,bia, Matemática,caio,")
        self.sync_bytes("Matemática,bia,\n", "Matemática,caio,\n", status=1)
        self.assertEqual(set(self.roster("Matemática")), {"bia", "caio"})

    def test_misread_file_removes_nobody_after_an_editor_has_saved_it_as_utf_8(self):
        for user in "João", "Inês":
            self.board.account(user)
        self.sync("7A,João, 7A,Inês, Física,bia, Física,caio,")
        for first, appended in ("7A,João,", "7A,Inês,"), ("Física,bia,", "Física,caio,"):
            mixed = f"space,user,role\n{first}\n".encode() + appended.encode("cp1252")
            for editors_guess, line in ("cp1252", 2), ("mac_roman", 2), ("utf-8", 3):
                self.sync_file(mixed.decode(editors_guess, "replace").encode(), status=1)
                self.assertRegex(self.screen.stderr_lines[-1], f"{line}:.*UTF-8")
        self.assertEqual(set(self.roster("7A")), {"João", "Inês"})
        self.assertEqual(set(self.roster("Física")), {"bia", "caio"})

    def test_misread_row_is_named_despite_a_byte_order_mark(self):
        self.board.account("João")
        self.sync("7A,João,")
        self.sync_file(
            "space,user,role\n7A,João,\n".encode("utf-8-sig") + "7A,Zé,".encode("cp1252"), status=1
        )
        self.assertRegex(self.screen.stderr_lines[-1], "2.*Jo..o.*João.*UTF-8")

    def test_unknown_name_with_an_accent_holds_up_no_removal_that_it_cannot_explain(self):
        for user in "João", "Inês":
            self.board.account(user)
        self.sync("Física,bia, Física,caio, Física,João, Física,Inês,")
        for utf_8_rows, windows_rows, removed in (
            ("", "Física,bia,\nFísica,João,\nFísica,Inês,\nFísica,Zé,\n", "caio"),
            ("", "Física,bia,\nFísica,João,\nFísica,zeca,\nQuímica,Zé,\n", "Inês"),
            ("Física,bia,\nFísica,Zé,\nFísica,Íñigo,\n", "", "João"),
        ):
            before = self.roster("Física").keys()
            self.sync_bytes(utf_8_rows, windows_rows, status=0)
            self.assertEqual(before - self.roster("Física").keys(), {removed})

    def test_doubtful_group_stops_it_despite_yes(self):
        sync = partial(self.sync, "7A,bia,,Aluno 7A,caio,,Madrinha", header="space,user,role,Perfil")
        sync(status=1)
        (option,) = re.findall(r"--only \S+$", self.screen.stderr_lines[-1])
        self.assertEqual(self.records("ana", "space list --all"), [])
        sync(f"--yes {option}")
        self.assertEqual(self.roster("7A"), {"bia": "member"})

    def test_unknown_word_neither_enrols_nor_removes(self):
        self.sync("7A,bia,member 7A,caio,member")
        for heading, cells, only in (
            ("Statut", ("Inscrit", "Sorti"), "Inscrit"),
            ("Austritt", ("", "1.2.2027"), ""),
        ):
            rows = "7A,bia,,{0} 7A,caio,,{1} 7B,bia,,{0} 7B,caio,,{1}".format(*cells)
            sync = partial(self.sync, header=f"space,user,role,{heading}")
            sync(rows, "--yes --remove-missing", status=1)
            self.assertIn(f"--only {heading}=", self.screen.stderr_lines[-1])
            sync(rows, f"--yes --remove-missing --only {heading}={only}")
            self.assertEqual([list(self.roster(each)) for each in ("7A", "7B")], [["bia", "caio"], ["bia"]])
            sync(rows.split()[0], f"--yes --only {heading}={only}")  # a script's later file

    def test_printed_option_lists_no_names_and_enrols_no_leaver(self):
        rows = (
            "7A,bia,,Roux, 7A,u1,,Noir, 7A,u2,,Gris, 7A,u3,,Brun, 7A,caio,,Blanc,x Partis:,,,, 7A,ana,,Vert,"
        )
        sync = partial(self.sync, header="space,user,role,Nom,Sortie")
        sync(rows, "--yes", status=1)
        option = self.screen.stderr_lines[-1].split()[-1]
        sync(
            rows.replace("7A,u1,,Noir, 7A,u2,,Gris, 7A,u3,,Brun, ", "").replace("Roux", "Rose"),
            f"--yes --only {option}",
        )
        self.assertEqual(self.roster("7A"), {"bia": "member"})

    def test_group_whose_rows_enrol_nobody_is_no_doubt(self):
        self.sync("7A,bia,student,Aluno 7A,caio,observer,Responsável", header="space,user,role,Perfil")
        self.assertEqual(self.roster("7A"), {"bia": "member"})

    def test_only_a_second_answer_syncs_a_class_that_was_retitled_for_another_term(self):
        self.sync("F2026-1,bia,member A2026-1,bia,member")
        self.run_as("ana", "space rename F2026-1 F2027-1")
        rows = "F2026-1,caio,member A2026-1,caio,member"
        unread = answer_with(self, b"y\n")
        records = self.sync(rows, "--remove-missing --yes", status=1)
        self.assertEqual(
            [(each["type"], each["space"]) for each in records if "space" in each],
            [("refused", "F2026-1"), ("plan", "A2026-1")],
        )
        self.assertEqual((unread, self.roster("A2026-1")), ([b"y\n"], {"caio": "member"}))
        for answer, status, member in (b"\n", 1, "bia"), (b"y\n", 0, "caio"):
            answer_with(self, b"y\n", answer)
            self.sync(rows, "--remove-missing", status=status)
            self.assertEqual(self.roster("F2026-1"), {member: "member"})

    def test_term_in_the_exports_own_title_is_no_doubt(self):
        folder = Path(self.mktemp())
        folder.mkdir()
        (folder / "classes.csv").write_text("sourcedId,title\nF2026,Physics 2026/2027", "utf-8")
        (folder / "users.csv").write_text("sourcedId,username\n1,bia\n2,caio", "utf-8")
        for user in 1, 2:
            rows = f"classSourcedId,userSourcedId,role\nF2026,{user},student"
            (folder / "enrollments.csv").write_text(rows, "utf-8")
            self.run_as("ana", "space sync --yes", str(folder))
        self.assertEqual(self.values("title", "ana", "space list --all"), ["Physics 2026/2027"])
        self.assertEqual(list(self.roster("F2026")), ["bia", "caio"])

    def test_exports_of_other_systems_enrol_only_those_who_are_still_there(self):
        exports = {
            "course_id,user_id,role,section_id,status": "{},bia,teacher,1B,active {},caio,ta,1B,active {},ana,teacher,1B,deleted",
            "sourcedId,status,classSourcedId,userSourcedId,role,endDate": "1,,{},bia,teacher, 2,,{},caio,aide,2999-01-01 3,,{},ana,student,1969-01-01",
            "username,course1,type1,enrolstatus1,course2,role2": "bia,{},2,0,, caio,Old,1,1,{},ta ana,{},1,1,,",
            "EXTERNAL_COURSE_KEY|EXTERNAL_PERSON_KEY|ROLE|AVAILABLE_IND": "{}|bia|Instructor|Y {}|caio|teaching_assistant|Y {}|ana|Student|N",
            "course_id,user_id,space,user,role": "X,ana,{},bia,owner X,ana,{},caio,ta X,ana,{},ana,observer",
        }
        for space, (header, rows) in zip("ABCDE", exports.items(), strict=True):
            self.sync(rows.replace("{}", space), header=header)
            self.assertEqual(self.roster(space), {"bia": "owner", "caio": "moderator"}, header)
        self.assertEqual(self.values("space", "ana", "space list --all"), list("ABCDE"))

    def test_leaving_counts_as_absence_and_an_unknown_status_as_nothing(self):
        self.sync("7A,ana, 7A,bia, 7A,caio,")
        rows, named = (
            "7A,ana,trancada 7A,ana,ativa 7A,bia,trancada 7A,caio,férias",
            "space=Turma,user=RA,status=Fase",
        )
        for option, expected in ("", ["ana", "bia", "caio"]), ("--remove-missing", ["ana", "caio"]):
            records = self.sync(rows, f"--yes {option} --columns {named}", header="Turma,RA,Fase")
            self.assertIn(
                {"type": "skipped", "reason": "status", "value": "férias", "users": ["caio"]}, records
            )
            self.assertEqual(list(self.roster("7A")), expected)

    def test_file_of_changes_removes_only_those_who_left(self):
        self.sync("7A,ana, 7A,bia, 7A,caio,")
        rows = "space,user,role,status\n7A,bia,,deleted\n7A,caio,observer,deleted"
        self.set_stdin(rows)
        advice = " ".join(self.run_as("ana", "space sync --yes -"))
        self.assertEqual(["--remove-left" in advice, "--remove-missing" in advice], [True, False])
        self.sync("", "--yes --remove-left", header=rows)
        self.assertEqual(list(self.roster("7A")), ["ana", "caio"])

    def test_guessed_status_withholds_access_but_removes_only_once_it_is_named(self):
        self.sync("7A,ana, 7A,bia,")
        rows, header = "7A,ana,,Cursando 7A,bia,,Trancado 7A,caio,,Trancado", "space,user,role,Fase"
        for option, expected in ("", ["ana", "bia"]), ("--columns status=Fase", ["ana"]):
            self.sync(rows, f"--yes --remove-missing {option}", header=header)
            self.assertEqual(list(self.roster("7A")), expected)

    def test_unreadable_row_keeps_everybody_whom_it_could_mean(self):
        self.sync("7A,ana, 7A,bia,")
        for row in "7A,,,férias", ",bia,,férias", ",,,férias", "7A,#N/D,,", "#REF!,bia,,", "7A,,observer,":
            self.sync(f"7A,ana,, {row}", "--yes --remove-missing", header="space,user,role,status")
            self.assertEqual("bia" in self.roster("7A"), "observer" not in row, row)

    def test_classes_of_an_export_keep_their_ids_and_get_titles_only_when_new(self):
        self.sync("c3,bia, c2,nobody,")  # c2 is empty, as an interrupted run leaves it
        (folder := Path(self.mktemp())).mkdir()
        for name, text in {
            "enrollments": "classSourcedId,userSourcedId,role c1,1,P c2,2,S c3,1,S c4,1,S",
            "users": "sourcedId,username 1,bia 2,caio",
            "classes": "sourcedId,title c1,Algebra c2,Algebra c3,Art c4,geraI",
            "manifest": "propertyName,value file.enrollments,delta",
        }.items():
            (folder / f"{name}.csv").write_text(text.replace(" ", "\n"))
        command = "space sync --yes --map P=owner,S=member"
        self.run_as("ana", f"{command} --remove-missing", str(folder), status=1)
        self.run_as("ana", command, str(folder))
        self.assertEqual([self.roster("c1"), self.roster("c2")], [{"bia": "owner"}, {"caio": "member"}])
        titles = self.values("title", "ana", "space list --all")
        self.assertCountEqual(titles, ["Algebra (c1)", "Algebra (c2)", "c3", "geraI (c4)"])

    def test_internal_ids_enrol_nobody_by_chance(self):
        rows, header = "7A,bia, 7A,u17, 7A,u18,", "classSourcedId,userSourcedId,role"
        self.assertEqual(self.sync(rows, header=header, status=1), [])
        self.sync(rows, "--yes --columns user=userSourcedId", header=header)
        self.assertEqual(list(self.roster("7A")), ["bia"])

    def test_any_administrator_manages_a_synced_space_without_reading_it(self):
        self.sync("Física,caio,owner")
        self.board.configure("administrador", True, "bia")
        self.sync("Física,caio,owner", user="bia")
        self.run_as("bia", "channel fisica/chat topic Ondas")
        self.assertEqual(self.values("topico", "caio", "channel Física/Chat"), ["Ondas"])
        self.run_as("bia", "history Física/Chat", status=1)
        self.board.configure("administrador", None, "ana")
        self.sync("Física,caio,owner", user="bia", status=1)

    def test_only_the_option_makes_teachers_and_only_of_the_files_human_owners(self):
        self.run_as("bia", "bot add robo")
        self.sync("7A,caio,owner")
        rows = "7A,bia,owner 7A,robo,owner 7A,eva,owner 7A,caio, geral,caio,owner"
        for options, planned, teachers in (
            ("--yes", [], []),
            ("--teachers --dry-run", ["bia"], []),
            ("--teachers --yes", ["bia"], ["bia"]),
            ("--teachers --yes", None, ["bia"]),
        ):
            self.assertEqual(self.sync(rows, options, status=1)[0].get("teachers"), planned)
            self.assertEqual(list(self.board.settings.by_subject("convida")), teachers)

    def test_commands_name_a_class_that_they_leave_without_a_teacher(self):
        def warnings():
            return [line for line in self.screen.stderr_lines if "7A" in line and "space owner" in line]

        self.sync("7A,bia,owner")
        self.assertEqual(warnings(), [])
        self.board.configure("finalidade", "escola")
        self.sync("7A,bia,owner")
        self.assertEqual(len(warnings()), 1)
        self.assertIn("--teachers", self.screen.stderr_lines[-1])
        for command in "space remove 7a bia", "channel 7A member Bia", "space deny-invites bia":
            self.sync("7A,bia,owner", "--teachers --yes")
            self.assertEqual(warnings(), [])
            self.run_as("ana", command)
            self.assertEqual(len(warnings()), 1, command)
        for command, expected in ("archive", 0), ("unarchive", 1), ("trash --yes", 0), ("restore --yes", 1):
            self.run_as("ana", f"space {command} 7A")
            self.assertEqual(len(warnings()), expected)

    def test_revocation_names_the_older_classes_that_the_teacher_has_created(self):
        spaces = (
            Space(name, "", (name,), False, 1, "", creator, approval=approval, teachers=("caio",))
            for name, creator, approval in (
                ("7A", "bia", "creator"),
                ("7B", "bia", "stored"),
                ("7C", "caio", "creator"),
            )
        )
        screen, board = CapturedConsole(), AsyncMock(**{"ask.return_value": SpaceList(tuple(spaces))})
        self.successResultOf(warn_before_revocation(Printer(screen.console, Language()), board, ["bia"]))
        self.assertEqual(re.findall(r"7\w", "".join(screen.stderr_lines)), ["7A"])

    def test_a_deleted_name_does_not_update_a_similar_space(self):
        for name in "Física", "Fisica":
            self.run_as("ana", "space create", name)
        for command, reason in ("space trash", "trashed"), ("trash delete", "taken"):
            self.run_as("ana", f"{command} --yes Física")
            self.assertEqual(self.sync("Física,bia,", status=1)[0]["reason"], reason)
        self.assertEqual(list(self.roster("Fisica")), ["ana"])

    def test_a_title_does_not_capture_another_class(self):
        self.sync("7A,caio,owner")
        self.run_as("caio", "space rename 7A 8B")
        self.assertIn({"type": "refused", "space": "8B", "reason": "title"}, self.sync("8B,bia,", status=1))
        self.assertEqual(self.roster("7A"), {"caio": "owner"})

    def test_the_plan_names_those_who_return_after_a_removal(self):
        self.sync("7A,caio,owner 7A,bia,")
        self.run_as("caio", "space remove 7A bia")
        self.assertEqual(self.sync("7A,ana, 7A,bia,", "--dry-run")[0]["readmit"], ["bia"])

    def test_the_preview_foresees_what_the_board_would_refuse(self):
        self.run_as("bia", "bot add robo")
        self.board.configure("limite_canais", 9)
        rows = "TI,caio, TI,robo, Tl,caio, B,robo, B,bia, C,caio,"
        preview = self.sync(rows, "--dry-run", status=1)
        self.assertEqual([each["reason"] for each in preview if "reason" in each], ["bot", "taken", "full"])
        self.assertEqual(self.sync(rows, status=1), [*preview, {"type": "applied", "spaces": 2}])

    def test_a_bot_needs_an_owner_on_the_staff_who_ranks_at_least_as_high(self):
        self.run_as("bia", "bot add robo")
        for rows, role in (
            ("7A,bia,member 7A,robo,member", None),
            ("7A,bia,moderator 7A,robo,owner", None),
            ("7A,bia,owner 7A,robo,owner", "owner"),
            ("7A,bia,member 7A,robo,member", "member"),
            ("7A,robo,owner", "member"),
        ):
            is_listed = {"type": "skipped", "reason": "bot", "users": ["robo"]} in self.sync(rows)
            self.assertEqual((self.roster("7A").get("robo"), is_listed), (role, role != "owner"), rows)

    def test_the_plan_demotes_a_bot_with_its_owner(self):
        self.run_as("bia", "bot add robo")
        self.sync("7A,ana,owner 7A,bia,owner 7A,robo,moderator")
        for role, expected in ("moderator", None), ("member", "member"):
            plan = self.sync(f"7A,ana,owner 7A,bia,{role}", "--dry-run")[0]
            self.assertEqual(plan["change"].get("robo"), expected)

    def test_only_the_option_resets_an_adopted_space(self):
        bia, caio = ({"user": user, "token": self.tokens[user]} for user in ("bia", "caio"))
        for space, options, resets in (("7A", "--yes --reset", True), ("7B", "--yes", False)):
            channel = self.board.do("create_space", space=space, owners=["bia"], **caio)["channels"][1]
            do = partial(self.board.do, channel=channel)
            for name, login in (("notas", bia), ("secretaria", caio)):
                do("create_webhook", name=name, key="bib_" + (name + space) * 5, **login)
            do("set", setting="guardar_posts", value=1, **caio)
            do("set", setting="silenciado", which="bia", value=3600, **caio)
            self.assertFalse(self.sync(f"{space},caio,member", "--yes --adopt --keep-webhooks")[0]["reset"])
            self.sync(f"{space},caio,member", options)
            audited = [
                [entry.action, entry.channel] for entry in self.board.settings.get_all(AUDIT_LOG).values()
            ]
            self.assertEqual([SPACE_RESET, space] in audited, resets)
            shown = do("settings", **bia)["settings"]
            self.assertEqual([not shown["silenciado"], not shown["guardar_posts"]], [resets] * 2)
            self.assertEqual(len(do("webhooks", **bia)["webhooks"]), 1 if resets else 2)

    def test_only_the_option_removes_and_only_ordinary_people(self):
        self.run_as("bia", "bot add robo")
        self.sync("7A,ana,owner 7A,bia,moderator 7A,caio,member 7A,robo,member")
        self.sync("7A,ana,")
        self.assertIn("caio", self.roster("7A"))
        records = self.sync("7A,ana,", "--yes --remove-missing")
        self.assertIn({"type": "skipped", "reason": "staff", "space": "7A", "users": ["bia"]}, records)
        self.assertEqual(self.roster("7A"), {"ana": "owner", "bia": "moderator", "robo": "member"})

    def test_member_stays_if_the_file_only_lost_their_leading_zeros_or_added_a_domain(self):
        for user in ("012345", "012346"):
            self.board.account(user)
        self.sync("7A,012345, 7A,012346, 7A,bia, 7A,caio,")
        records = self.sync("7A,12345, 7A,Bia@escola.example,", "--yes --remove-missing")
        self.assertIn({"type": "skipped", "reason": "similar", "users": ["012345", "bia"]}, records)
        self.assertEqual(set(self.roster("7A")), {"012345", "bia"})

    def test_member_stays_if_the_file_lost_the_leading_zeros_of_their_claim(self):
        self.link(bia="007")
        self.sync("7A,007,")
        self.sync("7A,7,", "--yes --remove-missing")
        self.assertIn("bia", self.roster("7A"))

    def test_progress_shows_only_on_a_terminal(self):
        self.sync("6A,bia,")
        self.assertEqual(self.screen.stderr_lines, [])
        self.set_stdin("space,user,role\n7A,bia,\n7B,caio,")
        terminal = CapturedConsole()
        terminal.console.err.isatty = lambda: True
        self.run_as("ana", "space sync --yes -", console=terminal.console)
        for label in ("Comparing", "Syncing"):
            self.assertRegex(terminal.err.getvalue().decode(), rf"{label} \[-+\] +0% 0 / 2")

    def link(self, **claimed_names):
        issuer = "https://sso.example.org"
        self.board.configure(PROVIDER, Provider(issuer, "board", "Escola", "openid", "", "uid", 7))
        for user, name in claimed_names.items():
            self.board.settings.set(LINKED_IDENTITY, user, "", LinkedIdentity(user, issuer, 0.0, "uid", name))

    def test_name_means_the_account_with_that_claim(self):
        self.link(bia="A100", caio="ana")
        for _ in range(2):
            records = self.sync("7A,a100,member 7A,bia,owner 7A,ana,moderator", "--yes --remove-missing")
            self.assertIn({"type": "skipped", "reason": "unknown", "users": ["bia"]}, records)
            self.assertEqual(self.roster("7A"), {"bia": "member", "caio": "moderator"})

    def test_preview_shows_whose_claim_makes_an_owner(self):
        self.board.account("Dora")
        self.link(bia="p900", Dora="dora")
        self.set_stdin("space,user,role\n7A,p900,owner\n7A,DORA,owner")
        preview = " ".join(self.run_as("ana", "space sync --dry-run -"))
        self.assertEqual(re.findall(r"\w+ -> \w+", preview), ["p900 -> bia"])

    def test_argument_that_is_also_a_claim_chooses_nobody(self):
        for bot in ("a200", "p900"):
            self.run_as("caio", "bot add", bot)
        self.link(bia="a200", caio="a300")
        self.run_as("ana", "space create 7A")
        for command in ("space member 7A a300 a200", "channel 7A member a200", "space member 7A @"):
            self.run_as("ana", command, status=1)
        self.run_as("ana", "space member 7A", "a200\np900", status=1)
        self.assertIn("caio", " ".join(self.screen.stderr_lines))
        self.assertEqual(set(self.roster("7A")), {"ana"})
        self.run_as("ana", "space member 7A caio @a200")
        self.assertEqual(set(self.roster("7A")), {"ana", "caio", "a200"})

    def test_unlinked_member_stays_while_an_unknown_name_may_be_theirs(self):
        self.run_as("ana", "bot add robo")
        self.sync("7A,bia, 7A,caio,")
        self.link(bia="a100")
        records = self.sync("7A,a100, 7A,a101,", "--yes --remove-missing")
        self.assertIn({"type": "skipped", "reason": "unidentified", "users": ["caio"]}, records)
        self.assertIn("caio", self.roster("7A"))
        self.sync("7A,a100, 7A,robo,", "--yes --remove-missing")
        self.assertNotIn("caio", self.roster("7A"))

    def test_accounts_that_the_provider_has_not_confirmed_are_listed_instead(self):
        self.link(bia="bia")
        self.assertIn(
            {"type": "skipped", "reason": "unlinked", "users": ["caio"]}, self.sync("7A,bia, 7A,caio,")
        )
        self.assertEqual(self.roster("7A"), {"bia": "member"})
        self.assertNotIn("unverified", self.board.do("people", user="bia", token=self.tokens["bia"]))

    def test_refused_spaces_do_not_hold_up_the_others(self):
        self.run_as("caio", "space create 7A")
        self.sync("6A,caio,owner")
        self.run_as("ana", "space archive 6A")
        records = self.sync("6A,bia, 7A,bia, geral,bia, 8A,bia,", status=1)
        refused = {each["space"]: each["reason"] for each in records if each["type"] == "refused"}
        self.assertEqual(refused, {"6A": "archived", "7A": "foreign", "geral": "taken"})
        self.assertEqual(
            [list(self.roster(each)) for each in ("6A", "7A", "8A")], [["caio"], ["caio"], ["bia"]]
        )
        self.sync("7A,caio,", "--yes --adopt")
        self.sync("7A,bia,owner 7A,caio,member")
        self.assertEqual(self.roster("7A"), {"bia": "owner", "caio": "member"})


def parse_enrolments(text, named=None, today=""):
    return EnrolmentReader(named or {}, today=today).read(text)


class EnrolmentFileTests(SynchronousTestCase):
    def test_files_as_spreadsheets_save_them(self):
        for text in (
            'space,user,role\n"Física, 1",007,member',
            "sep=;\nMatrículas\n\nPapel;Nota;Usuário;Espaço\n;;;\nAluno;9,5; 007 ;Física,\xa01;\n",
            '"SPACE"\t"User name"\t"Role"\nFi\u0301sica, 1\t007\tMember\n',
        ):
            self.assertEqual(parse_enrolments(text).rows, [Enrolment("Física, 1", "007", "membro")], text)

    def test_leaver_with_an_unreadable_name_keeps_the_other_name_and_the_line(self):
        rows = parse_enrolments(
            "space,user,status,role\n7A,1.2E+10,left,member\n,bia,left,member\n7B,bia,active,member"
        ).rows
        self.assertEqual(
            [(row.space, row.user, row.place) for row in rows],
            [("7A", "", "2"), ("", "bia", "3"), ("7B", "bia", "")],
        )

    def test_past_end_date_gives_no_role_however_it_is_written(self):
        for end, role in (
            ("6/30/26", ""),
            ("30/06/2026 00:00", ""),
            ("2026-06-30T00:00Z", ""),
            ("20260630", ""),
            ("2026/6/30", ""),
            ("30.6.2027", OWNER),
        ):
            (row,) = parse_enrolments(
                f"space,user,role,end_date\n7A,bia,owner,{end}", today="2027-01-01"
            ).rows
            self.assertEqual(row.role, role, end)

    def test_end_date_that_may_or_may_not_have_passed_is_refused(self):
        for end in (
            "07/12/2027",
            "13/13/2027",
            "junho",
            "46203",
            "31122026",
            "01122027",
            "2027-31-01",
            "0000-00-00",
        ):
            text = f"space,user,role,end_date\n7A,bia,owner,{end}"
            error = self.assertRaises(UserError, parse_enrolments, text, today="2027-08-20")
            self.assertEqual(error.values["line"], 2, end)

    def test_no_overlooked_column_enrols_somebody(self):
        moodle = {"space": "course1", "user": "username"}
        for text, named in (
            ("username,course1,role1,enrolstatus1 bia,F,student,0 ana,F,student,1 eva,F,guest,0", moodle),
            ("space|user|role|fase|AVAILABLE_IND F|bia||active|Y F|ana||active|N", {"status": "fase"}),
            ("course_id,user_id,role,role_id,status F,bia,student,3, F,eva,,7, F,,student,3,deleted", {}),
        ):
            rows = parse_enrolments(text.replace(" ", "\n"), named).rows
            self.assertEqual([row.user for row in rows if row.status is Status.ACTIVE], ["bia"], text)

    def test_teacher_from_moodle_is_an_owner(self):
        self.assertEqual(parse_enrolments("space,user,role\n7A,bia,editingteacher").rows[0].role, OWNER)

    def test_number_that_a_spreadsheet_rounded_is_refused(self):
        for user in ("2,02412E+11", "2.02412e+11", "2E+11"):
            error = self.assertRaises(UserError, parse_enrolments, f"space;user;role\n7A;{user};")
            self.assertEqual(error.values["line"], 2, user)

    def test_doubtful_row_is_refused_with_its_line(self):
        for row in ("7A,bia,chefe", ",bia,member", "7A", '7A,"bia,member', "7,A,,member", "x" * 65 + ",bia,"):
            error = self.assertRaises(UserError, parse_enrolments, f"space,user,role\n\n{row}\n7A,ana,\n")
            self.assertEqual(error.values["line"], 3, row)
