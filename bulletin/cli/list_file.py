"""Reads a list that a spreadsheet or a school's system has saved, in any usual encoding."""

import sys
from pathlib import Path
from typing import Final

from bulletin.core.errors import N_
from bulletin.core.limits import MIB
from bulletin.i18n import UserError
from bulletin.runtime.text_input import decode, stdin_closed_error

FILE_BYTES_MAX: Final = 64 * MIB
_WORKBOOK_SIGNATURES: Final = (b"PK\3\4", b"\xd0\xcf\x11\xe0")


def read_list_file(file: str) -> str:
    """Return the text of a file, or of standard input for ``-``."""
    if file == "-" and sys.stdin is None:
        raise stdin_closed_error()
    try:
        with sys.stdin.buffer if file == "-" else Path(file).expanduser().open("rb") as source:
            data = source.read(FILE_BYTES_MAX + 1)
        if len(data) > FILE_BYTES_MAX:
            message = N_("The file is larger than {most} MiB. Split it, keeping each space in one part.")
            raise UserError(message, most=FILE_BYTES_MAX // MIB)
        if data.startswith(_WORKBOOK_SIGNATURES):
            raise UserError(N_("This is a workbook or an archive. Save the sheet as CSV in UTF-8."))
        return decode(data)
    except OSError as error:
        raise UserError(N_("Cannot read {file}: {why}"), file=file, why=error.strerror) from None
    except UnicodeDecodeError:
        raise UserError(N_("The list is not text in a known encoding. Save it as CSV in UTF-8.")) from None
