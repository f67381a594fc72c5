"""Replaces the invitations with which removed or demoted people could return under another name.

A new link or code is a secret, and a script's output often ends up in a log. So only a person at a terminal gets
new ones. In a script, the old ones are revoked, and the output has the commands that create others.
"""

from collections import defaultdict
from collections.abc import Sequence
from math import ceil
from secrets import token_bytes
from typing import Final, Self

import attrs

from bulletin import invocation
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import send_batch
from bulletin.cli.admin.links import DEFAULT_PAGE_URL, warn_of_default_url
from bulletin.cli.guests import format_end
from bulletin.cli.output import describe_refusal, format_time, warn_of_early_expiry
from bulletin.client.links import link_url, new_link_key
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.handlers.dates import DAY
from bulletin.core.board.settings import INVITE, PAGE_URL
from bulletin.core.errors import N_, Code, Refusal
from bulletin.core.operations.people import LINK_DAYS_MAX, CreateLink, RevokeLink
from bulletin.core.operations.people_replies import LinkCreated
from bulletin.core.operations.removal import RemovalPreview, UsableInvitation
from bulletin.core.operations.replies import Result
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.table import OPERATOR, Write
from bulletin.core.server.auth.invitation_codes import new_invitation_code
from bulletin.i18n import UserError
from bulletin.runtime.escape import escape_controls
from bulletin.runtime.option_types import FLAG, Option
from bulletin.system import SYSTEM

KEEP_INVITATIONS: Final = Option(
    "keep-invitations",
    FLAG,
    N_("with remove, erase or guest: keep the invitations that they could return with"),
    yields=True,
)


def list_invitations(admin: Admin, preview: RemovalPreview) -> None:
    show = admin.show
    if preview.has_code or preview.invitations:
        show.notice(N_("These invitations would let them return under another name:"))
    if preview.has_code:
        show.notice(N_("- The invitation code"))
    for link in preview.invitations:
        line = N_("- {invitation}: {id}, valid until {time}")
        show.notice(line, invitation=_label(admin, link), id=link.id, time=format_time(link.expires))
    if preview.more:
        show.notice(N_("There are more than can be listed. Afterwards, check the links of their spaces."))


@attrs.define
class Replacement:
    """The invitations that a command will replace, as soon as it has removed or demoted the first person."""

    _admin: Admin
    _links: Sequence[UsableInvitation] = ()
    _has_code: bool = False

    @classmethod
    async def offer(cls, admin: Admin, preview: RemovalPreview, *, keep: bool) -> Self:
        """List the invitations, and ask whether to replace them. This precedes any change, so Ctrl-C is safe."""
        if not (preview.has_code or preview.invitations):
            return cls(admin)
        list_invitations(admin, preview)
        if keep or await admin.is_declined(N_("Replace them? [Y/n]")):
            admin.show.notice(N_("These invitations stay valid."))
            return cls(admin)
        return cls(admin, preview.invitations, preview.has_code)

    async def carry_out(self) -> None:
        """Replace the invitations. Only the first call does anything."""
        links, has_code, self._links, self._has_code = self._links, self._has_code, (), False
        if not (links or has_code):
            return
        admin = self._admin
        try:
            await (_replace if admin.is_watched else _revoke_only)(admin, links, has_code=has_code)
        except BaseException:
            # The person is gone by now, so repeating the command would change nobody, and replace nothing.
            message = N_("Some of the listed invitations may still work. To replace them, run:")
            _say_commands(admin, message, links, has_code=has_code, revokes=True)
            raise


def _label(admin: Admin, link: UsableInvitation) -> str:
    translate = admin.show.translate
    if link.space:
        return translate(N_("Link to the space {space}"), space=link.title)
    if link.guests is None:
        return translate(N_("Invitation to the board"))
    terms = [f"#{channel}" for channel in link.guests.channels]
    if link.guests.until:
        terms.append(translate(N_("guest until {time}"), time=format_end(link.guests.until)))
    return translate(N_("Invitation for guests")) + (f" ({', '.join(terms)})" if terms else "")


def _one_for_each_place(links: Sequence[UsableInvitation]) -> list[UsableInvitation]:
    """Return the longest-lasting link of the board and of each space, and every invitation for guests."""
    places: defaultdict[tuple[str, str], list[UsableInvitation]] = defaultdict(list)
    for link in links:
        places[link.space, link.id if link.guests and not link.space else ""].append(link)
    return [max(alike, key=lambda link: link.expires) for alike in places.values()]


