"""The results of checking a promise. One that is proven has none."""

from typing import Any

import attrs


@attrs.frozen
class Finding:
    """A problem that the doctor has found.

    :param code: a stable identifier for the JSON output.
    :param about: the name of the affected server or role.
    :param template: the problem and its fix, marked for translation.
    :param values: the template's values. ``server`` and ``role`` default to ``about``.
    :param command: the arguments of the admin command that the template suggests.
    """

    code: str
    about: str
    template: str
    values: dict[str, Any] = attrs.Factory(dict)
    command: tuple[str, ...] = ()


@attrs.frozen
class Unchecked:
    """A promise for which there is no evidence either way.

    :param template: names the promise, marked for translation. Its ``server`` is ``about``.
    :param is_transient: whether the next heartbeat or clock round may bring the evidence.
    """

    template: str
    about: str = "board"
    is_transient: bool = True


Verdict = Finding | Unchecked
