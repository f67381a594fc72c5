"""The parts of a login that count, wait and expire, each on a clock that the test controls."""

from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.identity_provider import Provider
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.server.auth import key_derivation, throttle
from bulletin.core.server.auth.key_derivation import (
    COMMIT_RESERVE_SECONDS,
    KEY_CACHE_SECONDS,
    DerivationQueue,
)
from bulletin.core.server.auth.provider_keys import (
    KEYS_AGE_MAX,
    REFRESH_SECONDS,
    RETRY_SECONDS,
    InvalidIdTokenError,
    ProviderKeys,
    UnknownSignatureError,
    without_network,
)
from bulletin.core.server.auth.throttle import FAILED_GUESSES_MAX, LOCKOUT_SECONDS, Throttle
from bulletin.core.server.reporting.notices import Notices
from bulletin.core.server.request_steps import Derive, LoginLane, internal_request
from tests.core.server.fakes import at

PROVIDER = Provider("https://login.invalid", "board", "Escola", "openid", "", "", 30)
OVERLOADED = internal_request().refusal(Code.OVERLOADED)


class ThrottleTests(SynchronousTestCase):
    def test_lockout_lasts_from_the_last_guess_and_then_the_count_starts_over(self):
        guesses, end = Throttle(2), 20 + LOCKOUT_SECONDS
        for time in 10, 20:
            self.assertFalse(guesses.is_locked("ana", at(time)))
            guesses.record_failure("ana", ("id", str(time)), at(time))
        self.assertEqual([guesses.is_locked("ana", at(time)) for time in (end - 0.25, end)], [True, False])
        guesses.record_failure("ana", ("id", "third"), at(end))
        self.assertFalse(guesses.is_locked("ana", at(end)))

    def test_secret_that_was_guessed_longest_ago_is_forgotten_first(self):
        self.patch(throttle, "TRACKED_SECRETS_MAX", 2)
        guesses = Throttle(1)
        for secret in "abac":
            guesses.record_failure(secret, ("id", "guess"), at(0))
        self.assertEqual([guesses.is_locked(secret, at(0)) for secret in "abc"], [True, False, True])


class DerivationQueueTests(SynchronousTestCase):
    def setUp(self):
        self.finished, self.started = [], []
        self.queue = DerivationQueue(self.finished, self.started.append)

    def enqueue(self, password, salt=b"salt", lane=LoginLane.ACCOUNT):
        self.queue.enqueue(internal_request(deadline=3), step := Derive(password, salt, lane))
        return step

    def results(self):
        return [result for _, result in self.finished]

    def occupy_threads(self):
        return [self.enqueue(f"running {number}") for number in range(key_derivation.DERIVATION_THREADS)]

    def test_full_lane_refuses_only_new_passwords_of_its_own_kind(self):
        self.patch(key_derivation, "PENDING_DERIVATIONS_MAX", 2)
        running = self.occupy_threads()
        waiting = [self.enqueue(password) for password in "aba"]
        other = self.enqueue("c", lane=LoginLane.KNOWN_DEVICE)
        self.assertEqual((self.results(), self.started), ([], running))
        self.enqueue("d")
        self.assertEqual(self.results(), [OVERLOADED])
        for step, following in zip(running, (waiting[0], other), strict=True):
            self.queue.complete(step, b"key", at(0))
            self.assertEqual(self.started[-1], following)

    def test_guesses_of_one_password_have_a_limit_of_their_own(self):
        self.occupy_threads()
        for number in range(FAILED_GUESSES_MAX + 1):
            self.assertEqual(self.results(), [])
            self.enqueue(f"guess {number}")
        self.enqueue("guess", b"another user's salt")
        self.assertEqual(self.results(), [Refusal(Code.TOO_MANY_TRIES)])

    def test_late_login_is_refused_and_its_retry_finds_the_key_until_that_expires(self):
        step = self.enqueue("segredo")
        for time, results in (2.75, []), (3, [OVERLOADED]), (4, [OVERLOADED]):
            self.queue.tick(at(time - COMMIT_RESERVE_SECONDS))
            self.assertEqual(self.results(), results)
        self.queue.complete(step, b"key", at(10))
        for time in 9.75, 10:
            self.queue.tick(at(time + KEY_CACHE_SECONDS))
            self.enqueue("segredo")
        self.assertEqual((self.results(), self.started), ([OVERLOADED, b"key"], [step, step]))

    def test_failed_derivation_refuses_all_its_logins_and_is_not_cached(self):
        self.enqueue("segredo")
        self.queue.complete(step := self.enqueue("segredo"), None, at(0))
        self.enqueue("segredo")
        self.assertEqual(
            (self.results(), self.started),
            ([internal_request().refusal(Code.HASHING_FAILED)] * 2, [step, step]),
        )


