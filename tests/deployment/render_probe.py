"""Checks that a deployed web role can run its rendering worker: ``python -m tests.deployment.render_probe URL``."""

import json
import sys

from bulletin.torture.waiting import until
from tests.deployment.fetching import fetch

SOURCES = [["", "$x^2$"], ["python", "pass"]]


def check(address):
    def results():
        reply = json.loads(fetch(f"{address}/api/render?user=ana", sources=SOURCES))
        found = {language: result for language, _, result in reply["results"]}
        return len(found) == len(SOURCES) and found

    found = until(results, "the worker answers")
    assert found[""][0] == "math", found
    assert found["python"][0] == [4, "keyword"], found


if __name__ == "__main__":
    check(sys.argv[1])
