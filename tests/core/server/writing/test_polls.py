"""Tests of polls and votes."""

from bulletin.core.board.content import polls
from tests.core.server.set_up_case import SetUpBoardTestCase
from tests.support.board_size import on_three_servers


class PollTests(SetUpBoardTestCase):
    def poll(self, options=("sexta", "sábado", "domingo"), **fields):
        return self.ask(
            "poll",
            **self.ana | {"channel": "geral", "question": "Quando?", "options": list(options)} | fields,
        )

    def vote(self, who, *options, seq=1):
        return self.ask("vote", **who, channel="geral", seq=seq, options=list(options))

    def result(self):
        poll = self.page()[0]["enquete"]
        return poll["contagens"], poll["votantes"], poll["votos"]

    def test_reader_can_leave_out_the_other_voters_of_a_large_poll(self):
        self.patch(polls, "FEW_VOTERS_MAX", 1)
        self.poll(question="Quando, @bia?")
        self.done("pin", **self.ana, channel="geral", seq=1)
        fields = self.bia | {"channel": "geral", "seq": 1, "text": "Quando", "voter": "bia"}
        for who, listed in ((self.ana, {"ana": [1]}), (self.bia, {"bia": [1]})):
            self.vote(who, 1)
            for operation in ("history", "threads", "thread", "pins", "search", "mentions"):
                (post,) = self.done(operation, **fields)["messages"]
                self.assertEqual(post["enquete"]["votos"], listed)
        self.assertEqual(post["enquete"]["contagens"], [2, 0, 0])
        self.assertEqual(len(self.result()[2]), 2)

    def test_old_clients_and_search_see_an_ordinary_post(self):
        self.poll(["1. de\r\nmaio ", "sábado"], question=" Quando,\n@bia?")
        (post,) = self.page()
        self.assertEqual(post["message"], "Quando, @bia?\n1. 1. de maio\n2. sábado")
        self.assertEqual(
            (post["enquete"]["pergunta"], post["enquete"]["opcoes"]),
            ("Quando, @bia?", ["1. de maio", "sábado"]),
        )
        self.assertEqual(self.listed("search", self.bia, text="sabado"), self.listed("mentions", self.bia))

    @on_three_servers
    def test_votes_change_and_survive_a_restart_in_an_announcement_channel(self):
        self.change(self.ana, "anuncios", True, channel="geral")
        self.poll(multiple=True)
        for who, options in (
            (self.bia, [1]),
            (self.caio, [3, 1, 3]),
            (self.ana, [2]),
            (self.bia, [3]),
            (self.ana, []),
        ):
            self.assertEqual(self.vote(who, *options)["seq"], 1)
        for server in self.cluster.alive:
            server.kill()
        self.cluster.form()
        self.assertEqual(self.result(), ([1, 0, 2], 2, {"bia": [3], "caio": [1, 3]}))

    def test_refusals_name_their_cause(self):
        self.poll()
        text = self.say(self.ana, "Quando?\n1. hoje\n2. nunca")
        answers = {
            "uma_opcao": [self.vote(self.bia, 1, 2)],
            "opcao": [self.vote(self.bia, 4), self.vote(self.bia, 0)],
            "sem_enquete": [self.vote(self.bia, 1, seq=text), self.vote(self.bia, 1, seq=99)],
            "opcoes": [self.poll(["só"]), self.poll(["a", "a\u200b"]), self.poll("abcdefghijklm")],
            "vazio": [self.poll(["a", " "])],
            "longo": [self.poll(["a", "b" * 257])],
            "enquete": [
                self.ask("edit", **self.ana, channel="geral", seq=1, message="Outra?\n1. a\n2. b\n3. c")
            ],
        }
        for reason, replies in answers.items():
            self.assertEqual({reply.get("motivo") for reply in replies}, {reason})
        self.assertEqual((self.result(), len(self.page())), (([0, 0, 0], 0, {}), 2))

    def test_deletion_removes_the_poll_and_returns_the_voters_share(self):
        self.change(self.ana, "cota_itens", 1)
        self.poll()
        self.poll()
        self.vote(self.bia, 1)
        self.assertEqual(self.vote(self.bia, 1, seq=2)["erro"], "cota_esgotada")
        self.done("delete", **self.ana, channel="geral", seq=1)
        self.assertNotIn("enquete", self.page()[0])
        self.assertEqual(
            (self.vote(self.bia, 1)["motivo"], self.vote(self.bia, 1, seq=2)["seq"]), ("sem_enquete", 2)
        )

    def test_event_has_the_counts_and_only_the_changed_votes(self):
        self.poll()
        self.vote(self.ana, 1)
        self.vote(self.caio, 1)
        cursor = self.done("changes", **self.bia)["cursor"]
        for who, options in ((self.bia, [1]), (self.bia, [2]), (self.caio, [])):
            self.vote(who, *options)
        (delivery,) = self.done("changes", **self.bia, cursor=cursor)["deliveries"]
        expected = {
            "channel": "geral",
            "seq": 1,
            "counts": [1, 1, 0],
            "voters": 2,
            "votes": {"bia": [2], "caio": []},
        }
        self.assertEqual(delivery["events"], [{"event": "votes", **expected}])

    def test_counts_stay_exact_when_the_voters_no_longer_fit(self):
        self.patch(polls, "LISTED_BYTES_MAX", 20)
        self.poll()
        for who in (self.ana, self.bia, self.caio):
            self.vote(who, 2)
        self.assertEqual(self.result(), ([0, 3, 0], 3, {"ana": [2]}))
