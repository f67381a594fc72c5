"""Tests of what a search leaves out, and of ``is:pinned``."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.reading import search
from bulletin.core.levels import SERVED_LEVEL
from tests.core.server.questions_case import QuestionsTestCase
from tests.core.server.set_up_case import SetUpBoardTestCase
from tests.generated.board import CheckedBoard
from tests.generated.script import founding

PAYMENTS, PAYMENT, DEPLOYS = "runbook: Payments!", "runbook for a payment", "runbook https://example.org"


class RunbookTestCase(SetUpBoardTestCase):
    def setUp(self):
        super().setUp()
        self.done("channel", **self.ana, channel="ops")
        self.say(self.ana, PAYMENTS)
        self.say(self.bia, PAYMENT)
        self.say(self.ana, DEPLOYS, "ops")

    def check(self, expected_by_text, operation="search", **fields):
        for text, expected in expected_by_text.items():
            self.assertEqual(self.listed(operation, self.bia, text=text, **fields), expected, text)

    def problems(self, text, **fields):
        return [
            each.get("problema") for each in self.done("search", **self.bia, text=text, **fields)["filtros"]
        ]


class ExclusionTests(RunbookTestCase):
    def test_whole_words_people_and_channels_are_left_out(self):
        for terms_max in (
            search.CHANNEL_TERMS_MAX,
            0,
        ):  # With many channels, the index is asked in another way.
            self.patch(search, "CHANNEL_TERMS_MAX", terms_max)
            self.check(
                {
                    "runbook -payments": [DEPLOYS, PAYMENT],
                    "-PÁYMENT, runbook": [DEPLOYS, PAYMENTS],
                    "runbook -pay": [DEPLOYS, PAYMENT, PAYMENTS],
                    "runbook -example.org -payment": [PAYMENTS],
                    "runbook -from:ana": [PAYMENT],
                    "runbook -de:mim -em:#ops": [PAYMENTS],
                    'runbook -in:"geral"': [DEPLOYS],
                    "from:ana -payments": [DEPLOYS],
                    "in:geral -from:bia": [PAYMENTS],
                    "runbook -runbook": [],
                }
            )

    def test_other_hyphens_belong_to_ordinary_words(self):
        for text in (
            "rm -rf",
            "push --force",
            "an e-mail",
            "minus -5",
            "minus -5kgs",
            '"java -jar"',
            "a - bcd",
        ):
            self.say(self.ana, text)
            self.assertEqual(self.listed("search", self.bia, text=text)[0], text)

    def test_a_short_word_of_a_syllabic_script_is_left_out(self):
        for common, unwanted, other in (
            ("部署", "支付", "测试"),
            ("배포", "결제", "시험"),
            ("योजना", "काम", "घर"),
        ):
            for word in unwanted, other:
                self.say(self.ana, f"{common} {word}")
            self.check({f"{common} -{unwanted}": [f"{common} {other}"]})

    def test_a_hyphen_before_a_quotation_is_reported(self):
        self.check({'runbook -"a payment"': [PAYMENT]})
        self.assertEqual(self.problems('runbook -"a payment" -“for” pre-"quoted"'), ["sem_exclusao"] * 2)

    def test_a_name_ends_before_an_exclusion(self):
        self.done("channel", **self.ana, channel="geral -payments")
        self.check({"in:geral -payments": [PAYMENT]})

    def test_private_conversations_are_left_out_one_by_one(self):
        for who, to in (self.ana, "bia"), (self.bia, "ana"), (self.bia, "bia"), (self.caio, "bia"):
            self.done("message", **who, dst=to, message=f"psst {who['user']}>{to}")
        self.check(
            {
                "psst -in:@ana": ["psst caio>bia", "psst bia>bia"],
                "psst -in:@me -in:geral -from:caio": ["psst bia>ana", "psst ana>bia"],
            }
        )

    def test_close_matches_exclude_too(self):
        self.check({"runbooks -payments -in:ops": [PAYMENT], "runbok -from:ana": [PAYMENT]}, "close_matches")

    def test_an_edit_counts(self):
        self.done("edit", **self.ana, channel="geral", seq=1, message="runbook")
        self.done("edit", **self.bia, channel="geral", seq=2, message="runbook payments")
        self.check({"runbook -payments": [DEPLOYS, "runbook"]})

    def test_pages_are_full_and_the_last_one_says_so(self):
        for _ in range(3):
            self.say(self.ana, PAYMENTS)
        asked = self.bia | {"text": "runbook -payments", "limit": 1}
        first = self.done("search", **asked)
        last = self.done("search", **asked, before=first["messages"][0]["clock"])
        pages = [(page["messages"][0]["message"], bool(page.get("mais"))) for page in (first, last)]
        self.assertEqual(pages, [(DEPLOYS, True), (PAYMENT, False)])

    def test_nothing_but_exclusions_is_refused(self):
        for operation in "search", "close_matches":
            for text in "-payments", "-from:ana -in:ops ?":
                reply = self.ask(operation, **self.bia, text=text)
                self.assertEqual(reply.get("motivo"), "so_exclusoes", text)

    def test_problems_are_reported(self):
        self.assertEqual(self.problems("-has:link -is:pinned -antes:hoje"), ["sem_exclusao"] * 3)
        self.assertEqual(self.problems("runbook -in:ops", channel="geral"), [None])
        self.assertEqual(self.problems("runbook" + " -abc" * 20), [None] * 8 + ["filtros_demais"])

    def test_an_unreadable_channel_is_like_a_missing_one(self):
        texts = "runbook -in:layoffs", "-in:layoffs", "runbook -in:lay", "is:pinned", "is:pinned in:layoffs"

        def replies():
            pages = (self.done("search", **self.bia, text=text) for text in texts)
            return [(page["messages"], page["filtros"], page.get("mais")) for page in pages]

        before = replies()
        self.private_channel("layoffs")
        self.done("pin", **self.ana, channel="layoffs", seq=self.say(self.ana, "runbook", "layoffs"))
        self.assertEqual(replies(), before)


class PinTests(RunbookTestCase):
    def setUp(self):
        super().setUp()
        for channel in "ops", "geral":
            self.done("pin", **self.ana, channel=channel, seq=1)

    def test_pins_combine_with_words_and_other_filters(self):
        self.check(
            {
                "is:pinned": [DEPLOYS, PAYMENTS],
                "É:fixado pay": [PAYMENTS],
                "in:ops is:pinned": [DEPLOYS],
                "is:pinned has:link": [DEPLOYS],
                "is:pinned -payments": [DEPLOYS],
                "is:pinned -in:ops after:2023-01-01": [PAYMENTS],
                "is:pinned before:2023-01-01": [],
                "is:pinned from:me": [],
            }
        )
        self.check({"is:pinned": [PAYMENTS]}, channel="geral")
        self.check({"is:pinned runbooks -in:geral": [DEPLOYS]}, "close_matches")

    def test_pins_have_pages(self):
        first = self.done("search", **self.bia, text="is:pinned", limit=1)
        self.assertTrue(first["mais"])
        self.check({"is:pinned": [PAYMENTS]}, before=first["messages"][0]["clock"])

    def test_unpinned_and_deleted_posts_are_not_found(self):
        self.done("pin", **self.ana, channel="ops", seq=1, remove=True)
        self.done("delete", **self.ana, channel="geral", seq=1)
        self.check({"is:pinned": [], "is:pinned runbook": []})

    def test_any_other_word_after_is_stays_text(self):
        self.say(self.ana, "the error is: timeout")
        self.check({"error is: timeout": ["the error is: timeout"]})


class AnonymityTests(QuestionsTestCase):
    def test_no_name_leaves_out_an_anonymous_post(self):
        self.ask_anonymously(self.bia, "limite")
        self.write(self.bia, "limite com nome")
        for who in self.eva, self.marta, self.bia:
            for operation in "search", "close_matches":
                self.assertEqual(self.listed(operation, who, text="limite -from:bia"), ["limite"])


class HeldUpgradeTests(SynchronousTestCase):
    def test_new_syntax_stays_text_and_is_reported(self):
        board = CheckedBoard(level=SERVED_LEVEL)
        founding(board)
        for message in "java -jar is:pinned", "java":
            board.do("root", "publish", channel="geral", message=message)
        for text in "java -jar", "-jar", "java is:pinned":
            page = board.do("root", "search", text=text)
            self.assertEqual([post["message"] for post in page["messages"]], ["java -jar is:pinned"])
            self.assertEqual([each["problema"] for each in page["filtros"]], ["atualizacao_pendente"])
