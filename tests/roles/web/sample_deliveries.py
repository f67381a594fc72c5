"""Deliveries in the shapes that GitHub, GitLab, Gitea and Forgejo document, with the posts that they cause."""

HUB, LAB, TEA = (f"https://{host}/acme/shop" for host in ("github.com", "lab.example", "tea.example"))
NONE, OLD = "0" * 40, "f" * 40


def commit(number, message=None):
    id_ = f"{number:07}".ljust(40, "a")
    return {
        "id": id_,
        "message": message or f"Change {number}\n\nWhy it changed.",
        "url": f"{HUB}/commit/{id_}",
        "author": {"name": "Ana", "email": "ana@example.org"},
        "modified": ["cart.py"],
    }


def github(event, **fields):
    repository = {"full_name": "acme/shop", "html_url": HUB, "private": False}
    return {"X-GitHub-Event": event}, {"repository": repository, "sender": {"login": "ana"}, **fields}


def gitea(event, **fields):
    repository = {
        "full_name": "acme/shop",
        "html_url": TEA,
        "private": False,
        "owner": {"visibility": "public"},
    }
    headers, body = github(event, **{"repository": repository} | fields)
    return headers | {"X-Gitea-Event": event}, body


def gitlab(event, **fields):
    project = {"path_with_namespace": "acme/shop", "web_url": LAB, "visibility_level": 20}
    return {"X-Gitlab-Event": f"{event} Hook"}, {"project": project, "user": {"username": "ana"}, **fields}


def pushed(commits, **fields):
    after = commits[-1]["id"] if commits else "e" * 40
    return {"ref": "refs/heads/main", "before": OLD, "after": after, "commits": commits} | fields


TOPIC = {"number": 7, "title": "Fix the cart", "html_url": f"{HUB}/7", "body": "Not posted."}
COMMENT = {"html_url": f"{HUB}/7#c", "body": "<!-- bot -->\n> Earlier\n\nLooks\ngood"}
RELEASE = {"name": "", "tag_name": "v1.0", "html_url": f"{HUB}/v1.0", "draft": False}
RUN = {
    "name": "CI",
    "run_number": 3,
    "head_branch": "main",
    "html_url": f"{HUB}/runs/9",
    "conclusion": "failure",
}
LAB_TOPIC = {"iid": 7, "title": "Fix the cart", "url": f"{LAB}/7", "description": "Not posted."}
NOTE = {"note": "Looks good", "url": f"{LAB}/7#n", "action": "create", "system": False}


def forgejo_run(event, status, stopped="2026-03-02T10:00:00Z"):
    run = {
        "workflow_id": "ci.yml",
        "index_in_repo": 3,
        "prettyref": "main",
        "html_url": RUN["html_url"],
        "trigger_user": {"login": "ana"},
        "repository": {"full_name": "acme/shop"},
        "status": status,
        "stopped": stopped,
    }
    action = "failure" if event == "action_run_failure" else "completed"
    return {"X-Forgejo-Event": event}, {"action": action, "run": run}


def _retitled(old_title, **fields):
    pull_request = TOPIC | {"state": "open", "draft": False} | fields
    return gitea(
        "pull_request", action="edited", pull_request=pull_request, changes={"title": {"from": old_title}}
    )


def _draft_changed(**change):
    merge_request = LAB_TOPIC | {"action": "update", "state": "opened", "draft": change["current"]}
    return gitlab("Merge Request", object_attributes=merge_request, changes={"draft": change})


_DRAFT = TOPIC | {"draft": True}
_READY = f"ana marked [pull request #7]({HUB}/7) as ready for review: Fix the cart"
_TWO = [commit(1), commit(2)]
_TWO_LINES = "\n- `0000001` Change 1\n- `0000002` Change 2"
_PULL = f"[pull request #7]({HUB}/7): Fix the cart"
_MERGE = f"[merge request !7]({LAB}/7): Fix the cart"
_FAILED = f"❌ [run #3]({HUB}/runs/9) by ana failed on `main`"

