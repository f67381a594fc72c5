"""The ``contact`` command, which controls who may write privately to whom."""

from typing import Final

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.output import describe_refusal, shown_name
from bulletin.cli.parser import YES, Argument, command
from bulletin.client.paging import fetch_pages
from bulletin.core.board import settings
from bulletin.core.errors import N_, Code, Reason, Refusal
from bulletin.core.operations.contact import PreviewContact, Unsupervised
from bulletin.core.operations.english import VALUES, wire_value
from bulletin.core.operations.table import ReadLevel
from bulletin.core.wire.fields import to_fields
from bulletin.i18n import UserError
from bulletin.runtime.option_types import choice

_NAMES: Final = VALUES[settings.CONTACT_RULE]

_DESCRIPTIONS: Final = {
    settings.CONTACT_EVERYBODY: N_("everybody: anybody can write privately to anybody."),
    settings.CONTACT_CLASSMATES: N_("classmates: pupils can write privately to teachers and classmates."),
    settings.CONTACT_TEACHERS: N_("teachers: pupils can write privately only with a teacher."),
}


@command(
    "contact",
    N_(
        "Shows or sets who may write privately: everybody, classmates (and teachers), or teachers. "
        "Before a restriction, it lists the spaces and private channels that lack a teacher or an approval."
    ),
    Argument(N_("RULE"), "new_rule", choice(*_NAMES.values()), optional=True),
    options=(YES,),
)
async def contact(admin: Admin, new_rule: str | None, *, yes: bool) -> None:
    stored = await admin.board.settings(mine=True)
    current = stored[settings.CONTACT_RULE]
    rule = wire_value(settings.CONTACT_RULE, new_rule) or current
    details: dict[str, object] = {}
    if rule != settings.CONTACT_EVERYBODY:
        if stored[settings.POLICY] == settings.OPEN:
            refusal = Refusal(Code.FORBIDDEN, reason=Reason.CONTACT_OPEN_POLICY)
            raise UserError(describe_refusal(refusal, admin.show.language))
        teachers, unsupervised = await _fetch_preview(admin, rule)
        _show_preview(admin, teachers, unsupervised)
        details = {"teachers": teachers, "unsupervised": [to_fields(each) for each in unsupervised]}
        if rule != current:
            consequences = N_(
                "Conversations that the rule doesn't allow become read-only. Only teachers can then create "
                "channels and spaces, and add people. Other people's join links stop working."
            )
            await admin.warn_and_confirm(consequences, yes=yes)
    if rule != current:
        await admin.board.set(settings.CONTACT_RULE, rule)
    admin.show.say(_DESCRIPTIONS[rule])
    admin.show.record(contact=_NAMES[rule], **details)


@command(
    "approve",
    N_(
        "Approves spaces or private channels. While private messages are restricted, the members of an "
        "approved one can write there as long as a teacher is among them."
    ),
    Argument(N_("CHANNEL"), "channels", many=True),
)
async def approve(admin: Admin, channels: list[str]) -> None:
    for channel in channels:
        await admin.board.set(settings.APPROVED, True, channel=channel)
        admin.show.say(N_("Approved {name}."), name=channel)
        admin.show.record(approved=channel)


async def _fetch_preview(admin: Admin, rule: str) -> tuple[int, list[Unsupervised]]:
    pages = await fetch_pages(
        lambda after: admin.board.ask(PreviewContact(ReadLevel.LINEARIZABLE, rule, after)),
        lambda page: page.unsupervised,
    )
    return pages[-1].teachers, [each for page in pages for each in page.unsupervised]


def _show_preview(admin: Admin, teachers: int, unsupervised: list[Unsupervised]) -> None:
    admin.show.notice(N_("Teachers, including administrators: {count}"), count=teachers)
    sections = {
        N_("Without a teacher. Make one an owner or a moderator:"): [
            each for each in unsupervised if not each.has_teacher
        ],
        N_("Not approved. To approve one that a teacher runs: {command} NAME"): [
            each for each in unsupervised if not each.is_approved
        ],
    }
    for heading, entries in sections.items():
        if entries:
            admin.show.notice(heading, command=admin.command("approve"))
        for each in entries:
            line = (
                N_("  {name} (members: {count}; read-only under this rule)")
                if each.is_read_only
                else N_("  {name} (members: {count})")
            )
            admin.show.notice(line, name=shown_name(each.name), count=each.member_count)
