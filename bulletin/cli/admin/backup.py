"""``backup``, ``restore`` and ``rescue``, which copy a whole board, and ``keys``."""

from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, Final

from twisted.internet.threads import deferToThread

from bulletin.cli.admin.program import Admin, command
from bulletin.cli.output import moment
from bulletin.cli.parser import YES, Argument
from bulletin.core import invocation
from bulletin.language import N_, Complaint
from bulletin.roles.supervisor.layout import KEYS
from bulletin.runtime import key_options as board_keys
from bulletin.runtime.options import NAME, Option
from bulletin.storage import backup as copies
from bulletin.storage.backup import Disk, InUse, best_of, look, refuse_data, rescue as rescue_disk
from bulletin.storage.offline_reader import Contents, newest_server, nothing_in, servers_in
from bulletin.storage.server_directory import DAMAGED

FIRST: Final = "server1"
"""The first server of ``bulletin-board``."""

_FILE: Final = Argument(N_("FILE"), "file")

_SERVER: Final = Option(
    "name", NAME, N_("the name of the server that --data is for; without it, --data is for bulletin-board")
)


@command(
    "backup",
    N_("copy the whole board into a new file"),
    N_(
        "Copies everything into FILE, and checks the copy. People can go on writing meanwhile. "
        "--data is the directory of any server, or of several."
    ),
    _FILE,
)
async def backup(admin: Admin, file: str) -> None:
    path = _path_of(file)
    server = newest_server(admin.options["data"])
    contents = await admin.in_thread(partial(copies.back_up, server, path))
    admin.show.say(N_("{file} is complete: {contents}."), file=path, contents=_in_words(admin, contents))
    admin.show.record(file=str(path), **_fields_of(contents))


@command(
    "restore",
    N_("create a new board from a backup"),
    N_(
        "Creates a board of one server in --data, a new directory. Start it with the same --data, and with the same --name if you "
        "give one. Then start more servers with empty directories."
    ),
    _FILE,
    options=(_SERVER,),
)
async def restore(admin: Admin, file: str, name: str | None) -> None:
    show, data, path = admin.show, admin.options["data"], _path_of(file)
    directory, first = _place_of(data, name)
    contents = await admin.in_thread(partial(copies.restore, path, directory, first))
    show.say(N_("The new board has {contents}."), contents=_in_words(admin, contents))
    if name is None:
        show.say(N_("Start it:"))
        show.line("  " + invocation.command(invocation.BOARD, data=data))
    else:
        show.say(N_("Start the server {name}, then the others."), name=first)
    _next_steps(admin, alone=directory == data)
    show.record(directory=str(directory), name=first, **_fields_of(contents))


@command(
    "rescue",
    N_("go on from one server when most are lost for good"),
    N_(
        "Compares the servers' data in --data and in each DIRECTORY, such as the disk of a dead "
        "machine. Then it asks, and makes the best one the only server of a new board, in --data. Stop the whole board first."
    ),
    Argument(N_("DIRECTORY"), "others", optional=True, many=True),
    options=(_SERVER, YES),
)
async def rescue(admin: Admin, others: tuple[str, ...], name: str | None, *, yes: bool) -> None:
    data: Path = admin.options["data"]
    places = [data, *map(_path_of, others)]
    servers = dict.fromkeys(server for place in places for server in servers_in(place))
    if not servers:
        raise nothing_in(*places)
    disks: list[Disk] = []
    for server in servers:
        try:
            disks.append(await deferToThread(look, server))
        except InUse:
            raise
        except Complaint as complaint:
            admin.item(complaint.sentence, **complaint.values)
    if not disks:
        raise Complaint(N_("No server's data is whole. Restore a backup."))
    best = best_of(disks)
    _compare(admin, disks, best)
    if not best.contents.posts:
        raise Complaint(
            N_("There is no post to go on with, so nothing was changed. Name the directory of another disk.")
        )
    if not yes:
        question = N_("Begin a new board with the data in {directory}? [y/N]")
        await admin.confirm(question, directory=best.directory)
    here = [disk for disk in (best, *disks) if disk.directory in servers_in(data)]
    place, first = (here[0].directory, here[0].name) if here else _place_of(data, name)
    aside = await admin.in_thread(partial(rescue_disk, best, place, first, data))
    sentence = N_("Server {name} is the whole board now. Start it, then others with empty directories.")
    admin.item(sentence, name=first)
    for path in aside:
        admin.item(N_("The old data is in {directory}. Delete it when all is well."), directory=path)
    _next_steps(admin, alone=place == data, votes=bool(best.roster.voters))
    admin.show.record(directory=str(place), name=first, aside=[str(path) for path in aside])


