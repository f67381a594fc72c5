"""Tests that a name stays text, wherever a spreadsheet splits the lines."""

import csv
import io

from hypothesis import example, strategies as st
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.spreadsheets import as_cell, table_line
from bulletin.core.class_lists.rows import split_line
from tests.support.properties import given
from tests.support.spreadsheet import formulas_in

ROWS = st.lists(st.lists(st.text("a =+-@＝,;\t\r\n\"'", max_size=6), min_size=2, max_size=3), max_size=3)


class TableTests(SynchronousTestCase):
    @given(ROWS, st.sampled_from(",\t"))
    @example([["Eva;=2+3;", "url"], ["Ana,=1+1", 'x;"=1"'], ["a, @b", "a\n=1"]], ",")
    @example([["Eva;=2+3;", "url"], ["Ana,=1+1", 'x;"=1"'], ["a, @b", "a\t=1"]], "\t")
    def test_no_separator_reveals_a_formula_and_the_right_one_finds_the_cells(self, rows, delimiter):
        lines = [table_line(row, delimiter) for row in rows]
        self.assertEqual(formulas_in("\n".join(lines)), [])
        cells = [[*map(as_cell, row)] for row in rows]
        self.assertEqual(list(csv.reader(io.StringIO("\n".join(lines)), delimiter=delimiter)), cells)
        self.assertEqual(
            [split_line(1, line, delimiter).cells for line in lines],
            [[cell.strip() for cell in row] for row in cells],
        )

    def test_ordinary_names_and_links_are_unchanged(self):
        for text in "Silva, Ana", "ana-maria", "ana@escola.br", "D'Ávila", "https://a.example/#reset=-x_Y":
            self.assertEqual(as_cell(text), text)
