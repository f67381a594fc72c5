"""Tests for decoding user input in various encodings and with various line endings."""

import io
import locale
import os
import sys

from hypothesis import example, strategies
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.limits import KIB, MESSAGE_BYTES_MAX
from bulletin.runtime import text_input
from bulletin.runtime.errors import UsageError
from tests.support.properties import given

WORDS = "olá\n👩‍💻 são\n"


class TextTests(SynchronousTestCase):
    def set_locale_encoding(self, encoding):
        self.patch(locale, "getencoding", lambda: encoding)

    def lines(self, data):
        return list(text_input.read_lines(io.BufferedReader(io.BytesIO(data))))

    @given(strategies.text(strategies.characters(codec="utf-8", exclude_characters="\0\ufeff")))
    @example("%PDF-1.7 is the version")
    @example("a\a")
    @example("+/v8-~{<:~}\x1b$B")
    @example('<meta charset="windows-1251">olá')
    def test_utf_8_is_never_misread(self, text):
        for code_pages in text_input.NARROW, text_input.PLAIN_POSTS:
            self.assertEqual(text_input.decode(text.encode(), code_pages), text_input.normalize_text(text))

    def test_first_accent_may_come_late(self):
        for encoding in "utf-8", "cp1252":
            text = "ana\n" * 100_000 + "João"
            self.assertEqual(text_input.decode(text.encode(encoding), text_input.SPREADSHEETS), text)

    def test_byte_order_mark_selects_the_encoding_and_is_removed(self):
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            data = WORDS.encode(encoding)
            self.assertEqual(text_input.decode(data), WORDS)
            self.assertEqual(self.lines(data), ["olá", "👩‍💻 são"])
        data = b"\xfe\xff" + WORDS.encode("utf-16-be")
        self.assertEqual((text_input.decode(data), self.lines(data)), (WORDS, ["olá", "👩‍💻 são"]))

    def test_byte_order_marks_in_concatenated_files_are_removed(self):
        self.assertEqual(self.lines(b"\xef\xbb\xbfa\n\xef\xbb\xbfb"), ["a", "b"])

    def test_all_line_endings_become_line_feeds(self):
        for end in ("\n", "\r\n", "\r"):
            data = end.join(["a", "", "b", ""]).encode()
            self.assertEqual(text_input.decode(data), "a\n\nb\n")
            self.assertEqual(self.lines(data), ["a", "", "b"])

    def test_invalid_utf_8_falls_back_to_the_locale_encoding(self):
        self.set_locale_encoding("iso8859-1")
        self.assertEqual(text_input.decode("olá".encode("latin-1")), "olá")
        self.assertEqual(text_input.decode("olá".encode()), "olá")
        self.assertEqual(self.lines("olá\nção".encode("latin-1")), ["olá", "ção"])

    def test_every_code_page_of_windows_is_accepted_as_the_systems(self):
        numbers = 437, 720, 737, 775, 850, 852, 855, 857, 858, 862, 866, 874, 932, 936, 949, 950, 65001
        for number in *numbers, *range(1250, 1259):
            self.set_locale_encoding(f"cp{number}")
            self.assertEqual(text_input.decode("olá".encode()), "olá")

    def test_short_post_is_read_as_windows_1252(self):
        self.set_locale_encoding("utf-8")
        for post in (
            *("Olá", "olá, você", "é isso", "Inês", "Hélène", "Weiß", "¿Qué?", "Joana D´Arc", "Zoë"),
            *("café", "Até amanhã", "¿Vienes?"),  # These begin or end like a cut letter of UTF-8.
        ):
            self.assertEqual(self.lines(f"{post}\r\n".encode("cp1252")), [post])

    def test_sentence_is_read_in_any_common_code_page(self):
        self.set_locale_encoding("utf-8")
        for post, *encodings in (
            ("“Não” – amanhã às 10h…", "cp1252"),
            ("A reunião de amanhã foi adiada para as três.", "cp1252", "cp850", "mac_roman"),
            ("Завтрашняя лекция переносится на четверг.", "cp1251", "koi8-r", "cp866"),
            ("Zítřejší přednáška se přesouvá na čtvrtek.", "cp1250", "iso8859-2"),
            ("Οι βαθμοί ανακοινώθηκαν σήμερα.", "cp1253"),
            ("明日の講義は木曜日に延期されました。", "cp932", "euc-jp"),
        ):
            for encoding in encodings:
                self.assertEqual(self.lines(post.encode(encoding)), [post], encoding)

    def test_letter_that_is_cut_at_either_end_of_a_post_is_replaced(self):
        middle = " conexão recusada\n12:01 ошибка: диск "
        for letter in "é", "–", "🔥":
            data = letter.encode()
            for cut in range(1, len(data)):
                start, end, rest = data[cut:], data[:cut], middle.encode()
                self.assertEqual(text_input.decode_post(start + rest), f"\ufffd{middle}")
                self.assertEqual(text_input.decode_post(rest + end + b"\r\n"), f"{middle}\ufffd\n")
                self.assertEqual(text_input.decode_post(start + rest + end), f"\ufffd{middle}\ufffd")
                self.assertEqual(self.lines(start + rest + end), f"\ufffd{middle}\ufffd".split("\n"))

    def test_binary_data_is_refused(self):
        for data in b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR", bytes(range(256)):
            self.assertRaises(UnicodeDecodeError, text_input.decode, data, text_input.PLAIN_POSTS)

    def test_vertical_tab_form_feed_and_next_line_become_line_feeds(self):
        """Text copied from a presentation can contain these characters."""
        self.assertEqual(text_input.decode("Redes\vAula 1\x85x\fy".encode()), "Redes\nAula 1\nx\ny")

    def test_truncated_utf_16_raises_an_error_that_names_the_encoding(self):
        error = self.assertRaises(UnicodeDecodeError, text_input.decode, b"\xff\xfea")
        self.assertIn("utf-16", error.encoding)

    def test_line_from_a_pipe_is_yielded_without_waiting_for_the_next(self):
        reading, writing = os.pipe()
        self.addCleanup(os.close, writing)
        with os.fdopen(reading, "rb") as file:
            lines = text_input.read_lines(file)
            for line in (b"a\n", b"b\r\n"):
                os.write(writing, line)
                self.assertEqual(next(lines), line.decode().strip())
            lines.close()


class StandardInputTests(SynchronousTestCase):
    def read(self, data):
        self.patch(sys, "stdin", None if data is None else io.TextIOWrapper(io.BytesIO(data)))
        return text_input.text_from_argument("-")

    def test_longest_message_fits_in_its_longest_encoding(self):
        data = ("\r\n" * (MESSAGE_BYTES_MAX + 1)).encode("utf-16")
        self.assertEqual(self.read(data), "\n" * MESSAGE_BYTES_MAX)

    def test_longer_input_is_refused_and_never_cut(self):
        for data in b"x" * (MESSAGE_BYTES_MAX + 1) + b"\n", b"\b" * text_input.STDIN_BYTES_MAX + b"unread":
            error = self.assertRaises(UsageError, self.read, data)
            self.assertEqual(error.values, {"most": MESSAGE_BYTES_MAX // KIB})

    def test_log_that_is_cut_inside_a_letter_stays_utf_8(self):
        self.assertEqual(
            self.read("ção falhou: não há espaço\n".encode()[1:]), "\ufffdão falhou: não há espaço"
        )

    def test_closed_or_undecodable_input_is_refused(self):
        self.assertRaises(UsageError, self.read, None)
        self.assertRaises(UsageError, self.read, "x".encode("utf-16")[:-1])
