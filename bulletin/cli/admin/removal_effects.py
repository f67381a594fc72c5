"""Asks the board what else a removal would end or leave usable, and names it."""

from collections.abc import Sequence
from itertools import chain

import attrs

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.output import name_list
from bulletin.core.board.settings import MEMBER
from bulletin.core.errors import N_
from bulletin.core.operations.removal import PreviewRemoval, RemovalPreview
from bulletin.core.operations.spaces import ROLES_PER_REQUEST_MAX
from bulletin.core.operations.table import OPERATOR, ReadLevel


async def preview_removal(admin: Admin, names: Sequence[str], *, dismisses: bool = False) -> RemovalPreview:
    """Return the effects of removing any number of people from the board.

    :param dismisses: whether they stay on the board, and only stop being administrators.
    """
    if not names:
        return RemovalPreview(())
    if len(names) <= ROLES_PER_REQUEST_MAX:
        role = MEMBER if dismisses else ""
        reply = await admin.board.ask(
            PreviewRemoval(ReadLevel.LINEARIZABLE, OPERATOR, channel="", members=tuple(names), role=role)
        )
        if not reply.more or len(names) == 1:
            return reply
    # The request or its reply would be too long.
    first = await preview_removal(admin, names[: len(names) // 2], dismisses=dismisses)
    second = await preview_removal(admin, names[len(names) // 2 :], dismisses=dismisses)
    return attrs.evolve(
        second,
        webhooks=_union(first.webhooks, second.webhooks),
        invitations=_union(first.invitations, second.invitations),
        more=first.more or second.more,
        bots=_union(first.bots, second.bots),
        ownerless_channels=_union(first.ownerless_channels, second.ownerless_channels),
        ownerless_spaces=_union(first.ownerless_spaces, second.ownerless_spaces),
    )


def _union[T](*lists: Sequence[T]) -> tuple[T, ...]:
    return tuple(dict.fromkeys(chain(*lists)))


def name_bots_and_channels(admin: Admin, preview: RemovalPreview) -> None:
    """Name the bots that a removal stops, and the private channels that it leaves without an owner."""
    if bots := preview.bots:
        admin.show.notice(N_("These bots will stop: {names}."), names=name_list(bots, len(bots)))
    if channels := preview.ownerless_channels:
        message = N_(
            "These private channels will have no owner: {names}. Appoint others with 'channel owner'."
        )
        admin.show.notice(message, names=name_list(channels, len(channels)))
