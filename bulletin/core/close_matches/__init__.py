"""Finds the posts that resemble a search: despite typos, other spellings and greetings."""
