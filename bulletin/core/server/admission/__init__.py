"""Admission control: rate limits, disk space and board-wide limits."""
