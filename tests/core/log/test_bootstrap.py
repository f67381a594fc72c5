"""Tests for the encoding and validation of the bootstrap document."""

import attrs
import msgpack
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.log.membership import BootstrapDocument, Member

DOCUMENT = BootstrapDocument(
    b"c" * 16,
    (Member(b"1" * 16, "a", "tcp://127.0.0.1:1", 1), Member(b"2" * 16, "b", "tcp://127.0.0.1:2", 2)),
)


class BootstrapDocumentTests(SynchronousTestCase):
    def test_bootstrap_document_survives_encoding_and_decoding(self) -> None:
        self.assertEqual(BootstrapDocument.decode(DOCUMENT.encode()), DOCUMENT)

    def test_bootstrap_document_without_members_or_with_duplicate_members_or_short_ids_is_rejected(
        self,
    ) -> None:
        one = DOCUMENT.members[0]
        for document in (
            attrs.evolve(DOCUMENT, members=()),
            attrs.evolve(DOCUMENT, members=(one, one)),
            attrs.evolve(DOCUMENT, members=(one, Member(b"9" * 16, one.name, one.endpoint, one.rank))),
            attrs.evolve(DOCUMENT, cluster=b"c"),
            attrs.evolve(DOCUMENT, members=(Member(b"1", one.name, one.endpoint, one.rank),)),
        ):
            with self.assertRaises(ValueError):
                BootstrapDocument.decode(document.encode())

    def test_decoding_rejects_a_bootstrap_document_with_a_mistyped_or_out_of_range_field(self) -> None:
        """Canonical encoding is not enough: anybody could send the reference a document with arbitrary limits."""
        one, two = DOCUMENT.members
        for document in (
            *(attrs.evolve(DOCUMENT, users_max=wrong) for wrong in ("x", 0, -1, True, None, 1.5, 2**63, [])),
            *(attrs.evolve(DOCUMENT, channels_max=wrong) for wrong in ("x", 0, b"")),
            *(attrs.evolve(DOCUMENT, epoch=wrong) for wrong in ("x", 0, True)),
            *(attrs.evolve(DOCUMENT, group=wrong) for wrong in ("x", -1, None)),
            *(
                attrs.evolve(DOCUMENT, members=(attrs.evolve(one, rank=wrong), two))
                for wrong in (0, 2, True, 2**31)
            ),
            *(
                attrs.evolve(DOCUMENT, members=(attrs.evolve(one, name=wrong), two))
                for wrong in ("n" * 65, "", "b", 7)
            ),
            *(
                attrs.evolve(DOCUMENT, members=(attrs.evolve(one, endpoint=wrong), two))
                for wrong in ("e" * 257, b"e")
            ),
            attrs.evolve(DOCUMENT, members=tuple(Member(b"%016d" % n, f"s{n}", "", n) for n in range(1, 66))),
        ):
            with self.assertRaises(ValueError, msg=document):
                BootstrapDocument.decode(document.encode())

    def test_bootstrap_document_of_an_unknown_format_is_rejected(self) -> None:
        fields = msgpack.unpackb(DOCUMENT.encode())
        fields[0] = 2
        with self.assertRaises(ValueError):
            BootstrapDocument.decode(msgpack.packb(fields))
