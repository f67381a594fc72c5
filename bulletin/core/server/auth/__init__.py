"""Passwords, tokens and the throttle against guessing."""
