"""Renders the index and the conversations of an export as self-contained HTML without scripts."""

import zlib
from collections import OrderedDict
from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from importlib.resources import files
from pathlib import PurePosixPath
from string import Template
from typing import Final
from urllib.parse import quote

import attrs

from bulletin.cli.export.directory import CHANNELS, INDEX, PERSONAL_DATA, PRIVATE, Conversation
from bulletin.cli.export.markup import Html, element, escaped, format_text, start_tag
from bulletin.cli.output import Printer, describe_poll, format_time, poll_results
from bulletin.client.attachments import format_size
from bulletin.core.board.model import File, Poll
from bulletin.core.board.text.reply_mention import reply_mention
from bulletin.core.errors import N_
from bulletin.core.formatting.direction import direction
from bulletin.core.formatting.names import delimited
from bulletin.core.formatting.plain import plain_preview
from bulletin.core.wire.publications import Published, visible_text
from bulletin.i18n import Language

QUOTED_POSTS_MAX: Final = 2000
"""A reply quotes its original if that is among this many preceding posts. Otherwise it only links to it."""

EXCERPT_CHARACTERS_MAX: Final = 150

_PICTURE_TYPES: Final = frozenset({"image/png", "image/jpeg", "image/gif", "image/webp", "image/avif"})

_SEPARATOR: Final = " · "


def describe_totals(language: Language, conversation: Conversation) -> str:
    """Return the numbers of a conversation's posts and attachments, in words."""
    totals = [language.count("{number} post", "{number} posts", conversation.posts)]
    if conversation.files:
        totals.append(language.count("{number} attachment", "{number} attachments", conversation.files))
    return ", ".join(totals)


def render_index(
    show: Printer,
    title: str,
    conversations: Sequence[Conversation],
    now: float,
    *,
    has_personal_data: bool = False,
) -> str:
    """Return the page that links to all conversations."""
    parts = [_head(show, title), element("header", element("h1", title)), start_tag("main")]
    if has_personal_data:
        label = show.translate(N_("Profile, devices, memberships, reactions, votes and settings"))
        parts.append(element("p", element("a", label, href=PERSONAL_DATA)))
    for folder, heading in ((CHANNELS, N_("Channels")), (PRIVATE, N_("Private conversations"))):
        items = [_index_item(show, each) for each in conversations if each.folder == folder]
        if items:
            parts += [element("h2", show.translate(heading)), element("ul", *items, class_="conversations")]
    return "\n".join((*parts, _foot(show, now)))


def _index_item(show: Printer, conversation: Conversation) -> Html:
    details = describe_totals(show.language, conversation)
    if conversation.posts:
        details += _SEPARATOR + format_time(conversation.last, show.zone).partition(" ")[0]
    name = element("span", *_heading(conversation))
    return element("li", element("a", name, element("small", details), href=_url(conversation.path(".html"))))


