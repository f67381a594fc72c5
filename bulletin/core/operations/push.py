"""The operations with which a device subscribes to and tests Web Push, and their results.

All count as writes because the leader must execute them: it creates the key, and it sends the pushes.
"""

from typing import Annotated, Any, Final

from bulletin.core.board.text import validation
from bulletin.core.limits import KIB
from bulletin.core.operations import budgets
from bulletin.core.operations.replies import Noted, Reply
from bulletin.core.operations.request_fields import (
    OPTIONAL_USER,
    USER,
)
from bulletin.core.operations.table import Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field, Integer, of_type, string

_URL: Final = validation.Text(2 * KIB)
_PUSH_KEY: Final = validation.Text(128)


@value
class Subscription:
    """The parts of a browser's ``PushSubscription`` that are needed to send to it."""

    endpoint: str
    p256dh: str
    auth: str


def _subscription(raw: object, field: str) -> Subscription:
    subscription = of_type(dict, raw, field)
    keys = of_type(dict, subscription.get("keys"), field)
    return Subscription(
        _URL(subscription.get("endpoint"), field),
        _PUSH_KEY(keys.get("p256dh"), field),
        _PUSH_KEY(keys.get("auth"), field),
    )


def _pack_subscription(subscription: Subscription) -> dict[str, Any]:
    return {
        "endpoint": subscription.endpoint,
        "keys": {"p256dh": subscription.p256dh, "auth": subscription.auth},
    }


@operation("assinar push", "subscribe_push", budget=budgets.WRITE, has_steps=True)
@value
class SubscribePush(Write[Noted]):
    """A request to store the push subscription of the login that sends it, or to remove it if it is None.

    :param page: the URL at which the browser opens the board.
    :param language: the language of its notifications.
    """

    user: Annotated[str, OPTIONAL_USER]
    subscription: Annotated[
        Subscription | None, Field("subscription", _subscription, None, pack=_pack_subscription)
    ] = None
    page: Annotated[str, Field("pagina page", _URL, "")] = ""
    language: Annotated[str, Field("idioma language lang", validation.name, "")] = ""


@value
class PushKey(Reply):
    """The board's public VAPID key, in base64url."""

    key: Annotated[str, Field("chave key", string)]


@value
class PushTested(Reply):
    """The push service's answer to a test.

    :param http_status: 0 if the service did not answer in time.
    :param detail: the reason for a failure, in English.
    """

    http_status: Annotated[int, Field("status_http http_status", Integer(0, 999))]
    detail: Annotated[str, Field("detalhe detail", string, "", always=True)] = ""


@operation("chave push", "push_key", budget=budgets.WRITE, safe=True, has_steps=True)
@value
class ShowPushKey(Write[PushKey]):
    """A request for the key with which browsers subscribe. It needs no login, and the first one creates the key."""

    user: Annotated[str, OPTIONAL_USER]


@operation("testar push", "test_push", budget=budgets.WRITE, has_steps=True)
@value
class SendTestPush(Write[PushTested]):
    """A request to notify the device whose token it carries."""

    user: Annotated[str, USER]
