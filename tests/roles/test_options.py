"""Checks that the options of each ``twistd`` command are explained, and reach its role."""

from importlib import import_module
from pathlib import Path
from unittest.mock import ANY, Mock

from twisted.internet import reactor
from twisted.trial.unittest import SynchronousTestCase

from bulletin.client.connection import ConnectionSettings
from bulletin.i18n import Language
from bulletin.roles import server, web
from bulletin.roles.server import control, takeover
from bulletin.roles.web import origins, service
from bulletin.runtime import process
from bulletin.runtime.option_types import HostPort
from tests.support.key_files import any_key_file


class ServiceTests(SynchronousTestCase):
    def make_service(self, module, *words):
        """Return the parsed options, and the role that the module makes of them."""
        options, make_process = module.Options({}), Mock()
        options.parseOptions([*words])
        self.patch(
            module if hasattr(module, "make_process_service") else process,
            "make_process_service",
            make_process,
        )
        if hasattr(module, "reuse_large_buffers"):
            self.patch(module, "reuse_large_buffers", Mock())  # it would tune this process
        self.assertIs(module.makeService(options), make_process.return_value)
        make_process.assert_called_once_with(ANY, options)
        return options, make_process.call_args.args[0]

    def test_help_explains_each_option_and_each_default_is_valid(self):
        for name in (
            "bot",
            "broker",
            "machine",
            "proxy",
            "push_relay",
            "reference",
            "server",
            "supervisor",
            "web",
        ):
            for option in import_module(f"bulletin.roles.{name}").Options.table:
                self.assertRegex(option.name, "^[a-z-]+$")
                self.assertRegex(option.doc, r"\w \S", option.name)
                self.assertNotIn("None", option.help(Language()))
                if option.default is not None:
                    self.assertIsNotNone(option.parse(option.default), option.name)

    def test_each_role_gets_its_health_port_and_its_keys(self):
        keys = f"--keys={any_key_file(Path(self.mktemp())).file}"
        for name, key_option, *words in (
            ("broker", "keys", keys),
            ("proxy", "keys", keys),
            ("reference", "keys", keys),
            ("web", "keys", keys),
            ("machine", "keys", keys, "--machines=machines"),
            ("bot", "board-key", "--board-key=Kp4mOYJh0SYqOvSVEtYXRd5WaxAFyI8zE:RVgbwD"),
            ("push_relay", None),
        ):
            options, role = self.make_service(
                import_module(f"bulletin.roles.{name}"), "--http=127.0.0.1:7", *words
            )
            self.assertEqual(
                (role.http, role.keys), (HostPort("127.0.0.1", 7), options.get(key_option)), name
            )
            self.assertEqual(role.keys is None, key_option is None)

    def test_server_has_a_control_socket_and_only_in_a_pool_takes_over_voters(self):
        for module, name in (
            (server, "sys"),
            (reactor, "callWhenRunning"),
            (server, "limit_collection_pauses"),
            (control, "ControlService"),
            (takeover, "VoterTakeover"),
        ):
            self.patch(module, name, Mock())
        keys = f"--keys={any_key_file(Path(self.mktemp())).file}"
        options, role = self.make_service(server, "--name=alfa", "--http=127.0.0.1:7", keys)
        self.assertEqual((role.http, role.keys), (HostPort("127.0.0.1", 7), options["keys"]))
        takeover.VoterTakeover.assert_not_called()
        options, role = self.make_service(server, f"--data-pool={self.mktemp()}")
        options.release()
        parent, socket = process.make_process_service.return_value, control.ControlService.return_value
        control.ControlService.assert_called_with(role, options["data"])
        takeover.VoterTakeover.assert_called_once_with(parent, role, socket)
        for child in (socket, takeover.VoterTakeover.return_value):
            child.setServiceParent.assert_called_with(parent)

    def test_options_of_the_web_role(self):
        self.patch(service, "Web", Mock())
        self.patch(origins, "OriginCheck", Mock())
        words = "--listen=127.0.0.1:1 --broker=b:2 --proxy=p:3 --reference=tcp://r:4 --sso-secret=s --file-cache=5"
        options, role = self.make_service(
            web, *words.split(), "--no-previews", "--one-machine", "--hostnames=a.example"
        )
        service.Web.assert_called_once_with(
            ConnectionSettings(("tcp://b:2",), ("tcp://p:3",), service.REQUEST_TIMEOUT_SECONDS),
            HostPort("127.0.0.1", 1),
            origins.OriginCheck.return_value,
            tls=None,
            reference="tcp://r:4",
            reference_keys=None,
            sso_secret="s",
            file_cache_mib=5,
            makes_previews=False,
            keys=None,
            http=None,
        )
        hostnames, allowed = origins.OriginCheck.call_args.args
        self.assertEqual(
            (hostnames[0], allowed, role.link.has_one_machine), ("a.example", options["origins"], True)
        )
