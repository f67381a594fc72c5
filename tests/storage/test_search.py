"""The search of both stores, and what becomes of the index on a disk."""

import gc
from random import Random

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.outcome import Post
from bulletin.core.limits import CLOCK_MAX, PAGE_BYTES_MAX
from bulletin.storage import search
from bulletin.storage.server_directory import SEARCH
from tests.storage.stores import MemoryHarness, SqliteHarness

WORDS = ("bom", "dia", "Olá", "olaria", "e", "会", "会議", "ol-bo", "👍", '"', "OL")


class Searches:
    """The tests; a case says how its store is made."""

    def setUp(self):
        self.disk = self.harness()
        self.scribe = self.disk.begin()
        self.write(
            *map(self.scribe.login, ("ana", "rui", "eva")), *map(self.scribe.channel, ("geral", "outro"))
        )
        self.addCleanup(self.close)

    def close(self):
        if self.disk.store is not None:
            self.disk.stop()
        self.assertEqual(self.disk.failures, [])

    def write(self, *commands):
        persist = self.scribe.persist(commands)
        self.disk.write(persist, self.scribe.apply())

    def found(self, text, **query):
        page = self.disk.search(text, **query)
        return [post.message for post in page.posts]

    def test_newest_first(self):
        for number in range(10):
            self.write(self.scribe.post(("geral", "outro")[number % 2], f"café {number}"))
        self.assertEqual(self.found("cafe"), [f"café {number}" for number in reversed(range(10))])
        self.assertEqual(self.found("CAF 7"), ["café 7"])
        self.assertEqual(self.found("chá"), [])

    def test_pages(self):
        self.write(*(self.scribe.post("geral", f"café {number}") for number in range(10)))
        texts, before = [], None
        while True:
            page = self.disk.search("café", before=before, limit=4)
            texts.append([post.message[-1] for post in page.posts])
            if not page.more:
                break
            before = page.posts[-1].clock
        self.assertEqual(texts, [["9", "8", "7", "6"], ["5", "4", "3", "2"], ["1", "0"]])
        self.assertFalse(self.disk.search("café", limit=10).more)
        self.assertEqual(self.found("café", before=0), [])
        self.assertEqual(len(self.found("café", before=CLOCK_MAX)), 10)

    def test_a_page_ends_early_where_it_is_large(self):
        text = "café " * 10_000
        for _ in range(12):
            self.write(self.scribe.post("geral", text))
        page = self.disk.search("café")
        self.assertEqual((len(page.posts), page.more), (PAGE_BYTES_MAX // len(text.encode()), True))

    def test_who_may_read_what(self):
        self.write(
            self.scribe.post("geral", "x 1"),
            self.scribe.post("outro", "x 2"),
            self.scribe.send("ana", "x 3", user="rui"),
            self.scribe.send("rui", "x 4", user="ana"),
            self.scribe.send("eva", "x 5", user="rui"),
            self.scribe.send("eva", "x 6", user="eva"),
        )

        def found(**query):
            return "".join(sorted(text[-1] for text in self.found("x", **query)))

        self.assertEqual(found(), "12")
        self.assertEqual(found(inbox="ana"), "1234")
        self.assertEqual(found(inbox="eva"), "1256")
        self.assertEqual(found(inbox="geral"), "12")
        self.assertEqual(found(channel="outro", inbox="ana"), "2")
        self.assertEqual(found(channel="ana", inbox="ana"), "")
        self.assertEqual(found(hidden=frozenset({"geral", "nenhum"})), "2")
        self.assertEqual(found(hidden=frozenset({"geral"}), channel="geral"), "")
        self.assertEqual(found(hidden=frozenset({"geral", "outro"}), inbox="ana"), "34")

    def test_what_was_edited_or_deleted(self):
        self.write(*(self.scribe.post("geral", f"café {number}") for number in range(4)))
        self.assertEqual(len(self.found("café")), 4)
        self.write(self.scribe.amend("geral", 2, "chá 1"), self.scribe.amend("geral", 3, ""))
        self.assertEqual(self.found("café"), ["café 3", "café 0"])
        self.assertEqual(self.found("chá"), ["chá 1"])
        self.write(self.scribe.amend("geral", 2, "mate"))
        self.assertEqual((self.found("chá"), self.found("mate")), ([], ["mate"]))

    def test_files_are_found_by_their_names_and_not_by_their_addresses(self):
        file = "ab" * 16
        text = f"vejam\nplano.pdf https://mural.example/api/file/{file}/plano.pdf"
        self.write(*self.scribe.post_with_file("geral", text, file, "plano.pdf"))
        self.write(self.scribe.post("geral", "https://example.org/api/file/docs"))
        self.assertEqual((self.found("plano.pdf"), self.found("vejam plano")), ([text], [text]))
        self.assertEqual(self.found("api"), ["https://example.org/api/file/docs"])
        self.assertEqual((self.found("mural"), self.found(file)), ([], []))
        self.write(self.scribe.amend("geral", 1, "corrigido"))
        self.assertEqual(self.found("plano"), ["corrigido"])
        self.write(self.scribe.amend("geral", 1, ""))
        self.assertEqual(self.found("plano"), [])

    def test_nothing_that_is_typed_is_an_error(self):
        self.write(self.scribe.post("geral", "and or not near ana"))
        for text in (
            "",
            '"',
            "'",
            '"""',
            "*",
            "a*",
            "-",
            "^and",
            "(",
            "and OR (not",
            "words:ana",
            "{",
            "\0",
            "NEAR(and or, 2)",
            "+",
        ):
            self.found(text)
        self.assertEqual(len(self.found("AND OR (NOT near*")), 1)


class MemorySearchTests(Searches, SynchronousTestCase):
    def harness(self):
        return MemoryHarness()


class SqliteSearchTests(Searches, SynchronousTestCase):
    def harness(self):
        return SqliteHarness(self, search=True)

    def index(self):
        return self.disk.directory / SEARCH

    def test_nobody_else_reads_the_file(self):
        self.found("x")
        self.assertEqual(self.index().stat().st_mode & 0o777, 0o600)

    def test_the_next_start_goes_on(self):
        self.write(self.scribe.post("geral", "café 1"))
        self.assertEqual(len(self.found("café")), 1)
        self.disk.stop()
        before = self.index().read_bytes()
        self.disk.start()
        self.assertEqual(len(self.found("café")), 1)
        self.disk.stop()
        self.assertEqual(self.index().read_bytes(), before)
        self.disk.start()
        self.write(self.scribe.post("geral", "café 2"))
        self.assertEqual(len(self.found("café")), 2)

    def test_an_index_that_missed_amendments(self):
        """As after a power cut."""
        self.write(*(self.scribe.post("geral", f"café {number}") for number in range(300)))
        self.found("café")
        self.disk.stop()
        before = self.index().read_bytes()
        self.disk.start()
        self.write(*(self.scribe.amend("geral", seq, f"chá {seq}") for seq in range(1, 300)))
        self.assertEqual(len(self.found("chá", limit=500)), 299)
        self.disk.stop()
        self.index().write_bytes(before)
        self.disk.start()
        self.assertEqual(len(self.found("chá", limit=500)), 299)

    def test_posts_are_not_kept_in_memory_while_the_index_has_no_room(self):
        """They are indexed from the tables when there is room again."""
        self.found("x")
        no_room = self.patch(search, "ROOM_BYTES", 2**62)
        for number in range(20):
            self.write(self.scribe.post("geral", f"cafezinho {number}"))
        self.assertEqual(self.found("cafezinho"), [])
        gc.collect()
        kept = [one for one in gc.get_objects() if type(one) is Post and one.message.startswith("cafezinho")]
        self.assertLess(len(kept), 5)
        no_room.restore()
        self.assertEqual(len(self.found("cafezinho")), 20)

    def test_a_new_index(self):
        """Whatever the file was."""
        self.write(*(self.scribe.post("geral", f"café {number}") for number in range(500)))
        self.found("café")
        for spoil in (self.index().unlink, lambda: self.index().write_bytes(b"x" * 10_000), self._make_old):
            self.disk.stop()
            spoil()
            self.disk.start()
            self.assertEqual(len(self.found("café", limit=500)), 500)

    def _make_old(self):
        connection = apsw.Connection(str(self.index()))
        connection.execute("UPDATE about SET version = 'old'; DELETE FROM reached WHERE number % 2")
        connection.close()


class BothStoresTests(SynchronousTestCase):
    def test_they_find_the_same(self):
        """One by its index, the other by looking at each post."""
        random = Random(1)
        texts = [" ".join(random.choices(WORDS, k=random.randrange(1, 6))) for _ in range(300)]
        queries = [" ".join(random.choices(WORDS, k=random.randrange(1, 4))) for _ in range(300)]
        answers = []
        for disk in (MemoryHarness(), SqliteHarness(self, search=True)):
            scribe = disk.begin()
            commands = [scribe.channel("geral"), *(scribe.post("geral", text) for text in texts)]
            disk.write(scribe.persist(commands), scribe.apply())
            answers.append([disk.search(query, limit=20) for query in queries])
            disk.stop()
        self.assertEqual(*answers)
        self.assertGreater(sum(bool(page.posts) for page in answers[0]), 100)
