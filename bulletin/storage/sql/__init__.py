"""The SQLite database: its schema, reads, migrations and snapshots."""
