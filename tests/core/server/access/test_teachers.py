"""The teacher's role, its invitation and its badge, and the link to a privacy notice."""

from bulletin.core.board.commands import token_id
from bulletin.core.server.reading import teacher_queries
from tests.core.server.case import AccountsTestCase

KEY, JOIN_KEY, BOT_KEY = "t" * 22, "j" * 22, "bib_" + "k" * 32


class TeacherTests(AccountsTestCase):
    def setUp(self):
        super().setUp()
        self.root, self.ana, self.bia = map(self.log_in, ("root", "ana", "bia"))
        self.set("administrador", True, which="root")

    def log_in(self, user, **fields):
        return {"user": user, "token": self.token(user, **fields)}

    def set(self, setting, value, **fields):
        self.assertEqual(self.administer("set", setting=setting, value=value, **fields)["status"], "sucesso")

    def invite(self, teacher=True):
        self.done("create_link", kind="invite", key=KEY, teacher=teacher, **self.root)

    def test_invitation_makes_one_teacher_who_admits_pupils_but_resets_no_password(self):
        self.set("politica", "convite")
        self.invite()
        self.assertTrue(self.done("check_link", key=KEY)["teacher"])
        marta = self.log_in("marta", invite=KEY)
        for _attempt in range(2):
            self.done("accept_invitation", key=KEY, id="once", **marta)
        entry = self.done("settings", log=True, **self.root)["settings"]["registro"][-1]
        self.assertEqual((entry["user"], entry["qual"]), ("root", "marta"))
        self.refused("link_invalido", "accept_invitation", key=KEY, **self.ana)
        self.refused("convite_errado", "login", user="davi", password="segredo", invite=KEY)

        self.done("create_space", space="7B", channels=[{"title": "a"}], **marta)
        self.done("create_link", kind="join", space="7B", key=JOIN_KEY, **marta)
        self.log_in("davi", invite=JOIN_KEY)
        for fields in ({"kind": "reset", "which": "davi"}, {"kind": "invite", "teacher": True}):
            self.refused("sem_permissao", "create_link", key="x" * 22, **fields, **marta)
        self.refused("sem_permissao", "set", setting="convida", which="davi", value=True, **marta)

    def test_bots_and_names_without_a_login_cannot_use_up_an_invitation(self):
        self.invite()
        self.done("add_bot", name="robo", key=BOT_KEY, **self.ana)
        self.refused("sem_permissao", "accept_invitation", key=KEY, token=BOT_KEY)
        self.refused("nao_autorizado", "accept_invitation", key=KEY, user="caio")
        self.done("accept_invitation", key=KEY, **self.ana)

    def test_ordinary_invitation_with_the_key_of_an_ended_one_grants_nothing(self):
        def revoke():
            self.done("revoke_link", link=token_id(KEY), **self.root)

        def dismiss_issuer():
            for value in (None, True):
                self.set("administrador", value, which="root")

        for end in (revoke, dismiss_issuer):
            self.invite()
            end()
            self.invite(teacher=False)
            self.refused("link_invalido", "accept_invitation", key=KEY, **self.ana)
            revoke()

    def test_badge_needs_the_role_a_login_and_an_institution(self):
        self.done("publish", channel="geral", message="before the password", user="caio")
        self.log_in("caio")
        self.done("add_bot", name="robo", key=BOT_KEY, **self.ana)
        for user in ("ana", "caio", "root", "robo"):
            self.set("convida", True, which=user)
        for author in (self.ana, self.bia, self.root, {"user": "robo", "token": BOT_KEY}):
            self.done("publish", channel="geral", message="oi", **author)

        def badged():
            posts = self.done("history", channel="geral")["messages"]
            return [post["user"] for post in posts if post.get("professor")]

        for purpose, expected in {None: [], "equipe": [], "escola": ["ana"], "universidade": ["ana"]}.items():
            self.set("finalidade", purpose)
            self.assertEqual(badged(), expected, purpose)
        self.set("convida", None, which="ana")
        self.assertEqual(badged(), [])

    def test_new_names_cannot_have_the_badge_where_teachers_have_it(self):
        self.done("set", setting="apelido", value="Beatriz 🎓", **self.bia)
        self.set("finalidade", "escola")
        for name in "Marta 🎓 Teacher", "[teacher] Marta", "Marta (DOCENTE)", "Marta\u200d🎓":
            self.refused("nome_reservado", "set", setting="apelido", value=name, **self.ana)
            self.refused("nome_reservado", "login", user=name, password="segredo")
            self.refused("nome_reservado", "add_bot", name=name, key=BOT_KEY, **self.ana)
        for name in "Ana 👩🏽\u200d🎓", "Teacher Ana":
            self.done("set", setting="apelido", value=name, **self.ana)

    def test_list_pages_through_teachers_and_owners_of_spaces(self):
        self.patch(teacher_queries, "TEACHERS_PER_PAGE", 1)
        self.set("convida", True, which="ana")
        self.done("create_space", space="7B", channels=[{"title": "a"}], **self.bia)
        self.done("channel", channel="lone", **self.log_in("caio"))
        pages = [self.done("teachers", **fields, **self.root) for fields in ({}, {"since": "ana"})]
        listed = [
            (it["name"], it["teacher"], it["spaces"], page["more"]) for page in pages for it in page["people"]
        ]
        self.assertEqual(listed, [("ana", True, [], True), ("bia", False, ["7B"], False)])

    def test_strangers_get_the_privacy_notice_which_must_be_a_web_page(self):
        self.set("politica", "convite")
        for url in ("https://escola.test", "HTTP://escola.test:8080/proteção?a=b@c#d"):
            self.set("privacidade", url)
            self.assertEqual(self.done("about")["privacy_url"], url)
        for url in ("javascript:alert(1)", "//a.test", "a.test", "https://", "https://a@b", "https://a b", 7):
            answer = self.ask("set", setting="privacidade", value=url, **self.root)
            self.assertEqual(answer.get("motivo"), "nao_e_url", url)
