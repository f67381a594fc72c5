"""Tests of how the client tells the board's replies from those of proxies, and from silence."""

import os
import ssl

from urllib3.exceptions import NameResolutionError, ProtocolError, ProxyError, ReadTimeoutError, SSLError

from bulletin.client.web.answers import BoardReply, NoReply, ProxyRefusal, classify_error, classify_response
from bulletin.client.web.session import WebSession
from bulletin.core.wire.envelope import NAMES_HEADER, WIRE_NAMES
from tests.client.web.case import PLAIN, SECURE, WebCase, reply, response


class ClassificationTests(WebCase):
    def assert_answer(self, answer, kind, cause, **fields):
        self.assertEqual(answer, kind(answer.problem, **fields), cause)
        self.assertIn("127.0.0.1:1", str(answer.problem))
        self.assertIn(str(cause), str(answer.problem))

    def test_response_of_a_proxy_is_an_outage_or_a_refusal(self):
        for status in (500, 502, 504):
            answer = classify_response(SECURE, response(status))
            self.assert_answer(
                answer, NoReply, status, may_have_arrived=True, may_be_blocked=True, status=status
            )
        for status, fields in (
            (503, {"may_have_arrived": True}),
            (404, {"may_be_blocked": True}),
            (408, {}),
            (425, {}),
            (429, {}),
        ):
            self.assert_answer(
                classify_response(SECURE, response(status)), NoReply, status, status=status, **fields
            )
        for status in (200, 400, 401, 403, 501, 511, 413, 414, 431):
            for body in ("<html>", "[]", '{"status": "up"}'):
                answer = classify_response(SECURE, response(status, body))
                self.assert_answer(answer, ProxyRefusal, status, is_too_large=status in (413, 414, 431))

    def test_each_cause_has_its_own_advice(self):
        def advice(status):
            return classify_response(SECURE, response(status)).problem.template

        groups = [(401, 403, 511), (407,), (429,), (500, 503), (200, 400, 404, 501)]
        templates = [{*map(advice, group)} for group in groups]
        self.assertEqual([len(each) for each in templates], [1] * len(groups))
        self.assertEqual(len(set().union(*templates)), len(groups))

    def test_headers_and_the_scheme_refine_the_answer(self):
        answer = classify_response(SECURE, response(401, WWW_Authenticate="Bearer"))
        self.assert_answer(answer, ProxyRefusal, 401, rejects_token=True)
        self.assert_answer(
            classify_response(SECURE, response(403, WWW_Authenticate="Bearer")), ProxyRefusal, 403
        )
        self.assert_answer(classify_response(PLAIN, response(400)), ProxyRefusal, "https://")
        for location in (f"{SECURE}/b/api/about/api/x", f"{SECURE}/b?next=secret?"):
            answer = classify_response(PLAIN, response(302, Location=location))
            self.assertEqual(answer.problem.values, {"address": PLAIN, "detail": f"{SECURE}/b"})
        cut_off = classify_response(SECURE, response(200, '{"sta', Content_Type="application/json"))
        self.assert_answer(cut_off, NoReply, 200, may_have_arrived=True, status=200)
        foreign = classify_response(SECURE, response(200, "{}", Content_Type="application/json"))
        self.assert_answer(foreign, ProxyRefusal, 200)

    def test_retry_after_is_seconds_or_a_date_by_the_clock_of_the_proxy(self):
        date = "Mon, 01 Jan 2001 00:00:%02d GMT"
        for header, seconds in ((" 7", 7), ("9999", 300), (date % 30, 20), (date % 5, 0), ("soon", 0)):
            answer = classify_response(SECURE, response(502, Retry_After=header, Date=date % 10))
            self.assertEqual((answer.retry_after, answer.may_be_blocked), (seconds, not seconds), header)
        answer = classify_response(SECURE, response(403, Retry_After="Mon, 01 Jan 2901 00:00:00 GMT"))
        self.assert_answer(answer, NoReply, 403, retry_after=300, status=403)

    def test_reply_of_the_board_counts_unless_the_host_or_the_path_is_wrong(self):
        timed = response(200, '{"status": "sucesso"}', Server_Timing="cdn;dur=9, board;dur=1500")
        self.assertEqual(classify_response(SECURE, timed), BoardReply(200, {"status": "sucesso"}, 1.5))
        self.assert_answer(classify_response(SECURE, reply(421, description=PLAIN)), NoReply, PLAIN)
        self.assert_answer(classify_response(SECURE, reply(404)), NoReply, 404)
        self.assertIsInstance(classify_response(SECURE, reply(404), may_be_unknown=True), BoardReply)
        self.assertIsInstance(classify_response(SECURE, reply(404, id="1")), BoardReply)

    def test_network_error_names_its_cause_and_whether_the_request_has_left(self):
        self.patch(os, "environ", {})
        expired, old = ssl.SSLCertVerificationError(), ssl.SSLError()
        expired.verify_message, old.reason = "has expired", "OLD_VERSION"
        for error, cause, has_left in (
            (SSLError(expired), "has expired", False),
            (SSLError(old), "OLD_VERSION", False),
            (SSLError("garbled"), "garbled", False),
            (ProxyError("", OSError()), "HTTPS_PROXY", False),
            (NameResolutionError("", None, None), "host", False),
            (ConnectionRefusedError(), "", False),
            (ProtocolError(), "", True),
            (ReadTimeoutError(None, "", ""), "", True),
        ):
            answer = classify_error(PLAIN, error)
            self.assert_answer(answer, NoReply, cause, may_have_arrived=has_left, may_be_blocked=has_left)
            self.assertNotIn("https://", str(answer.problem))
        os.environ["SSL_CERT_FILE"] = "missing.pem"
        self.assertIn("missing.pem", str(classify_error(SECURE, SSLError(expired)).problem))


