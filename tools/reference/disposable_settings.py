"""The list of the settings whose rows a recovery can drop."""

from bulletin.core.board.settings import RULES

TEMPLATE = """\
# Rows that can be dropped

A [recovery from a bug](../operating/bugs.md#which-rows-can-be-dropped) can drop only the rows of these settings.

| what is lost | settings |
|---|---|
{rows}
"""


def render():
    settings_by_loss = {}
    for name, rule in RULES.items():
        if rule.disposable:
            settings_by_loss.setdefault(rule.disposable, []).append(f"`{name}`")
    rows = (f"| {loss} | {', '.join(names)} |" for loss, names in settings_by_loss.items())
    return TEMPLATE.format(rows="\n".join(rows))
