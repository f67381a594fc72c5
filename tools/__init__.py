"""Tools for contributors; run them as ``python -m tools.NAME``."""
