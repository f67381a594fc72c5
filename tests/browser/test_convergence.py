"""Tests that the page's state after any sequence of changes, losses and reconnects equals a fresh load.

Node runs the page's own modules (``unit/convergence.js``). It sends its requests through this test to a web role and
three servers in memory, and the board changes between any two of them.
"""

import json
import subprocess
from pathlib import Path
from random import Random

from bulletin.core.server.feed import journal, query
from tests.roles.web.test_feed import FeedTestCase
from tests.support.optional import NODE

SCRIPT = Path(__file__).parent / "unit" / "convergence.js"
CHANNELS = ("geral", "geral", "geral", "sala", "breve")
ROUNDS = 12


class ConvergenceTests(FeedTestCase):
    def setUp(self):
        super().setUp()
        self.colleagues = [self.ana, self.bia]
        self.colleagues += ({"user": user, "token": self.token(user)} for user in ("dora", "edu"))

    def test_on_an_open_board(self):
        self.converge(seed=1)

    def test_on_an_invite_only_board_whose_servers_forget_quickly(self):
        self.change(self.ana, "politica", "convite")
        self.patch(journal, "CHANGES_MAX", 8)
        self.converge(seed=2)

    def test_when_replies_have_no_room_for_posts(self):
        self.patch(query, "READS_MAX", 1)
        self.converge(seed=3)

    def converge(self, seed):
        self.ask("publish", **self.ana, channel="geral", message="The page keeps this thread open")
        self.rng, self.stream, self.delivered = Random(seed), self.open(self.bia), 0
        self.is_changing = True
        command = [NODE.path, SCRIPT, str(ROUNDS)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as node:
            self.addCleanup(node.kill)
            compared = 0
            groups = set()
            for line in node.stdout:
                call = json.loads(line)
                if "states" in call:
                    self.assertEqual(*call["states"])
                    compared += 1
                    groups.add(json.dumps(call["states"][0]["groups"]))
                answer = self.fetch(call["url"]) if "url" in call else self.next_batches(call.get("calm"))
                print(json.dumps(answer), file=node.stdin, flush=True)
        self.assertEqual((node.returncode, compared), (0, ROUNDS))
        self.assertGreater(len(groups), 2, "groups should have come and gone")

    def fetch(self, url):
        response = self.request(f"/{url}", Authorization=f"Bearer {self.bia['token']}")
        if self.is_changing and self.rng.random() < 0.5:
            self.change_something()
        return {"status": response.status, "body": response.body.decode()}

    def next_batches(self, is_calm):
        """Change the board, and return the batches that reach the page. When it is calm, nothing changes or is lost."""
        rng, self.is_changing = self.rng, not is_calm
        for _ in range(0 if is_calm else rng.randrange(12)):
            self.change_something()
            self.relay(rng.choice((0, 0.05)), lose=lambda: rng.random() < 0.5)
        if is_calm or rng.random() < 0.3:
            self.pass_time(2.1 if is_calm else 0)
            self.stream.transport.loseConnection()
            self.stream, self.delivered = self.open(self.bia), 0
        batches = [data for name, data in self.stream.events if name == "changes"]
        batches, self.delivered = batches[self.delivered :], len(batches)
        return [batch for batch in batches if is_calm or rng.random() < 0.8]

    def change_something(self):
        """Make a random write, which may be refused."""
        rng = self.rng
        who, channel, text = rng.choice((self.ana, self.bia)), rng.choice(CHANNELS), f"texto {rng.random()}"
        last = self.cluster.leader.replica.board.streams.by_name
        seq = max(1, last[channel].seq - rng.randrange(5)) if channel in last else 1
        seq = rng.choice((seq, seq, seq, 1, rng.randint(1, seq)))
        post, other = {"channel": channel, "seq": seq}, "bia" if who is self.ana else "ana"
        message = {"to": other, "seq": max(1, last[other].seq - rng.randrange(2))}
        flag = rng.choice((True, None))
        members = rng.sample(self.colleagues, 3)
        group = rng.choice(sorted(name for name in last if name.startswith("grupo-"))[:4] or ["geral"])

        def setting(name, value, **fields):
            return "set", self.ana | {"setting": name, "value": value, "channel": channel} | fields

        service, fields = rng.choice(
            (
                *[("publish", who | {"channel": channel, "message": text, "reply": rng.choice((None, seq))})]
                * 6,
                *[("react", who | post | {"emoji": rng.choice("👍🎉"), "remove": rng.random() < 0.3})] * 3,
                ("edit", who | post | {"message": text}),
                ("delete", who | post),
                *[("resolve", self.ana | post | {"remove": rng.random() < 0.4})] * 2,
                ("follow", self.bia | post | {"remove": not flag}),
                ("mark_thread", self.bia | post | {"thread": rng.choice((0, 1, seq))}),
                ("message", who | {"to": other, "message": text}),
                ("edit", who | message | {"message": text}),
                ("delete", who | message),
                (
                    "react",
                    (self.bia if who is self.ana else self.ana)
                    | message
                    | {"emoji": "👍", "remove": not flag},
                ),
                ("channel", self.ana | {"channel": channel}),
                *[("group", members[0] | {"members": [member["user"] for member in members[1:]]})] * 2,
                *[("publish", members[0] | {"channel": group, "message": text})] * 3,
                *[setting("papel", None, channel=group, which=members[0]["user"], **members[0])] * 2,
                ("set", self.bia | {"setting": "lido", "which": "geral", "value": seq - 1}),
                ("login", {"user": f"aluno{rng.choice('abcdef')}"}),
                (
                    "set",
                    self.bia
                    | {
                        "setting": "lido",
                        "which": channel,
                        "value": last[channel].seq if channel in last else 0,
                    },
                ),
                (
                    "set",
                    self.bia | {"setting": "avisos", "which": channel, "value": rng.choice(("tudo", None))},
                ),
                ("set", who | {"setting": "apelido", "value": rng.choice((f"Nome de {who['user']}", None))}),
                setting("nome", text),
                setting("banido", flag, which="caio"),
                setting("titulo", flag and f"Título de {channel}"),
                setting("anuncios", flag, channel="breve"),
                setting("fios", flag),
                setting("arquivado", flag, channel="breve"),
                setting("removido", True, channel="breve"),
                setting("privado", flag, channel=rng.choice(("sala", "breve"))),
                setting("papel", flag and rng.choice(("membro", "moderador")), which="bia"),
            )
        )
        self.ask(service, **fields)
