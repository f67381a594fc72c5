"""Schedules reads, checks their permissions and resolves them."""
