"""The lookups and indexes of the settings, with one module per subject.

Each class keeps its index current through `SettingsStore.watch`. `BoardSettings` has one instance of each.
"""
