"""Anonymous questions: classmates learn nothing about the asker, who keeps an author's rights and duties."""

from bulletin.core.board.settings import ASKER
from bulletin.core.errors import Reason
from bulletin.core.input_checks import chosen_text
from tests.core.server.questions_case import HERE, QuestionsTestCase

FILE = "f" * 32
READS = (
    *(
        (name, HERE)
        for name in ("history", "threads", "unanswered", "files", "pins", "reply_counts", "settings")
    ),
    *(
        (name, {})
        for name in ("settings", "people", "users", "channels", "mentions", "reports", "left_posts")
    ),
    *(("search", {"text": text}) for text in ("limite", "from:bia", "from:eva", "bia", "eva", "has:file")),
    *(("search", {"text": f"limite -from:{user}"}) for user in ("bia", "eva")),
    *((name, {"user": user}) for name in ("settings", "unread", "mentions") for user in ("bia", "eva")),
    *(("settings", HERE | {"user": user}) for user in ("bia", "eva")),
    ("close_matches", {"text": "limites"}),
    ("find_people", HERE | {"matching": ""}),
    ("thread", HERE | {"seq": 1, "quotes": True}),
    ("unread", {"final": True}),
    ("download", {"file": FILE}),
    ("check_report", HERE | {"author": "(anonymous)"}),
)
PROBES = (
    *(
        (name, HERE | {"seq": 1, "message": "?"})
        for name in ("edit", "resolve", "keep_waiting", "reveal_asker", "report")
    ),
    ("ask_anonymously", HERE | {"message": "?", "reply": 1}),
    ("cancel_upload", {"file": FILE}),
)


class IndistinguishabilityTests(QuestionsTestCase):
    def steps(self, name):
        """Play a question's life, and pause after each step. Whatever an asker's client chooses has their name."""
        asker, teacher = getattr(self, name) | HERE, self.marta | HERE
        self.change(self.rui, "bloqueado", True, which="bia")
        self.change(self.bia, "bloqueado", True, which="rui")
        self.upload(FILE, b"x", **asker)
        device = {"id": f"{name}:1", "secret": name, "timestamp": 1_700_000_000 + ord(name[0])}
        message = f"Qual é o limite, @rui?\n{name}.pdf https://{name}.example/api/file/{FILE}/{name}.pdf"
        files = [{"id": FILE, "name": f"{name}.pdf"}]
        yield self.done("ask_anonymously", **asker, **device, message=message, files=files)
        yield self.write(self.rui, "@(anonymous) Zero?", reply=1)
        yield self.refused("sem_permissao", "publish", **asker, message="Não", reply=2)
        yield self.done("ask_anonymously", **asker, message="@rui Não", reply=2)
        yield self.done("edit", **asker, seq=3, message="Acho que não")
        yield self.done("accept", **asker, seq=2)
        yield self.done("keep_waiting", **asker, seq=1)
        yield self.done("reveal_asker", **teacher, seq=1)
        yield self.done("set", **teacher, setting="silenciado", which=name, value=600)
        yield self.done("set", **teacher, setting="anonimas", value=None)
        yield self.give_role("bia", "moderador")
        yield self.done("delete", **asker, seq=1)

    def received_by_classmates(self, asker, *, is_private):
        self.setUp()
        self.change(self.marta, "privado", is_private, **HERE)
        callers = self.rui, self.bot, {"user": "bia"}
        cursors = {name: self.done(name, **self.rui)["cursor"] for name in ("changes", "updates")}
        feeds = [(name, {"cursor": cursor, "attention": True}) for name, cursor in cursors.items()]
        received = []
        for _ in self.steps(asker):
            for who in self.bia, self.eva:
                self.done("present", **who)
            for name, fields in (*feeds, *READS, *PROBES):
                received += [(name, self.ask(name, **who | fields)) for who in callers]
        return received + self.cluster.leader.published

    def test_classmates_and_their_bots_receive_the_same_whoever_asks(self):
        for is_private in False, True:
            first, second = (
                self.received_by_classmates(name, is_private=is_private) for name in ("bia", "eva")
            )
            answered = {name for name, reply in first if isinstance(reply, dict) and "erro" not in reply}
            self.assertLessEqual({"changes", "updates", *dict(READS)}, answered)
            for one, other in zip(first, second, strict=True):
                self.assertEqual(one, other)


