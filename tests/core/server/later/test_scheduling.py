"""Tests of posts that are sent later."""

from datetime import datetime
from zoneinfo import ZoneInfo

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.handlers import posts, scheduling
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.settings import FILE, WAITING
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import CODE_BY_WIRE_NAME, REASON_BY_WIRE_NAME
from bulletin.core.notifications.weekly import next_time, wall_time_of
from bulletin.core.server import dates
from bulletin.storage.offline.repairs import NO_REPAIRS, replay_and_repair
from bulletin.storage.sql.log_replay import load_state_machine
from tests.core.server.case import PHOTO, PLAN
from tests.core.server.later.case import HERE, HOUR, WEEK, WEEKLY, LaterCase
from tests.support.board_size import on_three_servers


class SendingTests(LaterCase):
    def test_ordinary_post_with_a_time_is_refused_unless_a_client_of_the_course_sends_it(self):
        at, course = self.now + HOUR, {"user": "caio", "timestamp": self.now}
        for sender in self.ana, self.ana | {"timestamp": self.now}, {"user": "caio", "timestamp": None}:
            for operation, fields in (
                ("publish", HERE | {"at": at}),
                ("message", {"dst": "bia", "quando": "2099-01-01T08:00"}),
                ("poll", HERE | {"at": at, "question": "Quando?", "options": ["hoje", "nunca"]}),
            ):
                self.assertEqual(self.reason(operation, **sender, **fields, message="cedo"), "envio_imediato")
        self.done("publish", **self.ana, **HERE, message="sem hora", at=None)
        self.done("publish", **course, **HERE, message="do curso", at=self.now)
        self.assertEqual(self.texts(**HERE), ["sem hora", "do curso"])

    def test_post_appears_at_its_time_as_if_its_author_had_sent_it_then(self):
        self.done("publish", **self.ana, **HERE, message="pergunta")
        self.done("publish", **self.ana, **HERE, message="detalhe", reply=1)
        self.schedule(self.bia, "@ana e @davi: resposta", reply=2)
        self.schedule(self.bia, "segredo", dst="ana")
        self.token("davi")
        self.skip_to(self.now + HOUR - 30)
        self.assertEqual((len(self.posts()), self.waiting(self.ana)), (2, []))
        self.cluster.run(20)
        post = self.done("history", **HERE)["messages"][-1]
        self.assertEqual((post["user"], post["thread"], post["mencoes"]), ("bia", 1, ["ana", "davi"]))
        self.assertEqual(self.texts(**self.ana), ["segredo"])
        self.assertEqual((self.waiting(self.bia), self.notes(self.bia)), ([], []))

    def test_posts_of_one_author_and_time_keep_their_order(self):
        self.done("publish", **self.ana, **HERE, message="0")
        at = self.now + 60
        for number in range(1, 13):
            self.schedule(self.bia, str(number), at=at, reply=number % 2)
        self.skip_to(at)
        self.assertEqual(self.posts(), [str(number) for number in range(13)])

    def test_retry_schedules_and_sends_once(self):
        at = self.now + HOUR
        [number] = {self.schedule(self.bia, at=at, id="a") for _ in range(2)}
        [_] = {self.done("send_scheduled", **self.bia, number=number, id="b")["seq"] for _ in range(2)}
        self.assertEqual(self.reason("send_scheduled", **self.bia, number=number), "nao_agendada")
        self.skip_to(at)
        self.assertEqual(self.posts(), ["bom dia"])

    def test_edit_changes_only_what_it_names_and_cancel_removes(self):
        edited, cancelled = self.schedule(self.bia, **WEEKLY), self.schedule(self.bia, "engano")
        [before, _] = self.waiting(self.bia)
        self.done("reschedule", **self.bia, number=edited, message="boa tarde")
        self.done("unschedule", **self.bia, number=cancelled)
        self.assertEqual(self.waiting(self.bia), [before | {"message": "boa tarde"}])
        self.assertEqual(self.reason("reschedule", **self.bia, number=edited, at=self.now + 60), "ausente")
        self.done("reschedule", **self.bia, number=edited, at=self.now + 60, weekly=False)
        self.skip_to(self.now + 60)
        self.assertEqual((self.posts(), self.waiting(self.bia)), (["boa tarde"], []))

    def test_cancelled_text_leaves_the_log(self):
        self.done("unschedule", **self.bia, number=self.schedule(self.bia, "um engano"))
        self.wait_until_the_log_forgets_the_mistake()

    def test_replaced_text_leaves_the_log(self):
        self.done("reschedule", **self.bia, number=self.schedule(self.bia, "um engano"), message="certo")
        self.wait_until_the_log_forgets_the_mistake()

    def wait_until_the_log_forgets_the_mistake(self):
        files = self.cluster.leader.disk.files
        self.cluster.until(
            lambda: all(b"um engano" not in files.content(each) for each in files.numbers()), 2000
        )

    def test_sending_a_weekly_post_now_keeps_its_next_time(self):
        number = self.schedule(self.bia, "@ana", **WEEKLY)
        before = self.waiting(self.bia)
        self.done("send_scheduled", **self.bia, number=number)
        self.assertEqual(self.done("history", **HERE)["messages"][0]["mencoes"], ["ana"])
        self.assertEqual(self.waiting(self.bia), before)

    def test_sending_a_stopped_weekly_post_now_resumes_it_at_its_next_time(self):
        number = self.schedule(self.bia, "oi", **WEEKLY)
        [before] = self.waiting(self.bia)
        self.change("arquivado", True, **HERE)
        self.skip_to(before["at"])
        self.assertEqual([post["stopped"] for post in self.waiting(self.bia)], [True])
        self.change("arquivado", None, **HERE)
        self.done("send_scheduled", **self.bia, number=number)
        self.cluster.run(5)
        [after] = self.waiting(self.bia)
        self.assertEqual((after | {"at": before["at"]}, self.posts()), (before, ["oi"]))
        self.assertApproximates(after["at"], before["at"] + 7 * 24 * HOUR, 1)
        self.skip_to(after["at"])
        self.assertEqual(self.posts(), ["oi", "oi"])

    def test_authors_pages_hear_of_each_change_and_others_only_of_the_post(self):
        def events(user, action):
            cursor = self.done("changes", **user)["cursor"]
            action()
            deliveries = self.done("changes", **user, cursor=cursor)["deliveries"]
            return {event["event"] for delivery in deliveries for event in delivery["events"]}

        self.assertEqual(events(self.ana, lambda: self.schedule(self.bia, after=10)), set())
        self.assertEqual(events(self.bia, lambda: self.cluster.run(11)), {"post", "account"})
        self.assertEqual(events(self.bia, lambda: self.schedule(self.bia)), {"account"})

    @on_three_servers
    def test_each_post_appears_once_although_leaders_die_during_the_delivery(self):
        at = self.now + 60
        for number in range(40):
            self.schedule(
                (self.ana, self.bia)[number % 2], str(number), at=at, **WEEKLY if number < 9 else {}
            )
        self.cluster.ahead += at - self.now - 12
        for sent in 3, 20:
            self.cluster.until(
                lambda sent=sent: (
                    self.cluster.leader and self.cluster.leader.replica.board.last_seq("sala") > sent
                )
            )
            leader = self.cluster.leader
            leader.kill()
            self.cluster.start(leader)
        self.cluster.run(20)
        self.assertCountEqual(self.posts(), map(str, range(40)))


