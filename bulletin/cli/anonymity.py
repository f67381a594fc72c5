"""Keeps an anonymous asker from showing their name in their own thread.

The board refuses their named reply there, but accepts reactions and votes.
"""

from bulletin.client.api import Board
from bulletin.core.board.model import StreamKind, post_key
from bulletin.core.client.streams import Stream
from bulletin.core.errors import N_
from bulletin.i18n import UserError


async def refuse_in_own_anonymous_thread(board: Board, channel: str, seq: int) -> None:
    """Raise `UserError` if a post is in a thread that the user began anonymously."""
    if board.link.caller.token is None or channel == board.user:
        return  # Only a user with a token can ask anonymously, and never in their inbox.
    # Not cached: the user may have asked a moment ago, on another device.
    own_posts = (await board.settings(mine=True)).get("minhas_anonimas")
    if not own_posts:
        return
    post = await board.fetch(Stream(StreamKind.CHANNEL, channel), seq)
    if post and post_key(post.stream, post.thread or post.seq) in own_posts:
        raise UserError(
            N_(
                "Not sent: you asked this question anonymously, and a reaction or a vote would show "
                "your name. To reply anonymously, use the board's page."
            )
        )
