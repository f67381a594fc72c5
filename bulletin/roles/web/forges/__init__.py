"""Converts the deliveries of code forges to short posts.

::

    fields            reads a delivery, in which anything may be missing or of another type
    github, gitlab    pick the events that are worth a post
    gitea             does that for Gitea and Forgejo, which mostly follow GitHub's format
    activity          describes such an event, and words its post
"""
