"""Tests of `Board.serve`, keyed replies and the methods that take a post, against the real server logic."""

import asyncio
import signal
from io import BytesIO

from twisted.internet.defer import CancelledError, Deferred

from bulletin.client import Board, NoAnswer, Refused, bots, dispatcher
from bulletin.core.board.settings import FILE_SIZE_LIMIT
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.limits import PIECE_BYTES
from tests.client.bot_case import BotCase, BotLink


class ServeTests(BotCase):
    def start(self, **options):
        """Serve with handlers that end when the test fires their Deferreds."""
        started = {}
        serving = self.serve(lambda post: started.setdefault(post.text, Deferred()), **options)
        return started, Deferred.fromCoroutine(serving)

    def test_text_drops_the_trailing_whitespace_that_the_message_keeps(self):
        for message in ("!hora ", "!hora\u00a0\n"):
            self.now(self.ana.publish("geral", message))
            post = self.now(self.ana.history("geral")).posts[-1]
            self.assertEqual((post.text, post.message), ("!hora", message))

    def test_cursor_stops_at_the_first_unfinished_handler(self):
        self.say("abcde")
        started, serving = self.start(concurrency=2)
        started["a"].callback(None)
        started["c"].callback(None)
        serving.cancel()
        self.failureResultOf(serving, CancelledError)
        self.assertEqual(("".join(started), self.unhandled()), ("abcd", "bcde"))

    def test_bot_continues_after_its_inbox_has_expired(self):
        self.now(self.ana.send("robo", "a"))
        self.assertEqual(self.unhandled(), "a")
        self.now(self.ana.send("robo", "b"))
        self.core.expire_private_messages()
        self.assertEqual(self.unhandled(), "")
        self.now(self.ana.send("robo", "c"))
        self.assertEqual(self.unhandled(), "c")

    def test_backlog_behind_a_slow_handler_is_bounded(self):
        self.patch(dispatcher, "BACKLOG_MAX", 3)
        self.say("abcd")
        with self.assertLogs("bulletin.client"):
            started, serving = self.start(concurrency=2)
            for text in "bc":
                started[text].callback(None)
        self.assertNotIn("d", started)
        for text in "ad":
            started[text].callback(None)
        self.now(serving)
        self.assertEqual(self.unhandled(), "")

    def test_exception_is_logged_with_its_post_and_the_next_is_handled(self):
        self.say(["!ruim", "b"])
        started, serving = self.start()
        self.assertNotIn("b", started)
        with self.assertLogs("bulletin.client", "ERROR") as logs:
            started["!ruim"].errback(KeyError())
        self.assertRegex(logs.output[0], "(?s)geral.*!ruim.*KeyError")
        started["b"].callback(None)
        self.now(serving)
        self.assertEqual(self.unhandled(), "")

    def test_forbidden_request_is_no_rejected_token(self):
        self.now(self.ana.create("nosso", private=True))
        requests = {
            "a": lambda _: self.bot.history("nosso"),
            "b": self.bot.delete,
            "c": lambda _: self.bot.add_bot("outro"),
            "d": lambda _: self.bot.links(),
        }
        self.say(requests)
        with self.assertLogs("bulletin.client", "ERROR"):
            self.now(self.serve(lambda post: requests[post.text](post)))
        self.assertEqual(self.unhandled(), "")

    def test_requests_of_a_handler_outlast_an_outage_and_take_effect_once(self):
        async def handle(_post):
            self.bot.link.answers_to_lose = 3
            await self.bot.edit(await self.bot.publish("geral", "…"), "b")

        self.say("a")
        with self.assertLogs("bulletin.client"):
            self.now(self.serve(handle))
        self.assertEqual([post.text for post in self.now(self.ana.history("geral")).posts], ["a", "b"])
        self.bot.link.answers_to_lose = 1
        self.failureResultOf(self.bot.users(), NoAnswer)

    def test_rejected_token_skips_no_post_even_if_the_handler_catches_it(self):
        async def handle(post):
            await self.ana.revoke_bot("robo")
            await self.bot.reply(post, "oi")

        for handler in (handle, lambda post: self.failureResultOf(handle(post), Refused)):
            self.say("ab")
            self.failureResultOf(self.serve(handler), Refused)
            self.token = self.now(self.ana.add_bot("robo"))
            self.assertEqual(self.unhandled(), "ab")

    def test_feed_waits_for_a_firewall(self):
        self.say("a")
        posts, self.bot.link.next_refusal = [], Refusal(Code.FORBIDDEN, reason=Reason.PROXY_BLOCKED)
        with self.assertLogs("bulletin.client"):
            self.now(self.serve(posts.append))
        self.assertEqual(len(posts), 1)

    def test_other_bots_are_skipped_unless_asked_for(self):
        other = Board(BotLink(self.core, self.now(self.ana.add_bot("outro"))), "outro")
        for options, expected in (({}, ""), ({"include_bots": True}, "a")):
            self.now(other.publish("geral", "a"))
            self.assertEqual(self.unhandled(**options), expected)

    def test_ctrl_c_returns_and_other_cancellations_propagate_without_skipping_a_post(self):
        async def main(stop):
            async def handle(_post):
                stop(task)
                await asyncio.gather(asyncio.Event().wait(), return_exceptions=True)

            task = asyncio.current_task()
            self.bot.link.wait = lambda deferred: deferred.asFuture(task.get_loop())
            await self.serve(handle)

        self.addCleanup(
            signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler)
        )
        self.say("ab")
        with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner, self.assertNoLogs():
            runner.run(main(lambda _: signal.raise_signal(signal.SIGINT)))
            self.assertRaises(asyncio.CancelledError, runner.run, main(lambda task: task.cancel()))
        self.assertEqual(self.unhandled(), "ab")


