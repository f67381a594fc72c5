"""Tests that the checkers find exactly the anomalies in a history, and agree with the exhaustive search."""
