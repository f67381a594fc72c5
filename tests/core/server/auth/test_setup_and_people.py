"""Tests for setup, invitation and reset links, the removal of users, and display names."""

from bulletin.core.board.access.links import find_link
from bulletin.core.board.commands import token_id
from bulletin.core.wire import publications
from tests.core.server.case import AWKWARD_USER, AccountsTestCase
from tests.core.server.set_up_case import OTHER_KEY, SETUP, SETUP_KEY, THIRD_KEY, SetUpBoardTestCase
from tests.support.board_size import on_three_servers

DAY = 86_400


class SetupTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.administer("create_link", kind="setup", key=SETUP_KEY)

    @on_three_servers
    def test_founder_administers_the_board_and_owns_a_channel_that_already_existed(self):
        self.assertEqual(self.done("about")["has_administrator"], False)
        self.assertEqual(self.done("check_link", key=SETUP_KEY)["kind"], "setup")
        self.done("publish", user="bia", channel="geral", message="an insult")
        ana = {"user": "ana", "token": self.done("setup", **SETUP | {"policy": "convite"})["token"]}
        about = self.done("about")
        self.assertEqual(
            (about["name"], about["policy"], about["administrado"]), ("Turma 5", "convite", True)
        )
        self.assertEqual(self.done("settings", **ana, channel="geral")["settings"]["papel"], {"ana": "dono"})
        self.done("delete", **ana, channel="geral", seq=1)
        for server in self.cluster.alive:
            self.assertNotIn(SETUP_KEY.encode(), server.disk.database.serialize("main"))

    def test_link_works_once_but_a_retry_of_that_request_succeeds(self):
        first = self.done("setup", **SETUP | {"user": "dora", "channel": "turma"}, id="a")
        again = self.done("setup", **SETUP | {"user": "dora", "channel": "turma"}, id="a")
        self.assertEqual(again["token"], first["token"])
        self.refused("senha_errada", "setup", **SETUP | {"user": "dora", "password": "guess"}, id="a")
        self.refused("link_invalido", "setup", **SETUP | {"user": "dora"}, id="b")
        self.refused("link_invalido", "setup", **SETUP, id="a")
        self.refused("link_invalido", "check_link", key=SETUP_KEY)

    def test_name_with_a_password_is_taken_only_with_that_password_and_refusals_keep_the_link(self):
        self.token("ana", "another")
        self.refused("senha_errada", "setup", **SETUP)
        self.refused("nome_em_uso", "setup", **SETUP | {"user": "dora", "channel": "bia"})
        self.refused("nome_em_uso", "setup", **SETUP | {"user": "dora", "channel": "dora"})
        self.assertNotIn("dora", self.done("users")["users"])
        self.done("setup", **SETUP | {"password": "another"})

    def test_link_is_void_after_a_day_a_newer_link_or_the_appointment_of_an_administrator(self):
        settings = self.cluster.leader.core.requests.board.settings
        expires = self.done("check_link", key=SETUP_KEY)["expires"]
        self.assertApproximates(expires - self.done("about")["timestamp"], DAY, 60)
        self.assertIsNone(find_link(settings, token_id(SETUP_KEY), expires))
        self.administer("create_link", kind="setup", key=OTHER_KEY)
        self.refused("link_invalido", "setup", **SETUP)
        self.token("bia")
        self.administer("set", setting="administrador", which="bia", value=True)
        self.refused("link_invalido", "setup", **SETUP | {"key": OTHER_KEY})


