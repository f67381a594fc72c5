"""Tests of how chats from WhatsApp are read."""

import os
from datetime import UTC, date, datetime
from unittest.mock import AsyncMock

from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.admin import imports
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.importer.whatsapp_dates import parse_stamp, possible_orders
from bulletin.i18n import UserError
from tests.cli.admin.importer.case import ImportCase
from tests.support.board_size import on_three_servers

ANDROID = """\
25/12/2023 19:00 - As mensagens são protegidas com a criptografia de ponta a ponta.
24/12/2023 10:00 - Dora mudou o nome do grupo de "SD" para "SD: turma 6"
25/12/2023 19:02 - Dora: Prova: ~hoje~ amanhã

[20/12/2023, 08:00:00] Edu: uma conversa colada
25/12/2023 19:03 - Eduardo "Edu": \u200eIMG-20231225-WA0001.jpg (arquivo anexado)
a sala
25/12/2023 19:04 - Dora: <Mídia oculta>
25/12/2023 19:01 - Dora: <b> <Mensagem editada>
25/12/2023 19:05 - Dora: notas.pdf (arquivo anexado)
notas.pdf
"""

IPHONE = """\
[12/25/23, 7:00:00\u202fPM] Turma: \u200eMessages and calls are end-to-end encrypted.
[12/25/23, 7:02:05\u202fPM] ~\u202fDora: oi @\u2068Edu\u2069 \u200e<This message was edited>
\u200e[12/25/23, 7:03:00\u202fPM] Edu: plano.pdf • \u200e2 pages \u200e<attached: 00000003-plano.pdf>
\u200e[12/25/23, 7:04:00\u202fPM] Edu: \u200eimage omitted
\u200e[12/25/23, 7:04:00\u202fPM] Edu: a sala \u200eimage omitted
[12/25/23, 7:05:00\u202fPM] Edu: \u200eThis message was deleted.
[12/25/23, 7:06:00\u202fPM] Edu: \u200eLocation: https://maps.example.org/?q=1,2
"""


