"""Tests of administrators' badges, the channel policy, and what a member can't pass off as somebody else's."""

import json

from attrs import evolve
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.operations.basics import CreateChannel, Login, Publish, React
from bulletin.core.operations.table import check_new_names
from bulletin.core.server.push.payload import BADGE, post_payload
from tests.core.board.command_builders import Driver, create, login, publish
from tests.core.server.case import AccountsTestCase
from tests.core.server.set_up_case import SETUP, SETUP_KEY, SetUpBoardTestCase
from tests.support.board_size import on_three_servers

KEY = "bib_" + "k" * 32


class BadgeTests(SetUpBoardTestCase):
    def badges(self, **where):
        return [post.get("administrator", False) for post in self.done("history", **where)["messages"]]

    @on_three_servers
    def test_badge_shows_the_role_at_the_time_of_posting(self):
        for user in (self.ana, self.bia, self.caio):
            self.say(user, "before")
        self.change(self.ana, "administrador", True, which="bia")
        self.change(self.bia, "administrador", None, which="ana")
        for user in (self.ana, self.bia):
            self.say(user, "after")
            self.done("message", **user, to="caio", message="a grade")
        for server in self.cluster.alive:
            server.kill()
        self.cluster.form()
        self.assertEqual(self.badges(channel="geral"), [True, False, False, False, True])
        self.assertEqual(self.badges(user="caio"), [False, True])

    def test_webhooks_the_control_socket_and_a_requests_own_claim_give_no_badge(self):
        self.done("create_webhook", **self.ana, channel="geral", name="ci", key=KEY)
        self.done("hook", user="ci", channel="geral", message="built", token=KEY)
        self.done(
            "hook", user="ana", channel="geral", message="legacy", token=self.token("ana", device="webhook")
        )
        self.done("hook", **self.ana, channel="geral", message="a login in a URL")
        self.administer("publish", user="ana", channel="geral", message="by the operator")
        self.done(
            "publish", **self.bia, channel="geral", message="claimed", administrator=True, administrador=True
        )
        self.assertEqual(self.badges(channel="geral"), [False] * 5)

    def test_only_an_administrator_puts_new_text_under_a_badge(self):
        post = {"channel": "geral", "seq": self.say(self.ana, "exam on Monday")}
        self.done("edit", **self.ana, **post, message="exam on Tuesday")
        self.assertEqual(self.badges(channel="geral"), [True])
        self.assertEqual(
            self.administer("edit", user="ana", **post, message="no exam")["erro"], "sem_permissao"
        )
        self.administer("set", setting="senha", which="ana")
        heir = {"user": "ana", "token": self.token("ana", "mine now")}
        self.refused("sem_permissao", "edit", **heir, **post, message="no exam")
        self.done("delete", **heir, **post)


