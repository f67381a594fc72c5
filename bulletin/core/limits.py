"""Size limits and defaults of the protocol. Oversized input is refused before anything is built from it."""

from typing import Final

KIB: Final = 1024
MIB: Final = 1024 * KIB

REQUEST_BYTES_MAX: Final = 1 * MIB
"""Maximum size of a client's request body. A larger request is refused with ``grande_demais``."""

REQUEST_BYTES_DISCONNECT: Final = 4 * MIB
"""A client that sends a frame larger than this is disconnected (ZeroMQ's MAXMSGSIZE)."""

FRAME_BYTES_MAX: Final = 8 * MIB
"""Maximum size of a frame between roles."""

BATCH_BYTES_MAX: Final = 4 * MIB
"""Maximum size of a batch: a log entry's body, or a message between a broker and a server."""

NESTING_MAX: Final = 8
"""Maximum nesting depth of maps and arrays in a client's request."""

ITEMS_MAX: Final = 1024
"""Maximum number of values in a client's request, counted over all maps and arrays, including keys."""

NESTING_INTERNAL_MAX: Final = 12
"""Maximum nesting depth of maps and arrays in a frame between roles."""

ITEMS_INTERNAL_MAX: Final = 400_000
"""Maximum number of values in a frame between roles."""

MEMBERS_MAX: Final = 64
"""Maximum number of servers in a cluster."""

RANK_MAX: Final = 2**31 - 1
"""The maximum of a server's rank, the number that the reference service assigns to it on registration.

A server with a higher rank stands for election sooner.
"""

NAME_BYTES_MAX: Final = 64
"""Maximum length of the name of a user, channel or server, in bytes of UTF-8."""

MESSAGE_BYTES_MAX: Final = 64 * KIB
"""Maximum length of a post's text, in bytes of UTF-8."""

MENTIONS_MAX: Final = 500
"""Maximum number of ``@`` signs that are examined in a text, and of users whom a post mentions."""

HANDLES_MAX: Final = 200
HANDLE_PEOPLE_MAX: Final = 100
HANDLE_CHARACTERS_MAX: Final = 32
"""The maximum number of handles, such as ``@oncall``, of people in a handle, and of characters in its name."""

PROFILE_LINE_BYTES_MAX: Final = 160
AWAY_DAYS_MAX: Final = 366
"""The maximum length of a profile's "about" line and absence note, and how far ahead an absence may end."""

PHOTO_BYTES_MAX: Final = 48 * KIB
"""The size of a profile photo. It fits into one piece of an upload."""

PIECE_BYTES: Final = 96 * KIB
"""Size of one piece of an upload: small enough to replicate between two heartbeats on a slow network."""

FILE_BYTES_MAX: Final = 100 * MIB
"""Default for the maximum size of a file. An administrator can change it."""

USER_QUOTA_BYTES: Final = 1024 * MIB
"""Default quota for all files of one user who has a password."""

TEACHER_QUOTA_BYTES: Final = 16 * 1024 * MIB
"""Default quota for all files of one teacher at a school or university."""

SHARED_QUOTA_BYTES: Final = 10 * 1024 * MIB
"""Default quota shared by all users without a password. It is shared because anybody can invent names."""

FILE_LIMIT_DEFAULT: Final = 1_000_000
"""Default limit of the files ever uploaded to a board. Each costs about 1 KiB of memory, even once deleted."""

FILES_PER_POST: Final = 20

FILE_NAME_BYTES_MAX: Final = 1 * KIB
"""Maximum length of a file's name and description together, in bytes of UTF-8.

Operating systems allow names of 255 characters. A higher limit would keep two of the largest posts from
fitting into `PAGE_BYTES_MAX`.
"""

ID_BYTES_MAX: Final = 64
"""Maximum length of a request's ``id``, in bytes of UTF-8."""

SECRET_BYTES_MAX: Final = 256
"""Maximum length of a password or an invitation code, in bytes of UTF-8."""

TOKEN_DAYS_DEFAULT: Final = 90
"""Lifetime of a token if the login request has no ``dias``."""

RENEWED_TOKEN_DAYS_MAX: Final = 400
"""Renewals keep such a token valid for at most this long after the login."""

