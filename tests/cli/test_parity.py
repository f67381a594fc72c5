"""Checks that the library, the command line and the chat session offer the same operations."""

from pathlib import Path

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.channels import SUBCOMMANDS
from bulletin.cli.chat import conversation_commands, slash_commands  # noqa: F401 - registers the commands
from bulletin.cli.client_options import Options
from bulletin.client.api import Board
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_terminal import SessionTestCase

ENTRY_POINTS = {
    # operation: (method of Board, command, slash command)
    "login": ("login", "login", "password"),
    "users": ("users", "users", "users"),
    "channel": ("create", "create", "create"),
    "channels": ("channels", "channels", "channels"),
    "publish": ("publish", "publish", "say"),
    "message": ("send", "send", "msg"),
    "upload": ("publish", "publish", "file"),
    "cancel_upload": ("publish", "publish", "file"),
    "download": ("download", "download", "download"),
    "history": ("history", "history", "history"),
    "search": ("search", "search", "search"),
    "edit": ("edit", "edit", "edit"),
    "delete": ("delete", "delete", "delete"),
    "react": ("react", "react", "react"),
    "set": ("set", "channel", "topic"),
    "settings": ("settings", "channel", "topic"),
    "present": ("present", None, "who"),  # a one-shot command is never online
    "create_webhook": ("create_webhook", "webhook", None),  # a one-time setup, done from a shell
    "webhooks": ("webhooks", "webhook", None),
    "revoke_webhook": ("revoke_webhook", "webhook", None),
    "add_bot": ("add_bot", "bot", None),
    "bots": ("bots", "bot", None),
    "revoke_bot": ("revoke_bot", "bot", None),
    "grants": ("grants", "logout", None),
    "end_logins": ("end_logins", "logout", None),
    "extend_login": (None, None, None),  # for the page
    "lockouts": (None, None, None),  # for `doctor`
    "check_contact": (None, None, None),  # for the page
    "preview_contact": (None, None, None),  # for `contact` and the page
    "warnings": (None, None, None),  # for the page
    "busiest": (None, None, None),  # for `doctor` and the page
    "preview_removal": ("webhooks_revoked_by_removal", "channel", None),
    "preview_change": (None, "channel", "public"),  # the library doesn't ask
    "check_webhook": (None, None, None),  # for the web role
    "updates": ("updates", None, None),  # for programs
    "people": ("people", "people", "users"),
    "pin": ("pin", "pin", "pin"),
    "pins": ("pins", "pin", "pin"),
    "thread": ("thread", "thread", "thread"),
    "mentions": ("mentions", "mentions", "mentions"),
    "threads": ("threads", "thread", "threads"),
    "resolve": ("resolve", "resolve", "resolve"),
    "keep_waiting": ("keep_waiting", None, None),
    "home": ("home", None, None),
    "accept": ("accept", None, None),
    "unanswered": ("unanswered", None, None),
    "ask_anonymously": ("ask_anonymously", None, None),
    "reveal_asker": ("reveal_asker", None, None),
    "mark_thread_unread": ("mark_thread_unread", None, None),
    "close_matches": ("search", "search", "search"),
    "follow": ("follow_thread", "thread", "follow"),
    "mark_read": ("mark_read", "unread", "read"),
    "mark_thread": ("mark_thread", "unread", "unread"),
    "unread": ("unread", "unread", None),  # a session counts for itself, since it knows what it has shown
    "poll": ("poll", "poll", "poll"),
    "vote": ("vote", "vote", "vote"),
    "close_poll": ("close_poll", "close-poll", "close-poll"),
    "save": ("save", "save", "save"),
    "saved": ("saved", "saved", "saved"),
    "remind": ("remind", "remind", "remind"),
    "later": ("later", "scheduled", "scheduled"),
    "schedule": ("publish_later", "publish", "later"),
    "reschedule": ("reschedule", "scheduled", "reschedule"),
    "send_scheduled": ("send_scheduled", "scheduled", "send-now"),
    "unschedule": ("unschedule", "unschedule", "unschedule"),
    "group": ("group", "group", "group"),
    "delete_recent": ("delete_recent", "channel", "delete-recent"),
    "report": ("report", "report", "report"),
    "check_report": (None, None, None),  # for the page's dialog; elsewhere, the result of `report` tells
    "reports": ("reports", "reports", "reports"),
    "kept_reports": (None, None, None),  # administrators handle evidence in the page
    "keep_report": (None, None, None),
    "close_report": ("close_report", "reports", "reports"),
    "left_posts": ("left_posts", "left-posts", None),
    "find_people": ("find_people", "people", "users"),
    "read_class_list": ("read_class_list", "channel", "member"),
    "seen_by": ("seen_by", "seen", "seen"),
    "create_space": ("create_space", "space", None),
    "add_space_channel": ("add_space_channel", "space", None),
    "set_roles": ("set_roles", "space", None),
    "join_space": ("join_space", "space", None),
    "spaces": ("spaces", "space", None),
    "space_members": ("space_members", "space", None),
    "check_move": ("check_move", "space", None),
    "trash": ("trash_space", "space", "trash"),
    "restore": ("restore", "trash", None),
    "delete_trashed": ("delete_trashed", "trash", None),
    "list_trash": ("trashed", "trash", None),
    "partners": ("partners", "export", None),
    "check_mentions": ("check_mentions", "publish", "say"),
    # Links other than a space's are issued by the administration commands, and opened in a browser.
    "create_link": ("create_invitation", "space", None),
    "links": ("links", "space", None),
    "revoke_link": ("revoke_link", "space", None),
    "check_link": ("check_link", "space", None),
    "accept_invitation": ("accept_invitation", None, None),
    "teachers": (None, None, None),  # for the administration command and the page
    "setup": ("set_up", None, None),
    "reset_password": ("reset_password", None, None),
    # Only `bulletin import` sends these, through the control socket.
    **dict.fromkeys(("import_user", "import_channel", "import_post", "imports"), (None, None, None)),
    # Only `bulletin user NAME export` and `erase` send these, in the same way.
    **dict.fromkeys(
        ("user_posts", "user_data", "accounts", "audit_export", "erase_user"), (None, None, None)
    ),
    # Single sign-on needs a browser, and `bulletin sso` uses the control socket.
    **dict.fromkeys(("sso", "sso_login", "terminal_token"), (None, None, None)),
    **dict.fromkeys(("sso_set", "sso_check", "sso_unlinked", "sso_release"), (None, None, None)),
    # Nobody scripts their own e-mail, and `bulletin mail` uses the control socket.
    **dict.fromkeys(("email", "set_email", "confirm_email", "email_options"), (None, None, None)),
    **dict.fromkeys(("request_reset", "stop_summaries"), (None, None, None)),
    **dict.fromkeys(("mail_status", "mail_set", "mail_test", "mail_send"), (None, None, None)),
    # These fill parts of the web UI that have no counterpart in a terminal.
    "about": ("about", None, None),
    "files": ("files", None, None),
    "reply_counts": ("reply_counts", None, None),
    "changes": (None, None, None),
    "subscribe_push": (None, None, None),
    "push_key": (None, None, None),
    "test_push": (None, None, None),
    "hook": (None, None, None),  # only the web role sends this
}


