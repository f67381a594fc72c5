"""Words and encodes the mails, in plain text. No header has a member's text, except the address."""

from collections.abc import Iterator
from datetime import datetime
from email.headerregistry import Address
from email.message import EmailMessage
from email.policy import SMTP
from email.utils import formatdate
from functools import partial
from typing import Final, assert_never
from urllib.parse import quote

from bulletin.core.errors import N_
from bulletin.core.input_checks.chosen_text import LAYOUT_CONTROLS
from bulletin.core.server.mail.gateway import Confirmation, Mail, ResetOffer, Section, Summary, Trial
from bulletin.i18n import WEEKDAYS, Language
from bulletin.roles.mail.options import Sender

_UNFOLDED: Final = SMTP.clone(max_line_length=998)
"""With the default limit, Python encodes a long ``List-Unsubscribe``, which mail providers then ignore."""


def encode_mail(mail: Mail, sender: Sender) -> bytes:
    subject, *paragraphs = _texts(mail, Language.choose([mail.language]))
    message = EmailMessage(SMTP)
    message["From"] = Address(sender.name, addr_spec=sender.address)
    message["To"] = mail.address
    message["Subject"] = subject
    message["Date"] = formatdate(usegmt=True)
    message["Message-ID"] = f"<{mail.id}@{sender.address.partition('@')[2]}>"
    message["Auto-Submitted"] = "auto-generated"
    if isinstance(mail.content, Summary):
        message["List-Unsubscribe"] = f"<{_unsubscribe_url(mail, mail.content)}>"
        message["List-Unsubscribe-Post"] = "List-Unsubscribe=One-Click"
    message.set_content("\n\n".join(paragraphs), cte="quoted-printable")
    return message.as_bytes(policy=_UNFOLDED)


def _texts(mail: Mail, language: Language) -> Iterator[str]:
    """Yield the subject, and then each paragraph."""
    say, content = partial(language.translate, board=_line(mail.board_name)), mail.content
    match content:
        case Trial():
            yield say(N_("Test mail"))
            yield say(N_("{board} can send mail to this address."))
        case Confirmation():
            yield say(N_("Your confirmation code"))
            template = N_(
                "To add this address to your account at {board}, enter this code within {minutes} minutes:"
            )
            yield say(template, minutes=content.minutes)
            yield content.code
            yield say(N_("If you did not ask for it, ignore this mail, and give the code to nobody."))
        case ResetOffer():
            yield say(N_("Reset your password"))
            yield say(
                N_("To choose a new password for {user} at {board}, open this link:"),
                user=_line(content.user),
            )
            yield f"{mail.page}/#reset={content.key}"
            yield language.count(
                "It works once, within {number} hour.", "It works once, within {number} hours.", content.hours
            )
            yield say(N_("If you did not ask for it, ignore this mail. Your password has not changed."))
        case Summary():
            has_quotes = any(section.quotes for section in content.sections)
            yield say(N_("New announcements") if has_quotes else N_("You have unread messages"))
            yield say(N_("Unread messages for {user} at {board}:"), user=_line(content.user))
            for section in content.sections:
                yield from _section_texts(section, mail.page, language)
            footer = say(N_("Replies to this mail do not reach the board. To stop these summaries, open:"))
            yield f"-- \n{footer}\n{_unsubscribe_url(mail, content)}"
        case _:
            assert_never(content)


def _section_texts(section: Section, page: str, language: Language) -> Iterator[str]:
    unnamed = N_("A group conversation") if section.channel else N_("Private messages")
    label = _line(section.label) or language.translate(unnamed)
    link = f"{page}/#{quote(section.channel, safe='')}".removesuffix("#")
    yield f"{label}: {section.count}{'+' * section.is_capped}\n{link}"
    for each in section.quotes:
        heading = f"{_line(each.author)}, {_time_text(each.posted_at, language)}:"
        # Every line is marked, so that a post can't pass for the board's own words.
        yield "\n> ".join((heading, *each.text.splitlines()))


def _time_text(at: datetime, language: Language) -> str:
    return language.translate(
        N_("{weekday} {year}-{month}-{day} at {time}"),
        weekday=language.translate(WEEKDAYS[at.weekday()]),
        year=f"{at:%Y}",
        month=f"{at:%m}",
        day=f"{at:%d}",
        time=f"{at:%H:%M}",
    )


def _unsubscribe_url(mail: Mail, summary: Summary) -> str:
    return f"{quote(mail.page, safe=':/%[]')}/unsubscribe/{summary.key}"


def _line(name: str) -> str:
    return LAYOUT_CONTROLS.sub("", " ".join(name.split()))