class ChannelPolicyTests(SetUpBoardTestCase):
    KINDS = ({}, {"announcements": True}, {"private": True}, {"private": True, "announcements": True})

    def test_policy_limits_the_public_channels_of_members_only(self):
        for policy, allowed in (
            (None, [True] * 4),
            ("todos", [True] * 4),
            ("sem_anuncios", [True, False, True, True]),
            ("nenhum", [False, False, True, True]),
        ):
            self.change(self.ana, "criar_canais", policy)
            for number, kind in enumerate(self.KINDS):
                answer = self.ask("channel", **self.bia, channel=f"{policy} {number}", **kind)
                self.assertEqual(
                    answer.get("erro"), None if allowed[number] else "sem_permissao", (policy, kind)
                )
                self.done("channel", **self.ana, channel=f"own {policy} {number}", **kind)
                shown = self.done("settings", **self.ana, channel=f"own {policy} {number}")["settings"]
                self.assertEqual(
                    (shown["privado"], shown["anuncios"]), ("private" in kind, "announcements" in kind)
                )

    def test_change_of_kind_needs_the_permission_to_create_that_kind(self):
        self.change(self.ana, "criar_canais", "sem_anuncios")
        here = {**self.bia, "channel": "avisos oficiais"}
        self.done("channel", **here, private=True, announcements=True)
        self.assertEqual(
            self.ask("set", **here, setting="privado", value=False)["motivo"], "canais_de_anuncios"
        )
        self.done("set", **here, setting="anuncios", value=False)
        self.done("set", **here, setting="privado", value=False)
        self.refused("sem_permissao", "set", **here, setting="anuncios", value=True)
        self.change(self.ana, "criar_canais", "nenhum")
        self.done("set", **here, setting="privado", value=False)  # no change
        self.done("set", **here, setting="privado", value=True)
        self.assertEqual(self.ask("set", **here, setting="privado", value=False)["motivo"], "canais_publicos")
        self.change(self.ana, "privado", False, channel="avisos oficiais")

    def test_existing_channel_can_be_asked_for_and_keeps_its_kind_but_a_deleted_one_is_new(self):
        self.change(self.ana, "criar_canais", "nenhum")
        self.assertTrue(self.done("channel", channel="geral")["existente"])
        self.assertTrue(self.done("channel", **self.bia, channel="geral", private=True)["existente"])
        self.assertFalse(self.done("settings", channel="geral")["settings"]["privado"])
        self.change(self.ana, "removido", True, channel="geral")
        self.refused("sem_permissao", "channel", channel="geral")
        self.refused("nao_autorizado", "channel", **self.caio, channel="geral", private=True)

    def test_administrator_finds_an_ownerless_private_channel_and_renames_its_removed_owner(self):
        self.done("channel", **self.bia, channel="grupo", private=True)
        caio = {"user": "caio", "token": self.token("caio")}
        self.change(self.bia, "papel", "membro", channel="grupo", which="caio")
        self.change(self.bia, "apelido", "an insult")
        self.assertEqual(self.done("settings", **self.ana)["settings"]["sem_dono"], [])
        self.change(self.ana, "banido", True, which="bia")
        self.change(self.ana, "apelido", "Bia S.", which="bia")
        self.assertEqual(self.person("bia")["display_name"], "Bia S.")
        self.assertEqual(self.done("settings", **self.ana)["settings"]["sem_dono"], ["grupo"])
        self.assertNotIn("sem_dono", self.done("settings", **caio)["settings"])
        self.change(self.ana, "papel", "dono", channel="grupo", which="caio")
        self.assertEqual(self.done("settings", **self.ana)["settings"]["sem_dono"], [])


class SetupTests(AccountsTestCase):
    def test_setup_sets_the_channel_policy_only_if_it_names_one(self):
        self.administer("create_link", kind="setup", key=SETUP_KEY)
        self.refused("campo_invalido", "setup", **SETUP, channel_policy="some")
        self.done("setup", **SETUP, channel_policy="sem_anuncios")
        self.administer("create_link", kind="setup", key=SETUP_KEY + "2")
        self.done("setup", **SETUP | {"key": SETUP_KEY + "2"})
        self.assertEqual(self.done("settings")["settings"]["criar_canais"], "sem_anuncios")


