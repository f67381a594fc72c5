"""The streaming check of a backup refuses the same rows as a real start."""

import tarfile
from pathlib import Path

import apsw
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.store.records import RowDamaged, RowUnreadable, decode_setting, encode_row
from bulletin.storage.sql import load_check
from bulletin.storage.sql.load_check import find_unreadable_rows
from bulletin.storage.sql.log_replay import load_state_machine

RECORDING = Path(__file__).parents[2] / "recorded/format-21/backup.tar.xz"


class LoadCheckTests(SynchronousTestCase):
    def setUp(self):
        with tarfile.open(RECORDING) as archive:
            backup = bytearray(archive.extractfile(max(archive, key=lambda member: member.size)).read())
        backup[18:20] = 1, 1  # A database in memory can't be in WAL mode.
        self.tables = apsw.Connection(":memory:")
        self.addCleanup(self.tables.close)
        self.tables.deserialize("main", backup)

    def store(self, key, value):
        self.tables.execute(
            "REPLACE INTO settings VALUES (?, ?)", (key, encode_row("settings", key, (value,)))
        )

    def unreadable_keys(self):
        return [row.key for row in find_unreadable_rows(self.tables)]

    def test_every_subject_of_a_sound_board_loads_on_its_own(self):
        self.patch(load_check, "BATCH_VALUES", 1)
        self.assertEqual(self.unreadable_keys(), [])

    def test_each_setting_with_a_wrong_value_is_refused_if_a_start_refuses_it(self):
        self.patch(load_check, "BATCH_VALUES", 20)
        samples = {
            key.split("\n")[0]: (key, body) for key, body in self.tables.execute("SELECT * FROM settings")
        }
        refused = 0
        for key, body in samples.values():
            sound = decode_setting(key, body).value
            # The right number of fields gets past a decoder, so that only an index can refuse the value.
            self.store(key, [[1]] * len(sound) if isinstance(sound, list) else [1])
            try:
                load_state_machine(self.tables)
            except RowUnreadable:
                self.assertEqual(self.unreadable_keys(), [key])
                refused += 1
            self.store(key, sound)
        self.assertGreater(refused, 10)

    def test_all_unreadable_rows_are_found_whichever_step_refuses_them(self):
        rows = {
            "lido_fios\nana\na": [1],
            "lido_fios\nana\nb": [1, "2"],
            "ficha\nana\nab": 7,
            "reacao\ngeral 1\nwithout-a-user": 1,
            "zz-undeclared\n\n": {"a": 1},
        }
        for key, value in rows.items():
            self.store(key, value)
        self.assertCountEqual(self.unreadable_keys(), rows)

    def test_a_damaged_key_is_damage_wherever_it_now_sorts(self):
        key = "topico\nnowhere\nx"
        self.store(key, "a topic")
        intact = self.tables.serialize("main")
        for damaged in b"\0opico\nnowhere\nx", b"\xffopico\nnowhere\nx", b"topico nowhere\nx":
            self.tables = apsw.Connection(":memory:")
            self.addCleanup(self.tables.close)
            self.tables.deserialize("main", intact.replace(key.encode(), damaged))
            self.assertRaises(RowDamaged, self.unreadable_keys)
