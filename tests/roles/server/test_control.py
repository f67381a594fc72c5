"""A server's socket for ``bulletin-admin``, and how it is found."""

import shutil
import socket
import stat
import tempfile
from pathlib import Path
from types import SimpleNamespace

from twisted.internet import reactor
from twisted.trial.unittest import TestCase

from bulletin.cli.admin.control_client import ask, set_vote, states_here
from bulletin.cli.admin.program import NoAnswer
from bulletin.core.board.settings import TOPIC
from bulletin.core.clocks import Instant
from bulletin.core.errors import Code, Refusal
from bulletin.core.log.membership import Roster, Seat
from bulletin.core.server.membership import ListServers, Outcome, ServerRow, Servers, SetVote, VoteSet
from bulletin.core.wire.replies import Noted, refuse, write
from bulletin.core.wire.requests import Set, read
from bulletin.language import Complaint, Language
from bulletin.monitoring.control_socket import SOCKET
from bulletin.monitoring.health import Health
from bulletin.roles.server.control import Control

UNIX_PATH_MAX = 107


def server(name, *, led=True, refusal=None):
    """A server, as far as the socket sees it.

    :param led: whether a leader answers it.
    :param refusal: of clients' requests; None: they are done.
    """
    (seat,) = members = (Seat(b"m" * 16, name, "", 1),)
    core = SimpleNamespace(
        replica=SimpleNamespace(roster=Roster(members)),
        addresses=SimpleNamespace(endpoint={seat.member: "tcp://10.0.0.1:5561"}.get),
    )
    rows = Servers((ServerRow(b"m" * 16, name, "tcp://10.0.0.1:5561", True, True, 0, 0.0),))

    def administer(question, done):
        match question:
            case ListServers() if led:
                done(rows)
            case SetVote(member, votes) if led:
                done(VoteSet(Outcome.DONE if member == b"m" * 16 and votes else Outcome.UNKNOWN))
            case _:
                done(VoteSet(Outcome.NO_LEADER))

    def ask_it(body, done):
        heading = read(body).heading
        done(write(heading, Noted(), 0, 0.0) if refusal is None else refuse(heading, refusal, 0, 0.0))

    return SimpleNamespace(
        options={"name": name},
        reactor=reactor,
        health=lambda: Health(True, "Ready."),
        core=core,
        administer=administer,
        ask=ask_it,
        links=None,
        keys=None,
    )


class ControlTests(TestCase):
    def setUp(self):
        self.data = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.data, ignore_errors=True)

    def listen(self, directory, served):
        directory.mkdir(exist_ok=True)
        control = Control(served, directory)
        control.startService()
        self.addCleanup(lambda: control.running and control.stopService())
        return control

    async def names(self, data=None, seconds=30.0):
        admin = SimpleNamespace(reactor=reactor, options={"data": data or self.data, "timeout": seconds})
        return [state["name"] for state in await states_here(admin)]

    async def refused(self, error, **arguments):
        try:
            await self.names(**arguments)
        except error:
            return
        self.fail("somebody answered")

    async def test_a_server_is_found_by_its_directory(self):
        control = self.listen(self.data, server("alfa"))
        self.assertEqual(stat.S_IMODE((self.data / SOCKET).stat().st_mode), 0o600)
        self.assertEqual(await self.names(), ["alfa"])
        await control.stopService()
        self.assertEqual(list(self.data.iterdir()), [])
        await self.refused(Complaint)

    async def test_of_a_whole_board_one_that_knows_the_leader_comes_first(self):
        for name in ("alfa", "beta", "caio"):
            self.listen(self.data / name, server(name, led=name == "beta"))
        self.assertEqual(await self.names(), ["beta", "alfa", "caio"])

    async def test_votes(self):
        admin = SimpleNamespace(reactor=reactor, options={"data": self.data, "timeout": 30.0})
        self.listen(self.data, server("alfa"))
        self.assertIs(await set_vote(admin, (b"m" * 16).hex(), votes=True), Outcome.DONE)
        self.assertIs(await set_vote(admin, (b"m" * 16).hex(), votes=False), Outcome.UNKNOWN)

    async def test_requests(self):
        """The first server that can does it; what one refuses for good, no other is asked."""
        admin = SimpleNamespace(
            reactor=reactor,
            options={"data": self.data, "timeout": 30.0},
            now=lambda: Instant(0.0, 0.0),
            show=SimpleNamespace(language=Language()),
        )

        async def ends():
            try:
                return type(await ask(admin, Set("", TOPIC, "geral", "", "x" * 500)))
            except Complaint as complaint:
                return type(complaint)

        self.assertIs(await ends(), Complaint)
        self.listen(self.data / "beta", server("beta", refusal=Refusal(Code.NO_LEADER)))
        self.assertIs(await ends(), NoAnswer)
        self.listen(self.data / "caio", server("caio"))
        self.assertIs(await ends(), Noted)
        self.listen(self.data / "alfa", server("alfa", refusal=Refusal(Code.FULL)))
        self.assertIs(await ends(), Complaint)

    async def test_a_path_that_is_too_long_for_a_socket(self):
        directory = self.data / ("x" * UNIX_PATH_MAX)
        self.listen(directory, server("alfa"))
        self.assertEqual(await self.names(directory), ["alfa"])

    async def test_what_a_killed_server_has_left_is_no_server_and_in_nobody_s_way(self):
        with socket.socket(socket.AF_UNIX) as killed:
            killed.bind(str(self.data / SOCKET))
        await self.refused(Complaint)
        self.listen(self.data, server("alfa"))
        self.assertEqual(await self.names(), ["alfa"])

    async def test_a_directory_that_is_removed(self):
        control = self.listen(self.data, server("alfa"))
        shutil.rmtree(self.data)
        await control.stopService()
        await self.refused(Complaint)

    async def test_a_server_that_hangs_does_not_hide_the_others(self):
        (self.data / "hangs").mkdir()
        with socket.socket(socket.AF_UNIX) as hangs:
            hangs.bind(str(self.data / "hangs" / SOCKET))
            hangs.listen()
            await self.refused(NoAnswer, seconds=0.1)
            self.listen(self.data / "alfa", server("alfa"))
            self.assertEqual(await self.names(seconds=1.0), ["alfa"])