def _new_link(old: UsableInvitation, now: float) -> CreateLink:
    """Return the request for a link that lasts as long as ``old``, and gives no more access."""
    days = min(LINK_DAYS_MAX, max(1, ceil((old.expires - now) / DAY)))
    # ``like`` keeps the old link's creator. A link of the operator's could do more than a teacher's.
    if old.space:
        return CreateLink(
            OPERATOR, LinkKind.JOIN, new_link_key(), days=days, space=old.space, replaces=True, like=old.id
        )
    request = CreateLink(OPERATOR, LinkKind.INVITE, new_link_key(), days=days)
    if old.guests is None:
        return request
    return attrs.evolve(request, for_guests=True, channels=old.guests.channels, guest_until=old.guests.until)


async def _send(admin: Admin, requests: Sequence[Write]) -> list[Result | Refusal]:
    return await send_batch(admin, [(request, admin.now().wall) for request in requests])


async def _revoke(admin: Admin, links: Sequence[UsableInvitation], *, has_code: bool) -> str:
    """End these links and the invitation code. Return the new code, if the board had one."""
    requests: list[Write] = [RevokeLink(OPERATOR, link.id, link.space) for link in links]
    # The code is replaced, not removed. A board with neither a code nor an administrator would seem to await
    # its setup.
    code = new_invitation_code(token_bytes) if has_code else ""
    if code:
        requests.append(SetSetting(OPERATOR, INVITE, value=code))
    for result in await _send(admin, requests):
        if isinstance(result, Refusal) and result.code is not Code.INVALID_LINK:  # That link is gone already.
            raise UserError(describe_refusal(result, admin.show.language))
    return code


async def _replace(admin: Admin, links: Sequence[UsableInvitation], *, has_code: bool) -> None:
    show, page = admin.show, (await admin.board.settings(mine=True))[PAGE_URL]
    originals = _one_for_each_place(links)
    requests = [_new_link(old, admin.now().wall) for old in originals]
    # Create the new links before revoking the old ones, because a space's new link copies its old one.
    results = await _send(admin, requests)
    code = await _revoke(admin, links, has_code=has_code)
    show.say(N_("The old invitations no longer work. Pass these on now, because they can't be shown again:"))
    if code:
        show.say(N_("The invitation code is {code}"), code=code)
    for old, request, result in zip(originals, requests, results, strict=True):
        if isinstance(result, Refusal):
            message = N_("{invitation} has no replacement: {why}")
            show.notice(message, invitation=_label(admin, old), why=describe_refusal(result, show.language))
        else:
            show.line(
                f"{_label(admin, old)}: {link_url(page or DEFAULT_PAGE_URL, request.kind, request.key)}"
            )
    if created := [result for result in results if isinstance(result, LinkCreated)]:
        warn_of_early_expiry(show, created[0].days_behind)
        if not page:
            warn_of_default_url(admin)


async def _revoke_only(admin: Admin, links: Sequence[UsableInvitation], *, has_code: bool) -> None:
    await _revoke(admin, links, has_code=has_code)
    message = N_("These invitations no longer work. A script gets no new ones. To create them, run:")
    _say_commands(admin, message, links, has_code=has_code, revokes=False)


def _say_commands(
    admin: Admin, introduction: str, links: Sequence[UsableInvitation], *, has_code: bool, revokes: bool
) -> None:
    """Print the commands that create new invitations and, with ``revokes``, those that end the old ones."""
    commands = [admin.command("policy", "invite")] if has_code else []
    if revokes:
        commands += [admin.command("invite", "--revoke", link.id) for link in links if not link.space]
    for link in _one_for_each_place(links):
        if link.space:
            words = "space", "link", *(["--replace"] if revokes else []), SYSTEM.quote(link.space)
            commands.append(invocation.command(invocation.CLIENT, *words))
        else:
            commands.append(admin.command("invite", *_guest_options(link)))
    admin.show.notice(introduction)
    for command in commands:
        admin.show.console.print_error("  " + escape_controls(command))


def _guest_options(link: UsableInvitation) -> list[str]:
    if link.guests is None:
        return []
    options = ["--guest", *(f"--channel={channel}" for channel in link.guests.channels)]
    if link.guests.until:
        options.append(f"--until={format_end(link.guests.until).partition(' ')[0]}")
    return options