class AnonymousQuestionTests(QuestionsTestCase):
    def setUp(self):
        super().setUp()
        self.ask_anonymously(self.bia, "de bia", id="bia:1", public_id="a" * 32)
        self.ask_anonymously(self.eva, "de eva")

    def refused_for(self, reason, service, who, **fields):
        self.assertEqual(self.ask(service, **who, **HERE, **fields).get("motivo"), reason.word)

    def asker_of(self, seq):
        return self.ask("reveal_asker", **self.marta, **HERE, seq=seq).get("asker")

    def test_a_retry_adds_no_second_post(self):
        self.assertEqual(self.ask_anonymously(self.bia, "de bia", id="bia:1", public_id="a" * 32), 1)
        self.assertEqual(
            [self.post_at(1)[name] for name in ("id", "user", "anonymous")], ["a" * 32, "(anonymous)", True]
        )

    def test_operation_that_shows_the_name_refuses_a_wish_to_hide_it(self):
        for flag in {"anonymous": True}, {"anonima": 1}, {"anonymous": "yes"}:
            self.refused_for(Reason.POSTS_WITH_NAME, "publish", self.bia, message="oi", **flag)
            self.refused_for(
                Reason.POSTS_WITH_NAME, "poll", self.bia, question="?", options=["a", "b"], **flag
            )
        for flag in False, "false", None:
            self.done("publish", **self.bia, **HERE, message="oi", anonymous=flag)
        self.done("ask_anonymously", **self.bia, **HERE, message="oi", anonymous=True)

    def test_bots_neither_ask_nor_look_up(self):
        self.refused_for(Reason.ANONYMITY_FOR_MEMBERS, "ask_anonymously", self.bot, message="oi")
        self.give_role("robo", "moderador")
        self.refused("sem_permissao", "reveal_asker", **self.bot, **HERE, seq=1)

    def test_switching_it_off_stops_only_new_questions(self):
        self.change(self.marta, "anonimas", None, **HERE)
        self.refused_for(Reason.ANONYMITY_OFF, "ask_anonymously", self.bia, message="oi")
        self.refused_for(
            Reason.WOULD_REVEAL_ASKER, "poll", self.bia, question="?", options=["a", "b"], reply=1
        )
        self.assertEqual(self.asker_of(self.ask_anonymously(self.bia, reply=1)), "bia")

    def test_the_audit_log_has_look_ups_and_deletions_without_the_name(self):
        before = len(self.audited())
        self.done("edit", **self.bia, **HERE, seq=1, message="outra")
        self.done("delete", **self.marta, **HERE, seq=1)
        self.assertEqual(self.asker_of(1), "bia")
        self.assertEqual(
            self.audited()[before:], [("marta", "apagar", "(anonymous)", 1), ("marta", "revelar", "", 1)]
        )

    def test_replies_notify_the_asker_but_their_own_posts_do_not(self):
        self.write(self.marta, "Assim", reply=1)
        events = self.events_of(self.bia, lambda: self.ask_anonymously(self.bia, reply=3))
        self.assertEqual([each["attention"] for each in events if each["event"] == "attention"][-1], 0)
        self.assertEqual(self.listed("mentions", self.bia), ["Assim"])
        self.assertEqual(self.unread_count(self.bia), 2)
        self.assertEqual(
            self.done("settings", **self.bia)["settings"]["minhas_anonimas"], ["duvidas 1", "duvidas 4"]
        )

    def test_only_the_staff_and_the_muted_person_see_a_mute(self):
        self.give_role("robo", "moderador")
        for who, expected in (self.marta, ["bia"]), (self.bia, ["bia"]), (self.eva, []), (self.bot, []):
            (event,) = self.events_of(
                who, lambda: self.change(self.marta, "silenciado", 60, which="bia", **HERE)
            )
            for shown in event, self.done("settings", **who, **HERE):
                self.assertEqual(list(shown["settings"]["silenciado"]), expected)

    def test_mutes_stay_hidden_in_a_space_that_the_channel_has_passed_through(self):
        self.change(self.marta, "silenciado", 60, which="bia", **HERE)
        self.done(
            "create_space",
            **self.marta,
            space="turma",
            channels=[{"title": "Avisos"}],
            members=["bia", "eva"],
        )
        for setting, value in ("privado", True), ("espaco", "turma"), ("removido", True):
            self.change(self.marta, setting, value, **HERE)
        for who, expected in (self.marta, ["bia"]), (self.eva, []):
            self.assertEqual(
                list(self.done("settings", **who, channel="turma")["settings"]["silenciado"]), expected
            )

    def test_a_report_goes_to_the_administrators_once_the_asker_is_staff(self):
        def accused():
            reviewers = self.marta, self.bia, self.ana
            return [[each["accused"] for each in self.done("reports", **who)["reports"]] for who in reviewers]

        self.refused_for(Reason.OWN_POST, "report", self.bia, seq=1)
        self.done("report", **self.rui, **HERE, seq=1)
        self.assertEqual(accused(), [["(anonymous)"], [], []])
        self.give_role("bia", "moderador")
        self.assertEqual(accused(), [[], [], ["(anonymous)"]])
        self.change(self.marta, "privado", True, **HERE)
        self.assertEqual(self.done("reveal_asker", **self.ana, **HERE, seq=1)["asker"], "bia")

    def test_the_pseudonym_is_no_display_name_in_any_language(self):
        for name in "(Anonymous)", "(anônimo)":
            self.refused("nome_reservado", "set", **self.rui, setting="apelido", value=name)

    def test_the_asker_is_known_until_the_whole_thread_has_expired(self):
        reply = self.write(self.marta, reply=1)
        self.change(self.marta, "guardar_posts", 1, **HERE)
        purged_seq = self.cluster.leader.replica.board.settings.posts.purged_seq
        self.cluster.until(lambda: purged_seq("duvidas") == 2, 200)
        self.assertEqual((self.asker_of(1), self.asker_of(2)), ("bia", None))
        self.refused_for(Reason.WOULD_REVEAL_ASKER, "publish", self.bia, message="oi", reply=reply)
        self.write(self.rui)
        self.cluster.until(lambda: purged_seq("duvidas") == reply, 200)
        self.assertIsNone(self.asker_of(1))

    def test_a_former_member_finds_and_deletes_their_anonymous_posts(self):
        self.write(self.bia, "com nome")
        self.change(self.marta, "privado", True, **HERE)
        self.give_role("bia", None)
        self.assertEqual(self.listed("left_posts", self.bia), ["com nome", "de bia"])
        self.done("delete", **self.bia, **HERE, seq=1)
        self.assertEqual(self.listed("left_posts", self.bia), ["com nome"])

    def test_a_bulk_deletion_includes_only_that_askers_posts(self):
        self.done("delete_recent", **self.ana, which="bia")
        self.assertEqual([self.post_at(seq).get("deleted") for seq in (1, 2)], [True, None])

    def test_export_and_erasure_include_only_that_askers_posts(self):
        self.assertEqual(
            [post["message"] for post in self.administer("user_posts", which="bia")["messages"]], ["de bia"]
        )
        self.done("report", **self.rui, **HERE, seq=1)
        while self.administer("erase_user", which="bia", discard_evidence=True).get("more"):
            pass
        self.assertEqual([self.post_at(seq).get("deleted") for seq in (1, 2)], [True, None])
        self.assertEqual(list(self.cluster.leader.replica.board.settings.get_all(ASKER, "duvidas")), ["2"])
        self.assertEqual(self.done("reports", **self.marta)["reports"], [])

    def test_open_reports_survive_a_restart(self):
        for seq in 1, self.write(self.bia), 2:
            self.done("report", **self.rui, **HERE, seq=seq)
        before = self.done("reports", **self.marta)["reports"]
        self.cluster.run(1)
        for server in self.cluster.servers:
            server.kill()
            server.start()
        self.cluster.run(5)
        self.assertEqual(self.done("reports", **self.marta)["reports"], before)

    def test_claiming_the_pseudonym_gives_no_right_of_the_asker(self):
        self.change(self.ana, "politica", "aberto")
        reply, before = self.write(self.rui, reply=1), self.post_at(1)
        for operation, seq in (
            ("resolve", 1),
            ("keep_waiting", 1),
            ("accept", reply),
            ("edit", 1),
            ("delete", 1),
        ):
            self.assertIn("erro", self.ask(operation, user="(anonymous)", **HERE, seq=seq, message="x"))
        self.assertEqual(self.post_at(1), before)
        self.change(self.marta, "privado", True, **HERE)
        self.assertFalse(self.ask("left_posts", user="(anonymous)").get("messages"))

    def test_a_channel_named_like_the_pseudonym_prevents_nothing(self):
        self.done("channel", **self.rui, channel="(anonymous)")
        for value in None, True:
            self.change(self.marta, "anonimas", value, **HERE)
        seq = self.ask_anonymously(self.bia)
        self.write(self.marta, reply=seq)
        self.done("report", **self.rui, **HERE, seq=seq)
        self.assertEqual(self.asker_of(seq), "bia")

    def test_the_pseudonym_is_reserved_and_an_old_user_of_it_prevents_the_feature(self):
        self.refused("nome_reservado", "login", user="(anonymous)")
        self.patch(chosen_text, "_PSEUDONYMS", ())
        self.done("login", user="(anonymous)")
        self.refused_for(Reason.PSEUDONYM_TAKEN, "set", self.marta, setting="anonimas", value=True)
