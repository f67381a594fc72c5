"""The queue of unanswered questions, accepted answers, threads marked as unread, and close matches."""

from bulletin.core.close_matches import ranking
from bulletin.core.server.feed import query as feed_query
from bulletin.core.server.reading import queries, thread_queries
from tests.core.server.questions_case import HERE, QuestionsTestCase


class QueueTests(QuestionsTestCase):
    def queue(self):
        return [post["seq"] for post in self.done("unanswered", **self.marta, **HERE)["messages"]]

    def test_only_a_staff_reply_ends_the_wait_and_only_the_askers_follow_up_renews_it(self):
        first, second = self.ask_anonymously(self.bia), self.write(self.eva)
        self.give_role("robo", "moderador")
        for who in self.marta, self.bot:
            self.write(who, "no question")
        for who in self.rui, self.bot:
            self.write(who, reply=first)
        self.ask_anonymously(self.bia, "Alguém?", reply=first)
        self.assertEqual(self.queue(), [first, second])
        for who in self.marta, self.rui:
            self.write(who, reply=first)
        self.assertEqual(self.queue(), [second])
        self.ask_anonymously(self.bia, reply=first)
        self.assertEqual(self.queue(), [second, first])
        third = self.write(self.rui)
        self.ask_anonymously(self.bia, "Alguém?", reply=first)
        self.assertEqual(self.queue(), [second, first, third])

    def test_the_queue_follows_roles_deletions_and_resolutions(self):
        self.give_role("rui", "moderador")
        answer = self.write(self.rui, reply=self.write(self.bia))
        self.assertEqual(self.queue(), [])
        self.done("delete", **self.rui, **HERE, seq=answer)
        self.assertEqual(self.queue(), [1])
        self.done("resolve", **self.bia, **HERE, seq=1)
        self.write(self.bia, "Obrigada", reply=1)
        self.assertEqual(self.queue(), [])

    def test_a_question_that_is_kept_or_reopened_waits_for_a_later_staff_reply(self):
        for question in self.ask_anonymously(self.bia), self.write(self.bia):
            self.write(self.marta, "Vou ver", reply=question)
        for who, operation, seq, remove, expected in (
            (self.marta, "keep_waiting", 4, False, [2]),
            (self.bia, "keep_waiting", 1, False, [1, 2]),
            (self.marta, "keep_waiting", 2, True, [1]),
            (self.bia, "resolve", 2, True, [1]),
            (self.bia, "resolve", 1, False, []),
            (self.bia, "resolve", 1, True, [1]),
            (self.bia, "accept", 4, False, [1]),
            (self.bia, "accept", 4, True, [1, 2]),
            (self.marta, "accept", 3, False, [2]),
            (self.bia, "keep_waiting", 1, True, [2]),
            (self.bia, "keep_waiting", 1, False, [1, 2]),
        ):
            self.done(operation, **who, **HERE, seq=seq, remove=remove)
            self.assertEqual(self.queue(), expected, (operation, seq, remove))
        self.ask_anonymously(self.bia, "Alguém?", reply=1)
        self.assertEqual(self.queue(), [1, 2])
        answer = self.write(self.marta, reply=2)
        self.assertEqual(self.queue(), [1])
        self.done("delete", **self.marta, **HERE, seq=answer)
        self.assertEqual(self.queue(), [1, 2])

    def test_a_question_that_loses_its_accepted_answer_waits_again(self):
        self.write(self.marta, "Vou ver", reply=self.write(self.bia))
        for who, operation in (self.marta, "delete"), (self.rui, "delete"), (self.rui, "edit"):
            self.done("keep_waiting", **self.marta, **HERE, seq=1)
            answer = self.write(self.rui, reply=1)
            self.done("accept", **self.bia, **HERE, seq=answer)
            self.assertEqual(self.queue(), [])
            self.done(operation, **who, **HERE, seq=answer, message="Não sei")
            self.assertEqual(self.queue(), [1], (who["user"], operation))

    def test_events_carry_what_returns_a_question_to_the_queue(self):
        def event_of(operation, who, **fields):
            events = self.events_of(self.eva, lambda: self.done(operation, **who, **HERE, **fields))
            (event,) = (each for each in events if "post" in each)
            return (
                event.get("question", {}).get("seq"),
                event.get("summary", {}).get("waiting_since"),
                event.get("outdated"),
            )

        reply = {"message": "?", "reply": self.write(self.marta, reply=self.ask_anonymously(self.bia))}
        self.assertEqual(event_of("keep_waiting", self.marta, seq=1), (None, 1, None))
        for who in self.marta, self.rui:
            self.assertEqual(event_of("publish", who, **reply), (None, None, None))
        self.assertEqual(event_of("ask_anonymously", self.bia, **reply), (1, 5, None))
        for reads in 2, 3:
            self.patch(feed_query, "READS_MAX", reads)
            self.assertEqual(event_of("ask_anonymously", self.bia, **reply), (None, None, True))
        self.done("resolve", **self.bia, **HERE, seq=1)
        self.assertEqual(event_of("ask_anonymously", self.bia, **reply), (None, None, None))

    def test_answered_threads_do_not_push_an_old_question_out(self):
        self.patch(thread_queries, "PAGE_POSTS_MAX", 1)
        self.write(self.bia)
        self.write(self.marta, reply=self.write(self.eva))
        self.assertEqual(self.queue(), [1])

    def test_a_cut_queue_says_so(self):
        self.patch(thread_queries, "PAGE_POSTS_MAX", 2)
        for is_cut in False, False, True:
            self.write(self.bia)
            self.assertEqual(self.done("unanswered", **HERE)["more"], is_cut)


