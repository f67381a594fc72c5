"""Runs each rule for new posts over every way of posting. A new rule or a new way belongs in these tables."""

from typing import get_args, get_type_hints

from bulletin.core.board.command_rules import COMMAND_RULES
from bulletin.core.board.handlers import anonymous_posts, imports, posts, scheduling, uploads
from bulletin.core.board.model import Post
from bulletin.core.board.settings import BANNED
from tests.core.server.questions_case import HERE, QuestionsTestCase
from tests.support.memory_cluster import WALL

HOOK_KEY = "bib_" + "h" * 32
NAMED, ANONYMOUS = 1, 2  # bia's two questions
IMPORTED = {"channel": "antigo", "source": "s"}

WAYS = {
    "post": ("publish", HERE),
    "reply": ("publish", HERE | {"reply": NAMED}),
    "poll": ("poll", HERE | {"options": ["hoje", "amanhã"]}),
    "anonymous question": ("ask_anonymously", HERE),
    "anonymous reply": ("ask_anonymously", HERE | {"reply": ANONYMOUS}),
    "scheduled post": ("schedule", HERE | {"at": WALL + 3600}),
    "post that was scheduled before the rule": ("send_scheduled", {}),
    "private message": ("message", {"dst": "eva"}),
    "webhook": ("hook", HERE | {"user": "alertas", "token": HOOK_KEY}),
    "import": ("import_post", IMPORTED | {"user": "bia", "number": 3}),
}
EARLIER = "post that was scheduled before the rule"
"""It has its own text, without a file or a replied post."""
ELSEWHERE = {"private message", "import"}
"""A private message is in no channel, and the operator imports past posts whatever the settings say."""


class PostRuleTests(QuestionsTestCase):
    def setUp(self):
        super().setUp()
        self.write(self.bia)
        self.ask_anonymously(self.bia)
        self.done("create_webhook", **self.marta, **HERE, name="alertas", key=HOOK_KEY)
        self.waiting = self.done("schedule", **self.bia, **HERE, message="oi", at=WALL + 3600)["number"]
        self.administer("import_channel", **IMPORTED, total=3)
        for number in 1, 2:
            self.administer("import_post", **IMPORTED, user="bia", number=number, message="Antes")

    def check_rule(self, code, *, exceptions, text="oi", **fields):
        """Check that every way of posting is refused with this code, and that the exceptions succeed."""
        results = {}
        for way, (service, own) in WAYS.items():
            ask, login = (self.administer, {}) if way == "import" else (self.ask, self.bia)
            texts = {"number": self.waiting} if way == EARLIER else {"message": text, "question": text}
            results[way] = ask(service, **login | texts | own | fields).get("erro")
        self.assertEqual(results, {way: None if way in exceptions else code for way in WAYS})

    def restrict_channels(self, setting, value, **fields):
        for channel in HERE["channel"], IMPORTED["channel"]:
            answer = self.administer("set", channel=channel, setting=setting, value=value, **fields)
            self.assertNotIn("erro", answer)

    def test_ways_cover_every_command_that_adds_a_post(self):
        results = {rule: get_type_hints(rule.handler).get("return") for rule in COMMAND_RULES.values()}
        adding = {rule for rule, result in results.items() if Post in (result, *get_args(result))}
        exempt = {
            uploads.UPLOAD,  # It stores a file's pieces as posts.
            scheduling.DELIVER,  # It checks and sends a post as SEND_SCHEDULED does.
            scheduling.REPORT_UNSENT,  # The board words this note, and only its author gets it.
        }
        direct = {posts.PUBLISH, posts.SEND, anonymous_posts.POST_ANONYMOUSLY, imports.IMPORT_POST}
        self.assertEqual(adding - exempt, direct | {scheduling.SEND_SCHEDULED})

    def test_every_way_works_without_a_rule(self):
        self.check_rule(None, exceptions=WAYS)

    def test_attachment_must_exist(self):
        without_files = {"poll", "webhook", EARLIER}
        self.check_rule(
            "arquivo_inexistente", exceptions=without_files, files=[{"id": "f" * 32, "name": "a"}]
        )

    def test_replied_post_must_exist(self):
        # A private reply names a clock, and a webhook can't reply.
        self.check_rule("mensagem_inexistente", exceptions={"private message", "webhook", EARLIER}, reply=99)

    def test_asker_must_not_reply_by_name(self):
        exceptions = {*ELSEWHERE, "anonymous question", "anonymous reply", "webhook", EARLIER}
        self.check_rule("sem_permissao", exceptions=exceptions, reply=ANONYMOUS)

    def test_muted_user(self):
        self.restrict_channels("silenciado", 600, which="bia")
        self.check_rule("silenciado", exceptions={*ELSEWHERE, "webhook"})  # It is the teacher's webhook.

    def test_archived_channel(self):
        self.restrict_channels("arquivado", True)
        self.check_rule("sem_permissao", exceptions=ELSEWHERE)

    def test_announcement_channel(self):
        self.restrict_channels("anuncios", True)
        self.check_rule("sem_permissao", exceptions={*ELSEWHERE, "webhook"})

    def test_private_channel(self):
        self.restrict_channels("privado", True)
        self.give_role("bia", None)
        self.check_rule("sem_permissao", exceptions={*ELSEWHERE, "webhook"})

    def test_block_stops_only_private_messages(self):
        self.change(self.eva, "bloqueado", True, which="bia")
        self.check_rule("sem_permissao", exceptions=WAYS.keys() - {"private message"})

    def test_removed_recipient_stops_only_private_messages(self):
        self.administer("set", setting=BANNED, which="eva", value=True)
        self.check_rule("usuario_removido", exceptions=WAYS.keys() - {"private message"})
