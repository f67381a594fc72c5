"""The operations that ask anonymously, and that tell the staff who asked.

Asking is an operation of its own: a misspelled flag of ``publish`` would be ignored, and reveal the name.
"""

import re
from collections.abc import Sequence
from typing import Annotated, Final

import attrs

from bulletin.core.board.command_rules import Draft
from bulletin.core.board.handlers import anonymous_posts
from bulletin.core.board.outcome import Answer
from bulletin.core.board.state import BoardState
from bulletin.core.board.text import validation
from bulletin.core.board.text.validation import ERASED_NAME
from bulletin.core.formatting.captions import split_attachment_lines
from bulletin.core.input_checks.imitations import ChannelName, NameUse
from bulletin.core.operations import budgets
from bulletin.core.operations.basics import REPLY
from bulletin.core.operations.files import FILES, Attachment, WriteWithFiles, hex_id
from bulletin.core.operations.replies import Posted, Reply
from bulletin.core.operations.request_fields import CHANNEL, MESSAGE, OPTIONAL_USER, SEQ
from bulletin.core.operations.table import Write, operation
from bulletin.core.value_class import value
from bulletin.core.wire.fields import Field

_EXTENSION: Final = re.compile(
    r"\.(?:pdf|png|jpe?g|gif|webp|avif|heic|svg|txt|md|tex|log|[ct]sv|json|xml|ya?ml|html|css|rtf|od[tsp]"
    r"|(?:doc|xls|ppt)x?|zip|rar|7z|t?gz|tar|mp[34]|m4a|mov|webm|ogg|wav|py|ipynb|java|[jt]s|[ch](?:pp)?|cs|rs"
    r"|go|sh|sql|r|m)$"
)
"""Any other ending may be a surname, as in ``bia.lima``."""


def _neutral_name(name: str, number: int) -> str:
    extension = _EXTENSION.search(name.lower())
    return f"{number}{extension[0] if extension else ''}"


@operation("perguntar anonimamente", "ask_anonymously", budget=budgets.WRITE)
@value
class AskAnonymously(WriteWithFiles[Posted]):
    """A request to begin a thread under a pseudonym. With ``reply``, its asker follows up.

    :param files: they are renamed, so ``Ana Souza.pdf`` becomes ``1.pdf``. Their ids must be random.
    :param public_id: 32 random hexadecimal digits, by which the client can recognize its post.
    """

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, CHANNEL]
    message: Annotated[str, MESSAGE]
    reply: Annotated[int, REPLY] = 0
    files: Annotated[tuple[Attachment, ...], FILES] = ()
    public_id: Annotated[str, Field("id_publico public_id", hex_id, "")] = ""

    def draft(self) -> Draft:
        names = {file.id: _neutral_name(file.name, number) for number, file in enumerate(self.files, 1)}
        files = tuple(attrs.evolve(file, name=names[file.id]).entry() for file in self.files)
        caption, lines = split_attachment_lines(self.message.rstrip(), self.files)
        message = "\n".join(filter(None, [caption, *(names[id_] for id_ in names if id_ in lines)]))
        post = anonymous_posts.AnonymousPost(self.public_id, self.reply, files)
        return anonymous_posts.POST_ANONYMOUSLY.draft(self.channel, post, message if lines else self.message)

    def names(self) -> Sequence[NameUse]:
        return [ChannelName(self.channel, "canal")]

    def is_careful(self) -> bool:
        return True  # A misspelled channel is then refused before the log, so its correction can keep the id.


@value
class AskerRevealed(Reply):
    """The user who wrote an anonymous post."""

    asker: Annotated[str, Field("autor asker", validation.name)]


@operation("revelar autor", "reveal_asker", budget=budgets.WRITE)
@value
class RevealAsker(Write[AskerRevealed]):
    """A request to look up the author of an anonymous post, as staff. The audit log omits that name."""

    user: Annotated[str, OPTIONAL_USER]
    channel: Annotated[str, CHANNEL]
    seq: Annotated[int, SEQ]

    def draft(self) -> Draft:
        return anonymous_posts.REVEAL_ASKER.draft(self.channel, anonymous_posts.AskerLookup(self.seq))

    def result(self, _answer: Answer, board: BoardState, /) -> AskerRevealed:
        # By the time of a retry, the record may have expired or been erased.
        settings, post = board.settings, (self.channel, self.seq)
        kept = (each.accused.asker for each in settings.reports.kept.of_post(*post))
        return AskerRevealed(settings.anonymous.author_of(*post) or next(kept, ERASED_NAME))
