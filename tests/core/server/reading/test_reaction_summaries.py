"""Tests of posts with many reactions."""

from bulletin.core.board.content import reactions
from bulletin.core.board.subjects import reactions as reaction_index
from tests.core.server.set_up_case import SetUpBoardTestCase
from tests.support.board_size import on_three_servers

CROWD = ["dora", "edu", "fabi", "gil", "hugo"]


class ReactionSummaryTests(SetUpBoardTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.patch(reaction_index, "FEW_REACTIONS_MAX", len(CROWD) - 1)
        self.done("publish", **self.ana, channel="geral", message="Prova, @bia")
        for user in CROWD:
            self.react(user)

    def react(self, user: str, emoji: str = "👍", *, remove: bool = False) -> None:
        self.done("react", user=user, channel="geral", seq=1, emoji=emoji, remove=remove)

    def read(self, operation: str = "history", **fields: str) -> tuple[object, object]:
        (post,) = self.done(operation, **self.bia, channel="geral", seq=1, text="Prova", **fields)["messages"]
        return post["reacoes"], post.get("contagens_reacoes")

    def test_only_a_reader_who_asks_gets_a_summary(self) -> None:
        self.done("pin", **self.ana, channel="geral", seq=1)
        for operation in ("history", "threads", "thread", "pins", "search", "mentions"):
            for summary_for, own in (("hugo", ["hugo"]), ("dora", []), ("bia", [])):
                self.assertEqual(
                    self.read(operation, summary_for=summary_for), ({"👍": CROWD[:3] + own}, {"👍": 5})
                )
            self.assertEqual(self.read(operation, voter="bia"), ({"👍": CROWD}, None))

    def test_summary_covers_the_names_beyond_the_size_limit(self) -> None:
        self.patch(reactions, "LISTED_BYTES_MAX", 40)
        self.assertEqual(self.read(summary_for="hugo"), ({"👍": [*CROWD[:3], "hugo"]}, {"👍": 5}))

    @on_three_servers
    def test_every_server_shows_a_change_after_earlier_reads(self) -> None:
        for _ in self.cluster.servers:
            self.read()
        self.react("dora", remove=True)
        self.assertEqual(self.read(summary_for="bia"), ({"👍": CROWD[1:]}, None))
        self.react("dora", "🎉")
        for _ in self.cluster.servers:
            self.assertEqual(self.read(), ({"👍": CROWD[1:], "🎉": ["dora"]}, None))

    def test_event_has_the_counts_on_request(self) -> None:
        cursor = self.done("changes", **self.bia)["cursor"]
        self.react("gil", "🎉")
        for fields, counts in (({}, None), ({"reaction_counts": True}, {"👍": 5, "🎉": 1})):
            (delivery,) = self.done("changes", **self.bia, cursor=cursor, **fields)["deliveries"]
            self.assertEqual([event.get("counts") for event in delivery["events"]], [counts])