class TableTests(SynchronousTestCase):
    def test_every_operation_is_offered_by_every_client(self):
        self.assertEqual(
            {OPERATIONS_BY_NAME[name] for name in ENTRY_POINTS}, set(OPERATIONS_BY_NAME.values())
        )
        session = {name for command in slash_commands.COMMANDS for name in (command.name, *command.aliases)}
        offered = (set(dir(Board)), {command.name for command in Options.load_commands()}, session)
        for column, names in zip(zip(*ENTRY_POINTS.values(), strict=True), offered, strict=True):
            self.assertEqual(set(column) - {None} - names, set())
        self.assertEqual(
            {"delete-channel", "threaded", *(each.name for each in SUBCOMMANDS[1:])} - session, set()
        )


class SessionTests(SessionTestCase):
    def setUp(self):
        super().setUp()
        self.board = self.sockets.board = CoreBoard()
        self.board.do("login", user="bia")

    def test_private_conversation_supports_replies_files_reactions_and_edits(self):
        file = self.folder / "plan.txt"
        file.write_text("the plan")
        self.begin()
        self.board.do("message", user="bia", dst="ana", message="question")
        self.type("/with bia /reply #1 answer", f"/with bia /file {file} see", "/msg bia oops")
        self.type("/with bia react #1 ❤️", "/with bia /edit #2 read", "/with bia /delete #3")
        question, answer, attached, deleted = self.board.do("history", user="ana", com="bia")["messages"]
        self.assertEqual((answer["responde"], question["reacoes"]), (question["clock"], {"❤️": ["ana"]}))
        self.assertEqual((attached["message"], deleted["deleted"]), ("read\nplan.txt", True))
        self.type("/with bia /react #1 ❤", "/with bia /download #2")
        self.addCleanup(Path("plan.txt").unlink)
        self.assertEqual(Path("plan.txt").read_text(), "the plan")
        self.assertNotIn("reacoes", self.board.do("history", user="ana")["messages"][0])
        self.assertEqual(self.errors, [])
        self.type("/with bia /quit", "/with bia /delete", "/with bia /reply #9 x")
        self.assertEqual(len(self.errors), 3)

    def test_owner_can_configure_and_delete_a_channel_from_a_session(self):
        self.begin()
        self.type("/password")
        self.answer("a password", "a password")
        self.type("/create geral", "/title Turma A", "/keep-days 30", "/archive")
        settings = self.board.do("settings", channel="geral")
        settings = settings.get("ajustes", settings)
        self.assertEqual(
            (settings["titulo"], settings["guardar_dias"], settings["arquivado"]), ("Turma A", 30, True)
        )
        self.type("/create velho", "/trash velho", "/join geral", "/trash other", "/delete-channel other")
        self.assertEqual(self.board.do("channels")["channels"], ["geral"])
        self.type("/delete-channel geral")
        self.assertEqual(self.board.do("channels")["channels"], [])
