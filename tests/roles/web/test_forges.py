"""Tests the posts that the deliveries of GitHub, GitLab, Gitea and Forgejo cause."""

import json
import re
from random import Random
from urllib.parse import urlencode
from uuid import uuid4

from twisted.internet.defer import Deferred, maybeDeferred

from bulletin.core.board.text.names import NameIndex
from bulletin.core.errors import Code, Refusal
from bulletin.core.formatting.blocks import Kind, blocks
from bulletin.core.formatting.mentions import find_mentions
from bulletin.core.formatting.plain import plain_excerpt
from bulletin.core.formatting.spans import spans
from bulletin.core.limits import MIB
from bulletin.core.operations.webhooks import CheckWebhook, PublishByWebhook
from bulletin.roles.web import webhook_turns, webhooks
from bulletin.roles.web.body import BUFFER_BYTES
from tests.roles.web.sample_deliveries import (
    COMMENT,
    HUB,
    LAB_TOPIC,
    NOISE,
    NOTE,
    POSTED,
    RUN,
    SECRET,
    TOPIC,
    commit,
    forgejo_run,
    gitea,
    github,
    gitlab,
    pushed,
)
from tests.support.core_backed_board import CoreBoard
from tests.support.fake_browser import Connection, WebTestCase

KEY = "bib_" + "k" * 32
PATH = f"/hooks/geral/code/{KEY}"
OPENED = github("issues", action="opened", issue=TOPIC)
OK, IGNORED = (200, b"ok"), (200, b"ignored")