class AnswerTests(QuestionsTestCase):
    def setUp(self):
        super().setUp()
        self.write(self.bia)
        for who in self.rui, self.marta:
            self.write(who, reply=1)

    def test_a_pupils_edit_withdraws_the_acceptance(self):
        for who, seq, accepted in (self.marta, 3, 3), (self.rui, 2, None):
            self.done("accept", **self.marta, **HERE, seq=seq)
            self.done("edit", **who, **HERE, seq=seq, message="A prova foi cancelada")
            self.assertEqual(self.post_at(1).get("accepted"), accepted)

    def test_an_answer_stays_accepted_until_it_is_replaced_or_the_thread_reopens(self):
        for operation, seq, remove, expected in (
            ("resolve", 2, False, (True, None)),
            ("accept", 2, False, (True, 2)),
            ("resolve", 1, False, (True, 2)),
            ("accept", 3, False, (True, 3)),
            ("accept", 2, True, (True, 3)),
            ("accept", 3, True, (None, None)),
        ):
            self.done(operation, **self.bia, **HERE, seq=seq, remove=remove)
            self.assertEqual(tuple(map(self.post_at(1).get, ("resolved", "accepted"))), expected)

    def test_an_acceptance_says_whether_staff_made_it(self):
        for who, operation, seq, expected in (
            (self.bia, "accept", 2, "asker"),
            (self.marta, "resolve", 1, "asker"),
            (self.marta, "accept", 2, "staff"),
            (self.bia, "accept", 2, "staff"),
            (self.bia, "accept", 3, "asker"),
            (self.ana, "accept", 2, "staff"),
            (self.rui, "edit", 2, None),
            (self.bia, "accept", 2, "asker"),
            (self.marta, "keep_waiting", 1, None),
            (self.marta, "resolve", 1, None),
        ):
            self.done(operation, **who, **HERE, seq=seq, message="Outra")
            self.assertEqual(self.post_at(1).get("accepted_by"), expected, (who["user"], operation, seq))

    def test_deleting_the_accepted_answer_reopens_the_question_on_every_page(self):
        self.done("accept", **self.marta, **HERE, seq=2)
        events = self.events_of(self.eva, lambda: self.done("delete", **self.rui, **HERE, seq=2))
        edited = [(each["post"]["seq"], each["post"].get("resolved")) for each in events if "post" in each]
        self.assertCountEqual(edited, [(1, None), (2, None)])
        self.refused("mensagem_inexistente", "accept", **self.marta, **HERE, seq=2)
        self.refused("campo_invalido", "accept", **self.marta, **HERE, seq=1)

    def test_a_marked_thread_counts_once_until_it_is_unmarked_or_deleted(self):
        self.done("mark_thread_unread", **self.eva, **HERE, seq=2)
        self.assertEqual(self.unread_count(self.eva), 3)
        self.change(self.eva, "lido", 3, which="duvidas")
        self.assertEqual([each["unread"] for each in self.done("unread", **self.eva)["channels"]], [1])
        for remove in True, False:
            self.done("mark_thread_unread", **self.eva, **HERE, seq=1, remove=remove)
            self.assertEqual(self.unread_count(self.eva), 0 if remove else 1)
        self.done("delete", **self.bia, **HERE, seq=1)
        self.assertEqual(self.unread_count(self.eva), 0)


