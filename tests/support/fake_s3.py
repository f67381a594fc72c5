"""An in-memory S3 bucket on a loopback port, for the real client library. It checks no signatures."""

import os
import threading
import time
from collections import Counter
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest import mock
from urllib.parse import parse_qsl, urlsplit

from bulletin.storage.blobs.s3_address import S3Address
from tests.support.optional import BOTOCORE, require

BUCKET = "board"
CREDENTIALS = {"AWS_ACCESS_KEY_ID": "test-key", "AWS_SECRET_ACCESS_KEY": "test-secret"}

PAGE_KEYS = 3
"""Listings have tiny pages, so that every test follows continuation tokens."""


def use_test_credentials(case):
    """Replace the developer's AWS and proxy settings for the duration of a test."""
    require(BOTOCORE)
    kept = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
    fixed = {"AWS_EC2_METADATA_DISABLED": "true", "no_proxy": "*"}
    patch = mock.patch.dict(os.environ, kept | CREDENTIALS | fixed, clear=True)
    patch.start()
    case.addCleanup(patch.stop)


class FakeS3(ThreadingHTTPServer):
    """Serves one bucket until the test ends."""

    request_queue_size = 64

    def __init__(self, case):
        use_test_credentials(case)
        super().__init__(("127.0.0.1", 0), _Handler)
        self.objects = {}
        self.modified = {}
        self.reads = Counter()
        """The number of times that each object was fetched."""
        self.continues = 0
        """The number of requests that waited for ``100 Continue``."""
        self.delay = 0.0
        """The seconds for which each request waits, as in a distant store."""
        self.error = None
        """The error code with which every request is refused, or None."""
        self.next_errors = []
        """The status and the code with which each of the next requests fails. Status 0 drops the connection."""
        self.answers = threading.Event()
        """Requests hang while this is clear."""
        self.answers.set()
        self.address = S3Address(BUCKET, endpoint=f"http://127.0.0.1:{self.server_port}")
        threading.Thread(target=self.serve_forever, args=(0.005,), daemon=True).start()
        for cleanup in (self.server_close, self.shutdown, self.answers.set):
            case.addCleanup(cleanup)

    def blobs(self):
        """Return the keys of all boards' blobs."""
        return {key for key in list(self.objects) if "/files/" in key}


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def _handle(self):
        store, url = self.server, urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        bucket, _, key = url.path[1:].partition("/")
        store.continues += "Expect" in self.headers
        store.answers.wait()
        time.sleep(store.delay)
        if store.next_errors:
            self._refuse(*store.next_errors.pop(0))
        elif store.error or bucket != BUCKET:
            self._refuse(403 if store.error else 404, store.error or "NoSuchBucket")
        elif not key:
            self._reply(200, self._listing(dict(parse_qsl(url.query, keep_blank_values=True))).encode())
        elif self.command == "PUT":
            store.modified[key], store.objects[key] = time.time(), body
            self._reply(200)
        elif self.command == "DELETE":
            store.objects.pop(key, None)
            self._reply(204)
        elif key in store.objects:
            store.reads[key] += self.command == "GET"
            self._reply(200, store.objects[key])
        else:
            self._refuse(404, "NoSuchKey")

    do_GET = do_HEAD = do_PUT = do_DELETE = _handle  # noqa: N815 - the names that http.server calls

    def _listing(self, query):
        after = query.get("continuation-token") or query.get("start-after", "")
        keys = [key for key in sorted(self.server.objects) if key.startswith(query["prefix"]) and key > after]
        if "delimiter" in query:
            folders = sorted({key[: key.find("/", len(query["prefix"])) + 1] for key in keys} - {""})
            rows = "".join(f"<CommonPrefixes><Prefix>{each}</Prefix></CommonPrefixes>" for each in folders)
            return f"<ListBucketResult><IsTruncated>false</IsTruncated>{rows}</ListBucketResult>"
        contents = "".join(
            f"<Contents><Key>{key}</Key><LastModified>"
            f"{datetime.fromtimestamp(self.server.modified[key], UTC).isoformat()}</LastModified></Contents>"
            for key in keys[:PAGE_KEYS]
        )
        more = len(keys) > PAGE_KEYS
        token = f"<NextContinuationToken>{keys[PAGE_KEYS - 1]}</NextContinuationToken>" if more else ""
        truncated = f"<IsTruncated>{str(more).lower()}</IsTruncated>"
        return f"<ListBucketResult>{truncated}{token}{contents}</ListBucketResult>"

    def _refuse(self, status, code):
        if status:
            self._reply(status, f"<Error><Code>{code}</Code></Error>".encode())
        else:
            self.close_connection = True

    def _reply(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def log_message(self, *_):
        pass
