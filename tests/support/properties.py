"""Hypothesis with the profile of all property tests, which makes every run try the same examples."""

from pathlib import Path

from hypothesis import HealthCheck, given, settings
from hypothesis.configuration import set_hypothesis_home_dir
from hypothesis.internal.conjecture import providers

__all__ = ["given", "settings"]

settings.register_profile(
    "seeded", derandomize=True, database=None, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("seeded")

# Its Unicode tables take seconds to build, and trial gives each worker a new working directory.
set_hypothesis_home_dir(Path(__file__).parents[2] / ".hypothesis")

# Hypothesis would also draw the constants of all loaded modules, which depend on a worker's earlier tests.
providers.is_local_module_file = lambda _path: False
