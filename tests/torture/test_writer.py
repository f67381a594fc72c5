"""Tests that writers record what they sent and what the cluster replied."""

from base64 import b64encode
from unittest import mock

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.torture.recording import Receipt, Recording
from tests.equipment.torture.writer import FILE_EVERY, Writer, text_digest, text_of
from tests.torture.fake_caller import FakeCaller, refused

RECEIPT = {"indice": 9, "termo": 2, "hash": "ab" * 32}


class WriterTests(SynchronousTestCase):
    def write_once(self, reply, users=()):
        record = Recording()
        record.stop.set()  # skip the pause after each call
        caller = FakeCaller(reply)
        Writer(record, caller, "w0", users=users, channels=("geral",), timeout=1.0, rate=1.0).step()
        (post,) = record.posts
        (call,) = caller.calls
        self.assertEqual((call[1]["id"], text_digest(call[1]["message"])), (post.id, post.text))
        self.assertEqual(call[1]["message"], text_of(post.id))
        return record, post

    def test_acknowledged_post_is_recorded_with_its_receipt(self):
        record, post = self.write_once(
            {"status": "sucesso", "id": "w0-1", "seq": 4, "recibo": RECEIPT, "clock": 12}
        )
        self.assertEqual((post.stream, post.seq, post.refused), ("geral", 4, False))
        self.assertLess(post.returned, float("inf"))
        (receipt,) = record.receipts
        self.assertEqual(receipt, Receipt("w0", "w0-1", "geral", 4, 9, 2, b"\xab" * 32, 12))
        self.assertEqual(record.ids, {("geral", 4): "w0-1"})
        self.assertEqual(record.errors, [])

    def post_and_change(self, share, *replies):
        """Post once and change the post. Return the recorded change and the posts that can still be changed."""
        posted = {"status": "sucesso", "id": "p0-1", "seq": 4, "recibo": RECEIPT, "clock": 12}
        record = Recording()
        record.stop.set()
        caller = FakeCaller(posted, *replies)
        writer = Writer(
            record, caller, "p0", users=(), channels=("geral",), timeout=1.0, rate=1.0, token="bib_x"
        )
        writer.step()
        draws = [0.0, share, 0.5] * len(replies)  # choose a change, choose whether to delete, pause
        with mock.patch.object(writer.rng, "random", lambda: draws.pop(0)):
            for _ in replies:
                writer.step()
        self.assertEqual({fields["ficha"] for _, fields in caller.calls}, {"bib_x"})
        return record.changes["geral", 4], writer.own_posts

    def test_edit_is_recorded_and_its_post_stays_editable_only_if_the_edit_got_a_reply(self):
        done = {"status": "sucesso", "seq": 4}
        change, own_posts = self.post_and_change(1.0, done, done)
        self.assertEqual((change.version, change.text), (3, text_of("p0-1", 3)))
        self.assertLess(change.returned, float("inf"))
        self.assertEqual(own_posts, [("geral", 4, "p0-1")])
        change, own_posts = self.post_and_change(1.0, None)
        self.assertEqual((change.returned, own_posts), (float("inf"), []))

    def test_deletion_is_recorded_and_the_post_is_not_edited_again(self):
        change, own_posts = self.post_and_change(0.0, {"status": "sucesso", "seq": 4})
        self.assertEqual((change.version, change.text, own_posts), (float("inf"), "", []))

    def test_attachment_is_downloaded_and_compared_with_the_upload(self):
        posted = {"status": "sucesso", "id": "x", "seq": 4, "recibo": RECEIPT, "clock": 12}
        for right in (True, False):
            record = Recording()
            record.stop.set()
            piece = b64encode(text_of(f"w0-{FILE_EVERY}").encode()).decode()
            read = {"status": "sucesso", "partes": [piece if right else ""]}
            caller = FakeCaller({"status": "sucesso", "partes": 1}, posted, read)
            writer = Writer(record, caller, "w0", users=(), channels=("geral",), timeout=1.0, rate=1.0)
            writer.number = FILE_EVERY - 1
            writer.step()
            (_, upload), (_, post), (_, download) = caller.calls
            self.assertEqual(upload["dados"], piece)
            self.assertEqual({post["arquivos"][0]["id"], download["arquivo"]}, {upload["arquivo"]})
            self.assertEqual(len(record.wrong), 0 if right else 1)

    def test_post_is_sent_without_its_attachment_when_the_disk_is_full(self):
        """This is no failure, since a leader that is low on space refuses only uploads."""
        record = Recording()
        record.stop.set()
        posted = {"status": "sucesso", "id": "x", "seq": 4, "recibo": RECEIPT, "clock": 12}
        caller = FakeCaller(refused("disco_cheio", definite=True), posted)
        writer = Writer(record, caller, "w0", users=(), channels=("geral",), timeout=1.0, rate=1.0)
        writer.number = FILE_EVERY - 1
        writer.step()
        self.assertNotIn("arquivos", caller.calls[1][1])
        self.assertEqual(record.errors, [])

    def test_post_rejected_with_a_guarantee_of_no_effect_is_recorded_as_refused(self):
        record, post = self.write_once(refused("sobrecarregado", definite=True))
        self.assertEqual((post.seq, post.refused, post.returned), (None, True, float("inf")))
        self.assertIn("w0-1: sobrecarregado definitivo=True after", record.errors[0])

    def test_post_with_an_unknown_outcome_is_recorded_as_pending(self):
        for reply in (None, refused("tempo_esgotado", definite=False)):
            record, post = self.write_once(reply)
            self.assertEqual((post.seq, post.refused, post.returned), (None, False, float("inf")))
            self.assertEqual((len(record.failures), record.failures[0].definite), (1, False))

    def test_writer_sends_both_channel_posts_and_private_messages(self):
        record = Recording()
        record.stop.set()
        caller = FakeCaller(*[None] * 100)
        writer = Writer(record, caller, "w0", users=("w1",), channels=("geral",), timeout=1.0, rate=1.0)
        for _ in range(100):
            writer.step()
        self.assertEqual({post.stream for post in record.posts}, {"geral", "w1"})
        self.assertEqual(
            {fields.get("receptor", fields.get("canal")) for _, fields in caller.calls}, {"geral", "w1"}
        )
