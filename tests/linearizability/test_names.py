"""Tests for the black-box checker of users and channels."""

from random import Random

from twisted.trial.unittest import SynchronousTestCase

from tests.equipment.linearizability.names import Listing, Observation, Registration, check_names
from tests.equipment.linearizability.search import is_linearizable


class NamesTests(SynchronousTestCase):
    def kinds(self, final, registrations=(), listings=(), sights=()):
        found = check_names("users", final, registrations, listings, sights)
        return [anomaly.kind.value for anomaly in found]

    def test_correct_history_has_no_anomalies(self):
        registrations = [
            Registration("ana", 0, 1, existing=False),
            Registration("bia", 2, 3, existing=False),
            Registration("ana", 2, 3, existing=True),
            Registration("caio", 2, 5),
            Registration("davi", 2),
        ]
        listings = [
            Listing((), 0, 1),
            Listing(("ana",), 0, 1, more=False),
            Listing(("ana",), 6, 7, more=True),
            Listing(("bia", "caio"), 6, 7, after="ana"),
            Listing((), 6, 7, after="caio"),
            Listing((), 6, 7, after="nobody"),
        ]
        sights = [Observation("ana", 6, 7, there=True), Observation("caio", 0, 1, there=False)]
        self.assertEqual(check_names("users", ["ana", "bia", "caio"], registrations, listings, sights), [])

    def test_name_known_to_exist_but_missing_from_the_final_name_list_is_reported_as_a_lost_write(self):
        self.assertEqual(self.kinds([], [Registration("ana", 0, 1, existing=False)]), ["lost write"])
        self.assertEqual(self.kinds([], [Registration("ana", 0)]), [])
        self.assertEqual(self.kinds([], sights=[Observation("ana", 0, 1, there=True)]), ["lost write"])

    def test_listed_name_that_nobody_registered_is_reported_as_an_invented_write(self):
        self.assertEqual(self.kinds(["ana"]), ["invented write"])

    def test_name_created_or_listed_twice_is_a_duplicate(self):
        twice = [Registration("ana", 0, 1, existing=False)] * 2
        self.assertEqual(self.kinds(["ana"], twice), ["duplicate"])
        self.assertEqual(self.kinds(["ana", "ana"], twice[:1]), ["duplicate"])

    def test_name_list_that_is_not_a_slice_of_the_final_name_list_is_reported_as_a_wrong_answer(self):
        registrations = [Registration("ana", 0), Registration("bia", 0)]
        for listing in (
            Listing(("bia",), 1, 2),
            Listing(("bia", "ana"), 1, 2),
            Listing((), 1, 2, more=True),
            Listing(("ana",), 1, 2, after="nobody"),
        ):
            self.assertEqual(self.kinds(["ana", "bia"], registrations, [listing]), ["wrong answer"], listing)

    def test_read_that_misses_a_name_registered_earlier_is_reported_as_a_stale_read(self):
        registrations = [Registration("ana", 0, 1, existing=False)]
        self.assertEqual(self.kinds(["ana"], registrations, [Listing((), 2, 3)]), ["stale read"])
        self.assertEqual(
            self.kinds(["ana"], registrations, sights=[Observation("ana", 2, 3, there=False)]), ["stale read"]
        )

    def test_read_that_shows_a_name_before_its_registration_began_is_reported_as_a_future_read(self):
        registrations = [Registration("ana", 2, 3, existing=False)]
        self.assertEqual(self.kinds(["ana"], registrations, [Listing(("ana",), 0, 1)]), ["future read"])
        self.assertEqual(
            self.kinds(["ana"], [Registration("ana", 2)], [Listing(("ana",), 0, 1)]), ["future read"]
        )
        self.assertEqual(
            self.kinds(
                ["ana", "bia"], [*registrations, Registration("bia", 0)], [Listing(("ana",), 0, 1, more=True)]
            ),
            ["future read"],
        )

    def test_name_list_that_lacks_a_name_from_an_earlier_list_is_reported_as_nonmonotonic(self):
        listings = [Listing(("ana",), 1, 2), Listing((), 3, 4)]
        self.assertEqual(self.kinds(["ana"], [Registration("ana", 0)], listings), ["nonmonotonic"])

    def test_names_listed_in_another_order_than_they_were_registered_are_reported_as_reordered(self):
        registrations = [Registration("ana", 2, 3, existing=False), Registration("bia", 0, 1, existing=False)]
        self.assertEqual(self.kinds(["ana", "bia"], registrations), ["reordered"])


def apply_call(state, call):
    """Apply a call to the search's model of the names: a tuple in order of creation."""
    if isinstance(call, Registration):
        there = call.name in state
        if call.existing is not None and call.existing is not there:
            return None
        return state if there else (*state, call.name)
    if isinstance(call, Observation):
        return state if call.there is (call.name in state) else None
    start = 0
    if call.after is not None:
        start = state.index(call.after) + 1 if call.after in state else len(state)
    expected = state[start:]
    fits = expected[: len(call.names)] == call.names and call.more is (len(call.names) < len(expected))
    return state if fits else None


class CrossCheckTests(SynchronousTestCase):
    """The greedy check is exact on small random histories, both correct and incorrect."""

    def interval(self, rng):
        start = rng.uniform(0, 6)
        return start, start + rng.uniform(0, 5)

    def history(self, rng):
        final = tuple("abc"[: rng.randint(1, 3)])
        registrations = []
        for name in final:
            registrations.append(Registration(name, *self.interval(rng), existing=False))
            if rng.random() < 0.3:
                registrations.append(Registration(name, *self.interval(rng), existing=True))
            if rng.random() < 0.2:
                registrations.append(Registration(name, self.interval(rng)[0]))
            if rng.random() < 0.2:
                # The call that created the name was not told so.
                registrations[-1 if len(registrations) == 1 else -2] = Registration(name, *self.interval(rng))
        listings = []
        for _ in range(rng.randint(0, 2)):
            after = rng.choice([None, None, *final])
            start = 0 if after is None else final.index(after) + 1
            end = rng.randint(start, len(final))
            more = end > start and rng.random() < 0.3
            listings.append(Listing(final[start:end], *self.interval(rng), after, more))
        sights = [
            Observation(rng.choice(final), *self.interval(rng), rng.random() < 0.5)
            for _ in range(rng.randint(0, 2))
        ]
        return final, registrations, listings, sights

    def test_check_names_agrees_with_a_brute_force_linearizability_search_on_random_histories(self):
        rng = Random(11)
        verdicts = {True: 0, False: 0}
        for _ in range(4000):
            final, registrations, listings, sights = self.history(rng)
            verdict = not check_names("users", final, registrations, listings, sights)
            calls = [*registrations, *listings, *sights, Listing(final, 100, 101)]
            self.assertEqual(verdict, is_linearizable(calls, (), apply_call), calls)
            verdicts[verdict] += 1
        self.assertGreater(min(verdicts.values()), 500)
