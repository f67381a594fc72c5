"""The incremental index agrees with grouping all reactions."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.content.reactions import group_reactions
from bulletin.core.board.settings import REACTION
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.board.subjects.reactions import FEW_REACTIONS_MAX, ReactionIndex

EMOJIS = ("👍", "👍", "👍", "❤", "❤\ufe0f")


class ReactionIndexTests(SynchronousTestCase):
    def test_summary_follows_changes_in_any_order(self):
        random, store, reactions = Random(1), SettingsStore((), []), {}
        index = ReactionIndex(store)
        keys = ["🎉 user 3", *(f"{EMOJIS[n % 5]} user {n}" for n in range(2 * FEW_REACTIONS_MAX))]
        for clock in random.sample(range(2000), 2000):
            which, value = random.choice(keys), random.choice((clock, None))
            store.set(REACTION, "post", which, value)
            reactions = {key: each for key, each in (reactions | {which: value}).items() if each is not None}
            grouped = group_reactions(reactions)
            counts = tuple((emoji, len(names)) for emoji, names in grouped)
            summary = tuple((emoji, (*names[:3], *{"user 3"} & {*names[3:]})) for emoji, names in grouped)
            expected = (summary, counts) if len(reactions) > FEW_REACTIONS_MAX else (grouped, ())
            self.assertEqual(index.read("post", "user 3"), expected)
            self.assertEqual(index.counts("post"), counts)
            if clock % 500 == 0:
                index = ReactionIndex(store)  # as after a restart
