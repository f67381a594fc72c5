"""Words the notes that the board puts into a user's own conversation."""

from collections.abc import Callable, Iterable
from urllib.parse import quote

from bulletin.core.board.access.permissions import may_read
from bulletin.core.board.board_settings import BoardSettings
from bulletin.core.board.commands import AuthMethod
from bulletin.core.board.model import Post, StreamKind
from bulletin.core.board.setting_values import WaitingPost
from bulletin.core.board.settings import PAGE_URL, TITLE
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.errors import CODE_BY_WIRE_NAME, N_, REASON_BY_WIRE_NAME, Code, Refusal

Translate = Callable[[str], str]

Translator = Callable[[str], Translate]
"""Returns the function that translates English texts for a language tag."""


def only_english(_language: str) -> Translate:
    return N_


def reminder_of(settings: BoardSettings, post: Post, user: str, translate: Translate) -> str:
    """Return a reminder's text. It has no quote, which would outlast the post's deletion."""
    if post.kind is StreamKind.CHANNEL:
        place = f"{quote(post.stream, safe='')}/{post.seq}"
    else:
        place = f"@{quote(post.user if post.stream == user else post.stream, safe='')}/{post.clock}"
    page = settings.get(PAGE_URL)
    link = f"{page.rstrip('/')}/#{place}" if page else f"#{place}"
    return translate(N_("Reminder: {link}")).format(link=link)


def refusal_of(problem: str) -> Refusal:
    """Return the refusal that a `WaitingPost.problem` names."""
    reason = REASON_BY_WIRE_NAME.get(problem)
    return Refusal(Code.FORBIDDEN, reason=reason) if reason else Refusal(CODE_BY_WIRE_NAME[problem])


def unsent_note(
    settings: BoardSettings, user: str, posts: Iterable[WaitingPost], translate: Translate
) -> str:
    """Return the note that says why posts were not sent. It quotes none, since they may yet be cancelled."""
    lines = dict.fromkeys(_describe_unsent(settings, user, post, translate) for post in posts)
    advice = translate(N_("The text is kept among your scheduled posts. You can send, edit or cancel it."))
    return "\n".join([*lines, advice])


def _describe_unsent(settings: BoardSettings, user: str, post: WaitingPost, translate: Translate) -> str:
    if post.inbox:
        place = post.stream if post.stream == ERASED_NAME else settings.users.display_name(post.stream)
    elif settings.groups.is_group(post.stream):
        place = translate(N_("a group conversation"))
    else:
        # A former member must not learn a private channel's new title.
        is_readable = may_read(settings, user, AuthMethod.TOKEN, StreamKind.CHANNEL, post.stream)
        place = f"#{(is_readable and settings.get(TITLE, post.stream)) or post.stream}"
    sentence = (
        N_("Your scheduled post for {place} was not sent. {problem}")
        if post.is_stopped
        else N_("Your weekly post for {place} was skipped, and goes on at its next time. {problem}")
    )
    return translate(sentence).format(place=place, problem=refusal_of(post.problem).translated(translate))
