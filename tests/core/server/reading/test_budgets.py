"""Each operation keeps to its budget, and costs no more with ten times as many strangers."""

import json

from bulletin.core.board.commands import token_id
from bulletin.core.operations import budgets
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from bulletin.core.server.admission.traffic import PERIOD_SECONDS
from tests.core.server.case import PHOTO, PLAN
from tests.core.server.push.push_case import KEYS, SERVICE, ScriptedGateway
from tests.core.server.set_up_case import SETUP, SETUP_KEY, SetUpBoardTestCase
from tests.support.cost_meter import CostMeter
from tests.support.id_tokens import ISSUER, PROVIDER, TokenIssuer
from tests.support.mail_gateway import ScriptedMail
from tests.support.memory_cluster import WALL, MemoryCluster

KEY, LINK = "bib_" + "k" * 32, "l" * 22
HERE, PAGE = {"channel": "geral"}, {"channel": "geral", "limit": 10}
CLASS = {"space": "calc"}
FIRST, SKIP = HERE | {"seq": 1}, {"skip_bulk_deleted": True}
BY_OPERATOR = {"import_user", "import_channel", "import_post", "imports", "create_link"}
BY_OPERATOR |= {"user_posts", "user_data", "audit_export", "erase_user"}
BY_OPERATOR |= {"mail_set", "mail_send", "mail_test", "mail_status"}
BY_OPERATOR |= {"set_period", "preview_period"}
BY_OPERATOR |= {"sso_set", "sso_check", "accounts"}

WHOLE_BOARD = [
    (name, {}) for name in ("users", "channels", "people", "settings", "sso_unlinked", "accounts", "teachers")
] + [("public_channels", {})]
"""Without a filter, these list other people's names."""
WHOLE_BOARD += [
    ("preview_contact", {"contact": "colegas"}),
    ("preview_period", {"kind": "channels", "days": 30}),
]

SEARCH_EVERYWHERE = {"user_posts", "user_data", "delete_recent", "erase_user"}
"""Administrators' operations that look for what one person has left anywhere."""

GROWTH_MAX = 1.2
SLACK = {"steps": 150, "lines": 150, "memory": 4096, "bytes": 100}
"""Less than a loop over the added strangers would cost."""

