"""Finds the places from which a backup or a rescue reads a board's blobs."""

from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path

from bulletin.core.store.blobs import Blobs
from bulletin.storage.blobs.blob_directory import BlobDirectory, prevent_removal
from bulletin.storage.blobs.s3_address import recorded_address
from bulletin.storage.blobs.s3_blobs import S3Blobs
from bulletin.storage.blobs.s3_bucket import Bucket
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY
from bulletin.storage.offline.offline_reader import read_board_id


@contextmanager
def hold_blob_sources(directory: Path, others: Sequence[Path]) -> Iterator[list[Blobs]]:
    """Yield the servers' own blobs, then their bucket if they use one. No server removes a blob meanwhile.

    :param directory: the data directory of the server whose tables are copied.
    :param others: the data directories of other servers, which supply the blobs that it lacks.
    :raises UserError: the library or the credentials for the bucket are missing.
    """
    servers = dict.fromkeys((directory, *others))
    with ExitStack() as holds:
        sources: list[Blobs] = []
        for server in servers:
            holds.enter_context(prevent_removal(server))
            sources.append(BlobDirectory(server / BLOBS_DIRECTORY))
        address = next(filter(None, map(recorded_address, servers)), None)
        if address is not None:
            in_bucket = S3Blobs(Bucket(address, is_patient=True), read_board_id(directory))
            holds.enter_context(in_bucket.prevent_removal())
            sources.append(in_bucket)
        yield sources
