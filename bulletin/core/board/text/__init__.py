"""The rules for names and texts: validation, look-alikes and mentions."""
