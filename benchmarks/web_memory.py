"""Measure the peak memory of the web role and its workers, with full caches of files and previews.

    python -m benchmarks.web_memory

Pictures of noise fill both caches. Then the largest pictures that get a preview, long code blocks and forty
downloads arrive together.
"""

import json
import os
import tempfile
from concurrent.futures import ThreadPoolExecutor
from io import BytesIO
from pathlib import Path

from PIL import Image

from benchmarks.files import FileBoard, metric
from benchmarks.memory import memory_of
from bulletin.core.limits import MIB
from bulletin.roles.web.options import FILE_CACHE_MIB
from bulletin.roles.web.previews import CACHE_BYTES_MAX


def noise(width: int, height: int, noisy_rows: int) -> bytes:
    pixels, output = os.urandom(4 * width * noisy_rows).ljust(4 * width * height), BytesIO()
    Image.frombytes("RGBA", (width, height), pixels).save(output, "PNG", compress_level=1)
    return output.getvalue()


def post(board: FileBoard, content: bytes) -> str:
    """Post a picture, and return its path."""
    reply = json.loads(board.http("PUT", "/api/files/a.png?user=ana&channel=geral", content))
    return f"/api/file/{reply['id']}/a.png"


def measure(board: FileBoard) -> None:
    web = board.board.roles[-1]

    def cached(name: str) -> float:
        return metric(web, f'web_cache_bytes{{cache="{name}"}}') / MIB

    def get(path: str) -> None:
        board.http("GET", path)

    def highlight(number: int) -> None:
        sources = [["python", f"x={number};" * 6000], ["", f"${'x^2+' * 900}{number}$"]]
        board.http("POST", "/api/render?user=ana", json.dumps({"sources": sources}))

    small, largest = noise(960, 720, 720), noise(4096, 4096, 940)
    while cached("previews") < CACHE_BYTES_MAX / MIB - 2:
        get(f"{post(board, small)}?size=960")
    paths = []
    while cached("files") < FILE_CACHE_MIB - 1:
        paths.append(post(board, largest))
        get(paths[-1])
    paths += [post(board, largest) for _ in range(3)]
    with ThreadPoolExecutor(64) as pool:
        jobs = [pool.submit(get, f"{path}?size=960") for path in paths[-4:]]
        jobs += [pool.submit(highlight, number) for number in range(10)]
        jobs += [pool.submit(get, paths[number % len(paths)]) for number in range(40)]
        for job in jobs:
            job.result()
    pid = web.running.pid
    workers = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    peaks = [round(memory_of(each)[1]) for each in (pid, *workers)]
    print(f"cached: {cached('files'):.0f} MiB of files, {cached('previews'):.0f} MiB of previews")
    for outcome in ("made", "rejected", "busy", "failed"):
        print(f"previews {outcome}:", round(metric(web, f'web_previews_total{{outcome="{outcome}"}}')))
    assert len(workers) == 2, "a worker has died, so its peak is unknown"
    print(f"peak RSS in MiB: web role {peaks[0]}, workers {peaks[1:]}, sum {sum(peaks)}")


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        board = FileBoard(Path(folder))
        try:
            board.start()
            measure(board)
        finally:
            board.close()


if __name__ == "__main__":
    main()