class ExchangeTests(WebCase):
    def exchange(self, *script, address=SECURE, web=None):
        """Return the answer to a request with a token, which must use up the script."""
        self.script += script
        self.requests.clear()
        answer = (web or WebSession(address)).exchange(
            "publish", "a token", "text/x", b"oi", may_be_unknown=False, on_headers=lambda: None
        )
        self.assertFalse(self.script)
        return answer

    def test_plain_http_gets_the_token_only_after_a_board_has_answered_there(self):
        web = WebSession(PLAIN)
        for outcome in (ProtocolError(), response(400), response(301, Location=SECURE)):
            answer = self.exchange(outcome, web=web)
            self.assertEqual((answer, self.paths()), (NoReply(answer.problem), ["about"]))
            self.assertIn("https://", str(answer.problem))
        self.assertEqual(self.exchange(reply(), reply(seq=4), web=web).fields["seq"], 4)
        names = {NAMES_HEADER: WIRE_NAMES}
        secret = {"Content-Type": "text/x", "Authorization": "Bearer a%20token"}
        self.assertEqual(
            [(each.method, each.url, each.body, each.headers) for each in self.requests],
            [
                ("GET", f"{PLAIN}/api/about", None, names),
                ("POST", f"{PLAIN}/api/publish", b"oi", names | secret),
            ],
        )
        self.exchange(reply(), web=web)
        self.assertEqual(self.paths(), ["publish"])

    def test_failure_may_be_a_firewall_only_if_two_probes_pass(self):
        for probes, may_be_blocked, pause in (
            ([reply(), reply(401)], True, 0),
            ([reply(), response(502)], False, 0),
            ([reply(500)], False, 0),
            ([response(429, Retry_After="9")], False, 9),
        ):
            answer = self.exchange(response(502), *probes)
            self.assertEqual(answer, NoReply(answer.problem, True, pause, may_be_blocked, 502))

    def test_refusal_is_final_only_if_a_probe_passes_and_it_is_repeated(self):
        self.assertIsInstance(self.exchange(response(403), reply(), response(403)), ProxyRefusal)
        self.assertIsInstance(self.exchange(response(403), reply(), reply()), BoardReply)
        self.assertIsInstance(self.exchange(response(403), response(403)), NoReply)
        self.assertTrue(self.exchange(response(413)).is_too_large)

    def test_network_error_drops_the_other_connections(self):
        web = WebSession(SECURE)
        self.exchange(reply(), web=web)
        self.assertEqual((web.may_reuse_connection, self.drops), (True, []))
        answer = self.exchange(ProtocolError(), ProtocolError(), web=web)
        self.assertEqual(answer, NoReply(answer.problem, may_have_arrived=True))
        self.assertEqual((web.may_reuse_connection, self.drops), (False, [1]))
