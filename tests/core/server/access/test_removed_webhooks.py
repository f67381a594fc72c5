"""What a removal does to the webhooks of the removed user, and what its preview lists."""

from bulletin.core.board.commands import token_id
from bulletin.core.board.settings import AUDIT_LOG
from tests.core.server.case import AWKWARD_CHANNEL
from tests.core.server.set_up_case import SetUpBoardTestCase

BOT_TOKEN = "bib_" + "b" * 32


class RemovalCase(SetUpBoardTestCase):
    """``bia`` and ``dora`` own the space 7a. Each has a webhook there, and ``bia`` another in her own channel."""

    def setUp(self):
        super().setUp()
        self.dora = {"user": "dora", "token": self.token("dora")}
        self.channels = self.done("create_space", **self.dora, space="7a", owners=["bia"])["channels"]
        self.done("channel", **self.bia, channel="clube")
        self.hooks = {}
        self.add_webhook(self.bia, self.channels[0], "avisos")
        self.add_webhook(self.bia, self.channels[1], "notas")
        self.add_webhook(self.bia, "clube", "agenda")
        self.add_webhook(self.dora, self.channels[0], "provas")

    def add_webhook(self, who, channel, name):
        key = "bib_" + name.ljust(32, "x")
        self.done("create_webhook", **who, channel=channel, name=name, key=key)
        self.hooks[name] = {"user": name, "token": key, "channel": channel}

    def revoked(self):
        return {name for name, hook in self.hooks.items() if "erro" in self.ask("hook", **hook, message="oi")}

    def previewed(self, who, *members, **fields):
        reply = self.done("preview_removal", **who, members=members, **fields)
        return {webhook["name"] for webhook in reply["webhooks"]}


class WebhookTests(RemovalCase):
    def test_removal_revokes_hers_in_the_whole_space(self):
        self.assertEqual(self.previewed(self.dora, "bia", "dora", channel="7a"), {"avisos", "notas"})
        self.change(self.dora, "papel", None, channel="7a", which="bia")
        self.assertEqual(self.revoked(), {"avisos", "notas"})

    def test_a_batch_revokes_those_of_her_bots_too(self):
        self.done("add_bot", **self.bia, name="robo", key=BOT_TOKEN)
        self.done("set_roles", **self.bia, space="7a", owners=["robo"])
        self.add_webhook({"token": BOT_TOKEN}, "7a", "avisador")
        self.assertIn("avisador", self.previewed(self.dora, "bia", channel="7a"))
        self.done("set_roles", **self.dora, space="7a", remove=["bia"])
        self.assertEqual(self.revoked(), {"avisos", "notas", "avisador"})

    def test_removal_from_a_public_channel_revokes_too(self):
        self.change(self.ana, "papel", None, channel="clube", which="bia")
        self.assertEqual(self.revoked(), {"agenda"})

    def test_leaving_keeps_them_but_evades_no_removal(self):
        self.done("set_roles", **self.bia, space="7a", remove=["bia"])
        self.change(self.bia, "papel", None, channel="clube", which="bia")
        self.assertEqual(self.revoked(), set())
        self.done("set_roles", **self.dora, space="7a", remove=["bia"])
        self.assertEqual(self.revoked(), {"avisos", "notas"})

    def test_they_stay_on_request(self):
        self.done("set_roles", **self.dora, space="7a", remove=["bia"], keep_webhooks=True)
        self.change(self.ana, "papel", None, channel="clube", which="bia", keep_webhooks=True)
        self.assertEqual(self.revoked(), set())

    def test_only_those_who_may_remove_somebody_get_the_preview(self):
        self.done("set_roles", **self.bia, space="7a", members=["bia"])
        self.refused("sem_permissao", "preview_removal", **self.bia, channel="7a", members=["dora"])
        self.done("set_roles", **self.dora, space="7a", moderators=["bia"])
        self.refused("sem_permissao", "preview_removal", **self.bia, channel="7a", members=["dora"])
        self.refused("sem_permissao", "preview_removal", **self.dora, channel="clube", members=["bia"])

    def test_a_moderator_revokes_none_of_an_outsider_or_an_administrator(self):
        self.add_webhook(self.ana, "7a", "direcao")
        self.done(
            "set_roles", **self.dora, space="7a", moderators=["bia"], remove=["dora"], keep_webhooks=True
        )
        for _ in "outsider", "member":
            self.assertEqual(self.previewed(self.bia, "ana", "dora", channel="7a"), set())
            self.done("set_roles", **self.bia, space="7a", remove=["ana", "dora"])
            self.change(self.bia, "papel", None, channel="7a", which="dora")
            self.assertEqual(self.revoked(), set())
            self.done("set_roles", **self.ana, space="7a", members=["ana"])

    def test_each_revocation_is_audited(self):
        self.change(self.dora, "papel", None, channel="7a", which="bia")
        entries = self.cluster.leader.replica.board.settings.get_all(AUDIT_LOG).values()
        removals = {(each.action, each.whom) for each in entries if (each.by, each.value) == ("dora", None)}
        self.assertEqual(removals, {("papel", "bia"), ("gancho", "avisos"), ("gancho", "notas")})

    def test_a_demotion_revokes_them(self):
        self.assertEqual(self.previewed(self.dora, "bia", channel="7a", role="dono"), set())
        self.assertEqual(
            self.previewed(self.dora, "bia", channel="7a", role="moderador"), {"avisos", "notas"}
        )
        self.done("set_roles", **self.dora, space="7a", moderators=["bia"])
        self.assertEqual(self.revoked(), {"avisos", "notas"})
        self.change(self.ana, "papel", "membro", channel="clube", which="bia")
        self.assertEqual(self.revoked(), {"avisos", "notas", "agenda"})

    def test_stepping_down_keeps_them_even_if_a_sync_repeats_the_role(self):
        self.change(self.bia, "papel", "membro", channel="7a", which="bia")
        self.done("set_roles", **self.dora, space="7a", members=["bia"])
        self.assertEqual(self.revoked(), set())

    def test_a_dismissal_revokes_those_that_she_can_no_longer_manage(self):
        self.change(self.ana, "administrador", True, which="dora")
        self.add_webhook(self.dora, "clube", "direcao")
        self.add_webhook(self.dora, AWKWARD_CHANNEL, "comum")  # It has no owner.
        self.assertEqual(self.previewed(self.dora, "dora", role="membro"), set())
        self.assertEqual(self.previewed(self.ana, "dora", role="membro"), {"direcao"})
        for who, fields, revoked in (
            (self.dora, {}, set()),
            (self.ana, {"keep_webhooks": True}, set()),
            (self.ana, {}, {"direcao"}),
        ):
            self.change(self.ana, "administrador", True, which="dora")
            self.change(who, "administrador", None, which="dora", **fields)
            self.assertEqual(self.revoked(), revoked)

    def test_a_move_revokes_only_those_of_the_moved_channel(self):
        self.done("create_space", **self.dora, space="7b", members=["bia"])
        self.change(self.dora, "titulo", "Notas", channel=self.channels[1])
        preview = self.done("check_move", **self.dora, channel=self.channels[1], space="7b")
        self.assertEqual([webhook["name"] for webhook in preview["webhooks"]], ["notas"])
        self.change(self.dora, "espaco", "7b", channel=self.channels[1])
        self.assertEqual(self.revoked(), {"notas"})

    def test_a_move_keeps_those_of_the_spaces_owners(self):
        self.change(self.bia, "privado", True, channel="clube")
        self.change(self.ana, "espaco", "7a", channel="clube")
        self.change(self.ana, "espaco", None, channel="clube")
        self.assertEqual(self.revoked(), set())

    def test_a_demotion_and_a_move_keep_them_on_request(self):
        self.change(self.dora, "papel", "membro", channel="7a", which="bia", keep_webhooks=True)
        self.change(self.bia, "privado", True, channel="clube")
        self.change(self.ana, "espaco", "7a", channel="clube", keep_webhooks=True)
        self.assertEqual(self.revoked(), set())


