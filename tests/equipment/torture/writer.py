"""Clients that write posts and private messages whose texts can be derived from their ids."""

import hashlib
from base64 import b64encode
from math import inf
from random import Random
from typing import Any, Final

from tests.equipment.linearizability.streams import PostCall
from tests.equipment.torture.raw_client import RawClient, Reply
from tests.equipment.torture.recording import Change, Receipt, Recording
from tests.equipment.torture.workload_client import WorkloadClient

PRIVATE_SHARE: Final = 0.15
"""The share of a writer's posts that are private messages."""

CHANGE_SHARE: Final = 0.2
"""The probability that a writer with a password edits or deletes one of its posts instead of posting."""

DELETE_SHARE: Final = 0.3
"""The probability that a writer, when it changes one of its posts, deletes the post instead of editing it."""

FILE_EVERY: Final = 200
"""One post in this many has an attachment."""

TEXT_CHARACTERS_MAX: Final = 2000

DISK_FULL: Final = "disco_cheio"


class Writer(WorkloadClient):
    """A client that posts to channels, and sometimes to users, one message at a time.

    :param users: the recipients of its private messages.
    :param channels: the channels that it posts to.
    :param timeout: the seconds to wait for a reply.
    :param rate: the approximate number of posts per second, or infinity for no pause.
    :param token: a login token, which lets it edit and delete its posts, or an empty string.
    """

    def __init__(
        self,
        record: Recording,
        caller: RawClient,
        name: str,
        *,
        users: tuple[str, ...],
        channels: tuple[str, ...],
        timeout: float,
        rate: float,
        token: str = "",
    ) -> None:
        super().__init__(record, caller, name)
        self.token = token
        self.own_posts: list[tuple[str, int, str]] = []
        """The stream, sequence number and id of each post that this writer can still edit or delete."""
        self.users, self.channels, self.timeout, self.rate = users, channels, timeout, rate
        self.number = 0

    def step(self) -> None:
        """Send one post, edit or deletion, and then pause."""
        self.number += 1
        if self.own_posts and self.rng.random() < CHANGE_SHARE:
            self.change()
        else:
            self.post()
        self.record.stop.wait(self.rng.expovariate(self.rate))

    def change(self) -> None:
        """Edit or delete one of this writer's posts. If the outcome is unknown, never change it again."""
        post = self.rng.choice(self.own_posts[-50:])
        stream, seq, id_ = post
        deletes = self.rng.random() < DELETE_SHARE
        version, text = (inf, "") if deletes else (self.number, text_of(id_, self.number))
        fields = {"user": self.name, "canal": stream, "seq": seq, "ficha": self.token}
        operation = "apagar" if deletes else "editar"
        fields |= {"id": f"{self.name}-{self.number}"} | ({} if deletes else {"message": text})
        result = self.call(f"{operation} {stream} {seq}", operation, fields, self.timeout)
        known = result.answer is not None or self.record_failure(result).definite
        if deletes or not known:
            self.own_posts.remove(post)
        if result.answer is not None or not known:
            returned = result.returned if known else inf
            self.record.changes[stream, seq] = Change(returned, version, text)

    def post(self) -> None:
        """Send one post or private message, and record its outcome."""
        id_ = f"{self.name}-{self.number}"
        text = text_of(id_)
        private = self.rng.random() < PRIVATE_SHARE and bool(self.users)
        stream = self.rng.choice(self.users if private else self.channels)
        fields: dict[str, Any] = {"user": self.name, "message": text, "id": id_}
        fields["receptor" if private else "canal"] = stream
        if self.token:
            fields["ficha"] = self.token
        file = self.upload(id_) if self.number % FILE_EVERY == 0 else None
        if file is not None:
            fields["arquivos"] = [{"id": file, "nome": id_}]
        operation = "enviar mensagens para um usuario especifico" if private else "publicar mensagem"
        result = self.call(id_, operation, fields, self.timeout)
        digest = text_digest(text)
        if result.answer is not None:
            seq = result.answer["seq"]
            self.record.acknowledged.append(result.returned)
            self.record.posts.append(PostCall(stream, id_, result.invoked, result.returned, seq, text=digest))
            self.record.ids.setdefault((stream, seq), id_)
            self.record.receipts.append(receipt(self.name, stream, result.answer))
            if file is not None:
                self.download(id_, file)
            if self.token and not private:
                self.own_posts.append((stream, seq, id_))
        else:
            failure = self.record_failure(result)
            self.record.posts.append(
                PostCall(stream, id_, result.invoked, text=digest, refused=failure.definite)
            )

    def upload(self, id_: str) -> str | None:
        """Upload an attachment for a post. Return its id, or None if it was not acknowledged."""
        file, data = text_digest(id_) * 2, text_of(id_).encode()
        fields = {"arquivo": file, "tamanho": len(data), "parte": 1, "dados": b64encode(data).decode()}
        fields |= {"user": self.name, "ficha": self.token}
        result = self.call(f"upload for {id_}", "guardar arquivo", fields, self.timeout)
        if result.reply is not None and result.reply.get("erro") == DISK_FULL:
            return None  # the leader is low on disk space and accepts only text
        if result.answer is None:
            self.record_failure(result)
            return None
        return file

    def download(self, id_: str, file: str) -> None:
        """Check that a post's attachment matches what was uploaded."""
        fields = {"user": self.name, "ficha": self.token, "arquivo": file}
        result = self.call(f"download of {id_}", "ler arquivo", fields, self.timeout)
        if result.answer is None:
            self.record_failure(result)
        elif result.answer["partes"] != [b64encode(text_of(id_).encode()).decode()]:
            self.record.report_wrong_content(f"the file of {id_} has {result.answer['partes']!r:.80}")


def receipt(user: str, stream: str, answer: Reply) -> Receipt:
    """Extract the receipt from a post's acknowledgement."""
    receipt = answer["recibo"]
    return Receipt(
        user,
        answer["id"],
        stream,
        answer["seq"],
        receipt["indice"],
        receipt["termo"],
        bytes.fromhex(receipt["hash"]),
        answer["clock"],
    )


def version_of(post: Reply) -> float:
    """Return a post's version, which grows with each edit.

    It is 0 for the original text, the number in the text for an edit, and infinity for a deleted post.
    """
    if post.get("removida"):
        return inf
    return int(post["message"].split()[1]) if "editada" in post else 0


def text_of(id_: str, version: float = 0) -> str:
    """Return the text of the post with this id, which readers can recompute to verify it."""
    if version:
        return f"{id_} {version}"
    return f"{id_} " + "x" * Random(id_).randrange(TEXT_CHARACTERS_MAX)


def text_digest(text: str) -> str:
    """Return a short hash that stands in for a text in the recorded history."""
    return hashlib.sha256(text.encode()).hexdigest()[:16]
