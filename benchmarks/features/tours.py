"""The actions through the commands and the library."""

import asyncio
import os
import resource
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import AsyncExitStack, ExitStack
from functools import partial
from typing import Any

from benchmarks.features.site import GENERAL, POLLS, USER, Site, Step
from bulletin.client import Board, connect
from bulletin.core.operations.people import SetUp
from tests.browser.gestures import PASSWORD
from tests.browser.started_board import BULLETIN

CLASSES = {"class list: add to a space": True, "class list: add to a channel": False}


class Tour(ExitStack):
    """Yields the actions that one interface has."""

    def __init__(self, site: Site) -> None:
        super().__init__()
        self.site = site

    def cpu_seconds(self) -> float:
        """Return the CPU time that the client has used."""
        raise NotImplementedError

    def steps(self) -> Iterator[Step]:
        raise NotImplementedError


class CommandTour(Tour):
    def cpu_seconds(self) -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    def _run(self, *words: object, **variables: str) -> None:
        folder = str(self.site.cluster.folder)
        variables |= {"XDG_CONFIG_HOME": folder, "XDG_STATE_HOME": folder, "BULLETIN_TIMEOUT": "60"}
        done = subprocess.run(
            [*BULLETIN, *map(str, words)],
            env=os.environ | variables,
            input="",
            check=False,
            capture_output=True,
            text=True,
        )
        assert not done.returncode, done.stderr

    def _admin(self, *words: object) -> Callable[[], None]:
        return partial(self._run, *words, "--data", self.site.data)

    def _client(self, *words: object) -> Callable[[], None]:
        cluster = self.site.cluster
        addresses = {"BULLETIN_BROKER": cluster.broker_endpoint, "BULLETIN_PROXY": cluster.proxy_endpoint}
        return partial(self._run, *words, **addresses, BULLETIN_TOKEN=self.site.tokens[USER])

    def steps(self) -> Iterator[Step]:
        site, admin, client = self.site, self._admin, self._client
        channels = (f"--channel={each}" for each in site.random.sample(site.channels, 3 * site.scale))
        yield "guests: invite", admin("invite", "--guest", *channels)
        yield "guests: list", admin("user")
        yield "guests: demote", admin("user", user := site.random.choice(site.members), "guest")
        yield "guests: promote", admin("user", user, "member")
        yield "save a post", client("save", GENERAL, 1)
        yield "set a reminder", client("remind", GENERAL, 1, "2h")
        yield "list saved posts", client("saved")
        site.undo()
        yield "schedule a post", client("post", "--at", "2h", GENERAL, site.text())
        yield "list scheduled posts", client("scheduled")
        yield "close a poll", client("close-poll", POLLS, site.poll)
        site.undo()
        site.make_unread()
        yield "list unread channels", client("unread")
        yield "mark all as read", client("unread", "--clear")
        for label, is_space in CLASSES.items():
            name = site.new_class(is_space=is_space)
            words = ("space", "member", name) if is_space else ("channel", name, "member")
            yield label, client(*words, site.class_list())
            site.check_class(name)


class LibraryTour(Tour):
    cpu_seconds = staticmethod(time.process_time)

    def __init__(self, site: Site) -> None:
        super().__init__(site)
        self._run, stack = self.enter_context(asyncio.Runner()).run, AsyncExitStack()
        self.callback(lambda: self._run(stack.aclose()))
        login = {"token": site.tokens[USER]} if USER in site.tokens else {"user": USER}
        connection = connect(site.cluster.broker_endpoint, timeout=60, **login)
        self._board: Board = self._run(stack.enter_async_context(connection))

    def _call(
        self, method: Callable[..., Any], *arguments: object, **options: object
    ) -> Callable[[], object]:
        return lambda: self._run(method(*arguments, **options))

    async def _enrol(self, name: str, table: str) -> None:
        entries = await self._board.read_class_list(table, adding=True)
        await self._board.set_roles(name, {entry.users[0]: "member" for entry in entries})

    def steps(self) -> Iterator[Step]:
        site, board, call = self.site, self._board, self._call
        channels = site.random.sample(site.channels, 3 * site.scale)
        yield "guests: invite", call(board.create_guest_invitation, channels)
        yield "guests: list", call(board.people)
        yield "guests: demote", call(board.make_guest, user := site.random.choice(site.members))
        yield "guests: promote", call(board.make_member, user)
        yield "save a post", call(board.save, GENERAL, 1)
        yield "set a reminder", call(board.remind, GENERAL, 1, site.later())
        yield "list saved posts", call(board.saved)
        site.undo()
        yield "schedule a post", call(board.publish_later, GENERAL, site.text(), at=site.later())
        yield "list scheduled posts", call(board.later)
        yield "close a poll", call(board.close_poll, POLLS, site.poll)
        yield "star a channel", call(board.set, "canal_favorito", True, which=GENERAL)
        site.undo()
        site.make_unread()
        yield "list unread channels", call(board.unread_state)
        yield "mark all as read", call(board.mark_read)
        for label, is_space in CLASSES.items():
            yield label, call(self._enrol, name := site.new_class(is_space=is_space), site.class_list())
            site.check_class(name)

    async def _set_up(self, key: str) -> None:
        count = (await self._board.check_link(key)).account_count
        request = SetUp(
            USER,
            key,
            PASSWORD,
            device="",
            board_name="Lab",
            policy="convite",
            revokes_webhooks=True,
            removed_accounts=count,
        )
        await self._board.ask(request)

    def setup(self) -> Iterator[Step]:
        yield "setup with clean-up", self._call(self._set_up, self.site.setup_key())
