"""Tests when the log replay lets a delayed duplicate overturn the refusal of a webhook's post."""

from attrs import evolve
from twisted.trial.unittest import SynchronousTestCase

from bulletin.core.board.commands import AuthMethod, token_id
from bulletin.core.errors import Code, Refusal
from bulletin.core.log.interface import position_of
from bulletin.core.operations.basics import CreateChannel, Login
from bulletin.core.operations.replies import WebhookCreated
from bulletin.core.operations.webhooks import CreateWebhook, PublishByWebhook
from tests.core.board.command_builders import create, login, publish
from tests.equipment.linearizability.log_order import WriteCall, check_log_order

KEY = "bib_" + "k" * 32


def anomalies(posted_at, is_refusal_logged=True):
    """Check a refused post whose duplicate takes effect. Its webhook is created between the times 2 and 3."""
    creation = CreateWebhook("ana", "x", "robo", KEY)
    draft = creation.draft()
    user, channel = login("1", "ana"), create("2", "x", "ana")
    webhook = evolve(channel, id="3", kind=draft.rule.kind, payload=draft.payload.pack())
    post = evolve(publish("4", "robo", "x", "oi"), auth=bytes.fromhex(token_id(KEY)))
    refused = [evolve(post, auth=AuthMethod.INVALID_TOKEN)] if is_refusal_logged else []
    commands = [user, channel, *refused, webhook, post]
    request, refusal = PublishByWebhook("robo", "x", "oi"), Refusal(Code.NOT_AUTHORIZED)
    writes = [
        WriteCall(user.operation, Login("ana"), 0),
        WriteCall(channel.operation, CreateChannel("ana", "x"), 0),
        WriteCall(webhook.operation, creation, 2, 3, WebhookCreated(token_id(KEY))),
        WriteCall(evolve(webhook, id="lost").operation, creation, 100),  # It must excuse nothing.
        WriteCall(post.operation, request, posted_at, posted_at + 0.5, refusal, {AuthMethod.TOKEN}),
    ]
    log = [(position_of(index, 1), command) for index, command in enumerate(commands, 1)]
    return [each.kind.value for each in check_log_order(log, writes, [], users_max=3, channels_max=2)]


class WebhookRefusalTests(SynchronousTestCase):
    def test_refusal_may_be_overturned_if_the_post_preceded_the_webhook(self):
        self.assertEqual(anomalies(posted_at=1), [])

    def test_refusal_is_final_once_the_creation_is_acknowledged(self):
        self.assertEqual(anomalies(posted_at=4), ["refused write"])

    def test_refusal_is_final_unless_a_logged_attempt_had_an_unknown_key(self):
        self.assertEqual(anomalies(posted_at=1, is_refusal_logged=False), ["refused write"])