def check_token(id_token, *_):
    if id_token == "unsigned":
        raise UnknownSignatureError("no key fits")
    if id_token == "expired":
        raise InvalidIdTokenError("it has expired")
    return {"sub": id_token}


KEYS = SimpleNamespace(verify=check_token)


class ProviderKeysTests(SynchronousTestCase):
    def setUp(self):
        self.now, self.fetches, self.notices = 0.0, [], Notices()
        self.keys = ProviderKeys(
            lambda *fetch: self.fetches.append(fetch), lambda: at(self.now), self.notices
        )
        self.wait(0)

    def wait(self, seconds):
        """Let time pass, and return the number of downloads in progress."""
        self.now += seconds
        self.keys.tick(PROVIDER)
        return len(self.fetches)

    def answer(self, result):
        [(issuer, done)], self.fetches = self.fetches, []
        self.assertEqual(issuer, PROVIDER.issuer)
        done(result)

    def verify(self, id_token):
        try:
            return self.keys.verify(id_token, PROVIDER, "nonce", 0)
        except Refusal as refusal:
            return refusal

    def test_keys_are_renewed_sooner_after_a_failure_and_each_new_failure_is_logged(self):
        for result in KEYS, "no route", "no route", "HTTP 500", KEYS, "HTTP 500":
            self.answer(result)
            pause = REFRESH_SECONDS if result is KEYS else RETRY_SECONDS
            self.assertEqual([self.wait(pause - 1), self.wait(1), self.wait(1)], [0, 1, 1])
        logged = [(each.text.rpartition(": ")[2], each.urgent) for each in self.notices.drain()]
        self.assertEqual(logged, [("no route", True), ("HTTP 500", True), ("HTTP 500", True)])

    def test_unknown_signature_is_retried_while_keys_are_fetched_and_then_refused(self):
        self.answer(KEYS)
        for result, reason in (KEYS, Reason.SSO_INVALID_TOKEN), ("no route", Reason.SSO_UNAVAILABLE):
            self.assertEqual([self.verify("unsigned") for _ in range(2)], [Refusal(Code.OVERLOADED)] * 2)
            self.answer(result)
            self.now += RETRY_SECONDS - 1
            self.assertEqual(self.verify("unsigned"), Refusal(Code.FORBIDDEN, "id_token", reason))
            self.now += 1

    def test_otherwise_invalid_token_causes_no_download_and_its_cause_is_logged_once(self):
        self.answer(KEYS)
        refusal = Refusal(Code.FORBIDDEN, "id_token", Reason.SSO_INVALID_TOKEN)
        self.assertEqual(([self.verify("expired") for _ in range(2)], self.fetches), ([refusal] * 2, []))
        [notice] = self.notices.drain()
        self.assertIn("it has expired", notice.text)

    def test_server_without_a_network_says_that_single_sign_on_is_unavailable(self):
        self.keys = ProviderKeys(without_network, lambda: at(self.now), self.notices)
        self.verify("ana")
        self.assertEqual(self.verify("ana"), Refusal(Code.FORBIDDEN, "id_token", Reason.SSO_UNAVAILABLE))

    def test_keys_are_trusted_only_from_their_download_until_their_maximum_age(self):
        self.assertEqual(self.verify("ana"), Refusal(Code.OVERLOADED))
        self.now += 5
        self.answer(KEYS)
        self.now += KEYS_AGE_MAX
        self.assertEqual(self.verify("ana"), {"sub": "ana"})
        self.now += 1
        self.assertEqual(self.verify("ana"), Refusal(Code.OVERLOADED))