class LinkTests(SetUpBoardTestCase):
    def test_invitation_admits_several_people_until_it_is_revoked(self):
        self.change(self.ana, "politica", "convite")
        link = self.done("create_link", **self.ana, kind="invite", key=OTHER_KEY)["link"]
        self.done("create_link", **self.ana, kind="invite", key=THIRD_KEY, days=30)
        self.refused("senha_errada", "login", user="dora", password="x")
        self.token("dora", invite=OTHER_KEY)
        self.token("edu", invite=OTHER_KEY)
        self.assertEqual(self.done("links", **self.ana)["links"][0]["id"], link)
        self.done("revoke_link", **self.ana, link=link)
        self.refused("convite_errado", "login", user="fabi", password="x", invite=OTHER_KEY)
        self.token("fabi", invite=THIRD_KEY)

    def test_link_does_only_what_its_kind_says(self):
        self.change(self.ana, "politica", "convite")
        self.refused("sem_permissao", "create_link", **self.ana, kind="setup", key=OTHER_KEY)
        self.done("create_link", **self.ana, kind="invite", key=OTHER_KEY)
        self.done("create_link", **self.ana, kind="reset", key=THIRD_KEY, which="bia")
        self.refused("convite_errado", "login", user="dora", password="x", invite=THIRD_KEY)
        for key in (OTHER_KEY, THIRD_KEY):
            self.refused("link_invalido", "setup", **SETUP | {"user": "bia", "key": key})
            self.refused("link_invalido", "reset_password", user="ana", key=key, password="x")

    def test_reset_ends_all_logins_works_once_despite_a_lockout_and_is_audited(self):
        for guess in "abcde":
            self.refused("senha_errada", "login", user="bia", password=guess)
        self.done("create_link", **self.ana, kind="reset", key=OTHER_KEY, which="bia")
        self.assertEqual(self.done("check_link", key=OTHER_KEY)["which"], "bia")
        reset = {"user": "bia", "key": OTHER_KEY, "password": "nova"}
        token = self.done("reset_password", **reset, id="a")["token"]
        self.assertEqual(self.done("reset_password", **reset, id="a")["token"], token)
        self.refused("link_invalido", "reset_password", **reset)
        self.refused("nao_autorizado", "history", **self.bia)
        self.refused("senha_errada", "login", user="bia", password="segredo")
        self.done("history", user="bia", token=token)
        self.assertEqual(
            self.audited()[-2:], [("ana", "link", "bia", "reset"), ("ana", "redefinir", "bia", True)]
        )

    def test_reset_link_is_void_once_the_password_changes_or_its_issuer_is_demoted(self):
        self.change(self.ana, "administrador", True, which="bia")
        self.done("create_link", **self.bia, kind="reset", key=OTHER_KEY, which="ana")
        self.done("create_link", **self.ana, kind="reset", key=THIRD_KEY, which="bia")
        self.change(self.ana, "administrador", None, which="bia")
        self.token("bia", new_password="nova")
        self.change(self.ana, "administrador", True, which="bia")
        for key in (OTHER_KEY, THIRD_KEY):
            self.refused("link_invalido", "check_link", key=key)

    def test_expired_links_admit_nobody(self):
        self.change(self.ana, "politica", "convite")
        self.administer("create_link", kind="setup", key=SETUP_KEY + "2")
        self.done("create_link", **self.ana, kind="invite", key=OTHER_KEY)
        self.done("create_link", **self.ana, kind="reset", key=THIRD_KEY, which="bia")
        self.cluster.ahead += DAY + 60
        self.cluster.run(10)
        self.refused("link_invalido", "setup", **SETUP | {"key": SETUP_KEY + "2"})
        self.refused("link_invalido", "reset_password", user="bia", key=THIRD_KEY, password="x")
        self.token("dora", invite=OTHER_KEY)
        self.cluster.ahead += 6 * DAY
        self.cluster.run(10)
        self.refused("convite_errado", "login", user="edu", password="x", invite=OTHER_KEY)
        self.assertEqual(self.done("links", **self.ana)["links"], [])


class RemovalTests(SetUpBoardTestCase):
    def test_removal_ends_logins_and_roles_and_can_be_undone(self):
        self.private_channel("notas", "bia")
        self.change(self.ana, "banido", True, which="bia")
        self.refused("nao_autorizado", "history", **self.bia, channel="notas")
        self.refused("usuario_removido", "publish", **self.bia, channel="geral", message="oi")
        self.refused("usuario_removido", "login", user="bia", password="segredo")
        self.refused("usuario_removido", "message", **self.ana, to="bia", message="oi")
        self.refused("usuario_removido", "set", **self.ana, setting="administrador", which="bia", value=True)
        self.assertTrue(self.person("bia")["removed"])
        self.change(self.ana, "banido", None, which="bia")
        self.refused("sem_permissao", "history", user="bia", token=self.token("bia"), channel="notas")

    def test_nobody_inherits_the_private_messages_of_a_removed_name_without_a_password(self):
        self.done("message", **self.ana, to="caio", message="a grade")
        self.change(self.ana, "banido", True, which="caio")
        self.refused("nao_autorizado", "history", user="caio")
        self.refused("usuario_removido", "login", user="caio")
        self.refused("usuario_removido", "login", user="caio", password="mine now")
        self.refused("nao_autorizado", "history", user="caio", com="ana")
        self.change(self.ana, "banido", None, which="caio")
        self.assertEqual(self.texts(user="caio"), ["a grade"])

    def test_last_administrator_stays_unless_a_servers_operator_insists(self):
        for setting, value in (("administrador", None), ("banido", True), ("senha", None)):
            self.refused("ultimo_administrador", "set", **self.ana, setting=setting, which="ana", value=value)
        self.change(self.ana, "administrador", True, which="bia")
        self.change(self.ana, "administrador", None, which="ana")
        self.assertEqual(self.administer("set", setting="administrador", which="bia")["status"], "sucesso")

    def test_mute_on_the_whole_board_covers_private_messages_and_the_display_name(self):
        self.change(self.ana, "silenciado", 60, which="bia")
        self.refused("silenciado", "message", **self.bia, to="caio", message="oi")
        self.refused("silenciado", "set", **self.bia, setting="apelido", value="an insult")
        self.assertGreater(self.person("bia")["muted_until"], 0)


