"""How many functions and files of the core run for one post, on a board in memory: broker, reference and three servers.

    python -m benchmarks.path [--list]

A maintainer may have to read them all.  Some of them also run while the board is idle, for heartbeats.
"""

import argparse
import sys

from tests.support.memory_cluster import Cluster


def functions_in(action):
    """File and name of each function of the core that an action calls."""
    found = set()

    def note(frame, event, _argument):
        code = frame.f_code
        _, in_core, file = code.co_filename.partition("/bulletin/core/")
        if event == "call" and in_core and not code.co_name.startswith("<"):
            found.add((file, code.co_qualname))

    sys.setprofile(note)
    try:
        action()
    finally:
        sys.setprofile(None)
    return found


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--list", action="store_true", help="print the functions, too")
    options = parser.parse_args()
    cluster = Cluster(1)
    cluster.form()
    cluster.ask("login", user="ana")
    cluster.ask("channel", canal="geral")
    cluster.run(3.0)
    idle = functions_in(lambda: cluster.run(0.06))
    post = functions_in(lambda: cluster.ask("publish", user="ana", canal="geral", message="Bom dia!"))
    for file, name in sorted(post) if options.list else ():
        print(file, name)
    for what, functions in (("one post", post), ("without those of an idle board", post - idle)):
        print(f"{what}: {len(functions)} functions in {len({file for file, _ in functions})} files")


if __name__ == "__main__":
    main()