class ConversationPage:
    """Renders a conversation piece by piece, in bounded memory: `begin`, `post` for each post, then `end`.

    :param display_names: the display names of the users who have one.
    :param pinned: the numbers of the channel's pinned posts.
    """

    def __init__(
        self,
        show: Printer,
        conversation: Conversation,
        display_names: Mapping[str, str],
        pinned: Sequence[int],
    ) -> None:
        self._pinned = pinned
        self._show = show
        self._conversation = conversation
        self._display_names = display_names
        self._day = ""
        self._excerpts: OrderedDict[int, tuple[str, str]] = OrderedDict()
        """The user name of each recent post's author, and the beginning of its text."""

    def begin(self) -> str:
        conversation = self._conversation
        header = element(
            "header",
            element("nav", element("a", self._show.translate(N_("All conversations")), href=f"../{INDEX}")),
            element("h1", *_heading(conversation)),
            element("div", *format_text(conversation.topic), class_="text", dir=direction(conversation.topic))
            if conversation.topic
            else "",
        )
        return f"{_head(self._show, conversation.label)}{header}\n<main>\n"

    def post(self, post: Published, paths: Sequence[PurePosixPath | None]) -> str:
        """Return the markup of the next post, and warn if it is only a placeholder.

        :param paths: where each attachment is saved, or None if it was no longer available.
        """
        if post.unreadable:
            message = N_(
                "Post #{seq} in {channel} can't be read, so the export has a placeholder for it. "
                "Tell the board's operator."
            )
            self._show.notice(message, seq=post.seq, channel=self._conversation.label)
        day, _, time = format_time(post.written, self._show.zone).partition(" ")
        heading = "" if day == self._day else element("h2", day, class_="day")
        self._day = day
        cursor, author = self._conversation.cursor(post), self._name(post.user)
        text = self._text(post)
        if post.deleted:
            text = self._show.translate(N_("(deleted)"))
        article = element(
            "article",
            self._header(post, time),
            *self._body(post, text, paths),
            id=str(cursor),
            data_initials="".join(word[0] for word in author.split()[:2]).upper(),
            style=f"--hue:{zlib.crc32(post.user.encode()) % 360}",
        )
        excerpt = plain_preview(text).strip() or ", ".join(file.name for file in post.files)
        self._excerpts[cursor] = post.user, " ".join(excerpt.split())[:EXCERPT_CHARACTERS_MAX]
        if len(self._excerpts) > QUOTED_POSTS_MAX:
            self._excerpts.popitem(last=False)
        return f"{heading}{article}\n"

    def end(self, now: float) -> str:
        empty = element("p", self._show.translate(N_("There are no messages yet.")))
        return ("" if self._day else empty) + _foot(self._show, now)

    def _name(self, user: str) -> str:
        return self._display_names.get(user, user)

    def _name_list(self, users: Sequence[str]) -> Html:
        return element("small", ", ".join(delimited(self._name(user)) for user in users))

    def _text(self, post: Published) -> str:
        if post.channel and post.reply in self._excerpts and not post.reply_mention:  # as in an old export
            author, _ = self._excerpts[post.reply]
            hidden = reply_mention(post.message or "", author, post.mentions or (), self._name)
            post = attrs.evolve(post, reply_mention=hidden)
        return visible_text(post)

    def _header(self, post: Published, time: str) -> Html:
        details = [f"@{delimited(post.user)}"] if self._name(post.user) != post.user else []
        details += [self._show.translate(N_("bot"))] if post.bot else []
        details += [self._show.translate(N_("imported"))] if post.imported else []
        details += [time[:5]] if self._conversation.private else [time[:5], f"#{post.seq}"]
        details += [self._show.translate(N_("pinned"))] if post.seq in self._pinned else []
        if post.edited is not None and not post.deleted:
            details.append(self._show.translate(N_("(edited)")))
        link = element("a", _SEPARATOR.join(details), href=f"#{self._conversation.cursor(post)}")
        role = N_("Administrator") if post.by_administrator else N_("Teacher") if post.by_teacher else ""
        badge = element("span", self._show.translate(role), class_="badge") if role else ""
        resolved = element("span", self._show.resolution(post), class_="resolved") if post.resolved else ""
        return element(
            "header", element("b", self._name(post.user), dir="auto"), badge, element("small", link), resolved
        )

    def _body(self, post: Published, text: str, paths: Sequence[PurePosixPath | None]) -> Iterator[Html]:
        if post.deleted:
            yield element("div", text, class_="deleted")
            return
        if post.reply:
            user, excerpt = self._excerpts.get(post.reply, ("", f"#{post.reply}"))
            author = element("b", self._name(user) or "↩")
            yield element("a", author, " ", excerpt, class_="reply", href=f"#{post.reply}")
        yield element("div", *format_text(text), class_="text", dir=direction(text))
        if post.poll:
            yield self._poll(post.poll)
        if post.files:
            yield element("ul", *map(self._attachment, post.files, paths, strict=False), class_="files")
        if post.reactions:
            reactions = (
                element("li", f"{emoji} ", self._name_list(users)) for emoji, users in post.reactions
            )
            yield element("ul", *reactions, class_="reactions")

    def _poll(self, poll: Poll) -> Html:
        language = self._show.language
        options = (
            element(
                "li",
                element("bdi", option),
                element("b", votes),
                self._name_list(voters),
                style=f"--share:{count / max(poll.voters, 1):.0%}",
            )
            for (option, votes, voters), count in zip(poll_results(language, poll), poll.counts, strict=False)
        )
        return element(
            "div", element("ul", *options), element("small", describe_poll(language, poll)), class_="poll"
        )

    def _attachment(self, file: File, path: PurePosixPath | None) -> Html:
        name = element("bdi", file.name)
        if path is None:
            return element("li", name, " ", element("small", self._show.translate(N_("(deleted)"))))
        url = _url(path.relative_to(path.parts[0]))
        picture = start_tag("img", src=url, alt=file.description, loading="lazy")
        link = element("a", picture if file.type in _PICTURE_TYPES else "", name, href=url)
        caption = element("div", file.description, class_="text", dir="auto") if file.description else ""
        return element("li", link, " ", element("small", format_size(file.size)), caption)


def _heading(conversation: Conversation) -> tuple[str, ...]:
    label = element("bdi", conversation.label)
    if not conversation.title:
        return (label,)
    return element("bdi", conversation.title), " ", element("small", label)


def _url(path: PurePosixPath) -> str:
    return quote(str(path))


@cache
def _template() -> Template:
    return Template(files(__package__).joinpath("page.html").read_text(encoding="utf-8"))


def _head(show: Printer, title: str) -> str:
    language = show.language.tag
    return _template().substitute(language=language, title=escaped(title))


def _foot(show: Printer, now: float) -> str:
    exported = show.translate(N_("Exported from BulletInBoard on {time}."), time=format_time(now, show.zone))
    return f"</main>\n{element('footer', exported)}\n</body>\n</html>\n"
