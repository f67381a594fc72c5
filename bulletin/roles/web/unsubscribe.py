"""Serves ``/unsubscribe/KEY``, the link in a summary. A POST unsubscribes, without cookies (RFC 8058).

A GET only shows a button, because mail scanners open every link.
"""

from base64 import b64encode
from hashlib import sha256
from html import escape
from typing import Final

from bulletin.client.connection import BoardConnection, NoAnswer, Refused
from bulletin.core.errors import N_
from bulletin.core.operations.email import StopSummaries
from bulletin.i18n import Language
from bulletin.roles.web.errors import HttpResponse, preferred_language
from bulletin.roles.web.http_channel import StreamingRequest

UNSUBSCRIBE_PATH: Final = "/unsubscribe/"

_STYLE: Final = (
    "html{color-scheme:light dark;font:1rem/1.5 system-ui,sans-serif}"
    "main{max-width:28rem;margin:15vh auto;padding:1rem}button{font:inherit;padding:.6rem 1.2rem}"
)
_POLICY: Final = (
    f"default-src 'none'; style-src 'sha256-{b64encode(sha256(_STYLE.encode()).digest()).decode()}'; "
    "form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
)

_QUESTION: Final = N_("Stop the summaries of unread messages to your address?")
_DONE: Final = N_(
    "You will get no more summaries. To get them again, choose Profile and then E-mail in the board's menu."
)
_INVALID: Final = N_(
    "This link is incomplete, or its address was changed or removed. Use the link in the latest summary, or "
    "choose Profile and then E-mail in the board's menu."
)
_UNAVAILABLE: Final = N_("The board is not answering. Try again in a few minutes.")


async def handle_unsubscribe(link: BoardConnection, request: StreamingRequest) -> HttpResponse:
    language = preferred_language(request)
    if request.method != b"POST":
        return _page(200, language, _QUESTION, has_button=True)
    key = request.path.decode("latin-1").removeprefix(UNSUBSCRIBE_PATH).rstrip("/.>")
    try:
        await link.ask(StopSummaries(user="", key=key))
    except (Refused, NoAnswer) as error:
        if isinstance(error, Refused) and error.refusal.retry_after is None:
            return _page(404, language, _INVALID)
        return _page(503, language, _UNAVAILABLE, has_button=True)
    return _page(200, language, _DONE)


def _page(status: int, language: Language, text: str, *, has_button: bool = False) -> HttpResponse:
    title, button, text = (
        escape(language.translate(it)) for it in (N_("Summaries by e-mail"), N_("Unsubscribe"), text)
    )
    form = f'<form method="post"><button>{button}</button></form>' if has_button else ""
    html = (
        f'<!doctype html><html lang="{language.tag}"><meta name="viewport" content="width=device-width">'
        f"<title>{title}</title><style>{_STYLE}</style>"
        f"<main><h1>{title}</h1><p>{text}</p>{form}</main></html>"
    )
    return HttpResponse(
        status, html.encode(), "text/html; charset=utf-8", {"Content-Security-Policy": _POLICY}
    )
