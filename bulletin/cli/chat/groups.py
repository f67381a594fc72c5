"""Shows the posts of the user's group conversations without a ``/join``, like private messages."""

from collections.abc import Mapping
from contextlib import suppress

from bulletin.cli.chat.people import People
from bulletin.cli.chat.retrying_client import RetryingClient
from bulletin.cli.chat.subscriptions import Subscriptions
from bulletin.client.connection import NoAnswer, Refused
from bulletin.core.board.handlers.group_conversations import is_group_name
from bulletin.core.wire.publications import Heads


class Groups:
    """Follows a group conversation once it has an unread post. Quiet ones cost no subscription."""

    def __init__(self, board: RetryingClient, people: People, subscriptions: Subscriptions) -> None:
        self._board = board
        self._people = people
        self._subscriptions = subscriptions
        self._announced: dict[str, int] = {}
        """The last post number that the proxy has announced for each group, including those of other people."""

    def on_heads(self, heads: Heads) -> None:
        """Look for unread posts if a group that may be the user's has a new one."""
        has_news = False
        for head in heads.heads:
            name, last = head.stream, self._announced.get(head.stream)
            if not is_group_name(name) or head.seq == last:
                continue
            self._announced[name] = head.seq
            # Nobody can join a group later, so one look at another's group is enough.
            may_be_own = last is None or name in self._board.renderer.groups
            has_news |= may_be_own and name not in self._subscriptions.followed
        if has_news:
            self._board.start(self.follow_unread())

    async def follow_unread(self, *, is_news: bool = True) -> None:
        """Follow the groups with unread posts. After a failure, the next call catches up.

        :param is_news: whether those posts ring the bell. At the start they don't, and the session has
            just counted.
        """
        if not self._board.renderer.is_authenticated:
            return
        settings = await self._people.load_settings()
        self._subscriptions.check_read_receipts(settings)
        heads = settings.get("canais", {})
        with suppress(Refused, NoAnswer):
            if is_news and self._behind(heads):
                await self._subscriptions.positions.load()  # another device may have read them
            for name, read in self._behind(heads).items():
                await self._subscriptions.follow(name, news_after=read if is_news else None)

    def _behind(self, heads: Mapping[str, int]) -> dict[str, int]:
        """Return the read position of each group that has later posts, and is not followed yet."""
        positions, followed = self._subscriptions.positions, self._subscriptions.followed
        read = {
            name: positions.seq(name) or 0 for name in self._board.renderer.groups if name not in followed
        }
        return {name: seq for name, seq in read.items() if heads.get(name, 0) > seq}
