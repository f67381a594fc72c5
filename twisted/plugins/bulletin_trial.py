"""Makes ``trial tests`` work in a checkout of this project, as ``python -m twisted.trial tests`` does.

The ``trial`` script doesn't put the working directory on the path. Reporters are the only plugins that it
loads before it looks for tests, so this module registers an alias of the default one.
"""

import sys
from copy import copy
from importlib.util import find_spec
from pathlib import Path

from twisted.plugins import twisted_trial

reporter = copy(twisted_trial.Tree)
reporter.longOpt, reporter.shortOpt = "bulletin", None

if Path(sys.argv[0]).name == "trial" and Path("twisted", "plugins", Path(__file__).name).is_file():
    sys.path.insert(0, str(Path.cwd()))
    if find_spec("hypothesis") is None:
        sys.stderr.write("Some tests need more packages. Install them with: pip install '.[test]'\n")
