"""Tests for naming the local time zone."""

import os
import subprocess
import sys
from unittest.mock import Mock
from zoneinfo import ZoneInfoNotFoundError

import tzlocal
from twisted.trial.unittest import SynchronousTestCase

from bulletin.system.time_zone import local_zone


class LocalZoneTests(SynchronousTestCase):
    def zone_with(self, variable):
        program = "from bulletin.system.time_zone import local_zone; print(local_zone())"
        environment = os.environ | {"TZ": variable}
        return subprocess.check_output([sys.executable, "-c", program], env=environment, text=True).strip()

    def test_variable_names_the_zone(self):
        self.assertEqual(self.zone_with(":UTC"), "UTC")

    def test_rule_in_the_variable_is_not_taken_for_the_systems_zone(self):
        self.assertEqual(self.zone_with("ODD-1:23"), "")

    def test_zone_has_no_name_if_the_settings_are_missing_or_conflict(self):
        for answer in Mock(return_value=None), Mock(side_effect=ZoneInfoNotFoundError):
            self.patch(tzlocal, "get_localzone_name", answer)
            self.assertEqual(local_zone(), "")
