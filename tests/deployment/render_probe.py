"""Checks that a deployed web role can run its two workers: ``python -m tests.deployment.render_probe URL``."""

import json
import sys
from base64 import b64encode

from tests.deployment.fetching import fetch
from tests.equipment.torture.waiting import until
from tests.support.pictures import picture

SOURCES = [["", "$x^2$"], ["python", "pass"]]


def check(address):
    def results():
        reply = json.loads(fetch(f"{address}/api/render?user=ana", sources=SOURCES))
        found = {language: result for language, _, result in reply["results"]}
        return len(found) == len(SOURCES) and found

    found = until(results, "the worker answers")
    assert found[""][0] == "math", found
    assert found["python"][0] == [4, "keyword"], found
    check_preview(address)


def check_preview(address):
    photo, file = picture((400, 300)), "c" * 32

    def write(operation, **fields):
        fetch(f"{address}/api/{operation}", user="ana", id=f"preview-{operation}", **fields)

    write("channel", channel="fotos")
    write("upload", file=file, size=len(photo), part=1, data=b64encode(photo).decode())
    write("publish", channel="fotos", message="a", files=[{"id": file, "name": "a", "type": "image/jpeg"}])
    preview = fetch(f"{address}/api/file/{file}/a?size=128")
    assert preview[8:12] == b"WEBP", preview[:12]


if __name__ == "__main__":
    check(sys.argv[1])
