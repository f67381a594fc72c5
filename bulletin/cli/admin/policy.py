"""The ``policy`` command, which controls who may read and write on the board."""

from secrets import token_bytes
from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import fetch_settings, send_request
from bulletin.cli.parser import Argument, command
from bulletin.core.board import settings
from bulletin.core.errors import N_
from bulletin.core.operations.settings import SetSetting
from bulletin.core.server.auth.invitation_codes import new_invitation_code
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import choice

POLICY_NAMES: Final = {settings.OPEN: "open", settings.ACCOUNTS: "accounts", settings.INVITE_ONLY: "invite"}
"""The command-line name of each policy, by its name on the wire."""

_DESCRIPTIONS: Final = {
    settings.OPEN: N_("open: everybody can read and write."),
    settings.ACCOUNTS: N_("accounts: everybody can read. To write, people choose a password first."),
    settings.INVITE_ONLY: N_(
        "invite: only people with a password can read and write. To choose one, they need the invitation code."
    ),
}


@command(
    "policy",
    N_(
        "Shows or sets the access policy. open: everybody can read and write. accounts: writing "
        "requires a password. invite: reading also requires a password, and new accounts need the "
        "invitation code. CODE is the new invitation code; by default a random one is generated."
    ),
    Argument(N_("POLICY"), "new_policy", choice(*POLICY_NAMES.values()), optional=True),
    Argument(N_("CODE"), "code", optional=True),
)
async def policy(admin: Admin, new_policy: str | None, code: str | None) -> None:
    if code and new_policy != POLICY_NAMES[settings.INVITE_ONLY]:
        raise UsageError(
            N_(
                "the policy {policy} takes no invitation code. Leave the code out, or choose the policy invite"
            ),
            policy=new_policy,
        )
    if new_policy == POLICY_NAMES[settings.INVITE_ONLY]:
        code = code or new_invitation_code(token_bytes)
        await send_request(admin, SetSetting("", settings.INVITE, "", "", code))
    if new_policy is not None:
        chosen = next(each for each, name in POLICY_NAMES.items() if name == new_policy)
        await send_request(admin, SetSetting("", settings.POLICY, "", "", chosen))
    current = (await fetch_settings(admin))[settings.POLICY]
    admin.show.say(_DESCRIPTIONS[current])
    if code is not None:
        admin.show.say(N_("The invitation code is {code}"), code=code)
    admin.show.record(policy=POLICY_NAMES[current], **({} if code is None else {"code": code}))
