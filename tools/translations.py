"""Update the translation catalogues from the messages in the code: ``python -m tools.translations``.

New messages are added untranslated, and obsolete ones are removed. Run it again after translating, because it
also compiles the catalogues. To resolve a merge conflict in a .mo file, merge the .po file and run it.
"""

from io import BytesIO
from pathlib import Path

from babel.messages.catalog import Catalog
from babel.messages.extract import extract_from_file
from babel.messages.mofile import write_mo
from babel.messages.pofile import read_po, write_po

from bulletin.i18n import DOMAIN, LOCALE_DIRECTORY

PACKAGE = LOCALE_DIRECTORY.parent
KEYWORDS = {"N_": None, "count": (1, 2)}


def catalogue_paths():
    """Return the path of each language's .po file."""
    return sorted(LOCALE_DIRECTORY.glob(f"*/LC_MESSAGES/{DOMAIN}.po"))


def extract_messages():
    """Return a catalogue of all translatable messages in the code, without translations."""
    template = Catalog(domain=DOMAIN, project="bulletinboard", copyright_holder="", fuzzy=False)
    for path in sorted(PACKAGE.rglob("*.py")):
        source = path.read_text()
        if any(f"{keyword}(" in source for keyword in KEYWORDS):  # most files need no slow tokenizing
            for _, message, comments, _ in extract_from_file("python", path, KEYWORDS, ("Translators:",)):
                template.add(message, auto_comments=comments)
    return template


def read_catalogue(path: Path) -> Catalog:
    with path.open("rb") as file:
        return read_po(file, locale=path.parent.parent.name, domain=DOMAIN)


def compile_catalogue(catalogue: Catalog) -> bytes:
    """Return the catalogue in the .mo format that ``gettext`` reads."""
    file = BytesIO()
    write_mo(file, catalogue)
    return file.getvalue()


def update_catalogue(path: Path) -> list[str]:
    """Update and compile a catalogue, and return its untranslated messages."""
    catalogue = read_catalogue(path)
    catalogue.update(extract_messages(), no_fuzzy_matching=True, update_creation_date=False)
    catalogue.msgid_bugs_address = catalogue.last_translator = catalogue.language_team = ""
    with path.open("wb") as file:
        write_po(file, catalogue, width=110, sort_output=True, ignore_obsolete=True, no_location=True)
    path.with_suffix(".mo").write_bytes(compile_catalogue(catalogue))
    return [str(message.id) for message in catalogue if message.id and not message.string]


if __name__ == "__main__":
    for po in catalogue_paths():
        for untranslated in update_catalogue(po):
            print(f"{po.relative_to(PACKAGE.parent)}: not translated: {untranslated}")
