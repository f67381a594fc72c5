"""Checks that a deployed web role can run its rendering worker: ``python -m tests.deployment.render_probe URL``."""

import json
import sys
from urllib.request import urlopen

from bulletin.torture.waiting import until

SOURCES = [["", "$x^2$"], ["python", "pass"]]


def check(address):
    def results():
        body = json.dumps({"sources": SOURCES}).encode()
        with urlopen(f"{address}/api/render?user=ana", body, timeout=60) as response:
            found = {language: result for language, _, result in json.load(response)["results"]}
        return len(found) == len(SOURCES) and found

    found = until(results, "the worker answers")
    assert found[""][0] == "math", found
    assert found["python"][0] == [4, "keyword"], found


if __name__ == "__main__":
    check(sys.argv[1])
