"""Tests the rule for who may write privately, and that every write is classified for it."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.setting_rules import Writer
from bulletin.core.board.settings import RULES
from bulletin.core.errors import Reason
from bulletin.core.operations.table import OPERATIONS_BY_NAME, WRITE_NAMES
from bulletin.core.server.reading import contact_queries
from tests.core.server.access.school_case import SchoolCase, write
from tests.generated.board import OPERATOR, PASSWORD
from tests.generated.script import key
from tests.support.preferences import PREFERENCES

RESTRICTED, NEEDS_TEACHER = Reason.CONTACT_RESTRICTED.word, Reason.NEEDS_TEACHER.word
TEACHERS_ONLY = Reason.TEACHERS_ONLY.word
CLUB = {"channel": "clube"}
"""Ana's own space, in which Bia is a member."""


def change(setting, value, sender="ana", **fields):
    return write("set", sender, setting=setting, value=value, **fields)


CONVERSATION_WRITES = (
    write("message", dst="bia", message="oi"),
    write("message", "bia", dst="ana", message="oi"),
    write("message", "robo", dst="bia", message="oi"),
    write("message", "bia", dst="robo", message="oi"),
    write("edit", dst="bia", seq=1, message="olá"),
    write("react", "bia", dst="bia", seq=1, emoji="👍"),
    write("group", members=["bia", "root"]),
)
CHANNEL_WRITES = (
    write("publish", **CLUB, message="oi"),
    write("hook", "gancho", **CLUB, message="oi"),
    write("ask_anonymously", "bia", **CLUB, message="oi"),
    write("poll", **CLUB, question="Onde?", options=["aqui", "lá"]),
    write("edit", **CLUB, seq=1, message="olá"),
    write("react", **CLUB, seq=1, emoji="👍"),
    write("vote", **CLUB, seq=3, options=[1]),
    write("close_poll", **CLUB, seq=3, reopen=True),
    *(write(operation, **CLUB, seq=2) for operation in ("pin", "resolve", "accept", "keep_waiting")),
    write("create_webhook", **CLUB, name="outro", key=key("other")),
    *(change(setting, f"Novo {setting}", **CLUB) for setting in ("topico", "titulo", "titulo_espaco")),
)
ENROLMENT_WRITES = (
    write("channel", channel="novo"),
    write("create_space", space="nova"),
    write("add_space_channel", space="clube", title="Outro"),
    write("set_roles", space="clube", members=["caio"]),
    write("create_link", kind="join", space="clube", key=key("new")),
    change("papel", "moderador", **CLUB, which="bia"),
    change("privado", None, channel="diario"),
    change("espaco", "clube", channel="diario"),
    change("arquivado", None, channel="antigo"),
    write("restore", channel="jogado"),
)

OTHER_WRITES = {
    "has a test of its own below": "close_report join_space login report",
    "passes the checks of `publish` or `message`": "schedule reschedule send_scheduled",
    "shares the check of join links with `login`": "sso_login",
    "concerns e-mail, which carries no text from one member to another": (
        "set_email confirm_email email_options request_reset stop_summaries "
        "warnings mail_status mail_set mail_test mail_send"
    ),
    "takes something back": "delete revoke_bot revoke_link revoke_webhook cancel_upload removido",
    "only hides or deletes": "trash delete_trashed",
    "concerns only the user's own account": (
        "accept_invitation add_bot end_logins extend_login follow mark_read mark_thread mark_thread_unread "
        "remind save unschedule push_key reset_password subscribe_push terminal_token test_push upload "
        "ficha lido avisos bloqueado conversa_silenciada canal_favorito conversa_favorita sossego pausa"
    ),
    "is public": "apelido set_handle set_profile",
    "moderates, without a text": (
        "reveal_asker silenciado guardar_dias guardar_posts anuncios fios mencao_todos anonimas"
    ),
    "needs an administrator or the operator": (
        "audit_export busiest delete_recent erase_user import_channel import_post import_user lockouts setup "
        "keep_report set_period sso_check sso_release sso_set"
    ),
}
"""The operations and settings that the tables above don't try, by the reason for that."""


