"""Where people join their channels, the feed, push and the unread posts all follow one rule."""

from random import Random
from unittest.mock import Mock

from bulletin.core.board.attention import FOR_USER, NOTIFIES
from bulletin.core.notifications.recipients import attention_of, possible_recipients, recipients
from tests.core.server.access.joining_case import HERE, JoiningCase

PEOPLE = "ana", "caio", "root"
READERS = *PEOPLE, "helper"


class AgreementTests(JoiningCase):
    def setUp(self):
        super().setUp()
        self.add_bot("ana", "helper")
        journal = self.cluster.leader.replica.journal
        self.patch(journal, "record", Mock(wraps=journal.record))

    def publish(self, text, **fields):
        """Post, check that the feed and push agree with the rule, and return the post's flags by reader."""
        replica, cursor = self.cluster.leader.replica, self.do("bia", "changes")["cursor"]
        self.say(text, **fields)
        post = [it.args[1].post for it in replica.journal.record.call_args_list if it.args[1].post][-1]
        replied_to, now = "bia" if post.reply else "", self.cluster.now.wall
        expected = {user: attention_of(replica.board, user, post, replied_to, now) for user in READERS}
        self.assertEqual(self.flags_in_feed(cursor), expected)
        candidates = possible_recipients(replica.board, post, replied_to, set(READERS))
        self.assertEqual(
            recipients(replica.board, post, replied_to, now, candidates),
            sorted(user for user in READERS if expected[user] & NOTIFIES),
        )
        return expected

    def flags_in_feed(self, cursor):
        tokens = "\n".join(self.tokens[user] for user in READERS)
        deliveries = self.done("changes", cursor=cursor, listeners=tokens, attention=True)["deliveries"]
        flags = {}
        for position, user in enumerate(READERS):
            events = [
                it for each in deliveries if position in each.get("to", [position]) for it in each["events"]
            ]
            by_kind = {it["event"]: it["attention"] for it in events if "attention" in it}
            flags[user] = by_kind.get("attention", by_kind["post"])
        return flags

    def test_everyone_and_announcements_reach_only_those_who_are_in_the_channel(self):
        self.enter("ana")
        self.choose("root", "mencoes")
        called = FOR_USER | NOTIFIES
        self.assertEqual(self.publish("@all lunch"), dict.fromkeys(READERS, called) | {"caio": 0})
        self.assertEqual(self.publish("@caio look"), dict.fromkeys(READERS, 0) | {"caio": called})
        self.change("bia", "anuncios")
        self.assertEqual(self.publish("news"), {"ana": NOTIFIES, "helper": NOTIFIES, "caio": 0, "root": 0})

    def test_random_joins_leaves_levels_and_posts(self):
        random, root = Random(1), self.say("a thread")
        actions = (
            self.enter,
            self.leave,
            lambda user: self.add("bia", user),
            lambda user: self.choose(user, random.choice([None, "tudo", "mencoes", "nada"])),
            lambda user: self.do(user, "follow", **HERE, seq=root, remove=random.random() < 0.5),
            lambda user: self.change(user, "pausa", random.choice([None, 3600])),
            lambda user: self.change(user, "lido", 0, which="project"),
            lambda _: self.change("bia", "anuncios", random.random() < 0.5),
        )
        for seq in range(root + 1, root + 60):
            random.choice(actions)(random.choice(PEOPLE))
            text = random.choice(["chatter", "@all lunch", f"@{random.choice(PEOPLE)} look"])
            flags = self.publish(text, **random.choice([{}, {"reply": root}]))
            for user in PEOPLE:
                states = self.do(user, "unread", final=True)["conversations"]
                (state,) = (each for each in states if each["name"] == "project")
                self.assertEqual(seq in state.get("mentions", ()), bool(flags[user] & FOR_USER), (user, seq))
