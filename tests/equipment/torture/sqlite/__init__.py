"""A removed command, kept only to point to its replacement."""
