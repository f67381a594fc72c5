"""No key of an event or of the reply of ``settings`` can stay undeclared."""

from unittest.mock import patch

from bulletin.core.operations.english import SETTINGS
from bulletin.core.operations.settings_replies import AccountSettings, ChannelSettings
from tests.core.server.case import AccountsTestCase
from tests.support.declared_replies import check_reply
from tools.event_types import declared_keys, stored_keys


class DeclaredReplyTests(AccountsTestCase):
    def test_any_test_fails_if_its_board_sends_an_undeclared_setting(self):
        with patch("bulletin.core.server.reading.queries.declared_settings", return_value={"novidade": 1}):
            error = self.assertRaises(AssertionError, self.cluster.ask, "settings", user="ana")
        self.assertIn("novidade", str(error))

    def test_event_must_match_its_declaration(self):
        read = {"event": "read", "conversation": "geral", "seq": 1}
        check_reply({"deliveries": [{"events": [read]}]})
        for event in (
            read | {"colour": "red"},
            read | {"seq": "1"},
            {"event": "read", "seq": 1},
            {"event": "typing"},
            {"event": "post", "post": {"colour": "red"}},
            {"event": "channel", "channel": "geral", "settings": {"sossego": ""}},
        ):
            self.assertRaises(AssertionError, check_reply, {"deliveries": [{"events": [event]}]})

    def test_every_key_of_the_settings_has_an_english_name(self):
        for cls in AccountSettings, ChannelSettings:
            self.assertEqual({*declared_keys(cls), *stored_keys(cls)} - SETTINGS.keys(), set())
