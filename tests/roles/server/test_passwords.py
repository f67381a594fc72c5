from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.auth.passwords import matches_verifier, token_of
from bulletin.roles.server.service import derive_key

SALT = bytes(range(16))
STORED = bytes.fromhex(
    "01000102030405060708090a0b0c0d0e0f4484e24a5b15b83e1d2a63ffe15e450946bc78c1018fab37332fe974cd6c581f"
)
"""The stored hash of the password "segredo"."""


class PasswordsTests(SynchronousTestCase):
    def test_hash_stored_by_an_earlier_version_still_verifies(self):
        self.assertTrue(matches_verifier(STORED, derive_key(b"segredo", SALT)))

    def test_login_token_cannot_be_derived_from_the_stored_password_hash(self):
        stored = STORED[1 + len(SALT) :]
        key = derive_key(b"segredo", SALT)
        self.assertNotEqual(token_of(key, "1", "", 90, 0), token_of(stored + stored, "1", "", 90, 0))
