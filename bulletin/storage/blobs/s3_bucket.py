"""Sends requests to a bucket of an S3-compatible store, with botocore, which is an optional dependency."""

import os
import random
import time
from base64 import b64encode
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from hashlib import md5
from importlib.util import find_spec
from math import inf
from typing import Any, Final, Literal, NamedTuple

from bulletin.core.board.failures import describe_cause
from bulletin.core.errors import N_
from bulletin.core.store.blobs import BlobsUnavailable
from bulletin.core.store.errors import StoreError
from bulletin.i18n import UserError
from bulletin.storage.blobs.s3_address import S3Address
from bulletin.system.shortages import shortage_behind

PARALLEL_REQUESTS: Final = 8

TIMEOUT_SECONDS: Final = 3.0
"""A request fails if the store is silent for this long."""

PATIENT_TIMEOUT_SECONDS: Final = 10.0

BACKOFF_SECONDS: Final = 0.05
PATIENT_BACKOFF_SECONDS: Final = 0.25
"""The longest pause before the first retry. It doubles with each further one."""

RETRY_WINDOW_SECONDS: Final = 1.5
PATIENT_RETRY_WINDOW_SECONDS: Final = 25.0
"""A request that fails after this long is not retried. So a server never retries after a timeout."""

_TRANSIENT_STATUSES: Final = frozenset({408, 429, 500, 502, 503, 504})
"""These include ``InternalError``, ``ServiceUnavailable`` and ``SlowDown``."""

_TRANSIENT_CODES: Final = frozenset(
    {"BadDigest", "ConditionalRequestConflict", "OperationAborted", "RequestTimeout"}
)

PAUSE_SECONDS: Final = 1.0
"""After a failure, requests fail at once for this long, so that they don't queue up for a dead store."""

FAILURE_REPORT_SECONDS: Final = 90.0
"""A failure is reported for at most this long, since an idle follower may not try again. The leader renews its
claim more often, so a lasting failure stays reported."""

_KEY_VARIABLES: Final = ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")

_CREDENTIALS_HINT: Final = N_("Check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.")
_TOKEN_HINT: Final = N_("Renew the credentials and AWS_SESSION_TOKEN, then restart with the new values.")
_QUOTA_HINT: Final = N_("Free some space in the store, or raise its quota.")
_HINTS: Final = {
    "NoSuchBucket": N_("Create the bucket, or correct --files."),
    "InvalidAccessKeyId": _CREDENTIALS_HINT,
    "SignatureDoesNotMatch": _CREDENTIALS_HINT,
    "ExpiredToken": _TOKEN_HINT,
    "InvalidToken": _TOKEN_HINT,
    "TokenRefreshRequired": _TOKEN_HINT,
    "QuotaExceeded": _QUOTA_HINT,
    "XMinioAdminBucketQuotaExceeded": _QUOTA_HINT,
    "XMinioStorageFull": _QUOTA_HINT,
    "AccessDenied": N_("The credentials must allow listing, reading, writing and deleting objects."),
    "SlowDown": N_("The store is throttling requests. Try again later, or raise its rate limit."),
    "SSLError": N_("Check the store's certificate. For a private CA, set AWS_CA_BUNDLE."),
    "RequestTimeTooSkewed": N_("Set this machine's clock."),
}
_DEFAULT_HINT: Final = N_("Check that the store is running and reachable, and that --files is correct.")


_Access = Literal["read", "write", "list", "delete"]


class Failure(NamedTuple):
    """Why a request failed, and what the operator can do. The hint is marked for translation."""

    reason: str
    hint: str


class _NoSuchObject(Exception):
    """The bucket has no object with this key."""


