"""The coroutines of `Board` that save posts, set reminders and send posts later. All need a login."""

import time
from abc import abstractmethod
from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta
from functools import partial
from typing import Any, Unpack

import attrs

from bulletin.client.arguments import check_seq, clean_text, in_channel_or_inbox, reject_posts, wrong_type
from bulletin.client.attachments import with_attachment_lines
from bulletin.client.community import CommunityOperations
from bulletin.client.connection import Refused
from bulletin.client.mistakes import warn_of_invalid_reply, warn_of_unknown_arguments
from bulletin.client.outgoing_files import PostOptions
from bulletin.core.board.model import StreamKind
from bulletin.core.board.settings import PAGE_URL
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.formatting.captions import split_attachment_lines
from bulletin.core.limits import PAGE_POSTS_DEFAULT
from bulletin.core.notifications.weekly import next_time, wall_time_of
from bulletin.core.operations import later as requests
from bulletin.core.operations.later_replies import Later, SavedPage, Scheduled, ScheduledPost
from bulletin.core.operations.replies import Posted, Reply
from bulletin.core.operations.table import Query, ReadLevel, Write
from bulletin.core.wire.publications import Published
from bulletin.system.time_zone import local_zone

When = datetime | timedelta | float
"""A time, which is local unless it has a zone; a delay from now; or seconds since the epoch."""


def _seconds(when: When) -> float:
    if isinstance(when, timedelta):
        return float(round(time.time() + when.total_seconds()))
    if isinstance(when, datetime):
        # A time that the clocks skip does not survive the round trip.
        if datetime.fromtimestamp(when.timestamp(), when.tzinfo) != when:
            raise Refused(Refusal(Code.INVALID_FIELD, "quando", Reason.TIME_IS_SKIPPED))
        return when.timestamp()
    if not isinstance(when, int | float):
        raise wrong_type("a datetime, a timedelta, or seconds since the epoch", when)
    return float(when)


def _zone_of(when: When, present: str = "") -> str:
    """Return a weekly post's time zone: that of ``when``, or else ``present``, or else this machine's."""
    return getattr(getattr(when, "tzinfo", None), "key", None) or present or local_zone()


