"""Tests that a page of posts that wait to be written equals the page that the tables have later."""

from collections import Counter
from random import Random

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.board.state_machine import StateMachine
from bulletin.core.server import replica
from bulletin.core.server.reading.unwritten import UnwrittenOutcomes
from tests.core.board.command_builders import Driver, create, publish
from tests.core.server.set_up_case import SetUpBoardTestCase

TEXTS = "oi", "@bia olhe", "@ana sim", "@todos atenção", "ana@example.org", "x" * 60_000


class UnwrittenPagesTests(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.server = self.cluster.leader

    def hold_writes(self):
        self.cluster.run(1.5)
        self.patch(replica, "WRITE_DELAY_SECONDS", 1000.0)

    def test_new_post_is_read_without_the_disk(self):
        self.hold_writes()
        seq = self.say(self.ana, "aviso")
        self.server.hang_disk()
        self.assertEqual(self.texts(**self.bia, channel="geral", since=seq - 1), ["aviso"])
        self.server.free_disk()

    def test_new_post_is_refused_to_those_who_may_not_read_it(self):
        self.private_channel("segredo")
        self.hold_writes()
        self.say(self.ana, "prova", "segredo")
        self.refused("sem_permissao", "history", **self.bia, channel="segredo", since=0)

    def test_post_of_an_old_log_entry_gets_its_mentions_from_the_tables(self):
        board = StateMachine.empty(9, 9)
        buffer, query = UnwrittenOutcomes(board), PageQuery(StreamKind.CHANNEL, "geral", None, 0, None, 1)
        commands = create("1", "geral"), publish("2", "ana", "geral", "@ana oi", revision=0)
        buffer.outcomes += Driver(board).apply_entry(*commands)
        self.assertEqual((board.last_seq("geral"), buffer.page(query)), (1, None))

    def test_generated_pages_equal_those_of_the_tables(self):
        rng, board, sources = Random(1), self.server.replica.board, Counter()
        self.change(self.ana, "guardar_posts", 3, channel="geral")
        outcomes, apply = [], board.apply
        self.patch(board, "apply", lambda *command: outcomes.append(apply(*command)) or outcomes[-1])
        for _ in range(60):
            buffer = UnwrittenOutcomes(board)
            for _ in range(3):  # The buffer is read while it grows.
                for _ in range(rng.randrange(1, 6)):
                    self.write_something(rng)
                self.cluster.run(rng.choice((0, 0, 0, 5)))  # Old posts are purged meanwhile.
                buffer.outcomes += outcomes
                outcomes.clear()
                for query in (self.some_query(rng) for _ in range(10)):
                    self.cluster.until(lambda: self.server.replica.written == self.server.replica.applied)
                    page = buffer.page(query)
                    sources["tables" if page is None else "buffer" if page.posts else "empty"] += 1
                    if page is not None:
                        self.assertEqual(page, self.page_of_tables(query), query)
        self.assertGreater(min(sources["buffer"], sources["tables"]), 150, sources)

    def page_of_tables(self, query):
        pages = []
        self.server.store.page(query, pages.append)
        self.cluster.until(lambda: pages)
        return pages[0]

    def head(self, stream):
        return self.server.replica.board.streams.by_name[stream].seq

    def write_something(self, rng):
        """Send a random write. It doesn't matter that some are refused."""
        who, text = rng.choice((self.ana, self.bia, self.caio)), rng.choice(TEXTS)
        seq, private_seq = (max(1, self.head(name) - rng.randrange(3)) for name in ("geral", "bia"))
        here = {**self.ana, "channel": "geral"}
        post = "publish", {**who, "channel": "geral", "message": text}
        message = "message", {**who, "to": "bia", "message": text}
        service, fields = rng.choice(
            [
                *[post] * 8,
                *[message] * 4,
                ("publish", {**post[1], "timestamp": "2020-01-01T00:00:00Z"}),
                ("publish", {**post[1], "reply": seq}),
                ("poll", {**here, "question": text, "options": ["a", "b"]}),
                ("edit", {**here, "seq": seq, "message": "corrigido"}),
                ("edit", {**self.ana, "to": "bia", "seq": private_seq, "message": "corrigido"}),
                ("delete", {**here, "seq": seq}),
                ("delete_recent", {**self.ana, "which": "caio"}),
            ]
        )
        self.ask(service, **fields)

    def some_query(self, rng):
        kind, name = rng.choice(((StreamKind.CHANNEL, "geral"), (StreamKind.INBOX, "bia")))
        since, before = (rng.choice((None, max(0, self.head(name) + 2 - rng.randrange(7)))) for _ in range(2))
        skipped = {name: self.server.replica.board.settings.posts.bulk_deleted(name)}
        return PageQuery(
            kind,
            name,
            rng.choice((*[None] * 5, "ana")) if kind is StreamKind.INBOX else None,
            since,
            before,
            rng.choice((1, 2, 50)),
            with_quotes=rng.random() < 0.5,
            skipped=rng.choice((None, skipped)),
        )