def _compare(admin: Admin, disks: list[Disk], best: Disk) -> None:
    """Say what each disk has, and what is lost."""
    for disk in disks:
        directory, contents, lacks = str(disk.directory), disk.contents, disk.lacks
        admin.item(
            N_("{directory} has {contents}."), directory=directory, contents=_in_words(admin, contents)
        )
        if lacks:
            admin.item(N_("The end of its log is damaged: at least {number} entries are lost."), number=lacks)
        fields = _fields_of(contents)
        admin.show.record(directory=directory, best=disk is best, lacks_entries=lacks, **fields)
    members = len(best.roster.voters)
    here = sum(best.roster.votes(disk.member) for disk in disks if disk.directory.name != DAMAGED)
    sentence = N_(
        "These are {here} of {members} servers that have a vote. What only the others had is lost: it can be posts of the last moments."
    )
    if not members:
        sentence = N_(
            "The log of this board was in etcd. While that has it, start the servers instead: then nothing is lost. Else you lose what only "
            "other servers had: it can be posts of the last moments."
        )
    elif here > members // 2:
        sentence = N_(
            "These are {here} of {members} servers that have a vote, which is enough. Start them instead: then nothing is lost."
        )
    admin.item(sentence, here=here, members=members)


def _in_words(admin: Admin, contents: Contents) -> str:
    language = admin.show.language
    if not contents.posts:
        return language.say(N_("no posts"))
    return language.count(
        "{number} post, received on {time}",
        "{number} posts, the last one received on {time}",
        contents.posts,
        time=moment(contents.last),
    )


def _fields_of(contents: Contents) -> dict[str, Any]:
    return {"posts": contents.posts, "last_received": contents.last or None}


def _path_of(word: str) -> Path:
    """The path that a person typed.

    :raises Complaint: its directory does not exist.
    """
    with suppress(OSError, RuntimeError):  # such as a name that is too long, or the home of an unknown user
        path = Path(word).expanduser().absolute()
        if word and path.parent.is_dir():
            return path
    raise Complaint(N_("{file} is in no directory. Create the directory first."), file=word or "''")


def _place_of(data: Path, name: str | None) -> tuple[Path, str]:
    """Directory and name of the new board's first server.

    :raises Complaint: a whole board's directory has data already.
    """
    if name is not None:
        return data, name
    if data.is_dir():
        refuse_data(data)
    return data / FIRST, FIRST


def _next_steps(admin: Admin, *, alone: bool, votes: bool = True) -> None:
    """Say how more servers join a board of one server.

    :param alone: whether ``--data`` belongs to one server, so that the reference has a directory elsewhere.
    :param votes: False if the old board's log was in etcd.
    """
    show = admin.show
    if alone:
        show.say(
            N_("A reference that knows the old board refuses the new one. Start it with an empty directory.")
        )
    if not votes:
        sentence = N_(
            "Etcd may still have the old log. Start all servers with a new name in --log: etcd://HOST/NAME"
        )
        show.say(sentence)
        return
    show.say(N_("The other servers join without a vote. When they are ready, give each one its vote:"))
    show.line("  " + admin.command("add", show.language.say(N_("SERVER"))))


@command(
    "keys",
    N_("create the keys for encryption, or show the one for clients"),
    N_(
        "Creates a file with the keys of a board, and shows the public key, which clients need. If the file exists, it only shows the key. "
        "Without FILE, it is the file that bulletin-board uses, in --data."
    ),
    Argument(N_("FILE"), "file", optional=True),
)
async def keys(admin: Admin, file: str | None) -> None:
    show, data = admin.show, admin.options["data"]
    path = data / KEYS if file is None else _path_of(file)
    try:
        if file is None:
            data.mkdir(mode=0o700, parents=True, exist_ok=True)
        made = board_keys.read(path) if path.exists() else board_keys.create(path)
    except OSError as error:
        raise Complaint(N_("Cannot write {file}: {why}"), file=path, why=error.strerror) from None
    sentence = N_("The keys are in {file}. Keep this file secret. bulletin-board uses it at its next start.")
    if file is not None:
        sentence = N_(
            "The keys are in {file}. Keep this file secret. Copy it to every machine of the board, and start all roles with --keys {file}"
        )
    show.say(sentence, file=path)
    show.say(N_("Clients need the public key: --board-key {key}"), key=made.public.decode())
    show.record(file=str(path), public_key=made.public.decode())