class LaterOperations(CommunityOperations):
    """A base class of `bulletin.client.Board`, which implements the abstract members."""

    notes_language = ""
    """The language of reminders, and of the notes about posts that were not sent. The default is English."""

    @abstractmethod
    async def ask[R: Reply](
        self,
        request: Write[R] | Query[R],
        *,
        id: str | None = None,  # noqa: A002 - the wire's own word
    ) -> R: ...

    @abstractmethod
    async def received(self, sender: str, seq: int) -> Published: ...

    @abstractmethod
    async def _post_with_files[Sent](
        self, request: Any, send: Callable[[Any, str | None], Awaitable[Sent]], extras: PostOptions
    ) -> Sent: ...

    # Saved posts and reminders

    async def save(self, channel: str, seq: int, *, remove: bool = False) -> None:
        """Save a post, or remove it and its reminder from the saved ones.

        :param channel: a channel, or the recipient of a private message.
        """
        request = requests.SavePost(self.user, channel, receiver="", seq=check_seq(seq), removes=remove)
        await in_channel_or_inbox(self.ask, request, attrs.evolve(request, channel="", receiver=channel))

    async def remind(self, channel: str, seq: int, at: When, text: str = "") -> Scheduled:
        """Save a post, and get a note with ``text`` and a link to it later. This replaces an earlier reminder.

        :param at: a `datetime`, which is local unless it has a zone; a `timedelta`; or seconds since the epoch.
        """
        request = requests.RemindOfPost(
            self.user,
            channel,
            receiver="",
            seq=check_seq(seq),
            at=_seconds(at),
            message=clean_text(text),
            language=self.notes_language,
        )
        private = attrs.evolve(request, channel="", receiver=channel)
        return await in_channel_or_inbox(self.ask, request, private)

    async def saved(self, *, before: int | None = None, limit: int = PAGE_POSTS_DEFAULT) -> SavedPage:
        """Return the saved posts, the latest saved first. ``before`` is the ``number`` of the last one seen."""
        return await self.ask(requests.ListSaved(ReadLevel.LINEARIZABLE, before, limit))

    async def later(self) -> Later:
        """Return the scheduled posts and reminders, and which posts are saved."""
        return await self.ask(requests.ShowLater(ReadLevel.LINEARIZABLE, self.notes_language))

    # Scheduled posts

    async def publish_later(
        self,
        channel: str,
        text: str | bytes = "",
        *,
        at: When,
        weekly: bool = False,
        reply: int = 0,
        **extras: Unpack[PostOptions],
    ) -> Scheduled:
        """Like `publish`, but the board posts it at a later time. ``at`` is as for `remind`.

        :param weekly: repeat it at the same wall time, in the `ZoneInfo` of ``at`` or else this machine's zone.
        """
        reject_posts(channel, reply)
        warn_of_invalid_reply(reply)
        request = requests.SchedulePost(
            self.user, channel, receiver="", message=clean_text(text), at=0, is_weekly=weekly, reply=reply
        )
        return await self._schedule(request, at, extras)

    async def send_later(
        self,
        user: str,
        text: str | bytes = "",
        *,
        at: When,
        weekly: bool = False,
        reply: int = 0,
        **extras: Unpack[PostOptions],
    ) -> Scheduled:
        """Like `publish_later`, for a private message. One to yourself is a reminder."""
        reject_posts(user, reply)
        clock = (await self.received(user, reply)).clock if reply else 0
        request = requests.SchedulePost(
            self.user,
            channel="",
            receiver=user,
            message=clean_text(text),
            at=0,
            is_weekly=weekly,
            reply=clock,
        )
        return await self._schedule(request, at, extras)

    async def _schedule(self, request: requests.SchedulePost, at: When, extras: PostOptions) -> Scheduled:
        warn_of_unknown_arguments(extras, {"at", "weekly", "reply", *PostOptions.__annotations__})
        if request.is_weekly and extras.get("files"):  # before they are uploaded in vain
            raise Refused(Refusal(Code.INVALID_FIELD, "arquivos", Reason.WEEKLY_ATTACHMENTS))
        zone = _zone_of(at) if request.is_weekly else ""
        request = attrs.evolve(request, at=_seconds(at), time_zone=zone, language=self.notes_language)
        return await self._post_with_files(request, lambda ready, id_: self.ask(ready, id=id_), extras)

    async def scheduled_post(self, number: int) -> ScheduledPost:
        """Return one of the scheduled posts or reminders.

        :raises Refused: there is none with this number, perhaps because it was sent.
        """
        for post in (await self.later()).scheduled:
            if post.number == number:
                return post
        raise Refused(Refusal(Code.NO_SUCH_POST, "numero", Reason.NOT_SCHEDULED))

    async def reschedule(
        self, number: int, text: str | bytes = "", *, at: When | None = None, weekly: bool | None = None
    ) -> None:
        """Change a scheduled post's text or time, but not its files.

        A stopped one resumes if its time is ahead, or if it is weekly.
        A weekly one keeps its time zone unless ``at`` has a `ZoneInfo`, and its days if it has several.
        """
        post, message = await self.scheduled_post(number), clean_text(text)
        if message and post.files:
            page = (await self.settings(mine=True)).get(PAGE_URL) or ""
            message = with_attachment_lines(split_attachment_lines(message, post.files)[0], post.files, page)
        request = partial(requests.ReschedulePost, self.user, number, message, is_weekly=weekly)
        if at is None and weekly and not post.is_weekly:
            at = post.at
        elif at is None and post.is_weekly and post.is_stopped and post.at <= (now := time.time()):
            at = next_time(wall_time_of(post.at, post.time_zone, post.weekdays), now)
        if at is not None:
            # Keep a series of several days. If the new time is on none of them, the board moves it to one.
            days = post.weekdays if len(post.weekdays) > 1 and weekly is not False else ()
            request = partial(request, at=_seconds(at), time_zone=_zone_of(at, post.time_zone), weekdays=days)
        await self.ask(request())

    async def send_scheduled(self, number: int) -> Posted:
        """Send a scheduled post now, even a stopped one. A weekly one then goes on."""
        post = await self.scheduled_post(number)
        posted = await self.ask(requests.SendScheduled(self.user, number))
        kind = StreamKind.CHANNEL if post.channel else StreamKind.INBOX
        return attrs.evolve(posted, kind=kind, stream=post.channel or post.receiver)

    async def unschedule(self, number: int) -> None:
        """Cancel a scheduled post or a reminder."""
        await self.ask(requests.UnschedulePost(self.user, number))
