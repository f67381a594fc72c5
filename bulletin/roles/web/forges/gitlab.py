"""Reads GitLab's deliveries."""

from typing import Final
from urllib.parse import quote

from bulletin.roles.web.forges.activity import Action, Activity, Origin, Thing, push
from bulletin.roles.web.forges.fields import Fields

_CHANGES: Final = {
    "open": Action.OPENED,
    "reopen": Action.REOPENED,
    "close": Action.CLOSED,
    "merge": Action.MERGED,
    "approval": Action.APPROVED,
    "approved": Action.APPROVED,  # the last approval that was required
}
_TOPICS: Final = {"merge_request": Thing.MERGE_REQUEST, "issue": Thing.ISSUE, "commit": Thing.COMMIT}
"""The objects whose comments are posted. Snippets are omitted, since they may be private in a public project."""

_SECRET_FLAGS: Final = ("object_attributes.confidential", "object_attributes.internal", "issue.confidential")


def origin(delivery: Fields) -> Origin:
    return Origin(
        delivery.text("project.path_with_namespace", "project.name"),
        delivery.text("user.username", "user_username", "user.name", "user_name"),
        is_public=False,  # A server that requires a login may call its projects public too.
    )


def activity(event: str, delivery: Fields) -> Activity | None:
    """Return what a delivery reports, or None if that is not worth a post, or is confidential."""
    if delivery.text("event_type").startswith("confidential") or any(
        delivery[each] for each in _SECRET_FLAGS
    ):
        return None
    subject = delivery["object_attributes"]
    match event, subject.text("action"):
        case "Push Hook" | "Tag Push Hook", _:
            return push(delivery, delivery.count("total_commits_count"), _push_url(delivery))
        case "Merge Request Hook", "open" | "reopen" if subject["draft"]:
            return None
        case "Merge Request Hook", "update" if _has_become_ready(delivery):
            return _about_topic(Action.READY, Thing.MERGE_REQUEST, subject)
        case "Merge Request Hook" | "Issue Hook", action if action in _CHANGES:
            thing = Thing.ISSUE if event == "Issue Hook" else Thing.MERGE_REQUEST
            return _about_topic(_CHANGES[action], thing, subject)
        case "Note Hook", "create" | "" if not subject["system"]:
            return _comment(delivery, subject)
        case "Release Hook", _ if delivery.text("action") == "create":
            title = delivery.text("name", "tag")  # GitLab doesn't say who published it.
            return Activity(Action.RELEASED, Thing.RELEASE, delivery.text("url"), title=title)
        case "Pipeline Hook", _ if subject.text("status") == "failed":
            id_ = subject.text("id")
            url = subject.text("url") or f"{delivery.text('project.web_url')}/-/pipelines/{id_}"
            return Activity(
                Action.FAILED, Thing.RUN, url, id_, subject.text("name"), branch=subject.text("ref")
            )
    return None


def _about_topic(action: Action, thing: Thing, topic: Fields) -> Activity:
    return Activity(action, thing, topic.text("url"), topic.text("iid"), topic.text("title"))


def _has_become_ready(delivery: Fields) -> bool:
    is_ready = delivery.text("object_attributes.state") == "opened" and not delivery["changes.draft.current"]
    return is_ready and bool(delivery["changes.draft.previous"])


def _push_url(delivery: Fields) -> str:
    project, before, after = map(delivery.text, ("project.web_url", "before", "after"))
    if not after.strip("0"):
        return project
    if before.strip("0"):
        return f"{project}/-/compare/{before[:12]}...{after[:12]}"
    return f"{project}/-/commits/{quote(delivery.text('ref').split('/', 2)[-1])}"


def _comment(delivery: Fields, note: Fields) -> Activity | None:
    for field, thing in _TOPICS.items():
        if topic := delivery[field]:
            name = topic.text("id")[:7] if thing is Thing.COMMIT else topic.text("iid")
            return Activity(Action.COMMENTED, thing, note.text("url"), name, topic.text("title"))
    return None