@on_three_servers
class ChatTests(ImportCase):
    def test_file_name_may_be_in_an_older_encoding(self):
        self.imports(
            self.write(os.fsdecode("Conversa do WhatsApp com Física.txt".encode("latin-1")), ANDROID)
        )
        self.assertTrue(self.lines("física"))

    def test_android(self):
        files = {"Conversa do WhatsApp com Turma A.txt": ANDROID, "IMG-20231225-WA0001.jpg": b"jpeg"}
        self.imports(self.zip(files), "--timezone", "america/sao_paulo")
        self.assertEqual(
            self.lines("turma-a"),
            [
                "Dora: Prova: ~~hoje~~ amanhã\n\n[20/12/2023, 08:00:00] Edu: uma conversa colada",
                'Eduardo "Edu": a sala\nIMG-20231225-WA0001.jpg',
                "Dora: <b>",
                "Dora: notas.pdf",
            ],
        )
        first, photo, *_ = self.posts("turma-a")
        self.assertEqual(first["timestamp"], datetime(2023, 12, 25, 22, 2, tzinfo=UTC).timestamp())
        self.assertEqual(photo["arquivos"][0]["tamanho"], 4)
        self.assertEqual(self.omitted(), {"notices": 2, "missing_files": 2})

    def test_files_without_an_extension_are_imported_and_unnamed_ones_counted(self):
        texts = (
            "DOC-20231225-WA0020. (x y)\nplano.pdf",
            "AUD-20231225-WA0021. (x y)",
            "Makefile (file attached)",
            "Makefile (de ontem)",
        )
        chat = "".join(f"25/12/2023 19:02 - Dora: {text}\n" for text in texts)
        files = dict.fromkeys(("DOC-20231225-WA0020.", "AUD-20231225-WA0021", "Makefile", "outro.pdf"), b"x")
        self.imports(self.zip({"turma.txt": chat, **files}))
        self.assertEqual(
            [[file["nome"] for file in post.get("arquivos", ())] for post in self.posts()],
            [["plano.pdf"], ["AUD-20231225-WA0021."], ["Makefile"], []],
        )
        self.assertEqual(self.omitted(), {"unnamed_files": 1})

    def test_text_is_taken_neither_for_a_placeholder_nor_for_a_language(self):
        kept = ["<calcular a média>", "<amigo oculto>", "<social media>", "<медицина>"]
        omitted = [
            "<Media omitted>",
            "<Arquivo de mídia oculto>",
            "<Medien ausgeschlossen>",
            "<Без медиафайлов>",
        ]
        chat = "".join(f"25/12/2023 19:02 - Dora: {text}\n" for text in (*kept, *omitted, "```a\nb```"))
        self.imports(self.write("turma.txt", chat))
        self.assertEqual([post["message"] for post in self.posts()], [*kept, "```\na\nb```"])

    def test_code_page_is_found_after_any_amount_of_ascii_and_named_in_the_preview(self):
        ascii_start = f"25/12/2023 19:01 - Dora: {'bom dia ' * 6000}\n" * 2
        for encoding, name, start, text in (
            ("cp1252", "Windows-1252", ascii_start, "Hélène vem à reunião?"),
            ("cp1251", "Windows-1251", "", "Завтрашняя лекция переносится на четверг."),
            ("utf-8", "", ascii_start, "Hélène vem à reunião?"),
        ):
            chat = f"{start}25/12/2023 19:02 - Dora: {text}\n".encode(encoding)
            self.imports(
                self.write(f"{encoding}.txt", chat), "--names", self.write("n", f"Dora = d-{encoding}")
            )
            self.assertEqual(self.lines(encoding)[-1], f"d-{encoding}: {text}")
            self.assertIn(name, self.err)
            self.assertEqual(f"{encoding}.txt" in self.err, bool(name))

    def test_iphone_in_any_encoding(self):
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            files = {"_chat.txt": IPHONE.replace("\n", "\r\n").encode(encoding), "00000003-plano.pdf": b"pdf"}
            self.imports(self.zip(files, f"WhatsApp Chat - {encoding}.zip"))
            self.assertEqual(
                self.lines(encoding),
                [
                    "Dora: oi @Edu",
                    "Edu: 00000003-plano.pdf",
                    "Edu: a sala",
                    "Edu: Location: https://maps.example.org/?q=1,2",
                ],
            )
            self.assertEqual(self.omitted(), {"notices": 2, "missing_files": 2})

    def test_content_is_either_imported_or_counted(self):
        chat = (
            "\u200e[25/12/2023, 19:02:00] Edu: sala \u200e12 \u200eimage omitted\n"
            "\u200e[25/12/2023, 19:03:00] Edu: a.pdf • \u200e2 pages \u200edocument omitted\n"
            "[25/12/2023, 19:04:00] prova\ntragam lápis\n"
        )
        self.imports(self.zip({"_chat.txt": chat.encode(), "media/a.jpg": b"jpg"}), "--channel", "turma")
        self.assertEqual(self.lines(), ["Edu: sala \u200e12", "Edu: a.pdf"])
        self.assertEqual(
            self.omitted(), {"notices": 1, "unknown_content": 1, "missing_files": 2, "unnamed_files": 1}
        )

    def test_messages_that_resemble_notices_or_files_stay_whole(self):
        lines = ['Edu "Dudu: oi', "Dora: Mandei o trabalho.pdf (segue em anexo, atrasado)"]
        self.imports(self.write("turma.txt", "".join(f"25/12/2023 19:02 - {line}\n" for line in lines)))
        self.assertEqual((self.lines(), self.omitted()), (lines, {}))

    def test_self_chosen_name_does_not_pass_for_a_contact(self):
        chat = self.write(
            "turma.txt",
            "[25/12/2023, 19:02:00] Dora: prova amanhã, @\u2068~Dora\u2069\n"
            "[25/12/2023, 19:03:00] ~\u202fDora: cancelada\n",
        )
        self.imports(chat)
        self.assertEqual(self.lines(), ["Dora: prova amanhã, @Dora-2", "Dora-2: cancelada"])
        self.imports(
            chat, "--channel", "outra", "--names", self.write("names.txt", "Dora = prof\n~Dora = aluna")
        )
        self.assertEqual(self.lines("outra"), ["prof: prova amanhã, @aluna", "aluna: cancelada"])

    def test_chat_cannot_attach_files_from_outside_the_export(self):
        secret = self.write("secret.txt", "secret")
        chat = "25/12/2023 19:02 - Dora: secret.txt (file attached)\n25/12/2023 19:02 - Dora: ../secret.txt (file attached)"
        self.write("linked/chat.txt", chat)
        (self.folder / "linked/secret.txt").symlink_to(secret)
        for export in (self.write("chat.txt", chat), self.folder / "linked"):
            self.imports(export, "--dry-run")
            self.assertEqual((self.shown("channel")[0]["files"], self.omitted()), (0, {"missing_files": 2}))

    def test_chat_cannot_attach_subfolders_or_hidden_files_of_the_folder_that_it_was_unpacked_in(self):
        names = ("bulletin-data/server1/board.sqlite", ".env.local", "prova.pdf")
        for name in names:
            self.write(f"home/{name}", "content")
        self.write(
            "home/turma.txt", "".join(f"25/12/2023 19:02 - Dora: {name} (file attached)\n" for name in names)
        )
        self.imports(self.folder / "home")
        self.assertEqual([len(post.get("arquivos", ())) for post in self.posts()], [0, 0, 1])

    def android(self, *lines):
        return self.write("turma.txt", "".join(f"15/04/2024, 19:00 - {line}\n" for line in lines))

    def test_notices_and_deleted_messages_are_counted_and_similar_texts_stay(self):
        notices = (
            "Gil added you to a group in the community: Engenharia",
            "Gil adicionou você a um grupo na comunidade: Engenharia",
            "Gil te añadió a un grupo de la comunidad: Ingeniería",
            "Gil: Missed voice call",
        )
        deleted = "This message was deleted", "null", "Mensagem apagada", "Se eliminó este mensaje."
        kept = ["Gil do grupo: null é vazio", "Lia mudou de número: Mensagem apagada?", "Gil: [Forwarded] oi"]
        self.imports(self.android(*notices, *(f"Gil: {text}" for text in deleted), *kept))
        self.assertEqual((self.lines(), self.omitted()), (kept, {"notices": 4, "deleted_messages": 4}))

    def test_colon_in_a_notice_or_a_name_creates_no_author(self):
        opening = "SD: turma 6: \u200eMessages and calls are end-to-end encrypted."
        cases = (
            (
                ["- Gil changed settings: admins only", "- Gil hat etwas geändert: nur Admins"],
                ["Gil: - a: b"],
            ),
            ([opening, "SD: turma 6: \u200eGil added you"], ["Lia: veja: \u200eisto", "- Mãe: oi"]),
            ([opening], ["SD: sou um contato"]),
            (["Gil joined", "A: b: c: \u200eGil left"], ["Gil: veja: \u200eisto", "Gil: oi"]),
            (["Prof: Rui: \u200eMessages are encrypted."], ["Prof: Rui: prova: amanhã"]),
            (["Gil joined"], ["Edu: veja: \u200eRua A"]),
            (["Gil joined", "Turma: \u200eGil ist gegangen"], ["- Pai: chego às 8"]),
        )
        for index, (notices, kept) in enumerate(cases):
            chat = "".join(f"[6/15/23, 1:17:00 PM] {line}\n" for line in notices + kept)
            self.imports(self.write(f"c{index}.txt", chat.replace("Gil:", f"Gil{index}:")))
            self.assertEqual(self.lines(f"c{index}"), [line.replace("Gil", f"Gil{index}") for line in kept])
            self.assertEqual(self.omitted(), {"notices": len(notices)})
        self.assertEqual(self.posts("c4")[0]["user"], "Prof: Rui")
        self.assertEqual(self.posts("c5")[0]["user"], "Edu")

    def test_computer_export_keeps_captions_and_files_and_needs_a_name_for_you(self):
        texts = (
            *("<sticker omitted>", "[Forwarded] <GIF omitted> <This message was edited>", "<album message>"),
            *("[Forwarded] <image omitted> a sala", "<video omitted> [Forwarded] um\ndois", "[Forwarded] oi"),
            *("[Forwarded] <document omitted> a.pdf", "[Prova] <b>", "null", "This message was deleted"),
        )
        chat = "".join(f"[6/15/23, 1:17:02 PM] You: {text}\n" for text in texts)
        export = self.zip({"turma.txt": chat, "a.pdf": b"pdf"})
        self.assert_refused("You = ", export)
        self.imports(export, "--names", self.write("names.txt", "You = Gil"))
        kept = "a sala", "um\ndois", "oi", "a.pdf", "[Prova] <b>", "null"
        self.assertEqual(self.lines(), [f"Gil: {text}" for text in kept])
        self.assertEqual(self.omitted(), {"missing_files": 5, "deleted_messages": 1})

    def test_ambiguous_dates_need_the_option(self):
        chat = self.write("turma.txt", "Turma de 2023\n01/02/2023 19:02 - Dora: oi\n")
        self.assert_refused("--date-order", chat)
        self.patch(imports, "can_prompt", lambda: True)
        for answer, shown in (b" Day\n", "2023-02-01"), (b"m\n", "2023-01-02"), (b"\n", "--date-order"):
            self.patch(Admin, "read_line", AsyncMock(return_value=answer))
            self.run_import(chat, "--dry-run", json_output=False)
            self.assertIn(shown, self.out + self.err)
        self.imports(chat, "--date-order", "mdy", "--timezone", "UTC")
        self.assertEqual(self.omitted(), {"leading_lines": 1})
        self.assertEqual(self.posts()[0]["timestamp"], datetime(2023, 1, 2, 19, 2, tzinfo=UTC).timestamp())


