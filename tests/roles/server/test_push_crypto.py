"""Tests of Web Push's encryption and of the check of a subscription's keys."""

from base64 import b64encode

from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.server.push_crypto import (
    encrypt,
    from_base64url,
    is_device_key,
    load_private_key,
    to_base64url,
)

# From RFC 8291, section 5 and appendix A.
DEVICE_KEY = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"
AUTH_SECRET = "BTBZMqHH6r4Tts7J_aSIgg"


class EncryptionTests(SynchronousTestCase):
    def test_example_of_rfc_8291_encrypts_to_the_published_bytes(self):
        body = encrypt(
            b"When I grow up, I want to be a watermelon",
            DEVICE_KEY,
            AUTH_SECRET,
            ephemeral=load_private_key("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"),
            salt=from_base64url("DGv6ra1nlYgDCS1FRnbzlw"),
        )
        self.assertEqual(
            to_base64url(body),
            "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_"
            "yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN",
        )

    def test_each_message_has_its_own_salt_and_key(self):
        first, second = (encrypt(b"oi", DEVICE_KEY, AUTH_SECRET) for _ in range(2))
        self.assertNotEqual(first[:16], second[:16])
        self.assertNotEqual(first[21:86], second[21:86])

    def test_keys_are_accepted_in_plain_base64_too(self):
        self.assertTrue(is_device_key(DEVICE_KEY, AUTH_SECRET))
        self.assertTrue(is_device_key(b64encode(from_base64url(DEVICE_KEY)).decode(), f"{AUTH_SECRET}=="))

    def test_keys_that_cannot_encrypt_are_rejected(self):
        off_the_curve = to_base64url(b"\4" + bytes(range(64)))
        for key in ("", "é", "a", DEVICE_KEY[:-4], off_the_curve):
            self.assertFalse(is_device_key(key, AUTH_SECRET), key)
        for secret in ("", "!" * 22, AUTH_SECRET[:-2]):
            self.assertFalse(is_device_key(DEVICE_KEY, secret), secret)
