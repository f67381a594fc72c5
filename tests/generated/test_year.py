"""Three school years pass with the default limits, and nothing runs out.

They include changes of staff and the end of each term. A visit in the last week may cost 1.5 times one at the end
of the first year, in SQLite's steps and in lines of Python. Add an event to ``CALENDAR`` in `school`.
"""

from collections import Counter

from twisted.python import log
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.handlers.arrivals import NEWCOMER_ANNOUNCEMENTS
from bulletin.core.limits import USERS_MAX
from bulletin.core.server.admission.capacity import measure_limits
from tests.generated.board import PASSWORD, CheckedBoard, Request
from tests.generated.school import (
    ADMINISTRATOR,
    BOT,
    CLASS_SIZE,
    FORGOTTEN,
    SCHOOL_WEEKS,
    SUBJECTS,
    SUBSTITUTE,
    TEACHER,
    YEARS,
    School,
    classes_of,
    questions_of,
    scaled_down,
)
from tests.support.cost_meter import CostMeter

VISIT_GROWTH_MAX = 1.5

WHOLE_SCHOOL = 1000 * 10 / (len(SUBJECTS) * CLASS_SIZE)
"""How many times larger a school is whose 1,000 pupils have ten classes each."""


class YearTests(SynchronousTestCase):
    def setUp(self):
        self.enterContext(scaled_down())
        self.board = CheckedBoard()
        self.school = School(self.board)
        self.meter = CostMeter(self)

    def test_three_years(self):
        school, visits = self.school, {}
        with self.board.explaining_failure():
            for _ in school.weeks():
                if school.week % 4 == 0:
                    self.check_queues()
                    self.check_handouts()
                    self.check_search()
                if school.week == 12:
                    self.check_late_joiner()
                    self.check_namesake()
                if school.week == SCHOOL_WEEKS:
                    visits[school.year] = self.measure_visits()
                    self.board.check()
            self.check_what_remains()
            self.check_capacity()
        self.check_visits(visits[1], visits[YEARS])

    def check_queues(self):
        """Only the forgotten question waits, whoever has come or gone."""
        for user, expected in (TEACHER, [FORGOTTEN]), (self.school.assistant, [FORGOTTEN]), (SUBSTITUTE, []):
            home = self.board.do(user, "home")
            self.assertEqual([row["post"]["message"] for row in home["waiting"]], expected)
            queues = [self.board.do(user, "unanswered", channel=each["name"]) for each in home["channels"]]
            self.assertEqual([post["message"] for each in queues for post in each["messages"]], expected)
            self.assertFalse(any(each["more"] for each in (*home["channels"], *queues)))

    def check_handouts(self):
        scope = {"channel": self.school.classes[-1], "whole_space": True}
        handouts = self.board.do(self.school.assistant, "files", **scope, by_staff=True)["messages"]
        self.assertEqual(len(handouts), self.school.week)

    def found_in(self, operation, text):
        return [post["channel"] for post in self.board.do(TEACHER, operation, text=text)["messages"]]

    def check_search(self):
        physics = self.school.classes[0]
        for name in physics, "Physics", "phys":
            self.assertEqual(self.found_in("search", f"in:{name} pendulum"), [questions_of(physics)], name)
        self.assertIn(questions_of(physics), self.found_in("close_matches", "pendulums in exams"))

    def check_late_joiner(self):
        """The week's announcement and handout follow those from before the pupil joined."""
        home = self.board.do(self.school.late_joiner, "home")
        self.assertEqual(len(home["announcements"]), NEWCOMER_ANNOUNCEMENTS + 2)

    def check_namesake(self):
        fields = {"password": f"not {PASSWORD}", "invite": self.school.join_link(self.school.classes[0])}
        for name in self.school.graduates[:1]:
            [reply] = self.board.send(Request(name, "login", fields | {"token": None}))
            self.assertEqual(reply.get("motivo"), "nome_de_removido", reply)

    def measure_visits(self):
        """Return the work for opening the page and a class, by role and unit."""
        space, costs = self.school.classes[self.school.year - 1], Counter()
        for role, user in ("teacher", TEACHER), ("pupil", self.school.pupil):
            for operation, fields in (
                ("changes", {}),
                ("settings", {"mine": True}),
                ("channels", {"mine": True}),
                ("find_people", {"near": True, "limit": 300}),
                ("unread", {"final": True}),
                ("home", {}),
                ("mentions", {"roots": True, "limit": 20}),
                ("settings", {"channel": questions_of(space), "brief": True}),
                ("threads", {"channel": questions_of(space)}),
            ):
                with self.meter.measure(self.board.disk.database) as cost:
                    self.board.do(user, operation, **fields)
                costs.update({(role, unit): cost[unit] for unit in ("steps", "lines")})
        return costs

    def check_visits(self, first, last):
        growth = {kind: round(last[kind] / first[kind], 2) for kind in first}
        log.msg(f"Growth of a visit: {growth}")
        self.assertLessEqual(max(growth.values()), VISIT_GROWTH_MAX, growth)

    def check_what_remains(self):
        """The first year's classes are gone. Its conversations and the bot's token still work."""
        board, oldest = self.board, self.school.groups[0]
        self.assertFalse(any(map(board.state.has_channel, classes_of(1))))
        self.assertFalse(board.do(ADMINISTRATOR, "list_trash")["items"])
        board.do(BOT, "updates")
        self.assertEqual(len(board.do(TEACHER, "history", channel=oldest)["messages"]), 2)
        found = board.do(TEACHER, "search", text="extension", limit=500)["messages"]
        self.assertEqual(found[-1]["channel"], oldest)
        board.do(TEACHER, "report", channel=oldest, seq=1)

    def check_capacity(self):
        limits = measure_limits(self.board.state, USERS_MAX)
        for name in "users", "channels", "groups", "files", "items":
            used, limit = limits[name]
            self.assertLess(used * WHOLE_SCHOOL, limit, name)
