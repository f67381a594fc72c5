"""Backup, restore and rescue."""