class ClassificationTests(SynchronousTestCase):
    def test_every_write_is_classified(self):
        """If a new one can show something privately, or gives access, check it in `contact_checks` too."""
        operations = {OPERATIONS_BY_NAME[name.decode()].names[1] for name in WRITE_NAMES} - {"set"}
        settings = {
            name
            for name, rule in RULES.items()
            if rule.is_settable and rule.writer is not Writer.ADMINISTRATOR
        }
        tried = CONVERSATION_WRITES + CHANNEL_WRITES + ENROLMENT_WRITES
        classified = {each.fields.get("setting", each.operation) for each in tried}
        self.assertEqual(
            classified.union(PREFERENCES, *map(str.split, OTHER_WRITES.values())), operations | settings
        )


class EarlierConversationTests(SchoolCase):
    def setUp(self):
        super().setUp()
        board = self.board
        board.do("ana", "message", dst="bia", message="antes")
        board.do("ana", "publish", **CLUB, message="antes")
        board.do("bia", "publish", **CLUB, message="resposta", reply=1)
        board.do("ana", "poll", **CLUB, question="Quando?", options=["hoje", "nunca"])
        board.do("ana", "create_webhook", **CLUB, name="gancho", key=key("hook"))
        self.group = board.do("ana", "group", members=["bia", "root"])["channel"]

    def expect_silence(self):
        in_group = (write("publish", user, channel=self.group, message="oi") for user in ("ana", "root"))
        self.expect(RESTRICTED, *CONVERSATION_WRITES, *in_group)
        self.expect(NEEDS_TEACHER, *CHANNEL_WRITES)

    def test_pupils_of_different_classes_cannot_reach_each_other(self):
        self.board.do("ana", "channel", channel="diario", private=True)
        self.board.do("ana", "channel", channel="jogado")
        self.board.do("ana", "trash", channel="jogado")
        self.create_space("ana", "antigo")
        self.board.set("ana", "arquivado", channel="antigo")
        self.board.do("ana", "set_roles", space="clube", owners=["prof"])  # without her consent
        for rule in "colegas", "professores":
            self.restrict(rule)
            self.expect_silence()
            self.expect(TEACHERS_ONLY, *ENROLMENT_WRITES)
        self.restrict("todos")
        self.expect(None, *CONVERSATION_WRITES, *CHANNEL_WRITES)

    def test_contact_ends_with_a_removal_a_demotion_or_archiving(self):
        self.board.set("prof", "papel", "membro", channel="7a", which="bia")
        self.restrict("colegas")
        for setting, ends, restores, place in (
            ("papel", None, "membro", {"channel": "7a", "which": "bia"}),
            ("papel", "membro", "dono", {"channel": "7a", "which": "prof"}),
            ("convida", None, True, {"which": "prof"}),
            ("arquivado", True, None, {"channel": "7a"}),
        ):
            self.expect(None, CONVERSATION_WRITES[0], change(setting, ends, "root", **place))
            self.expect_silence()
            self.board.set("root", setting, restores, **place)
        self.expect(None, *CONVERSATION_WRITES, *CHANNEL_WRITES)

    def test_reading_taking_back_blocking_reporting_and_leaving_still_work(self):
        self.restrict("professores")
        self.expect(
            None,
            write("history", "bia", **CLUB),
            write("report", "bia", seq=1),
            write("channel", channel="geral"),
            write("react", **CLUB, seq=1, emoji="👍", remove=True),
            write("vote", **CLUB, seq=3, options=[]),
            write("delete", dst="bia", seq=1),
            write("delete", "bia", **CLUB, seq=2),
            *(change("bloqueado", True, "bia", which=user) for user in ("ana", "prof")),
            *(change("papel", None, "bia", channel=each, which="bia") for each in ("clube", self.group)),
        )
        self.expect(RESTRICTED, CONVERSATION_WRITES[0])  # This doesn't reveal the block.
        self.expect(Reason.UNREACHABLE.word, write("message", "prof", dst="bia", message="oi"))

    def test_webhook_does_not_let_its_creator_write_after_leaving(self):
        self.restrict("colegas")
        self.board.set("ana", "papel", None, **CLUB, which="ana")
        self.expect(None, write("publish", "bia", **CLUB, message="oi"))
        self.expect(NEEDS_TEACHER, write("hook", "gancho", **CLUB, message="oi"))


