"""The model's own rules for anonymous questions, written from the protocol documentation.

It omits bots, attachments, reports and the channels of spaces.
"""

from typing import Final

import attrs

from bulletin.core.board.commands import AuthMethod
from bulletin.core.errors import Code
from tests.equipment.linearizability.account_model import Accounts, Requester
from tests.equipment.linearizability.thread_model import Place

PSEUDONYM: Final = "(anonymous)"


@attrs.define(eq=False)
class Anonymity:
    """Who wrote each anonymous post."""

    _accounts: Accounts
    authors: dict[Place, str] = attrs.Factory(dict)
    _last_replies: dict[Place, int] = attrs.Factory(dict)

    def wrote(self, requester: Requester, post: Place) -> bool:
        return requester.auth is AuthMethod.TOKEN and self.asker_of(post) == requester.user

    def asker_of(self, post: Place) -> str | None:
        """Return a post's author while the board knows them. It forgets an asker once the whole thread has expired."""
        channel, seq = post
        is_expired = self._last_replies.get(post, seq) <= (self._accounts.get("apagado_ate", channel) or 0)
        return None if is_expired else self.authors.get(post)

    def refusal(self, requester: Requester, channel: str, thread: int | None) -> Code | None:
        """Return the error code for a follow-up in a thread or, without one, for a new question."""
        if thread is not None:
            return None if self.wrote(requester, (channel, thread)) else Code.FORBIDDEN
        is_offered = self._accounts.get("anonimas", channel) and self._accounts.get("fios", channel)
        return None if is_offered and not self._accounts.moderates(requester, channel) else Code.FORBIDDEN

    def note_reply(self, thread: Place, seq: int) -> None:
        self._last_replies[thread] = seq

    def visible_mutes(self, channel: str, reader: str, claimed: str) -> dict[str, float]:
        """Return the mutes that an authenticated ``reader`` sees, or else somebody who has ``claimed`` a name."""
        accounts, mutes = self._accounts, self._accounts.of("silenciado", channel)
        if not accounts.get("silencio_oculto", channel) or accounts.moderates(
            Requester(reader, AuthMethod.TOKEN), channel
        ):
            return mutes
        user = reader or ("" if accounts.get("senha", claimed) else claimed)
        return {name: until for name, until in mutes.items() if name == user}
