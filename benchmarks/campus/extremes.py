"""Adds the largest cases to a filled board: whatever concerns everybody, or reaches a documented limit."""

import shutil
import time
from itertools import count
from pathlib import Path

from benchmarks.campus.filler import SERVERS, CampusFiller
from benchmarks.campus.population import ADMINISTRATOR, PUBLIC_CHANNELS, Population
from benchmarks.database_filler import copy_server_directory
from bulletin.core.board import settings
from bulletin.core.board.commands import AuthMethod, token_id
from bulletin.core.board.content.attachments import blob_hash, references_to
from bulletin.core.board.gates import REVISION_OF_LEVEL
from bulletin.core.board.handlers.setting_changes import draft_change
from bulletin.core.board.handlers.uploads import UPLOAD, UploadPiece
from bulletin.core.levels import NEWEST_LEVEL
from bulletin.core.limits import SPACE_CHANNELS_MAX
from bulletin.core.operations.basics import CreateChannel, Publish, React
from bulletin.core.operations.files import Attachment
from bulletin.core.operations.polls import CastVote, CreatePoll
from bulletin.core.operations.settings import SetSetting
from bulletin.core.operations.spaces import ROLES_PER_REQUEST_MAX, CreateSpace, SetRoles, SpaceChannel
from bulletin.core.server.request_steps import slices
from bulletin.roles.server.push_crypto import generate_key
from bulletin.storage.disk.server_directory import BLOBS_DIRECTORY, SEARCH_INDEX_FILE
from tests.support.push_service import Device

NOTICES = "mural"
"""A public announcement channel. Everybody has voted in its first post, and a quarter react to its second."""

FACULTY = "faculdade"
FACULTY_MEMBERS = 4499
"""This space has room for one more channel, and for one more batch of members. Each channel has a post."""

ANNEX = "anexo"
"""A private channel with a post, outside any space."""

BUSY_CHANNEL = "cantina"
BUSY_POSTS = 6000
BUSY_REACTIONS_PER_POST = 5

SPAMMER = "spammer"
SPAM_CHANNELS = 50
SPAM_POSTS = 1000

DEVICE_KEYS = Device("").subscription["keys"]


class ExtremesFiller(CampusFiller):
    """Continues a filled board, an hour ago."""

    def __init__(self, directory: Path, population: Population) -> None:
        super().__init__(directory, population, NEWEST_LEVEL)
        self._revision, self._clock = REVISION_OF_LEVEL[self.board.level], self.board.applied_state().clock
        self._ids, self._time = count(self._clock), time.time() - 3600
        self._people = population.enrolled(population.semesters)
        self._send(SetSetting(user="", what=settings.POLICY, value=None))  # `finish` closes the board again

    def add_subscriptions(self, origin: str) -> None:
        """Give everybody a device at this push service, and a notification level of their own."""
        self._flush()
        for user in self._people:
            target = settings.PUSH.decode([f"{origin}/{user}", *DEVICE_KEYS.values(), "", "pt"])
            # As in `_mark`, the next command stores these rows.
            self.board.settings.set(settings.PUSH, user, token_id(self._population.token(user)), target)
            self.board.settings.set(settings.NOTIFY, user, PUBLIC_CHANNELS[1], settings.NOTIFY_NONE)
        key = draft_change(settings.VAPID_KEY, "", "", list(generate_key()))
        self._propose("", key, auth=AuthMethod.ADMINISTRATOR)

    def add_notices(self) -> None:
        self._send(CreateChannel(ADMINISTRATOR, NOTICES))
        self._send(SetSetting(ADMINISTRATOR, settings.ANNOUNCEMENTS, NOTICES, value=True))
        self._send(CreatePoll(ADMINISTRATOR, NOTICES, "Greve?", ("sim", "não")))
        self._send(Publish(ADMINISTRATOR, NOTICES, "Amanhã não há aula."))
        self._mark(CastVote(user, NOTICES, 1, (self._random.randint(1, 2),)) for user in self._people)
        self._mark(React(user, False, NOTICES, 2, "🎉") for user in self._people[::4])

    def add_faculty(self) -> None:
        titles = tuple(SpaceChannel(f"Sala {number}", "chat") for number in range(SPACE_CHANNELS_MAX - 2))
        self._send(CreateSpace(ADMINISTRATOR, FACULTY, (SpaceChannel("Avisos", "announcements"), *titles)))
        members = self._people[:FACULTY_MEMBERS]
        for batch in slices(members, ROLES_PER_REQUEST_MAX):
            self._send(SetRoles(ADMINISTRATOR, FACULTY, members=tuple(batch)))
        self._send(CreateChannel(ADMINISTRATOR, ANNEX))
        self._send(SetSetting(ADMINISTRATOR, settings.PRIVATE, ANNEX, value=True))
        self._flush()
        for channel in (ANNEX, *self.board.settings.spaces.sharing_roster(FACULTY)):
            self._send(Publish(ADMINISTRATOR, channel, "Bem-vindos!"))
        self._mark(self._read_positions({FACULTY: members}))

    def add_busy_channel(self) -> None:
        self._send(CreateChannel(ADMINISTRATOR, BUSY_CHANNEL))
        for _ in range(BUSY_POSTS):
            self._add_post(BUSY_CHANNEL, self._people, "O que há hoje?", is_announcement=False)
        self._mark(self._reactions([(BUSY_CHANNEL, self._people)] * BUSY_POSTS * BUSY_REACTIONS_PER_POST))

    def add_spam(self) -> None:
        self._register(SPAMMER)
        for number in range(SPAM_CHANNELS):
            self._send(CreateChannel(SPAMMER, f"oferta-{number}"))
        for number in range(SPAM_POSTS):
            self._send(Publish(SPAMMER, f"oferta-{number % SPAM_CHANNELS}", "Compre!"))

    def add_lost_file(self) -> None:
        """Attach a file that no server has, so that the leader lists it as at risk."""
        file = Attachment(self._random.randbytes(16).hex(), "perdido.txt", "text/plain", 0, 0)
        self._propose(
            ADMINISTRATOR, UPLOAD.draft(file.id, UploadPiece(1, 1), references_to([blob_hash(b"x")]))
        )
        self._send(Publish(ADMINISTRATOR, PUBLIC_CHANNELS[0], "Veja", files=(file,)))


def copy_with_extremes(filled: Path, folder: Path, push_origin: str) -> None:
    population, source = Population.load(filled), folder / SERVERS[0]
    shutil.copytree(filled / SERVERS[0], source)
    filler = ExtremesFiller(source, population)
    filler.add_subscriptions(push_origin)
    filler.add_notices()
    filler.add_faculty()
    filler.add_busy_channel()
    filler.add_spam()
    filler.add_lost_file()
    filler.finish()
    for member in filler.document.members[1:]:
        copy_server_directory(source, folder / member.name, member.id)
        shutil.copy(source / SEARCH_INDEX_FILE, folder / member.name)
        shutil.copytree(source / BLOBS_DIRECTORY, folder / member.name / BLOBS_DIRECTORY)
    population.save(folder)
