from twisted.trial.unittest import SynchronousTestCase

from tests import suites


class SuiteTests(SynchronousTestCase):
    def test_every_listed_name_exists(self):
        for name in (*suites.SLOW, *suites.QUICK_EXCEPTIONS):
            path = suites.ROOT / name.replace(".", "/")
            self.assertTrue(path.is_dir() or path.with_suffix(".py").is_file(), name)

    def test_every_package_has_quick_tests(self):
        packages = {path.parent.name for path in (suites.ROOT.parent / "bulletin").glob("*/__init__.py")}
        self.assertEqual(packages - {name.partition(".")[0] for name in suites.quick_modules()}, set())
