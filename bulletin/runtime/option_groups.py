"""The headings under which a role's help lists its options. Roles share names, and so share these groups."""

from collections.abc import Sequence
from typing import Final

from bulletin.runtime.option_types import Option

UNGROUPED_MAX: Final = 10
"""A list of this many options needs no headings."""

GROUPS: Final = {
    "Teaching and experiments": "trace laboratory clock-offset clock-drift",
    "Browsers": "address hostnames origins file-cache no-previews",
    "Several machines": "join secret advertise machines",
    "Security": "closed-until-setup reached-at certificate key keys encrypted-only sso-secret",
    "Storage": "data-pool log files retain retain-seconds ballast",
    "E-mail and push": "smtp mail-from mail-rate push-origins no-push push-relay",
    "Monitoring and maintenance": "http http-base-port metrics publications hold-upgrade refuse-commands",
}


def group_options(table: Sequence[Option]) -> tuple[Sequence[Option], dict[str, list[Option]]]:
    """Return the basic options, which are in no group, and the others by their heading."""
    if len(table) <= UNGROUPED_MAX:
        return table, {}
    basic = {option.name: option for option in table}
    groups = {
        heading: [basic.pop(name) for name in names.split() if name in basic]
        for heading, names in GROUPS.items()
    }
    return list(basic.values()), {heading: options for heading, options in groups.items() if options}
