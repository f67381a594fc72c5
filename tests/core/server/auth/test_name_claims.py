"""Who may give a password to a name that has private messages."""

from tests.core.server.set_up_case import OTHER_KEY, SETUP, THIRD_KEY, SetUpBoardTestCase


class NameClaimTests(SetUpBoardTestCase):
    """While the board was open, ``caio`` wrote to ``dora``, and ``eva`` to nobody. None has a password."""

    def setUp(self):
        super().setUp()
        for user in "dora", "eva":
            self.done("login", user=user)
        self.done("message", **self.caio, dst="dora", message="segredo")
        self.done("create_link", **self.ana, kind="invite", key=OTHER_KEY)
        self.change(self.ana, "politica", "convite")

    def claim(self, user, invite=OTHER_KEY):
        return self.ask("login", user=user, password="uma senha", invite=invite).get("motivo")

    def test_neither_side_of_a_conversation_can_be_taken(self):
        self.done("create_space", **self.ana, space="7a")
        self.done("create_link", **self.ana, kind="join", space="7a", key=THIRD_KEY)
        for policy in "convite", "contas":
            self.change(self.ana, "politica", policy)
            reasons = {self.claim(user, key) for user in ("caio", "dora") for key in (OTHER_KEY, THIRD_KEY)}
            self.assertEqual(reasons, {"nome_pede_link"})

    def test_a_stranger_learns_nothing(self):
        self.assertEqual(self.claim("dora", None), self.claim("nobody", None))

    def test_a_name_without_messages_can_be_taken(self):
        self.done("login", user="eva", password="uma senha", invite=OTHER_KEY)

    def test_any_name_can_be_taken_on_an_open_board(self):
        self.change(self.ana, "politica", "aberto")
        self.done("login", user="dora", password="uma senha")

    def test_a_reset_link_gives_the_name_to_its_owner(self):
        self.done("create_link", **self.ana, kind="reset", which="dora", key=THIRD_KEY)
        self.done("reset_password", user="dora", key=THIRD_KEY, password="uma senha")
        self.done("login", user="dora", password="uma senha")

    def test_a_setup_links_holder_takes_her_name(self):
        self.administer("create_link", kind="setup", key=THIRD_KEY)
        self.done("setup", **SETUP | {"user": "dora", "key": THIRD_KEY, "policy": "convite"})
