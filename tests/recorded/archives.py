"""Unpacks the recordings."""

import tarfile


def unpack(archive, folder):
    with tarfile.open(archive) as packed:
        # Debian 12's Python has no filters, and later versions warn without one.
        packed.extraction_filter = getattr(tarfile, "data_filter", None)
        packed.extractall(folder)
