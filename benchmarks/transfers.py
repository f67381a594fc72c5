"""Measure the CPU time in all roles of a program's upload and download, on a board with one machine.

    python -m benchmarks.transfers ../old/.venv/bin/bulletin .venv/bin/bulletin

The versions take turns. An upload includes a second in which the last server fetches its copy.
"""

import json
import os
import time

from benchmarks.side_by_side import boards_of, compare, make_parser

FILES_PER_ROUND = 3


def main():
    parser = make_parser(__doc__)
    parser.add_argument("--kb", type=int, default=3000, help="the size of a file")
    options = parser.parse_args()
    with boards_of(options.commands) as boards:
        uploaded = {board: [] for board in boards}

        def upload(board):
            for _ in range(FILES_PER_ROUND):
                data = os.urandom(1000 * options.kb)
                reply = board.request("PUT", "/api/files/f?user=ana&channel=geral", data)
                uploaded[board].append(json.loads(reply)["id"])
            time.sleep(1)

        def download(board):
            for _ in range(FILES_PER_ROUND):
                data = board.request("GET", f"/api/file/{uploaded[board].pop()}/f")
                assert len(data) == 1000 * options.kb

        for board in boards:
            board.write("login", user="ana")
            board.write("channel", channel="geral")
            upload(board)  # warms the caches
        for action in (upload, download):

            def cpu_seconds(board, action=action):
                return board.cpu_seconds(lambda: action(board)) / FILES_PER_ROUND

            compare(f"CPU time, {action.__name__}", boards, cpu_seconds, options.rounds)


if __name__ == "__main__":
    main()
