"""The search index, which also finds threads, mentions and unread posts."""
