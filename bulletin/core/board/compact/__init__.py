"""Mappings that hold the bulkiest settings in a fraction of the memory that dictionaries take."""
