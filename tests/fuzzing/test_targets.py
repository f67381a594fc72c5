"""Tests that each decoder returns a value or raises a documented error, in bounded time and memory."""

import gc
import re
import tracemalloc

from hypothesis import HealthCheck, Phase
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import MIB
from tests.fuzzing.mutations import inputs_like
from tests.fuzzing.seeds import CORPUS, corpus, file_name, inputs
from tests.fuzzing.targets import TARGETS
from tests.support.properties import given, settings

CORPUS_BYTES_MAX = 200_000
MEMORY_BYTES_MAX = 96 * MIB
"""The memory a decoder may use for 64 KiB of input, whatever sizes it declares. File readers buffer 16 MiB."""

FILE_TARGETS = {name for name in TARGETS if name.endswith("_file")}
"""Targets that write a file for each input. They are slow, so they get fewer examples."""


class CorpusTests(SynchronousTestCase):
    def test_no_input_of_the_corpus_makes_its_target_fail(self):
        """The corpus holds the seeds, and the inputs that once exposed a bug."""
        for name, target in TARGETS.items():
            for data in corpus(name):
                with self.subTest(target=name, data=data):
                    target.feed(data)

    def test_every_target_accepts_at_least_one_of_its_seeds(self):
        """Otherwise fuzzing would never get past the target's first validation."""
        self.assertEqual(set(inputs()), set(TARGETS))
        for name, target in TARGETS.items():
            self.assertTrue(any(map(target.feed, inputs()[name])), name)

    def test_no_field_of_a_request_admits_invalid_utf8(self):
        """Such a string could be neither forwarded nor stored."""
        for seed in inputs()["request"]:
            for word in re.finditer(rb"[a-z]{2,}", seed):
                data = seed[: word.start()] + b"\x83" + seed[word.start() + 1 :]
                with self.subTest(data=data):
                    TARGETS["request"].feed(data)

    def test_stored_inputs_are_small_named_by_hash_and_all_replayed(self):
        files = [path for path in CORPUS.rglob("*") if path.is_file()]
        self.assertLess(sum(path.stat().st_size for path in files), CORPUS_BYTES_MAX)
        self.assertEqual([path.name for path in files if path.name != file_name(path.read_bytes())], [])
        self.assertNotEqual(files, [])
        self.assertEqual([path for path in files if path.read_bytes() not in corpus(path.parent.name)], [])


def bombs(seed: bytes, size: int) -> list[bytes]:
    """Return inputs of about ``size`` bytes that declare huge lengths or nest endlessly.

    Some of them start with the first bytes of the seed.
    """
    payloads = [
        unit * (size // len(unit))
        for unit in (
            b"\xdc\xff\xff",
            b"\xdd\0\x01\0\0",
            b"\xde\xff\xff",
            b"\x91",
            b"\x81\xa0",
            b"\xc0",
            b"[",
            b'{"":',
        )
    ]
    wide = size.to_bytes(4, "big")
    payloads += [b"\xdd" + wide + b"\xdd" + wide * (size // 4), (b"\xdd" + wide) * (size // 5)]
    payloads += [seed[:cut] + payloads[0] for cut in range(1, min(len(seed), 12))]
    return [*payloads, b"\0" * size, b"9" * size, b'"' + b'\\"' * (size // 2)]


class ResourceLimitTests(SynchronousTestCase):
    def test_huge_declared_lengths_do_not_cause_huge_allocations(self):
        """Each input has 64 KiB, and declares up to gigabytes."""
        gc.collect()
        tracemalloc.start()
        self.addCleanup(tracemalloc.stop)
        for name, target in TARGETS.items():
            for number, bomb in enumerate(bombs(inputs()[name][0], 66_000)):
                tracemalloc.reset_peak()
                before = tracemalloc.get_traced_memory()[0]
                target.feed(bomb)
                peak = tracemalloc.get_traced_memory()[1] - before
                self.assertLess(peak, MEMORY_BYTES_MAX, f"{name}: bomb {number}, {bomb[:12]!r}")

    def test_oversized_input_is_refused(self):
        for name, target in TARGETS.items():
            if target.bytes_max is not None:
                self.assertFalse(target.feed(b"\0" * (target.bytes_max + 1)), name)


def _make_test(name: str):
    """Return the property test for one target, so that a failure names its target."""
    target, examples = TARGETS[name], 25 if name in FILE_TARGETS else 120

    @settings(
        max_examples=examples,
        phases=[Phase.generate, Phase.shrink],
        suppress_health_check=list(HealthCheck),
    )
    @given(inputs_like(inputs()[name]))
    def test(self, data):
        target.feed(data)

    return test


class ArbitraryInputTests(SynchronousTestCase):
    """Holds one generated test for each target; see the loop below."""


for _name in TARGETS:
    setattr(ArbitraryInputTests, f"test_{_name}_decoder_handles_arbitrary_bytes", _make_test(_name))
