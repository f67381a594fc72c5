"""Tests the ``api`` command, and so `Board.api`, against the real server logic."""

import json
from pathlib import Path

from bulletin.cli.client_options import Options
from bulletin.client.operation_descriptions import public_operations
from tests.support.command_test_case import CoreCommandTestCase


class ApiTests(CoreCommandTestCase):
    def setUp(self):
        super().setUp()
        self.environment["BULLETIN_TOKEN"] = self.board.account("ana")
        self.api("channel", "channel=geral")

    def api(self, *arguments, status=0):
        return json.loads("\n".join(self.run_command("api", *arguments, status=status)) or "null")

    def test_values_get_the_types_of_their_fields(self):
        seq = self.api("poll", "channel=geral", "question=7", "options=1", "options=true", "multiple=true")[
            "seq"
        ]
        self.api("vote", "channel=geral", f"seq={seq}", "options=1", "options=2")
        (post,) = self.api("history", "channel=geral", "limit=1", "consistency=linearizable")["messages"]
        poll = post["poll"]
        self.assertEqual((poll["question"], poll["options"], poll["counts"]), ("7", ["1", "true"], [1, 1]))
        self.api("vote", "channel=geral", f"seq={seq}", "options:=[2]")
        self.assertEqual(self.api("history", "channel=geral")["messages"][0]["poll"]["counts"], [0, 1])

    def test_list_that_is_sent_as_lines_is_typed_as_a_text(self):
        self.api("channel", "channel=nosso", "private=true")
        cursor = self.api("changes")["cursor"]
        self.api("publish", "channel=nosso", "message=oi")
        reply = self.api("changes", f"cursor={cursor}", "unpublished=true", "followed=geral\nnosso")
        events = [event for delivery in reply["deliveries"] for event in delivery["events"]]
        self.assertEqual([event["post"]["message"] for event in events], ["oi"])

    def test_value_gets_the_type_of_its_setting(self):
        for setting in "topic", "keep_days":
            self.api("set", "channel=geral", f"setting={setting}", "value=30")
        self.api("set", "channel=geral", "setting=private", "value=true")
        settings = self.api("settings", "channel=geral")["settings"]
        self.assertEqual((settings["topic"], settings["keep_days"], settings["private"]), ("30", 30, True))

    def test_text_stays_text_whatever_it_begins_with(self):
        Path(file := self.mktemp()).write_text("a secret")
        texts = [f"@{file}", "@-", "-", "--help", ":=[1]", "a=b", "null", "two\nlines"]
        for text in texts:
            self.api("publish", "channel=geral", f"message={text}")
        self.assertEqual(self.board.texts(), texts)

    def test_secrets_come_from_a_file_and_from_standard_input(self):
        Path(file := self.mktemp()).write_text("a password\n")
        self.set_stdin("the next password\n")
        self.assertIn("token", self.api("login", f"password@{file}", "new_password@-"))
        self.assertTrue(self.board.has_password("ana", "the next password"))

    def test_id_makes_a_write_take_effect_once(self):
        first, second = (self.api("publish", "channel=geral", "message=oi", "id=once") for _ in range(2))
        self.assertEqual((first, self.board.texts()), (second, ["oi"]))

    def test_mistake_is_named_and_sends_nothing(self):
        post = "publish", "channel=geral", "message=oi"
        for culprit, arguments in (
            ("publish", ("publsh", *post[1:])),
            ("chanel", ("publish", "chanel=geral", "message=oi")),
            ("token", (*post, "token=bib_x")),
            ("reply", (*post, "reply=first")),
            ("message", (*post, "message=tchau")),
            ("files", (*post, "files:=[")),
            ("missing.txt", (*post, "secret@missing.txt")),
            ("secret", (*post, "secret@-")),
            ("3", (*post, "oi")),
            ("which", ("set", "setting=topic", "channel=geral", "value=x", "which=ana")),
            ("consistency", (*post, "consistency=local")),
            ("user", ("home", "user=bia")),
            ("id", (*post, "id=")),
            ("private", ("channel", "channel=new", "private=")),
            ("channel", ("history", "channel=")),
            ("channel", ("set", "setting=muted", "channel=", "which=ana", "value=60")),
        ):
            self.api(*arguments, status=2)
            self.assertIn(culprit, self.screen.stderr_lines[-1])
        self.assertEqual(self.board.texts(), [])

    def test_only_an_explicit_value_removes_a_setting(self):
        private = "set", "channel=geral", "setting=private"
        for removal in "value:=null", "value=false":
            self.api(*private, "value=true")
            self.api(*private, status=2)
            self.api(*private, "value=", status=2)
            self.assertTrue(self.api("settings", "channel=geral")["settings"]["private"])
            self.api(*private, removal)
            self.assertFalse(self.api("settings", "channel=geral")["settings"]["private"])

    def test_mistake_shows_no_secret_and_no_control_character(self):
        for arguments in (
            ("password=hunter2", "login"),
            ("login password=hunter2",),
            ("login", "hunter2"),
            ("login", "password:=hunter2"),
            ("login", "password@\x1b[2J"),
        ):
            self.api(*arguments, status=2)
            self.assertNotRegex(" ".join(self.screen.stderr_lines), "hunter2|\x1b")

    def test_refusal_has_status_1_and_is_an_object_only_with_json(self):
        self.assertIsNone(self.api("publish", "message=oi", status=1))
        self.assertIn("channel", self.screen.stderr_lines[-1])
        self.assertEqual(self.api("--json", "pins", "channel=nowhere", status=1)["type"], "erro")

    def test_request_in_another_name_is_refused_and_not_repeated_without_the_token(self):
        self.api("publish", "user=bia", "channel=geral", "message=oi", status=1)
        self.assertEqual(self.board.texts(), [])

    def test_without_a_login_only_operations_that_need_a_user_ask_for_one(self):
        self.environment = {"BULLETIN_USER": "", "XDG_CONFIG_HOME": self.mktemp()}
        self.api("about")
        self.api("login", "user=bia")
        self.api("publish", "channel=geral", "message=oi", status=2)
        self.assertIn("--user", self.screen.stderr_lines[-1])

    def test_channel_may_be_named_by_its_path(self):
        self.api("create_space", "space=calc", "language=en")
        channel = self.api("add_space_channel", "space=calc", "title=Lab")["channel"]
        self.api("publish", "channel=calc/Lab", "message=oi")
        self.assertEqual(self.api("history", f"channel={channel}")["messages"][0]["message"], "oi")

    def test_every_operation_is_listed_and_has_a_help_that_names_its_fields(self):
        listed = [json.loads(line) for line in self.run_command("--json", "api")]
        self.assertEqual(len(listed), len(public_operations()))
        options = Options({})
        options.read(["api"])
        for each in listed:
            text = options.help_about([each["operation"]])
            for field in each["fields"]:
                self.assertRegex(text, rf"(?m)^  {field}:?=")
        self.assertRegex(options.help_about(["set"]), r"(?s)\bkeep_days\b.*\n  id=")
