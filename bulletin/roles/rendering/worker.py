"""The rendering process, which answers each line of JSON on its standard input with one line."""

import json
import resource
import signal
import sys
from functools import cache
from importlib.util import find_spec
from typing import Final

from bulletin.roles.rendering.problems import FormulaError
from bulletin.roles.rendering.tokens import highlight

CPU_SECONDS_MAX: Final = 1.0
MEMORY_BYTES_MAX: Final = 256 * 1024 * 1024
RESULT_BYTES_MAX: Final = 256 * 1024


def _render_formula(source: str) -> object:
    # On a processor for which math-core has no wheel, this import fails, and code is still highlighted.
    from bulletin.roles.rendering.mathml import render_formula  # noqa: PLC0415

    return render_formula(source)


@cache
def _check_formulas() -> None:
    """Render a valid formula. Any exception ends the worker, so that the web role reports it."""
    if find_spec("math_core") is not None:
        _render_formula("$x^2$")


def render(language: str, source: str) -> str:
    """Return the JSON for code, or for a formula if there is no language.

    It is an object that names a formula's problem, or ``null`` after any other failure.
    """
    if not language:
        _check_formulas()
    try:
        result = highlight(language, source) if language else _render_formula(source)
    except FormulaError as error:
        return json.dumps({"problem": error.kind, "excerpt": error.excerpt})
    except Exception:  # noqa: BLE001 - invalid input raises anything, and the page then keeps the source
        return "null"
    encoded = json.dumps(result, separators=(",", ":"))
    return encoded if len(encoded) <= RESULT_BYTES_MAX else "null"


def main() -> None:
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C reaches the whole process group
    resource.setrlimit(resource.RLIMIT_AS, (MEMORY_BYTES_MAX, MEMORY_BYTES_MAX))
    for line in sys.stdin.buffer:
        # SIGPROF kills the process, even inside C code or after its parent has died.
        signal.setitimer(signal.ITIMER_PROF, CPU_SECONDS_MAX)
        print(render(*json.loads(line)), flush=True)  # noqa: T201 - the protocol


if __name__ == "__main__":
    main()
