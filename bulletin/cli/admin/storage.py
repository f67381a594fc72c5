"""The ``storage`` command, which shows where the board's disk space goes."""

from heapq import nlargest

from bulletin.cli.admin.accounts import fetch_accounts
from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.admin.control_client import fetch_local_states
from bulletin.cli.parser import command
from bulletin.client.attachments import format_size
from bulletin.core.errors import N_
from bulletin.runtime.option_types import Option, integer
from bulletin.storage.offline.offline_reader import read_database_size


@command(
    "storage",
    N_("Shows the size of the database and the attachments, and the largest spaces and accounts."),
    options=(Option("top", integer(1, 10**6), N_("how many spaces and accounts to list"), "10"),),
)
async def storage(admin: Admin, top: int) -> None:
    show, totals = admin.show, await fetch_accounts(admin.board)
    size, free = read_database_size((await fetch_local_states(admin))[0]["directory"])
    message = N_("Database: {size}, of which {free} is free for reuse. The file does not shrink.")
    show.say(message, size=format_size(size), free=format_size(free))
    show.say(
        N_("Attachments: {size}. Items: {items}."), size=format_size(totals.file_bytes), items=totals.items
    )
    show.record(
        type="totals",
        database_bytes=size,
        reusable_bytes=free,
        file_bytes=totals.file_bytes,
        items=totals.items,
    )

    spaces = nlargest(
        top, await admin.board.spaces(everything=True), key=lambda each: (each.file_bytes, each.posts)
    )
    show.line("")
    admin.show.table(
        (N_("space"), N_("attachments"), N_("posts"), N_("archived")),
        (
            (
                each.name,
                format_size(each.file_bytes),
                str(each.posts),
                show.translate(N_("yes") if each.archived else N_("no")),
            )
            for each in spaces
        ),
    )
    for space in spaces:
        show.record(
            type="space",
            space=space.name,
            file_bytes=space.file_bytes,
            posts=space.posts,
            archived=space.archived,
        )

    accounts = nlargest(
        top, (each for each in totals.accounts if each.file_bytes), key=lambda each: each.file_bytes
    )
    show.line("")
    admin.show.table(
        (N_("user"), N_("attachments")), ((each.name, format_size(each.file_bytes)) for each in accounts)
    )
    for account in accounts:
        show.record(type="account", user=account.name, file_bytes=account.file_bytes)
