"""Features through the page, the commands and the library: ``python -m benchmarks.features --help``."""
