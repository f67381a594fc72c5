"""What every store does: the same tests for the one on a disk and for its twin in memory."""

import attrs
import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.history import PageQuery
from bulletin.core.board.outcome import StreamKind
from bulletin.core.board.state_machine import Board
from bulletin.core.store.interface import StoreBusy
from bulletin.core.store.snapshots import Piece
from tests.storage.stores import MemoryHarness, SqliteHarness
from tests.support.fake_server_core import Scribe, document


def channel(name, since=None, before=None, limit=50):
    return PageQuery(StreamKind.CHANNEL, name, None, since, before, limit)


def inbox(name, partner=None, since=None, before=None, limit=50):
    return PageQuery(StreamKind.INBOX, name, partner, since, before, limit)


class Conformance:
    """The tests; a case says how its store is made."""

    def harness(self, window=131_072):
        raise NotImplementedError

    def setUp(self):
        self.disk = self.harness()
        self.addCleanup(self.close)

    def close(self):
        if self.disk.store is not None:
            self.disk.stop()
        self.assertEqual(self.disk.failures, [])

    def reopen(self):
        self.disk.stop()
        return self.disk.start()

    # Starts

    def test_an_empty_server_keeps_its_member_id(self):
        opened = self.disk.start()
        self.assertEqual((len(opened.member), opened.journal, opened.board), (16, None, None))
        self.assertEqual(self.reopen().member, opened.member)

    def test_founding(self):
        opened = self.disk.start()
        founded = self.disk.found(opened.member)
        paper = document(opened.member, *self.disk.fellows)
        self.assertEqual((founded.document, founded.term, founded.board.marks.applied), (paper, 1, 1))
        journal = founded.journal
        self.assertEqual((journal.first, journal.last, journal.term), (2, 1, 1))
        again = self.reopen()
        self.assertEqual((again.document, again.board), (paper, founded.board))

    # The log

    def test_entries_term_and_vote_are_found_again(self):
        scribe = self.disk.begin()
        self.disk.journal.save_vote(3, b"another-16-bytes")
        scribe.term = 3
        records = [scribe.persist([scribe.login(name)]) for name in ("ana", "rui")]
        for record in records:
            self.disk.write(record)
        journal = self.reopen().journal
        self.assertEqual((journal.term, journal.vote), (3, b"another-16-bytes"))
        self.assertEqual([journal.record(index) for index in (2, 3)], records)

    def test_a_log_that_is_trimmed(self):
        scribe = self.disk.begin()
        for _ in range(5):
            self.disk.write(scribe.persist(body=b"x"), scribe.apply())
        self.assertEqual(self.disk.ask(self.disk.store.sync), 6)
        self.disk.journal.trim(6)
        self.assertEqual(self.reopen().journal.last, 6)

    # The board

    def test_the_board_is_found_again(self):
        scribe = self.disk.begin()
        commands = [
            scribe.login("ana"),
            scribe.channel("geral"),
            scribe.post("geral", "bom dia"),
            scribe.post("geral", "olá \u0000 \U0001f600", user="rui", sent=2**63 + 5, bound=None),
            scribe.post("nenhum", "para ninguém"),
            scribe.send("ana", "segredo", user="rui", id_="ab:1", sent="ontem"),
            scribe.send("ana", "segredo", user="rui", id_="ab:1", sent="ontem"),
        ]
        self.disk.write(scribe.persist(commands[:3]), scribe.apply())
        self.disk.write(scribe.persist(commands[3:]), scribe.apply())
        opened = self.reopen()
        self.assertEqual(opened.board.marks, scribe.board.marks())
        again = Board(opened.board)
        for kind in StreamKind:
            self.assertEqual(list(again.heads(kind)), list(scribe.board.heads(kind)))
        scribe_again = Scribe(opened)
        scribe_again.random = scribe.random
        more = [scribe.post("geral", "outra vez"), commands[3]]
        for one in (scribe, scribe_again):
            one.persist(more)
        self.assertEqual(scribe_again.apply(), scribe.apply())

    def test_operations_and_sessions_are_forgotten(self):
        self.disk = self.harness(window=4)
        scribe = self.disk.begin()
        self.disk.write(scribe.persist([scribe.login("ana"), scribe.channel("geral")]), scribe.apply())
        for number in range(40):
            session = f"{number // 2:x}"
            command = scribe.post("geral", "x", id_=f"{session}:{number}")
            self.disk.write(scribe.persist([command]), scribe.apply())
        opened = self.reopen()
        self.assertEqual([block.number for block in opened.board.operations], [2])
        (sessions,) = opened.board.sessions
        self.assertEqual(len(msgpack.unpackb(sessions.packed)), 16)
        self.assertEqual(Board(opened.board, 4).marks(), scribe.board.marks())

    # Pages

    def posts(self, count=12):
        scribe = self.disk.begin()
        self.disk.write(
            scribe.persist([scribe.login("ana"), scribe.channel("geral"), scribe.channel("outro")])
        )
        for number in range(1, count + 1):
            self.disk.write(
                scribe.persist([scribe.post("geral", f"texto {number}"), scribe.post("outro", "x")])
            )
        applied = scribe.apply()
        self.disk.write(None, applied)
        return [row.post for row in applied.rows if hasattr(row, "post") and row.post.stream == "geral"]

    def test_pages_of_a_channel(self):
        posts = self.posts()

        def page(**query):
            page = self.disk.page(channel("geral", **query))
            self.assertEqual([posts[post.seq - 1] for post in page.posts], list(page.posts))
            return [post.seq for post in page.posts], page.more

        self.assertEqual(page(limit=50), (list(range(1, 13)), False))
        self.assertEqual(page(limit=3), ([10, 11, 12], True))
        self.assertEqual(page(since=0, limit=3), ([1, 2, 3], True))
        self.assertEqual(page(since=9, limit=3), ([10, 11, 12], False))
        self.assertEqual(page(since=12), ([], False))
        self.assertEqual(page(since=2**53), ([], False))
        self.assertEqual(page(before=4), ([1, 2, 3], False))
        self.assertEqual(page(before=5, limit=2), ([3, 4], True))
        self.assertEqual(page(since=2, before=9, limit=4), ([3, 4, 5, 6], True))

    def test_posts_that_were_edited_deleted_or_removed(self):
        scribe = self.disk.begin()
        self.disk.write(scribe.persist([scribe.login("ana"), scribe.channel("geral")]), scribe.apply())
        self.disk.write(
            scribe.persist([scribe.post("geral", str(number)) for number in range(1, 8)]), scribe.apply()
        )
        changes = [
            scribe.amend("geral", 1, "um"),
            scribe.amend("geral", 5, "cinco"),
            scribe.amend("geral", 6, ""),
        ]
        self.disk.write(scribe.persist([*changes, scribe.remove("geral", 3)]), scribe.apply())
        self.assertEqual(scribe.board.settings.gone("geral"), 3)
        for _ in range(2):
            page = self.disk.page(attrs.evolve(channel("geral"), gone=3))
            self.assertEqual([post.message for post in page.posts], ["4", "cinco", "", "7"])
            self.assertEqual([post.deleted for post in page.posts], [False, False, True, False])
            self.assertEqual([post.seq for post in self.disk.page(channel("geral")).posts], [4, 5, 6, 7])
            self.disk.stop()
            opened = self.disk.start()
            self.assertEqual(Board(opened.board).settings.gone("geral"), 3)

    def test_a_channel_whose_posts_are_all_gone(self):
        scribe = self.disk.begin()
        self.disk.write(scribe.persist([scribe.login("ana"), scribe.channel("geral")]), scribe.apply())
        for number in range(1, 4):
            commands = [scribe.post("geral", f"texto {number}"), scribe.remove("geral", number)]
            self.disk.write(scribe.persist(commands), scribe.apply())
            self.disk.stop()
            board = Board(self.disk.start().board)
            head = board.head(StreamKind.CHANNEL, "geral")
            self.assertEqual(head, scribe.board.head(StreamKind.CHANNEL, "geral"))
            self.assertEqual(head.seq, number)
            self.assertEqual(board.settings.gone("geral"), number)
            self.assertEqual(self.disk.page(attrs.evolve(channel("geral"), gone=number)).posts, ())
            self.assertEqual(self.disk.page(channel("geral")).posts, ())

    def test_a_page_of_what_has_no_posts(self):
        self.posts(1)
        for query in (channel("nenhum"), inbox("ana"), inbox("ana", "rui"), inbox("x", "y")):
            self.assertEqual((self.disk.page(query).posts, self.disk.page(query).more), ((), False))

    def test_a_page_ends_early_where_posts_became_large(self):
        scribe = self.disk.begin()
        self.disk.write(scribe.persist([scribe.login("ana"), scribe.channel("geral")]))
        self.disk.write(scribe.persist([scribe.post("geral", "x") for _ in range(40)]), scribe.apply())
        edits = [scribe.amend("geral", seq, f"{seq} {'é' * 30_000}") for seq in range(1, 40)]
        self.disk.write(scribe.persist(edits), scribe.apply())
        page = self.disk.page(channel("geral"))
        self.assertTrue(page.more)
        self.assertEqual([post.seq for post in page.posts], list(range(32, 41)))
        page = self.disk.page(channel("geral", since=0))
        self.assertTrue(page.more)
        self.assertEqual([post.message.split()[0] for post in page.posts], list("12345678"))

    def test_a_page_ends_early_where_it_is_large(self):
        scribe = self.disk.begin()
        text = "é" * 30_000
        self.disk.write(scribe.persist([scribe.login("ana"), scribe.channel("geral")]))
        self.disk.write(scribe.persist([scribe.post("geral", text) for _ in range(40)]), scribe.apply())
        page = self.disk.page(channel("geral"))
        self.assertEqual([post.seq for post in page.posts], list(range(33, 41)))
        self.assertTrue(page.more)
        page = self.disk.page(channel("geral", since=0))
        self.assertEqual([post.seq for post in page.posts], list(range(1, 9)))
        self.assertTrue(page.more)

    def test_a_page_sees_what_is_done(self):
        scribe = self.disk.begin()
        self.disk.write(scribe.persist([scribe.login("ana"), scribe.channel("geral")]), scribe.apply())
        for number in range(1, 20):
            persist = scribe.persist([scribe.post("geral", str(number))])
            self.disk.write(persist, scribe.apply())
            self.assertEqual(self.disk.page(channel("geral", limit=1)).posts[0].seq, number)

    def test_conversations(self):
        scribe = self.disk.begin()
        commands = [scribe.login(user) for user in ("ana", "rui", "eva")]
        for number in range(6):
            commands += [
                scribe.send("ana", f"de rui {number}", user="rui"),
                scribe.send("rui", f"de ana {number}", user="ana"),
                scribe.send("ana", f"de eva {number}", user="eva"),
                scribe.send("ana", f"para mim {number}", user="ana"),
            ]
        self.disk.write(scribe.persist(commands), scribe.apply())

        def texts(query):
            page = self.disk.page(query)
            clocks = [post.clock for post in page.posts]
            self.assertEqual(clocks, sorted(clocks))
            return [post.message for post in page.posts], page.more, clocks

        both, more, clocks = texts(inbox("ana", "rui"))
        expected = [text for number in range(6) for text in (f"de rui {number}", f"de ana {number}")]
        self.assertEqual((both, more), (expected, False))
        self.assertEqual(texts(inbox("rui", "ana"))[0], expected)
        self.assertEqual(texts(inbox("ana", "rui", limit=3))[:2], (expected[-3:], True))
        self.assertEqual(texts(inbox("ana", "rui", since=clocks[2], limit=4))[:2], (expected[3:7], True))
        self.assertEqual(texts(inbox("ana", "rui", before=clocks[4]))[:2], (expected[:4], False))
        self.assertEqual(texts(inbox("ana", "ana"))[0], [f"para mim {number}" for number in range(6)])
        self.assertEqual(texts(inbox("rui", "eva"))[:2], ([], False))
        self.assertEqual(len(texts(inbox("ana"))[0]), 18)

    def test_names_that_need_escapes(self):
        """None of them is valid today; the store does not rely on it."""
        self.disk = self.harness(window=2)
        names = ["joão", 'a"b\\c', "\U0001f600", "tab\tnul\0x", "nul\0y", "[1]"]
        scribe = self.disk.begin()
        self.disk.write(scribe.persist([scribe.login(name) for name in names]), scribe.apply())
        for number in (1, 2):
            commands = [scribe.send(names[0], name, user=name, id_=f"{number}:7") for name in names]
            self.disk.write(scribe.persist(commands), scribe.apply())
        for name in names:
            page = self.disk.page(inbox(names[0], name))
            self.assertEqual([post.user for post in page.posts], [name, name])
        opened = self.reopen()
        self.assertEqual(sorted({row.user for row in opened.board.sessions}), sorted(names))
        self.assertEqual([stream.name for stream in opened.board.streams], names)

    # Copies

    def test_a_copy_takes_the_place_of_older_tables(self):
        """The receiver keeps its own id, and goes on like the sender."""
        scribe = self.disk.begin()
        self.disk.write(scribe.persist([scribe.login("ana"), scribe.channel("geral"), scribe.channel("b")]))
        for number in range(1, 40):
            texts = [scribe.post("geral", f"{number} " * 10_000), scribe.send("ana", f"{number}")]
            self.disk.write(scribe.persist(texts), scribe.apply())
        changes = [scribe.amend("geral", 30, "outro"), scribe.remove("geral", 20), scribe.remove("b", 1)]
        self.disk.write(scribe.persist(changes), scribe.apply())
        other = self.harness()
        self.addCleanup(lambda: other.store is None or other.stop())
        member = other.start().member
        other.found(member)
        pieces, wanted = 0, 0
        while wanted is not None:
            piece = self.disk.ask(self.disk.store.copy, wanted)
            self.assertEqual(Piece.of(piece.encode()), piece)
            wanted = other.ask(other.store.take, piece)
            pieces += 1
        self.assertGreater(pieces, 2)
        installed = other.ask(other.store.install)
        self.assertEqual(Board(installed.board).marks(), scribe.board.marks())
        self.assertEqual(
            (installed.journal.first, installed.journal.last), (scribe.last_index + 1, scribe.last_index)
        )
        for query in (channel("geral"), inbox("ana", "ana"), inbox("ana")):
            self.assertEqual(other.page(query), self.disk.page(query))
        other.stop()
        again = other.start()
        self.assertEqual((again.member, again.board), (member, installed.board))

    def test_a_copy_that_is_damaged_on_its_way(self):
        scribe = self.disk.begin()
        self.disk.write(scribe.persist([scribe.login("ana")]), scribe.apply())
        piece = self.disk.ask(self.disk.store.copy, 0)
        other = self.harness()
        self.addCleanup(other.stop)
        other.found(other.start().member)
        spoilt = attrs.evolve(piece, data=piece.data[:-1] + bytes([piece.data[-1] ^ 1]))
        self.assertEqual(other.ask(other.store.take, spoilt), 0)
        self.assertIsNone(other.ask(other.store.take, piece))

    # The end

    def test_close_finishes_what_was_asked(self):
        scribe = self.disk.begin()
        done = []
        for number in range(20):
            self.disk.write(scribe.persist([scribe.login(f"u{number}")]))
            self.disk.store.write(scribe.apply(), 1, lambda n=number: done.append(n))
        opened = self.reopen()
        self.assertEqual(done, list(range(20)))
        self.assertEqual(opened.board.marks.applied, 21)


class MemoryConformanceTests(Conformance, SynchronousTestCase):
    def harness(self, window=131_072):
        return MemoryHarness(window)


class SqliteConformanceTests(Conformance, SynchronousTestCase):
    def test_a_directory_is_one_process_s(self):
        self.disk.start()
        self.assertRaises(StoreBusy, self.disk.make().open)

    def harness(self, window=131_072):
        return SqliteHarness(self, window)
