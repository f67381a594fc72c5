"""Whom a post notifies, and when: the recipients, their quiet hours, and the times of mailed summaries."""
