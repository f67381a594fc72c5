"""Finds texts that have remained on a disk."""

from pathlib import Path


def files_by_text(folder, texts):
    """Return the files below a folder that contain each text, in UTF-8 or in Chromium's UTF-16."""
    found = {}
    for path in filter(Path.is_file, Path(folder).rglob("*")):
        try:
            content = path.read_bytes()
        except FileNotFoundError:  # A running program has just removed it.
            continue
        for name, text in texts.items():
            if text.encode() in content or text.encode("utf-16-le") in content:
                found.setdefault(name, []).append(str(path.relative_to(folder)))
    return found
