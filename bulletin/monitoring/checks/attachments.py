"""Checks that attachments have enough copies, and that the S3 store works."""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from bulletin.core.errors import N_
from bulletin.core.server.blobs.claim import FOREIGN_CLAIM
from bulletin.monitoring.checks.verdicts import Finding


def check_attachments(
    state: Mapping[str, Any], missing: Iterable[tuple[str, int | None]]
) -> Iterator[Finding]:
    """Judge a server's reply to ``GET /state``. The most severe finding comes first.

    :param missing: each server's name, with the number of attachments that it lacks, if known.
    """
    examples = state.get("examples_at_risk", ())
    lost = [file for file in examples if not file["copies"]]
    if lost:
        template = N_(
            "No running server has a complete copy of the attachments of these posts: {posts}. Start the "
            "missing servers. If that doesn't help, copy the folder 'files' of a restored backup into a "
            "server's directory, or delete the posts."
        )
        yield Finding("files_lost", "board", template, {"posts": _posts(lost)})
    if state.get("files_at_risk", 0) > len(lost):
        template = N_(
            "Some attachments ({number}) have fewer copies than a quorum, such as those of: {posts}. Keep all "
            "servers running until they have copied them."
        )
        values = {"number": state["files_at_risk"], "posts": _posts(examples[:5])}
        yield Finding("files_at_risk", "board", template, values)
    locations = state.get("files_locations", {})
    if len(set(locations.values())) > 1:
        template = N_(
            "The servers keep attachments in different places: {places}. Restart them with the same --files."
        )
        places = ", ".join(f"{name} ({place or 'files/'})" for name, place in sorted(locations.items()))
        yield Finding("files_locations", "board", template, {"places": places})
    if state.get("foreign_claim"):
        yield Finding("files_claimed", "board", FOREIGN_CLAIM, {"claim": state["foreign_claim"]})
    for server, number in missing:
        if number and number > len(lost):
            template = N_(
                "{server} lacks attachments ({number}), and is fetching them. If the number doesn't fall, check "
                "its disk space and its log file."
            )
            values = {"server": server, "number": number}
            yield Finding("files_missing", server, template, values)


def check_bucket(server: str, failure: Mapping[str, str] | None) -> Iterator[Finding]:
    """Judge the ``files_failure`` of a server's state or probe."""
    if failure:
        template = N_("{server} could not use the S3 store for attachments ({reason}). {problem}")
        values = {"reason": failure["reason"], "problem": failure["hint"]}
        yield Finding("files_unavailable", server, template, values)


def _posts(files: list[dict[str, Any]]) -> str:
    """Name the post of each file. A profile photo has no post, so give its owner and ``photo.jpg``."""
    return ", ".join(dict.fromkeys(f"{file['stream']} {file['seq'] or 'photo.jpg'}" for file in files))
