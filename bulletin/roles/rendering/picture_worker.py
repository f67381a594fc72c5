"""The process that makes previews.

A job is the line ``WIDTH HEIGHT LENGTH``, followed by that many bytes of a picture. The reply is a line with
the preview in base64, which is empty if there is none.
"""

import resource
import signal
import sys
from base64 import b64encode
from typing import Final

if sys.version_info >= (3, 15):  # Pillow would put off imports until `restrict` has forbidden them
    sys.set_lazy_imports_filter(lambda *_: False)

from PIL import Image, TiffImagePlugin, WebPImagePlugin  # noqa: F401 - Exif is in TIFF's format

from bulletin.roles.rendering.pictures import check_pillow, make_preview

CPU_SECONDS_MAX: Final = 3.0
MEMORY_BYTES_MAX: Final = 256 * 1024 * 1024


def restrict() -> None:
    """Limit the memory, and give up opening files and sockets, and starting processes. Imports then fail."""
    Image.preinit()
    resource.setrlimit(resource.RLIMIT_AS, (MEMORY_BYTES_MAX, MEMORY_BYTES_MAX))
    for limit in (resource.RLIMIT_NOFILE, resource.RLIMIT_NPROC, resource.RLIMIT_FSIZE, resource.RLIMIT_CORE):
        resource.setrlimit(limit, (0, 0))


def main() -> None:
    if not WebPImagePlugin.SUPPORTED:
        sys.exit("Pillow was built without WebP. Reinstall it, or use --no-previews.")
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C reaches the whole process group
    restrict()
    check_pillow()  # below, a broken installation would look like damaged pictures
    for line in sys.stdin.buffer:
        width, height, length = map(int, line.split())
        original = sys.stdin.buffer.read(length)
        signal.setitimer(signal.ITIMER_PROF, CPU_SECONDS_MAX)  # SIGPROF kills the process, even inside C code
        try:
            preview = make_preview(original, (width, height))
        except Exception:  # noqa: BLE001 - invalid input raises anything, and the original is then served
            preview = b""
        print(b64encode(preview).decode(), flush=True)  # noqa: T201 - the protocol


if __name__ == "__main__":
    main()
