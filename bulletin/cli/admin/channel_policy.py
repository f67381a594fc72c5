"""The ``channel-policy`` command, which controls the public channels that members may create."""

from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.parser import Argument, command
from bulletin.core.board import settings
from bulletin.core.errors import N_
from bulletin.runtime.option_types import choice

CHANNEL_POLICY_NAMES: Final = {
    settings.ANY_CHANNELS: "any",
    settings.NO_ANNOUNCEMENT_CHANNELS: "no-announcements",
    settings.NO_PUBLIC_CHANNELS: "none",
}
"""The command-line name of each channel policy, by its name on the wire."""

_DESCRIPTIONS: Final = {
    settings.ANY_CHANNELS: N_("any: members can create any kind of channel."),
    settings.NO_ANNOUNCEMENT_CHANNELS: N_(
        "no-announcements: only administrators can create public announcement channels."
    ),
    settings.NO_PUBLIC_CHANNELS: N_("none: only administrators can create public channels."),
}


@command(
    "channel-policy",
    N_(
        "Shows or sets which public channels members may create: any, no-announcements (any but announcement "
        "channels) or none. Private channels are not affected. Existing channels stay as they are."
    ),
    Argument(N_("POLICY"), "new_policy", choice(*CHANNEL_POLICY_NAMES.values()), optional=True),
)
async def channel_policy(admin: Admin, new_policy: str | None) -> None:
    if new_policy is not None:
        chosen = next(each for each, name in CHANNEL_POLICY_NAMES.items() if name == new_policy)
        await admin.board.set(settings.CHANNEL_POLICY, chosen)
    current = (await admin.board.settings(mine=True))[settings.CHANNEL_POLICY]
    admin.show.say(_DESCRIPTIONS[current])
    admin.show.record(channel_policy=CHANNEL_POLICY_NAMES[current])
