"""Unpacks the recordings."""

import tarfile


def unpack(archive, folder):
    with tarfile.open(archive) as packed:
        packed.extractall(folder)
