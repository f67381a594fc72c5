"""Tests that refusals don't tell outsiders what exists."""

from bulletin.core.operations.table import OPERATIONS_BY_NAME
from tests.core.server.access.outsiders import FIELDS, without_volatile_fields
from tests.core.server.case import PHOTO, PLAN
from tests.core.server.set_up_case import SetUpBoardTestCase


class OutsiderTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.private_channel("segredo")
        self.upload(PHOTO, **self.ana)
        self.post(PHOTO, **self.ana, channel="segredo")
        self.done("delete", **self.ana, channel="segredo", seq=self.say(self.ana, "engano", "segredo"))
        for text in ("oi", "engano"):
            self.done("message", **self.ana, to="ana", message=text)
        self.done("delete", **self.ana, to="ana", seq=2)

    def assert_indistinguishable(self, who, targets, operations=OPERATIONS_BY_NAME):
        for operation in operations:
            replies = [self.ask(operation, **{**FIELDS, **who, **target}) for target in targets]
            shown = list(map(without_volatile_fields, replies))
            self.assertEqual(shown, shown[:1] * len(targets), (operation, who))

    def test_stranger_gets_the_same_reply_whatever_exists(self):
        self.change(self.ana, "politica", "convite")
        channels = [{"channel": name, "seq": 1} for name in ("nada", "geral", "Geral", "segredo", "bia")]
        channels += [{"channel": "segredo", "seq": seq} for seq in (2, 3)]
        users = [
            {"to": name, "with": name, "which": name, "seq": 1} for name in ("ninguem", "ana", "Ana", "geral")
        ]
        users += [{"to": "ana", "with": "ana", "which": "ana", "seq": seq} for seq in (2, 3)]
        for who in ({"user": "eva"}, {"user": "ana", "token": "bib_" + "x" * 43}):
            for targets in (channels, users, [{"file": PHOTO}, {"file": PLAN}]):
                self.assert_indistinguishable(who, targets)

    def test_login_does_not_tell_a_stranger_which_channels_exist(self):
        self.change(self.ana, "politica", "convite")
        self.done("create_webhook", **self.ana, channel="segredo", name="robo", key=FIELDS["key"])
        names = [
            {"user": name} for name in ("nada", "segredo", "Segredo", "segredo\u200b", "#segredo", "robo")
        ]
        for who in ({}, {"password": "segredo"}):
            self.assert_indistinguishable(who, names, ["login"])

    def test_member_does_not_learn_which_private_posts_exist(self):
        for who in (self.bia, self.caio):
            for place in ({"channel": "segredo"}, {"to": "ana"}):
                posts = [{**place, "seq": seq} for seq in (1, 2, 3)]
                self.assert_indistinguishable(who, posts, ["edit", "delete", "react", "pin", "thread"])

    def test_member_does_not_learn_which_private_channel_has_a_title(self):
        self.private_channel("outro")
        self.change(self.ana, "titulo", "Demissões", channel="segredo")
        title = {"setting": "titulo", "value": "demissoes"}
        self.assert_indistinguishable(
            self.bia | title, [{"channel": "segredo"}, {"channel": "outro"}], ["set"]
        )
