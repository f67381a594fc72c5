"""Registers this package's twistd commands. A command's module is imported only when it is run."""

from twisted.application.service import ServiceMaker

board = ServiceMaker(
    "BulletInBoard, all of it",
    "bulletin.roles.supervisor",
    "Runs a whole board on this machine.",
    "bulletin-board",
)
broker = ServiceMaker(
    "BulletInBoard broker",
    "bulletin.roles.broker",
    "Passes requests from clients to the servers.",
    "bulletin-broker",
)
proxy = ServiceMaker(
    "BulletInBoard proxy",
    "bulletin.roles.proxy",
    "Passes new posts from the servers to the clients.",
    "bulletin-proxy",
)
reference = ServiceMaker(
    "BulletInBoard reference",
    "bulletin.roles.reference",
    "Keeps the list of servers and synchronizes their clocks.",
    "bulletin-reference",
)
server = ServiceMaker(
    "BulletInBoard server",
    "bulletin.roles.server",
    "Stores all posts, together with the other servers.",
    "bulletin-server",
)
client = ServiceMaker(
    "BulletInBoard client",
    "bulletin.cli.service",
    "Posts and reads, with commands or in a chat.",
    "bulletin-client",
)
bot = ServiceMaker(
    "BulletInBoard bot",
    "bulletin.roles.bot",
    "Posts and reads automatically, to generate load.",
    "bulletin-bot",
)
web = ServiceMaker(
    "BulletInBoard web",
    "bulletin.roles.web",
    "Serves the board to browsers, and to scripts over HTTP.",
    "bulletin-web",
)
push = ServiceMaker(
    "BulletInBoard push relay",
    "bulletin.roles.push_relay",
    "Lets servers without internet access reach the push services.",
    "bulletin-push",
)
admin = ServiceMaker(
    "BulletInBoard administration",
    "bulletin.cli.admin",
    "Manages a board's servers, users and data.",
    "bulletin-admin",
)