POSTED = (
    (github("ping", hook_id=1, zen="Keep it simple."), f"ana connected [this webhook]({HUB})"),
    (
        github("push", **pushed(_TWO, compare=f"{HUB}/c")),
        f"ana pushed [2 commits]({HUB}/c) to `main`{_TWO_LINES}",
    ),
    (
        github("push", **pushed(_TWO[:1], compare=f"{HUB}/c", forced=True)),
        f"ana force-pushed [1 commit]({HUB}/c) to `main`\n- `0000001` Change 1",
    ),
    (github("push", **pushed([], compare=f"{HUB}/c", after=NONE)), f"ana deleted [a branch]({HUB}): main"),
    (github("push", **pushed([], compare=f"{HUB}/c", forced=False)), f"ana moved [a branch]({HUB}/c): main"),
    (
        gitea(
            "push",
            **pushed([], ref="refs/tags/v1", before=NONE, compare_url=f"{TEA}/{NONE}...{OLD}"),
            head_commit={"url": f"{TEA}/{OLD}"},
        ),
        f"ana created [a tag]({TEA}/{OLD}): v1",
    ),
    (github("pull_request", action="opened", pull_request=TOPIC), f"ana opened {_PULL}"),
    (github("pull_request", action="closed", pull_request=TOPIC | {"merged": False}), f"ana closed {_PULL}"),
    (github("pull_request", action="closed", pull_request=TOPIC | {"merged": True}), f"ana merged {_PULL}"),
    (
        github("pull_request_review", action="submitted", pull_request=TOPIC, review={"state": "approved"}),
        f"ana approved {_PULL}",
    ),
    (github("issues", action="reopened", issue=TOPIC), f"ana reopened [issue #7]({HUB}/7): Fix the cart"),
    (
        github(
            "issue_comment", action="created", issue=TOPIC | {"pull_request": {"url": "x"}}, comment=COMMENT
        ),
        f"ana commented on [pull request #7]({HUB}/7#c): Fix the cart\n> Looks good",
    ),
    (
        github("commit_comment", action="created", comment=COMMENT | {"commit_id": OLD}),
        f"ana commented on [commit fffffff]({HUB}/7#c)\n> Looks good",
    ),
    (github("release", action="published", release=RELEASE), f"ana published [a release]({HUB}/v1.0): v1.0"),
    (github("workflow_run", action="completed", workflow_run=RUN), f"{_FAILED}: CI"),
    (
        gitea("push", **pushed(_TWO, compare_url=f"{TEA}/c", total_commits=9) | {"commits": _TWO[::-1]}),
        f"ana pushed [9 commits]({TEA}/c) to `main`{_TWO_LINES}",
    ),
    (
        gitea("pull_request_rejected", action="reviewed", pull_request=TOPIC, review={"content": "Too slow"}),
        f"ana requested changes to {_PULL}",
    ),
    (forgejo_run("action_run_failure", "failure"), f"{_FAILED}: ci.yml"),
    (forgejo_run("workflow_run_failure", "failure", stopped="2026-03-02T11:00:00Z"), f"{_FAILED}: ci.yml"),
    (
        github("push", **pushed([], compare=f"{HUB}/c", forced=True)),
        f"ana force-pushed [a branch]({HUB}/c): main",
    ),
    (gitea("push", **pushed([], compare_url=f"{TEA}/c")), f"ana force-pushed [a branch]({TEA}/c): main"),
    (
        gitlab("Push", **pushed([])),
        f"ana force-pushed [a branch]({LAB}/-/compare/ffffffffffff...eeeeeeeeeeee): main",
    ),
    (
        gitea(
            "push",
            **pushed(_TWO, before=NONE, compare_url="https://tea.example/"),
            head_commit={"url": f"{TEA}/{OLD}"},
        ),
        f"ana pushed [2 commits]({TEA}/{OLD}) to `main`{_TWO_LINES}",
    ),
    (
        gitea("push", **pushed(_TWO, before=NONE, total_commits=10, compare_url=f"{TEA}/c")),
        f"ana created [a branch]({TEA}/c): main{_TWO_LINES}",
    ),
    (
        gitea("push", **pushed(_TWO, total_commits=10, compare_url=f"{TEA}/c")),
        f"ana pushed [10 commits]({TEA}/c) to `main`{_TWO_LINES}",
    ),
    (gitea("push", **pushed([commit(1)], before=commit(1)["id"])), f"ana connected [this webhook]({TEA})"),
    (gitea("delete", ref="cart", ref_type="branch"), f"ana deleted [a branch]({TEA}): cart"),
    (github("pull_request", action="ready_for_review", pull_request=TOPIC), _READY),
    (_retitled("[wip] Fix the cart"), _READY),
    # The server has a prefix of its own for drafts, whose removal would go unnoticed.
    (gitea("pull_request", action="opened", pull_request=_DRAFT), f"ana opened {_PULL}"),
    (
        _draft_changed(previous=True, current=False),
        f"ana marked [merge request !7]({LAB}/7) as ready for review: Fix the cart",
    ),
    (
        gitlab("Push", **pushed(_TWO, total_commits_count=30), user=None, user_username="ana"),
        f"ana pushed [30 commits]({LAB}/-/compare/ffffffffffff...0000002aaaaa) to `main`{_TWO_LINES}",
    ),
    (
        gitlab("Tag Push", **pushed([], ref="refs/tags/v1.0", before=NONE)),
        f"ana created [a tag]({LAB}/-/commits/v1.0): v1.0",
    ),
    (gitlab("Merge Request", object_attributes=LAB_TOPIC | {"action": "merge"}), f"ana merged {_MERGE}"),
    (gitlab("Merge Request", object_attributes=LAB_TOPIC | {"action": "approved"}), f"ana approved {_MERGE}"),
    (
        gitlab("Issue", object_attributes=LAB_TOPIC | {"action": "open", "confidential": False}),
        f"ana opened [issue #7]({LAB}/7): Fix the cart",
    ),
    (
        gitlab("Note", object_attributes=NOTE, merge_request=LAB_TOPIC),
        f"ana commented on [merge request !7]({LAB}/7#n): Fix the cart",
    ),
    (
        gitlab("Release", action="create", name="Spring", url=f"{LAB}/v1", user=None),
        f"[a release]({LAB}/v1) was published: Spring",
    ),
    (
        gitlab("Pipeline", object_attributes={"id": 31, "ref": "main", "status": "failed"}),
        f"❌ [run #31]({LAB}/-/pipelines/31) by ana failed on `main`",
    ),
)

