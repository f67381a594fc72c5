"""Reads, copies and moves a server's data from another process."""
