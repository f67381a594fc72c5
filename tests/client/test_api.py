"""Tests of `Board` that need no board."""

from types import SimpleNamespace

from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.api import Board


class SecretTests(SynchronousTestCase):
    def test_post_carries_the_default_edit_secret_only_if_its_id_looks_library_generated(self):
        async def echo(request, _expected, **_options):
            return request

        board = Board(SimpleNamespace(ask=echo), "robo", default_secret="of this machine")
        for id_, secret in (("job 7", ""), ("42:7", ""), ("1b2c3d4e5f607182:3", "of this machine")):
            self.assertEqual(self.successResultOf(board.publish("geral", "oi", id=id_)).secret, secret)