REQUESTS = (
    *WHOLE_BOARD,
    *((name, {}) for name in ("about", "busiest", "warnings", "present", "login")),
    *((name, {"mine": True}) for name in ("channels", "settings")),
    ("channels", {"which": "geral"}),
    ("people", {"which": "bia"}),
    ("check_contact", {"with": "bia"}),
    *(
        ("find_people", {"limit": 10} | extra)
        for extra in ({"names": ["bia"]}, {"manage": True, "matching": "bi"})
    ),
    *(("history", PAGE | extra) for extra in ({}, SKIP, SKIP | {"since": 20}, {"quotes": True})),
    *(("history", {"with": "bia", "limit": 10} | extra) for extra in ({}, SKIP)),
    ("history", {"limit": 10} | SKIP),
    *(
        ("search", {"text": text, "limit": 10})
        for text in ("pergunta", "spam", "from:bia", "in:geral pergunta", "in:ger", "alheio")
    ),
    *(("thread", FIRST | PAGE | extra) for extra in ({}, SKIP | {"before": 10**9})),
    *(("threads", PAGE | extra) for extra in ({}, {"open": True}, {"by_last_reply": True}, {"before": 2})),
    ("unanswered", HERE),
    ("close_matches", {"text": "perguntas alheias", "limit": 10}),
    ("close_matches", {"text": "pregunta", "limit": 10}),
    ("reply_counts", HERE),
    ("mentions", {"limit": 10}),
    *(("unread", extra) for extra in ({}, {"uncounted": True}, {"private": True}, {"final": True})),
    ("updates", {"cursor": ..., "limit": 10}),
    ("changes", {"cursor": ..., "caches_people": True}),
    ("settings", HERE),
    *(("find_people", {"limit": 10} | extra) for extra in ({"near": True}, HERE | {"matching": "pes"})),
    ("read_class_list", {"text": "bia\ndora"}),
    ("partners", {}),
    ("set_handle", {"name": "plantao", "members": ["bia"]}),
    ("set_profile", {"remove": ["about"]}),
    ("handle", {"name": "plantao"}),
    ("check_mentions", HERE | {"text": "@bia @plantao"}),
    *(("upload", {"file": file, "size": 3, "part": 1, "data": "YWJj"}) for file in (PHOTO, PLAN)),
    ("cancel_upload", {"file": PLAN}),
    ("publish", HERE | {"message": "@bia", "reply": 1, "files": [{"id": PHOTO, "name": "a"}]}),
    ("download", {"file": PHOTO}),
    ("files", PAGE),
    ("message", {"dst": "bia", "message": "oi"}),
    *((name, FIRST) for name in ("pin", "resolve", "keep_waiting", "follow", "mark_thread_unread")),
    ("accept", HERE | {"seq": 4}),
    ("pins", HERE | {"summary_for": "ana"}),
    ("mark_thread", FIRST | {"thread": 1}),
    ("mark_read", {"positions": "- 0 1 geral", "unmark": True}),
    ("react", FIRST | {"emoji": "🎉"}),
    ("edit", FIRST | {"message": "outra"}),
    ("check_report", HERE | {"author": "caio"}),
    ("report", HERE | {"seq": 3}),
    ("reports", {}),
    ("set", {"setting": "provas_dias", "value": 185}),
    ("close_report", {"report": ..., "delete": True}),
    ("kept_reports", {}),
    ("keep_report", {"report": ..., "days": 0}),
    ("delete", HERE | {"seq": 2}),
    ("channel", {"channel": "novo"}),
    ("poll", {"channel": "novo", "question": "?", "options": ["a", "b"]}),
    ("vote", {"channel": "novo", "seq": 1, "options": [1]}),
    ("close_poll", {"channel": "novo", "seq": 1}),
    ("save", {"channel": "novo", "seq": 1}),
    ("remind", {"channel": "novo", "seq": 1, "at": WALL + 86_400}),
    ("saved", {}),
    *(("schedule", {"dst": "bia", "message": "oi", "at": WALL + 86_400}) for _ in range(2)),
    ("later", {}),
    *((name, {"number": ...}) for name in ("reschedule", "send_scheduled", "unschedule")),
    *(("set", {"channel": "novo", "setting": name, "value": True}) for name in ("fios", "anonimas")),
    ("ask_anonymously", {"channel": "novo", "message": "oi"}),
    ("reveal_asker", {"channel": "novo", "seq": 2}),
    ("channel", {"channel": "mural", "private": True, "announcements": True}),
    ("publish", {"channel": "mural", "message": "prova"}),
    ("seen_by", {"channel": "mural", "seq": 1}),
    ("create_space", CLASS | {"members": ["bia"]}),
    ("add_space_channel", CLASS | {"title": "Lab"}),
    ("set_roles", CLASS | {"members": ["dora"]}),
    ("spaces", {}),
    ("space_members", CLASS),
    ("preview_change", HERE | {"keep_days": 1, "keep_posts": 1}),
    ("check_move", CLASS | {"channel": "mural"}),
    ("create_link", CLASS | {"kind": "join", "key": "j" * 22}),
    ("join_space", {"key": "j" * 22}),
    ("trash", {"channel": CLASS["space"], "whole_space": True}),
    ("list_trash", {}),
    ("restore", {"channel": CLASS["space"]}),
    ("home", {}),
    ("trash", {"channel": CLASS["space"], "whole_space": True}),
    ("delete_trashed", {"channel": CLASS["space"]}),
    ("group", {"members": ["bia", "dora"]}),
    ("set", HERE | {"setting": "topico", "value": "a"}),
    ("create_webhook", HERE | {"name": "ci", "key": KEY}),
    ("check_webhook", HERE | {"key": KEY}),
    ("hook", HERE | {"user": "ci", "token": KEY, "message": "oi"}),
    ("webhooks", HERE),
    ("preview_removal", HERE | {"members": ["bia"]}),
    ("revoke_webhook", HERE | {"webhook": token_id(KEY)}),
    ("add_bot", {"name": "robo", "key": KEY}),
    *((name, {}) for name in ("bots", "grants", "lockouts", "extend_login", "end_logins")),
    ("revoke_bot", {"name": "robo"}),
    ("create_link", {"kind": "reset", "which": "dora", "key": LINK}),
    ("check_link", {"key": LINK}),
    ("links", {}),
    ("create_link", {"kind": "invite", "key": "t" * 22, "teacher": True}),
    ("accept_invitation", {"key": "t" * 22}),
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
    ("set", {"setting": "pagina", "value": "https://board.invalid"}),
    ("mail_set", {"on": True}),
    ("mail_test", {"email": "ana@school.invalid"}),
    ("set_email", {"email": "ana@school.invalid", "password": SETUP["password"]}),
    *((name, {}) for name in ("confirm_email", "email", "email_options", "stop_summaries")),
    *((name, {}) for name in ("mail_send", "mail_status")),
    ("request_reset", {"which": "ana"}),
    ("sso_set", PROVIDER),
    ("sso_check", {"issuer": ISSUER}),
    ("sso", {}),
    ("sso_unlinked", {}),
    ("sso_login", {"user": "aluna", "create": True}),
    ("set", {"setting": "banido", "which": "aluna", "value": True}),
    ("sso_release", {"which": "aluna"}),
    ("terminal_token", {"key": "bib_" + "t" * 32}),
    ("left_posts", {"limit": 10}),
    *((name, {"kind": "channels", "days": 30}) for name in ("preview_period", "set_period")),
    *((name, {"which": "caio"}) for name in ("user_posts", "user_data", "audit_export")),
    ("delete_recent", {"which": "caio", "everything": True}),
    *(("erase_user", {"which": "pessoa 0"} | extra) for extra in ({}, {"posts": [["geral", 4]]})),
)


