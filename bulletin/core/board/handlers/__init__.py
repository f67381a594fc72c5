"""Declares and applies the commands, with one module per subject."""
