"""All tests. `tests.quick` and `tests.slow` divide them."""

import atexit
import gc
import os
import sys
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory

# A worker keeps thousands of test modules' objects alive, which the default threshold would scan too often.
gc.set_threshold(100_000, 50, 50)

# Roles keep their keys in XDG_STATE_HOME, which must not be the developer's. Subprocesses inherit the folder.
if "TEST_STATE_HOME" not in os.environ:
    _state_home = TemporaryDirectory(prefix="bulletin-state-")
    atexit.register(_state_home.cleanup)
    os.environ["TEST_STATE_HOME"] = os.environ["XDG_STATE_HOME"] = _state_home.name

IS_UNDER_TRIAL = "twisted.trial._synctest" in sys.modules
"""Scenarios and benchmarks import this package too, without trial."""

if IS_UNDER_TRIAL:
    trial = sys.modules["twisted.trial._synctest"]
    # Before each test, trial resets every module's cache of warnings. Its change of the filters does that too.
    trial._setWarningRegistryToNone = lambda _modules: None  # type: ignore[attr-defined]
    # Trial leaves the checkout, but subprocesses import the test equipment. With -j, trial does this itself.
    os.environ.setdefault("PYTHONPATH", str(Path(__file__).parents[1]))
    import_module("tests.support.message_check").check_messages()
    if "TEST_TIMES" in os.environ:
        import_module("tests.support.timing").record_times(Path(os.environ["TEST_TIMES"]))
    if "TEST_HANGS" in os.environ:
        import_module("tests.support.watchdog").report_hangs(Path(os.environ["TEST_HANGS"]))
    if "TEST_CONTEXTS" in os.environ:
        import_module("tests.support.coverage_contexts").label_contexts()
