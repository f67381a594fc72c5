"""Tests of the administration commands that read long lists, and of ``mail``, ``keys`` and ``privacy-notice``."""

from bulletin.cli.admin import storage
from bulletin.core.server.mail.gateway import Status
from bulletin.runtime.key_options import read_key_file
from tests.cli.admin.case import AdminCase
from tests.support.mail_gateway import REJECTED, ScriptedMail
from tests.support.small_pages import NAMES, page_sizes

SPACES = [f"Turma {name}" for name in NAMES]


class ListTests(AdminCase):
    def setUp(self):
        self.start()
        self.patch(storage, "read_database_size", lambda _: (7000, 3000))
        for size, (name, space) in enumerate(zip(NAMES, SPACES, strict=True), 1):
            user, file = self.account(name), str(size) * 32
            self.done("create_space", space=space, **user)
            self.done("upload", file=file, size=3 * size, part=1, data="AAAA" * size, **user)
            self.done("publish", channel=space, message="oi", files=[{"id": file, "name": "a"}], **user)
        self.run_command("policy", "accounts")

    def test_every_list_is_whole_at_every_page_size(self):
        totals = self.records("storage")[0]
        self.assertEqual(
            totals,
            {
                "type": "totals",
                "database_bytes": 7000,
                "reusable_bytes": 3000,
                "file_bytes": 30,
                "items": totals["items"],
            },
        )
        largest = [*zip(NAMES, SPACES, (3, 6, 9, 12), strict=True)][::-1]
        stored = [
            totals,
            *(
                {"type": "space", "space": space, "file_bytes": size, "posts": 1, "archived": False}
                for _, space, size in largest
            ),
            *({"type": "account", "user": name, "file_bytes": size} for name, _, size in largest),
        ]
        owners = [
            {"user": name, "display_name": name, "teacher": False, "spaces": [space]}
            for name, space in zip(NAMES, SPACES, strict=True)
        ]
        for size in page_sizes(self):
            self.assertEqual(self.records("storage"), stored, size)
            self.assertEqual(self.records("teachers"), owners, size)
            self.assertEqual([each["user"] for each in self.records("users")], [*NAMES], size)
            self.run_command("contact", "teachers", status=1)
            named = [
                line.partition(" (")[0].strip(' "') for line in self.screen.stderr_lines if line[0] == " "
            ]
            self.assertEqual(named, SPACES * 2, size)

    def test_tables_have_the_values_of_the_json_output(self):
        self.run_command("users", "bia", "teacher")
        self.run_command("users", "bia", "name", " Bia Lima ")
        self.assert_names(
            self.run_command("teachers"), "Ana Lú", "no", SPACES[1], "bia", "Bia Lima", "yes", SPACES[2]
        )
        printed = self.run_command("storage", "--top", "2")
        self.assert_names(printed, 30, SPACES[3], 12, 1, "no", SPACES[2], 9, "Çé", 12, "bia", 9)
        self.assertNotIn("Ana", printed)
        self.assertEqual(self.records("approve", *SPACES[:2]), [{"approved": name} for name in SPACES[:2]])
        self.assert_names(self.run_command("approve", SPACES[2]), SPACES[2])
        printed = self.run_command("contact", "teachers", "--yes")
        self.assertEqual([printed.count(f"Turma {name}") for name in NAMES[1:]], [1, 0, 2])


class MailTests(AdminCase):
    def prepare(self, cluster):
        self.mail = cluster.mail_gateway = ScriptedMail(cluster)

    def setUp(self):
        self.start()
        self.run_command("page", "https://board.example.org")

    def test_test_mail_reports_the_answer_of_the_mail_server(self):
        accepted = {"result": "accepted", "detail": "", "server": "server1"}
        self.assertEqual(self.records("mail", "test", "ana@example.org"), [accepted])
        printed = self.run_command("--lang", "pt", "mail", "test", "bia@example.org")
        self.assert_names(printed, self.mail.location, "bia@example.org", "mail on")
        sent = [(each.address, each.language) for each in self.mail.take()]
        self.assertEqual(sent, [("ana@example.org", "en"), ("bia@example.org", "pt")])
        self.mail.status = REJECTED
        self.assert_names(self.run_command("mail", "test", "ana@example.org", status=1), REJECTED.detail)
        for self.mail.status in set(Status) - {Status.ACCEPTED}:
            self.assertEqual(
                self.records("mail", "test", "a@example.org", status=1)[0]["result"], self.mail.status
            )

    def test_options_are_kept_until_they_are_changed(self):
        def settings(*words):
            (status,) = self.records("mail", *words)
            return [status[key] for key in ("state", "times", "zone", "sso_addresses")]

        zone = "America/Sao_Paulo"
        self.assertEqual(
            settings("on", "--zone", zone, "--times", "18:00,7:00"), ["on", "07:00,18:00", zone, ""]
        )
        self.assertEqual(settings("on", "--sso-addresses", "x.org"), ["on", "07:00,18:00", zone, "x.org"])
        printed = self.run_command("mail")
        self.assert_names(
            printed, self.mail.location, "https://board.example.org", "x.org", "07:00, 18:00", zone
        )
        self.assertEqual(settings("send")[0], "on")
        self.assertEqual(settings("on", "--times", "-"), ["on", "", zone, "x.org"])
        self.assertEqual(settings("off")[0], "off")
        self.assert_names(self.run_command("mail", "status"), "mail on")


class SettingTests(AdminCase):
    def setUp(self):
        self.start()

    def test_privacy_notice_is_set_shown_and_removed(self):
        url = "https://example.org/privacy"
        self.assertEqual(self.records("privacy-notice", f" {url} "), [{"privacy_url": url}])
        self.assert_names(self.run_command("privacy-notice"), url)
        self.assertEqual(self.records("privacy-notice", "-"), [{"privacy_url": None}])

    def test_keys_are_created_once(self):
        for path, words in ((self.data / "keys", ()), (self.data / "a/b/keys", (f"{self.data}/a/b/keys",))):
            created = self.records("keys", *words)
            public = read_key_file(path).public.decode()
            self.assertEqual(created, [{"file": str(path), "public_key": public}])
            self.assert_names(self.run_command("keys", *words), path, public)
        for wrong in (f"{path}/below", "~no such user/keys"):
            self.assert_names(self.run_command("keys", wrong, status=1), wrong)

    def test_internal_keys_are_created_once_and_not_offered_to_clients(self):
        path = self.data / "shared"
        created = self.records("keys", "--internal", str(path))
        self.assertTrue(read_key_file(path).is_internal)
        self.assertEqual(self.records("keys", "--internal", str(path)), created)
        self.assertNotIn("--board-key", self.run_command("keys", str(path)))
        self.run_command("keys", "--internal", status=2)
