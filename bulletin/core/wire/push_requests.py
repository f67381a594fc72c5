"""The operations with which a device prepares and tests Web Push, and their results.

They count as writes because the leader must execute them: it creates the key, and it sends the pushes.
"""

from typing import Annotated

from bulletin.core.value_class import value
from bulletin.core.wire import budgets
from bulletin.core.wire.fields import Field, Integer, string
from bulletin.core.wire.replies import Reply
from bulletin.core.wire.request_fields import OPTIONAL_USER, USER
from bulletin.core.wire.requests import Write, operation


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


@operation("chave push", "push_key", result=PushKey, budget=budgets.WRITE, safe=True, has_steps=True)
@value
class ShowPushKey(Write):
    """A request for the key with which browsers subscribe. It needs no login, and the first one creates the key."""

    user: Annotated[str, OPTIONAL_USER]


@operation("testar push", "test_push", result=PushTested, budget=budgets.WRITE, has_steps=True)
@value
class SendTestPush(Write):
    """A request to notify the device whose token it carries."""

    user: Annotated[str, USER]
