"""Tests of the page that shows the cluster's status."""

from tests.browser.base import BrowserCase
from tests.equipment.torture.waiting import until
from tests.support.board_size import on_three_servers


class ClusterTests(BrowserCase):
    def server_roles(self, person):
        """Return the role that the page shows for each server."""
        return {
            item.find_element("css selector", "h3").text: item.get_attribute("data-role")
            for item in person.find_all("#servers > li")
        }

    def await_servers(self, person, expected):
        person.wait_until(lambda: self.server_roles(person) == expected, expected)

    @on_three_servers
    def test_status_page_tracks_failures_and_recovery(self):
        """The steps share one board and one browser, because starting them takes longer than any step."""
        ana = self.person("ana")
        ana.open("/cluster")
        ana.find("#clocks li")
        for step in (
            self.check_narrow_and_wide_layouts,
            self.check_headlines_and_events,
            self.check_leader_failure_and_recovery,
            self.check_reference_failure,
        ):
            step(ana)

    def check_narrow_and_wide_layouts(self, ana):
        for width, dark in ((360, True), (1920, False)):
            ana.set_viewport(width, 800, dark)
            self.check_screen(ana, "cluster")
            self.assertLessEqual(ana.run("return document.documentElement.scrollWidth"), width)

    def check_leader_failure_and_recovery(self, ana):
        first = until(self.board.leader, "a leader")
        others = {server.name for server in self.board.servers} - {first.name}
        self.await_servers(ana, {first.name: "leader"} | dict.fromkeys(others, "follower"))
        first.kill()
        ana.wait_until(lambda: self.server_roles(ana)[first.name] == "silent", "the leader is silent")
        ana.wait_until(
            lambda: sorted(self.server_roles(ana).values()) == ["follower", "leader", "silent"], "a new one"
        )
        ana.expect(lambda: ana.find("#headline").get_attribute("data-tone")).to_equal("warning")
        self.check_screen(ana, "with a dead server")
        self.page.write("login", user="ana")  # a write that the dead server misses
        first.start()
        ana.wait_until(
            lambda: sorted(self.server_roles(ana).values()) == ["follower", "follower", "leader"],
            "it is back",
        )
        ana.find("#events .caughtUp")

    def check_reference_failure(self, ana):
        self.board.reference.kill()
        ana.find(".old #servers")
        self.check_screen(ana, "without the reference")

    def check_headlines_and_events(self, ana):
        def interpret(*answers):
            """Return the final headline, the events, and each log's last and committed index as drawn."""
            return ana.driver.execute_async_script(
                """const [answers, done] = arguments;
                import('./cluster/cluster.story.js').then(({ Story, headline, reach }) => {
                  const story = new Story();
                  const events = answers.map((answer) => story.tell(answer).map(([event]) => event)).flat();
                  const last = answers.at(-1);
                  const logs = Object.values(reach(last, answers[0])).map((log) => [log.last, log.committed]);
                  done([headline(last).sentence[0], events, logs]);
                });""",
                answers,
            )

        def answer(*servers, leader="a", cut="", voters="abc", rounds=9, reference=True):
            keys = ("name", "alive", "heard", "last", "committed", "leader", "term")
            rows = [
                dict(zip(keys, (*server, None if server[0] in cut else leader, 3), strict=True))
                | {"votes": server[0] in voters}
                for server in servers
            ]
            cluster_fields = {"leader": leader, "term": 3, "rounds": rounds, "reference": reference}
            return cluster_fields | {"time": 100, "servers": rows, "clocks": []}

        a, b, c = ("a", True, 0.1, 9, 9), ("b", True, 0.9, 9, 9), ("c", True, 0.5, 9, 9)
        dead = ("c", False, 5, 7, 7)
        unheard = ("c", False, None, None, None)
        ahead = ("a", True, 0.1, 12, 12)
        uncommitted = ("a", True, 0.1, 12, 9)
        full, short = [9, 9], [7, 7]
        for answers, expected in (
            ([answer(a, b, c)], ["fine", [], [full] * 3]),
            ([answer(a, b, c), answer(a, b, dead)], ["silentSome", ["fellSilent"], [full, full, short]]),
            ([answer(a, b, dead), answer(a, b, c)], ["fine", ["isBack", "caughtUp"], [full] * 3]),
            # b reported its index before the leader appended more, so it does not count as lagging.
            ([answer(a, b, c), answer(ahead, b, c)], ["fine", [], [[12, 12]] * 3]),
            ([answer(uncommitted, b, c), answer(uncommitted, b, c)], ["fine", [], [[12, 9], full, full]]),
            ([answer(a, b, c, leader=None)], ["electing", [], [full] * 3]),
            ([answer(a, b, c, cut="c")], ["apart", [], [full] * 3]),
            ([answer(a, b, c, cut="bc")], ["electing", [], [full] * 3]),
            ([answer(a, b, dead, cut="b")], ["electing", [], [full, full, short]]),
            ([answer(a, dead, dead)], ["tooFew", [], [full, short]]),
            ([answer(a, dead, dead, voters="a")], ["silentSome", [], [full, short]]),
            ([answer(a, b, dead, voters="ac")], ["tooFew", [], [full, full, short]]),
            ([answer(a, dead, dead, voters="")], ["silentSome", [], [full, short]]),
            ([answer(a, b, c, cut="bc", voters="")], ["apart", [], [full] * 3]),
            ([answer(a, b, c, leader=None, voters="")], ["noLeader", [], [full] * 3]),
            ([answer(a, unheard, unheard, rounds=0)], ["newReference", [], [full, [None, 0]]]),
            ([answer(reference=False)], ["noReference", ["referenceGone"], []]),
            ([answer()], ["noServers", [], []]),
        ):
            self.assertEqual(interpret(*answers), expected)