class RefusalTests(LaterCase):
    def test_what_cannot_wait_is_refused(self):
        self.change("fios", **HERE)
        self.change("anonimas", **HERE)
        self.done("ask_anonymously", **self.bia, **HERE, message="Quem?")
        self.done("publish", **self.ana, **HERE, message="Eu", reply=1)
        self.done("upload", **self.bia, file=PHOTO, size=3, part=1, data="YWJj")
        self.done("add_bot", **self.bia, name="robo", key="bib_" + "r" * 32)
        for reason, fields in (
            ("hora_passada", {"at": self.now - 1}),
            ("hora_distante", {"at": self.now + 367 * DAY}),
            ("hora_distante", {"at": self.now * 1000, **WEEKLY}),
            ("ausente", {"weekly": True}),
            ("fuso", {"weekly": True, "time_zone": "Marte/Olimpo"}),
            ("um_destino", {"dst": "ana"}),
            ("canal_inexistente", {"channel": "nenhum"}),
            ("canal_inexistente", {"channel": "bia"}),
            ("anonima_agendada", {"anonymous": True}),
            ("anonima_agendada", {"reply": 2}),
            ("semanal_com_arquivos", {"files": [{"id": PHOTO, "name": "a"}], **WEEKLY}),
            ("arquivo_inexistente", {"files": [{"id": PLAN, "name": "a"}]}),
            ("robo_agendada", {"user": "robo", "token": "bib_" + "r" * 32}),
            ("nao_autorizado", {"user": "caio", "token": None}),
        ):
            usual = self.bia | HERE | {"message": "oi", "at": self.now + HOUR}
            self.assertEqual(self.reason("schedule", **usual | fields), reason, fields)
        self.assertEqual(self.waiting(self.bia), [])

    def test_only_its_author_changes_cancels_or_sends_a_post(self):
        number = self.schedule(self.bia)
        before = self.waiting(self.bia)
        for operation in "reschedule", "unschedule", "send_scheduled":
            self.assertEqual(self.reason(operation, **self.ana, number=number), "nao_agendada")
            self.assertEqual(self.reason(operation, user="caio", number=number), "nao_autorizado")
        self.assertEqual((self.waiting(self.bia), self.posts()), (before, []))

    def test_full_board_takes_an_edit_but_no_new_post(self):
        number = self.schedule(self.bia)
        self.change("limite_itens", 1)
        self.refused("cheio", "schedule", **self.bia, **HERE, message="oi", at=self.now + HOUR)
        self.done("reschedule", **self.bia, number=number, message="boa tarde")

    def test_limits_count_posts_and_bytes_and_an_edit_only_its_growth(self):
        self.patch(scheduling, "POSTS_PER_USER_MAX", 2)
        self.patch(scheduling, "BYTES_PER_USER_MAX", 10)
        self.patch(scheduling, "BOARD_BYTES_MAX", 12)
        number, _ = (self.schedule(self.bia, "abcd") for _ in range(2))
        new = HERE | {"message": "abc", "at": self.now + HOUR}
        self.assertEqual(self.reason("schedule", **self.bia, **new | {"message": "a"}), "agendadas_demais")
        self.done("reschedule", **self.bia, number=number, message="abcdef")
        self.assertEqual(
            self.reason("reschedule", **self.bia, number=number, message="abcdefg"), "agendadas_demais"
        )
        self.assertEqual(self.reason("schedule", **self.ana, **new), "agenda_lotada")

    def test_long_text_that_exceeds_the_accounts_bytes_is_refused_with_that_reason(self):
        question = HERE | {"seq": self.done("publish", **self.ana, **HERE, message="prova")["seq"]}
        text = "a" * (scheduling.BYTES_PER_USER_MAX // 5 - 100)
        number, *_ = (self.schedule(self.bia, text) for _ in range(5))
        later = {"at": self.now + HOUR}
        for service, fields in (
            ("schedule", HERE | later | {"message": text}),
            ("reschedule", {"number": number, "message": text + "a" * 1000}),
            ("remind", question | later | {"message": "a" * 500}),
        ):
            self.assertEqual(self.reason(service, **self.bia, **fields), "agendadas_demais", service)

    def test_post_that_is_refused_at_its_time_stops_and_its_author_is_told_once(self):
        self.change("papel", "membro", which="bia", **HERE)
        self.change("politica", "contas")
        for count, (problem, fields, setting, value, undone, place) in enumerate(
            (
                ("muted", HERE, "silenciado", 1e6, None, HERE | {"which": "bia"}),
                ("archived", HERE, "arquivado", True, None, HERE),
                ("announcements", HERE, "anuncios", True, None, HERE),
                ("contact_restricted", {"dst": "ana"}, "contato", "professores", "todos", {}),
            ),
            1,
        ):
            numbers = [self.schedule(self.bia, **fields, **extra) for extra in ({}, WEEKLY)]
            self.change(setting, value, **place)
            self.skip_to(self.now + HOUR)
            self.change(setting, undone, **place)
            waiting = self.waiting(self.bia)
            self.assertEqual([(post["stopped"], post["problem"]) for post in waiting], [(True, problem)] * 2)
            self.assertEqual(len(self.notes(self.bia)), count)
            self.assertIn(waiting[0]["explanation"], self.notes(self.bia)[-1]["message"])
            for number in numbers:
                self.done("unschedule", **self.bia, number=number)
        self.assertEqual((self.posts(), self.texts(**self.ana)), ([], []))

    def test_stopped_post_resumes_only_with_a_time_in_the_future(self):
        number = self.schedule(self.bia)
        self.skip_to(self.now + 3 * HOUR)
        self.done("reschedule", **self.bia, number=number, message="boa tarde")
        self.assertEqual([post["problem"] for post in self.waiting(self.bia)], ["too_late"])
        self.done("reschedule", **self.bia, number=number, at=self.now + 5)
        self.cluster.run(6)
        self.assertEqual(self.posts(), ["boa tarde"])

    def test_post_never_reaches_a_new_channel_with_the_name_of_its_deleted_one(self):
        number = self.schedule(self.bia)
        self.change("removido", **HERE)
        self.done("channel", **self.ana, **HERE)
        self.skip_to(self.now + HOUR)
        for service, fields in ("send_scheduled", {}), ("reschedule", {"at": self.now + 5}):
            self.assertEqual(self.reason(service, **self.bia, number=number, **fields), "canal_apagado")
        self.assertEqual((self.posts(), len(self.notes(self.bia))), ([], 1))

    def test_logging_out_everywhere_does_not_free_a_post_of_its_deleted_channel(self):
        number = self.schedule(self.bia)
        self.change("removido", **HERE)
        self.done("channel", **self.ana, **HERE)
        self.done("end_logins", **self.bia)
        self.assertEqual(self.reason("send_scheduled", **self.bia, number=number), "canal_apagado")

    def test_problem_names_either_a_reason_or_a_code(self):
        self.assertEqual(CODE_BY_WIRE_NAME.keys() & REASON_BY_WIRE_NAME.keys(), set())


class IntruderTests(LaterCase):
    """Somebody else has used ``bia``'s account."""

    def setUp(self):
        super().setUp()
        self.number = self.schedule(self.bia, "spam", **WEEKLY)
        self.schedule(self.bia, "spam", dst="ana")
        self.schedule(self.bia, "lembrete", dst="bia")
        self.schedule(self.ana, "aviso")

    def check_stopped(self, token):
        bia = {"user": "bia", "token": token}
        self.cluster.run(1)
        self.assertEqual(len(self.notes(bia)), 1)
        self.skip_to(self.now + HOUR)
        self.assertEqual((self.posts(), self.texts(**self.ana)), (["aviso"], []))
        self.assertEqual([post["problem"] for post in self.waiting(bia)], ["logins_ended"] * 2)
        self.assertEqual(self.notes(bia)[-1]["message"], "lembrete")

    def test_new_password_stops_the_posts(self):
        self.check_stopped(self.token("bia", new_password="outra senha"))

    def test_reset_link_stops_them(self):
        key = "bib_" + "k" * 32
        self.administer("create_link", kind="reset", which="bia", key=key)
        self.check_stopped(self.done("reset_password", user="bia", key=key, password="outra senha")["token"])

    def test_logging_out_everywhere_stops_them(self):
        self.done("end_logins", **self.bia)
        self.check_stopped(self.bia["token"])

    def test_removal_stops_them_although_it_is_undone_in_time(self):
        for value in True, None:
            self.change("banido", value, which="bia")
        self.check_stopped(self.token("bia"))

    def test_owner_resumes_what_she_recognises_and_an_ordinary_login_stops_nothing(self):
        self.done("end_logins", **self.bia)
        self.done("reschedule", **self.bia, number=self.number)
        self.token("bia")
        self.skip_to(self.now + HOUR)
        self.assertEqual(self.posts(), ["spam", "aviso"])


class KeepWaitingTests(LaterCase):
    """``bia`` has asked a question, which ``ana`` is to answer."""

    def setUp(self):
        super().setUp()
        self.change("fios", **HERE)
        self.done("publish", **self.bia, **HERE, message="Quando?")

    def queue(self):
        return [post["seq"] for post in self.done("unanswered", **self.ana, **HERE)["messages"]]

    def test_reply_keeps_its_question_waiting_however_it_is_sent(self):
        number = self.schedule(self.ana, "Vou ver", reply=1, keep_waiting=True)
        self.done("reschedule", **self.ana, number=number, message="Vou perguntar")
        self.assertTrue(self.waiting(self.ana)[0]["keep_waiting"])
        self.skip_to(self.now + HOUR)
        self.assertEqual((self.posts()[-1], self.queue()), ("Vou perguntar", [1]))
        for keeps, queue in (True, [1]), (False, []):
            number = self.schedule(self.ana, reply=2, keep_waiting=keeps)
            self.done("send_scheduled", **self.ana, number=number)
            self.assertEqual(self.queue(), queue)

    def test_asker_returns_the_question_to_the_queue_and_a_bystander_does_not(self):
        self.done("publish", **self.ana, **HERE, message="Amanhã", reply=1)
        for user, queue in ({"user": "caio", "token": self.token("caio")}, []), (self.bia, [1]):
            self.schedule(user, "A que horas?", after=60, reply=2, keep_waiting=True)
            self.skip_to(self.now + 60)
            self.assertEqual(self.queue(), queue)

    def test_question_that_was_resolved_meanwhile_stays_so(self):
        self.schedule(self.ana, "Vou ver", reply=1, keep_waiting=True)
        self.done("resolve", **self.bia, **HERE, seq=1)
        self.skip_to(self.now + HOUR)
        self.assertEqual((self.posts()[-1], self.queue()), ("Vou ver", []))

    def test_question_that_was_deleted_long_before_gets_no_state(self):
        self.patch(posts, "LAST_DELETED_MAX", 0)
        self.schedule(self.ana, "Vou ver", reply=1, keep_waiting=True)
        self.done("delete", **self.bia, **HERE, seq=1)
        self.skip_to(self.now + HOUR)
        self.assertEqual((self.posts()[-1], dict(self.settings.get_all(WAITING, "sala"))), ("Vou ver", {}))

    def test_question_whose_deletion_overtakes_the_reply_gets_no_state(self):
        number = self.schedule(self.ana, "Vou ver", reply=1, keep_waiting=True)
        calls = [
            self.cluster.send("delete", **self.bia, **HERE, seq=1),
            self.cluster.send("send_scheduled", **self.ana, number=number),
        ]
        self.cluster.until(lambda: all(call.answered_at for call in calls))
        self.assertEqual((self.posts()[-1], dict(self.settings.get_all(WAITING, "sala"))), ("Vou ver", {}))


class FileTests(LaterCase):
    def test_only_its_author_opens_a_waiting_file_and_only_until_she_removes_it(self):
        self.done("upload", **self.bia, file=PLAN, size=3, part=1, data="YWJj")
        number = self.schedule(self.bia, files=[{"id": PLAN, "name": "a.txt", "type": "text/plain"}])
        file = self.done("download", **self.bia, file=PLAN)
        self.assertEqual((file["nome"], file["tipo"], file["partes"]), ("a.txt", "text/plain", ["YWJj"]))
        for other in self.ana, {"user": "caio"}:
            self.refused("arquivo_inexistente", "download", **other, file=PLAN)
        self.assertIn("erro", self.ask("download", user="bia", file=PLAN))
        self.done("reschedule", **self.bia, number=number, files=[])
        self.refused("arquivo_inexistente", "download", **self.bia, file=PLAN)

    def test_note_to_oneself_carries_only_ones_own_file(self):
        self.done("upload", **self.bia, file=PLAN, size=3, part=1, data="YWJj")
        note = {"message": "ler", "at": self.now + 60, "files": [{"id": PLAN, "name": "a.txt"}]}
        self.refused("arquivo_inexistente", "schedule", **self.ana, dst="ana", **note)
        self.done("schedule", **self.bia, dst="bia", **note)
        self.skip_to(note["at"])
        self.assertEqual([file["id"] for file in self.notes(self.bia)[0]["arquivos"]], [PLAN])
        self.assertEqual(self.done("download", **self.bia, file=PLAN)["partes"], ["YWJj"])

    def test_waiting_file_outlasts_retention_eviction_and_cancelling_until_its_post_is_cancelled(self):
        numbers = []
        for file in PHOTO, PLAN:
            self.done("upload", **self.bia, file=file, size=3, part=1, data="YWJj")
            numbers.append(self.schedule(self.bia, after=3 * DAY, files=[{"id": file, "name": "a.txt"}]))
        again = HERE | {"message": "oi", "at": self.now + 60, "files": [{"id": PHOTO, "name": "a"}]}
        self.refused("arquivo_inexistente", "schedule", **self.bia, **again)
        self.refused("arquivo_inexistente", "cancel_upload", **self.bia, file=PHOTO)
        self.change("espaco_conta", 6)
        self.skip_to(self.now + 2 * DAY)
        self.refused("sem_espaco", "upload", **self.bia, file="c" * 32, size=3, part=1, data="YWJj")
        self.done("unschedule", **self.bia, number=numbers[1])
        self.cluster.until(lambda: self.settings.get(FILE, PLAN) is None, 100)
        self.skip_to(self.now + DAY)
        self.assertEqual(self.done("download", **self.ana, file=PHOTO)["partes"], ["YWJj"])


class DateTests(LaterCase):
    def test_weekly_post_that_is_too_late_skips_that_week_tells_its_author_and_goes_on(self):
        first = round(self.now) + HOUR
        self.schedule(self.bia, at=first, **WEEKLY)
        self.skip_to(first + 600)
        self.skip_to(first + WEEK + 2 * HOUR)
        [post] = self.waiting(self.bia)
        self.assertEqual(
            (post["at"], post["problem"], "stopped" in post), (first + 2 * WEEK, "too_late", False)
        )
        self.skip_to(first + 2 * WEEK)
        self.assertEqual((len(self.posts()), len(self.notes(self.bia))), (2, 1))
        self.assertNotIn("problem", self.waiting(self.bia)[0])

    def test_board_that_starts_in_time_after_missed_weeks_sends_this_weeks_post(self):
        self.schedule(self.bia, at=(first := self.now + HOUR), **WEEKLY)
        self.skip_to(first + 2 * WEEK + 60)
        self.assertEqual((len(self.posts()), len(self.notes(self.bia))), (1, 1))

    def test_wait_after_days_off_is_explained_and_makes_no_post_too_late(self):
        self.patch(dates, "CLOCK_STABLE_SECONDS", 600.0)
        start = round(self.now) + 13 * DAY
        for text, minutes in ("tarde", -65), ("a tempo", -55), ("amanhã", 24 * 60):
            self.schedule(self.bia, text, at=start + 60 * minutes)
        self.schedule(self.ana, "semanal", at=start - WEEK - 54 * 60, **WEEKLY)
        self.skip_to(start)
        self.assertEqual(["delay" in post for post in self.waiting(self.bia)], [True, True, False])
        self.cluster.run(620)
        self.assertCountEqual(self.posts(), ["a tempo", "semanal"])
        left = [(post.get("problem"), "delay" in post) for post in self.waiting(self.bia)]
        self.assertEqual(left, [("too_late", False), (None, False)])

    def test_wrong_date_that_is_soon_corrected_sends_and_stops_nothing(self):
        self.patch(dates, "CLOCK_STABLE_SECONDS", 600.0)
        real = self.now
        for after in DAY, 30 * DAY:
            self.schedule(self.bia, after=after)
            self.schedule(self.bia, after=after, dst="bia")
        before = self.waiting(self.bia)
        for ahead in 2 * DAY, 30 * DAY + 60:
            self.skip_to(real + ahead)
        after = self.waiting(self.bia)
        self.assertTrue(all(post.pop("delay") for post in after))
        self.assertEqual(after, before)

    def test_series_returns_when_a_lasting_wrong_date_is_corrected(self):
        first = round(self.now) + DAY
        self.schedule(self.bia, at=first, **WEEKLY)
        self.skip_to(first + 60 * DAY)
        self.assertEqual(self.waiting(self.bia)[0]["at"], first + 9 * WEEK)
        self.cluster.ahead -= 61 * DAY
        for server in self.cluster.alive:
            server.kill()
        self.cluster.start(*self.cluster.servers)
        self.cluster.run(30)
        self.assertEqual(self.waiting(self.bia)[0]["at"], first)

    def test_corrected_date_leaves_a_distant_post_alone(self):
        start = round(self.now)
        self.schedule(self.bia, at=start + 100 * DAY)
        before = self.waiting(self.bia)
        self.skip_to(start + 60 * DAY)
        self.cluster.ahead -= 60 * DAY
        for server in self.cluster.alive:
            server.kill()
        self.cluster.start(*self.cluster.servers)
        self.cluster.run(30)
        self.assertEqual(self.waiting(self.bia), before)

    def test_nothing_is_accepted_while_the_date_awaits_its_confirmation(self):
        self.skip_to(self.now + 120 * DAY)
        post = HERE | {"message": "oi", "at": self.now + 60}
        self.assertEqual(self.reason("schedule", **self.bia, **post), "data_nao_confirmada")
        self.change("data_confirmada", self.now)
        self.done("schedule", **self.bia, **post)
        self.cluster.run(61)
        self.assertEqual(self.posts(), ["oi"])

    def test_restore_stops_the_posts_but_not_the_reminders(self):
        self.schedule(self.bia, **WEEKLY)
        self.schedule(self.bia, dst="bia")
        self.cluster.run(2)
        tables = self.cluster.leader.disk.database
        replay_and_repair(tables, [], NO_REPAIRS)
        restored = load_state_machine(tables).settings.waiting
        self.assertEqual([len(restored.to(stream)) for stream in ("sala", "bia")], [1, 1])
        self.assertEqual((len(restored.by_time), [*restored.untold.keys()]), (1, ["bia"]))
        self.assertTrue(restored.to("sala")[0][2].is_stopped)


class SummerTimeTests(SynchronousTestCase):
    def series(self, *start):
        zone = ZoneInfo("Europe/Lisbon")
        times = [datetime(*start, tzinfo=zone).timestamp()]
        weekly = wall_time_of(times[0], zone.key)
        for _ in range(2):
            times.append(next_time(weekly, times[-1]))
        return [f"{datetime.fromtimestamp(time, zone):%m-%d %H:%M}" for time in times]

    def test_series_follows_the_wall_clock(self):
        self.assertEqual(self.series(2027, 3, 22, 8), ["03-22 08:00", "03-29 08:00", "04-05 08:00"])

    def test_skipped_hour_moves_only_that_week(self):
        self.assertEqual(self.series(2027, 3, 21, 1, 30), ["03-21 01:30", "03-28 02:30", "04-04 01:30"])

    def test_repeated_hour_counts_once(self):
        self.assertEqual(self.series(2027, 10, 24, 1, 30), ["10-24 01:30", "10-31 01:30", "11-07 01:30"])


class PersonalDataTests(LaterCase):
    def erase(self, user):
        while self.administer("erase_user", which=user).get("more"):
            pass

    def test_export_has_the_authors_texts_and_the_recipients_has_none(self):
        self.schedule(self.bia, "segredo", dst="ana")
        self.assertIn("segredo", str(self.administer("user_data", which="bia")))
        self.assertNotIn("agendada", str(self.administer("user_data", which="ana")))

    def test_nothing_of_an_author_is_sent_once_their_erasure_has_begun(self):
        for fields in HERE, {"dst": "bia"}:
            self.schedule(self.bia, **fields)
        self.administer("erase_user", which="bia")
        self.skip_to(self.now + HOUR)
        self.erase("bia")
        board = self.cluster.leader.replica.board
        self.assertEqual((self.posts(), board.last_seq("bia"), self.settings.waiting.all()), ([], 0, []))

    def test_message_for_an_erased_user_stops_and_loses_the_name(self):
        number = self.schedule(self.ana, dst="bia")
        self.erase("bia")
        self.cluster.run(1)
        [post], [note] = self.waiting(self.ana), self.notes(self.ana)
        self.assertEqual((post["dst"], post["stopped"]), (ERASED_NAME, True))
        self.assertNotIn("bia", note["message"])
        self.refused("usuario_inexistente", "send_scheduled", **self.ana, number=number)

    def test_erasure_leaves_a_typed_link_as_it_is(self):
        self.schedule(self.ana, "#@bia/1")
        self.erase("bia")
        self.assertEqual([post["message"] for post in self.waiting(self.ana)], ["#@bia/1"])

    def test_removed_author_posts_nothing(self):
        self.schedule(self.bia)
        self.change("banido", which="bia")
        self.skip_to(self.now + HOUR)
        self.assertEqual(self.posts(), [])
