"""Reads a role's metrics, and checks that Prometheus would accept them."""

import re


def values_of(samples):
    """Return the value of each sample by its name, followed by the values of its labels."""
    values = {}
    for sample in samples:
        key = sample.name, *sample.labels.values()
        assert all(re.fullmatch("[a-z][a-z0-9_]*", name) for name in (sample.name, *sample.labels)), sample
        assert all(isinstance(text, str) for text in (sample.help, *key)), sample
        assert sample.kind != "counter" or (sample.name.endswith("_total") and sample.value >= 0), sample
        assert key not in values, sample
        values[key] = float(sample.value)
    return values
