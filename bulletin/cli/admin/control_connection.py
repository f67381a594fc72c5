"""Lets the operator's commands use `Board` through the servers' control sockets."""

from secrets import token_hex
from typing import Any, Final, cast

from bulletin.cli.admin.control_client import send_request
from bulletin.cli.command_job import CommandJob
from bulletin.cli.output import describe_refusal
from bulletin.client.connection import BoardConnection, ConnectionSettings
from bulletin.client.directory import closest_user
from bulletin.core.errors import Code, Reason, Refusal
from bulletin.core.operations.replies import Reply
from bulletin.core.operations.settings import ShowSettings
from bulletin.core.operations.table import Query, Write
from bulletin.i18n import UserError


class EvidenceError(UserError):
    """An open or kept report prevents an erasure."""


class ControlConnection(BoardConnection):
    """A connection without brokers or proxies. It is never opened, and can't follow posts."""

    def __init__(self, admin: CommandJob) -> None:
        super().__init__(admin, ConnectionSettings(brokers=(), proxies=(), timeout=0.0))
        self._admin: Final = admin

    async def ask[R: Reply](self, request: Write[R] | Query[R], **options: Any) -> R:
        """Send a request with administrator rights. Every failure is a `UserError`, which ends the command."""
        reply = await send_request(self._admin, request, options.get("id") or token_hex(16))
        if not isinstance(refusal := reply.result, Refusal):
            return cast("R", reply.result)
        near = None
        if refusal.code is Code.NO_SUCH_USER and isinstance(request, ShowSettings):
            near = await closest_user(request.user, self.ask)
        error = EvidenceError if refusal.reason is Reason.HAS_EVIDENCE else UserError
        raise error(describe_refusal(refusal, self._admin.show.language, sentence=reply.message, near=near))
