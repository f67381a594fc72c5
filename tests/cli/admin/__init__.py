"""Tests of ``bulletin-admin``."""
