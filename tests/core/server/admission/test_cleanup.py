"""How much of a full disk's reserve each write may use, by its sender."""

from bulletin.core.board.commands import token_id
from bulletin.core.board.setting_values import StoredReport, StoredToken
from bulletin.core.board.settings import REPORT, TOKEN
from bulletin.core.server.admission.cleanup import reserve_share
from tests.core.board.access.case import ASSISTANT, CLASS, FORUM, NOW, PUPIL, ROOT, AccessCase
from tests.core.server.fakes import decoded_request

FOR_STAFF, FOR_ADMINISTRATORS, FOR_NOBODY = [1, 0.5, 0], [1, 0, 0], [0, 0, 0]


class ReserveTests(AccessCase):
    def test_only_writes_that_stop_or_remove_a_flood_use_the_reserve(self):
        tokens = {user: f"bib_{number:032}" for number, user in enumerate((ROOT, ASSISTANT, PUPIL))}
        for user, token in tokens.items():
            self.settings.set(TOKEN, user, token_id(token), StoredToken("", NOW, NOW + 1))
        report = StoredReport(PUPIL, "spammer", NOW, "", FORUM, 1, PUPIL, "spam", NOW, False)
        self.settings.set(REPORT, FORUM, "7 spammer", report)
        post = {"channel": FORUM, "seq": 1}
        for service, fields, shares in (
            ("delete", post, FOR_STAFF),
            ("trash", {"channel": CLASS}, FOR_STAFF),
            ("set", {"setting": "silenciado", "channel": CLASS, "which": PUPIL, "value": 60}, FOR_STAFF),
            ("revoke_webhook", {"channel": FORUM, "webhook": "0" * 32}, FOR_STAFF),
            ("close_report", {"report": 7}, FOR_STAFF),
            ("extend_login", {}, FOR_STAFF),
            ("end_logins", {}, FOR_STAFF),
            ("set", {"setting": "banido", "which": PUPIL, "value": True}, FOR_ADMINISTRATORS),
            ("delete_recent", {"which": PUPIL}, FOR_ADMINISTRATORS),
            ("revoke_bot", {"name": "robô"}, FOR_ADMINISTRATORS),
            ("keep_report", {"report": 7, "days": 0}, FOR_ADMINISTRATORS),
            ("erase_user", {"which": PUPIL}, FOR_ADMINISTRATORS),
            ("sso_login", {"id_token": "a.b.c", "secret": "s" * 48}, [0.25] * 3),
            ("close_report", {"report": 8}, FOR_NOBODY),
            ("edit", post | {"message": "spam"}, FOR_NOBODY),
            ("set", {"setting": "topico", "channel": FORUM, "value": "spam"}, FOR_NOBODY),
            ("history", post, FOR_NOBODY),
        ):
            requests = [decoded_request(service, user=user, token=tokens[user], **fields) for user in tokens]
            self.assertEqual(
                [reserve_share(it, self.settings, NOW) for it in requests], shares, (service, fields)
            )
