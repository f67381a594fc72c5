import attrs
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.value_class import value


@value
class Empty:
    pass


@value
class Sample(Empty):
    number: int
    unhashed: list = attrs.field(hash=False)
    ignored: str = attrs.field(default="", eq=False)


@value
class Subclass(Sample):
    pass


class ValueTests(SynchronousTestCase):
    def test_equal_fields_make_equal_values(self):
        self.assertEqual(len({Empty(), Empty(), Sample(1, [2], "a"), Sample(1, [2], "b")}), 2)

    def test_other_fields_or_another_class_do_not(self):
        for other in (Sample(0, [2]), Sample(1, []), Subclass(1, [2]), Empty(), (1, [2])):
            self.assertNotEqual(Sample(1, [2]), other)
