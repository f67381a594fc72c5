"""All tests. `tests.quick` and `tests.slow` divide them."""

import gc

# A worker keeps thousands of test modules' objects alive, which the default threshold would scan too often.
gc.set_threshold(20_000, 20, 20)
