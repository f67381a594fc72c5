"""Runs the same tests against the SQLite store and the in-memory store."""

import attrs
import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import StreamKind
from bulletin.core.board.reading.history import PageQuery
from bulletin.core.store.errors import StoreBusy
from bulletin.core.store.snapshots import SnapshotChunk
from tests.storage.harness import MemoryHarness, SqliteHarness
from tests.support.fake_server_core import FakeServerCore, bootstrap_document


def channel(name, since=None, before=None, limit=50):
    return PageQuery(StreamKind.CHANNEL, name, None, since, before, limit)


def inbox(name, partner=None, since=None, before=None, limit=50):
    return PageQuery(StreamKind.INBOX, name, partner, since, before, limit)


class Conformance:
    """Holds the shared tests. Each subclass provides the harness for its store."""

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

    # Opening

    def test_server_without_data_keeps_its_member_id_across_a_restart(self):
        opened = self.disk.start()
        self.assertEqual((len(opened.member), opened.raft_log, opened.board), (16, None, None))
        self.assertEqual(self.reopen().member, opened.member)

    def test_bootstrap_document_survives_a_restart(self):
        opened = self.disk.start()
        bootstrapped = self.disk.bootstrap(opened.member)
        expected = bootstrap_document(opened.member, *self.disk.peer_ids)
        self.assertEqual(
            (bootstrapped.document, bootstrapped.term, bootstrapped.board.applied_state().applied),
            (expected, 1, 1),
        )
        raft_log = bootstrapped.raft_log
        self.assertEqual((raft_log.first, raft_log.last, raft_log.term), (2, 1, 1))
        stored = self.disk.stored_state()
        again = self.reopen()
        self.assertEqual((again.document, self.disk.stored_state()), (expected, stored))
        self.assertEqual(again.board.applied_state(), bootstrapped.board.applied_state())

    # The log

    def test_log_entries_term_and_vote_survive_a_restart(self):
        core = self.disk.begin()
        self.disk.raft_log.save_vote(3, b"another-16-bytes")
        core.term = 3
        records = [core.persist([core.login(name)]) for name in ("ana", "rui")]
        for record in records:
            self.disk.write(record)
        raft_log = self.reopen().raft_log
        self.assertEqual((raft_log.term, raft_log.vote), (3, b"another-16-bytes"))
        self.assertEqual([raft_log.record(index) for index in (2, 3)], records)

    def test_trimmed_log_keeps_its_last_index_after_a_restart(self):
        core = self.disk.begin()
        for _ in range(5):
            self.disk.write(core.persist(body=b"x"), core.apply())
        self.assertEqual(self.disk.call(self.disk.store.sync), 6)
        self.disk.raft_log.trim(6)
        self.assertEqual(self.reopen().raft_log.last, 6)

    # The board

    def test_board_state_survives_a_restart(self):
        core = self.disk.begin()
        commands = [
            core.login("ana"),
            core.channel("geral"),
            core.post("geral", "bom dia"),
            core.post("geral", "olá \u0000 \U0001f600", user="rui", sent=2**63 + 5, bound=None),
            core.post("nenhum", "para ninguém"),
            core.send("ana", "segredo", user="rui", id_="ab:1", sent="ontem"),
            core.send("ana", "segredo", user="rui", id_="ab:1", sent="ontem"),
        ]
        self.disk.write(core.persist(commands[:3]), core.apply())
        self.disk.write(core.persist(commands[3:]), core.apply())
        opened = self.reopen()
        self.assertEqual(opened.board.applied_state(), core.board.applied_state())
        again = opened.board
        for kind in StreamKind:
            self.assertEqual(list(again.heads(kind)), list(core.board.heads(kind)))
        restarted_core = FakeServerCore(opened)
        restarted_core.random = core.random
        more = [core.post("geral", "outra vez"), commands[3]]
        for one in (core, restarted_core):
            one.persist(more)
        self.assertEqual(restarted_core.apply(), core.apply())

    def test_old_operations_and_sessions_are_evicted_from_the_deduplication_window(self):
        self.disk = self.harness(window=4)
        core = self.disk.begin()
        self.disk.write(core.persist([core.login("ana"), core.channel("geral")]), core.apply())
        for number in range(40):
            session = f"{number // 2:x}"
            command = core.post("geral", "x", id_=f"{session}:{number}")
            self.disk.write(core.persist([command]), core.apply())
        opened = self.reopen()
        self.assertEqual([block.number for block in self.disk.stored_state().operations], [2])
        (sessions,) = self.disk.stored_state().sessions
        self.assertEqual(len(msgpack.unpackb(sessions.packed)), 16)
        self.assertEqual(opened.board.applied_state(), core.board.applied_state())

    # Pages

    def posts(self, count=12):
        core = self.disk.begin()
        self.disk.write(core.persist([core.login("ana"), core.channel("geral"), core.channel("outro")]))
        for number in range(1, count + 1):
            self.disk.write(core.persist([core.post("geral", f"texto {number}"), core.post("outro", "x")]))
        applied = core.apply()
        self.disk.write(None, applied)
        return [row.post for row in applied.rows if hasattr(row, "post") and row.post.stream == "geral"]

    def test_channel_pages_respect_since_before_and_limit(self):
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

    def test_pages_reflect_edited_deleted_and_removed_posts(self):
        core = self.disk.begin()
        self.disk.write(core.persist([core.login("ana"), core.channel("geral")]), core.apply())
        self.disk.write(
            core.persist([core.post("geral", str(number)) for number in range(1, 8)]), core.apply()
        )
        changes = [
            core.edit("geral", 1, "um"),
            core.edit("geral", 5, "cinco"),
            core.edit("geral", 6, ""),
        ]
        self.disk.write(core.persist([*changes, core.remove("geral", 3)]), core.apply())
        self.assertEqual(core.board.settings.posts.purged_seq("geral"), 3)
        for _ in range(2):
            page = self.disk.page(attrs.evolve(channel("geral"), gone=3))
            self.assertEqual([post.message for post in page.posts], ["4", "cinco", "", "7"])
            self.assertEqual([post.deleted for post in page.posts], [False, False, True, False])
            self.assertEqual([post.seq for post in self.disk.page(channel("geral")).posts], [4, 5, 6, 7])
            self.disk.stop()
            opened = self.disk.start()
            self.assertEqual(opened.board.settings.posts.purged_seq("geral"), 3)

    def test_channel_keeps_its_last_seq_after_all_posts_are_removed(self):
        core = self.disk.begin()
        self.disk.write(core.persist([core.login("ana"), core.channel("geral")]), core.apply())
        for number in range(1, 4):
            commands = [core.post("geral", f"texto {number}"), core.remove("geral", number)]
            self.disk.write(core.persist(commands), core.apply())
            self.disk.stop()
            board = self.disk.start().board
            head = board.head(StreamKind.CHANNEL, "geral")
            self.assertEqual(head, core.board.head(StreamKind.CHANNEL, "geral"))
            self.assertEqual(head.seq, number)
            self.assertEqual(board.settings.posts.purged_seq("geral"), number)
            self.assertEqual(self.disk.page(attrs.evolve(channel("geral"), gone=number)).posts, ())
            self.assertEqual(self.disk.page(channel("geral")).posts, ())

    def test_stream_without_posts_gives_an_empty_page(self):
        self.posts(1)
        for query in (channel("nenhum"), inbox("ana"), inbox("ana", "rui"), inbox("x", "y")):
            self.assertEqual((self.disk.page(query).posts, self.disk.page(query).more), ((), False))

    def test_byte_limit_of_a_history_page_counts_the_edited_text_of_a_post_instead_of_the_original(self):
        core = self.disk.begin()
        self.disk.write(core.persist([core.login("ana"), core.channel("geral")]))
        self.disk.write(core.persist([core.post("geral", "x") for _ in range(40)]), core.apply())
        edits = [core.edit("geral", seq, f"{seq} {'é' * 30_000}") for seq in range(1, 40)]
        self.disk.write(core.persist(edits), core.apply())
        page = self.disk.page(channel("geral"))
        self.assertTrue(page.more)
        self.assertEqual([post.seq for post in page.posts], list(range(32, 41)))
        page = self.disk.page(channel("geral", since=0))
        self.assertTrue(page.more)
        self.assertEqual([post.message.split()[0] for post in page.posts], list("12345678"))

    def test_page_ends_early_at_the_size_limit(self):
        core = self.disk.begin()
        text = "é" * 30_000
        self.disk.write(core.persist([core.login("ana"), core.channel("geral")]))
        self.disk.write(core.persist([core.post("geral", text) for _ in range(40)]), core.apply())
        page = self.disk.page(channel("geral"))
        self.assertEqual([post.seq for post in page.posts], list(range(33, 41)))
        self.assertTrue(page.more)
        page = self.disk.page(channel("geral", since=0))
        self.assertEqual([post.seq for post in page.posts], list(range(1, 9)))
        self.assertTrue(page.more)

    def test_page_includes_every_completed_write(self):
        core = self.disk.begin()
        self.disk.write(core.persist([core.login("ana"), core.channel("geral")]), core.apply())
        for number in range(1, 20):
            record = core.persist([core.post("geral", str(number))])
            self.disk.write(record, core.apply())
            self.assertEqual(self.disk.page(channel("geral", limit=1)).posts[0].seq, number)

    def test_conversation_pages_merge_both_directions_in_clock_order(self):
        core = self.disk.begin()
        commands = [core.login(user) for user in ("ana", "rui", "eva")]
        for number in range(6):
            commands += [
                core.send("ana", f"de rui {number}", user="rui"),
                core.send("rui", f"de ana {number}", user="ana"),
                core.send("ana", f"de eva {number}", user="eva"),
                core.send("ana", f"para mim {number}", user="ana"),
            ]
        self.disk.write(core.persist(commands), core.apply())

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

    def test_names_with_special_characters_are_stored_unchanged(self):
        """Validation rejects these names, but the store must not rely on that."""
        self.disk = self.harness(window=2)
        names = ["joão", 'a"b\\c', "\U0001f600", "tab\tnul\0x", "nul\0y", "[1]"]
        core = self.disk.begin()
        self.disk.write(core.persist([core.login(name) for name in names]), core.apply())
        for number in (1, 2):
            commands = [core.send(names[0], name, user=name, id_=f"{number}:7") for name in names]
            self.disk.write(core.persist(commands), core.apply())
        for name in names:
            page = self.disk.page(inbox(names[0], name))
            self.assertEqual([post.user for post in page.posts], [name, name])
        opened = self.reopen()
        self.assertEqual(sorted({row.user for row in self.disk.stored_state().sessions}), sorted(names))
        self.assertEqual([stream.name for stream in opened.board.streams.by_name.values()], names)

    # Snapshots

    def test_installed_snapshot_replaces_older_tables(self):
        """The receiver keeps its own id, and continues from the sender's state."""
        core = self.disk.begin()
        self.disk.write(core.persist([core.login("ana"), core.channel("geral"), core.channel("b")]))
        for number in range(1, 40):
            texts = [core.post("geral", f"{number} " * 10_000), core.send("ana", f"{number}")]
            self.disk.write(core.persist(texts), core.apply())
        changes = [core.edit("geral", 30, "outro"), core.remove("geral", 20), core.remove("b", 1)]
        self.disk.write(core.persist(changes), core.apply())
        other = self.harness()
        self.addCleanup(lambda: other.store is None or other.stop())
        member = other.start().member
        other.bootstrap(member)
        chunk_count, offset = 0, 0
        while offset is not None:
            chunk = self.disk.call(self.disk.store.read_snapshot_chunk, offset)
            self.assertEqual(SnapshotChunk.decode(chunk.encode()), chunk)
            offset = other.call(other.store.accept_snapshot_chunk, chunk)
            chunk_count += 1
        self.assertGreater(chunk_count, 2)
        installed = other.call(other.store.install_snapshot)
        self.assertEqual(installed.board.applied_state(), core.board.applied_state())
        self.assertEqual(
            (installed.raft_log.first, installed.raft_log.last), (core.last_index + 1, core.last_index)
        )
        for query in (channel("geral"), inbox("ana", "ana"), inbox("ana")):
            self.assertEqual(other.page(query), self.disk.page(query))
        stored = other.stored_state()
        other.stop()
        again = other.start()
        self.assertEqual((again.member, other.stored_state()), (member, stored))

    def test_snapshot_corrupted_in_transit_is_requested_again(self):
        core = self.disk.begin()
        self.disk.write(core.persist([core.login("ana")]), core.apply())
        chunk = self.disk.call(self.disk.store.read_snapshot_chunk, 0)
        other = self.harness()
        self.addCleanup(other.stop)
        other.bootstrap(other.start().member)
        corrupted = attrs.evolve(chunk, data=chunk.data[:-1] + bytes([chunk.data[-1] ^ 1]))
        self.assertEqual(other.call(other.store.accept_snapshot_chunk, corrupted), 0)
        self.assertIsNone(other.call(other.store.accept_snapshot_chunk, chunk))

    # Closing

    def test_close_completes_pending_writes(self):
        core = self.disk.begin()
        done = []
        for number in range(20):
            self.disk.write(core.persist([core.login(f"u{number}")]))
            self.disk.store.write(core.apply(), 1, lambda n=number: done.append(n))
        opened = self.reopen()
        self.assertEqual(done, list(range(20)))
        self.assertEqual(opened.board.applied_state().applied, 21)


class MemoryConformanceTests(Conformance, SynchronousTestCase):
    def harness(self, window=131_072):
        return MemoryHarness(window)


class SqliteConformanceTests(Conformance, SynchronousTestCase):
    def test_second_store_cannot_open_a_directory_in_use(self):
        self.disk.start()
        self.assertRaises(StoreBusy, self.disk.make().open)

    def harness(self, window=131_072):
        return SqliteHarness(self, window)
