"""Tests that two devices, after any changes, reading, outages and reloads, equal a fresh load and a model.

Node runs the page's own modules (``unit/convergence.js``). It sends its requests through this test to a web role and
three servers in memory, and the board changes between any two of them.

A second script (``unit/team-reader.js``) reads a team's channel at random, and then in order.
"""

import json
import subprocess
from functools import partial
from math import inf
from pathlib import Path
from random import Random

from bulletin.core.board.access.joinable import is_outside
from bulletin.core.board.handlers.arrivals import arrival_of, starting_position
from bulletin.core.board.handlers.read_positions import stored_position
from bulletin.core.board.settings import THREADED
from bulletin.core.server.feed import journal, query
from tests.browser.unread_model import unread_model, unread_posts
from tests.roles.web.feed_case import FeedTestCase
from tests.support.optional import NODE

SCRIPT = Path(__file__).parent / "unit" / "convergence.js"
CHANNELS = ("geral", "geral", "geral", "sala", "breve")
ROUNDS = 12
READER_SCRIPT = SCRIPT.with_name("team-reader.js")
READER_STEPS = 120


class ConvergenceTests(FeedTestCase):
    has_space = False
    has_joining = False
    is_team = False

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

    def test_while_a_space_changes(self):
        self.done("create_space", **self.ana, space="turma", members=["bia"])
        # Without threads, a list reloads instead of following the events.
        self.done("set", **self.ana, channel="geral", setting="fios", value=True)
        self.has_space = True
        self.converge(seed=1)

    def test_on_a_teams_board(self):
        self.change(self.ana, "finalidade", "equipe")
        self.is_team = True
        self.converge(seed=4)

    def test_while_people_join_and_leave(self):
        self.change(self.ana, "politica", "convite")
        self.change(self.ana, "adesao", True)
        self.has_joining = True
        self.converge(seed=5)

    def converge(self, seed):
        self.ask("publish", **self.ana, channel="geral", message="The page keeps this thread open")
        self.rng, self.stream, self.delivered = Random(seed), self.open(self.bia), 0
        self.is_changing, self.intended = True, []
        command = [NODE.path, SCRIPT, str(ROUNDS)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as node:
            self.addCleanup(node.kill)
            compared = 0
            groups = set()
            for line in node.stdout:
                call = json.loads(line)
                if "states" in call:
                    self.compare(call["states"])
                    compared += 1
                    groups.add(json.dumps(call["states"][0]["groups"]))
                print(json.dumps(self.answer(call)), file=node.stdin, flush=True)
        self.assertEqual((node.returncode, compared), (0, ROUNDS))
        self.assertGreater(len(groups), 2, "groups should have come and gone")

    def answer(self, call):
        if "url" in call:
            return self.fetch(call["url"], call.get("body"))
        if "calm" in call:
            return self.next_batches(call["calm"])
        if call.get("intended"):
            self.intended.append((call["name"][1:], tuple(call["intended"])))
        return [self.choose_action() for _ in range(3)] if "choose" in call else None

    def choose_action(self):
        rng, name = self.rng, self.rng.choice(("#geral", "#geral", "@ana"))
        last = self.cluster.leader.replica.board.last_seq("geral" if name == "#geral" else "bia")
        seq = max(1, last - rng.randrange(8))
        action = rng.choices(("see", "mark", "save", "reload"), (6, 3, 6, 1))[0] if last else "save"
        root = rng.choice((None, None, 0, 1, seq)) if name == "#geral" else None
        choice = {"device": rng.randrange(2), "action": action, "outage": rng.random() < 0.4}
        return choice | {"name": name, "seq": seq, "root": root}

    def compare(self, states):
        for state in states[:-1]:
            for key, value in state.items():
                self.assertEqual({key: value}, {key: states[-1][key]})
        settings = self.cluster.leader.replica.board.settings
        # An arrival outlasts the role in a channel that has become public, since the user still reads it.
        readable = settings.channels.readable_by("bia")
        starts = {name: starting_position(settings, name, "bia").seq for name in readable}
        joins = {
            name: starts.pop(name)
            for name in list(starts)
            if arrival_of(settings, name, "bia").keeps_mentions
        }

        def joined_at(name):
            if is_outside(settings, "bia", name):
                return inf
            generation, _ = stored_position(settings, "bia", name) or (0, 0)
            return 0 if generation > arrival_of(settings, name, "bia").generation else joins.get(name, 0)

        def omits_replies(name):
            is_plain = not settings.get(THREADED, name) and not name.startswith("grupo-")
            return self.is_team and is_plain and levels.get(name) != "tudo"

        ask = partial(self.done, **self.bia)
        levels = ask("settings")["settings"]["avisos"]
        expected = unread_model(ask, "bia", lambda name: starts.get(name, 0), joined_at, omits_replies)
        self.assertEqual(states[-1]["unread"], expected)
        for name, position in self.intended:
            self.assertGreaterEqual(stored_position(settings, "bia", name) or (0, 0), position)

    def fetch(self, url, body):
        authorization = f"Bearer {self.bia['token']}"
        response = self.request(f"/{url}", body=body and json.loads(body), Authorization=authorization)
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
        return [
            {"batch": batch, "lost": [not is_calm and rng.random() < 0.2 for _ in range(2)]}
            for batch in batches
        ]

    def change_something(self):
        """Make a random write, which may be refused."""
        rng = self.rng
        who, channel, text = rng.choice((self.ana, self.bia)), rng.choice(CHANNELS), f"texto {rng.random()}"
        mention = rng.choice(("", "", " @bia"))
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

        def space_changes():
            return (
                setting("espaco", flag and "turma", channel=rng.choice(("sala", "breve", "turma-conversa"))),
                setting("papel", flag and "membro", which="bia", channel="turma"),
                setting("titulo_espaco", flag and text, channel="turma"),
                setting("arquivado", flag, channel="turma", whole_space=True),
            )

        def membership_changes():
            return (
                *[("set_roles", who | {"space": channel, "members": ["bia"]})] * 2,
                *[setting("papel", None, which="bia", **self.bia)] * 2,
                setting("para_todos", rng.random() < 0.3),
                ("publish", self.ana | {"channel": channel, "message": f"@all {text}"}),
            )

        service, fields = rng.choice(
            (
                *[
                    (
                        "publish",
                        who
                        | {"channel": channel, "message": text + mention, "reply": rng.choice((None, seq))},
                    )
                ]
                * 6,
                *[("react", who | post | {"emoji": rng.choice("👍🎉"), "remove": rng.random() < 0.3})] * 3,
                ("edit", who | post | {"message": text + mention}),
                ("delete", who | post),
                *[("resolve", self.ana | post | {"remove": rng.random() < 0.4})] * 2,
                ("keep_waiting", who | post | {"remove": rng.random() < 0.2}),
                ("accept", who | post | {"remove": rng.random() < 0.3}),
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
                *(space_changes() if self.has_space else ()),
                *(membership_changes() if self.has_joining else ()),
                setting("removido", True, channel="breve"),
                setting("privado", flag, channel=rng.choice(("sala", "breve"))),
                setting("papel", flag and rng.choice(("membro", "moderador")), which="bia"),
            )
        )
        self.ask(service, **fields)


class TeamReaderTests(FeedTestCase):
    """No post for the reader becomes read unseen, the page counts like the board, and reading reaches zero."""

    def test_with_the_list_position(self):
        self.read(seed=1)

    def test_with_another_week(self):
        self.read(seed=2)

    def read(self, seed):
        self.rng, self.posts, self.for_reader, self.replies = Random(seed), [], set(), set()
        self.colleagues = [self.ana, *({"user": user, "token": self.token(user)} for user in ("dora", "edu"))]
        self.change(self.ana, "finalidade", "equipe")
        self.stream, self.delivered = self.open(self.bia), 0
        for _ in range(130):
            self.write()
        command = [NODE.path, READER_SCRIPT, str(READER_STEPS), str(seed)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as node:
            self.addCleanup(node.kill)
            for line in node.stdout:
                print(json.dumps(self.answer(json.loads(line))), file=node.stdin, flush=True)
        self.assertEqual(node.returncode, 0)
        self.assertEqual(unread_model(partial(self.done, **self.bia), "bia", lambda _: 0), {})
        self.assertGreater(len(self.for_reader), 30)

    def answer(self, call):
        if "url" in call:
            body, authorization = call.get("body"), f"Bearer {self.bia['token']}"
            response = self.request(
                f"/{call['url']}", body=body and json.loads(body), Authorization=authorization
            )
            return {"status": response.status, "body": response.body.decode()}
        if "seen" in call:
            return self.check(**call)
        for _ in range(call["posts"]):
            self.write()
        self.pass_time(2.1)
        batches = [data for name, data in self.stream.events if name == "changes"]
        batches, self.delivered = batches[self.delivered :], len(batches)
        return batches

    def check(self, seen, count, steps):
        ask = partial(self.done, **self.bia)
        unread = {seq for _, seq, _ in unread_posts(ask, "bia", lambda _: 0)}
        self.for_reader = {post["seq"] for post in ask("mentions", limit=500)["messages"]}
        self.assertEqual(self.for_reader - unread - set(seen), set(), steps)
        (state,) = (each for each in ask("unread", final=True)["conversations"] if each["name"] == "geral")
        marked = set(state.get("marked", ()))
        self.assertEqual(state.get("count", 0), len(unread | marked), steps)
        self.assertEqual(count, len((unread - (self.replies - self.for_reader)) | marked), steps)

    def write(self):
        rng = self.rng
        who = self.bia if rng.random() < 0.04 else rng.choice(self.colleagues)
        text = "@bia look" if rng.random() < 0.05 else "text"
        fields = {}
        if self.posts and rng.random() < 0.8:
            fields["reply"], author = rng.choice(self.posts)
            text = rng.choice((text, f"@{author} {text}"))  # as with Reply
        elif who is self.ana and rng.random() < 0.2:
            text = "@all look"
        seq = self.done("publish", **who, channel="geral", message=text, **fields)["seq"]
        self.posts.append((seq, who["user"]))
        if fields:
            self.replies.add(seq)
