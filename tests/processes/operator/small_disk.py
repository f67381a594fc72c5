"""The action in which a backup doesn't fit on the disk of its board."""

import shutil
import subprocess

from tests.processes.operator.diagnosis import require_finding
from tests.processes.operator.ledger import require
from tests.processes.operator.writers import CHANNEL, USER

MIB = 1 << 20
ATTACHMENT_MIB = 30


def back_up_without_room(site, _host, rng):
    """Back up a board with attachments onto its own disk. The bench gets a small disk for that."""
    bench, file = site.bench, site.directory / "attachment"
    file.write_bytes(rng.randbytes(ATTACHMENT_MIB * MIB))
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", bench.home], check=True)
    bench.must_start("--open", "--servers", "1")
    bench.must("policy", "open")
    bench.must("--user", USER, "create", CHANNEL)
    bench.must("--user", USER, "post", "--file", file, CHANNEL, "large")
    file.write_text("small")
    for free_mib, attachment in ((530, ("--file", file)), (90, ())):
        _leave_free(bench.home, free_mib)
        for words in (("backup", "board.backup"), ("backup", "--to", "backups")):
            require(bench.type(*words).returncode == 1, f"a backup was made with {free_mib} MiB free")
        taken = free_mib - shutil.disk_usage(bench.home).free / MIB
        require(taken < ATTACHMENT_MIB / 6, f"failed backups have kept {taken:.0f} MiB")
        bench.must("--user", USER, "post", *attachment, CHANNEL, "still there")
    require_finding(bench, "disk_space")
    _leave_free(bench.home, 50)
    require_finding(bench, "server_not_ready")
    require("--delete-recent" in bench.type("doctor").stdout, "doctor suggests no clean-up of a full disk")
    bench.must("user", "--delete-recent", USER, "mute", "1d")
    _leave_free(bench.home, 700)
    bench.must("backup", "--to", "backups")
    bench.power_off()
    subprocess.run(["umount", "--lazy", bench.home], check=True)


def _leave_free(disk, mib):
    size = shutil.disk_usage(disk).used + mib * MIB
    subprocess.run(["mount", "-o", f"remount,size={size}", disk], check=True)