def count_items(budget, reply):
    """Count what a budget is proportional to. Only the reply tells, so the board's size can't."""
    if budget.item == "request":
        return 1
    items = max(
        [1, reply.get("deleted", 0), *(len(each) for each in reply.values() if isinstance(each, list))]
    )
    if budget is budgets.SEARCH:
        items += 1  # the one readable channel
    if budget is budgets.UNREAD:
        items += sum(len(channel["mentions"]) for channel in reply["channels"])
        for each in reply.get("conversations", ()):
            items += each["count"] if each.get("private") else len(each["mentions"])
    if budget is budgets.THREAD_SUMMARIES:
        items += sum(thread["replies"] for thread in reply.get("threads", ()))
        items += sum(1 + count for count in reply.get("replies", {}).values())
    return max(items, sum(len(delivery["events"]) for delivery in reply.get("deliveries", ())))


class BudgetTests(SetUpBoardTestCase):
    maxDiff = None

    def setUp(self):
        self.meter = CostMeter(self)

    def start_board(self):
        self.cluster = MemoryCluster(7, size=1)
        self.cluster.push_gateway = ScriptedGateway(self.cluster)
        self.cluster.mail_gateway = ScriptedMail(self.cluster)
        self.provider = TokenIssuer(lambda: WALL + self.cluster.time)
        self.cluster.fetch_keys = self.provider.fetch_keys
        self.cluster.form()
        self.administer("create_link", kind="setup", key=SETUP_KEY)
        self.ana = {"user": "ana", "token": self.done("setup", **SETUP)["token"]}
        self.bia, _ = ({"user": user, "token": self.token(user)} for user in ("bia", "dora"))

    def fill(self, scale):
        """Write open threads, then many resolved ones, and end with a flood that is deleted."""
        self.cursors = {"updates": self.done("updates", **self.ana)["cursor"]}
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
        for number in range(50 * scale):
            self.say(self.bia, "spam @ana", reply=number % 2)
            self.done("message", **self.bia, dst="ana", message="spam")
        while self.done("delete_recent", **self.ana, which="bia", everything=True)["deleted"]:
            pass
        self.cluster.run(2)

    def add_strangers(self, count):
        """Add accounts, each with a private channel, a group and a conversation that ``ana`` can't read."""
        names = [f"estranho {number}" for number in range(count)]
        strangers = [{"user": name, "token": self.token(name)} for name in names]
        for number, stranger in enumerate(strangers):
            channel = f"turma {number}"
            self.done("channel", **stranger, channel=channel, private=True, threads=True)
            if number % 2:
                self.change(stranger, "espaco", channel, channel=channel)
                self.change(stranger, "titulo", "Dúvidas", channel=channel)
            self.say(stranger, "@todos pergunta de um assunto alheio", channel)
            self.done("group", **stranger, members=[names[number - 1], names[number - 2]])
            self.done("message", **stranger, dst=names[number - 1], message="alheio")
        self.cluster.run(
            2 * PERIOD_SECONDS
        )  # until the rate limit and the traffic counts have forgotten them

    def add_recent_changes(self):
        self.cursors["changes"] = self.done("changes", **self.ana)["cursor"]
        for _ in range(3):
            seq = self.say({"user": "caio"}, "nova")
        self.done("react", user="caio", **HERE, seq=seq, emoji="👍")
        self.done("message", user="caio", dst="ana", message="oi")
        self.cluster.run(2)

    def measure(self, scale, strangers):
        """Return the cost of each request on a new board, and check it against the operation's budget."""
        self.start_board()
        self.add_strangers(strangers)
        self.fill(scale)
        self.add_recent_changes()
        costs, exceeded = [], []
        for name, given in REQUESTS:
            if "number" in given and given["number"] is ...:
                self.cursors[name] = self.done("later", **self.ana)["scheduled"][-1]["number"]
            fields = {key: self.cursors[name] if value is ... else value for key, value in given.items()}
            fields |= self.provider.proof("1") if name == "sso_login" else {}
            fields |= self.bia if name == "ask_anonymously" else {}
            if name == "confirm_email":
                fields["code"] = self.cluster.mail_gateway.accepted[-1].content.code
            elif name == "stop_summaries":
                fields["key"] = self.cluster.leader.replica.board.settings.mail.email_of("ana").key
            with self.meter.measure(self.cluster.leader.disk.database) as cost:
                if name in BY_OPERATOR:
                    reply = self.administer(name, **fields)
                else:
                    reply = self.ask(name, **self.ana | fields)
                self.cluster.run(0.5)
            self.assertNotIn("erro", reply, name)
            if name == "reports":
                self.cursors["close_report"] = self.cursors["keep_report"] = reply["reports"][0]["id"]
            if ... in given.values():
                self.assertGreater(cost["steps"], 0, f"the cursor of {name} selects no post")
            cost["bytes"], budget = len(json.dumps(reply)), OPERATIONS_BY_NAME[name].budget
            items = count_items(budget, reply)
            if budget is budgets.BATCH:
                items += 2 * strangers
            others_names = (
                json.dumps(reply["settings"]["privados"]) if (name, given) == ("settings", {}) else ""
            )
            # The settings are in the reply twice, under both of their names.
            is_too_large = cost["bytes"] - 2 * len(others_names) > budget.reply_bytes * items
            if cost["steps"] > budget.steps * items or is_too_large:
                exceeded.append((name, given, cost, f"for {items} items"))
            costs.append(cost)
        self.assertEqual(exceeded, [])
        return costs

    def test_every_operation_is_measured(self):
        self.assertEqual({OPERATIONS_BY_NAME[name] for name, _ in REQUESTS}, set(OPERATIONS_BY_NAME.values()))

    def test_ten_times_as_many_own_posts(self):
        self.measure(10, strangers=3)

    def test_ten_times_as_many_strangers(self):
        few, many = self.measure(1, strangers=12), self.measure(1, strangers=120)
        grown = [
            (request, unit, before[unit], after[unit])
            for request, before, after in zip(REQUESTS, few, many, strict=True)
            if request not in WHOLE_BOARD and request[0] not in SEARCH_EVERYWHERE
            for unit, slack in SLACK.items()
            if after[unit] > GROWTH_MAX * before[unit] + slack
        ]
        self.assertEqual(grown, [])