NOISE = (
    github("star", action="created"),
    github("an_event_of_the_future"),
    github("issues", action="labeled", issue=TOPIC),
    github("pull_request", action="synchronize", pull_request=TOPIC),
    github("issue_comment", action="edited", issue=TOPIC, comment=COMMENT),
    github("release", action="created", release=RELEASE),
    github("workflow_run", action="completed", workflow_run=RUN | {"conclusion": "success"}),
    github("workflow_job", action="completed", workflow_job=RUN),
    github("push", **pushed(_TWO, ref="refs/notes/commits")),
    github("push", **pushed(_TWO, ref=f"refs/heads/gh-readonly-queue/main/pr-7-{OLD}")),
    gitlab("Merge Request", object_attributes=LAB_TOPIC | {"action": "update"}),
    gitlab("Note", object_attributes=NOTE | {"action": "update"}, issue=LAB_TOPIC),
    gitlab("Note", object_attributes=NOTE | {"system": True}, issue=LAB_TOPIC),
    gitlab("Pipeline", object_attributes={"id": 31, "status": "success"}),
    gitea("push", **pushed(_TWO, ref="refs/heads/gitea-merge-queue/main/pr-7")),
    gitea("delete", ref="gitea-merge-queue/main/pr-7", ref_type="branch"),
    gitea("delete", ref="v1", ref_type="tag"),  # These two also arrive as pushes.
    github("delete", ref="cart", ref_type="branch"),
    forgejo_run("action_run_failure", "cancelled"),
    forgejo_run("action_run_failure", "skipped"),
    forgejo_run("workflow_run_cancelled", "cancelled"),
    github("pull_request", action="opened", pull_request=_DRAFT),
    github("pull_request", action="reopened", pull_request=_DRAFT),
    gitea("pull_request", action="opened", pull_request=_DRAFT | {"title": "WIP: Fix the cart"}),
    _retitled("Fix the crat"),
    _retitled("WIP: Fix the crat", draft=True),
    _retitled("WIP: Fix the cart", state="closed"),
    gitlab("Merge Request", object_attributes=LAB_TOPIC | {"action": "open", "draft": True}),
    _draft_changed(previous=False, current=True),
    gitlab("Job", build_status="failed"),
)

SECRET = (
    gitlab("Confidential Issue", object_attributes=LAB_TOPIC | {"action": "open"}),
    gitlab("Issue", object_attributes=LAB_TOPIC | {"action": "open", "confidential": True}),
    gitlab("Confidential Note", object_attributes=NOTE, issue=LAB_TOPIC),
    gitlab("Note", event_type="confidential_note", object_attributes=NOTE, issue=LAB_TOPIC),
    gitlab("Note", object_attributes=NOTE, issue=LAB_TOPIC | {"confidential": True}),
    gitlab("Note", object_attributes=NOTE | {"internal": True}, merge_request=LAB_TOPIC),
    gitlab("Note", object_attributes=NOTE, snippet={"title": "Keys", "visibility_level": 0}),
    gitea("release", action="published", release=RELEASE | {"draft": True}),
    github("repository_advisory", action="reported", repository_advisory={"summary": "A hole"}),
)
