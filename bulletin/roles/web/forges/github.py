"""Reads the deliveries of GitHub, and those that Gitea and Forgejo send in nearly the same format."""

from typing import Final

import attrs

from bulletin.roles.web.forges.activity import Action, Activity, Origin, Thing, push
from bulletin.roles.web.forges.fields import Fields

CHANGES: Final = {
    "opened": Action.OPENED,
    "reopened": Action.REOPENED,
    "ready_for_review": Action.READY,
    "closed": Action.CLOSED,
}
_VERDICTS: Final = {
    "approved": Action.APPROVED,
    "changes_requested": Action.REJECTED,
    "pull_request_approved": Action.APPROVED,
    "pull_request_rejected": Action.REJECTED,
}
"""GitHub has the verdict in the review's state, and Gitea in the event."""

_NO_COMMIT: Final = "0" * 12
"""A comparison with this id, as for a new tag, leads nowhere."""

_FAILURES: Final = ("failure", "timed_out", "startup_failure")


def origin(delivery: Fields) -> Origin:
    repository = delivery["repository"] or delivery["run.repository"]
    # A server other than github.com may require a login, and still call its repositories public. No delivery
    # says whether it does.
    is_on_github_com = repository.text("html_url").startswith("https://github.com/")
    return Origin(
        repository.text("full_name") or delivery.text("organization.login"),
        delivery.text("sender.login", "pusher.login", "pusher.name", "run.trigger_user.login"),
        is_public=is_on_github_com and repository["private"].value is False,
    )


def activity(event: str, delivery: Fields) -> Activity | None:
    """Return what a delivery reports, or None if that is not worth a post."""
    match event, delivery.text("action"):
        case "push", _:
            return _push(delivery)
        case "pull_request", "closed" if delivery["pull_request.merged"]:
            return about_topic(Action.MERGED, delivery)
        case "pull_request", "opened" | "reopened" if delivery["pull_request.draft"]:
            return None
        case "pull_request" | "issues", action if action in CHANGES:
            return about_topic(CHANGES[action], delivery)
        case ("pull_request_review", "submitted") | (_, "reviewed"):
            return _review(event, delivery)
        case (
            "issue_comment" | "pull_request_review_comment" | "discussion_comment" | "commit_comment",
            "created",
        ):
            return _comment(delivery)
        case "release", "published" if not delivery["release.draft"]:
            title = delivery.text("release.name", "release.tag_name")
            return Activity(Action.PUBLISHED, Thing.RELEASE, delivery.text("release.html_url"), title=title)
        case "workflow_run", "completed" if delivery.text("workflow_run.conclusion") in _FAILURES:
            return failure(delivery, "workflow_run", delivery.text("workflow_run.name", "workflow.name"))
        case "ping", _:
            url = delivery.text("repository.html_url")
            return Activity(Action.CONNECTED, Thing.WEBHOOK, url, key=f"ping {delivery.text('hook_id')}")
    return None


def _push(delivery: Fields) -> Activity | None:
    url, repository = delivery.text("compare", "compare_url"), delivery.text("repository.html_url")
    # For a repository's first push, Gitea has nothing to compare, and sends the address of its front page.
    if not url.startswith(f"{repository}/") or _NO_COMMIT in url or not delivery.text("after").strip("0"):
        url = delivery.text("head_commit.url")
    return push(delivery, delivery.count("total_commits"), url or repository)


def about_topic(action: Action, delivery: Fields) -> Activity:
    """Describe an action on the delivery's pull request, issue or discussion."""
    topic = delivery["pull_request"] or delivery["issue"] or delivery["discussion"]
    if delivery["pull_request"] or topic["pull_request"]:
        thing = Thing.PULL_REQUEST
    else:
        thing = Thing.DISCUSSION if delivery["discussion"] else Thing.ISSUE
    return Activity(action, thing, topic.text("html_url"), topic.text("number"), topic.text("title"))


def _review(event: str, delivery: Fields) -> Activity:
    review = delivery["review"]
    action = _VERDICTS.get(review.text("state").lower() or event, Action.REVIEWED)
    about = about_topic(action, delivery)
    return attrs.evolve(
        about,
        url=review.text("html_url") or about.url,
        comment=review.text("body"),
        key=_review_key(review.text("id")) if action is Action.REVIEWED else "",
    )


def _comment(delivery: Fields) -> Activity:
    comment, about = delivery["comment"], about_topic(Action.COMMENTED, delivery)
    if not about.name and (commit := comment.text("commit_id")):
        about = attrs.evolve(about, thing=Thing.COMMIT, name=commit[:7])
    return attrs.evolve(
        about,
        url=comment.text("html_url") or about.url,
        comment=comment.text("body"),
        key=_review_key(comment.text("pull_request_review_id")),
    )


def _review_key(id_: str) -> str:
    """GitHub delivers a review and each of its comments, even if it has only one. They share one post."""
    return id_ and f"review {id_}"


def failure(delivery: Fields, field: str, workflow: str) -> Activity:
    """Describe the failed run in a field of the delivery."""
    run = delivery[field]
    number, branch = run.text("run_number", "index_in_repo"), run.text("head_branch", "prettyref")
    branch = branch or run.text("head_sha", "commit_sha")[:7]
    source = run.text("head_repository.full_name")
    if source not in {"", delivery.text("repository.full_name")}:  # Anybody's fork has a main branch too.
        branch = f"{source.partition('/')[0]}:{branch}"
    return Activity(Action.FAILED, Thing.RUN, run.text("html_url"), number, workflow, branch=branch)
