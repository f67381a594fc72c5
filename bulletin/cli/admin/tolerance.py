"""Says in one sentence which losses of machines and servers a board tolerates now."""

from bulletin.cli.admin.cluster_view import ClusterView
from bulletin.cli.admin.command_runner import Admin
from bulletin.core.errors import N_
from bulletin.i18n import Language
from bulletin.roles.machine.spreading import tolerated_losses


def say_tolerance(admin: Admin, cluster: ClusterView) -> None:
    if sentence := describe_tolerance(cluster, admin.show.language):
        admin.show.line(sentence)


def describe_tolerance(cluster: ClusterView, language: Language) -> str | None:
    """Return the sentence, or None if the board has no leader, or its quorum is etcd's."""
    voters = [server for server in cluster.servers if server.votes]
    if not voters or cluster.leader is None:
        return None
    answering = [cluster.machine_name(server) for server in voters if server.answers]
    spare_servers = len(answering) - (len(voters) // 2 + 1)
    if machines := tolerated_losses(answering, len(voters)):
        return language.count(
            "The board tolerates the loss of any {number} machine.",
            "The board tolerates the loss of any {number} machines.",
            machines,
        )
    if spare_servers <= 0:
        return language.translate(
            N_("The board tolerates no loss now: it needs every voter that is running.")
        )
    if len({cluster.machine_name(server) for server in cluster.servers if server.answers}) == 1:
        return language.count(
            "The board tolerates the loss of {number} server, but not of its only machine.",
            "The board tolerates the loss of {number} servers, but not of its only machine.",
            spare_servers,
        )
    return language.translate(
        N_(
            "The board tolerates no loss of a machine: it stops without {machine}, until three machines have one vote each."
        ),
        machine=max(answering, key=answering.count),
    )
