"""Reads the deliveries of Gitea and Forgejo where they differ from GitHub's."""

from typing import Final

import attrs

from bulletin.roles.web.forges import github
from bulletin.roles.web.forges.activity import MERGE_QUEUE_PREFIXES, Action, Activity, Thing
from bulletin.roles.web.forges.fields import Fields

_DRAFT_PREFIXES: Final = ("WIP:", "[WIP]")
"""The default prefixes of a title that make a pull request a draft.

No event says that a draft has become ready. The only sign is an edit that removes the prefix from the title.
"""

_NEW_BRANCH_COMMITS_MAX: Final = 10
"""Gitea stops counting a new branch's commits at this number."""

origin: Final = github.origin


def activity(event: str, delivery: Fields) -> Activity | None:
    """Return what a delivery reports, or None if that is not worth a post."""
    match event, delivery.text("action"):
        case "push", _:
            return _push(delivery)
        case "delete", _ if delivery.text("ref_type") == "branch":  # A deleted tag arrives as a push too.
            branch, url = delivery.text("ref"), delivery.text("repository.html_url")
            is_noise = branch.startswith(MERGE_QUEUE_PREFIXES)
            return None if is_noise else Activity(Action.DELETED, Thing.BRANCH, url, title=branch)
        case "pull_request", "opened" | "reopened" as action:
            # A server can configure other prefixes. We wouldn't notice when such a draft becomes ready, so it
            # is announced at once.
            is_draft = delivery["pull_request.draft"] and _has_draft_prefix(delivery, "pull_request.title")
            return None if is_draft else github.about_topic(github.CHANGES[action], delivery)
        case "pull_request", "edited" if _has_become_ready(delivery):
            return github.about_topic(Action.READY, delivery)
        case "action_run_failure" | "workflow_run_failure", _:
            return _failure(delivery)
    return github.activity(event, delivery)


def _push(delivery: Fields) -> Activity | None:
    before = delivery.text("before")
    if before == delivery.text("after"):  # The button that tests a webhook invents this push.
        return Activity(Action.CONNECTED, Thing.WEBHOOK, delivery.text("repository.html_url"))
    push = github.activity("push", delivery)
    if push is not None and push.thing == _NEW_BRANCH_COMMITS_MAX and not before.strip("0"):
        return attrs.evolve(push, action=Action.CREATED, thing=Thing.BRANCH, title=push.branch)
    return push


def _has_draft_prefix(delivery: Fields, field: str) -> bool:
    return delivery.text(field).upper().startswith(_DRAFT_PREFIXES)


def _has_become_ready(delivery: Fields) -> bool:
    is_ready = delivery.text("pull_request.state") == "open" and not delivery["pull_request.draft"]
    return is_ready and _has_draft_prefix(delivery, "changes.title.from")


def _failure(delivery: Fields) -> Activity | None:
    run = delivery["run"]
    if run.text("status") != "failure":  # Forgejo's older event also reports cancelled and skipped runs.
        return None
    # ``action_run_failure`` and ``workflow_run_failure`` may both report the same attempt, which needs only
    # one post. Attempts have no number, so the time at which each one ended tells them apart.
    key = f"run {run.text('html_url')} {run.text('stopped')}"
    return attrs.evolve(github.failure(delivery, "run", run.text("workflow_id")), key=key)
