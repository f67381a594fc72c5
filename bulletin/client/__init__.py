"""The public Python API, for bots, bridges to other systems, and tools.

::

    from bulletin.client import connect

    async with connect("https://board.example.org", token=TOKEN) as board:

        async def handle(post):
            if post.text == "!hora":
                await board.reply(post, "12:00")

        await board.serve(handle, cursor_file="robo.cursor")

This package also exports the exceptions of `Board`, the types that it returns or yields, and the types of
their fields. Its modules are internal:

::

    api, runner               `Board`; `connect` and `run`
    calls                     the plain fields and replies of `Board.api`
    plain_fields              reads a request from a form or a dictionary, also for the web role
    operation_descriptions    the summaries and field types that help and the HTTP API show
    program, loop_reactor     a connection inside another program's event loop
    bots, cursor_file         the methods of `Board` for bots; where a bot resumes
    activity                  tells a bot's stream when there may be new posts
    dispatcher, outages       the tasks of `Board.serve`; retries during an outage
    arguments, mistakes       checks of arguments; warnings
    web/                      the transport over HTTP
    community, links          the methods of `Board` for setup, people and pins; the keys and URLs of links
    conversations, polls      its methods for threads, votes, group conversations and read positions;
                              refused poll options
    directory                 its methods that find people and read class lists
    spaces, space_names       its methods for spaces; resolving a space's name, and ``SPACE/TITLE``
    channel_paths             replaces ``SPACE/TITLE`` in its requests
    trash                     its methods that trash, restore and delete spaces and channels
    later                     its methods for saved posts, reminders and scheduled posts
    deletions                 waits for a permanent deletion that outlasts its request
    reports                   its methods that report posts and review reports
    connection, reactor       sockets and timers; Twisted on asyncio
    broker_pool               the connections to brokers
    known_machines            remembers their addresses
    config, options           saved settings and tokens; the connection options
    renewal                   renews a login while it is in use
    attachments, downloads    transferring files; saving them
    outgoing_files            the resumable uploads of a post
    paging                    fetches all pages of a list
    request_window            limits the requests of one kind that are in flight
    suggestions               known names, for completion and corrections
    cluster_status            queries to the reference
"""

from bulletin.client.api import Board, NewWebhook
from bulletin.client.connection import NoAnswer, Refused
from bulletin.client.links import NewLink
from bulletin.client.runner import connect, run
from bulletin.core.board.access.grants import GrantKind
from bulletin.core.board.access.links import LinkKind
from bulletin.core.board.model import File, Poll, StreamKind
from bulletin.core.board.reading.search import FilterProblem, TypedFilter
from bulletin.core.client.caller import Unreachable
from bulletin.core.client.reader import Caught, Delivered, Event, Failed, Revised, WasReset
from bulletin.core.client.streams import Stream
from bulletin.core.errors import Character, Code, Reason, Refusal, Subject
from bulletin.core.operations.bots import Bot
from bulletin.core.operations.channel_replies import ConversationState, MentionReport, Unread, UnreadChannels
from bulletin.core.operations.directory import (
    ClassListColumn,
    ClassListEntry,
    ClassListGroup,
    ClassListRead,
    Profile,
)
from bulletin.core.operations.files import Attachment
from bulletin.core.operations.home import Home, Question, QuestionChannel
from bulletin.core.operations.later_replies import Later, SavedItem, SavedPage, Scheduled, ScheduledPost
from bulletin.core.operations.logins import Grant, GrantList
from bulletin.core.operations.people_replies import About, GuestTerms, Link, LinkChecked, Person
from bulletin.core.operations.receipts import SeenBy
from bulletin.core.operations.replies import LoggedIn, Posted, PublishedPage, Receipt, Webhook
from bulletin.core.operations.reports import Report, Reported
from bulletin.core.operations.space_replies import (
    MovePreview,
    RolesChanged,
    Space,
    SpaceEntered,
    SpaceMembers,
)
from bulletin.core.operations.threads import ThreadList, ThreadSummary
from bulletin.core.operations.trash import TrashedItem
from bulletin.core.wire.publications import Published

__all__ = [
    "About",
    "Attachment",
    "Board",
    "Bot",
    "Caught",
    "Character",
    "ClassListColumn",
    "ClassListEntry",
    "ClassListGroup",
    "ClassListRead",
    "Code",
    "ConversationState",
    "Delivered",
    "Event",
    "Failed",
    "File",
    "FilterProblem",
    "Grant",
    "GrantKind",
    "GrantList",
    "GuestTerms",
    "Home",
    "Later",
    "Link",
    "LinkChecked",
    "LinkKind",
    "LoggedIn",
    "MentionReport",
    "MovePreview",
    "NewLink",
    "NewWebhook",
    "NoAnswer",
    "Person",
    "Poll",
    "Posted",
    "Profile",
    "Published",
    "PublishedPage",
    "Question",
    "QuestionChannel",
    "Reason",
    "Receipt",
    "Refusal",
    "Refused",
    "Report",
    "Reported",
    "Revised",
    "RolesChanged",
    "SavedItem",
    "SavedPage",
    "Scheduled",
    "ScheduledPost",
    "SeenBy",
    "Space",
    "SpaceEntered",
    "SpaceMembers",
    "Stream",
    "StreamKind",
    "Subject",
    "ThreadList",
    "ThreadSummary",
    "TrashedItem",
    "TypedFilter",
    "Unreachable",
    "Unread",
    "UnreadChannels",
    "WasReset",
    "Webhook",
    "connect",
    "run",
]
