"""Tests search in both stores, and the life cycle of the on-disk index."""

import gc
import time
from random import Random

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.model import Post
from bulletin.core.board.reading.history import InterruptedSearch
from bulletin.core.board.reading.search import CHANNEL_TERMS_MAX, COMPLETIONS_MAX, FILES_TERM, Filters
from bulletin.core.board.reading.selections import ReceivedSince, ThreadRoots, Unanswered
from bulletin.core.board.reading.staff_history import StaffHistory
from bulletin.core.limits import CLOCK_MAX, PAGE_BYTES_MAX
from bulletin.storage.disk.server_directory import SEARCH_INDEX_FILE
from bulletin.storage.indexes import search
from tests.storage.harness import MemoryHarness, SqliteHarness

WORDS = ("bom", "dia", "Olá", "olaria", "e", "会", "会議", "ol-bo", "👍", '"', "OL")


def indexed_disk(case):
    """Return a store whose searches first index all new posts, however busy the machine is."""
    case.patch(search, "CATCH_UP_TIMEOUT_SECONDS", 20.0)
    return SqliteHarness(case, search=True)


class SearchTestsMixin:
    """Holds the shared tests. Each subclass provides the harness for its store."""

    def setUp(self):
        self.disk = self.harness()
        self.core = self.disk.begin()
        self.write(*map(self.core.login, ("ana", "rui", "eva")), *map(self.core.channel, ("geral", "outro")))
        self.addCleanup(self.close)

    def close(self):
        if self.disk.store is not None:
            self.disk.stop()
        self.assertEqual(self.disk.failures, [])

    def write(self, *commands):
        record = self.core.persist(commands)
        self.disk.write(record, self.core.apply())

    def search_texts(self, text, **query):
        page = self.disk.search(text, **query)
        return [post.message for post in page.posts]

    def test_search_returns_the_newest_posts_first(self):
        for number in range(10):
            self.write(self.core.post(("geral", "outro")[number % 2], f"café {number}"))
        self.assertEqual(self.search_texts("cafe"), [f"café {number}" for number in reversed(range(10))])
        self.assertEqual(self.search_texts("CAF 7"), ["café 7"])
        self.assertEqual(self.search_texts("chá"), [])

    def test_next_page_of_search_results_starts_before_the_lamport_clock_of_the_last_result(self):
        self.write(*(self.core.post("geral", f"café {number}") for number in range(10)))
        texts, before = [], None
        while True:
            page = self.disk.search("café", before=before, limit=4)
            texts.append([post.message[-1] for post in page.posts])
            if not page.more:
                break
            before = page.posts[-1].clock
        self.assertEqual(texts, [["9", "8", "7", "6"], ["5", "4", "3", "2"], ["1", "0"]])
        self.assertFalse(self.disk.search("café", limit=10).more)
        self.assertEqual(self.search_texts("café", before=0), [])
        self.assertEqual(len(self.search_texts("café", before=CLOCK_MAX)), 10)

    def test_page_of_search_results_has_fewer_posts_when_they_would_exceed_the_page_byte_limit(self):
        text = "café " * 10_000
        for _ in range(12):
            self.write(self.core.post("geral", text))
        page = self.disk.search("café")
        self.assertEqual((len(page.posts), page.more), (PAGE_BYTES_MAX // len(text.encode()), True))

    def test_search_returns_only_posts_that_the_user_may_read(self):
        self.write(
            self.core.post("geral", "x 1"),
            self.core.post("outro", "x 2"),
            self.core.send("ana", "x 3", user="rui"),
            self.core.send("rui", "x 4", user="ana"),
            self.core.send("eva", "x 5", user="rui"),
            self.core.send("eva", "x 6", user="eva"),
        )

        def visible(**query):
            return "".join(sorted(text[-1] for text in self.search_texts("x", **query)))

        self.assertEqual(visible(), "12")
        self.assertEqual(visible(inbox="ana"), "1234")
        self.assertEqual(visible(inbox="eva"), "1256")
        self.assertEqual(visible(inbox="geral"), "12")
        self.assertEqual(visible(channel="outro", inbox="ana"), "2")
        self.assertEqual(visible(channel="ana", inbox="ana"), "")
        for others in ((), [f"canal {number}" for number in range(CHANNEL_TERMS_MAX + 1)]):
            self.assertEqual(visible(readable=frozenset({"outro", *others})), "2")
            self.assertEqual(visible(readable=frozenset(others)), "")
            self.assertEqual(visible(readable=frozenset(others), inbox="ana"), "34")
            self.assertEqual(visible(readable=frozenset({"geral", *others}), inbox="ana"), "134")
            self.assertEqual(visible(readable=frozenset({"geral", *others}), inbox="ana", limit=2), "34")

    def test_prefix_finds_every_word_however_many_there_are(self):
        words = ["prova", "provaя", *(f"prova{number}" for number in range(COMPLETIONS_MAX))]
        self.write(self.core.post("geral", "prov prove"))
        for count, word in enumerate(words, 1):
            self.write(self.core.post("geral", word))
            self.assertEqual(self.search_texts("prova")[::-1], words[:count])

    def test_search_does_not_match_the_old_text_of_edited_or_deleted_posts(self):
        self.write(*(self.core.post("geral", f"café {number}") for number in range(4)))
        self.assertEqual(len(self.search_texts("café")), 4)
        self.write(self.core.edit("geral", 2, "chá 1"), self.core.edit("geral", 3, ""))
        self.assertEqual(self.search_texts("café"), ["café 3", "café 0"])
        self.assertEqual(self.search_texts("chá"), ["chá 1"])
        self.write(self.core.edit("geral", 2, "mate"))
        self.assertEqual((self.search_texts("chá"), self.search_texts("mate")), ([], ["mate"]))

    def test_long_list_of_open_threads_follows_each_change(self):
        def listed(before=None):
            number = self.core.board.streams.by_name["geral"].number
            selection = ThreadRoots(number, 0, before, resolved, last_reopening=reopening)
            return [post.seq for post in self.disk.search("", selection=selection).posts]

        self.write(*(self.core.post("geral", "pergunta") for _ in range(260)))
        resolved = {str(seq) for seq in range(2, 261)} - {"255", "256", "257"}
        reopening = object()
        self.assertEqual(listed(), [257, 256, 255, 1])
        resolved.remove("100")
        reopening = object()
        self.assertEqual(listed(), [257, 256, 255, 100, 1])
        resolved.add("255")
        self.write(self.core.edit("geral", 256, ""), self.core.post("geral", "outra"))
        self.assertEqual((listed(), listed(before=100)), ([261, 257, 100, 1], [1]))
        self.write(self.core.remove("geral", 100))
        self.assertEqual(listed(), [261, 257])

    def test_attachments_match_by_name_but_not_by_url(self):
        file = "ab" * 16
        text = f"vejam\nplano.pdf https://mural.example/api/file/{file}/plano.pdf"
        self.write(*self.core.post_with_file("geral", text, file, "plano.pdf"))
        self.write(self.core.post("geral", "https://example.org/api/file/docs"))
        self.assertEqual((self.search_texts("plano.pdf"), self.search_texts("vejam plano")), ([text], [text]))
        self.assertEqual(self.search_texts("api"), ["https://example.org/api/file/docs"])
        self.assertEqual((self.search_texts("mural"), self.search_texts(file)), ([], []))
        self.write(self.core.edit("geral", 1, "corrigido"))
        self.assertEqual(self.search_texts("plano"), ["corrigido"])
        self.write(self.core.edit("geral", 1, ""))
        self.assertEqual(self.search_texts("plano"), [])

    def test_search_for_files_matches_words_like_any_other_search(self):
        text = f"São Paulo 会議 {' '.join(f'prova{number}' for number in range(COMPLETIONS_MAX + 1))}"
        self.write(*self.core.post_with_file("geral", text, "ab" * 16, "plano.pdf"))
        self.write(self.core.post("geral", f"§sao {text} plano.pdf"))
        files = Filters(contents=frozenset({FILES_TERM}))
        for query in "sa", "sao", "§sao", "prov", "prova1", '"sao paulo"', "sao-pau", "会議", "plano.pdf":
            self.assertEqual(self.search_texts(query, filters=files), [text], query)
            self.assertEqual(len(self.search_texts(query)), 2, query)
        for query in '"paulo sao"', '"pdf sao"', '"sa"', "aulo":
            self.assertEqual(self.search_texts(query, filters=files) + self.search_texts(query), [], query)

    def test_fts_syntax_in_a_query_is_treated_as_plain_text(self):
        self.write(self.core.post("geral", "and or not near ana"))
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
            self.search_texts(text)
        self.assertEqual(len(self.search_texts("AND OR (NOT near*")), 1)


class MemorySearchTests(SearchTestsMixin, SynchronousTestCase):
    def harness(self):
        return MemoryHarness()


class SqliteSearchTests(SearchTestsMixin, SynchronousTestCase):
    def harness(self):
        return indexed_disk(self)

    def index(self):
        return self.disk.directory / SEARCH_INDEX_FILE

    def test_index_file_is_readable_only_by_its_owner(self):
        self.search_texts("x")
        self.assertEqual(self.index().stat().st_mode & 0o777, 0o600)

    def test_costly_phrase_is_interrupted_and_the_index_is_kept(self):
        for _ in range(10):
            self.write(self.core.post("geral", "a " * 32_000 + "c b"))
        phrase = f'"{"a " * 31}b"'
        self.assertTrue(self.search_texts("c"))
        self.patch(search, "remove_index", lambda *_: self.fail("The index was discarded."))
        no_time = self.patch(search, "SEARCH_CPU_SECONDS_MAX", 0)
        self.assertIsInstance(self.disk.search(phrase), InterruptedSearch)
        no_time.restore()
        self.write(*(self.core.post("geral", "café") for _ in range(300)))
        self.assertEqual(len(self.search_texts("café", limit=500)), 300)

    def test_cpu_limit_spares_the_queries_that_users_cannot_simplify(self):
        self.write(*(self.core.post("geral", "café", user="ana") for _ in range(400)))
        self.assertEqual(len(self.search_texts("café", limit=500)), 400)
        query = {"filters": Filters(authors=frozenset({"ana"})), "limit": 500}
        self.patch(search, "SEARCH_CPU_SECONDS_MAX", 0)
        self.assertIsInstance(self.disk.search("", **query), InterruptedSearch)
        threads = ThreadRoots(self.core.board.streams.by_name["geral"].number, 0, None, None)
        self.assertEqual(len(self.search_texts("", selection=threads, **query)), 400)

    def test_recent_posts_are_found_while_the_index_has_no_room(self):
        self.patch(search, "FREE_BYTES_MIN", 1 << 60)
        self.write(*(self.core.post("geral", "ana", user=user) for user in ("ana", "bia") * 3))
        number = self.core.board.streams.by_name["geral"].number
        recent = ReceivedSince(0, frozenset({"ana"}), ((number, 0, ((3, 3),)),))
        self.assertEqual([post.seq for post in self.disk.search("", selection=recent).posts], [5, 1])

    def test_deleted_edited_and_expired_words_leave_the_files(self):
        def stored(word):
            self.search_texts("x")  # The thread takes its next step between two queries.
            return any(word in path.read_bytes() for path in self.disk.directory.glob("search.sqlite*"))

        for name in ("INDEX_INTERVAL_SECONDS", "PURGE_DELAY_SECONDS_MAX"):
            self.patch(search, name, 0.01)
        self.write(*(self.core.post("geral", text) for text in ("quixote", "waldorf", "zeppelin", "fica")))
        self.disk.stop()
        self.disk.start()
        for word, change in (
            (b"zeppelin", self.core.edit("geral", 3, "")),
            (b"waldorf", self.core.edit("geral", 2, "outra")),
            (b"quixote", self.core.remove("geral", 1)),
        ):
            self.assertTrue(stored(word))
            self.write(change)
            deadline = time.monotonic() + 20
            while stored(word):
                self.assertLess(time.monotonic(), deadline, word)
        self.assertEqual(self.search_texts("fica") + self.search_texts("outra"), ["fica", "outra"])

    def test_index_is_reused_after_a_restart(self):
        self.write(self.core.post("geral", "café 1"))
        self.assertEqual(len(self.search_texts("café")), 1)
        self.disk.stop()
        before = self.index().read_bytes()
        self.disk.start()
        self.assertEqual(len(self.search_texts("café")), 1)
        self.disk.stop()
        self.assertEqual(self.index().read_bytes(), before)
        self.disk.start()
        self.write(self.core.post("geral", "café 2"))
        self.assertEqual(len(self.search_texts("café")), 2)

    def test_stale_index_catches_up_with_edits(self):
        """A power loss can undo the index's last changes."""
        self.write(*(self.core.post("geral", f"café {number}") for number in range(300)))
        self.search_texts("café")
        self.disk.stop()
        before = self.index().read_bytes()
        self.disk.start()
        self.write(*(self.core.edit("geral", seq, f"chá {seq}") for seq in range(1, 300)))
        self.assertEqual(len(self.search_texts("chá", limit=500)), 299)
        self.disk.stop()
        self.index().write_bytes(before)
        self.disk.start()
        self.assertEqual(len(self.search_texts("chá", limit=500)), 299)

    def test_posts_are_not_kept_in_memory_while_the_disk_is_too_full_to_index(self):
        """The posts are indexed from the tables once there is free space again."""
        self.search_texts("x")
        no_room = self.patch(search, "FREE_BYTES_MIN", 2**62)
        for number in range(20):
            self.write(self.core.post("geral", f"cafezinho {number}"))
        self.assertEqual(self.search_texts("cafezinho"), [])
        self.assertTrue(self.disk.search("cafezinho").is_incomplete)
        gc.collect()
        kept = [one for one in gc.get_objects() if type(one) is Post and one.message.startswith("cafezinho")]
        self.assertLess(len(kept), 5)
        no_room.restore()
        self.assertEqual(len(self.search_texts("cafezinho")), 20)
        self.assertFalse(self.disk.search("cafezinho").is_incomplete)

    def test_missing_damaged_or_outdated_index_is_rebuilt(self):
        self.write(*(self.core.post("geral", f"café {number}") for number in range(500)))
        self.search_texts("café")
        for break_index in (
            self.index().unlink,
            lambda: self.index().write_bytes(b"x" * 10_000),
            self._make_old,
        ):
            self.disk.stop()
            break_index()
            self.disk.start()
            self.assertEqual(len(self.search_texts("café", limit=500)), 500)

    def test_searches_do_not_each_wait_for_a_large_rebuild(self):
        self.write(*(self.core.post("geral", f"café {number}") for number in range(50)))
        self.disk.stop()
        self.index().unlink(missing_ok=True)
        self.patch(search, "BATCH_POSTS_MAX", 10)
        self.patch(search, "REBUILD_THRESHOLD_POSTS", 5)
        self.patch(search, "CATCH_UP_TIMEOUT_SECONDS", 0)
        self.patch(search, "PAUSE_FACTOR", 1e7)
        self.disk.start()
        found = [len(self.search_texts("café")) for _ in range(5)]
        self.assertLessEqual(max(found), 20)
        self.assertTrue(self.disk.search("café").is_incomplete)
        threads = ThreadRoots(self.core.board.streams.by_name["geral"].number, 0, None, ())
        queue = self.disk.search("", channel="geral", selection=Unanswered(threads, StaffHistory({})))
        self.assertTrue(queue.more, "a queue from a partial index must not look complete")

    def _make_old(self):
        connection = apsw.Connection(str(self.index()))
        connection.execute("UPDATE about SET version = 'old'; DELETE FROM reached WHERE number % 2")
        connection.close()


class BothStoresTests(SynchronousTestCase):
    def test_both_stores_return_the_same_search_results(self):
        """The SQLite store uses its index, while the in-memory store scans every post."""
        random = Random(1)
        texts = [" ".join(random.choices(WORDS, k=random.randrange(1, 6))) for _ in range(300)]
        queries = [" ".join(random.choices(WORDS, k=random.randrange(1, 4))) for _ in range(300)]
        answers = []
        for disk in (MemoryHarness(), indexed_disk(self)):
            core = disk.begin()
            commands = [core.channel("geral"), *(core.post("geral", text) for text in texts)]
            disk.write(core.persist(commands), core.apply())
            answers.append([disk.search(query, limit=20) for query in queries])
            disk.stop()
        self.assertEqual(*answers)
        self.assertGreater(sum(bool(page.posts) for page in answers[0]), 100)
