"""Records the prefixes that a board uses in etcd and S3, so that its successor can name what it left there.

A server's directory has the current ones. A backup or a recovery adds them to the table ``meta``.
"""

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final

import apsw
import attrs

from bulletin.storage.blobs.s3_address import recorded_address
from bulletin.storage.disk.filesystem import replace_durably

ETCD_FILE: Final = "log.etcd"

_ROW_PREFIX: Final = "prefix "


def recorded_etcd_prefix(directory: Path) -> str:
    """Return the URL of a server's log in etcd, or an empty string if none can be read."""
    with suppress(OSError):
        return (directory / ETCD_FILE).read_text(errors="replace").strip()
    return ""


def record_etcd_prefix(directory: Path, url: str) -> None:
    if recorded_etcd_prefix(directory) != url:
        replace_durably(directory / ETCD_FILE, f"{url}\n".encode())


def prefixes_in_use(directory: Path, cluster: bytes) -> list[str]:
    """Return the URLs of the prefixes that the server in this directory uses."""
    urls = [url] if (url := recorded_etcd_prefix(directory)) else []
    if (files := recorded_address(directory)) is not None:
        urls.append(str(attrs.evolve(files, folder=f"{files.folder}{cluster.hex()}/")))
    return urls


def store_prefixes(tables: apsw.Connection, urls: Iterable[str]) -> None:
    for url in urls:
        tables.execute("INSERT OR REPLACE INTO meta VALUES (?, ?)", (_ROW_PREFIX + url, url))


def stored_prefixes(tables: apsw.Connection) -> list[str]:
    return [
        str(url) for (url,) in tables.execute("SELECT value FROM meta WHERE key GLOB ?", (f"{_ROW_PREFIX}*",))
    ]
