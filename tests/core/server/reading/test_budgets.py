"""Each operation keeps to its budget, on a board and on one with ten times as much of everything."""

import json

from bulletin.core.board.commands import token_id
from bulletin.core.wire import budgets
from bulletin.core.wire.operations import OPERATIONS_BY_NAME
from bulletin.simulation import store
from bulletin.storage.sql import tables
from tests.core.server.case import PHOTO, PLAN
from tests.core.server.push.test_push import KEYS, SERVICE, ScriptedGateway
from tests.core.server.set_up_case import SETUP, SETUP_KEY, SetUpBoardTestCase
from tests.support.memory_cluster import MemoryCluster

KEY, LINK = "bib_" + "k" * 32, "l" * 22
HERE, PAGE = {"channel": "geral"}, {"channel": "geral", "limit": 10}
FIRST, SKIP = HERE | {"seq": 1}, {"skip_bulk_deleted": True}
BY_OPERATOR = {"import_user", "import_channel", "import_post", "imports", "create_link"}
BY_OPERATOR |= {"user_posts", "audit_export", "erase_user"}

REQUESTS = (
    *(
        (name, {})
        for name in ("about", "users", "channels", "people", "settings", "busiest", "present", "login")
    ),
    *(("history", PAGE | extra) for extra in ({}, SKIP, SKIP | {"since": 20}, {"quotes": True})),
    *(("history", {"with": "bia", "limit": 10} | extra) for extra in ({}, SKIP)),
    ("history", {"limit": 10} | SKIP),
    *(
        ("search", {"text": text, "limit": 10})
        for text in ("pergunta", "spam", "from:bia", "in:geral pergunta")
    ),
    *(("thread", FIRST | PAGE | extra) for extra in ({}, SKIP | {"before": 10**9})),
    *(("threads", PAGE | extra) for extra in ({}, {"open": True}, {"by_last_reply": True}, {"before": 2})),
    ("reply_counts", HERE),
    ("mentions", {"limit": 10}),
    *(("unread", extra) for extra in ({}, {"uncounted": True}, {"private": True}, {"final": True})),
    ("updates", {"cursor": ..., "limit": 10}),
    ("changes", {}),
    ("settings", HERE),
    *(("find_people", {"limit": 10} | extra) for extra in ({"near": True}, HERE | {"matching": "pes"})),
    ("read_roster", {"text": "bia\ndora"}),
    ("partners", {}),
    ("check_mentions", HERE | {"text": "@bia"}),
    *(("upload", {"file": file, "size": 3, "part": 1, "data": "YWJj"}) for file in (PHOTO, PLAN)),
    ("cancel_upload", {"file": PLAN}),
    ("publish", HERE | {"message": "@bia", "reply": 1, "files": [{"id": PHOTO, "name": "a"}]}),
    ("download", {"file": PHOTO}),
    ("files", PAGE),
    ("message", {"dst": "bia", "message": "oi"}),
    *((name, FIRST) for name in ("pin", "resolve", "follow")),
    ("pins", HERE | {"summary_for": "ana"}),
    ("mark_thread", FIRST | {"thread": 1}),
    ("react", FIRST | {"emoji": "🎉"}),
    ("edit", FIRST | {"message": "outra"}),
    ("delete", HERE | {"seq": 2}),
    ("channel", {"channel": "novo"}),
    ("poll", {"channel": "novo", "question": "?", "options": ["a", "b"]}),
    ("vote", {"channel": "novo", "seq": 1, "options": [1]}),
    ("group", {"members": ["bia", "dora"]}),
    ("set", HERE | {"setting": "topico", "value": "a"}),
    ("create_webhook", HERE | {"name": "ci", "key": KEY}),
    ("check_webhook", HERE | {"key": KEY}),
    ("hook", HERE | {"user": "ci", "token": KEY, "message": "oi"}),
    ("webhooks", HERE),
    ("revoke_webhook", HERE | {"webhook": token_id(KEY)}),
    ("add_bot", {"name": "robo", "key": KEY}),
    ("bots", {}),
    ("revoke_bot", {"name": "robo"}),
    ("create_link", {"kind": "reset", "which": "dora", "key": LINK}),
    ("check_link", {"key": LINK}),
    ("links", {}),
    ("reset_password", {"user": "dora", "key": LINK, "password": "nova"}),
    ("create_link", {"kind": "invite", "key": KEY}),
    ("revoke_link", {"link": token_id(KEY)}),
    ("create_link", {"kind": "setup", "key": "z" * 22}),
    ("setup", SETUP | {"key": "z" * 22}),
    ("push_key", {}),
    ("subscribe_push", {"subscription": {"endpoint": f"{SERVICE}/phone", "keys": KEYS}}),
    ("test_push", {}),
    ("import_user", {"user": "eva", "source": "s", "verifier": "01"}),
    ("import_channel", {"channel": "antigo", "source": "s", "total": 1}),
    ("import_post", {"user": "eva", "channel": "antigo", "source": "s", "number": 1, "message": "oi"}),
    ("imports", {"source": "s"}),
    ("left_posts", {"limit": 10}),
    *((name, {"which": "caio"}) for name in ("user_posts", "audit_export")),
    ("delete_recent", {"which": "caio", "everything": True}),
    *(("erase_user", {"which": "pessoa 0"} | extra) for extra in ({}, {"posts": [["geral", 4]]})),
)