class DateTests(SynchronousTestCase):
    def orders(self, *stamps):
        numbered = [(line, parse_stamp(stamp), True) for line, stamp in enumerate(stamps, 1)]
        return possible_orders(numbered, date(2024, 6, 1), None)

    def test_spellings_of_one_moment(self):
        for stamp in (
            *("25/12/2023 19:02", "12/25/23, 7:02\u202fPM", "25.12.23, 19.02.00", "25-12-2023 19:02"),
            *(
                "25/12/23, 7:02 p.\xa0m.",
                "25/12/2023, 7:02 da noite",
                "25.12.23, 7:02 abends",
                "19:02, 25/12/23",
            ),
            *(
                "2023/12/25 下午7:02",
                "2023. 12. 25. 오후 7:02",
                "25.12.2023 klo 19.02",
                "2023-12-25, 19 h 02",
            ),
            *("٢٥\u200f/١٢\u200f/٢٠٢٣، ٧:٠٢:٠٠ م", "12/25/2566 BE, 19:02:00", "12/25/R5, 19:02:00"),
        ):
            (order,) = self.orders(stamp)
            self.assertEqual(parse_stamp(stamp).moment(order), datetime(2023, 12, 25, 19, 2), stamp)

    def test_noon_and_midnight(self):
        times = ("12:05 AM", "12:05 PM", "12:05 da noite", "1:05 da madrugada", "12:05 da tarde")
        self.assertEqual([parse_stamp(f"25/12/23 {time}").time.hour for time in times], [0, 12, 0, 1, 12])

    def test_order_is_chosen_for_the_whole_chat(self):
        for expected, *days in (
            (["mdy"], "01/02/23", "01/13/23"),
            (["dmy"], "11/01/23", "02/02/23"),
            (["mdy"], "01/12/2024"),
            (["dmy"], "05/05/23"),
            (["ymd"], "23/03/20", "23/04/02"),
            (["dmy", "mdy"], "01/02/23", "01/03/23"),
        ):
            self.assertEqual(self.orders(*(f"{day} 10:00" for day in days)), expected, days)

    def test_contradictory_dates_and_unknown_periods_are_refused(self):
        error = self.assertRaises(UserError, self.orders, "13/01/2023 10:00", "01/13/2023 10:00")
        self.assertEqual(error.values["line"], 2)
        self.assertRaises(UserError, self.orders, "13/01/2023 9:00 foo", "13/01/2023 3:00 bar")