class Killed(Exception):
    pass


class PostTests(BotCase):
    def setUp(self):
        super().setUp()
        self.say("a")
        self.now(self.ana.send("robo", "b"))
        self.posts = self.next_run()

    def stored(self, post):
        return self.now(self.ana.find_post(post.stream, post.seq))

    def contents(self, post):
        return [path.read_bytes() for path in self.now(self.bot.download(post, self.folder))]

    def test_key_finds_the_earlier_reply_and_another_key_is_another_reply(self):
        self.patch(bots, "PAGE_POSTS_MAX", 1)
        for post in self.posts:
            self.now(self.bot.reply(post, "sem chave"))
            first = self.now(self.bot.reply(post, "pensando", key="1"))
            self.restart()
            self.assertEqual(self.now(self.bot.reply(post, "pensando", key="1")), first)
            self.now(self.bot.edit(self.now(self.bot.reply(post, "outro texto", key="1")), "42"))
            self.assertEqual(self.stored(first).text, "42")
            self.assertEqual(self.now(self.bot.reply(post, "lembrete", key="2")).seq, first.seq + 1)

    def test_repeated_reply_without_a_key_is_a_warning_and_an_unreadable_file_takes_no_turn(self):
        self.say("a")
        (post,) = self.next_run()
        self.failureResultOf(self.bot.reply(post, files=[self.folder / "missing"]), OSError)
        self.now(self.bot.reply(post, "sorry"))
        self.restart()
        with self.assertLogs("bulletin.client") as logs:
            self.assertIsNone(self.now(self.bot.reply(post, "other")))
        self.assertIn("geral", logs.output[0])
        self.assertEqual(self.core.texts()[-2:], ["a", "sorry"])

    def test_replies_are_counted_only_for_the_latest_posts(self):
        self.patch(bots, "COUNTED_POSTS_MAX", 2)
        self.say("abc")
        a, b, c = self.next_run()
        ids = [self.now(self.bot.reply(post, "oi")).id for post in (a, b, a, c, a, b)]
        self.assertEqual((len(set(ids)), ids[-1]), (5, ids[1]))

    def test_refused_content_is_a_warning(self):
        self.core.configure(FILE_SIZE_LIMIT, 1024)
        for files in ([("a", bytes(2000))], [("a\0", b"")], [("a", b"")] * 30):
            with self.assertLogs("bulletin.client"):
                self.assertIsNone(self.now(self.bot.reply(self.posts[0], "oi", files=files, key="a")))

    def test_methods_take_a_post_or_a_result_in_channels_and_in_private(self):
        for post in self.posts:
            self.now(self.bot.react(post, "👀"))
            self.assertEqual(self.stored(post).reactions, (("👀", ("robo",)),))
            for form in (lambda posted: posted, self.stored):
                (written := BytesIO()).write(b"2")
                answer = form(self.now(self.bot.reply(post, "…", files=[("a.txt", "1"), ("b", written)])))
                self.now(self.bot.edit(answer, text="\x1b[32mok\x1b[0m"))
                self.now(self.ana.react(answer, emoji="👍"))
                self.assertEqual((self.stored(answer).text, self.contents(answer)), ("ok", [b"1", b"2"]))
                self.now(self.bot.delete(answer))
                self.assertTrue(self.stored(answer).deleted)

    def test_only_an_empty_text_after_a_number_deletes(self):
        answer = self.now(self.bot.publish("geral", "olá".encode("utf-16")))
        with self.assertLogs("bulletin.client"):
            self.now(self.bot.edit(answer, ""))
        self.failureResultOf(self.bot.edit("geral", answer.seq, "\x1b[0m"), Refused)
        self.assertEqual(self.stored(answer).text, "olá")
        self.now(self.bot.edit(channel="geral", seq=answer.seq, text=""))
        self.assertTrue(self.stored(answer).deleted)

    def test_none_after_a_number_deletes(self):
        answer = self.now(self.bot.publish("geral", "a"))
        self.now(self.bot.edit("geral", answer.seq, None))
        self.assertTrue(self.stored(answer).deleted)

    def test_refusal_that_would_hit_every_reply_is_raised(self):
        for code in (Code.FULL, Code.UNKNOWN_OPERATION):
            self.bot.link.next_refusal = Refusal(code)
            self.failureResultOf(self.bot.reply(self.posts[0], "oi", key="a"), Refused)

    def test_edit_keeps_the_hidden_mention(self):
        answer = self.now(self.bot.reply(self.posts[0], "@ana oi"))
        for text in ("oi!", "@ana oi!"):
            self.now(self.bot.edit(answer, text))
            self.assertEqual((self.stored(answer).text, self.stored(answer).mentions), ("oi!", ("ana",)))

    def test_edit_keeps_a_typed_mention_once(self):
        for typed in ("@ana\xa0", "@ana\xa0\n"):
            answer = self.now(self.bot.reply(self.posts[0], f"{typed}oi"))
            self.now(self.bot.edit(answer, "olá"))
            self.assertEqual(self.stored(answer).message, "@ana\xa0\nolá")
            self.now(self.bot.edit(answer, "@ana oi!"))
            self.assertEqual(self.stored(answer).message, "@ana oi!")

    def test_output_of_programs_is_accepted(self):
        poll = self.now(self.bot.poll("geral", "\x1b[1mQual?", "\x1b[1ma", "b"))
        self.assertEqual(self.stored(poll).text, "Qual?")
        self.assertEqual(self.stored(self.now(self.bot.publish("geral", b"a\r\nb\r\n"))).text, "a\nb")
        self.assertIn("c", self.stored(self.now(self.bot.publish("geral", "\ufeffa\r\nb\rc"))).text)

    def test_post_with_files_is_idempotent_but_its_id_takes_no_other_text(self):
        bot = self.bot
        first = self.now(bot.publish("geral", files=[("a.png", b"1")], id="job"))
        self.assertEqual(self.now(bot.publish("geral", files=[("a.png", b"1")], id="job")), first)
        self.failureResultOf(bot.publish("geral", "outro", files=[("a.png", b"1")], id="job"), Refused)

    def test_wrong_arguments_get_a_sentence(self):
        bot, post = self.bot, self.posts[0]
        for call in (
            bot.edit(None, "a"), bot.edit(post), bot.edit(post, 1, "a"), bot.edit("geral", "a"),
            bot.edit("geral", 1), bot.delete("geral"), bot.delete(post, 1), bot.react(post),
            bot.download(post, 1), bot.publish(post, "a"), bot.send("ana", {}), bot.reply("geral", "a"),
            bot.reply(post, files=[b"a"]), bot.reply(post, files=BytesIO()), bot.reply(post, key=1),
            bot.send("ana", "a", reply=post), bot.publish("geral", "a", reply=post),
            bot.reply(post, files={"a.csv": "a,b"}), bot.serve(lambda post: (yield post)),
            bot.serve(None), bot.serve(lambda _board, _post: None), bot.search(None),
            bot.read_class_list(["ana"]),
        ):  # fmt: skip
            self.assertRegex(str(self.failureResultOf(call, TypeError).value), r"\.$")
        self.failureResultOf(bot.serve(print, concurrency=0), ValueError)

    def test_attachment_is_one_whole_version(self):
        def kill(*_):
            raise Killed

        def publish(content, **options):
            path.write_bytes(content)
            return self.bot.publish("geral", files=[path], id="relatório", **options)

        path, (first, second, third) = self.folder / "a", (bytes([n]) * 3 * PIECE_BYTES for n in range(3))
        self.failureResultOf(publish(first, progress=kill), Killed)
        self.failureResultOf(publish(second, progress=lambda *_: path.write_bytes(first)), OSError)
        posted = self.now(publish(third))
        self.assertEqual((self.contents(posted), self.now(publish(third))), ([third], posted))
