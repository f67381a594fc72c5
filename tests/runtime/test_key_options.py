"""Tests for the key file and the encryption options."""

import codecs
from pathlib import Path

from twisted.python import usage
from twisted.trial.unittest import SynchronousTestCase

from bulletin.cli.client_options import Options as ClientOptions
from bulletin.roles import broker, proxy
from bulletin.runtime.errors import UsageError
from bulletin.runtime.key_options import create_key_file, read_key_file
from bulletin.transport.curve import CurveKeys


class KeyFileTests(SynchronousTestCase):
    def setUp(self):
        self.file = Path(self.mktemp()).absolute()
        self.keys = create_key_file(self.file)

    def test_created_key_file_is_private_unique_and_can_be_read_back(self):
        self.assertEqual(read_key_file(self.file), self.keys)
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        self.assertNotEqual(create_key_file(self.file).public, self.keys.public)

    def test_key_file_tolerates_a_bom_crlf_and_blank_lines(self):
        text = self.file.read_bytes()
        for saved in (codecs.BOM_UTF8 + text, text.replace(b"\n", b"\r\n"), text.strip(), b"\n" + text):
            self.file.write_bytes(saved)
            self.assertEqual(read_key_file(self.file), self.keys)

    def test_invalid_or_missing_key_file_is_a_usage_error(self):
        text = self.file.read_text()
        secret = self.keys.secret.decode()
        for saved in ("", text.replace(secret, ""), text.replace(secret, secret[::-1]), text[:-20], "\0"):
            self.file.write_text(saved)
            self.assertRaises(UsageError, read_key_file, self.file)
        self.assertRaises(UsageError, read_key_file, self.file.parent)
        self.file.unlink()
        self.assertRaises(UsageError, read_key_file, self.file)

    def test_world_readable_key_file_is_refused(self):
        self.file.chmod(0o644)
        self.assertRaises(UsageError, read_key_file, self.file)
        self.file.chmod(0o440)  # the mode with which systemd passes credentials
        read_key_file(self.file)


class ServingOptionsTests(SynchronousTestCase):
    def setUp(self):
        self.file = Path(self.mktemp()).absolute()
        create_key_file(self.file)

    def test_flag_keys_adds_an_encrypted_port(self):
        """Adding ``--encrypted-only`` removes the unencrypted port, and is an error without ``--keys``."""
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

    def test_encrypted_port_above_65535_is_refused(self):
        words = ["--clients", "tcp://127.0.0.1:65500", "--keys", str(self.file)]
        self.assertRaises(usage.UsageError, broker.Options({}).parseOptions, words)


class BoardKeyTests(SynchronousTestCase):
    def parse(self, key):
        options = ClientOptions({"BULLETIN_BOARD_KEY": key})
        options.parseOptions(["users"])
        return options["board-key"]

    def test_board_key_may_be_surrounded_by_whitespace_or_quotes(self):
        key = "Kp4mOYJh0SYqOvSVEtYXRd5WaxAFyI8zE:RVgbwD"
        for pasted in (key, f" {key}\n", f'"{key}"'):
            self.assertEqual(self.parse(pasted), CurveKeys(key.encode()))

    def test_invalid_board_key_is_refused(self):
        for text in ("x", "é" * 40, "#" * 40, "'" * 40, "/etc/bulletin/keys", "a" * 45):
            self.assertRaises(usage.UsageError, self.parse, text)
