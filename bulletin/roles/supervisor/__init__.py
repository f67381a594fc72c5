"""The parts of ``bulletin-board``; :mod:`bulletin.roles.supervisor.service` puts them together."""