TOKEN_RENEWAL_INTERVAL_SECONDS: Final = 7 * 86_400
"""How often clients renew a token that is in use."""

TOKEN_DAYS_MAX: Final = 3650

ENDPOINT_BYTES_MAX: Final = 256
"""Maximum length of a ZeroMQ endpoint in a message."""

CLOCK_MAX: Final = 2**53
"""The largest Lamport clock in a message: the largest integer that every JSON library represents exactly."""

CLOCK_JUMP_MAX: Final = 2**20
"""A received Lamport clock is ignored if it is further than this ahead of the local one."""

USERS_MAX: Final = 100_000
"""Default for the maximum number of users. Each board stores its own maximum when it is created."""

CHANNELS_MAX: Final = 10_000
"""Default for the maximum number of unarchived channels. An administrator can change it."""

BOTS_PER_OWNER_MAX: Final = 20
"""Maximum number of bots that a member can add. Revoked ones count, since their names stay taken."""

PAGE_POSTS_DEFAULT: Final = 50
"""Number of posts in a page of history if the request has no ``limite``."""

PAGE_POSTS_MAX: Final = 500
"""Maximum number of posts in a page of history."""

PAGE_BYTES_MAX: Final = 512 * KIB
"""A page of history ends early once its texts and names reach this size."""

TOP_LEVEL_ITEMS_MAX: Final = 100
"""For old clients, a reply repeats a list outside its ``data`` map, if it has at most this many items."""

HEADS_PER_FRAME_MAX: Final = 1024
"""Maximum number of streams per frame of the periodic broadcast of each stream's last post number."""

PUBLICATION_BYTES_MAX: Final = 256 * KIB
"""Maximum size of the body of a message broadcast to subscribers.

The body holds either a post (with its text twice) or a list of the last post numbers of streams.
"""

PUBLICATION_ITEMS_MAX: Final = 2 * HEADS_PER_FRAME_MAX + 64
"""Maximum number of values in a message broadcast to subscribers, counting nested values and keys."""

LIST_BYTES_MAX: Final = 2 * MIB
"""Maximum total size of the names in one page of users or channels.

A reply holds the list up to three times.
"""

ENTRIES_RETAINED: Final = 65_536
"""Default number of entries that a server's log retains, so that lagging peers can catch up."""

LOG_RETENTION_SECONDS: Final = 720
"""Default time that the log retains entries for an absent server: a ten-minute outage plus a slow restart."""

LOG_BUDGET_BYTES: Final = 1024 * MIB
"""Maximum size of the log retained for absent or slow servers.

On a small disk, the limit is instead a quarter of the space available to the log.
"""

DEDUP_WINDOW_OPERATIONS: Final = 131_072
"""Size of the deduplication window: the number of operations whose ids and first results are kept."""

SESSIONS_PER_USER: Final = 16
"""Number of client sessions per user for which retries of very old operations are still recognized.

An operation id consists of a session and a sequence number. For each of these sessions, the board keeps the
highest sequence number that has been evicted from its cache of recent operations.
"""

BALLAST_BYTES: Final = 8 * MIB
"""Default disk space reserve (``--ballast``).

A server needs twice this much free space to start, and eight times this much to accept writes.
"""

UPLOAD_FREE_BYTES_MIN: Final = 512 * MIB
"""The free disk space that is reserved for posts. A leader with less stores no uploads on its disk."""

SUCCESSOR_FREE_BYTES_MIN: Final = UPLOAD_FREE_BYTES_MIN + 64 * MIB
"""A server needs this much to take over from such a leader.

The margin keeps servers that hover around the limit, perhaps on one disk, from passing the leadership around.
"""

LAN_SUFFIXES: Final = ("local", "lan", "home", "home.arpa", "internal", "localdomain", "fritz.box")
"""Domain suffixes that routers give to local machines. No outside site can have such a name."""

CHANNEL_MEMBERS_MAX: Final = 5000
"""Maximum number of roles in a channel or a space."""

GUEST_NOTICE_SECONDS: Final = 7 * 86_400
"""How long before a guest's access ends the guest and the administrators are told."""

SPACE_CHANNELS_MAX: Final = 50
SPACE_LINKS_MAX: Final = 20
"""Maximum number of channels, and of unexpired join links, in one space."""