def count_results(reply):
    return max(
        [1, reply.get("deleted", 0), *(len(each) for each in reply.values() if isinstance(each, list))]
    )


class BudgetTests(SetUpBoardTestCase):
    def setUp(self):
        self.cluster = MemoryCluster(7, size=1)
        self.cluster.push_gateway = ScriptedGateway(self.cluster)
        self.cluster.form()
        self.administer("create_link", kind="setup", key=SETUP_KEY)
        self.ana = {"user": "ana", "token": self.done("setup", **SETUP)["token"]}
        self.bia, _ = ({"user": user, "token": self.token(user)} for user in ("bia", "dora"))
        self.steps = 0

    def fill(self, scale):
        """Write open threads, then many resolved ones, and end with a flood that is deleted."""
        self.cursor = self.done("updates", **self.ana)["cursor"]
        self.say(self.ana, "primeira")
        for number in range(20 * scale):
            person = {"user": f"pessoa {number}"}
            root = self.say(person, "pergunta para @ana")
            self.say({"user": "caio"}, "resposta", reply=root)
            self.say(person, "eu também", reply=1)
            self.done("react", **person, **FIRST, emoji="👍")
            self.done("message", user="caio", dst="ana", message="oi")
            if number > 10:
                self.done("resolve", **self.ana, **HERE, seq=root)
        self.undeleted = 60 * scale
        for number in range(50 * scale):
            self.say(self.bia, "spam @ana", reply=number % 2)
            self.done("message", **self.bia, dst="ana", message="spam")
        while self.done("delete_recent", **self.ana, which="bia", everything=True)["deleted"]:
            pass
        self.cluster.run(2)

    def count_steps(self):
        """Count SQLite's instructions in queries and writes, not where the simulation builds its index."""

        def step():
            self.steps += 1
            return False

        def counted(function):
            def call(first, *arguments):
                connections = {self.cluster.leader.disk.database}
                if hasattr(first, "query"):
                    connections.add(first.query(lambda connection: connection))
                for connection in connections:
                    connection.set_progress_handler(step, 1)
                result = function(first, *arguments)
                for connection in connections:
                    connection.set_progress_handler(None)
                return result

            return call

        for name in ("read_page", "run_query", "run_without_index"):
            self.patch(store, name, counted(getattr(store, name)))
        self.patch(tables, "write_rows", counted(tables.write_rows))

    def check(self, scale):
        self.fill(scale)
        self.count_steps()
        exceeded = []
        for name, given in REQUESTS:
            fields = {key: self.cursor if value is ... else value for key, value in given.items()}
            self.steps, budget = 0, OPERATIONS_BY_NAME[name].budget
            reply = (
                self.administer(name, **fields)
                if name in BY_OPERATOR
                else self.ask(name, **self.ana | fields)
            )
            self.assertNotIn("erro", reply, name)
            self.cluster.run(0.5)
            items = 1 if budget.item == "request" else count_results(reply)
            if budget is budgets.UNREAD:
                items += sum(len(channel["mentions"]) for channel in reply["channels"])
                for each in reply.get("conversations", ()):
                    items += each["count"] if each.get("private") else len(each["mentions"])
            if budget is budgets.THREAD_SUMMARIES:
                items = 3 * items if given == PAGE else self.undeleted
            size = len(json.dumps(reply))
            if self.steps > budget.steps * items or size > budget.reply_bytes * items:
                exceeded.append((name, given, f"{self.steps} steps and {size} bytes for {items} items"))
        self.assertEqual(exceeded, [])

    def test_every_operation_is_measured(self):
        self.assertEqual({OPERATIONS_BY_NAME[name] for name, _ in REQUESTS}, set(OPERATIONS_BY_NAME.values()))

    def test_board(self):
        self.check(1)

    def test_ten_times_as_large(self):
        self.check(10)
