"""Web Push on real processes, through the HTTP API, with mock push services on loopback."""

import json
import tempfile
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import urlopen

from twisted.trial.unittest import SynchronousTestCase

from tests.browser.driver import WebRole
from tests.equipment.torture.cluster import ProcessCluster
from tests.equipment.torture.forked import run
from tests.equipment.torture.waiting import until
from tests.support.push_service import MockPushService


class PushTests(SynchronousTestCase):
    timeout = 300

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="bulletin-push-")
        self.addCleanup(folder.cleanup)
        self.service, self.redirecting, self.forbidden = services = [MockPushService() for _ in range(3)]
        for service in services:
            self.addCleanup(service.close)
        self.board = ProcessCluster(Path(folder.name))
        self.addCleanup(self.board.destroy)
        for server in self.board.servers:
            server.command += ["--push-origins", f"{self.service.origin},{self.redirecting.origin}"]
        self.web = WebRole(self.board)
        self.board.start()
        with urlopen(f"{self.web.address}/api/push", timeout=60) as response:
            self.service.board_key = self.redirecting.board_key = json.load(response)["key"]

    def subscribe(self, service, *answers):
        device = service.new_device()
        device.answers += answers
        token = self.web.write("login", user="ana", password="um segredo")["token"]
        self.web.write("push", user="ana", token=token, subscription=device.subscription)
        return device

    def send_and_wait(self, text, *devices):
        self.web.write("message", src="bia", dst="ana", message=text)
        for device in devices:
            self.assertEqual(device.notifications.get(timeout=60)["body"], text)

    def test_answers_of_push_services_are_obeyed_across_a_failover(self):
        gone = self.subscribe(self.service, (410, {}))
        limited = self.subscribe(self.service, (429, {"Retry-After": "3"}))
        failing = self.subscribe(self.service, (500, {}))
        redirected = self.subscribe(self.redirecting, (307, {"Location": f"{self.forbidden.origin}/push"}))
        with self.assertRaises(HTTPError) as refusal:
            self.subscribe(self.forbidden)
        self.assertEqual(refusal.exception.status, 400)
        self.web.write("login", user="bia")

        self.send_and_wait("um", limited, failing)
        self.assertGreaterEqual(limited.attempts[1] - limited.attempts[0], 3)
        leader = until(self.board.leader, "a leader")
        until(lambda: 'bulletin_push_total{result="accepted"} 2' in leader.get("/metrics")[1], "the metric")
        doctor = run("bulletin-admin", "--data", self.board.folder, "--json", "doctor")
        findings = [json.loads(line) for line in doctor.stdout.splitlines()]
        self.assertEqual(
            [each["about"] for each in findings if each["code"] == "push"], [self.redirecting.origin]
        )

        leader.kill()
        until(self.board.leader, "a new leader")
        self.send_and_wait("dois", limited, failing, redirected)
        self.assertEqual([len(each.attempts) for each in (gone, limited, failing, redirected)], [1, 3, 3, 2])
        self.assertEqual(self.forbidden.requests, [])
        self.assertNotIn("/push/", leader.log.read_text())  # an endpoint is a secret

    def test_board_with_no_push_calls_no_service_says_so_and_keeps_its_subscriptions(self):
        def restart(no_push):
            for server in self.board.servers:
                self.assertEqual(server.stop(), 0)  # A clean stop first sends the waiting pushes.
                server.environment["BULLETIN_NO_PUSH"] = no_push
            for server in self.board.servers:
                server.start()
            for server in self.board.servers:
                server.wait_ready()

        device = self.subscribe(self.service)
        restart("yes")
        self.web.write("login", user="bia")
        self.web.write("message", src="bia", dst="ana", message="ensaio")
        login = {"user": "ana", "token": self.web.write("login", user="ana", password="um segredo")["token"]}
        for attempt in (
            lambda: urlopen(f"{self.web.address}/api/push", timeout=60),
            lambda: self.subscribe(self.service),
            lambda: self.web.write("test_push", **login),
        ):
            with self.assertRaises(HTTPError) as refusal:
                attempt()
            self.assertEqual(json.load(refusal.exception)["motivo"], "push_desligado")
        self.web.write("push", subscription=None, **login)
        restart("no")
        self.assertEqual(self.service.requests, [])
        self.send_and_wait("de verdade", device)
