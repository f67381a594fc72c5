"""Tests how pages get renderings, with a worker whose jobs the test finishes."""

from twisted.internet.defer import Deferred

from bulletin.roles.rendering import renderer
from bulletin.roles.rendering.process import WorkerFailed, WorkerProcess
from bulletin.roles.web import renderings
from tests.roles.web.feed_case import FeedTestCase


class RenderingTests(FeedTestCase):
    def setUp(self):
        super().setUp()
        self.jobs = []
        self.patch(WorkerProcess, "render", self.start_job)
        self.pages = [self.open(who) for who in (self.ana, self.bia)]

    def start_job(self, language, source):
        self.jobs.append(source)
        self.job = Deferred()
        return self.job

    def finish_job(self, seconds=0.0):
        self.pass_time(seconds)
        self.job.callback(b'"tree"')
        self.sockets.turn()

    def render(self, who, *formulas):
        headers = {"Authorization": f"Bearer {who['token']}"} if "token" in who else {}
        body = {"sources": [["", each] for each in formulas]}
        return self.request(f"/api/render?user={who['user']}", body=body, **headers)

    def pushed(self, page):
        return [data for name, data in page.events if name in {"rendering", "rendered"}]

    def test_post_is_delivered_at_once_and_rendered_once_for_its_readers(self):
        self.say(self.ana, "R$ 5 e R$ 10")
        self.say(self.ana, "$x$")
        self.relay()
        self.assertEqual(self.posts(self.pages[1])[-1], "$x$")
        early = self.render(self.bia, "$x$")
        self.finish_job()
        results = [["", "$x$", "tree"]]
        self.assertEqual([self.pushed(page) for page in self.pages], [[{}, results]] * 2)
        self.assertEqual(
            [each.json["results"] for each in (early, self.render(self.ana, "$x$"))], [results] * 2
        )
        self.assertEqual(self.jobs, ["$x$"])

    def test_malformed_request_names_its_field_and_starts_no_job(self):
        self.patch(renderings, "SOURCES_MAX", 1)
        for body, status, field in (
            (b"[]", 400, None),
            ({"sources": "$x$"}, 400, "sources"),
            ({"sources": [["x" * 21, ""]]}, 400, "sources"),
            ({"sources": [["", "$x$"]] * 2}, 413, "sources"),
        ):
            response = self.request(
                "/api/render?user=ana", body=body, Authorization=f"Bearer {self.ana['token']}"
            )
            self.assertEqual((response.status, response.json.get("field"), self.jobs), (status, field, []))

    def test_long_code_and_a_burst_after_a_long_post_are_pushed(self):
        code, formulas = "a = 1\n" * 5000, [f"${number}$" for number in range(5)]
        for texts, sources in (
            ([f"```py\n{code}\n```"], [code]),
            (["R$ " + "a" * 7996, *formulas], formulas),
        ):
            for text in texts:
                self.say(self.ana, text)
            self.relay(1)
            for _ in sources:
                self.finish_job()
            self.assertEqual([data[0][1] for data in self.pushed(self.pages[1])[-len(sources) :]], sources)

    def test_private_formula_reaches_no_other_page(self):
        self.request(
            "/api/message", body={"src": "ana", "dst": "ana", "message": "$x$", "token": self.ana["token"]}
        )
        self.relay()
        self.finish_job()
        self.assertEqual([len(self.pushed(page)) for page in self.pages], [2, 0])

    def test_strangers_and_oversized_input_never_reach_the_worker(self):
        self.change(self.ana, "politica", "convite")
        refused = [
            self.render({"user": "eva"}, "$x$"),
            self.render(self.ana, 1),
            self.render(self.ana, *"x" * 101),
        ]
        self.relay(1.1)
        self.assertEqual([each.status for each in refused], [401, 400, 413])
        self.assertEqual(self.render(self.ana, "x" * 4001).json["results"][0][2], {"problem": "large"})
        self.assertEqual(self.jobs, [])

    def test_users_take_turns_and_a_slow_batch_gets_partial_results(self):
        slow = self.render(self.ana, "a1", "a2", "a3")
        quick = self.render(self.bia, "b1", "b2")
        for seconds in (1, 0, 0, renderer.WAIT_SECONDS):
            self.finish_job(seconds)
        self.assertEqual(self.jobs, ["a1", "b1", "b2", "a2"])
        self.assertEqual([len(each.json["results"]) for each in (slow, quick)], [1, 2])

    def test_cache_evicts_the_least_recently_used(self):
        self.patch(renderer, "CACHE_BYTES_MAX", 500)
        for source in "abacab":
            self.render(self.ana, source)
            if not self.job.called:
                self.finish_job()
        self.assertEqual(self.jobs, [*"abcb"])

    def test_failure_of_the_worker_is_retried_after_a_delay(self):
        self.patch(renderer, "RESTART_DELAY_SECONDS", 0.1)
        first = self.render(self.ana, "a")
        self.job.errback(WorkerFailed("killed"))
        self.assertEqual([each.json["results"] for each in (first, self.render(self.ana, "a"))], [[], []])
        self.assertEqual(self.jobs, ["a"])
        self.pass_time(0.2)
        self.render(self.ana, "a")
        self.assertEqual(self.jobs, ["a", "a"])
