"""Tests for the simulator, and regression seeds that once failed."""
