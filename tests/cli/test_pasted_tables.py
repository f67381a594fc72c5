"""Tests of how a terminal shows tab-separated cells."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.pasted_tables import align_pasted_tables


class AlignmentTests(SynchronousTestCase):
    def test_cells_stand_under_their_headers(self):
        lines = align_pasted_tables("Nome\tNota\tFaltas\r\nRui\t\t3\r\n日本\t\x1b\t0\r\nfim").split("\n")
        self.assertEqual(lines, ["", "Nome | Nota | Faltas", "Rui  |      | 3", r"日本 | \x1b | 0", "fim"])

    def test_code_is_unchanged(self):
        for text in ("```\na\tb\nc\td\n```", "if a:\n\tb\n\tc"):
            self.assertEqual(align_pasted_tables(text), text)
