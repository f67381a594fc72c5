"""Queries for posts: pages of history, searches and other selections."""