class NameTests(SetUpBoardTestCase):
    def test_display_name_can_neither_imitate_nor_be_imitated(self):
        self.change(self.ana, "apelido", " Profa.  Ana ")
        self.done("create_webhook", **self.ana, channel="geral", name="CI", key="bib_" + "k" * 32)
        for name in ("profa ana", "Pr\u043efa. Ana", "CAIO", "Ána", "ci"):
            self.refused("nome_em_uso", "set", **self.bia, setting="apelido", value=name)
        self.refused("nome_em_uso", "login", user="Profa Ana")
        self.refused("nome_em_uso", "publish", user="profa.ana", channel="geral", message="no class today")
        self.refused(
            "nome_em_uso",
            "create_webhook",
            **self.ana,
            channel="geral",
            name="Profa Ana",
            key="bib_" + "j" * 32,
        )
        post = {"channel": "geral", "seq": self.say(self.bia, "no exam"), "emoji": "👍"}
        self.refused("nome_em_uso", "react", user="Profa. Ana", **post)
        self.change(self.bia, "apelido", "Bia")
        self.assertEqual(self.person("ana")["display_name"], "Profa. Ana")
        self.change(self.ana, "apelido", None)
        self.done("login", user="Profa Ana")

    def test_only_an_administrator_changes_another_users_display_name_and_that_is_audited(self):
        self.change(self.caio, "apelido", "an insult")
        self.refused("sem_permissao", "set", **self.bia, setting="apelido", which="caio")
        self.change(self.ana, "apelido", None, which="caio")
        self.assertEqual(
            self.audited()[1:], [("ana", "configurar", "ana", "aberto"), ("ana", "apelido", "caio", None)]
        )

    def test_retry_gets_its_original_answer_after_somebody_else_took_the_display_name(self):
        self.change(self.bia, "apelido", "Monitora", id="a")
        self.change(self.bia, "apelido", None)
        self.change(self.caio, "apelido", "Monitora!")
        self.change(self.bia, "apelido", "Monitora", id="a")
        self.assertEqual(self.person("bia")["display_name"], "")

    def test_careful_login_asks_about_a_name_that_differs_in_accents(self):
        self.done("login", user="João Pedro")
        answer = self.ask("login", user="Joao Pedro", conferir=True)
        self.assertEqual((answer["erro"], answer["parecido"]), ("nome_parecido", "João Pedro"))
        self.done("login", user="Joao Pedro")

    def test_people_show_who_has_a_password_and_leave_out_webhooks(self):
        self.done("login", user="ci")
        self.done("create_webhook", **self.ana, channel="geral", name="ci", key="bib_" + "k" * 32)
        self.done("hook", user="ci", channel="geral", message="built", token="bib_" + "k" * 32)
        people = [
            (each["name"], each["has_password"], each["administrator"])
            for each in self.done("people")["people"]
        ]
        self.assertEqual(
            people,
            [("ana", True, True), ("bia", True, False), ("caio", False, False), (AWKWARD_USER, False, False)],
        )
        self.assertIs(self.page()[0]["bot"], True)


class ChangeNoticeTests(SetUpBoardTestCase):
    def notices(self, service, **fields):
        """Send a request, and return the channels, the people and the board flag of its change notices."""
        published = self.cluster.leader.published
        published.clear()
        self.done(service, **fields)
        notices = [
            publications.read(*frames) for frames in published if frames[0] == publications.CHANGES_TOPIC
        ]
        return [(notice.settings, notice.people, notice.board) for notice in notices if not notice.heads]

    def test_subscribers_learn_of_changed_people_pins_and_the_boards_name(self):
        post = {"channel": "geral", "seq": self.say(self.ana, "exam"), **self.ana}
        self.private_channel("notas", "bia")  # her removal must not reveal this
        for service, fields, expected in (
            ("login", {"user": "dora"}, ((), ("dora",), False)),
            ("login", {"user": "dora", "password": "x"}, ((), ("dora",), False)),
            ("set", {"setting": "apelido", "value": "Bia L.", **self.bia}, ((), ("bia",), False)),
            ("set", {"setting": "banido", "which": "bia", "value": True, **self.ana}, ((), ("bia",), False)),
            ("set", {"setting": "nome", "value": "Turma 6", **self.ana}, ((), (), True)),
            ("pin", post, (("geral",), (), False)),
            ("delete", post, (("geral",), (), False)),
        ):
            self.assertEqual(self.notices(service, **fields), [expected], fields)
        self.assertEqual(self.notices("set", setting="lido", which="geral", value=1, **self.ana), [])
