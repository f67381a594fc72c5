"""Assertions about a page that may still be changing."""

import re


class Expectation:
    """What `Person.expect` returns. For example: ``ana.expect(ana.post_texts).to_equal(["Oi"])``.

    Something that must appear is read until it does. Something that must be absent is read once, when the
    page is idle: retries would excuse a text that shows for a while.
    """

    def __init__(self, person, read):
        self._person, self._read = person, read

    def to_equal(self, expected):
        self._retry(lambda value: value == expected, repr(expected))

    def to_contain(self, part):
        self._retry(lambda value: part in value, f"something with {part!r}")

    def to_match(self, pattern):
        self._retry(re.compile(pattern).search, f"a match of {pattern!r}")

    def to_be_true(self):
        self._retry(bool, "a true value")

    def to_be_absent(self):
        """Assert that the value is empty, false or None."""
        value = self._read_when_idle()
        assert not value, f"{self._person.name}: expected nothing, but got {value!r}"

    def not_to_contain(self, part):
        value = self._read_when_idle()
        assert part not in value, f"{self._person.name}: {part!r} is in {value!r}"

    def to_remain(self, expected):
        """Assert that the page's latest work has not changed the value."""
        value = self._read_when_idle()
        assert value == expected, f"{self._person.name}: expected {expected!r}, but got {value!r}"

    def _read_when_idle(self):
        self._person.wait_until_idle()
        (value,) = self._person.wait_until(lambda: [self._read()], "a page that can be read")
        return value

    def _retry(self, is_right, description):
        value = None

        def check():
            nonlocal value
            value = self._read()
            return is_right(value)

        self._person.wait_until(check, lambda: f"{description}, but got {value!r}")
