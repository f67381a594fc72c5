"""Quiet hours, quiet days and pauses: their boundaries, and that nothing is delivered at their end."""

from datetime import UTC, datetime

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.attention import FOR_USER
from bulletin.core.errors import Refusal
from bulletin.core.notifications.quiet_hours import covers, normalize_quiet_days, normalize_quiet_hours
from bulletin.core.notifications.recipients import quiet_users
from bulletin.core.server.push.gateway import PushResponse
from tests.core.server.push.push_case import PushCase


class IntervalTests(SynchronousTestCase):
    def test_interval_follows_the_wall_clock(self):
        """Each row has the first quiet minute in UTC, and the number of quiet minutes in that night."""
        for hours, first, length in (
            ("22:00-07:00 America/Sao_Paulo", "2026-06-02T01:00", 540),
            ("13:00-14:30 Asia/Kathmandu", "2026-06-02T07:15", 90),
            ("22:00-00:00 UTC", "2026-12-31T22:00", 120),
            ("22:00-07:00 Europe/Berlin", "2026-03-28T21:00", 480),  # summer time begins
            ("22:00-07:00 Europe/Berlin", "2026-03-29T20:00", 540),
            ("22:00-07:00 Europe/Berlin", "2026-10-24T20:00", 600),  # and ends
            ("02:30-07:00 Europe/Berlin", "2026-03-29T01:00", 240),  # that night has no 02:30
        ):
            start = int(datetime.fromisoformat(f"{first}Z").timestamp()) // 60
            quiet = [offset for offset in range(-120, 720) if covers(hours, start + offset)]
            self.assertEqual(quiet, list(range(length)), (hours, first))

    def test_days_begin_and_end_at_their_zones_midnight(self):
        """Each row has the first quiet hour in UTC, and the number of quiet hours from then on."""
        for days, first, length in (
            ("67 Europe/Berlin", "2026-03-27T23:00", 47),  # summer time begins
            ("67 Europe/Berlin", "2026-10-23T22:00", 49),  # and ends
            ("67 Pacific/Kiritimati", "2026-06-05T10:00", 48),
            ("17 Pacific/Pago_Pago", "2026-06-07T11:00", 48),
            ("5 America/Port-au-Prince", "2026-06-05T04:00", 24),
        ):
            start = int(datetime.fromisoformat(f"{first}Z").timestamp()) // 60
            quiet = [offset for offset in range(-120, 60 * 60) if covers(days, start + offset)]
            self.assertEqual(quiet, list(range(60 * length)), (days, first))

    def test_typed_days(self):
        for typed in ("67 America/Sao_Paulo", " 7, 6,6  america/sao paulo\n", "6 7 America/Sao_Paulo"):
            self.assertEqual(normalize_quiet_days(typed, "valor"), "67 America/Sao_Paulo")
        for wrong in ("67", "UTC", "0 UTC", "68 UTC", "1-5 UTC", "67 Europe", "22:00-07:00 UTC", 67, True):
            self.assertRaises(Refusal, normalize_quiet_days, wrong, "valor")

    def test_days_are_at_most_seven(self):
        self.assertEqual(normalize_quiet_days("1, 2, 3, 4, 5, 6, 7 UTC", "valor"), "1234567 UTC")
        self.assertRaises(Refusal, normalize_quiet_days, "12345671 UTC", "valor")

    def test_typed_forms(self):
        for typed in ("22-7 america/sao paulo", " 22h \u2013 7h00  America/Sao_Paulo\n"):
            self.assertEqual(normalize_quiet_hours(typed, "valor"), "22:00-07:00 America/Sao_Paulo")
        self.assertEqual(normalize_quiet_hours("21:30-24:00 utc", "valor"), "21:30-00:00 UTC")
        for wrong in (
            "22-7",
            "0-24 UTC",
            "24:30-7 UTC",
            "22:60-7 UTC",
            "22-7 ../UTC",
            "22-7 Europe",
            7,
            True,
        ):
            self.assertRaises(Refusal, normalize_quiet_hours, wrong, "valor")


class DeliveryTests(PushCase):
    def check_silence_until(self, end):
        cursor = self.done("changes", **self.ana)["cursor"]
        self.post("@ana cedo")
        self.cluster.run(end - self.cluster.now.wall - 3)
        self.assertTrue(self.done("settings", **self.ana)["settings"]["em_sossego"])
        self.post("@ana tarde")  # Its push is due after the end.
        self.assertEqual(self.bodies(), [])
        (state,) = self.done("unread", final=True, **self.ana)["conversations"]
        self.assertEqual((state["mentions"], state["alert"]), ([1, 2], 0))
        missed = self.done("changes", cursor=cursor, attention=True, **self.ana)["deliveries"]
        flags = {event.get("attention") for each in missed for event in each["events"] if "clocks" in event}
        self.assertEqual(flags, {FOR_USER})
        self.post("@ana bom dia")
        self.assertEqual(self.bodies(), ["@ana bom dia"])

    def test_quiet_hours_end_without_a_burst(self):
        end = (self.cluster.now.wall + 75) // 60 * 60
        start, stop = (datetime.fromtimestamp(time, UTC) for time in (end + 600, end))  # across midnight
        self.done("set", setting="sossego", value=f"{start:%H:%M}-{stop:%H:%M} UTC", **self.ana)
        self.check_silence_until(end)

    def test_quiet_day_ends_without_a_burst(self):
        now = self.cluster.now.wall
        end = (now // 86_400 + 2) * 86_400
        self.cluster.ahead += end - 75 - now
        self.cluster.run(15)
        day = datetime.fromtimestamp(end - 1, UTC).isoweekday()
        self.done("set", setting="dias_de_sossego", value=f"{day} UTC", **self.ana)
        self.check_silence_until(end)

    def test_crowd_and_single_listener_agree_after_each_change(self):
        settings = self.cluster.leader.replica.board.settings
        for setting, value, quiet_at_midnight in (
            ("sossego", "22:00-07:00 UTC", {"ana"}),
            ("sossego", "13:00-14:00 UTC", set()),
            ("sossego", "23:00-01:00 UTC", {"ana"}),
            ("dias_de_sossego", "67 UTC", {"ana"}),
            ("sossego", None, set()),
            ("dias_de_sossego", "4 UTC", {"ana"}),  # The epoch began on a Thursday.
            ("dias_de_sossego", "4 America/Sao_Paulo", set()),
            ("dias_de_sossego", None, set()),
            ("pausa", 3600, {"ana"}),
        ):
            self.done("set", setting=setting, value=value, **self.ana)
            for among in ({"ana"}, {"ana", "bia"}, {"bia", "caio"}):
                self.assertEqual(quiet_users(settings, among, 0.0), quiet_at_midnight & among, (value, among))

    def test_pause_ends_without_a_burst(self):
        self.done("set", setting="pausa", value=20, **self.ana)
        self.check_silence_until(self.cluster.now.wall + 20)

    def test_failed_push_is_not_retried_into_a_pause(self):
        self.gateway.answers["phone"] = [PushResponse(503)]
        self.post("@ana")
        self.wait_for_first_attempt()
        self.done("set", setting="pausa", value=3600, **self.ana)
        self.assertEqual(len(self.bodies(seconds=60)), 1)
