"""Tests for the Raft implementation of the replicated log."""
