import io
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

from twisted.trial.unittest import SynchronousTestCase

from bulletin.roles.health_check import main


class ReadyzHandler(BaseHTTPRequestHandler):
    reason = b"No broker knows this server.\n"

    def do_GET(self):
        self.server.paths.append(self.path)
        self.send_response(self.server.status)
        self.end_headers()
        self.wfile.write(self.reason)

    def log_message(self, *_):
        pass


class HealthCheckTests(SynchronousTestCase):
    def setUp(self):
        self.server = HTTPServer(("127.0.0.1", 0), ReadyzHandler)
        self.server.paths = []
        self.server.status = 200
        self.address = f"127.0.0.1:{self.server.server_port}"
        thread = threading.Thread(target=self.server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)

    def check(self, *arguments):
        out, errors = io.StringIO(), io.StringIO()
        self.patch(sys, "stdout", out)
        self.patch(sys, "stderr", errors)
        return main(arguments), out.getvalue(), errors.getvalue()

    def test_exit_status_and_output_come_from_readyz(self):
        self.assertEqual(self.check(self.address), (0, "No broker knows this server.\n", ""))
        self.server.status = 503
        self.assertEqual(self.check(self.address), (1, "No broker knows this server.\n", ""))
        self.assertEqual(self.server.paths, ["/readyz"] * 2)

    def test_reason_from_the_readyz_response_is_printed_as_one_line_without_control_characters(self):
        self.patch(ReadyzHandler, "reason", b"\x1b[2Jgone\nREADY\r\n")
        self.assertEqual(self.check(self.address)[1], "[2Jgone READY\n")

    def test_unreachable_role_exits_with_status_1(self):
        status, out, _ = self.check("127.0.0.1:1")
        self.assertEqual(status, 1)
        self.assertIn("127.0.0.1:1 does not answer", out)

    def test_invalid_arguments_print_one_line_and_exit_with_status_2(self):
        for arguments in ((), ("a", "b"), ("localhost",), ("*:80",)):
            status, out, errors = self.check(*arguments)
            self.assertEqual((status, out, errors.count("\n")), (2, "", 1))

    def test_help_prints_the_usage(self):
        status, out, errors = self.check("--help")
        self.assertEqual((status, errors), (0, ""))
        self.assertIn("HOST:PORT", out)
