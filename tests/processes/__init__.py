"""End-to-end tests that run each role as a real process.

For randomized fault injection, see ``python -m bulletin.torture``.
"""
