"""A reader wanders among all kinds of view while others write. The screen always shows what the board has.

``SEEDS="3 4" STEPS=200`` tries other walks.
"""

import os
import re
from itertools import count
from random import Random

from selenium.webdriver.common.keys import Keys

from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run

PASSWORD = "a long walk"
READER, OTHERS = "ana", ("bia", "caio")
STEPS = int(os.environ.get("STEPS", "25"))
FIRST_PAGE = 50
"""A longer conversation may be loaded only in part."""

TEXT = re.compile(r"text\d+x")
"""Every post and every edit has such a word of its own."""

SCREEN = """
    document.getElementById('spoken').replaceChildren(); // what a screen reader was told is not on the screen
    const words = (rows, part) => [...document.querySelectorAll(rows)].filter((row) => row.checkVisibility())
        .flatMap((row) => row.querySelector(part)?.textContent.match(/text\\d+x/) ?? []);
    return [decodeURIComponent(location.hash), document.body.innerText,
        words('.post:not(.waiting, .line)', ':scope > .text'), words('#threads li', '.excerpt')];
"""

CLICK_LINK = """
    const links = [...document.querySelectorAll('#conversation a[href^="#"], #conversation button.quote')]
        .filter((link) => link.checkVisibility());
    links[Math.floor(arguments[0] * links.length)]?.click();
"""


class Writers:
    """Posts, edits and deletes at random, and remembers what the board has.

    :ivar posts: the undeleted posts of each conversation, by its address.
    """

    def __init__(self, board, page, random, purpose):
        self._page, self._random, self._numbers = page, random, count()
        self._tokens = {
            user: page.write("login", user=user, password=PASSWORD)["token"] for user in (READER, *OTHERS)
        }
        run("bulletin-admin", "--data", board.folder, "users", "bia", "admin").check_returncode()
        self._act("bia", "set", setting="finalidade", value=purpose)
        for channel in ("talk", "long", "questions"):
            self._act("bia", "channel", channel=channel, threads=channel == "questions")
        group = self._act("bia", "group", members=[READER, "caio"])["channel"]
        self.posts = {f"#{name}": [] for name in ("talk", "long", "questions", group, "@bia", "@caio")}
        self.channels = [place for place in self.posts if place[1] != "@"]
        for place in [*self.posts] * 4 + ["#long"] * 2 * FIRST_PAGE:
            self.post(place)

    def _act(self, user, operation, **fields):
        return self._page.write(operation, user=user, token=self._tokens[user], **fields)

    def _text(self):
        return f"text{next(self._numbers)}x" + self._random.choice(("", "", f" @{READER}"))

    def post(self, place):
        random, posts, text = self._random, self.posts[place], self._text()
        parent = random.choice(posts) if posts and place in self.channels and random.random() < 0.4 else None
        if place in self.channels:
            user, where = random.choice((*OTHERS, *OTHERS, READER)), {"channel": place[1:]}
        else:
            user, other = random.sample((READER, place[2:]), 2)
            where = {"dst": other}
        reply = {"reply": parent["seq"]} if parent else {}
        seq = self._act(user, "message" if "dst" in where else "publish", message=text, **where, **reply)[
            "seq"
        ]
        root = parent["root"] if parent else seq
        posts.append({"user": user, "where": where, "seq": seq, "root": root, "text": text})

    def change(self, place):
        posts, chance = self.posts[place], self._random.random()
        if chance < 0.5 or len(posts) < 3:
            self.post(place)
            return
        post = self._random.choice(posts[-8:])
        if chance < 0.75:
            post["text"] = self._text()
            self._act(post["user"], "edit", seq=post["seq"], message=post["text"], **post["where"])
        else:
            self._act(post["user"], "delete", seq=post["seq"], **post["where"])
            posts.remove(post)

    def root_of(self, place, seq):
        """The post may be deleted."""
        return self._act(READER, "thread", channel=place[1:], seq=seq, limit=1)["messages"][0]["seq"]


def words(posts):
    return [TEXT.search(post["text"])[0] for post in posts]


