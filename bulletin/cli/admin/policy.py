"""The ``policy`` command, which controls who may read and write on the board."""

from secrets import token_bytes
from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.parser import YES, Argument, command
from bulletin.cli.start_advice import AWAITS_SETUP
from bulletin.core.board import settings
from bulletin.core.errors import N_
from bulletin.core.operations.table import ReadLevel
from bulletin.core.operations.webhooks import ListWebhooks
from bulletin.core.server.auth.invitation_codes import new_invitation_code
from bulletin.runtime.errors import UsageError
from bulletin.runtime.option_types import choice

POLICY_NAMES: Final = {settings.OPEN: "open", settings.ACCOUNTS: "accounts", settings.INVITE_ONLY: "invite"}
"""The command-line name of each policy, by its name on the wire. The strictest comes last."""

_DESCRIPTIONS: Final = {
    settings.OPEN: N_("open: everybody can read and write."),
    settings.ACCOUNTS: N_("accounts: everybody can read. To write, people choose a password first."),
    settings.INVITE_ONLY: N_(
        "invite: only people with a password can read and write. To choose one, they need an invitation."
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
    options=(YES,),
)
async def policy(admin: Admin, new_policy: str | None, code: str | None, *, yes: bool) -> None:
    if code and new_policy != POLICY_NAMES[settings.INVITE_ONLY]:
        raise UsageError(
            N_(
                "the policy {policy} takes no invitation code. Leave the code out, or choose the policy invite"
            ),
            policy=new_policy,
        )
    before = await admin.board.about()
    if new_policy == POLICY_NAMES[settings.INVITE_ONLY]:
        code = code or new_invitation_code(token_bytes)
        await admin.board.set(settings.INVITE, code)
    elif new_policy and before.policy == settings.INVITE_ONLY and not before.awaits_setup:
        warning = N_(
            "The board is invite-only. With {policy}, anybody who reaches it can read all public channels, "
            "including their earlier posts."
        )
        await admin.warn_and_confirm(warning, yes=yes, policy=new_policy)
    if new_policy is not None:
        chosen = next(each for each, name in POLICY_NAMES.items() if name == new_policy)
        await admin.board.set(settings.POLICY, chosen)
    after = await admin.board.about() if new_policy else before
    admin.show.say(_DESCRIPTIONS[after.policy])
    if after.awaits_setup:
        admin.show.notice(AWAITS_SETUP)
    if code is not None:
        admin.show.say(N_("The invitation code is {code}"), code=code)
    admin.show.record(policy=POLICY_NAMES[after.policy], **({} if code is None else {"code": code}))
    strictness = list(POLICY_NAMES).index
    if strictness(after.policy) > strictness(before.policy):
        await _name_webhooks(admin)


async def _name_webhooks(admin: Admin) -> None:
    """Name the webhooks from before a stricter policy, since a stranger may have created one."""
    reply = await admin.board.ask(ListWebhooks(ReadLevel.LINEARIZABLE))
    message = N_(
        "The webhook {name} in {channel}, by {creator}, can still post. To revoke it, run: {command}"
    )
    for hook in reply.webhooks:
        revoke = admin.command("webhooks", "revoke", hook.id)
        channel, creator = hook.channel or "-", hook.creator or "-"
        admin.show.notice(message, name=hook.name, channel=channel, creator=creator, command=revoke)
    if reply.more:
        admin.show.notice(
            N_("There are more webhooks. To list a channel's, run: {command}"),
            command=admin.command("webhooks", "--channel", "CHANNEL"),
        )
