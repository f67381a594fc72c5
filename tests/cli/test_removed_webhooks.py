"""The commands that remove or demote somebody name the webhooks that this revokes."""

from bulletin.core.board.settings import ADMINISTRATOR
from bulletin.core.operations.removal import PreviewRemoval
from tests.cli.conversation_case import ConversationTestCase


class RemovedWebhookTests(ConversationTestCase):
    def setUp(self):
        super().setUp()
        self.board.with_page()
        self.run_as("ana", "space create 7A")
        self.run_as("ana", "create --private clube")
        self.run_as("ana", "space owner 7A bia")
        self.run_as("ana", "channel clube owner bia")
        self.run_as("bia", "webhook 7A --name notas")
        self.run_as("bia", "webhook clube --name agenda")

    def remaining(self):
        return [
            name for each in ("7A", "clube") for name in self.values("name", "ana", f"webhook {each} --list")
        ]

    def check(self, line, *, named, remaining, user="ana"):
        self.run_as(user, line)
        notices = " ".join(self.screen.stderr_lines)
        self.assertEqual([name for name in ("notas", "agenda") if name in notices], named)
        self.assertEqual(self.remaining(), remaining)

    def test_removal_names_and_revokes(self):
        self.check("space remove 7A bia --dry-run", named=["notas"], remaining=["notas", "agenda"])
        self.check("space remove 7A bia", named=["notas"], remaining=["agenda"])
        self.check("channel Clube remove Bia", named=["agenda"], remaining=[])

    def test_removal_of_a_list_names_them_and_asks_only_once_if_there_are_none(self):
        self.run_as("ana", "channel clube member caio")
        self.check("channel clube remove bia caio", named=["agenda"], remaining=["notas"])
        self.run_as("ana", "channel clube member bia caio")
        self.board.seen.clear()
        self.run_as("ana", "channel clube remove bia caio")
        self.assertEqual(sum(isinstance(each.request, PreviewRemoval) for each in self.board.seen), 1)

    def test_leaving_and_the_option_keep_them(self):
        self.check("channel clube remove bia", user="bia", named=[], remaining=["notas", "agenda"])
        self.check("space remove 7A bia --keep-webhooks", named=[], remaining=["notas", "agenda"])
        self.check("channel clube remove bia --keep-webhooks", named=[], remaining=["notas", "agenda"])

    def test_demotion_names_and_revokes(self):
        self.check("space member 7A bia --dry-run", named=["notas"], remaining=["notas", "agenda"])
        self.check("space member 7A bia --yes", named=["notas"], remaining=["agenda"])
        self.check("channel clube moderator bia --yes", named=["agenda"], remaining=[])

    def test_demotion_with_the_option_keeps_them(self):
        for line in "space moderator 7A bia", "space member 7A bia", "channel clube member bia":
            self.check(f"{line} --keep-webhooks", named=[], remaining=["notas", "agenda"])

    def test_list_that_demotes_nobody_names_none(self):
        for line in "space member 7A bia caio", "channel clube member bia caio":
            self.check(line, named=[], remaining=["notas", "agenda"])

    def test_move_names_and_revokes(self):
        self.run_as("ana", "space remove 7A bia --keep-webhooks")
        self.check("space move-in 7A clube --dry-run", named=["agenda"], remaining=["notas", "agenda"])
        self.check("space move-in 7A clube --yes", named=["agenda"], remaining=["notas"])

    def test_move_with_the_option_keeps_them(self):
        self.run_as("ana", "space remove 7A bia --keep-webhooks")
        self.check("space move-in 7A clube --yes --keep-webhooks", named=[], remaining=["notas", "agenda"])

    def sync(self, options, row, **expected):
        self.board.configure(ADMINISTRATOR, True, "ana")
        self.set_stdin(f"space,user,role\n7A,ana,owner\n{row}\n")
        self.check(f"space sync {options} -", **expected)

    def test_sync_names_what_a_demotion_revokes(self):
        self.sync("--dry-run", "7A,bia,member", named=["notas"], remaining=["notas", "agenda"])
        self.sync("--yes", "7A,bia,member", named=["notas"], remaining=["agenda"])

    def test_sync_keeps_them_with_the_option_and_names_what_a_removal_revokes(self):
        self.sync("--yes --keep-webhooks", "7A,bia,member", named=[], remaining=["notas", "agenda"])
        self.sync("--yes --remove-missing", "", named=["notas"], remaining=["agenda"])
