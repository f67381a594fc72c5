"""Checks what `bulletin.client` exports, and what importing it loads."""

import inspect
import os
import subprocess
import sys
from typing import get_args, get_type_hints

import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin import client


def our_classes_in(annotations):
    """Return the classes of ``bulletin`` that occur in the annotations or, recursively, in their fields."""
    classes, pending = set(), list(annotations)
    while pending:
        annotation = pending.pop()
        pending += get_args(annotation)
        is_ours = isinstance(annotation, type) and annotation.__module__.startswith("bulletin.")
        if is_ours and annotation not in classes:
            classes.add(annotation)
            if attrs.has(annotation):
                hints = get_type_hints(annotation)
                pending += (hints[field.name] for field in attrs.fields(annotation))
    return classes


class PublicApiTests(SynchronousTestCase):
    def test_every_result_type_of_board_is_exported(self):
        methods = inspect.getmembers(client.Board, inspect.isfunction)
        results = [get_type_hints(method)["return"] for name, method in methods if not name.startswith("_")]
        classes = our_classes_in([*results, *get_type_hints(client.Refused.__init__).values()])
        self.assertLessEqual({client.Published, client.File, client.Delivered, client.Code}, classes)
        exported = {name: getattr(client, name) for name in client.__all__}
        self.assertEqual({cls for cls in classes if exported.get(cls.__name__) is not cls}, set())

    def test_import_loads_neither_the_command_line_nor_a_reactor(self):
        modules = subprocess.run(
            [sys.executable, "-c", "import sys, bulletin.client; print(*sys.modules)"],
            env=os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)},
            capture_output=True,
            text=True,
            check=True,
        ).stdout.split()
        self.assertIn("bulletin.client.runner", modules)
        self.assertEqual([name for name in modules if name.split(".")[:2] == ["bulletin", "cli"]], [])
        self.assertNotIn("twisted.internet.reactor", modules)
