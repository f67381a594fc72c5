"""The ``keys`` command, which creates a board's encryption keys and prints the public one."""

from pathlib import Path

from bulletin.cli.admin.command_runner import Admin
from bulletin.cli.parser import Argument, command
from bulletin.core.errors import N_
from bulletin.i18n import UserError
from bulletin.roles.machine.topology_file import give_to_owner
from bulletin.roles.supervisor.layout import DEFAULT_DATA, KEYS_FILE
from bulletin.runtime import key_options as board_keys
from bulletin.runtime.option_types import FILE_NAME, FLAG, Option
from bulletin.system.paths import exists


@command(
    "keys",
    N_(
        "Creates the board's key file and prints the public key, which clients need. If the file "
        "exists, only prints the key. FILE defaults to the key file in --data, which bulletin-board "
        "uses."
    ),
    Argument(N_("FILE"), "file", FILE_NAME, optional=True),
    options=(
        Option(
            "internal",
            FLAG,
            N_("create keys in FILE that protect only the internal ports, and encrypt no client port"),
            needs="file",
        ),
    ),
)
async def keys(admin: Admin, file: str | None, *, internal: bool) -> None:
    show, data = admin.show, admin.options["data"]
    if admin.options.boards and not exists(data / KEYS_FILE):
        # Roles that are started by hand don't look for keys in their data directory.
        data = data.with_name(DEFAULT_DATA)
    path = data / KEYS_FILE if file is None else _expand(file)
    try:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        if internal:
            key_pair = board_keys.ensure_internal_keys(path)
        else:
            key_pair = board_keys.read_key_file(path) if exists(path) else board_keys.create_key_file(path)
        if file is None:
            give_to_owner(path)
    except OSError as error:
        raise UserError(N_("Cannot write {file}: {why}"), file=path, why=error.strerror) from None
    template = N_("The keys are in {file}. Keep this file secret. bulletin-board uses it at its next start.")
    if file is not None:
        template = N_(
            "The keys are in {file}. Keep this file secret. Copy it to every machine of the board, and "
            "start all services with --keys {file}"
        )
    show.say(template, file=path)
    if not key_pair.is_internal:
        show.say(N_("Clients need the public key: --board-key {key}"), key=key_pair.public.decode())
    show.record(file=str(path), public_key=key_pair.public.decode())


def _expand(text: str) -> Path:
    try:
        if text:
            return Path(text).expanduser().absolute()
    except RuntimeError:  # "~unknown_user"
        pass
    raise UserError(N_("{file} is not a valid file name."), file=text or "''")
