"""Removing, erasing or demoting somebody ends the invitations with which they could return."""

import itertools
import re
import shlex

from bulletin.cli.admin import open_invitations, removal_effects
from bulletin.cli.admin.control_client import UnavailableError
from bulletin.core.server.reading import removal_queries
from tests.cli.admin.case import AdminCase
from tests.cli.answers import answer_with
from tests.support.fake_board import Output

CODE, MEMBERS, GUESTS, CLASS, OTHER_CLASS = "o-codigo", *(letter * 22 for letter in "mgco")
EVERY_KEY = {CODE, MEMBERS, GUESTS, CLASS, OTHER_CLASS}
YEAR = 365 * 86_400


class OpenInvitationTests(AdminCase):
    """``eva`` and ``gil`` are in the class 7A of an invite-only board. Nobody is in 7B."""

    def setUp(self):
        self.start()
        self.eva, self.gil, self.prof = map(self.account, ("eva", "gil", "prof"))
        self.newcomers = (f"newcomer {number}" for number in itertools.count())
        answer_with(self)
        self.run_command("policy", "invite", CODE)
        self.run_command("users", "prof", "admin")
        self.done("channel", channel="project", **self.prof)
        self.done("create_space", space="7A", members=["eva", "gil"], **self.prof)
        self.done("create_space", space="7B", **self.prof)
        terms = {"guest": True, "channels": ["project"], "guest_until": self.cluster.now.wall + YEAR}
        for key, fields in (
            (MEMBERS, {"kind": "invite", "days": 30}),
            (GUESTS, {"kind": "invite", **terms}),
            (CLASS, {"kind": "join", "space": "7A"}),
            (OTHER_CLASS, {"kind": "join", "space": "7B"}),
        ):
            self.done("create_link", key=key, **fields, **self.prof)

    def admitting(self, keys=EVERY_KEY):
        """Return the keys with which somebody gets a new account."""
        return {
            key
            for key in keys
            if "token"
            in self.cluster.ask("login", user=next(self.newcomers), password="segredos", invite=key)
        }

    def links(self, **scope):
        return self.done("links", **scope, **self.prof)["links"]

    def listed(self, *names):
        file = self.data / "left.txt"
        file.write_text("\n".join(names))
        return "users", "--names-from", str(file)

    def at_terminal(self, *answers):
        self.patch(Output, "isatty", lambda _: True)
        return answer_with(self, *answers)

    def new_keys(self, printed):
        return re.findall(r"(?:#invite=|#join=|code is )(\S+)", printed)

    def test_each_command_ends_them_in_a_script_and_prints_no_key(self):
        for command, remaining in (
            (lambda: ("users", "eva", "remove"), {OTHER_CLASS}),
            (lambda: ("users", "eva", "erase", "--yes"), {OTHER_CLASS}),
            (lambda: ("users", "eva", "guest"), {OTHER_CLASS, GUESTS}),
            (lambda: ("users", "eva", "remove", "--keep-invitations"), EVERY_KEY),
            (lambda: ("users", "eva", "erase", "--yes", "--keep-invitations"), EVERY_KEY),
            (lambda: ("users", "eva", "guest", "--keep-invitations"), EVERY_KEY),
        ):
            self.setUp()
            ids = [link["id"] for link in self.links() + self.links(space="7A") if "guests" not in link]
            printed = self.run_command(*command())
            self.assertEqual((self.admitting(), self.new_keys(printed)), (remaining, []), command())
            self.assert_names(printed, *ids)

    def test_a_list_replaces_them_once(self):
        self.patch(removal_effects, "ROLES_PER_REQUEST_MAX", 1)
        for action in "remove", "erase":
            self.setUp()
            self.done("set_roles", space="7B", members=["gil"], **self.prof)
            unread = self.at_terminal(b"y\n", b"y\n", b"\n")
            keys = self.new_keys(self.run_command(*self.listed("eva", "gil"), action))
            self.assertEqual((unread, self.admitting(), len(self.admitting(keys))), ([], set(), 5))
            self.assertEqual(len(keys), 5)

    def test_a_list_keeps_them_in_a_dry_run_and_with_the_option(self):
        self.done("set_roles", space="7A", remove=["eva"], **self.prof)
        for options in ["--dry-run"], ["--yes", "--keep-invitations"]:
            for action in "remove", "erase":
                printed = self.run_command(*self.listed("eva"), action, *options)
                self.assertIn(self.links(space="7A")[0]["id"], printed)
        self.assertEqual(self.admitting(), EVERY_KEY)

    def test_a_truncated_preview_is_repeated_with_fewer_people(self):
        self.patch(removal_queries, "LISTED_MAX", 3)
        self.done("create_space", space="8A", members=["gil"], **self.prof)
        self.done("create_link", kind="join", space="8A", key="e" * 22, **self.prof)
        self.done("revoke_link", link=self.links()[0]["id"], **self.prof)
        self.done("set_roles", space="7B", members=["eva"], **self.prof)
        self.at_terminal(b"y\n", b"y\n", b"\n")
        self.run_command(*self.listed("eva", "gil"), "remove")
        self.assertEqual(self.admitting(EVERY_KEY | {"e" * 22}), set())

    def test_a_terminal_asks_and_only_no_keeps_them(self):
        for answer, remaining in (b"n\n", EVERY_KEY), (b"\n", {OTHER_CLASS}), (b"", {OTHER_CLASS}):
            self.setUp()
            self.at_terminal(answer)
            self.assertTrue(self.records("users", "eva", "remove")[0]["removed"])
            self.assertEqual(self.admitting(), remaining, answer)

    def test_the_new_links_have_the_same_terms(self):
        def terms():
            links = self.links() + self.links(space="7A")
            return [(round(link["expires"] / 3600 - first / 3600), link.get("guests")) for link in links]

        first = self.links()[0]["expires"]
        before = terms()
        unread = self.at_terminal(b"n\n")
        keys = self.new_keys(self.run_command("users", "eva", "remove", "--yes"))
        self.assertEqual((terms(), unread), (before, [b"n\n"]))
        self.assertEqual(self.links(space="7A")[0]["creator"], "prof")
        self.assertEqual((self.admitting(), len(self.admitting(keys))), ({OTHER_CLASS}, 4))

    def test_redirected_output_and_json_get_no_key(self):
        answer_with(self, b"\n")
        self.assertEqual(self.new_keys(self.run_command("users", "eva", "remove")), [])
        self.run_command("invite")
        self.at_terminal(b"\n")
        self.assertEqual(self.new_keys(self.run_command("--json", "users", "gil", "remove")), [])
        self.assertEqual((len(self.screen.lines), self.links()), (1, []))

    def test_the_commands_that_a_script_is_told_create_them_again(self):
        (channels,) = [link["guests"]["channels"] for link in self.links() if "guests" in link]
        printed = self.run_command("users", "eva", "remove")
        self.assertIn("space link 7A", printed)
        for command in re.findall(r"^  .*--data \S+ (.*)", printed, re.MULTILINE):
            self.run_command(*shlex.split(command))
        self.assertCountEqual(
            [link.get("guests", {}).get("channels") for link in self.links()], [None, channels]
        )

    def test_a_run_that_changes_nobody_replaces_nothing(self):
        self.done("publish", channel="project", message="oi", **self.gil)
        self.done("report", channel="project", seq=1, **self.prof)
        self.run_command("users", "gil", "guest", "--keep-invitations")
        self.done("set_roles", space="7A", remove=["gil"], **self.prof)
        self.run_command("users", "eva", "remove", "--keep-invitations")
        for words, status in (
            (("users", "eva", "remove"), 0),
            ((*self.listed("eva"), "remove", "--yes"), 0),
            (("users", "gil", "guest", "2190-01-01"), 0),
            (("users", "prof", "guest"), 1),
            (("users", "nobody", "remove"), 1),
            (("users", "gil", "erase", "--yes"), 1),  # A report about him is open.
            (("users", "eva", "erase"), 1),
            (("users", "eva", "erase", "--yes", "--keep-invitations"), 0),
            (("users", "eva", "erase", "--yes"), 0),
        ):
            self.run_command(*words, status=status)
        self.run_command(*self.listed("eva", "gil"), "erase", "--yes")
        self.assertEqual(self.admitting(), EVERY_KEY)

    def test_a_failure_says_how_to_finish(self):
        async def fail(*_arguments):
            raise UnavailableError("No answer.")

        self.patch(open_invitations, "send_batch", fail)
        ids = sorted(link["id"] for link in self.links())
        printed = self.run_command("users", "eva", "remove", status=3)
        revocations = (f"invite --revoke {id_}" for id_ in ids)
        self.assert_names(printed, "policy invite", *revocations, "space link --replace 7A")

    def test_a_removal_names_the_bots_that_stop_and_the_channels_that_lose_their_owner(self):
        for name in "deployer", "retired":
            self.done("add_bot", name=name, key="bib_" + name.ljust(32, "x"), **self.eva)
        self.done("revoke_bot", name="retired", **self.eva)
        for channel in "salaries", "shared", "lobby":
            self.done("channel", channel=channel, private=channel != "lobby", **self.eva)
        for channel, owner in ("salaries", "deployer"), ("shared", "gil"):
            self.done("set", channel=channel, setting="papel", which=owner, value="dono", **self.eva)
        # A list skips those who are enrolled.
        self.done("set_roles", space="7A", remove=["eva"], **self.prof)
        for words in (*self.listed("eva"), "erase", "--dry-run"), ("users", "eva", "remove"):
            printed = self.run_command(*words)
            names = "deployer", "salaries", "retired", "shared", "lobby"
            self.assertEqual([name for name in names if name in printed], ["deployer", "salaries"])
