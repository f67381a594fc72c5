"""The compact tables behave like dictionaries, whether they are changed or loaded."""

from itertools import permutations
from random import Random

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.compact.packed_table import PACKED_VALUES_MAX
from bulletin.core.board.compact.thread_marks import ThreadMarks
from bulletin.core.board.rows import GroupedSettings
from bulletin.core.board.setting_values import ThreadMark
from bulletin.core.board.settings import FOLLOWING, REACTION, THREAD_READ
from bulletin.core.board.settings_store import SettingsStore
from bulletin.core.limits import CLOCK_MAX
from bulletin.core.store.records import encode_setting, setting_key
from bulletin.core.store.settings_scan import decode_settings

USERS = [f"usuário {number}" for number in range(PACKED_VALUES_MAX)]
POSTS = ["geral 9", "geral 10", "física 1"]
ADDRESSES = [
    *((REACTION, post, f"{emoji} {user}") for post in POSTS for user in USERS for emoji in "👍🎉"),
    *((setting, user, post) for setting in (THREAD_READ, FOLLOWING) for post in POSTS for user in USERS[:3]),
]


class CompactSettingsTests(SynchronousTestCase):
    def test_random_changes_and_restarts_agree_with_dictionaries(self):
        random, rows, plain_rows = Random(1), [], []
        compact, plain = BoardSettings((), rows), SettingsStore((), plain_rows)
        for step in range(1000):
            address, clock = random.choice(ADDRESSES), CLOCK_MAX - step
            value = clock if address[0] == REACTION else ThreadMark(random.randrange(3), clock)
            value = random.choice((value, None))
            compact.set(*address, value)
            plain.set(*address, value)
            if step % 50 == 0:
                stored = {setting_key(row): encode_setting(row) for row in rows}
                kept = [(key.encode(), body) for key, body in stored.items() if body]
                grouped = GroupedSettings(decode_settings(sorted(kept)))
                compact = BoardSettings(grouped if step % 100 else random.sample([*grouped], len(kept)), rows)
            self.assert_same(compact, plain)
        self.assertEqual(rows, plain_rows)
        for address in ADDRESSES:
            compact.discard(*address)
        self.assert_same(compact, SettingsStore((), []))

    def test_the_oldest_thread_does_not_depend_on_the_order_of_insertion(self):
        for order in permutations({"a": (1, 9), "b": (3, 5), "c": (2, 5)}.items()):
            marks = ThreadMarks({})
            marks.update(order)
            self.assertEqual((marks.oldest(), marks.seqs()), ("b", {"a": 1, "b": 3, "c": 2}))

    def assert_same(self, compact, plain):
        self.assertEqual(compact.size, plain.size)
        for setting in (REACTION, THREAD_READ, FOLLOWING):
            self.assertEqual(compact.by_subject(setting), plain.by_subject(setting))
        for address in ADDRESSES:
            self.assertEqual(repr(compact.get(*address)), repr(plain.get(*address)))  # also compares types
        reactions = [(post, which) for post in POSTS for which in plain.get_all(REACTION, post)]
        for user in USERS:
            own = [(post, which) for post, which in reactions if which.endswith(user)]
            self.assertEqual(sorted(compact.reactions.of_user(user)), sorted(own))
