"""The public Python API, for bots, bridges to other systems, and tools.

::

    from bulletin.client import Board, run

    async def main(board: Board) -> None:
        async for post in board.follow("geral"):
            if post.message == "!hora":
                await board.publish("geral", f"{datetime.now():%H:%M}")

    run(main, user="robo")

This package also exports the exceptions of `Board`, the types that it returns or yields, and the types of
their fields. Its modules are internal:

::

    api, runner               `Board`; `run`
    group, links              the methods of `Board` for running a group; the keys and URLs of links
    conversations, polls      its methods for threads, votes, groups and read positions; refused poll options
    connection, reactor       sockets and timers; the event loop
    broker_pool               the connections to brokers; ``known_machines`` remembers their addresses
    config, options           saved settings and tokens; the connection options
    attachments, downloads    uploading files; saving them
    suggestions               known names, for completion and corrections
    cluster_status            queries to the reference
"""

from bulletin.client.api import Board, NewWebhook
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.links import NewLink
from bulletin.client.runner import run
from bulletin.core.board.links import LinkKind
from bulletin.core.board.model import File, Poll, StreamKind
from bulletin.core.board.search import TypedFilter
from bulletin.core.client.caller import Unreachable
from bulletin.core.client.reader import Caught, Delivered, Event, Failed, Revised, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Character, Code, Reason, Refusal, Subject
from bulletin.core.wire.group_replies import About, Link, LinkChecked, MentionReport, Person, Unread
from bulletin.core.wire.publications import Published
from bulletin.core.wire.replies import LoggedIn, Posted, PublishedPage, Receipt, Webhook
from bulletin.core.wire.thread_requests import ThreadList, ThreadSummary

__all__ = [
    "About",
    "Board",
    "Caught",
    "Character",
    "Code",
    "Delivered",
    "Event",
    "Failed",
    "File",
    "Link",
    "LinkChecked",
    "LinkKind",
    "LoggedIn",
    "MentionReport",
    "NewLink",
    "NewWebhook",
    "NoAnswer",
    "Person",
    "Poll",
    "Posted",
    "Published",
    "PublishedPage",
    "Reason",
    "Receipt",
    "Refusal",
    "Refused",
    "Revised",
    "Stream",
    "StreamKind",
    "Subject",
    "ThreadList",
    "ThreadSummary",
    "TypedFilter",
    "Unreachable",
    "Unread",
    "WasReset",
    "Webhook",
    "run",
]
