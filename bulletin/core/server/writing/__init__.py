"""Prepares commands, proposes them and publishes their results."""
