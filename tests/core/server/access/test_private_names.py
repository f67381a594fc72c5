"""On an invite-only board, only its members and the administrators learn the name of a private channel."""

from bulletin.core.operations.table import OPERATIONS_BY_NAME, Query
from tests.core.server.access.guest_case import GuestCase
from tests.core.server.access.outsiders import FIELDS

SECRET = "layoffs"


class PrivateNameTests(GuestCase):
    """``ana`` has the secrets, and shares them with ``eva``. ``bia`` is the outsider."""

    def setUp(self):
        super().setUp()
        self.do("root", "create_link", kind="invite", key="e" * 22)
        self.sign_up("eva", "e" * 22)
        self.mark_cursor()

    def mark_cursor(self):
        self.cursor = self.do("bia", "changes")["cursor"]

    def events(self, user, **fields):
        reply = self.do(user, "changes", cursor=self.cursor, **fields)
        self.assertTrue(reply["complete"])
        return [event for each in reply["deliveries"] for event in each["events"]]

    def who_hears_of(self, name):
        """Return the users whose events have a name. A gateway, which asks for all at once, must agree."""
        users = ["root", "ana", "bia", "eva"]
        found = {user for user in users if name in repr(self.events(user))}
        tokens = "\n".join(self.tokens[user] for user in users)
        reply = self.done("changes", cursor=self.cursor, listeners=tokens, caches_people=True)
        with_name = [each for each in reply["deliveries"] if name in repr(each["events"])]
        self.assertEqual({users[to] for each in with_name for to in each.get("to", range(4))}, found)
        return found

    def change(self, channel, setting, value=True, **fields):
        self.do("ana", "set", channel=channel, setting=setting, value=value, **fields)

    def create_secrets(self):
        self.do("ana", "channel", channel=SECRET, privado=True)
        self.change(SECRET, "papel", "membro", which="eva")
        self.do("ana", "create_space", space=f"{SECRET}-space", channels=[{"title": "Q"}], members=["eva"])
        self.do("ana", "create_webhook", channel=SECRET, name="ci", key="bib_" + "h" * 32)
        self.do("ana", "publish", channel=SECRET, message="@bia @all")

    def test_no_query_names_them_to_an_outsider(self):
        self.create_secrets()
        self.do("bia", "set", setting="bloqueado", which="ana", value=True)
        queries = {each.names[1] for each in OPERATIONS_BY_NAME.values() if issubclass(each.request, Query)}
        variants = {}, FIELDS, {"which": "ana"}, {"user": "ana"}, {"user": "imported"}, {"channel": "project"}
        for query in sorted(queries):
            for fields in variants:
                reply = self.ask(query, **{"user": "bia", "token": self.tokens["bia"]} | fields)
                self.assertNotIn(SECRET, repr(reply), query)
        for user in "root", "eva":
            self.assertLessEqual({SECRET, f"{SECRET}-space"}, self.channels_of(user))
            self.assertIn(SECRET, self.do(user, "settings")["settings"]["privados"])

    def test_guess_confirms_a_name(self):
        self.create_secrets()
        found = self.do("bia", "channels", which=SECRET)
        self.assertEqual((found["channels"], found["seqs"]), ([SECRET], [None]))

    def test_events_of_their_whole_life_skip_outsiders(self):
        self.create_secrets()
        self.assertEqual(self.who_hears_of(SECRET), {"root", "ana", "eva"})
        for channel, fields in (SECRET, {}), (f"{SECRET}-space", {"whole_space": True}):
            for operation in "trash", "restore", "trash":
                self.mark_cursor()
                self.do("ana", operation, channel=channel, **fields)
                self.assertEqual(self.who_hears_of(channel), {"root", "ana", "eva"}, operation)
        self.mark_cursor()
        self.do("ana", "delete_trashed", channel=SECRET)
        self.assertEqual(self.who_hears_of(SECRET), {"root"})
        self.assertIn({"event": "account"}, self.events("eva"))
        self.mark_cursor()
        self.do("ana", "channel", channel=SECRET, privado=True)
        self.assertEqual(self.who_hears_of(SECRET), {"root", "ana"})

    def test_not_even_administrators_hear_of_a_group_conversation(self):
        group = self.do("ana", "group", members=["bia", "eva"])["channel"]
        self.do("ana", "publish", channel=group, message="oi")
        self.assertEqual(self.who_hears_of(group), {"ana", "bia", "eva"})

    def test_members_hear_once_that_a_public_channel_is_gone(self):
        self.do("ana", "channel", channel="lunch")
        self.mark_cursor()
        self.change("salaries", "privado")
        self.do("ana", "trash", channel="lunch")
        events = self.events("bia")
        self.assertIn({"event": "channel", "channel": "salaries"}, events)
        self.assertIn({"event": "channel", "channel": "lunch", "deleted": True}, events)
        self.mark_cursor()
        self.do("ana", "trash", channel="salaries")
        self.assertEqual(self.who_hears_of("salaries"), {"root", "ana"})

    def test_member_who_was_away_hears_of_a_channel_that_became_private_and_was_deleted(self):
        self.change("salaries", "privado")
        self.change("salaries", "removido")
        self.assertIn({"event": "channel", "channel": "salaries", "deleted": True}, self.events("bia"))

    def test_other_boards_list_every_name(self):
        self.operate("set", setting="politica", value="contas")
        self.create_secrets()
        self.assertIn(SECRET, self.channels_of("bia"))
        self.assertEqual(self.who_hears_of(SECRET), {"root", "ana", "bia", "eva"})
