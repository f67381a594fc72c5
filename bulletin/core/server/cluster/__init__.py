"""Peers and brokers: bootstrap, membership, snapshots and clocks."""
