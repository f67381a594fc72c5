"""Tests that an import keeps phone numbers off the board, and of the neutral names that replace them."""

import json
import re

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import control_client
from bulletin.cli.admin.importer.phone_numbers import (
    has_phone_number,
    is_phone_number,
    phone_numbers_in,
    replace_phone_numbers,
)
from bulletin.i18n import UserError
from tests.cli.admin.importer.case import ImportCase, said, workspace
from tests.support.board_size import on_three_servers

FIRST, SECOND, THIRD = "+55 11 90000-0001", "+55 11 90000-0002", "+55 11 90000-0003"
SPELLINGS = (
    *(FIRST, "5511900000001", "+5511900000001", "+55 (11) 9 0000-0001", "(+55) 11 90000.0001"),
    *("\u202a+55\xa011\xa090000\u20110001\u202c", "+٥٥ ١١ ٩٠٠٠٠ ٠٠٠١", "＋５５ １１ ９００００－０００１"),
)
NEUTRAL = r"contact-[a-z]{8}"


class RecognitionTests(SynchronousTestCase):
    def test_spellings_of_a_number_have_the_same_digits(self):
        for spelling in (*SPELLINGS, "55_11_90000_0001", "55/11/90000\u22120001"):
            self.assertEqual(phone_numbers_in(spelling), ["5511900000001"], spelling)

    def test_name_with_more_than_a_number_is_no_number(self):
        for number in (
            FIRST,
            "(11) 90000-0001",
            "(11) 2000-0001",
            "3000-0001",
            "+683 4002",
            "06 00 00 00 01",
        ):
            self.assertTrue(is_phone_number(number), number)
            for name in (f"{number} Ana", f"Ana {number}", f"~{number}"):
                self.assertEqual((is_phone_number(name), has_phone_number(name)), (False, True), name)
            self.assertEqual(replace_phone_numbers(f"Ana {number}", "N"), "Ana N")
        self.assertTrue(has_phone_number("ana11900000001"))

    def test_dates_and_ids_are_no_numbers(self):
        for name in (
            "2023-2024",
            "Turma 5 2023/2024",
            "Festa 15.06.2024",
            "2024-06-15",
            "U12345678",
            "Sala 101",
        ):
            self.assertEqual((is_phone_number(name), has_phone_number(name)), (False, False), name)