class ForgeTests(WebTestCase):
    make_board = CoreBoard

    def setUp(self):
        super().setUp()
        self.patch(webhooks, "deferToThread", maybeDeferred)
        self.owner = {"user": "ana", "token": self.board.account("ana"), "channel": "geral"}
        self.board.do("channel", **self.owner)
        self.board.do("create_webhook", **self.owner, name="code", key=KEY)

    def send(self, delivery, path=PATH, encode=json.dumps, **more):
        headers, body = delivery
        response = self.request(path, "POST", encode(body).encode(), **headers, **more)
        return response.status, response.body

    def post_for(self, delivery, **options):
        self.assertEqual(self.send(delivery, **options), (200, b"ok"))
        return self.board.texts(limit=1)[-1]

    def test_each_event_becomes_one_short_post_from_json_or_a_form(self):
        for number, (delivery, text) in enumerate(POSTED):
            encode = json.dumps if number % 2 else lambda body: urlencode({"payload": json.dumps(body)})
            self.assertEqual(self.post_for(delivery, encode=encode), f"[*acme/shop*] {text}")
        self.assertEqual(len(self.board.texts()), len(POSTED))

    def test_noise_and_secrets_are_accepted_but_not_posted(self):
        for delivery in (*NOISE, *SECRET):
            self.assertEqual(self.send(delivery), (200, b"ignored"), delivery)
        self.assertEqual(self.board.texts(), [])

    def test_ignored_event_needs_a_valid_key_too(self):
        self.board.refuses = lambda request: (
            isinstance(request, CheckWebhook) and Refusal(Code.NOT_AUTHORIZED)
        )
        self.assertEqual(self.send(NOISE[0]), (403, b"no_service"))

    def test_comment_is_quoted_only_from_a_public_repository_on_github_com(self):
        comment = {"action": "created", "issue": TOPIC, "comment": COMMENT}
        hidden = (
            {"html_url": HUB, "private": True},
            {"html_url": HUB},
            {"private": False},
            {"html_url": "https://github.acme.example/acme/shop", "private": False},
            {"html_url": "https://github.com.acme.example/acme/shop", "private": False},
        )
        for delivery in (
            *(
                github("issue_comment", **comment, repository={"full_name": "acme/shop"} | each)
                for each in hidden
            ),
            gitea("issue_comment", **comment),
            gitlab("Note", object_attributes=NOTE, issue=LAB_TOPIC),
        ):
            self.assertTrue(self.post_for(delivery).endswith("Fix the cart"))

    def test_redelivery_posts_once(self):
        issue = {"object_attributes": LAB_TOPIC | {"action": "open"}}
        for delivery, header, ids, expected in (
            (OPENED, "X-GitHub-Delivery", "112", [OK, IGNORED, OK]),
            (gitlab("Issue", **issue), "Idempotency-Key", "334", [OK, IGNORED, OK]),
            (gitlab("Issue", **issue), "X-Gitlab-Event-UUID", "56", [OK, IGNORED]),
            (gitea("issues", action="opened", issue=TOPIC), "X-Gitea-Delivery", "78", [OK, IGNORED]),
        ):
            before = len(self.board.texts())
            self.assertEqual([self.send(delivery, **{header: id_}) for id_ in ids], expected, header)
            self.assertEqual(len(self.board.texts()) - before, expected.count(OK), header)

    def test_each_attempt_of_a_run_posts_once_although_forgejo_sends_two_events(self):
        responses = [
            self.send(forgejo_run(event, "failure", stopped))
            for stopped in ("2026-03-02T10:00:00Z", "2026-03-02T10:05:00Z")
            for event in ("action_run_failure", "workflow_run_failure")
        ]
        self.assertEqual((responses, len(self.board.texts())), ([OK, IGNORED] * 2, 2))

    def test_repetition_that_arrives_before_the_first_is_posted_is_ignored_too(self):
        deliveries = [
            forgejo_run(event, "failure") for event in ("action_run_failure", "workflow_run_failure")
        ]
        both = [
            Connection(self.factory, "POST", PATH, headers, json.dumps(body).encode())
            for headers, body in deliveries
        ]
        self.sockets.turn()
        self.assertEqual([(each.status, each.body) for each in both], [OK, IGNORED])

    def test_only_a_forges_posts_ask_for_the_larger_burst(self):
        asked = []
        self.board.refuses = lambda request: (
            isinstance(request, PublishByWebhook) and asked.append(request.from_forge)
        )
        self.post_for(OPENED)
        self.post_for(({}, {"text": "oi"}))
        self.assertEqual(asked, [True, False])

    def test_deliveries_that_arrive_together_share_the_check_of_their_key(self):
        checks = []
        self.board.refuses = lambda request: isinstance(request, CheckWebhook) and checks.append(request)
        body = json.dumps(OPENED[1]).encode().ljust(10_000)
        burst = [
            Connection(self.factory, "POST", path, OPENED[0] | {"X-GitHub-Delivery": id_}, body)
            for id_, path in enumerate([PATH, f"{PATH}x"] * 20)
        ]
        self.sockets.turn()
        self.assertEqual(([each.status for each in burst], len(checks)), ([200, 403] * 20, 2))

    def test_webhook_that_has_worked_still_posts_while_checks_are_overloaded(self):
        self.post_for(OPENED)
        self.board.refuses = lambda request: isinstance(request, CheckWebhook) and Refusal(Code.OVERLOADED)
        known, unknown = self.deliver(10_000), self.deliver(10_000, self.other_webhook())
        self.pass_time(5)
        self.assertEqual((known.status, unknown.status, len(self.board.texts())), (200, 503, 2))

    def begin(self, size, path=PATH):
        """Send the headers of a new delivery. Return its connection, and the body that is still to be sent."""
        headers = {"X_GitHub_Delivery": uuid4().hex, "Content_Length": size}
        return self.request(path, "POST", **OPENED[0], **headers), json.dumps(OPENED[1]).encode().ljust(size)

    def deliver(self, size, path=PATH):
        connection, body = self.begin(size, path)
        connection.send(body)
        self.sockets.turn()
        return connection

    def other_webhook(self, suffix="2"):
        self.board.do("create_webhook", **self.owner, name="code", key=KEY + suffix)
        return PATH + suffix

    def test_large_bodies_wait_for_a_place_and_hold_up_neither_small_ones_nor_other_webhooks(self):
        self.patch(webhook_turns, "BACKLOG_BYTES_MAX", (webhooks.LARGE_READS_EACH + 2) * BUFFER_BYTES)
        slow = [self.begin(MIB)[0] for _ in range(webhooks.LARGE_READS_EACH)]
        waiting = [self.begin(MIB), self.begin(MIB)]
        self.assertEqual([each.send(body) for each, body in waiting], [BUFFER_BYTES] * 2)
        self.assertEqual((self.begin(MIB)[0].status, self.deliver(50_000).status), (503, 200))
        path = self.other_webhook()
        others = [self.begin(MIB, path), self.begin(MIB, path)]
        self.assertEqual([each.send(body) for each, body in others], [MIB] * 2)
        slow[0].transport.loseConnection()
        for each, body in waiting:
            each.send(body[BUFFER_BYTES:])
        self.sockets.turn()
        self.assertEqual([(each.status, each.body) for each, _ in waiting + others], [OK] * 4)

    def test_all_webhooks_share_the_places_for_large_bodies_but_a_short_chunked_one_needs_none(self):
        for number in range(webhooks.LARGE_READS_TOTAL):
            self.begin(MIB, self.other_webhook(str(number)))
        large, body = self.begin(MIB)
        self.assertEqual(large.send(body), BUFFER_BYTES)
        short = self.request(PATH, "POST", Transfer_Encoding="chunked")
        short.send(b'e\r\n{"text": "oi"}\r\n0\r\n\r\n')
        self.sockets.turn()
        self.assertEqual((short.status, short.body), OK)

    def test_many_senders_may_hang_up_while_they_wait(self):
        connections = [self.begin(MIB)[0] for _ in range(200)]
        for each in reversed(connections):
            each.transport.loseConnection()
        self.assertEqual(self.deliver(MIB).status, 200)

    def test_slow_conversions_of_one_webhook_leave_threads_for_another(self):
        threads, path = [], self.other_webhook()

        def in_thread(function, *arguments):
            threads.append(Deferred().addCallback(lambda _: function(*arguments)))
            return threads[-1]

        self.patch(webhooks, "deferToThread", in_thread)
        burst, other = [self.deliver(10_000) for _ in range(20)], self.deliver(10_000, path)
        self.assertEqual(len(threads), webhooks.CONVERSIONS_EACH + 1)
        for each in threads:  # The list grows meanwhile.
            each.callback(None)
        self.sockets.turn()
        self.assertEqual({each.status for each in (*burst, other)}, {200})

    def test_burst_is_posted_whole_although_the_forge_hangs_up_and_others_pass_it(self):
        path, count = self.other_webhook(), 3 * webhooks.FORGE_POSTS_EACH
        for id_ in range(count):
            headers, body = OPENED[0] | {"X-GitHub-Delivery": id_}, json.dumps(OPENED[1]).encode()
            Connection(self.factory, "POST", PATH, headers, body).transport.loseConnection()
        self.send(github("issues", action="closed", issue=TOPIC), path)
        texts = self.board.texts(limit=100)
        self.assertEqual(len(texts), count + 1)
        self.assertLessEqual(["closed" in each for each in texts].index(True), webhooks.FORGE_POSTS_EACH)

    def test_refused_delivery_is_posted_once_when_it_is_redelivered_after_the_cause_is_gone(self):
        root = {"user": "root", "token": self.board.account("root"), "channel": "geral"}
        self.board.configure("administrador", True, which="root")
        for number, (setting, value, error) in enumerate(
            (
                ({"setting": "arquivado"}, True, b"channel_is_archived"),
                ({"setting": "silenciado", "which": "code"}, 2e9, b"action_prohibited"),
                ({"setting": "silenciado", "which": "ana"}, 2e9, b"action_prohibited"),
            ),
            1,
        ):
            self.board.do("set", **root, **setting, value=value)
            for _ in range(3):
                self.assertEqual(self.send(OPENED, X_GitHub_Delivery=str(number)), (403, error))
            self.board.do("set", **root, **setting, value=None)
            for response in OK, IGNORED, IGNORED:
                self.assertEqual(self.send(OPENED, X_GitHub_Delivery=str(number)), response)
            self.assertEqual(len(self.board.texts()), number)

    def test_failed_run_of_a_fork_is_not_taken_for_one_of_the_repository(self):
        for owner, branch in (("acme", "main"), ("eve", "eve:main")):
            run = RUN | {"head_repository": {"full_name": f"{owner}/shop"}}
            post = self.post_for(github("workflow_run", action="completed", workflow_run=run))
            self.assertIn(f"failed on `{branch}`", post)

    def test_pasted_pictures_leave_the_quote_to_the_words(self):
        body = f'<img width="500" alt="a" src="{HUB}/a" />\n![b]({HUB}/b)\nSee 1 < 2 and a[0](x)'
        post = self.post_for(github("issue_comment", action="created", issue=TOPIC, comment={"body": body}))
        self.assertTrue(post.endswith("\n> See 1 < 2 and a[0](x)"), post)

    def test_defused_at_sign_begins_no_link_that_could_expose_a_mention(self):
        for title in (
            "Bump @socket.io/adapter",
            "@b.com/b.example/)@all",
            "@b.com/(http://b)b.example/)@all",
        ):
            post = self.post_for(github("issues", action="opened", issue=TOPIC | {"title": title}))
            links = {span.href for block in blocks(post) for span in spans(block)}
            self.assertLessEqual(links, {"", f"{HUB}/7", "http://b"})
            self.assertFalse(find_mentions(post, NameIndex()).everyone, post)

    def test_only_the_first_ping_is_posted(self):
        for id_, person in enumerate(("ana", "ana", "bia")):
            ping = github("ping", hook_id=1, sender={"login": person})
            self.assertEqual(self.send(ping, X_GitHub_Delivery=str(id_))[0], 200)
        self.assertEqual(len(self.board.texts()), 1)

    def test_comments_of_one_review_share_a_post_but_its_verdict_has_its_own(self):
        for id_, state in enumerate(("commented", "approved"), 1):
            for line in range(3):
                comment = {"pull_request_review_id": id_, "body": f"Line {line}"}
                self.send(
                    github(
                        "pull_request_review_comment", action="created", pull_request=TOPIC, comment=comment
                    )
                )
            review = {"id": id_, "state": state}
            self.send(github("pull_request_review", action="submitted", pull_request=TOPIC, review=review))
        self.assertEqual(
            [text.split()[2] for text in self.board.texts()], ["commented", "commented", "approved"]
        )

    def test_giteas_slack_format_is_still_read_as_slacks(self):
        headers, _ = gitea("push")
        for id_ in "12":
            self.post_for((headers, {"text": "<http://a/b|acme/shop> has news"}), X_Gitea_Delivery=id_)
        self.assertEqual(self.board.texts(), ["[acme/shop](http://a/b) has news"] * 2)

    def test_url_chooses_the_language(self):
        self.assertIn("ana abriu", self.post_for(OPENED, path=f"{PATH}?lang=pt"))

    def test_mail_shows_the_address(self):
        self.assertIn(f"issue #7 <{HUB}/7>", plain_excerpt(self.post_for(OPENED), 500))

    def test_largest_push_lists_its_last_five_commits(self):
        commits = [
            commit(number) | {"added": [f"src/{'x' * 30}/{each}" for each in range(10)]}
            for number in range(2048)
        ]
        delivery = github("push", **pushed(commits))
        self.assertGreater(len(json.dumps(delivery[1])), MIB)
        first, *lines = self.post_for(delivery).split("\n")
        self.assertIn("2048 commits", first)
        self.assertEqual([line.split()[-1] for line in lines], ["2043", "2044", "2045", "2046", "2047"])

    def test_oversized_body_is_refused(self):
        for body in ({"sender": "x" * webhooks.DELIVERY_BYTES_MAX}, {"text": "x" * MIB}):
            self.assertEqual(self.send((OPENED[0], body)), (413, b"payload_too_large"))

    def test_long_title_is_shortened_but_not_inside_a_url(self):
        for title, end in (
            ("word " * 999, "word …"),
            ("語" * 999, "語…"),
            (f"See {HUB}/{'x' * 999}", "See …"),
        ):
            post = self.post_for(github("issues", action="opened", issue=TOPIC | {"title": title}))
            self.assertEqual((post[-len(end) :], len(post) < 200), (end, True))

    def test_titles_and_commit_messages_stay_text_and_mention_nobody(self):
        parts = (
            *("@all", "@ana", "＠ana", "<!channel>", "<@U1>", ":fire:", "&amp;", "a", "見", " ", " ", " ", ",", "|"),
            *("*", "**", "_", "~", "~~", "$", "$x^2$", r"$\pi$", r"\(", r"\)", "\\", "`", "```", "> ", "- ", "# "),
            *("[", "]", "(", ")", "[a](http://b.example)", "http://b.example", "b.example/", "b.com/", "www."),
        )  # fmt: skip
        random, names = Random(1), NameIndex.of({"ana": ""})

        def visible(text):
            return re.sub(r"[\s\u2060\u034f]", "", text).replace("‵", "`")

        for number in range(300):
            titles = ["".join(random.choices(parts, k=random.randint(1, 5))) + "." for _ in range(2)]
            if number % 2:
                delivery = github(
                    "push", **pushed([*map(commit, (number, 999), titles, strict=True)], compare=HUB)
                )
                meant = f"[acme/shop] ana pushed 2 commits to main{number:07}{titles[0]}0000999{titles[1]}"
            else:
                issue, comment = TOPIC | {"title": titles[0]}, {"body": f"{number} {titles[1]}"}
                delivery = github("issue_comment", action="created", issue=issue, comment=comment)
                meant = f"[acme/shop] ana commented on issue #7: {titles[0]}{number}{titles[1]}"
            post = self.post_for(delivery)
            found = [span for block in blocks(post) for span in spans(block)]
            self.assertEqual(visible("".join(span.text for span in found)), visible(meant), post)
            self.assertEqual(sum(bool(span.styles) for span in found), 4 if number % 2 else 1, post)
            self.assertLessEqual({block.kind for block in blocks(post)}, {Kind.TEXT, Kind.ITEM, Kind.QUOTE})
            mentions = find_mentions(post, names)
            self.assertFalse(mentions.everyone or mentions.users, post)

    def test_missing_null_and_wrongly_typed_fields_are_never_an_error(self):
        odd = (
            None,
            True,
            -1,
            10**60,
            1.5,
            "",
            " ",
            "\0\ud800\n",
            "{x} @all",
            "javascript:x",
            [],
            [1, {}],
            {"a": []},
        )
        random = Random(1)

        def damaged(value):
            if isinstance(value, dict):
                return {
                    name: random.choice(odd) if random.random() < 0.12 else damaged(each)
                    for name, each in value.items()
                    if random.random() > 0.05
                }
            return list(map(damaged, value)) if isinstance(value, list) else value

        for (headers, body), _ in POSTED * 20:
            broken = damaged(body)
            self.assertEqual(self.send((headers, broken))[0], 200, broken)
        self.assertFalse(
            any(find_mentions(text, NameIndex()).everyone for text in self.board.texts(limit=500))
        )
