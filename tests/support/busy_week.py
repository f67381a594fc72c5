"""A team's busy week, for browser tests, benchmarks and pictures. The same seed gives the same posts.

Ana has been away. She has read the earlier weeks of ``#general``, which are longer than the page that the
web UI loads first. Meanwhile her eleven colleagues have written in nine interleaved threads:

- one thread is long, and gets 200 replies in a row;
- three have a first post from the earlier weeks;
- she follows three, because she wrote there before she left;
- one reply names her, and so does one post in ``#design``. Another post mentions everybody.

A board stamps posts with its own clock, so all of them have today's date.
"""

from random import Random
from typing import Any, Final, NamedTuple

from tests.equipment.torture.forked import run

READER: Final = "ana"
ADMINISTRATOR: Final = "bia"
PASSWORD: Final = "a busy week at work"
CHANNEL: Final = "general"
OTHER_CHANNEL: Final = "design"
PEOPLE: Final = {
    "ana": "Ana Souza", "bia": "Bia Nakamura", "caio": "Caio Mendes", "dora": "Dora Okafor",
    "edu": "Edu Larsen", "fay": "Fay Chen", "gil": "Gil Haddad", "hana": "Hana Novak",
    "ivo": "Ivo Petrov", "jo": "Jo Walker", "kai": "Kai Müller", "lia": "Lia Rossi",
}  # fmt: skip
COLLEAGUES: Final = [user for user in PEOPLE if user != READER]
EARLIER_POSTS: Final = 120
REPLIES_IN_A_ROW: Final = 200
NAMING_REPLY: Final = "@ana you wrote the retry code. Can you look at this when you are back?"
NAMING_POST: Final = "@ana which of the two logos do you prefer?"
TO_EVERYBODY: Final = "@all the office is closed on Monday."


class Subject(NamedTuple):
    """A thread's first post, and the number of its replies outside the 200 in a row."""

    author: str
    text: str
    replies: int


OWN: Final = Subject(READER, "Proposal: move the nightly export to 02:00", 14)
JOINED: Final = Subject("caio", "Which database version do we support next year?", 12)
ANSWERED: Final = Subject("fay", "Who wants to speak at the spring meetup?", 5)
OLD_SUBJECTS: Final = (OWN, JOINED, ANSWERED)
LONG: Final = Subject("dora", "Checkout fails for some customers since this morning", 30)
NEW_SUBJECTS: Final = (
    LONG,
    Subject("bia", "Can we release 2.4 on Friday?", 16),
    Subject("edu", "Where do we have lunch on Thursday?", 9),
    Subject("hana", "The staging server is out of disk space again", 8),
    Subject("ivo", "Draft of the new onboarding checklist", 7),
    Subject("kai", "Does anybody still use the old dashboard?", 4),
)
_NEWS: Final = (
    "Good morning!", "The build is green again.", "I am at the dentist until eleven.",
    "The notes of today's meeting are in the wiki.", "There is cake in the kitchen.",
    "I will work from home tomorrow.", "The new monitors have arrived.",
)  # fmt: skip
_REPLIES: Final = (
    "I agree.", "Let me check.", "That works for me.", "Do we have numbers for that?", "Done.",
    "I would wait until next week.", "Good point, I had not thought of that.", "Thanks!",
    "I tried it this morning, and got the same result twice. I will write down the steps after lunch.",
)  # fmt: skip


class BusyWeek:
    """Fills a new board, and makes requests as any of its users.

    :param board: a started `ProcessCluster`.
    :param page: its `WebRole`.
    :ivar roots: the ``seq`` of each subject's first post.
    :ivar read_to: Ana's read position in ``#general``.
    """

    def __init__(self, board: Any, page: Any, seed: int = 1) -> None:
        self._page = page
        self._random = Random(seed)
        self._threads: dict[Subject, list[tuple[int, str]]] = {}
        self.roots: dict[Subject, int] = {}
        self.tokens = {user: page.write("login", user=user, password=PASSWORD)["token"] for user in PEOPLE}
        run("bulletin-admin", "--data", board.folder, "users", ADMINISTRATOR, "admin").check_returncode()
        self.act(ADMINISTRATOR, "set", setting="finalidade", value="equipe")
        for user, name in PEOPLE.items():
            self.act(user, "set", setting="apelido", value=name)
        for channel in (CHANNEL, OTHER_CHANNEL):
            self.act(ADMINISTRATOR, "channel", channel=channel)
        self.read_to = self._write_earlier_weeks()
        self.act(READER, "set", setting="lido", which=CHANNEL, value=self.read_to)
        self._write_week()

    def act(self, user: str, operation: str, **fields: Any) -> Any:
        return self._page.write(operation, user=user, token=self.tokens[user], **fields)

    def say(self, user: str, text: str, channel: str = CHANNEL, **fields: Any) -> int:
        """Publish a post, and return its ``seq``."""
        return int(self.act(user, "publish", channel=channel, message=text, **fields)["seq"])

    def reply(self, subject: Subject, user: str = "", text: str = "") -> int:
        """Reply in a thread. One time in four, that is with **Reply** on a post, which inserts a mention."""
        user = user or self._random.choice(COLLEAGUES)
        posts = self._threads[subject]
        parent, mention = posts[0][0], ""
        if not text and self._random.random() < 0.25:
            parent, author = self._random.choice(posts[-3:])
            mention = "" if author == user else f"@{author} "
        seq = self.say(user, mention + (text or self._random.choice(_REPLIES)), reply=parent)
        posts.append((seq, user))
        return seq

    def _begin(self, subject: Subject) -> None:
        self.roots[subject] = self.say(subject.author, subject.text)
        self._threads[subject] = [(self.roots[subject], subject.author)]

    def _tell_news(self, channel: str = CHANNEL) -> int:
        return self.say(self._random.choice(COLLEAGUES), self._random.choice(_NEWS), channel)

    def _write_earlier_weeks(self) -> int:
        """Return the last post's ``seq``."""
        for subject in OLD_SUBJECTS:
            self._begin(subject)
            self.reply(subject, "gil")
            self.reply(subject, READER)
        return max(self._tell_news() for _ in range(EARLIER_POSTS))

    def _write_week(self) -> None:
        steps: list[Subject | None] = [None] * 10
        for subject in (*OLD_SUBJECTS, *NEW_SUBJECTS):
            steps += [subject] * subject.replies
        self._random.shuffle(steps)
        middle = len(steps) // 2
        self._take(steps[:middle])
        self._take([LONG] * REPLIES_IN_A_ROW)
        self.reply(LONG, "edu", NAMING_REPLY)
        self.say(ADMINISTRATOR, TO_EVERYBODY)
        self._take(steps[middle:])
        for _ in range(4):
            self._tell_news(OTHER_CHANNEL)
        self.say("lia", NAMING_POST, OTHER_CHANNEL)

    def _take(self, steps: list[Subject | None]) -> None:
        """Write a reply for each subject, and a post outside all threads for each None."""
        for subject in steps:
            if subject is None:
                self._tell_news()
                continue
            if subject not in self.roots:
                self._begin(subject)
            self.reply(subject)
