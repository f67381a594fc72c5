"""Home tells administrators of the board's problems."""

from tests.browser.base import BrowserCase
from tests.equipment.torture.forked import run

PASSWORD = "chalk and talk"


class WarningTests(BrowserCase):
    def test_failed_backup_is_shown_until_one_succeeds(self):
        folder = self.board.folder
        admin = "bulletin-admin", "--data", folder
        key = run(*admin, "setup").stdout.partition("#setup=")[2].split()[0]
        self.page.write("setup", key=key, user="ana", password=PASSWORD, board_name="7B", policy="contas")
        run(*admin, "backup", "--scheduled", "--to", folder / "missing" / "backups")
        ana = self.person("ana")
        ana.install_fake_clock()
        ana.log_in_with_password(PASSWORD)
        ana.find("#home-open").click()
        ana.find("#home-warnings [data-code=backup_failed]")
        self.check_screen(ana, "warnings")

        saved = run(*admin, "backup", "--scheduled", "--to", folder / "backups")
        self.assertEqual(saved.returncode, 0, saved.stderr)
        ana.tick(1)
        ana.wait_until_gone("#home-warnings p")
