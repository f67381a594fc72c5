"""Every bound of the wire in one place: what is larger is refused before anything is built from it."""

from typing import Final

KIB: Final = 1024
MIB: Final = 1024 * KIB

REQUEST_BYTES_MAX: Final = 1 * MIB
"""A client's request: its one body frame, in bytes.  Larger ones are answered with ``grande_demais``."""

REQUEST_BYTES_CUT: Final = 4 * MIB
"""A client's frame above this many bytes costs the client its connection (ZeroMQ's MAXMSGSIZE)."""

FRAME_BYTES_MAX: Final = 8 * MIB
"""A frame between roles, in bytes."""

BATCH_BYTES_MAX: Final = 4 * MIB
"""What one batch (a log entry's body, a message between broker and server) gathers at most, in bytes."""

NESTING_MAX: Final = 8
"""Maps and arrays inside each other in a client's body."""

ITEMS_MAX: Final = 1024
"""Values in a client's body, counted over all its maps and arrays (keys count too)."""

NESTING_INTERNAL_MAX: Final = 12
"""Maps and arrays inside each other in a frame between roles."""

ITEMS_INTERNAL_MAX: Final = 400_000
"""Values in a frame between roles."""

MEMBERS_MAX: Final = 64
"""Servers of a cluster."""

RANK_MAX: Final = 2**31 - 1
"""The largest rank of a server."""

NAME_BYTES_MAX: Final = 64
"""The name of a user, a channel or a server, in bytes of UTF-8."""

MESSAGE_BYTES_MAX: Final = 64 * KIB
"""The text of a post, in bytes of UTF-8."""

PIECE_BYTES: Final = 96 * KIB
"""A piece of a file.  Servers copy it between two heartbeats, also on a slow network."""

FILE_BYTES_MAX: Final = 100 * MIB
"""A file, if an administrator has set no other limit."""

OWN_FILES_BYTES: Final = 1024 * MIB
"""All files of a name with a password, likewise."""

OPEN_FILES_BYTES: Final = 10 * 1024 * MIB
"""All files of all names without a password, likewise.  Anybody can invent names, so these names share one limit."""

FILES_MAX: Final = 1_000_000
"""Files that were ever uploaded to a board: each one costs about a KiB of memory, even after it was deleted."""

FILES_PER_POST: Final = 20

FILE_NAME_BYTES_MAX: Final = 1 * KIB
"""A file's name, in bytes of UTF-8: operating systems allow 255 characters."""

ID_BYTES_MAX: Final = 64
"""A request's ``id``, in bytes of UTF-8."""

SECRET_BYTES_MAX: Final = 256
"""A password or an invitation code, in bytes of UTF-8."""

TOKEN_DAYS: Final = 90
"""How long a token is good when the login gives no ``dias``."""

TOKEN_DAYS_MAX: Final = 3650

ENDPOINT_BYTES_MAX: Final = 256
"""A ZeroMQ endpoint on the wire, in bytes."""

CLOCK_MAX: Final = 2**53
"""The largest Lamport clock on the wire: the largest integer that every client's JSON keeps exactly."""

CLOCK_JUMP_MAX: Final = 2**20
"""A received clock further ahead of one's own than this is not merged."""

USERS_MAX: Final = 100_000
"""Users of a board, as its founding document has it by default."""

CHANNELS_MAX: Final = 10_000
"""Channels of a board, as its founding document has it by default."""

PAGE_POSTS_DEFAULT: Final = 50
"""Posts in a page of history when the request gives no ``limite``."""

PAGE_POSTS_MAX: Final = 500
"""Posts in a page of history at most."""

PAGE_BYTES_MAX: Final = 512 * KIB
"""Bytes of texts and names after which a page of history ends early."""

BESIDE_ITEMS_MAX: Final = 100
"""Names or posts in a list that a reply repeats beside ``data``; a longer one is only inside."""

HEADS_PER_FRAME_MAX: Final = 1024
"""Streams in one frame of a head beacon."""

PUBLICATION_BYTES_MAX: Final = 256 * KIB
"""A publication's body, in bytes: a text twice, names and fields; or a chunk of a head beacon."""

PUBLICATION_ITEMS_MAX: Final = 2 * HEADS_PER_FRAME_MAX + 64
"""Values in a publication's body, counted as :data:`ITEMS_MAX` are."""

LIST_BYTES_MAX: Final = 2 * MIB
"""Bytes of names after which a list of users or channels ends early (a reply repeats it up to three times)."""

ENTRIES_RETAINED: Final = 65_536
"""Entries that stay in a server's log for others that were away, unless the server is told otherwise."""

RETAIN_SECONDS: Final = 720
"""How long the log keeps the entries that an absent server lacks, by default: ten minutes away, and a slow restart."""

LOG_BUDGET_BYTES: Final = 1024 * MIB
"""The most that the log keeps for absent or slow servers.  On a small disk, the budget is a quarter of the available space."""

OPERATIONS_REMEMBERED: Final = 131_072
"""Operations whose ids and first answers the replicated state remembers."""

SESSIONS_PER_USER: Final = 16
"""Sessions of a user whose highest evicted number the replicated state remembers."""

BALLAST_BYTES: Final = 8 * MIB
"""The default of ``--ballast``.  A server needs twice as much free space to start, and eight times as much to take writes."""

FILES_ROOM: Final = 512 * MIB
"""The leader refuses uploads if its disk has less free space: the rest is for texts."""
