from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.server.auth.passwords import ARGON2ID, matches_verifier, salt_of, token_of, verifier_of
from bulletin.roles.server.password_hashing import derive_key

STORED = bytes.fromhex(
    "01000102030405060708090a0b0c0d0e0f4484e24a5b15b83e1d2a63ffe15e450946bc78c1018fab37332fe974cd6c581f"
)
"""The scrypt verifier of the password "segredo"."""

SALT = salt_of(STORED)


class PasswordsTests(SynchronousTestCase):
    def test_hash_stored_by_an_earlier_version_still_verifies(self):
        self.assertTrue(matches_verifier(STORED, derive_key(b"segredo", SALT)))

    def test_argon2id_has_the_parameters_of_stored_verifiers(self):
        """The reference implementation gave this key for 19 MiB, two iterations and one lane."""
        salt = ARGON2ID + bytes(range(16))
        self.assertEqual(
            verifier_of(salt, derive_key(b"segredo", salt)),
            salt + bytes.fromhex("f04accc7b0936fbe63c7b49197cc4fbbadc4d2ee99421af162d9dc364332ebeb"),
        )

    def test_login_token_cannot_be_derived_from_the_stored_password_hash(self):
        stored = STORED[len(SALT) :]
        key = derive_key(b"segredo", SALT)
        self.assertNotEqual(token_of(key, "1", "", 90, 0), token_of(stored + stored, "1", "", 90, 0))
