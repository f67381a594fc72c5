"""The indexes of names keep a shared word or name for its other holders when one of them lets it go."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.identity_provider import LinkedIdentity, Provider
from bulletin.core.board.text.claimed_names import ClaimedNames
from bulletin.core.board.text.name_words import WordIndex
from bulletin.core.board.text.names import NameIndex
from bulletin.core.formatting.mentions import find_mentions


class SharedNameTests(SynchronousTestCase):
    def test_word_is_found_until_its_last_holder_is_renamed(self):
        index, users = WordIndex(), ["u1", "u2", "u3"]
        for user in users:
            index.put(user, "Ângela Luz")
        while users:
            self.assertEqual(
                [list(index.with_words(["luz"])), list(index.with_prefixes(["ang"]))], [users] * 2
            )
            index.put(users.pop(), "Luzia")
        self.assertEqual((list(index.with_words(["luz"])), list(index.with_prefixes(["ang"]))), ([], []))
        self.assertCountEqual(index.with_prefixes(["luz"]), ["u1", "u2", "u3"])

    def test_claimed_name_identifies_its_last_holder(self):
        names = ClaimedNames(removed=())
        names.provider = Provider("issuer", "board", "Escola", "openid", "", "id", 30)
        for user, name in ("ana", "ALuz"), ("bia", "aluz"):
            names.put(user, LinkedIdentity(user, "issuer", 0, "id", name))
        self.assertEqual((names.holders("aLuz"), names.verified_name("ana")), (["ana", "bia"], ""))
        names.put("bia", None)
        self.assertEqual((names.holders("aLuz"), names.verified_name("ana")), (["ana"], "ALuz"))

    def test_at_sign_inside_a_mentioned_name_mentions_nobody_else(self):
        names = NameIndex.of(dict.fromkeys(["ana @luz", "luz", "bia"], ""))
        self.assertEqual(find_mentions("@ana @luz e @bia", names).users, {"ana @luz", "bia"})
