"""Checks that the generated pages of ``docs/reference`` match the declarations."""

from twisted.trial.unittest import SynchronousTestCase

from tools.reference import COMMAND, render_pages


class ReferencePageTests(SynchronousTestCase):
    def test_pages_are_current(self):
        stale = [path.name for path, text in render_pages().items() if path.read_text("utf-8") != text]
        self.assertEqual(stale, [], f"run: {COMMAND}")
