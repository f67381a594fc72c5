"""Tests of the deployment files. Containers and systemd units run on the engine that ``DOCKER_HOST`` names."""
