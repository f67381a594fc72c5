"""Measure an upload in the web UI, with Chromium and a board of three servers on this machine.

    python -m benchmarks.browser_upload --mb 50

The processor time is that of all roles, without the browser.
"""

import argparse
import os
import tempfile
from pathlib import Path
from types import SimpleNamespace

from benchmarks.files import MB, FileBoard, timed
from tests.browser.driver import Person


def upload(files, person, path):
    person.find_all("input[type=file]")[0].send_keys(str(path))
    person.send_posts(path.name)
    person.wait_for_posts([path.name])
    files.wait_for_copies()


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--mb", type=int, default=50, help="the size of the file, up to 100")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="bulletin-files-") as name:
        path = Path(name, "file.bin")
        path.write_bytes(os.urandom(options.mb * MB))
        files = FileBoard(Path(name))
        person = Person(SimpleNamespace(address="http://{}:{}".format(*files.web_address)), "bia")
        try:
            files.start()
            person.log_in("/#geral")
            person.find("#text")
            timed(files, "upload in the browser", options.mb, lambda: upload(files, person, path))
        finally:
            person.quit()
            files.close()


if __name__ == "__main__":
    main()
