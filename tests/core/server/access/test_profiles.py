"""Profiles: who writes, sees and removes them, and how an absence pauses notifications."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.setting_values import StoredProfile
from bulletin.core.board.settings import PROFILE
from bulletin.core.errors import Reason
from bulletin.core.levels import SERVED_LEVEL
from tests.core.server.access.guest_case import DAY
from tests.core.server.access.joining_case import JoiningCase
from tests.generated.board import OPERATOR, CheckedBoard, Request
from tests.generated.script import founding

ANA = {"about": "Payroll", "time_zone": "Europe/Lisbon"}
NEWCOMER = {"user": "dora", "source": "export", "verifier": "ab"}


class ProfileCase(JoiningCase):
    def setUp(self):
        super().setUp()
        self.do("ana", "set_profile", **ANA)

    def shown(self, user="ana", reader="bia"):
        people = self.do(reader, "find_people", names=[user])["people"]
        return {field: each[field] for each in people for field in StoredProfile._fields if field in each}

    def stored(self, user="ana"):
        return self.cluster.leader.replica.board.settings.get(PROFILE, user)

    def put(self, setting, value, **fields):
        self.do("root", "set", setting=setting, value=value, **fields)

    def log(self):
        entries = self.do("root", "settings", log=True)["settings"]["registro"]
        return [(each["user"], each["qual"], each["valor"]) for each in entries if each["ajuste"] == PROFILE]


class ChangeTests(ProfileCase):
    def test_missing_fields_stay_and_the_last_removal_leaves_nothing(self):
        self.do("ana", "set_profile", about="Finance")
        self.assertEqual(self.shown(), ANA | {"about": "Finance"})
        self.do("ana", "set_profile", about="", remove=["time_zone"])
        self.assertEqual(self.shown(), {"about": "Finance"})
        self.do("ana", "set_profile", remove=["about"])
        self.assertEqual((self.shown(), self.stored(), self.log()), ({}, None, []))

    def test_quiet_hours_reveal_no_time_zone(self):
        self.do("bia", "set", setting="sossego", value="22:00-07:00 Asia/Tokyo")
        self.assertEqual(self.shown("bia", "ana"), {})

    def test_texts_are_one_short_line_that_reads_as_it_is_stored(self):
        for field in "about", "away_note":
            away = {"away_until": self.in_days(1)}
            for text, reason in (
                ("é" * 81, Reason.TOO_LONG),
                (" \u200b", Reason.EMPTY),
                *((f"a{each}b", Reason.CONTROL_CHARACTER) for each in "\n\x1b\u2028\u202e\u2066"),
            ):
                self.expect(reason.word, "ana", "set_profile", **away, **{field: text})
            self.do("ana", "set_profile", **away, **{field: "é" * 80})

    def test_unknown_zones_and_fields_are_refused(self):
        self.expect(Reason.UNKNOWN_TIME_ZONE.word, "ana", "set_profile", time_zone="../etc/passwd")
        self.expect(Reason.UNKNOWN_VALUE.word, "ana", "set_profile", remove=["count"])

    def test_bots_have_none(self):
        self.add_bot("ana", "helper")
        self.expect("sem_permissao", "helper", "set_profile", about="A person")
        self.expect("sem_permissao", "helper", "set_profile", which="ana", remove=["about"])

    def test_full_board_takes_a_change_but_no_new_profile(self):
        self.operate("set", setting="limite_itens", value=1)
        self.do("ana", "set_profile", about="Finance")
        self.expect("ajustes_demais", "bia", "set_profile", about="Sales")

    def test_muted_person_can_only_remove(self):
        self.put("silenciado", 60, which="ana")
        self.expect("silenciado", "ana", "set_profile", about="Spam")
        self.do("ana", "set_profile", remove=["about"])
        self.assertEqual(self.shown(), {"time_zone": "Europe/Lisbon"})

    def test_administrators_remove_but_never_write(self):
        self.expect("sem_permissao", "bia", "set_profile", which="ana", remove=["about"])
        self.expect("sem_permissao", "root", "set_profile", which="ana", about="Intern")
        self.expect("usuario_inexistente", "root", "set_profile", which="nobody", remove=["about"])
        for _ in range(2):
            self.do("root", "set_profile", which="ana", remove=["about"])
        self.assertEqual(
            (self.shown(), self.log()), ({"time_zone": "Europe/Lisbon"}, [("root", "ana", None)])
        )

    def test_import_writes_the_line_only_of_an_account_that_it_creates(self):
        self.operate("import_user", **NEWCOMER, about="Designer")
        self.assertEqual(self.shown("dora"), {"about": "Designer"})
        self.operate("set_profile", which="dora", remove=["about"])
        self.operate("import_user", **NEWCOMER, about="Designer")
        self.assertEqual(self.shown("dora"), {})


class AbsenceTests(ProfileCase):
    def pause(self):
        return self.own("ana").get("pausa")

    def go_away(self, days, **fields):
        until = self.in_days(days)
        self.do("ana", "set_profile", away_until=until, **fields)
        return until

    def test_absence_pauses_notifications_until_an_early_return(self):
        until = self.go_away(5, away_note="Ask Bia")
        self.assertEqual(self.shown(), ANA | {"away_until": until, "away_note": "Ask Bia"})
        self.assertEqual((self.pause(), self.own("ana")["em_sossego"]), (until, True))
        self.assertEqual(self.go_away(2), self.pause())
        self.do("ana", "set_profile", remove=["away_until"])
        self.assertEqual((self.shown(), self.own("ana")["em_sossego"]), (ANA, False))

    def test_pause_that_was_chosen_separately_stays(self):
        self.do("ana", "set", setting="pausa", value=9 * DAY)
        chosen = self.pause()
        self.go_away(5)
        self.do("ana", "set_profile", remove=["away_until"])
        self.assertEqual(self.pause(), chosen)

    def test_absence_extends_a_shorter_pause(self):
        self.do("ana", "set", setting="pausa", value=3600)
        self.assertEqual(self.go_away(5), self.pause())

    def test_new_note_does_not_pause_resumed_notifications(self):
        until = self.go_away(5)
        self.do("ana", "set", setting="pausa", value=None)
        self.do("ana", "set_profile", away_until=until, away_note="Ask Bia")
        self.assertFalse(self.pause())

    def test_moderation_does_not_end_the_pause(self):
        until = self.go_away(5, away_note="Rude")
        self.do("root", "set_profile", which="ana", remove=["away_until"])
        self.assertEqual((self.shown(), self.pause()), (ANA, until))

    def test_absence_ends_by_itself_and_its_note_does_not_return(self):
        self.go_away(2 / DAY, away_note="Dentist")
        self.cluster.run(3)
        self.assertEqual((self.shown(), self.own("ana")["em_sossego"]), (ANA, False))
        self.expect(Reason.MISSING.word, "ana", "set_profile", away_note="Still there")
        until = self.go_away(1)
        self.assertEqual(self.shown(), ANA | {"away_until": until})

    def test_absence_ends_within_366_days(self):
        for days in -1, 366.1:
            self.expect(Reason.AWAY_OUT_OF_RANGE.word, "ana", "set_profile", away_until=self.in_days(days))
        self.go_away(365.9)


class VisibilityTests(ProfileCase):
    def test_switch_purpose_and_policy_hide_everything_and_delete_nothing(self):
        for setting, hiding, showing in (
            ("perfis", "desligados", None),
            ("finalidade", "escola", "equipe"),
            ("politica", "contas", "convite"),
        ):
            self.put(setting, hiding)
            self.assertEqual((self.shown(), self.shown(reader="root")), ({}, {}))
            self.expect(Reason.NO_PROFILES.word, "ana", "set_profile", about="Finance")
            self.put(setting, showing)
            self.assertEqual(self.shown(), ANA)

    def test_school_has_profiles_once_they_are_switched_on(self):
        self.put("finalidade", "escola")
        self.do("ana", "set_profile", remove=["time_zone"])
        self.put("perfis", "ligados")
        self.assertEqual(self.shown(), {"about": "Payroll"})
        self.put("politica", "aberto")
        self.assertEqual(self.shown(), {})

    def test_guest_has_a_profile_and_sees_those_in_sight(self):
        self.do("bia", "set_profile", about="Sales")
        self.invite_guest("gil", "salaries")
        self.change("ana", "privado", channel="salaries")
        self.add("ana", "gil", channel="salaries")
        self.do("gil", "set_profile", about="Auditor")
        self.assertEqual((self.shown("ana", "gil"), self.shown("bia", "gil")), (ANA, {}))
        self.assertEqual(self.shown("gil", "bia"), {"about": "Auditor"})

    def test_changes_reach_the_pages_of_those_who_see_the_person(self):
        self.invite_guest("gil", "salaries")
        self.change("ana", "privado", channel="salaries")
        self.add("ana", "gil", channel="salaries")
        cursor = self.do("bia", "changes")["cursor"]
        self.do("ana", "set_profile", about="Finance")
        self.do("bia", "set_profile", about="Sales")
        for user, lines in ("caio", {"Finance", "Sales"}), ("gil", {"Finance"}):
            reply = self.done("changes", cursor=cursor, listeners=self.tokens[user], caches_people=True)
            events = [event for each in reply["deliveries"] for event in each["events"]]
            self.assertEqual({each["about"] for event in events for each in event.get("people", ())}, lines)

    def test_export_has_the_profile_even_while_it_is_hidden(self):
        self.put("perfis", "desligados")
        pages = [self.operate("user_data", which="ana")]
        while cursor := pages[-1].get("cursor"):
            pages.append(self.operate("user_data", which="ana", cursor=cursor))
        self.assertIn("Payroll", str(pages))

    def test_removal_and_erasure_end_the_profile(self):
        self.do("caio", "set_profile", about="Legal")
        self.put("banido", True, which="ana")
        self.put("banido", None, which="ana")
        self.operate("erase_user", which="caio")
        self.assertEqual((self.stored("ana"), self.stored("caio")), (None, None))


class HeldUpgradeTests(SynchronousTestCase):
    def test_profiles_are_refused_and_imports_work_without_them(self):
        board = CheckedBoard(level=SERVED_LEVEL)
        founding(board)
        for request in (
            Request("root", "set_profile", ANA),
            Request("root", "set", {"setting": "perfis", "value": "ligados"}),
            Request(OPERATOR, "import_user", NEWCOMER | {"about": "Designer"}),
        ):
            [answer] = board.send(request)
            self.assertEqual(answer.get("motivo"), Reason.UPGRADE_PENDING.word, answer)
        board.do(OPERATOR, "import_user", **NEWCOMER)