class WanderingTests(BrowserCase):
    def begin(self, seed, purpose):
        self.random, self.is_team = Random(seed), purpose == "equipe"
        self.writers = Writers(self.board, self.page, self.random, purpose)
        self.ana = self.person(READER, size=self.random.choice(((1200, 800), (390, 780))))
        self.ana.log_in_with_password(PASSWORD, "/#talk")
        self.ana.wait_for_channels()
        self.ana.console_errors()  # the first attempt to log in, without a password, is refused
        self.way = []

    def faults(self):
        """Return how the screen differs from the board."""
        address, everything, shown, listed = self.ana.run(SCREEN)
        all_posts = self.writers.posts
        current = {word for posts in all_posts.values() for word in words(posts)}
        if outdated := set(TEXT.findall(everything)) - current:
            return f"{address} shows the outdated {outdated}"
        place, number, is_thread = (*address.split("/"), None, None)[:3]
        posts = all_posts.get(place, [])
        roots = [post for post in posts if post["root"] == post["seq"]]
        if place == "#questions" and (listed or not number) and listed != words(roots)[::-1]:
            return f"{address} lists {listed}, not {words(roots)[::-1]}"
        if is_thread or (number and place == "#questions"):
            root = self.writers.root_of(place, int(number))
            posts = [post for post in posts if post["root"] == root]
        elif place == "#questions":
            posts = []
        elif self.is_team and place in {"#talk", "#long"}:  # only a reply that was unread and names her shows
            posts = [post for post in posts if post in roots or words([post])[0] in shown]
        expected = words(posts)
        if shown and len(all_posts.get(place, [])) > FIRST_PAGE and shown[0] in expected:
            start = expected.index(shown[0])
            is_at_end = self.ana.run(
                "return scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < 1"
            )
            expected = expected[start : None if is_at_end else start + len(shown)]
        return "" if shown == expected else f"{address} shows {shown}, not {expected}"

    def check(self):
        self.ana.wait_until_idle()
        self.ana.wait_until(lambda: not self.faults(), lambda: f"after {self.way}, {self.faults()}")
        self.assertEqual(self.ana.console_errors(), [], self.way)

    def go(self, address):
        self.way.append(address)
        self.ana.run("location.hash = arguments[0]", address)

    def step(self):
        random, ana, posts = self.random, self.ana, self.writers.posts
        channel = random.choice(self.writers.channels)
        link = f"{channel}/{random.choice(posts[channel])['seq']}"
        moves = {
            "back": lambda: ana.run("if (history.state?.from) history.back()"),
            "forward": lambda: ana.run("history.forward()"),
            "reload": ana.driver.refresh,
            "escape": lambda: ana.press(Keys.ESCAPE),
            "click": lambda: ana.run(CLICK_LINK, random.random()),
            "scroll": lambda: ana.run("scroller.scrollTop = arguments[0]", random.choice((0, 1e6))),
        }
        move = random.choice([*moves, "back", "back", "click", *posts, "#@", link, *[f"{link}/replies"] * 4])
        if move in moves:
            self.way.append(move)
            moves[move]()
        else:
            self.go(move)

    def wander(self, seed, purpose):
        self.begin(seed, purpose)
        posts, recent = self.writers.posts, ["#talk"]
        for _ in range(STEPS):
            # Some changes come before the step, and some while the next view is loading.
            for action in self.random.sample(("step", "change", "change", "change"), 4):
                if action == "step":
                    self.step()
                else:
                    self.writers.change(self.random.choice([*recent[-3:], self.random.choice([*posts])]))
            self.check()
            place = self.ana.run(SCREEN)[0].split("/")[0]
            recent += [place] * (place in posts)

    def test_private_conversation_is_current_after_a_visit_to_a_thread(self):
        self.begin(0, "equipe")
        for address in ("#@bia", "#talk/1/replies"):
            self.go(address)
            self.check()
        for _ in range(6):
            self.writers.change("#@bia")
        self.go("#@bia")
        self.check()


def _walk(seed):
    return lambda self: self.wander(seed, "equipe" if seed % 2 else "universidade")


for _seed in os.environ.get("SEEDS", "1 2").split():
    setattr(WanderingTests, f"test_walk_{_seed}", _walk(int(_seed)))