class ChosenTextTests(SetUpBoardTestCase):
    def test_every_way_to_show_a_new_name_refuses_imitations(self):
        post = {"channel": "geral", "seq": self.say(self.ana, "exam")}
        for name in (
            "\u202eaib",
            "ana\u200b",
            "\u0430n\u0430",
            "eva [Admin]",
            "🛡️ eva",
            "The Operator",
            "#geral",
            "e\u2067va",
            "e" + "\u0301\u0302" * 3,
        ):
            for operation, fields in (
                ("login", {"user": name}),
                ("login", {"user": name, "password": "segredo"}),
                ("present", {"user": name}),
                ("publish", {"user": name, "channel": "geral", "message": "no exam"}),
                ("message", {"user": name, "to": "caio", "message": "no exam"}),
                ("react", {"user": name, "emoji": "👍", **post}),
                ("create_webhook", {**self.ana, "channel": "geral", "name": name, "key": KEY}),
                ("set", {**self.caio, "setting": "apelido", "value": name}),
            ):
                code = self.ask(operation, **fields).get("erro")
                self.assertIn(
                    code,
                    ("campo_invalido", "nome_parecido", "nome_em_uso", "nome_reservado"),
                    (operation, name),
                )

    def test_similar_common_names_are_accepted_as_names_and_display_names(self):
        for user, shown in (("lara", "Lara"), ("iara", "Iara"), ("thuy", "Thúy"), ("thuy.b", "Thủy")):
            self.done("login", user=user, conferir=True)
            self.change({"user": user}, "apelido", shown)
        for user in ("रानी", "रीना", "Hà", "Hạ"):
            self.done("login", user=user, conferir=True)

    def test_only_an_administrator_chooses_a_display_name_that_speaks_for_the_board(self):
        for name in ("Administrador", "ADMIN", "turma 5"):
            self.refused("nome_reservado", "set", **self.bia, setting="apelido", value=name)
            self.change(self.ana, "apelido", name)

    def test_channels_and_titles_cannot_imitate_each_other(self):
        self.change(self.ana, "titulo", "Avisos", channel="geral")
        self.done("channel", **self.bia, channel="c")
        for title in ("Avisos\u200b", "avisos", "\u0410visos", "Geral", "geral\u200b"):
            self.refused("nome_em_uso", "set", **self.bia, channel="c", setting="titulo", value=title)
        for title in ("\u202esosivA", "\u200b"):
            self.refused("campo_invalido", "set", **self.bia, channel="c", setting="titulo", value=title)
        self.refused("nome_em_uso", "channel", channel="Avisos\u200b")
        self.refused("nome_parecido", "channel", channel="geraI")
        self.refused("campo_invalido", "channel", channel="\u202elareg")
        self.change(self.bia, "titulo", "C", channel="c")
        self.done("channel", channel="C++")
        self.change(self.ana, "titulo", "AVISOS", channel="geral")
        self.change(self.ana, "removido", True, channel="geral")
        self.change(self.bia, "titulo", "Avisos", channel="c")
        self.done("channel", channel="geraI")

    def test_reactions_topics_and_devices_carry_no_hidden_text(self):
        post = {"channel": "geral", "seq": self.say(self.ana, "exam")}
        for emoji in ("no_exam✔", "👍\u202e"):
            self.assertEqual(self.ask("react", **self.bia, **post, emoji=emoji)["motivo"], "emoji")
            self.done("react", **self.bia, **post, emoji=emoji, remove=True)
        backwards = "foto\u202egpj.exe"
        self.refused("campo_invalido", "set", **self.ana, channel="geral", setting="topico", value=backwards)
        self.refused("campo_invalido", "login", user="bia", password="segredo", device=backwards)


class StoredNameTests(SynchronousTestCase):
    def setUp(self):
        self.board = StateMachine.empty(9, 9)
        self.driver = Driver(self.board)

    def test_names_from_earlier_versions_keep_working(self):
        user, channel = "\u202eana", "geraI"
        self.driver.apply_entry(
            login("1", "ana"), login("2", user), create("3", "geral"), create("4", channel)
        )
        for request in (
            Login(user, True),
            CreateChannel(user, channel),
            Publish(user, channel, "oi", True),
            React(user, False, channel, 1, "👍"),
        ):
            self.assertIsNone(check_new_names(self.board, request))

    def test_no_name_gives_a_push_the_title_of_an_administrators_post(self):
        def title(post):
            text = json.loads(post_payload(self.board.settings, post, "bia", "https://example.org"))
            return text["notification"]["title"].replace("\u2068", "").replace("\u2069", "")

        self.driver.apply(create("c", "geral"))
        post = self.driver.apply(publish("p", "ana", "geral", "no exam")).post
        for each in (post, evolve(post, kind=StreamKind.INBOX)):
            self.assertTrue(title(evolve(each, by_administrator=True)).startswith(f"{BADGE} · ana"))
            self.assertTrue(title(each).startswith("ana"))
            for name in (f"{BADGE} · ana", "🔰 \u0410dmin ana", "ana · #avisos"):
                self.assertRegex(title(evolve(each, user=name)), '^"[^🛡]*$')


class EveryoneWordTests(SetUpBoardTestCase):
    def test_no_new_name_can_capture_the_beginning_of_a_mention_of_everyone(self):
        self.refused("nome_reservado", "login", user="todos a")
        self.refused("nome_reservado", "set", **self.bia, setting="apelido", value="Todos, a prova")
        self.change(self.bia, "apelido", "Allan Kardec")
