"""Tests for the torture campaign: its parts, and a few short seeded runs."""
