"""A university on one board: ``python -m benchmarks.campus --help``."""
