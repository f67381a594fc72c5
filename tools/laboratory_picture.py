"""Take the laboratory's picture for the README and the docs: ``python -m tools.laboratory_picture DIRECTORY``."""

import sys
import tempfile
from pathlib import Path

from tests.browser.laboratory_board import LaboratoryBoard, Visitor

SHOW_THE_KILL = """
    const diagram = document.getElementById('diagram');
    const note = [...diagram.querySelectorAll('.note.bad')].at(-1);
    diagram.scrollTop += note ? note.getBoundingClientRect().top - diagram.getBoundingClientRect().top - 12 : -250;
    return Boolean(note);
"""


def take_picture(path, language):
    """Start a board, post, kill the leader, and save the election."""
    with tempfile.TemporaryDirectory() as folder:
        board = LaboratoryBoard(Path(folder))
        try:
            board.wait_until_ready()
            teacher = Visitor(board, "teacher", language)
            try:
                teacher.open(f"/laboratory#secret={board.secret}")
                teacher.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
                teacher.set_viewport(1280, 720, scale=1.25)
                leader = teacher.settled()[0]
                teacher.post()
                teacher.find(f"[data-server={leader}] [data-fault=killed]").click()
                teacher.find(f"[data-server={leader}][data-role=killed]")
                teacher.wait_until(lambda: "leader" in teacher.roles().values(), "a new leader")
                known = len(teacher.find_all("#posts li"))
                teacher.post()
                teacher.wait_until(lambda: len(teacher.find_all("#posts li")) > known, "the second post")
                teacher.find("#freeze").click()
                teacher.wait_until(lambda: teacher.run(SHOW_THE_KILL), "the kill")
                teacher.find("#picture .note.elected")
                teacher.save_screenshot(path)
            finally:
                teacher.quit()
        finally:
            board.stop()


def main():
    directory = Path(sys.argv[1])
    directory.mkdir(parents=True, exist_ok=True)
    take_picture(directory / "laboratory.png", "en")
    take_picture(directory / "laboratory.pt-BR.png", "pt-BR")


if __name__ == "__main__":
    main()