class RuleTests(SchoolCase):
    def test_messages_checks_and_suggestions_agree(self):
        board, everybody = self.board, {"root", "prof", "ana", "robo", "bia", "caio", "moni"}
        for rule, user, unreachable in (
            ("todos", "ana", set()),
            ("colegas", "caio", {"bia"}),
            ("professores", "robo", {"bia", "caio", "moni"}),
            ("professores", "prof", set()),
        ):
            self.restrict(rule)
            found = board.do(user, "find_people", reachable=True, limit=len(everybody - unreachable))
            self.assertEqual({each["name"] for each in found["people"]}, everybody - unreachable)
            for other in sorted(everybody):
                is_allowed = board.do(user, "check_contact", com=other)["allowed"]
                self.assertEqual(is_allowed, other not in unreachable)
                self.expect(
                    None if is_allowed else RESTRICTED, write("message", user, dst=other, message="oi")
                )

    def test_class_has_anonymous_and_staff_only_questions_under_each_value(self):
        for rule in "professores", "colegas", "todos":
            self.restrict(rule)
            group = self.board.do("ana", "group", members=["prof", "moni"])["channel"]
            posts = [write("publish", user, channel=group, message="oi") for user in ("ana", "moni", "prof")]
            self.expect(None, write("ask_anonymously", channel="7a", message="oi"), *posts)
        self.restrict("professores")
        self.board.set("prof", "papel", None, channel=group, which="prof")
        self.expect(RESTRICTED, *posts[:2])

    def test_bot_is_no_teacher(self):
        self.board.do("prof", "add_bot", name="ajudante", key=key("helper"))
        self.board.send(change("convida", True, "root", which="robo"))
        self.restrict("professores")
        self.expect(None, write("message", "ajudante", dst="bia", message="oi"))
        self.expect(RESTRICTED, *(write("group", members=["caio", bot]) for bot in ("ajudante", "robo")))

    def test_assistant_moderates_but_only_teachers_enrol(self):
        for user in "moni", "prof":
            self.board.do(user, "create_link", kind="join", space="7a", key=key(user))
        self.restrict("professores")
        self.board.do("davi", "login", password=PASSWORD, invite=key("moni"))
        self.expect("sem_permissao", write("history", "davi", channel="7a"))
        self.expect("link_invalido", write("join_space", "bia", key=key("moni")))
        self.expect(TEACHERS_ONLY, write("set_roles", "moni", space="7a", members=["bia"]))
        self.expect(
            None,
            write("join_space", "bia", key=key("prof")),
            change("silenciado", 60, "moni", channel="7a", which="ana"),
            write("set_roles", "moni", space="7a", remove=["caio"]),
        )

    def test_reason_of_a_report_reaches_a_pupil_only_beside_a_teacher(self):
        board = self.board
        board.do("ana", "set_roles", space="clube", members=["caio"])
        for channel in "clube", "7a":
            board.do("caio", "publish", channel=channel, message="oi")
        self.restrict("professores")
        board.do("bia", "report", **CLUB, seq=1, reason="para ana")
        board.do("ana", "report", channel="7a", seq=1, reason="rude")
        for user, reasons in {"ana": [], "root": ["para ana"], "moni": ["rude"]}.items():
            self.assertEqual([each["reason"] for each in board.do(user, "reports")["reports"]], reasons)

    def test_assistant_cannot_dismiss_what_the_teacher_could_keep(self):
        board = self.board
        for rule, days, reviewer, deletes, refusal in (
            ("todos", 185, "moni", False, None),
            ("colegas", None, "moni", False, None),
            ("colegas", 185, "prof", False, None),
            ("colegas", 185, "moni", True, None),
            ("colegas", 185, "moni", False, Reason.TEACHERS_DISMISS.word),
        ):
            self.restrict(rule)
            board.set("root", "provas_dias", days)
            seq = board.do("caio", "publish", channel="7a", message="oi")["seq"]
            board.do("ana", "report", channel="7a", seq=seq)
            [report] = board.do(reviewer, "reports")["reports"]
            self.expect(refusal, write("close_report", reviewer, report=report["id"], delete=deletes))
        board.set("root", "convida", None, which="prof")
        self.expect(None, write("close_report", "moni", report=report["id"]))

    def test_approval_opens_a_channel_while_a_teacher_is_in_it(self):
        board, post = self.board, CHANNEL_WRITES[0]
        self.expect("sem_permissao", *(change("aprovado", True, user, **CLUB) for user in ("ana", "prof")))
        board.do("ana", "set_roles", space="clube", members=["prof"])
        self.restrict("colegas")
        self.assertFalse(board.do("ana", "settings", **CLUB)["settings"]["pode_publicar"])
        offers = [board.do(user, "check_contact", **CLUB)["may_approve"] for user in ("ana", "prof")]
        self.assertEqual(offers, [False, True])
        self.expect(None, change("aprovado", True, "prof", **CLUB), post)
        self.expect(RESTRICTED, CONVERSATION_WRITES[0])  # It is no class, since she is not on its staff.
        board.set("prof", "papel", None, **CLUB, which="prof")
        self.expect(NEEDS_TEACHER, post)

    def test_teacher_approves_a_channel_by_making_it_private(self):
        self.board.do("prof", "channel", channel="sala")
        for pupil in "ana", "bia":
            self.board.set("prof", "papel", "membro", channel="sala", which=pupil)
        self.board.set("prof", "privado", channel="sala")
        self.restrict("professores")
        self.expect(None, write("publish", channel="sala", message="oi"))

    def test_scheduled_post_is_refused_for_the_same_reason_as_an_ordinary_one(self):
        self.restrict("professores")
        at = self.board.cluster.now.wall + 60
        self.expect(NEEDS_TEACHER, CHANNEL_WRITES[0], write("schedule", **CLUB, message="oi", at=at))

    def test_preview_lists_what_lacks_a_teacher_or_an_approval(self):
        def preview(**fields):
            reply = board.do("root", "preview_contact", contact="professores", **fields)
            [entry] = reply["unsupervised"]
            flags = [flag for flag in ("has_teacher", "approved", "read_only") if entry[flag]]
            return reply["teachers"], entry["name"], flags, reply["more"]

        board = self.board
        self.patch(contact_queries, "UNSUPERVISED_PER_PAGE", 1)
        board.do("ana", "group", members=["bia", "caio"])
        board.do("root", "channel", channel="sala", private=True)
        board.set("root", "convida", None, which="prof")
        self.assertEqual(preview(), (1, "7a", ["approved", "read_only"], True))
        self.assertEqual(preview(since="7a"), (1, "clube", ["read_only"], False))
        board.set("root", "convida", which="ana")  # Her space now counts as a teacher's.
        self.assertEqual(preview(), (2, "7a", ["approved"], False))

    def test_restriction_and_open_policy_exclude_each_other(self):
        refusal = Reason.CONTACT_OPEN_POLICY.word
        self.restrict("colegas")
        self.board.do(OPERATOR, "create_link", kind="setup", key=key("again"))
        setup = write("setup", "root", key=key("again"), password=PASSWORD, board_name="E", policy="aberto")
        self.expect(refusal, setup, *(change("politica", value, "root") for value in ("aberto", None)))
        self.restrict(None)
        self.board.set("root", "politica", "aberto")
        self.expect(refusal, change("contato", "professores", "root"))
