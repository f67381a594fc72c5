"""The quick tests: ``python -m twisted.trial -j3 tests.quick``. See `tests.suites`."""

from tests import suites


def test_suite():
    return suites.load(suites.quick_modules())
