"""Permissions, quotas, invitation links and the audit log.

::

    permissions                        who may do what
    contact, blocking                  who may write privately to whom; block lists
    guests                             whom a guest sees; which links create guests
    joinable                           who is in a public channel, if people join their channels
    profiles                           whether a board has profiles, and what it shows of one
    reach                              whom a mention reaches
    anonymity, reviewers               protects anonymous askers; who reviews a report
    identities                         links accounts to identities at the provider of single sign-on
    links, join_links, mailed_links    links for setup, invitations and resets; for joining a space; by e-mail
    grants                             a user's bot tokens, webhooks and links, which outlast a login
    quotas, shares                     the attachment quotas; each user's share of the board's limits
    audit_log                          records what administrators and moderators do
"""
