"""A newcomer who has the name of somebody who has left."""

from tests.core.server.auth.sso_case import SsoTestCase
from tests.core.server.set_up_case import OTHER_KEY, SetUpBoardTestCase

GRADUATE = "Maria Silva"


class NamesakeTests(SetUpBoardTestCase):
    def test_she_is_told_to_choose_another_name_and_is_never_offered_the_account(self):
        self.change({"token": self.token(GRADUATE)}, "apelido", "Mari")
        self.change(self.ana, "politica", "convite")
        self.done("create_space", **self.ana, space="7A")
        self.done("create_link", **self.ana, kind="join", space="7A", key=OTHER_KEY)
        self.change(self.ana, "banido", True, which=GRADUATE)
        self.assert_taken(GRADUATE, "maria silva", "Mari")
        self.administer("erase_user", which=GRADUATE)
        self.assertTrue(self.cluster.leader.replica.board.settings.users.is_erased(GRADUATE))
        self.assert_taken(GRADUATE, "maria silva")
        self.assertFalse(self.join("Maria C. Silva")["existente"])

    def join(self, name):
        return self.ask("login", user=name, password="her own", invite=OTHER_KEY, conferir=True)

    def assert_taken(self, *names):
        for reply in map(self.join, names):
            self.assertEqual((reply.get("motivo"), reply.get("parecido")), ("nome_de_removido", None), reply)


class SsoNamesakeTests(SsoTestCase):
    def remove(self, user):
        self.operate("set", setting="banido", which=user, value=True)

    def test_she_is_offered_a_free_name(self):
        self.join("graduate", GRADUATE)
        self.remove(GRADUATE)
        self.assertEqual(self.sso("newcomer", {"name": GRADUATE})["user"], f"{GRADUATE} 2")
        self.assertEqual(self.sso("newcomer", user=GRADUATE, create=True)["erro"], "nome_em_uso")

    def test_a_name_claim_that_the_school_reuses_gets_a_new_account(self):
        self.configure(name_claim="uid")
        for uid in "removed", "erased":
            claims = {"uid": uid}
            self.join(f"old {uid}", uid, claims)
            self.remove(uid)
            while uid == "erased" and self.operate("erase_user", which=uid).get("more"):
                pass
            self.assertFalse(self.sso(f"new {uid}", claims).get("obstacle"))
            self.assertEqual(self.holder(self.join(f"new {uid}", uid, claims)), f"{uid}-2")
            [entry] = self.done("read_class_list", token=self.root, text=uid)["entries"]
            self.assertEqual(entry["users"], [f"{uid}-2"])
            self.assertEqual(self.sso(f"old {uid}", claims, create=True)["erro"], "usuario_removido")

    def test_a_removed_user_who_never_linked_cannot_pass_for_a_namesake(self):
        self.configure(name_claim="uid")
        self.remove("ana")
        self.assertEqual(self.sso("1", {"uid": "ana"}, create=True)["erro"], "nome_em_uso")

    def test_a_removed_user_cannot_pass_for_a_namesake_at_a_new_provider(self):
        self.configure(name_claim="uid")
        self.join("old subject", "bia", {"uid": "bia"})
        self.remove("bia")
        self.configure(name_claim="uid", namespace="second")
        reply = self.sso("new subject", {"uid": "bia"}, create=True)
        self.assertEqual(reply.get("erro"), "nome_em_uso", reply.get("user"))
