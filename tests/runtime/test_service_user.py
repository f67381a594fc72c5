"""Tests acting as the user of ``--uid`` and ``--gid``. The system calls are only recorded."""

import pwd
from types import SimpleNamespace
from unittest.mock import Mock, call

from twisted.trial.unittest import SynchronousTestCase

from bulletin.runtime import twistd_options


class ServiceUserTests(SynchronousTestCase):
    def test_groups_change_before_the_user_and_all_are_restored_after_a_failure(self):
        self.patch(pwd, "getpwuid", {7: SimpleNamespace(pw_name="ana", pw_gid=8)}.get)
        undo = [call.seteuid(0), call.setegid(1), call.setgroups([2])]
        for options, expected in (
            (None, []),
            ({"gid": 9}, [call.setegid(9), call.setegid(1)]),
            ({"uid": 7}, [call.initgroups("ana", 8), call.setegid(8), call.seteuid(7), *undo]),
            ({"uid": 7, "gid": 9}, [call.initgroups("ana", 9), call.setegid(9), call.seteuid(7), *undo]),
        ):
            system = Mock(geteuid=lambda: 0, getegid=lambda: 1, getgroups=lambda: [2])
            self.patch(twistd_options, "os", system)
            with self.assertRaises(KeyError), twistd_options.as_service_user(options):
                self.assertEqual(system.mock_calls, expected[: len(expected) // 2])
                raise KeyError
            self.assertEqual(system.mock_calls, expected)