class DepartureTests(ImportCase):
    def chat(self, entries, stamp="25/12/2023 19:02 - "):
        return self.write("turma.txt", "".join(f"{stamp}{entry}\n" for entry in entries))

    def excluded(self, *entries, **options):
        self.assertEqual(self.run_import(self.chat(entries, **options), "--dry-run"), 0, self.err)
        return self.shown("channel")[0]["excluded"]

    def test_author_who_was_removed_keeps_the_posts_but_gets_no_access_and_no_link(self):
        links = self.folder / "links.csv"
        chat = self.chat(["Dora: oi", "Gil: tchau", "Dora removed Gil"])
        self.assertEqual(self.run_import(chat, "--yes", "--links", links, json_output=False), 0)
        self.assertRegex(self.out, "#turma.*: Gil")
        self.assertNotIn("Gil", links.read_text())
        self.assertEqual(self.lines(), ["Dora: oi", "Gil: tchau"])
        settings = self.done("settings", channel="turma", user="ana", token=self.token("ana"))["settings"]
        self.assertEqual(settings["papel"].keys(), {"Dora", "ana"})

    def test_notices_of_leaving_and_returning(self):
        for departure, arrival in (
            ("Gil left", "Gil joined using this group's invite link"),
            ("Dora removed Gil", "Dora added Rui, Gil and Lia"),
            ("You removed ~\u202fGil.", "You added Gil."),
            ("Gil was removed", "Gil was added"),
            ("\u200eGil saiu", "Gil entrou usando o link de convite deste grupo"),
            ("Dora removeu Rui e Gil", "Você adicionou Gil"),
            ("Gil foi removido(a)", "Gil foi adicionado(a)"),
            ("Gil salió del grupo.", "Gil se unió usando el enlace de invitación de este grupo"),
            ("Eliminaste a Gil", "Dora añadió a Rui y Gil"),
            ("Se eliminó a Gil.", "Gil: voltei"),
            ("Rui and Gil were removed", "Gil joined from the community"),
            ("Dora removed Gil from the community", "Dora added Gil"),
            ("Rui e Gil saíram", "Gil foi adicionado"),
            ("Removeu Gil", "Gil foi adicionado"),
            ("Gil saiu da comunidade", "Gil foi adicionado"),
            ("Rui y Gil salieron del grupo", "Dora añadió a Gil"),
            ("Gil hat die Gruppe verlassen", "Gil: <Media omitted>"),
        ):
            self.assertEqual(self.excluded("Dora: oi", "Gil: oi", departure), ["Gil"], departure)
            self.assertEqual(self.excluded("Dora: oi", "Gil: oi", departure, arrival), [], arrival)

    def test_only_a_notice_about_that_person_counts(self):
        entries = "Pai e Mãe: oi", "Pai: oi", "Gil: oi", "~ Gil: oi", "Pai: Gil left", "Gil left"
        self.assertEqual(self.excluded(*entries[:-1], 'Pai changed the subject to "Gil left"'), [])
        self.assertEqual(self.excluded(*entries[:-1], "Gil removed Pai e Mãe"), ["Pai e Mãe"])
        self.assertEqual(self.excluded(*entries), ["Gil"])
        for title in "Pai added Gil and Lia", "Hoje, Gil joined us":
            self.assertEqual(self.excluded(*entries, f'Pai changed the subject to "{title}"'), ["Gil"])

    def test_number_that_was_given_up_gets_no_access(self):
        old, new = "+55 11 98765-4321", "+55 11 91111-2222"
        self.assertEqual(len(self.excluded("Dora: oi", f"{old}: oi", f"{old} changed to {new}")), 1)

    def test_iphone_and_phone_numbers(self):
        entries = (
            "Turma: \u200eMessages and calls are end-to-end encrypted.",
            "Dora: oi",
            "Gil: oi",
            "+55 11 98765-4321: oi",
            "Turma: \u200eDora removed \u202a+55\xa011\xa098765\u20114321\u202c",
            "Gil: \u200eYou left",
        )
        self.assertRegex(
            " ".join(self.excluded(*entries, stamp="[25/12/2023, 19:02:00] ")), r"^Gil contact-\w+$"
        )

    def test_preview_warns_if_an_unnamed_exporter_has_left(self):
        for notice in "You left", "Dora removeu você", "Dora te eliminó", "Saliste del grupo":
            self.assertEqual(self.excluded("Dora: oi", "Gil: oi", notice), [])
            self.assertIn("whoever exported", self.err)