def check_requirements(environment: Mapping[str, str]) -> None:
    """Check that the client library is installed, and that the credentials are set.

    :raises UserError: one of them is missing.
    """
    if find_spec("botocore") is None:
        raise UserError(N_("Attachments in S3 need another package. Install it: pip install botocore"))
    if not all(environment.get(name, "").strip() for name in _KEY_VARIABLES):
        raise UserError(
            N_("Attachments in S3 need credentials. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
        )


def _create_client(address: S3Address, environment: Mapping[str, str], *, is_patient: bool) -> Any:
    """Create a client that takes nothing from profiles or from a cloud's metadata service."""
    from botocore.config import Config  # noqa: PLC0415 - optional dependency
    from botocore.handlers import add_expect_header  # noqa: PLC0415 - optional dependency
    from botocore.session import Session  # noqa: PLC0415 - optional dependency

    no_file = (None, None, os.devnull, None)
    session = Session({"profile": (None,) * 4, "config_file": no_file, "credentials_file": no_file})
    # Waiting for "100 Continue" would cost each write a second round trip.
    session.unregister("before-call.s3", add_expect_header)
    key, secret = (environment[name].strip() for name in _KEY_VARIABLES)
    timeout = PATIENT_TIMEOUT_SECONDS if is_patient else TIMEOUT_SECONDS
    return session.create_client(
        "s3",
        region_name=address.region or "us-east-1",
        endpoint_url=address.endpoint or None,
        aws_access_key_id=key,
        aws_secret_access_key=secret,
        aws_session_token=environment.get("AWS_SESSION_TOKEN") or None,
        config=Config(
            defaults_mode="legacy",  # "auto" would ask the metadata service
            ignore_configured_endpoint_urls=True,
            connect_timeout=timeout,
            read_timeout=timeout,
            retries={"mode": "standard", "total_max_attempts": 1},  # botocore's retries have no deadline
            max_pool_connections=PARALLEL_REQUESTS,
            s3={"addressing_style": "path" if address.endpoint else "auto"},
            # Many compatible stores reject the newer checksums.
            request_checksum_calculation="when_required",
            response_checksum_validation="when_required",
        ),
    )


def _is_transient(error: Exception) -> bool:
    from botocore import exceptions  # noqa: PLC0415 - optional dependency

    if isinstance(error, exceptions.ClientError):
        status = error.response.get("ResponseMetadata", {}).get("HTTPStatusCode")
        return (
            status in _TRANSIENT_STATUSES or error.response.get("Error", {}).get("Code") in _TRANSIENT_CODES
        )
    return isinstance(
        error, exceptions.ConnectionError | exceptions.HTTPClientError | exceptions.IncompleteReadError
    )


def _explain(error: Exception, code: str) -> Failure:
    """Name the cause of a failed request. ``code`` is the store's error code, if it has sent one."""
    if shortage := shortage_behind(error):
        return Failure(shortage, N_("The cause is on this machine. Check the limits of the process."))
    if not type(error).__module__.startswith(("botocore", "urllib3")):
        hint = N_("This error is unexpected. If --files names an S3 store, please report it.")
        return Failure(describe_cause(error), hint)
    why = code or type(error).__name__
    return Failure(why, _HINTS.get(why, _DEFAULT_HINT))


class Bucket:
    """The objects below an address. The methods block, and raise :class:`BlobsUnavailable` for any failure.

    :param environment: has the credentials.
    :param is_patient: whether to wait and retry for longer. A running server must not: its clients retry,
        and a late deletion is unsafe.
    :raises UserError: see :func:`check_requirements`.
    :raises StoreError: the library rejects the address.
    """

    def __init__(
        self,
        address: S3Address,
        environment: Mapping[str, str] = os.environ,
        monotonic: Callable[[], float] = time.monotonic,
        *,
        is_patient: bool = False,
    ) -> None:
        check_requirements(environment)
        self.address: Final = address
        self._environment: Final = environment
        self._monotonic: Final = monotonic
        self._pool: Final = ThreadPoolExecutor(PARALLEL_REQUESTS, "bulletin-s3")
        self._backoff: Final = PATIENT_BACKOFF_SECONDS if is_patient else BACKOFF_SECONDS
        self._retry_window: Final = PATIENT_RETRY_WINDOW_SECONDS if is_patient else RETRY_WINDOW_SECONDS
        self._failure = ""
        self._paused_until = -inf
        self._unresolved: Final[dict[_Access, tuple[float, Failure]]] = {}
        """Failures and their times, by kind of access, since a full store still answers reads."""
        try:
            self._client: Final = _create_client(address, environment, is_patient=is_patient)
        except ValueError as error:
            raise StoreError(f"Cannot use {address}: {error}. Correct --files.") from None

    def patient(self) -> Bucket:
        """Return a patient client of the same bucket."""
        return Bucket(self.address, self._environment, self._monotonic, is_patient=True)

    def current_failure(self) -> Failure | None:
        """Return the latest recent failure after which no request of its kind has worked. Does not block."""
        failed_at, failure = max(self._unresolved.copy().values(), default=(-inf, None))
        return failure if self._monotonic() - failed_at < FAILURE_REPORT_SECONDS else None

    def each[T, R](self, request: Callable[[T], R], items: Iterable[T]) -> list[R]:
        """Make a request for each item, several at a time. Even after a failure, none is left running."""
        futures = [self._pool.submit(request, item) for item in items]
        for future in futures:
            future.exception()
        return [future.result() for future in futures]

    def put(self, key: str, data: bytes) -> None:
        checksum = b64encode(md5(data, usedforsecurity=False).digest()).decode()
        with self._request("write"):
            self._retry(self._client.put_object, **self._object(key), Body=data, ContentMD5=checksum)

    def get(self, key: str, size_max: int) -> bytes | None:
        """Return an object's contents, or None if it is missing or too large."""

        def download() -> bytes | None:
            reply = self._client.get_object(**self._object(key))
            with closing(reply["Body"]) as body:
                return bytes(body.read()) if reply.get("ContentLength", 0) <= size_max else None

        with suppress(_NoSuchObject), self._request("read"):
            return self._retry(download)
        return None

    def exists(self, key: str) -> bool:
        with suppress(_NoSuchObject), self._request("read"):
            self._retry(self._client.head_object, **self._object(key))
            return True
        return False

    def delete(self, key: str) -> None:
        with suppress(_NoSuchObject), self._request("delete"):
            self._retry(self._client.delete_object, **self._object(key))

    def objects(self, prefix: str, after: str = "") -> Iterator[tuple[str, float]]:
        """Yield the rest of each key that begins with ``prefix``, in order, with the object's age in seconds.

        :param after: only keys above ``prefix + after`` are listed.
        """
        prefix = self.address.folder + prefix
        position = {"StartAfter": prefix + after} if after else {}
        while True:
            with self._request("list"):
                page = self._retry(
                    self._client.list_objects_v2, Bucket=self.address.bucket, Prefix=prefix, **position
                )
                date = page["ResponseMetadata"]["HTTPHeaders"].get("date")
                now = parsedate_to_datetime(date) if date else datetime.now(UTC)
                found = [
                    (each["Key"].removeprefix(prefix), (now - each["LastModified"]).total_seconds())
                    for each in page.get("Contents", ())
                ]
                position = {"ContinuationToken": page["NextContinuationToken"]} if page["IsTruncated"] else {}
            yield from found
            if not position:
                return

    def folders(self) -> list[str]:
        """Return the names of the folders directly below the address."""
        prefix, paginator = self.address.folder, self._client.get_paginator("list_objects_v2")
        with self._request("list"):
            pages = paginator.paginate(Bucket=self.address.bucket, Prefix=prefix, Delimiter="/")
            found = self._retry(pages.build_full_result).get("CommonPrefixes", ())
            return [each["Prefix"].removeprefix(prefix).rstrip("/") for each in found]

    def _retry[R](self, request: Callable[..., R], **arguments: Any) -> R:
        """Make an idempotent request, and retry transient errors with exponential backoff and jitter."""
        deadline = self._monotonic() + self._retry_window
        backoff = self._backoff
        while True:
            try:
                return request(**arguments)
            except Exception as error:
                remaining = deadline - self._monotonic()
                if not _is_transient(error) or remaining <= 0:
                    raise
            time.sleep(min(remaining, backoff * random.uniform(0.5, 1.0)))  # noqa: S311 - only jitter
            backoff *= 2

    def _object(self, key: str) -> dict[str, str]:
        return {"Bucket": self.address.bucket, "Key": self.address.folder + key}

    @contextmanager
    def _request(self, access: _Access) -> Iterator[None]:
        """Convert the errors of a request, and record its outcome."""
        if self._monotonic() < self._paused_until:
            raise BlobsUnavailable(self._failure)
        try:
            yield
        except Exception as error:  # Whatever the store answers, it must not stop the server.
            response = getattr(error, "response", None)
            code = response.get("Error", {}).get("Code", "") if isinstance(response, dict) else ""
            if access in {"read", "delete"} and code in {"NoSuchKey", "404"}:
                self._unresolved.pop(access, None)
                raise _NoSuchObject from None
            why, hint = failure = _explain(error, code)
            self._failure = f"The attachments in {self.address} are unavailable ({why}). {hint}"
            self._paused_until = self._monotonic() + PAUSE_SECONDS
            self._unresolved[access] = self._monotonic(), failure
            raise BlobsUnavailable(self._failure) from error
        self._unresolved.pop(access, None)
