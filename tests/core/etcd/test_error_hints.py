"""What the operator reads when etcd can't be used."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.etcd.error_hints import advice_for


class AdviceTests(SynchronousTestCase):
    def test_each_mistake_has_its_own_advice(self) -> None:
        said = (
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
            "anything else",
        )
        self.assertEqual(len({advice_for(each, "school") for each in said}), len(said))

    def test_a_user_without_rights(self) -> None:
        """The operator reads which keys the user needs."""
        self.assertIn("school/", advice_for("etcdserver: permission denied", "school"))