class CloseMatchTests(QuestionsTestCase):
    def test_other_wordings_numbers_and_plurals_are_found_but_filters_stay_strict(self):
        texts = calculator, third, second, equations = (
            "Pode usar calculadora na P1?",
            "lista3.pdf",
            "Quando sai a lista 2?",
            "Não entendi as equações",
        )
        for text in texts:
            self.write(self.bia, text)
        for text, expected in {
            "posso usar calculadora na prova?": [calculator],
            "lista 3": [third, second],
            "lista2": [second],
            "EQUACAO": [equations],
            "listas": [second],
            "onde fica a biblioteca": [],
            "calculadoras from:eva": [],
            'listas 3 "quando sai"': [second],
            "?": [],
        }.items():
            self.assertEqual(self.listed("close_matches", self.eva, text=text), expected, text)
        self.assertEqual(self.listed("search", self.eva, text="lista 3"), [])

    def test_singular_and_plural_find_each_other_in_each_language(self):
        pairs = [
            *(("actividad", "actividades"), ("lápiz", "lápices"), ("canción", "canciones")),
            *(("árbol", "árboles"), ("ley", "leyes"), ("país", "países"), ("papel", "papéis")),
            *(("box", "boxes"), ("class", "classes"), ("lunch", "lunches"), ("library", "libraries")),
        ]
        for singular, plural in pairs:
            self.write(self.bia, singular)
            self.assertEqual(self.listed("close_matches", self.eva, text=plural), [singular])
            self.write(self.bia, plural)
            self.assertIn(plural, self.listed("close_matches", self.eva, text=singular))

    def test_words_are_found_with_other_particles_and_in_unspaced_scripts(self):
        queries = {
            "متى موعد الامتحان؟": ["امتحان", "بالامتحان", "والامتحان"],
            "عندنا واجب جديد": ["الواجب"],
            "מתי המבחן?": ["מבחן", "למבחן"],
            "期末考试是什么时候": ["请问一下期末考试什么时候", "考试时间"],
            "第3章的习题答案在哪里": ["第三章习题"],
            "宿題の締め切りはいつですか": ["宿題の締め切りを教えて"],
            "レポートを提出しました": ["提出期限"],
            "ส่งการบ้านพรุ่งนี้": ["การบ้านส่งเมื่อไร"],
        }
        for text in *queries, "שורה ראשונה", "Entrega do trabalho", "The internet is down":
            self.write(self.bia, text)
        for text, typed in queries.items():
            for each in typed:
                self.assertEqual(self.listed("close_matches", self.eva, text=each), [text], each)
        for each in "مدرسة", "מורה", "entrevista", "interface":  # They share only letters with the posts.
            self.assertEqual(self.listed("close_matches", self.eva, text=each), [], each)
        respelled = self.listed("close_matches", self.eva, text="امتحان", other_spellings=True)
        self.assertEqual(respelled, ["متى موعد الامتحان؟"])

    def test_single_word_is_found_despite_one_typo(self):
        texts = exam, exercise, _ = "Quando é a prova?", "Exercício da lista3", "Texto em prosa"
        for text in texts:
            self.write(self.bia, text)
        for text in "ezercicio", "exercico", "exerciccio", "exerciico":
            self.assertEqual(self.listed("close_matches", self.eva, text=text), [exercise], text)
        for text in "porva", "prova":  # A word that is found is not corrected.
            self.assertEqual(self.listed("close_matches", self.eva, text=text), [exam], text)
        for text in '"porva"', "porva from:eva", "lista4", "rosa":
            self.assertEqual(self.listed("close_matches", self.eva, text=text), [], text)
        self.assertEqual(self.respelled("porva"), [])

    def test_words_are_found_however_they_are_split(self):
        for pair in (
            ("e-mail", "email"),
            ("L'Hôpital", "lhopital"),
            ("Wi-Fi", "wifi"),
            ("M.D.C.", "mdc"),
            ("P-2", "p2"),
            ("1.000", "1000"),
            ("aula 7", "Aula07"),
            ("cap_05", "cap 5"),
        ):
            for text in pair:
                self.write(self.bia, text)
            for text, other in pair, reversed(pair):
                self.assertCountEqual(self.listed("close_matches", self.eva, text=text), pair)
                self.assertEqual(self.respelled(text), [other])
                self.assertEqual(self.listed("search", self.eva, text=text), [text])

    def test_numbers_and_times_are_found_however_they_are_written(self):
        for forms in (
            ("(11) 98765-4321", "11987654321", "11 9 8765-4321"),
            ("123.456.789-00", "12345678900"),
            ("14:30", "14h30", "14:30hs"),
            ("09:00", "9h", "9h00", "9hs"),
        ):
            texts = [f"Anote {form}, por favor" for form in forms]
            for text in texts:
                self.write(self.bia, text)
            for form in forms:
                best = self.listed("close_matches", self.eva, text=form)[: len(texts)]
                self.assertCountEqual(best, texts, form)
        self.write(self.bia, phone := "+55 21 3456-7890")
        self.assertEqual(self.listed("close_matches", self.eva, text="2134567890"), [phone])
        self.assertEqual(self.listed("search", self.eva, text="2134567890"), [])

    def test_number_is_found_in_the_middle_of_a_long_post(self):
        self.write(
            self.bia, notice := f"{'Aviso aos pais. ' * 50}Ligue (19) 97777-6666.{' Tragam lanche.' * 50}"
        )
        self.assertEqual(self.listed("close_matches", self.eva, text="19977776666"), [notice])

    def test_words_of_a_url_are_found_with_or_without_their_escapes(self):
        self.write(self.bia, url := "https://example.org/Plano%20Anual%20de%20A%C3%A7%C3%A3o.pdf")
        self.write(self.bia, price := "50%de desconto")
        for text in "anual", '"plano anual"', "ação", "Plano%20Anual", url:
            self.assertEqual(self.listed("search", self.eva, text=text), [url], text)
        self.assertEqual(self.listed("search", self.eva, text='"de desconto"'), [price])
        self.assertEqual(self.listed("search", self.eva, text="has:file"), [])

    def respelled(self, text, **fields):
        return self.listed("close_matches", self.eva, text=text, other_spellings=True, **fields)

    def test_other_numbers_are_not_other_spellings(self):
        for text in "lista30", "lista4", "item 34", "Lista para 03/05":
            self.write(self.bia, text)
        for text in "lista 3", "item 3.4", '"lista 4"', "lista 4 gabarito", "lista 4 from:eva":
            self.assertEqual(self.respelled(text), [], text)

    def test_a_file_comes_before_the_many_posts_that_mention_it(self):
        self.patch(ranking, "CANDIDATES_PER_WORD", 3)
        self.done("upload", **self.marta, **HERE, file="f" * 32, size=0, part=1)
        self.write(self.marta, "Segue a lista 3", files=[{"id": "f" * 32, "name": "lista3.pdf"}])
        for text in ["lista 3", "lista3"] * 5:
            self.write(self.bia, text)
        first, *others = self.respelled("lista 3")
        self.assertIn("Segue a lista 3", first)
        self.assertEqual(set(others), {"lista3"})
        self.assertEqual(self.listed("close_matches", self.eva, text="lista 3")[0], first)
        self.assertEqual(self.respelled("lista3.pdf"), [first])

    def test_greetings_around_a_question_are_ignored(self):
        texts = calculator, grade, _ = (
            "Pode usar calculadora na P1?",
            "Boa tarde, professora!\nQuando sai a nota? Muito obrigada desde já",
            "Qual é a sala?",
        )
        for text in texts:
            self.write(self.bia, text)
        for text, expected in {
            "boa tarde professora posso usar calculadora muito obrigada desde já": calculator,
            "Salve, queridos companheiros! Posso usar calculadora? Excelente feriado prolongado": calculator,
            "Oi pessoal, tudo bem? Alguém sabe quando saem as notas? Valeu!": grade,
            "oii profe bom diaa td bem com vc, alguém poderia me ajudar, nota pfv obg": grade,
            "muito obrigado": grade,
        }.items():
            self.assertEqual(self.listed("close_matches", self.eva, text=text), [expected], text)

    def test_with_very_many_channels_the_reply_says_that_dormant_ones_were_left_out(self):
        self.patch(queries, "CLOSE_CHANNELS_MAX", 1)
        self.say(self.bia, "gabarito antigo", "geral")
        self.write(self.bia, "gabarito novo")
        for place, *expected in ("", ["gabarito novo"], True), ("in:geral", ["gabarito antigo"], False):
            reply = self.done("close_matches", text=f"gabaritos {place}")
            self.assertEqual([[post["message"] for post in reply["messages"]], reply["more"]], expected)
