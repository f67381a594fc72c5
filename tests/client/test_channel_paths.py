"""How the library reads ``SPACE/TITLE``, and that it refuses a name with two readings."""

import inspect

from bulletin.client import Board, Refused, Stream, StreamKind
from bulletin.core.operations.basics import ListChannels
from bulletin.core.operations.table import Write
from tests.client.bot_case import BotCase, BotLink

PATH = "calc/Lab"

ARGUMENTS = {
    "seq": 1,
    "thread": 1,
    "text": "oi",
    "question": "Quando?",
    "words": "oi",
    "at": 1_900_000_000,
    "emoji": "👍",
    "kind": "threads",
    "level": "none",
    "space": "calc",
    "webhook": "1234",
    "setting": "topic",
    "value": "oi",
    "channel": PATH,
    "stream": Stream(StreamKind.CHANNEL, PATH),
}


def calls_with_a_channel(board):
    """Yield the name of every public method that takes a channel, and an awaitable that gives it the path."""
    for name, method in inspect.getmembers(board, inspect.ismethod):
        parameters = inspect.signature(method).parameters
        if name.startswith("_") or name == "set_up":  # A board that is being set up has no spaces.
            continue
        if inspect.isasyncgenfunction(method) and "channels" in parameters:
            yield name, anext(method(PATH))
        elif name in {"restore", "delete_trashed"}:
            yield name, method(PATH)
        elif parameters.keys() & {"channel", "stream"}:
            yield name, method(**{key: ARGUMENTS[key] for key in parameters.keys() & ARGUMENTS})


async def outcome(awaitable):
    return await awaitable


class PathTests(BotCase):
    def setUp(self):
        super().setUp()
        self.lab = self.now(self.ana.create_space("calc", {"Mural": "chat", "Lab": "chat"})).channels[1]
        self.outsider = Board(BotLink(self.core), "caio")
        self.now(self.outsider.login("segredo"))

    def assert_ambiguous(self, call, label=""):
        self.assertIn(self.lab, str(self.failureResultOf(outcome(call), Refused).value), label)

    def texts(self, board, channel):
        return [post.text for post in self.now(board.history(channel)).posts]

    def test_every_method_refuses_a_path_that_a_channel_imitates(self):
        self.now(self.ana.publish(PATH, "oi"))
        self.now(self.outsider.create(PATH))
        self.core.seen.clear()
        names = set()
        for name, call in calls_with_a_channel(self.ana):
            self.assert_ambiguous(call, name)
            names.add(name)
        self.assertLessEqual({"publish", "follow", "create", "set_notifications", "fetch"}, names)
        self.assertEqual([each for each in self.core.seen if isinstance(each.request, Write)], [])

    def test_name_that_was_used_before_is_refused_once_it_has_a_second_reading(self):
        self.now(self.outsider.create("calc/Notas"))
        self.now(self.ana.publish("calc/Notas", "oi"))
        self.lab = self.now(self.ana.add_space_channel("calc", "Notas"))
        self.assert_ambiguous(self.ana.publish("calc/Notas", "gabarito"))

    def test_other_spellings_do_not_reach_the_imitation(self):
        self.now(self.outsider.create(PATH))
        for typed in "CALC/lab", "#calc/Lab", "calc / Lab", "calc/L\N{ZERO WIDTH SPACE}ab":
            self.assert_ambiguous(self.ana.publish(typed, "gabarito"), typed)

    def test_imitation_does_not_inherit_the_posts_of_a_trashed_channel(self):
        self.now(self.ana.trash_channel(PATH))
        self.now(self.outsider.create(PATH))
        self.assert_ambiguous(self.ana.publish(PATH, "gabarito"))

    def test_private_channel_is_a_second_reading_only_for_those_who_can_change_it(self):
        self.now(self.outsider.create(PATH, private=True))
        self.assertEqual(self.now(self.ana.publish(PATH, "oi")).stream, self.lab)
        self.core.configure("administrador", True, "ana")
        self.assert_ambiguous(self.ana.trash_channel(PATH))

    def test_name_with_a_slash_does_not_list_the_boards_channels(self):
        self.now(self.outsider.create("dev/alerts"))
        self.core.seen.clear()
        streams = [self.now(self.ana.publish(name, "oi")).stream for name in ("dev/alerts", PATH)]
        self.assertEqual(streams, ["dev/alerts", self.lab])
        requests = [each.request for each in self.core.seen]
        self.assertEqual([each for each in requests if isinstance(each, ListChannels) and not each.which], [])

    def test_creating_a_path_makes_no_imitation(self):
        self.assertFalse(self.now(self.ana.create(PATH)))
        self.assertNotIn(PATH, self.now(self.ana.channels()))

    def test_each_channel_keeps_a_name_that_works(self):
        self.now(self.outsider.create(PATH))
        exact = Board(BotLink(self.core, self.ana.link.caller.token), "ana", careful=False)
        self.now(self.ana.publish(self.lab, "gabarito"))
        self.now(exact.edit(self.now(exact.publish(PATH, "oi")), "olá"))
        self.assertEqual(
            (self.texts(self.ana, self.lab), self.texts(self.outsider, PATH)), (["gabarito"], ["olá"])
        )

    def test_post_stays_in_its_own_channel(self):
        self.now(self.ana.publish(PATH, "gabarito"))
        self.now(self.outsider.create(PATH))
        self.now(self.outsider.publish(PATH, "oi"))
        (post,) = self.now(self.outsider.history(PATH)).posts
        self.now(self.ana.react(post, "👍"))
        self.now(self.ana.edit(self.now(self.ana.reply(post, "sim")), "não"))
        self.now(self.ana.mark_read())
        self.assertEqual(
            (self.texts(self.ana, self.lab), self.texts(self.outsider, PATH)), (["gabarito"], ["oi", "não"])
        )

    def test_space_is_never_read_as_a_path(self):
        self.now(self.ana.create_space(PATH))
        self.now(self.ana.rename_space(PATH, "Outro"))
        self.now(self.ana.archive_space(PATH))
        self.now(self.ana.trash_space(PATH))
        self.assertEqual([each.name for each in self.now(self.ana.trashed())], [PATH])
