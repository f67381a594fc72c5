"""Fuzz tests for every decoder in the package.

- ``targets.py`` lists the decoders, the exceptions each may raise, and the properties of its output.
- ``seeds.py`` builds one input of each kind for each target, in both dialects and encodings where they apply.
  ``corpus/TARGET/`` holds these seeds, and the inputs worth keeping that a fuzzer found.
- ``strategies.py`` has Hypothesis strategies for round-trip tests.
- ``python -m tests.fuzzing TARGET --seconds N`` (or ``--all``) runs coverage-guided fuzzing with atheris. A
  failing input is saved to a file, which ``python -m tests.fuzzing TARGET FILE`` replays without atheris.

To add a decoder, add a line to ``targets.py`` and a few inputs to ``seeds.py``, then run ``python -m
tests.fuzzing --seeds`` to write their corpus files.
"""
