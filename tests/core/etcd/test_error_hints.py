"""Tests for the hints that the operator gets when etcd can't be used."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.etcd.error_hints import hint_for


class ErrorHintTests(SynchronousTestCase):
    def test_each_kind_of_error_gets_a_different_hint(self) -> None:
        errors = (
            "Connection was refused by other side: 111: Connection refused",
            "404 page not found",
            "Connection to the other side was lost in a non-clean fashion",
            "certificate verify failed",
            "tls alert bad certificate",
            "etcdserver: user name is empty",
            "login: etcdserver: authentication failed, invalid user ID or password",
            "login: etcdserver: authentication is not enabled",
            "etcdserver: permission denied",
            "etcdserver: mvcc: database space exceeded",
            "login: CommonName of client sending a request against gateway will be ignored",
            "write tcp 127.0.0.1:40480->127.0.0.1:2379: write: broken pipe",
            "certificate verify failed: certificate has expired",
            "anything else",
        )
        self.assertEqual(len({hint_for(error, "school") for error in errors}), len(errors))

    def test_permission_hint_names_the_key_prefix(self) -> None:
        self.assertIn("school/", hint_for("etcdserver: permission denied", "school"))
