"""The key file and the options for encryption."""

import codecs
from pathlib import Path

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.commands import Options as ClientOptions
from bulletin.roles import broker, proxy
from bulletin.runtime.key_options import create, read
from bulletin.runtime.options import Mistake
from bulletin.transport.curve import Keys


class KeyFile(SynchronousTestCase):
    def setUp(self):
        self.file = Path(self.mktemp()).absolute()
        self.keys = create(self.file)

    def test_as_it_was_made(self):
        self.assertEqual(read(self.file), self.keys)
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        self.assertNotEqual(create(self.file).public, self.keys.public)

    def test_as_people_save_it(self):
        text = self.file.read_bytes()
        for saved in (codecs.BOM_UTF8 + text, text.replace(b"\n", b"\r\n"), text.strip(), b"\n" + text):
            self.file.write_bytes(saved)
            self.assertEqual(read(self.file), self.keys)

    def test_what_is_no_key_file(self):
        text = self.file.read_text()
        secret = self.keys.secret.decode()
        for saved in ("", text.replace(secret, ""), text.replace(secret, secret[::-1]), text[:-20], "\0"):
            self.file.write_text(saved)
            self.assertRaises(Mistake, read, self.file)
        self.assertRaises(Mistake, read, self.file.parent)
        self.file.unlink()
        self.assertRaises(Mistake, read, self.file)

    def test_a_secret_that_everybody_can_read(self):
        self.file.chmod(0o644)
        self.assertRaises(Mistake, read, self.file)
        self.file.chmod(0o440)  # as systemd gives it to a unit
        read(self.file)


class RoleOptions(SynchronousTestCase):
    def setUp(self):
        self.file = Path(self.mktemp()).absolute()
        create(self.file)

    def test_ports_for_clients(self):
        """Both kinds with keys, unless the plain one is closed."""
        for module, name in ((broker, "clients"), (proxy, "subscribers")):
            for words, plain, encrypted in (
                ([], 1, 0),
                (["--keys", str(self.file)], 1, 1),
                (["--keys", str(self.file), "--encrypted-only"], 0, 1),
            ):
                options = module.Options({})
                options.parseOptions([f"--{name}", "tcp://127.0.0.1:0", *words])
                self.assertEqual((len(options[name]), len(options["encrypted"])), (plain, encrypted))
            self.assertRaises(usage.UsageError, module.Options({}).parseOptions, ["--encrypted-only"])

    def test_a_port_above_the_last_one(self):
        words = ["--clients", "tcp://127.0.0.1:65500", "--keys", str(self.file)]
        self.assertRaises(usage.UsageError, broker.Options({}).parseOptions, words)


class BoardKey(SynchronousTestCase):
    def parse(self, key):
        options = ClientOptions({"BULLETIN_BOARD_KEY": key})
        options.parseOptions(["users"])
        return options["board-key"]

    def test_as_people_paste_it(self):
        key = "Kp4mOYJh0SYqOvSVEtYXRd5WaxAFyI8zE:RVgbwD"
        for pasted in (key, f" {key}\n", f'"{key}"'):
            self.assertEqual(self.parse(pasted), Keys(key.encode()))

    def test_what_is_no_key(self):
        for given in ("x", "é" * 40, "#" * 40, "'" * 40, "/etc/bulletin/keys", "a" * 45):
            self.assertRaises(usage.UsageError, self.parse, given)
