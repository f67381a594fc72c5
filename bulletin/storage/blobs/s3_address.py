"""The value of ``--files``, and the file in which a server's data directory records it."""

import os
import re
from collections.abc import Mapping
from contextlib import closing
from pathlib import Path
from typing import Final, Self
from urllib.parse import parse_qsl

import attrs

from bulletin.core.errors import N_
from bulletin.core.store.errors import StoreError
from bulletin.i18n import UserError
from bulletin.storage.disk.filesystem import SYSTEM_FILES, Files, replace_durably

ADDRESS_FILE: Final = "files.s3"
"""A server's data directory has this file once the server keeps its blobs in a bucket."""

_URL: Final = re.compile(
    r"(?i:s3)://(?P<bucket>[\w][\w.-]{1,254})(?P<folder>(/[\w-][\w.-]*)*)/?(\?(?P<query>[^#]*))?", re.ASCII
)
_ENDPOINT: Final = re.compile(r"(?i:https?)://([\w.-]+|\[[0-9a-fA-F:]+\])(:\d{1,5})?(/[\w./-]*)?", re.ASCII)
_REGION: Final = re.compile(r"[\w-]{0,63}", re.ASCII)
_ADDRESS_BYTES_MAX: Final = 4096


@attrs.frozen
class S3Address:
    """A place in an S3-compatible store: ``s3://BUCKET/FOLDER?endpoint=URL&region=NAME``.

    :param folder: empty, or the start of every key, ending in a slash.
    :param endpoint: the store's URL, or empty for Amazon S3.
    """

    bucket: str
    folder: str = ""
    endpoint: str = ""
    region: str = ""

    @classmethod
    def parse(cls, text: str, environment: Mapping[str, str] = os.environ) -> Self:
        """Parse an address. The usual variables supply an endpoint and a region that it leaves out.

        :raises UserError: it is malformed. The message doesn't repeat it, since it might contain a secret.
        """
        match = _URL.fullmatch(text.strip())
        query = dict(parse_qsl((match and match["query"]) or "", keep_blank_values=True))

        def setting(name: str, *variables: str) -> str:
            return next(filter(None, (query.pop(name, ""), *map(environment.get, variables))), "").strip()

        endpoint = setting("endpoint", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL")
        region = setting("region", "AWS_REGION", "AWS_DEFAULT_REGION")
        if not match or query or not _REGION.fullmatch(region):
            raise UserError(
                N_(
                    "expected s3://BUCKET or s3://BUCKET/FOLDER?endpoint=URL&region=NAME. Credentials go into "
                    "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
                )
            )
        if endpoint and not _ENDPOINT.fullmatch(endpoint):
            raise UserError(N_("the S3 endpoint must have the form https://HOST or http://HOST:PORT"))
        folder = f"{match['folder']}/".removeprefix("/")
        return cls(match["bucket"], folder, endpoint.rstrip("/"), region)

    @property
    def location(self) -> str:
        """The part that all servers of a board must agree on. They may reach it through different endpoints."""
        return f"s3://{self.bucket}/{self.folder}".rstrip("/")

    def __str__(self) -> str:
        settings = {"endpoint": self.endpoint, "region": self.region}
        query = "&".join(f"{name}={value}" for name, value in settings.items() if value)
        return f"{self.location}?{query}" if query else self.location


def recorded_address(directory: Path, files: Files = SYSTEM_FILES) -> S3Address | None:
    """Return where the server with this data directory keeps its blobs, or None if it keeps them there.

    :raises StoreError: the record is damaged.
    :raises OSError: it cannot be read.
    """
    path = directory / ADDRESS_FILE
    if not files.exists(path):
        return None
    with closing(files.open(path, os.O_RDONLY)) as file:
        text = file.read(_ADDRESS_BYTES_MAX, 0).decode("utf-8-sig", errors="replace")
    try:
        return S3Address.parse(text, {})
    except UserError:
        raise StoreError(f"{path} is damaged. Delete it, and start the server with its --files.") from None


def record_address(directory: Path, address: S3Address, files: Files = SYSTEM_FILES) -> None:
    replace_durably(directory / ADDRESS_FILE, f"{address}\n".encode(), files)