class InvitationTests(RemovalCase):
    def link(self, who, letter, **fields):
        self.done("create_link", **who, key=letter * 22, **fields)
        return token_id(letter * 22)

    def test_preview_lists_the_invitations_that_she_could_use(self):
        for space in "former", "other":
            self.done("create_space", **self.ana, space=space)
        self.done("set_roles", **self.ana, space="former", remove=["bia"])
        board = self.link(self.ana, "a", kind="invite")
        own_class = self.link(self.ana, "b", kind="join", space="7a")
        former_class = self.link(self.ana, "c", kind="join", space="former")
        for_accounts = self.link(self.dora, "d", kind="join", space="7a")
        self.link(self.ana, "e", kind="join", space="other")
        self.link(self.ana, "f", kind="invite", teacher=True)
        self.link(self.bia, "g", kind="join", space="7a")
        self.change(self.ana, "convite", "turma")
        for policy, expected in (
            ("contas", ({own_class, former_class, for_accounts}, False)),
            ("convite", ({board, own_class, former_class}, True)),
        ):
            self.change(self.ana, "politica", policy)
            reply = self.done("preview_removal", **self.ana, members=["bia"])
            listed = {each["id"] for each in reply["invitations"]}
            self.assertEqual((listed, reply.get("has_code", False)), expected)
        self.assertEqual(self.previewed(self.ana, "bia"), {"avisos", "notas", "agenda"})

    def test_preview_names_the_spaces_and_private_channels_that_lose_their_last_owner(self):
        self.done("channel", **self.bia, channel="diario", private=True)
        self.done("channel", **self.bia, channel="velho", private=True)
        self.done("trash", **self.bia, channel="velho")
        self.done("group", **self.bia, members=["ana", "dora"])
        for members, spaces in (["bia"], None), (["bia", "dora"], ["7a"]):
            reply = self.done("preview_removal", **self.ana, members=members)
            self.assertEqual(
                (reply["ownerless_channels"], reply.get("ownerless_spaces")), (["diario"], spaces)
            )

    def test_an_administrators_replacement_is_no_stronger_than_the_teachers_link(self):
        self.change(self.ana, "convida", True, which="dora")
        self.change(self.ana, "politica", "convite")
        old = self.link(self.dora, "a", kind="join", space="7a")
        replacement = {"kind": "join", "space": "7a", "replace": True, "like": old}
        self.refused("sem_permissao", "create_link", **self.bia, key="b" * 22, **replacement)
        self.link(self.ana, "b", **replacement)
        self.refused("link_invalido", "create_link", **self.ana, key="c" * 22, **replacement)
        self.refused("nome_em_uso", "login", user="caio", password="uma senha", invite="b" * 22)
        self.done("login", user="eva", password="uma senha", invite="b" * 22)
