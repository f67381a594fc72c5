"""Tests of the laboratory from the page's requests to the servers' probes, with all processes in memory."""

import signal
from types import SimpleNamespace
from unittest.mock import Mock

from twisted.internet.defer import fail, succeed
from twisted.internet.error import ConnectError

from bulletin.monitoring.http_client import Response
from bulletin.roles.broker import Broker
from bulletin.roles.laboratory import laboratory, routes
from bulletin.roles.laboratory.probe import BrokerProbe, Probe, ProxyProbe, ReferenceProbe, WebProbe
from bulletin.roles.laboratory.server_probe import AHEAD_SECONDS, ServerProbe
from bulletin.roles.proxy import Proxy
from bulletin.roles.reference import Reference
from bulletin.roles.server.service import ServerRole
from bulletin.roles.web.service import Web
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import WebTestCase

SUPERVISOR_PORT = 9


class ButtonTests(WebTestCase):
    """server1 is the board's server. server2 only reports the commit index in ``lagging``."""

    make_board = CoreBoard

    def setUp(self):
        self.children = [
            SimpleNamespace(
                role=SimpleNamespace(name=name),
                process=SimpleNamespace(pid=name, is_alive=lambda: True),
                http_port=port,
            )
            for port, name in enumerate(("broker", "server1", "server2", "reference"))
        ]
        self.laboratory = laboratory.Laboratory(lambda: self.children)
        session, self.signals, self.handlers, self.lagging = self.laboratory.session, [], {}, 0
        self.patch(laboratory, "os", SimpleNamespace(kill=lambda *sent: self.signals.append(sent)))
        self.patch(
            laboratory,
            "make_monitoring_site",
            lambda *parts: self.handlers.update({SUPERVISOR_PORT: parts[-1]}),
        )
        for module in (laboratory, routes):
            self.patch(module, "send_request", self.send_request)
        web = SimpleNamespace()
        self.patch(
            Web,
            "laboratory_routes",
            routes.LaboratoryRoutes(web, session, ("127.0.0.1", SUPERVISOR_PORT)).routes,
        )
        super().setUp()
        web.reactor, web.readers = self.reactor, self.web.readers
        role = SimpleNamespace(
            core=self.board.leader.core,
            now=lambda: self.board.now,
            options={"clock-offset": 0.0, "clock-drift": 0.0},
        )
        self.server, follower = ServerProbe("server1", session, role, frozenset()), Probe("server2", session)
        follower.report = lambda _: {"log": {"commit": self.lagging}, "clock": {"skew": 0}, "channels": []}
        self.handlers |= {0: Probe("broker", session).answer, 1: self.server.answer, 2: follower.answer}
        self.laboratory.start(self.reactor)
        self.poll()

    def send_request(self, _reactor, address, request, _seconds, *, body, bytes_max):
        self.assertEqual((address[0], request), ("127.0.0.1", "POST /laboratory"))
        if address[1] not in self.handlers:
            return fail(ConnectError())
        answer = self.handlers[address[1]](body)
        return succeed(Response(403 if answer is None else 200, (), (answer or b"").decode()))

    def poll(self):
        self.reactor.advance(laboratory.POLL_SECONDS)

    def press(self, query, secret=None):
        secret = secret or self.laboratory.session.secret
        return self.request(f"/api/laboratory/faults?{query}", "POST", b"", Laboratory_Secret=secret).status

    def watch(self, query="", **headers):
        return self.request(f"/api/laboratory?{query}", **headers)

    def faults(self):
        return {server["name"]: server["faults"] for server in self.watch().json["servers"]}

    def test_buttons_need_the_secret_and_a_closed_board_needs_it_or_a_login(self):
        secret = self.laboratory.session.secret
        self.assertEqual(self.press("server=server1&fault=cut&on=true", "wrong"), 403)
        for query in (
            "server=broker&fault=cut&on=true",
            "server=server1&fault=x&on=true",
            "server=server1&fault=cut",
            "on=true",
        ):
            self.assertEqual(self.press(query), 400, query)
        self.assertEqual(self.faults(), {"server1": [], "server2": []})
        self.assertEqual(
            [self.watch(Laboratory_Secret=each).json["controls"] for each in (secret, "wrong")], [True, False]
        )
        self.assertEqual(
            [self.watch(f"after={each}").status for each in ("x", "1" * 17, "1" * 16)], [400, 400, 200]
        )
        self.board.configure("politica", "convite")
        self.pass_time(6)
        self.assertEqual(
            [self.watch(Laboratory_Secret=each).status for each in (secret, "wrong")], [200, 401]
        )
        del self.handlers[SUPERVISOR_PORT]
        self.assertEqual(self.press("on=false"), 503)

    def test_faults_reach_their_server_until_all_are_undone(self):
        for fault in ("slow", "ahead", "ahead"):
            self.assertEqual(self.press(f"server=server1&fault={fault}&on=true"), 200)
        self.assertEqual(
            (self.faults(), self.server.faults),
            ({"server1": ["ahead", "slow"], "server2": []}, {"slow", "ahead"}),
        )
        self.assertApproximates(self.watch().json["servers"][0]["clock"]["skew"], AHEAD_SECONDS, 0.01)
        self.press("on=false")
        self.assertEqual((self.server.faults, self.signals), (set(), []))
        events = [(each["process"], each["fault"], each["on"]) for each in self.watch().json["events"]]
        self.assertEqual(
            events, [("server1", fault, on) for on in (True, False) for fault in ("slow", "ahead")]
        )
        later = self.watch("after=3").json
        self.assertEqual(
            ([each["n"] for each in later["events"]], later["last"], later["skipped"]), ([4], 4, 0)
        )

    def test_killed_server_stays_down_until_its_button_and_then_catches_up(self):
        starts = []
        self.assertFalse(self.laboratory.keeps_down("server2", starts.clear))
        for change in ("paused&on=true", "paused&on=false", "killed&on=true", "paused&on=true"):
            self.press(f"server=server2&fault={change}")
        self.assertEqual(
            self.signals, [("server2", each) for each in (signal.SIGSTOP, signal.SIGCONT, signal.SIGKILL)]
        )
        self.assertTrue(self.laboratory.keeps_down("server2", lambda: starts.append("server2")))
        process, self.children[2].process = self.children[2].process, None
        self.assertEqual([server["running"] for server in self.watch().json["servers"]], [True, False])
        self.press("server=server2&fault=killed&on=false")
        self.assertEqual(starts, ["server2"])
        self.children[2].process, before = process, self.watch().json
        commit = before["servers"][0]["log"]["commit"]
        for self.lagging, expected in ((commit - 1, []), (commit, [commit]), (commit + 1, [commit])):
            self.poll()
            events = self.watch(f"after={before['last']}").json["events"]
            self.assertEqual([each["entry"] for each in events if each["kind"] == "caughtUp"], expected)

    def test_restarted_server_runs_only_once_its_new_process_has_reported(self):
        def running():
            return [server["running"] for server in self.watch().json["servers"]]

        self.children[1].process, answer = SimpleNamespace(), self.handlers.pop(1)
        self.poll()
        self.assertEqual(running(), [False, True])
        self.handlers[1] = answer
        self.poll()
        self.assertEqual(running(), [True, True])

    def test_paused_server_continues_when_the_laboratory_stops(self):
        self.press("server=server1&fault=paused&on=true")
        self.laboratory.stop()
        self.assertEqual(self.signals, [("server1", signal.SIGSTOP), ("server1", signal.SIGCONT)])

    def test_each_new_process_gets_its_probe_and_a_server_its_faults(self):
        self.press("server=server1&fault=slow&on=true")
        roles = {}
        for name, kind, probe in (
            ("broker", Broker, BrokerProbe),
            ("proxy", Proxy, ProxyProbe),
            ("reference", Reference, ReferenceProbe),
            ("server1", ServerRole, ServerProbe),
            ("web", Web, WebProbe),
        ):
            role = roles[name] = Mock(kind, options={"clock-offset": 0, "clock-drift": 0})
            self.laboratory.instrument(name, ["another service", role])
            self.assertEqual(
                (type(role.probe), role.probe.name, role.probe.session),
                (probe, name, self.laboratory.session),
            )
        self.assertEqual(
            (roles["server1"].probe.faults, "/api/laboratory" in roles["web"].laboratory_routes),
            ({"slow"}, True),
        )

    def test_page_sees_the_steps_of_a_write(self):
        self.server.observe()
        self.board.do("login", user="ana")
        self.server.observe()
        self.poll()
        self.poll()
        state = self.watch().json
        log = state["servers"][0]["log"]
        self.assertEqual(
            [
                (each["process"], each["type"], each["kind"], each["entry"], each["state"])
                for each in state["events"]
            ],
            [("server1", "local", kind, log["commit"], log) for kind in ("written", "synced", "committed")],
        )
        self.assertEqual((log["leader"], log["vote"], log["terms"][-1]), ("s1", "s1", log["term"]))

    def test_server_reports_only_the_channels_that_anybody_can_read(self):
        ana = {"user": "ana", "token": self.board.account("ana")}
        for channel, setting in ("open", None), ("secret", "privado"), ("gone", "removido"):
            self.board.do("channel", channel=channel, **ana)
            if setting:
                self.board.do("set", channel=channel, setting=setting, value=True, **ana)
        self.assertEqual(self.server.report({})["channels"], ["open"])
