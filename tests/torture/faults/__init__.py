"""Tests for the faults, which act on fake roles here."""
