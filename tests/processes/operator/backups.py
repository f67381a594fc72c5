"""The actions ``backup``, ``restore`` and ``rescue``."""

from tests.processes.operator.faults import bring_back, interruption_delay, make_unreachable
from tests.processes.operator.ledger import require, require_posts

RESTORED_OPTIONS = ("--open", "--servers", "1")
RESCUE = ("rescue", "--yes")
LOCAL = "&leitura=local"


def backups_of(site, board):
    return site.directory / f"backups-{board.name}"


def as_numbers(posts):
    return {text: seq for seq, text in posts}


def back_up(site, host, rng):
    """Add a backup to the board's directory, and restore from that directory to see what it has."""
    board, directory = host.board, backups_of(site, host.board)
    notes, words = site.notes[board], ("backup", "--to", directory, "--keep", rng.choice((1, 1, 2)))
    if site.is_whole(board):
        site.wait_for_posts(site.members(board))
    is_interrupted, delay = rng.random() < 0.3, interruption_delay(rng, 0.2)
    if is_interrupted:
        host.interrupt(words, delay, watched=directory)
    before, acknowledged = {*directory.glob("*.backup")}, site.ledger.acknowledged(board)
    status = host.type(*words).returncode
    if status == 0:
        notes.backed_up = acknowledged
    else:
        after = {*directory.glob("*.backup")}
        require(before <= after, f"a failed backup has deleted {[*map(str, before - after)]}")
        if site.is_settled(board):  # otherwise the machine may be new, and have no data yet
            require(not site.is_whole(board), f"the backup of a healthy board failed on {host}")
            require(status == 1 and after - before, "a backup without a quorum must be saved, with status 1")
    if notes.backed_up is not None:
        site.bench.must("restore", directory)
        site.bench.must_start(*RESTORED_OPTIONS)
        require_posts(notes.backed_up, as_numbers(site.bench.read()), f"the backup of {board}")
        site.bench.erase()


def back_up_cut_off(site, host, rng):
    """Back up a machine that has missed posts, and perhaps again once the directory has a newer backup."""
    others = [each for each in site.members(host.board) if each is not host]
    site.set_cut(host, is_cut=True)
    site.wait_for_posts(others)
    back_up(site, host, rng)  # with no newer backup to compare, only the read barrier shows that it is stale
    if rng.random() < 0.5:
        back_up(site, others[0], rng)
        back_up(site, host, rng)


def _interrupt_sometimes(host, words, rng):
    """Perhaps begin an offline command and kill it, and return whether that was done."""
    is_interrupted, delay = rng.random() < 0.5, interruption_delay(rng, 0.2)
    if is_interrupted:
        host.interrupt(words, delay, watched=host.data)
    return is_interrupted


def restore(site, board, rng):
    """Restore a board's backups on a spare machine, while the board goes on."""
    _restore_on(site, site.spares[0], board, rng)


def restore_in_place(site, host, rng):
    """Restore a board's backups at the address of one of its machines. The others go on."""
    board = host.board
    site.notes[board].votes = None
    site.notes[board].to_remove.append(host.address)
    if rng.random() < 0.5:
        host.erase()
        _restore_on(site, host, board, rng)
        return
    host.stop()
    site.found_board(host, site.notes[board].backed_up)
    words = ("restore", "--yes", backups_of(site, board))
    _interrupt_sometimes(host, words, rng)
    host.must(*words)
    host.must_start()


def _restore_on(site, host, board, rng):
    site.found_board(host, site.notes[board].backed_up)
    words, host.start_options = ("restore", backups_of(site, board)), RESTORED_OPTIONS
    if not _interrupt_sometimes(host, words, rng):
        host.must(*words)
    else:
        # The kill may have come after the last step. The board may then start, but must be whole.
        has_data = any(path.is_file() and path.stat().st_size for path in host.data.rglob("*"))
        if rng.random() < 0.5 and has_data and host.try_to_start():
            return
        host.type(*words)
    host.must_start()


def rescue(site, host, rng):
    """Rescue a machine that can't reach the others. They return later, with the old board."""
    old, notes = host.board, site.notes[host.board]
    others = [each for each in site.members(old) if each is not host]
    if rng.random() < 0.7:
        site.set_cut(host, is_cut=True)
    else:
        for other in others:
            make_unreachable(site, other, rng)
    if not host.is_running:
        bring_back(site, host)
    shown, is_dispensable = as_numbers(host.read(LOCAL)), site.is_dispensable(host)
    host.stop()
    new, notes.votes = site.found_board(host, shown), None
    if is_dispensable:
        notes.to_remove.append(host.address)
        notes.rivals.append(host)
    else:  # every quorum included this machine, so it has all posts
        site.end(old, heir=new)
    # Started too soon, the machine may run the old board or the new one, but never an empty one. The ledger
    # couldn't tell which, so this is tried only if the old board can't take posts here.
    if _interrupt_sometimes(host, RESCUE, rng) and is_dispensable and host.try_to_start():
        require_posts(shown, as_numbers(host.read(LOCAL)), f"{host}, after an interrupted rescue,")
        host.stop()
    for _ in range(rng.choice((1, 1, 1, 2))):
        host.must(*RESCUE)
    host.must_start()
    site.wait_for_posts([host])
    if rng.random() < 0.7:  # unnecessary, but earlier manuals ask for it
        for other in others:
            host.must("remove-machine", "--yes", other.address)


def rescue_copy(site, host, rng):
    """Rehearse a rescue on a copy of a machine, while the board goes on."""
    copy = site.spares[0]
    acknowledged = {} if site.is_dispensable(host) else site.ledger.acknowledged(host.board)
    host.copy_data(copy.data)
    site.found_board(copy, acknowledged)
    _interrupt_sometimes(copy, RESCUE, rng)
    copy.must(*RESCUE)
    copy.must_start()
