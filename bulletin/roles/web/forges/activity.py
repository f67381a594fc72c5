"""Describes what has happened in a repository, and words the post about it.

A post has one link, since the page shows the host after each. Its label is ours, because the board refuses
labels such as "Update README.md".
"""

import re
from enum import StrEnum
from typing import Final

from bulletin.core.errors import N_
from bulletin.core.formatting.links import host_of, url_starts
from bulletin.core.value_class import value
from bulletin.i18n import Language
from bulletin.roles.web.forges.fields import Fields
from bulletin.roles.web.slack.marks import BOLD, inline_code, labelled, literal, quiet, styled
from bulletin.roles.web.slack.post import to_post

MERGE_QUEUE_PREFIXES: Final = ("gh-readonly-queue/", "gitea-merge-queue/")
"""A merge queue creates and deletes a branch for each pull request, which is noise."""

COMMITS_MAX: Final = 5
_LINE_MAX: Final = 100
_QUOTE_MAX: Final = 160

_URL: Final = re.compile(r"https?://\S{1,2000}")
_REF: Final = re.compile("refs/(heads|tags)/(.+)")

_HIDDEN_IN_COMMENT: Final = re.compile(
    r"<!--.*?(?:-->|\Z)|^>.*?$|<img\s[^<>]*+>|!\[[^\[\]]*+\]\([^()]*+\)", re.DOTALL | re.MULTILINE
)
"""Matches what is not the person's words: an HTML comment, a quoted line, and a picture."""


class Action(StrEnum):
    """The sentence of a post."""

    OPENED = N_("{person} opened {thing}")
    REOPENED = N_("{person} reopened {thing}")
    READY = N_("{person} marked {thing} as ready for review")
    CLOSED = N_("{person} closed {thing}")
    MERGED = N_("{person} merged {thing}")
    APPROVED = N_("{person} approved {thing}")
    REJECTED = N_("{person} requested changes to {thing}")
    REVIEWED = N_("{person} reviewed {thing}")
    COMMENTED = N_("{person} commented on {thing}")
    PUBLISHED = N_("{person} published {thing}")
    RELEASED = N_("{thing} was published")
    FAILED = N_("❌ {thing} by {person} failed on {branch}")
    PUSHED = N_("{person} pushed {thing} to {branch}")
    FORCED = N_("{person} force-pushed {thing} to {branch}")
    CREATED = N_("{person} created {thing}")
    MOVED = N_("{person} moved {thing}")
    REWOUND = N_("{person} force-pushed {thing}")
    DELETED = N_("{person} deleted {thing}")
    CONNECTED = N_("{person} connected {thing}")


class Thing(StrEnum):
    """The label of a post's link."""

    PULL_REQUEST = N_("pull request #{name}")
    MERGE_REQUEST = N_("merge request !{name}")
    ISSUE = N_("issue #{name}")
    DISCUSSION = N_("discussion #{name}")
    COMMIT = N_("commit {name}")
    RUN = N_("run #{name}")
    RELEASE = N_("a release")
    BRANCH = N_("a branch")
    TAG = N_("a tag")
    WEBHOOK = N_("this webhook")


@value
class Activity:
    """An event that is worth a post.

    :param thing: what the link leads to, or the number of pushed commits.
    :param name: the thing's number.
    :param comment: what the person wrote.
    :param commits: the ids and messages of the newest commits, oldest first.
    :param key: if not empty, only the first activity with this key is posted.
    """

    action: Action
    thing: Thing | int
    url: str
    name: str = ""
    title: str = ""
    comment: str = ""
    branch: str = ""
    commits: tuple[tuple[str, str], ...] = ()
    key: str = ""


@value
class Origin:
    """Where an activity happened, and who caused it.

    :param is_public: whether it is certain that anybody may read the repository. Only then is a comment
        quoted, since a channel has other readers, and keeps what the comment's author deletes.
    """

    repository: str
    person: str
    is_public: bool


def push(delivery: Fields, total: int, url: str) -> Activity | None:
    """Describe a push, whose other fields are the same on all forges.

    :param total: the number of commits, if the delivery lists only some.
    """
    ref = _REF.fullmatch(delivery.text("ref"))
    if ref is None or ref[2].startswith(MERGE_QUEUE_PREFIXES):
        return None
    after, commits = delivery.text("after"), delivery.each("commits")
    total = max(total, len(commits))
    if ref[1] == "tags" or not total:
        thing = Thing.TAG if ref[1] == "tags" else Thing.BRANCH
        return Activity(_action_without_commits(delivery, thing), thing, url, title=ref[2])
    if commits and commits[0].text("id") == after:  # Gitea lists the newest first.
        commits.reverse()
    newest = tuple((each.text("id"), each.text("message")) for each in commits[-COMMITS_MAX:])
    action = Action.FORCED if delivery["forced"] else Action.PUSHED
    return Activity(action, total, url, branch=ref[2], commits=newest)


def _action_without_commits(delivery: Fields, thing: Thing) -> Action:
    if not delivery.text("after").strip("0"):
        return Action.DELETED
    if not delivery.text("before").strip("0"):
        return Action.CREATED
    # Only GitHub says whether a push was forced. Elsewhere, a branch that gains no commit has gone back.
    is_forced = delivery["forced"].value is not False
    return Action.REWOUND if is_forced and thing is Thing.BRANCH else Action.MOVED


def post_text(origin: Origin, activity: Activity, language: Language) -> str:
    """Return the post, in which nothing from the forge is markup or a mention."""
    if isinstance(activity.thing, int):
        label = language.count("{number} commit", "{number} commits", activity.thing)
    else:
        label = language.translate(activity.thing.value, name=_text(activity.name) or "?")
    is_link = _URL.fullmatch(activity.url) and host_of(activity.url)
    sentence = language.translate(
        activity.action.value,
        person=_text(origin.person) or language.translate(N_("somebody")),
        thing=labelled(label, activity.url) if is_link else label,
        branch=inline_code(_shortened(activity.branch, _LINE_MAX)) or "?",
    )
    # No line begins with a text from the forge, which could make it a list or a heading.
    lines = [f"[{styled(_text(origin.repository), BOLD)}] {sentence}"]
    if title := _text(activity.title):
        lines[0] += f": {title}"
    for id_, message in activity.commits:
        subject = _text(message.partition("\n")[0])
        lines.append(f"- {inline_code(_shortened(id_[:7], _LINE_MAX) or '?')} {subject}".rstrip())
    if origin.is_public and (quote := _text(_HIDDEN_IN_COMMENT.sub("", activity.comment), _QUOTE_MAX)):
        lines.append(f"> {quote}")
    return to_post(quiet("\n".join(lines)))


def _text(text: str, length_max: int = _LINE_MAX) -> str:
    return literal(_shortened(text, length_max))


def _shortened(text: str, length_max: int) -> str:
    """Return a text as one line of limited length. A URL is never cut, which would make it another one."""
    line = " ".join(text.split())
    if len(line) <= length_max:
        return line
    head, space, word = line[: length_max + 1].rpartition(" ")
    is_cut_anywhere = len(head) < length_max // 2 and not url_starts(word)
    return f"{line[:length_max]}…" if is_cut_anywhere else f"{head}{space}…"
