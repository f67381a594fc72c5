"""Tests of the move from scrypt to Argon2id, which replaces each verifier at its next login."""

from unittest.mock import patch

from bulletin.core.board.settings import PASSWORD
from bulletin.core.server.auth.passwords import ARGON2ID, SCRYPT, derive_at_once
from tests.core.server.case import AccountsTestCase
from tests.support.memory_cluster import MemoryCluster


class RehashingTests(AccountsTestCase):
    def setUp(self):
        self.cluster = MemoryCluster(3, size=1)
        [self.server] = self.cluster.servers
        self.cluster.form()
        self.addCleanup(self.check_that_the_board_loads)
        self.old_token = self.register_with_scrypt("ana", device="celular")

    def register_with_scrypt(self, user, **fields):
        with patch("bulletin.core.server.auth.login.ARGON2ID", SCRYPT):
            return self.token(user, **fields)

    def stored_function(self):
        return self.server.replica.board.settings.get(PASSWORD, "ana")[:1]

    def race(self, *logins):
        """Have all logins check the old verifier, and commit them in order. Return their replies."""
        held, calls = [], []

        def derive(password, salt, done):
            if salt.startswith(ARGON2ID):
                held.append((password, salt, done))
            else:
                derive_at_once(password, salt, done)

        self.cluster.derive = derive
        for login in logins:
            calls.append(self.cluster.send("login", user="ana", password="segredo", **login))
            self.cluster.run(0.1)
        self.assertEqual([call.answered_at for call in calls], [None] * len(calls))
        self.cluster.derive = derive_at_once
        for arguments in held:
            derive_at_once(*arguments)
            self.cluster.run(0.1)
        self.cluster.until(lambda: all(call.answered_at is not None for call in calls))
        return [call.data for call in calls]

    def test_first_login_replaces_the_verifier_and_keeps_other_logins(self):
        self.refused("senha_errada", "login", user="ana", password="outra")
        self.assertEqual(self.stored_function(), SCRYPT)
        token = self.token("ana")
        self.assertEqual(self.stored_function(), ARGON2ID)
        for each in (self.old_token, token, self.token("ana")):
            self.done("login", user="ana", token=each)
        self.refused("senha_errada", "login", user="ana", password="outra")

    def test_retry_of_the_first_login_gets_the_same_token_and_device_key(self):
        first, retry = (self.done("login", user="ana", password="segredo", id="1") for _ in range(2))
        self.assertEqual((first["token"], first["device_key"]), (retry["token"], retry["device_key"]))

    def test_two_first_logins_both_succeed(self):
        for reply in self.race({"device": "a"}, {"device": "b"}):
            self.done("login", user="ana", token=reply["token"])

    def test_right_password_does_not_queue_behind_the_crowd_a_second_time(self):
        crowd = [f"u{number}" for number in range(8)]
        for user in crowd:
            self.register_with_scrypt(user)
        running = []
        self.cluster.derive = lambda *arguments: running.append(arguments)
        first, *_ = (self.cluster.send("login", user=user, password="segredo") for user in crowd)
        self.cluster.run(0.1)
        for _ in range(len(crowd) - 2):
            derive_at_once(*running.pop(0))
            self.cluster.run(0.1)
        self.assertIsNotNone(first.answered_at)
        self.done("login", user="u0", token=first.data["token"])

    def test_rehash_does_not_undo_a_password_change_that_overtook_it(self):
        change, login = self.race({"new_password": "nova"}, {})
        self.assertEqual(login["erro"], "senha_errada")
        self.done("login", user="ana", token=change["token"])
        self.token("ana", "nova")

    def test_password_change_succeeds_if_a_rehash_overtook_it(self):
        login, change = self.race({}, {"new_password": "nova"})
        self.refused("nao_autorizado", "login", user="ana", token=login["token"])
        self.done("login", user="ana", token=change["token"])
        self.refused("senha_errada", "login", user="ana", password="segredo")
