"""An HTTP client for deployed boards, which retries what docs/reference/http.md calls temporary."""

import json
from urllib.error import HTTPError
from urllib.request import urlopen

from tests.equipment.torture.waiting import until

TIMEOUT_SECONDS = 120
TEMPORARY_STATUSES = {503, 504}


def fetch(url, **fields):
    """Return the body of a successful response. With ``fields``, send them as JSON in a POST.

    A healthy board can refuse a request for the moment. On a busy machine, for example, a password hash can
    take longer than its login may wait. Give each write an ``id``, so that it takes effect once.

    :raises AssertionError: the request was refused for good, or until the timeout.
    """
    body = json.dumps(fields).encode() if fields else None
    refusals = []

    def attempt():
        try:
            with urlopen(url, body, timeout=TIMEOUT_SECONDS) as response:
                return [response.read()]  # in a list, because `until` would take an empty body for a failure
        except HTTPError as error:
            refusals.append(f"{error.code} {error.read().decode()}")
            assert error.code in TEMPORARY_STATUSES, f"{url} answered {refusals[-1]}"
            return None

    (content,) = until(attempt, lambda: f"{url} stops answering {refusals[-1]}", TIMEOUT_SECONDS, every=0.2)
    return content