@on_three_servers
class NeutralNameTests(ImportCase):
    def setUp(self):
        super().setUp()
        self.sent = []
        self.before_request = lambda body: self.sent.append(json.loads(body)["dados"])

    def chat(self, *lines, day=25, name="turma.txt"):
        return self.write(name, "".join(f"{day}/12/2023 19:02 - {line}\n" for line in lines))

    def names(self, export, *words):
        """Return the preview's name for each person of the export."""
        self.run_import(export, "--dry-run", *words)
        return {each["original"]: each["user"] for each in self.shown("author") + self.shown("mentioned")}

    def assert_no_number_was_sent(self):
        texts = [
            each.get(field) for each in self.sent for field in ("user", "channel", "message", "valor", "qual")
        ]
        texts += [file["nome"] for each in self.sent for file in each.get("arquivos", ())]
        self.assertTrue(any(texts))
        self.assertNotIn("90000", repr(texts))

    def test_number_has_one_name_as_an_author_and_in_mentions_whatever_its_spelling(self):
        lines = [f"{spelling}: @\u2068{spelling}\u2069" for spelling in SPELLINGS]
        mentions = "5511900000001", "+5511900000001", FIRST, f"\u202a{FIRST}\u202c", "(+55) 11 90000 0001"
        self.imports(self.chat(*lines, *(f"Dora: @{each} 10 reais" for each in mentions)))
        name = self.posts()[0]["user"]
        self.assertRegex(name, f"^{NEUTRAL}$")
        expected = [f"{name}: @{name}"] * len(lines) + [f"Dora: @{name} 10 reais"] * len(mentions)
        self.assertEqual((self.lines(), self.err), (expected, ""))

    def test_preview_shows_which_is_which(self):
        chat = self.chat(f"{FIRST}: @5511900000002 e @\u2068{THIRD}\u2069", f"Dora: @\u2068{SECOND}\u2069")
        names = self.names(chat)
        first, second, third = names[FIRST], names["5511900000002"], names[THIRD]
        self.assertEqual(len({first, second, third}), 3)
        self.run_import(chat, "--yes", json_output=False)
        for name, number in (first, FIRST), (second, "5511900000002"), (third, THIRD):
            self.assertRegex(self.out, f"{name} +{re.escape(number)}")
        self.assertEqual(self.lines(), [f"{first}: @{second} e @{third}", f"Dora: @{second}"])
        self.assert_no_number_was_sent()

    def test_file_of_names_renames_or_hides_a_mentioned_number(self):
        chat = self.chat(f"Ugo: @5511900000002 vem? E @\u2068{THIRD}\u2069?")
        self.imports(chat, "--names", self.write("names.txt", f"{SECOND} = Lia\n5511900000003 = -"))
        self.assertEqual((self.lines(), self.err), (["Ugo: @Lia vem? E @[…]?"], ""))

    def test_names_with_a_number_keep_their_words_and_stay_apart(self):
        authors = (
            FIRST,
            f"~ {FIRST}",
            f"{FIRST} Edu",
            f"{FIRST} Gil",
            "Lia11900000\u00ad002",
            "a" * 55 + THIRD,
        )
        names = self.write("names.txt", f"{FIRST} Edu = Edu")
        self.imports(self.chat(*(f"{each}: @\u2068{each}\u2069" for each in authors)), "--names", names)
        users = [post["user"] for post in self.posts()]
        self.assertEqual(self.lines(), [f"{user}: @{user}" for user in users])
        self.assertEqual(len(set(users)), len(authors))
        self.assertEqual(
            [re.sub(NEUTRAL, "N", user) for user in users[:5]], ["N", "N", "Edu", "N Gil", "Lia N"]
        )
        self.assertNotRegex("".join(users), r"\d")

    def test_name_does_not_depend_on_the_number(self):
        def names(author, mentioned):
            return list(self.names(self.chat(f"{author}: sou {author}, @\u2068{mentioned}\u2069")).values())

        self.assertEqual(names(FIRST, SECOND), names("+1 202 555 0100", THIRD))

    def test_name_is_the_same_in_every_run(self):
        photo = "IMG-20231225-WA0001.jpg (file attached)\na sala"
        lines = [f"{FIRST}: oi", f"{SECOND}: {photo}", f"Dora: @\u2068{FIRST}\u2069, @\u2068{THIRD}\u2069?"]
        names = self.names(self.chat(*lines))
        self.imports(self.chat(*lines))
        self.assertEqual([post["user"] for post in self.posts()], [names[FIRST], names[SECOND], "Dora"])
        others = {number: names[number] for number in (SECOND, THIRD)}
        skipping = self.write("names.txt", f"{FIRST} = -")
        for changed, options in (
            (lines, ["--timezone", "Asia/Tokyo", "--channel", "outra", "--public"]),
            (lines, ["--names", skipping]),
            ([*lines, "+55 11 90000-0000: cheguei", f"{THIRD}: eu também"], []),
            ([line.replace(FIRST, "Gil") for line in lines], []),
            ([line.replace(photo, "<Media omitted>") for line in lines], []),
            ([lines[0], f"{SECOND}: <Media omitted>", lines[2], f"{SECOND}: oi"], []),
        ):
            found = self.names(self.chat(*changed, name="copy.txt"), *options)
            self.assertEqual({number: found.get(number, names[number]) for number in others}, others)
            self.assertIn(THIRD, found)

    def test_interrupted_import_continues_with_the_same_accounts(self):
        def interrupt(body):
            if b"segunda" in body:
                raise UserError("interrupted")

        self.patch(control_client, "BATCH_REQUESTS_MAX", 1)
        chat = self.chat(f"{FIRST}: primeira", f"{SECOND}: segunda", f"{FIRST}: terceira")
        names, self.before_request = self.names(chat), interrupt
        self.assertEqual(self.run_import(chat, "--yes"), 1)
        self.assertEqual(len(self.posts()), 1)
        self.before_request = lambda _body: None
        self.imports(chat)
        self.assertEqual([post["user"] for post in self.posts()], [names[n] for n in (FIRST, SECOND, FIRST)])

    def test_longer_export_is_offered_the_earlier_accounts_except_erased_ones(self):
        lines = f"{FIRST}: oi", f"{SECOND}: olá"
        names = self.names(self.chat(*lines))
        self.imports(self.chat(*lines), "--channel", "antiga")
        self.assertEqual(self.run_command("users", names[SECOND], "erase", "--yes"), 0)
        longer = self.chat(*lines, f"{THIRD}: cheguei")
        self.assert_refused(" = ", longer)
        advice = [line.strip() for line in self.err.splitlines() if line.startswith("    ")]
        self.assertEqual(advice, [f"{FIRST} = {names[FIRST]}", f"{SECOND} = -"])
        self.imports(longer, "--names", self.write("names.txt", "\n".join(advice)))
        self.assertEqual(self.lines()[0], f"{names[FIRST]}: oi")

    def test_stranger_in_another_chat_never_gets_the_account(self):
        self.imports(self.chat(f"{FIRST}: oi"))
        self.imports(self.chat(f"{SECOND}: oi", day=26), "--channel", "b")
        self.imports(self.chat(f"{THIRD}: bom dia"), "--channel", "c")
        self.assertEqual(len({self.posts(channel)[0]["user"] for channel in ("turma", "b", "c")}), 3)
        self.assert_refused(SECOND, self.chat(f"{SECOND}: oi"), "--channel", "twin")

    def test_title_loses_its_number(self):
        for title, channel in (
            (FIRST, "whatsapp"),
            (f"Dora {FIRST} (2)", "dora"),
            ("Turma 5 2023-2024", "turma-5-2023-2024"),
        ):
            self.imports(self.chat("Gil: oi", name=f"Conversa do WhatsApp com {title}.txt"))
            self.assertEqual(self.lines(channel), ["Gil: oi"])
        self.assert_no_number_was_sent()
        names = self.write("names.txt", "#55-11-90000-0002 = edu")
        self.imports(self.chat("Gil: oi", name=f"WhatsApp Chat with {SECOND}.txt"), "--names", names)
        self.assertEqual(self.lines("edu"), ["Gil: oi"])

    def test_contact_cards_and_notices_lose_their_numbers(self):
        android = self.chat(
            f"{FIRST} added {SECOND}",
            f"Dora: {FIRST}.vcf (file attached)",
            f"Dora: Gil {SECOND}.vcf (arquivo anexado)",
        )
        self.imports(self.zip({"turma.txt": android.read_text(), f"{FIRST}.vcf": "BEGIN:VCARD"}))
        self.assertEqual(self.lines(), ["Dora: […].vcf", "Dora: Gil […].vcf"])
        iphone = (
            f"[25/12/2023, 19:02:00] Turma: \u200e\u202a{FIRST}\u202c added \u202a{SECOND}\u202c\n"
            f"\u200e[25/12/2023, 19:03:00] {FIRST}: \u200e<attached: 00000012-{THIRD}.vcf>\n"
            f"[25/12/2023, 19:04:00] {FIRST}: \u200e\u202a{FIRST}\u202c changed the description\nRegras\n"
        )
        self.imports(self.zip({"b.txt": iphone, f"00000012-{THIRD}.vcf": "BEGIN:VCARD"}))
        card, notice = self.posts("b")
        self.assertEqual(card["arquivos"][0]["nome"], "00000012-[…].vcf")
        self.assertIn(card["user"], notice["message"])
        self.assert_no_number_was_sent()

    def test_what_people_typed_stays(self):
        lines = [
            f"Dora: o pediatra atende no {FIRST}",
            "Dora: https://maps.example.org/@40.7127753,-74.0059728 e https://example.org/@12345678",
            "Dora: escrevam para dora@12345678.example @10.30-11.45",
        ]
        self.imports(self.chat(*lines))
        self.assertEqual(self.lines(), lines)

    def test_numbers_that_an_earlier_import_has_published_are_named(self):
        chat = self.chat(f"{FIRST}: oi", name=f"WhatsApp Chat with {SECOND}.txt")
        as_written = self.write("names.txt", f"{FIRST} = {FIRST}\n#55-11-90000-0002 = 55-11-90000-0002")
        for _ in range(2):
            self.imports(chat, "--names", as_written, "--public")
            self.assertEqual(self.err, "")
        self.imports(chat)
        self.assertIn(f"{FIRST}, 55-11-90000-0002", self.err)

    def test_slack_has_no_numbers_in_names_either(self):
        users = [
            {"id": "U1", "name": "5511900000001", "real_name": f"Dora {FIRST}"},
            {"id": "U2", "name": "edu", "real_name": SECOND},
        ]
        by_gateway = [
            said(n, "sms", "", username=number) for n, number in enumerate((FIRST, THIRD, FIRST), 2)
        ]
        messages = said(0, "<@U1> <@U9|5511900000009>"), said(1, "oi", "U2"), *by_gateway
        self.imports(self.zip(workspace(*messages) | {"users.json": users}))
        dora, edu, first, third, again = (post["user"] for post in self.posts())
        self.assertEqual((edu, again, len({dora, first, third})), ("edu", first, 3))
        self.assertEqual(self.lines()[0], f"{dora}: @{dora} @[…]")
        self.assertEqual(self.done("people", which=dora)["people"][0]["display_name"], "Dora")
        self.assert_no_number_was_sent()
