"""A new operation, command or setting fails here until `tests.generated.script` has an example of it."""

from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.command_rules import COMMAND_RULES
from bulletin.core.board.settings import FROZEN_NAME, FROZEN_REMOVAL, RULES
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.operations.table import OPERATIONS_BY_NAME
from tests.generated.board import AwkwardBoard
from tests.generated.campaign import play_script, scripted_board

EXEMPT_SETTINGS = {
    FROZEN_NAME: "only a board from before revision 3 gets it, and no supported level writes that revision",
    FROZEN_REMOVAL: "the same",
}


class CoverageTests(SynchronousTestCase):
    def assert_covered(self, declared, covered):
        missing = sorted(set(declared) - set(covered))
        self.assertFalse(missing, f"Add an example of {missing} to tests/generated/script.py.")

    def test_every_operation_succeeds(self):
        declared = (operation.names[1] for operation in OPERATIONS_BY_NAME.values())
        self.assert_covered(declared, (request.operation for request in scripted_board().succeeded))

    def test_every_released_operation_succeeds_while_the_upgrade_is_held(self):
        """A scene ends at its first new feature there, so put a new example at the end of its scene."""
        play_script(board := AwkwardBoard(level=NEWEST_LEVEL - 1))
        released = {each.names[1] for each in OPERATIONS_BY_NAME.values() if each.first_level < NEWEST_LEVEL}
        missing = released - {request.operation for request in board.succeeded}
        self.assertFalse(missing, "Move each example of a new feature to the end of its scene.")

    def test_every_kind_of_command_succeeds(self):
        self.assert_covered(COMMAND_RULES, scripted_board().command_kinds)

    def test_every_setting_is_present_at_a_reload(self):
        self.assert_covered(RULES.keys() - EXEMPT_SETTINGS, scripted_board().reloaded_settings)

    def test_every_setting_that_clients_can_set_has_an_example(self):
        settable = (name for name, rule in RULES.items() if rule.is_settable)
        self.assert_covered(settable, (each.fields.get("setting") for each in scripted_board().succeeded))

    def test_no_exemption_is_needless(self):
        self.assertFalse(EXEMPT_SETTINGS.keys() & scripted_board().reloaded_settings)
