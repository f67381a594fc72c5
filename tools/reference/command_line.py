"""The reference of every command and option."""

from collections.abc import Iterable, Iterator
from importlib import import_module

from twisted.application.service import ServiceMaker

from bulletin import invocation
from bulletin.cli.admin import Options as AdminOptions
from bulletin.cli.parser import Command, CommandParser
from bulletin.cli.program import Options as ClientOptions
from bulletin.i18n import Language
from bulletin.runtime.option_types import Option
from tools.reference.markdown import code, escape, page, table

ENGLISH = Language("en")


def option_table(options: Iterable[Option]) -> str:
    rows = (
        (
            code(f"--{option.name}" + ("" if option.kind.flag else "=")),
            escape(ENGLISH.translate(option.doc)),
            code(option.default),
        )
        for option in options
    )
    return table(("option", "meaning", "default"), rows)


def subcommand_table(command: Command) -> str:
    """Return a table of the subcommands. It only names their options, since many share the same ones."""
    rows = (
        (
            code(f"{child.name} {child.usage(ENGLISH)}".strip()),
            escape(child.help(ENGLISH)),
            code(*(f"--{option.name}" for option in child.options)),
        )
        for child in command.children
    )
    return table(("subcommand", "purpose", "options"), rows)


def command_sections(parser: type[CommandParser], plugin: str) -> Iterator[str]:
    commands = sorted(parser.load_commands(), key=lambda command: command.short)
    summaries = (
        (f"[`{each.short}`](#bulletin-{each.short})", escape(ENGLISH.translate(each.summary)))
        for each in commands
    )
    yield table(("command", "purpose"), summaries)
    yield "All of them take these options:"
    yield option_table(parser.table)
    for command in commands:
        yield f"### bulletin {command.short}"
        if command.usage(ENGLISH):
            yield code(f"bulletin {command.short} {command.usage(ENGLISH)}")
        yield escape(command.help(ENGLISH))
        if command.name != command.short:
            yield f"Its `twistd` form is `twistd {plugin} {command.name}`."
        yield subcommand_table(command)
        options = (option for each in (command, *command.children) for option in each.options)
        yield option_table({(option.name, option.doc): option for option in options}.values())


def service_sections() -> Iterator[str]:
    for plugin in vars(import_module("twisted.plugins.bulletin_plugins")).values():
        if isinstance(plugin, ServiceMaker) and not issubclass(plugin.options, CommandParser):
            is_board = plugin.tapname == invocation.BOARD
            yield "### bulletin start" if is_board else f"### twistd {plugin.tapname}"
            yield escape(plugin.options.purpose)
            yield option_table(plugin.options.table)


def render() -> str:
    return page(
        "# All commands and options",
        "The commands are for [clients](#clients), for [administration](#administration), and for starting "
        "[services](#services). An option with `=` takes a value.\n"
        "Each option also has an [environment variable](commands.md#environment-variables), "
        "and each command takes `--help` and `--version`.",
        "## Clients",
        *command_sections(ClientOptions, invocation.CLIENT),
        "## Administration",
        *command_sections(AdminOptions, invocation.ADMIN),
        "## Services",
        *service_sections(),
    )
