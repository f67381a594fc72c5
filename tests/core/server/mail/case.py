"""A board with e-mail, optional single sign-on, the administrator "root" and the user "ana"."""

from tests.core.server.auth.sso_case import SsoTestCase

PAGE = "https://board.invalid"


class MailCase(SsoTestCase):
    def setUp(self):
        super().setUp()
        self.mail = self.cluster.mail_gateway
        self.operate("set", setting="pagina", value=PAGE)
        self.operate("mail_set", on=True)

    def ask_for_code(self, token, address, **choices):
        return self.ask("set_email", token=token, email=address, **{"password": "segredo"} | choices)

    def add_address(self, token, address, **choices):
        self.assertNotIn("erro", self.ask_for_code(token, address, **choices))
        self.cluster.until(lambda: self.mail.accepted)
        self.done("confirm_email", token=token, code=self.mail.accepted.pop().content.code)

    def email(self, token):
        return self.done("email", token=token)
