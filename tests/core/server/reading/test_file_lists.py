"""The operation ``files``, for a whole space and for its staff."""

from tests.core.server.case import AttachmentTestCase


class FileListTests(AttachmentTestCase):
    def test_scope_and_staff_select_the_posts(self):
        ana, bia, caio = ({"user": user, "token": self.token(user)} for user in ("ana", "bia", "caio"))
        self.done("create_space", space="7b", members=["bia"], **ana)
        posts = (ana, "7b"), (ana, "7b-duvidas"), (bia, "7b-duvidas"), (ana, "7b-conversa"), (ana, "geral")
        for number, (author, channel) in enumerate(posts):
            file = f"{number:032}"
            self.upload(file, b"x", **author)
            self.post(file, channel=channel, message=str(number), **author)
        self.done("trash", channel="7b-conversa", **ana)

        for channel, flags, expected in (
            ("7b", [], ["0"]),
            ("7b", ["whole_space"], ["2", "1", "0"]),
            ("7b-duvidas", ["whole_space", "staff_only"], ["1", "0"]),
            ("7b-duvidas", ["staff_only"], ["1"]),
            ("geral", ["whole_space"], ["4"]),
            ("geral", ["staff_only"], []),
        ):
            reply = self.done("files", channel=channel, **dict.fromkeys(flags, True), **bia)
            self.assertEqual([post["message"] for post in reply["messages"]], expected, (channel, flags))
        self.assertIn("erro", self.ask("files", channel="7b", whole_space=True, **caio))
