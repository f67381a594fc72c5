"""Tests of posts that repeat on several weekdays."""

from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.handlers.dates import DAY
from bulletin.core.notifications.weekly import next_time, wall_time_of
from tests.core.server.later.case import HERE, HOUR, LaterCase

WORKDAYS, EVERY_DAY = [1, 2, 3, 4, 5], [1, 2, 3, 4, 5, 6, 7]
AUCKLAND = "Pacific/Auckland"
"""Its morning is on the previous day in UTC."""


class WallClockTests(SynchronousTestCase):
    def series(self, zone, start, weekdays):
        times = [datetime.fromisoformat(start).replace(tzinfo=ZoneInfo(zone)).timestamp()]
        weekly = wall_time_of(times[0], zone, weekdays)
        for _ in range(3):
            times.append(next_time(weekly, times[-1]))
        return ", ".join(f"{datetime.fromtimestamp(time, ZoneInfo(zone)):%a %H:%M}" for time in times[1:])

    def test_series_follows_its_zones_days_and_clock(self):
        for zone, start, weekdays, expected in (
            ("Europe/Berlin", "2027-03-25T09:30", WORKDAYS, "Fri 09:30, Mon 09:30, Tue 09:30"),
            ("Europe/Berlin", "2027-03-27T02:30", EVERY_DAY, "Sun 03:30, Mon 02:30, Tue 02:30"),
            ("Europe/Berlin", "2027-10-30T02:30", EVERY_DAY, "Sun 02:30, Mon 02:30, Tue 02:30"),
            ("America/Nuuk", "2027-03-26T23:30", EVERY_DAY, "Sun 00:30, Sun 23:30, Mon 23:30"),
            ("Pacific/Kiritimati", "2027-01-07T00:15", WORKDAYS, "Fri 00:15, Mon 00:15, Tue 00:15"),
            ("Pacific/Pago_Pago", "2027-01-07T23:45", [7, 4], "Sun 23:45, Thu 23:45, Sun 23:45"),
        ):
            self.assertEqual(self.series(zone, start, weekdays), expected, (zone, start))

    def test_time_that_summer_time_moves_past_midnight_is_still_found(self):
        after = datetime(2027, 3, 28, 0, 10, tzinfo=ZoneInfo("America/Nuuk")).timestamp()
        self.assertEqual(next_time("6 23:30:00 America/Nuuk", after), after + 20 * 60)


class SeriesTests(LaterCase):
    def setUp(self):
        super().setUp()
        today = datetime.fromtimestamp(self.now, ZoneInfo(AUCKLAND))
        monday = today + timedelta(days=14 - today.weekday())
        self.monday = monday.replace(hour=9, minute=30, second=0, microsecond=0)

    def on_day(self, day, **clock):
        """Return the time on a day of the series' first week, or of a later one from 8 on."""
        return (self.monday + timedelta(days=day - 1)).replace(**clock).timestamp()

    def start(self, weekdays, day=1):
        return self.schedule(self.ana, at=self.on_day(day), weekdays=weekdays, time_zone=AUCKLAND)

    def edit(self, number, **fields):
        self.done("reschedule", **self.ana, number=number, **fields)
        return self.series()

    def series(self):
        [post] = self.waiting(self.ana)
        return post["at"], post.get("weekdays")

    def test_post_appears_once_on_each_of_its_days(self):
        self.start([5, 4, 3, 2, 1, 1])
        counts = []
        for day in range(1, 9):
            self.skip_to(self.on_day(day))
            counts.append(len(self.posts()))
        self.assertEqual(counts, [1, 2, 3, 4, 5, 5, 5, 6])
        self.assertEqual(self.series(), (self.on_day(9), WORKDAYS))

    def test_day_that_is_too_late_is_skipped_and_the_next_is_sent(self):
        self.start(WORKDAYS)
        self.skip_to(self.on_day(1) + 20 * HOUR)
        self.assertEqual((self.posts(), self.series()), ([], (self.on_day(2), WORKDAYS)))
        self.skip_to(self.on_day(2))
        self.assertEqual(len(self.posts()), 1)

    def test_time_on_another_day_moves_to_the_next_chosen_one(self):
        fields = {"at": self.on_day(6), "weekdays": WORKDAYS, "time_zone": AUCKLAND}
        reply = self.done("schedule", **self.ana, **HERE, message="bom dia", **fields)
        self.assertEqual((reply["at"], self.series()), (self.on_day(8), (self.on_day(8), WORKDAYS)))
        self.assertEqual(self.edit(reply["number"], **fields | {"weekdays": [3]}), (self.on_day(10), [3]))

    def test_edit_without_days_keeps_several_and_moves_a_single_one(self):
        number, zone = self.start(WORKDAYS), {"time_zone": AUCKLAND}
        self.assertEqual(self.edit(number, message="olá"), (self.on_day(1), WORKDAYS))
        self.edit(number, at=self.on_day(2, hour=11), weekly=True, **zone)
        self.skip_to(self.on_day(2, hour=11))
        self.assertEqual(self.series(), (self.on_day(3, hour=11), WORKDAYS))
        self.edit(number, at=self.on_day(3), weekdays=[3], **zone)
        self.assertEqual(self.edit(number, at=self.on_day(4), **zone), (self.on_day(4), [4]))

    def test_days_make_a_single_post_repeat_until_that_is_switched_off(self):
        number, at = self.schedule(self.ana), self.on_day(2)
        self.assertEqual(self.edit(number, at=at, weekdays=[2, 4], time_zone=AUCKLAND), (at, [2, 4]))
        self.assertEqual(self.edit(number, weekly=False), (at, None))

    def test_invalid_days_are_refused(self):
        number = self.start(WORKDAYS)
        valid = {"at": self.now + DAY, "weekdays": [1], "time_zone": "UTC", "message": "oi"}
        for operation, target in (("schedule", HERE), ("reschedule", {"number": number})):
            for wrong in (
                *({"weekdays": days} for days in ([0], [8], ["1"], [True], "12345", 1, [1] * 8)),
                {"time_zone": None},
                {"at": None},
                {"weekly": False},
            ):
                answer = self.ask(operation, **self.ana, **target, **valid | wrong)
                self.assertEqual(answer.get("erro"), "campo_invalido", (operation, wrong))
        self.assertEqual(self.series(), (self.on_day(1), WORKDAYS))
