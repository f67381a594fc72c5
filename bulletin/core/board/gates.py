"""The *gates*: every change to the rules, with the first revision in which it applies.

Each command records a revision, and is applied under those rules. So a log entry has the same result on every
server and in every later version. Never change or remove a gate.

The hash by which a retry is recognised excludes the revision, so a request that is retried after an upgrade
still gets its original answer. Only an edit from before `Gate.EDIT_FINDINGS` is applied again, since its
payload has changed.
"""

from typing import Final

from bulletin.core.levels import NEWEST_LEVEL

REVISION_OF_LEVEL: Final = {18: 7, 19: 8, 20: 9, 21: 10, 22: 11, 23: 12, 24: 13, 25: 14, 26: 15, 27: 16}
"""The revision that a leader puts into commands, by the board's level."""

REVISION: Final = REVISION_OF_LEVEL[NEWEST_LEVEL]
"""The newest revision that this program can apply."""


class Gate:
    """The table of gates. A rule applies if ``revision >= Gate.NAME``.

    It is no enum, because gates share values, and every post looks some up.
    """

    IDLE_UPLOADS_EVICTED: Final = 1
    EMOJI_VARIANTS_MERGED: Final = 1
    """Emojis that differ only in U+FE0F count as one reaction."""
    TOPICS_RESTRICTED: Final = 1
    """Muting and archiving also restrict changes to topics and titles."""

    MENTION_ALL_STORED: Final = 2
    """A post records whether its author was allowed to mention everyone."""

    MENTIONS_STORED: Final = 3
    ADMINISTRATOR_BADGE: Final = 3
    AUTHENTICATED_RETRIES: Final = 3
    """Authentication precedes the lookup of an earlier attempt (:mod:`bulletin.core.board.retries`)."""
    EDIT_FINDINGS: Final = 3
    """The author of the post to edit is in the command's findings instead of its payload."""
    SHARES: Final = 3
    """Limits are divided among users (:mod:`bulletin.core.board.access.shares`), as are a post's emojis."""
    DELETED_CHANNELS_UNCOUNTED: Final = 3
    """Deleted channels don't count towards the board's limit."""
    UNDELETE_IGNORED: Final = 3
    """Removing the deletion mark of a channel that exists no longer empties it."""
    WIDER_SANCTIONS: Final = 3
    """Mutes and removals extend to channel settings and webhooks."""
    ADMINISTRATORS_UNMUTABLE: Final = 3
    """A channel's owners and moderators can't mute an administrator."""
    DISCREET_REFUSALS: Final = 3
    """A refusal doesn't reveal whether a name or a private message exists."""

    GROUP_CREATOR_STORED: Final = 4
    MORE_READ_POSITIONS: Final = 4
    """A user may have more read positions and notification levels than values of other settings."""

    CHANNEL_VALUES_UNCOUNTED: Final = 5
    """A channel's single values, such as its topic, count for nobody's share."""
    AUDIT_MARKS_ADMINISTRATORS: Final = 5

    NO_FILE_REFUND: Final = 6
    """A removed file still counts for its owner's share."""

    # Revision 7 has no gate. It only introduced `Findings.lacks_blobs`.

    DIGEST_COVERS_SETTINGS: Final = 8
    FLOOD_CLEANUP: Final = 8
    """Bulk deletions, and the creators of channels, are recorded. Bulk deletions include reactions."""
    AUTHORS_ALWAYS_DELETE: Final = 8
    """Authors may delete their posts where they may no longer write."""
    REFUSED_TEXT_OMITTED: Final = 8
    CORRECTED_TIME: Final = 8
    READ_GENERATIONS: Final = 8
    CONDITIONAL_EXPIRY: Final = 8
    """A removal of expired posts names the retention limits, and has no effect if they have changed."""
    BUSIEST_DEVICE_EVICTED: Final = 8
    """A script that logs in again and again evicts its own tokens, not those of the user's other devices."""

    REASONS_RECORDED: Final = 9
    """The deduplication window keeps a refusal's reason, so that a retry gets it too."""
    ONLY_ACTIVE_CHANNELS_COUNTED: Final = 9
    """Archived channels and group conversations don't count towards the limit of channels."""
    LONGER_LISTS: Final = 9
    """A channel may have more members than other settings have values, and removals are unlimited."""
    AUDIT_SECTIONS: Final = 9
    """Each section of the audit log has its own limit (:mod:`bulletin.core.board.subjects.audit`)."""

    ARRIVALS: Final = 9
    """A private channel records its last post when somebody gets access."""
    READ_RECEIPTS: Final = 9

    BOTS_FOLLOW_OWNERS: Final = 9
    """A bot is in a private channel only while its owner is a member or an administrator."""
    BOT_LOGOUT_REVOKES: Final = 9
    """A bot that logs out loses its webhooks and join links, like one that is revoked."""
    WEBHOOKS_EXEMPTED: Final = 9
    """A webhook's name can be exempted from the rate limit. Then only administrators add webhooks with it."""

    DECLARED_ERASURE: Final = 9
    """An erasure also removes settings whose value names the user, and always has the logs compacted."""
    TOPIC_AUTHOR_STORED: Final = 9
    WEBHOOK_CREATOR_KEPT: Final = 9

    EXPIRY_NOTICE_KEPT: Final = 9
    """A login leaves the user's expired tokens whose devices have yet to be told so by a push."""

    BOTS_DEMOTED_WITH_OWNERS: Final = 10
    CLOSED_REPORTS_AUDITED: Final = 10
    POSITIONS_END_WITH_CHANNEL: Final = 10
    """Deleting a channel removes its members' read positions and followed threads there."""

    DELETIONS_RECHECKED: Final = 11
    """Deletions are recorded in `LAST_DELETED`, and a command that one has overtaken is refused."""
    AUDIT_EVICTS_BULK_FIRST: Final = 11
    """A full section of the audit log evicts an entry of the busiest account's most frequent action."""
    APPROVALS_STORED: Final = 11
    """A space or private channel that a teacher creates is marked as `APPROVED`."""
    QUESTION_STATES: Final = 11
    """Reopening a question returns it to the queue, and an acceptance records whether staff made it."""
    DELETION_IN_BATCHES: Final = 11
    """Deleting a channel, expiring posts and ``delete_recent`` do bounded work in each command."""

    RESET_KEEPS_ADDRESS: Final = 12
    """An administrator's reset switches off all mail to the user's address, instead of removing it."""

    PAGE_URL_SOURCE_STORED: Final = 12
    """Setting the URL of the web UI marks it as chosen."""

    LOGINS_RENEWED: Final = 12
    """``extend_login`` also renews a login that has the default lifetime."""
    TEACHER_QUOTA: Final = 12
    """At schools and universities, teachers have a larger attachment quota by default."""
    MORE_GROUPS: Final = 12
    """The default limit of group conversations is ten times as high, since dormant ones stay."""

    APPROVALS_OUTLAST_REMOVAL: Final = 12
    """Removing or erasing a teacher marks the spaces that the teacher created as `APPROVED`."""

    EVICTION_SPARES_MENTIONS: Final = 13
    """Evicting a thread's read position doesn't move the channel's position past an unread mention."""
    IMPORT_INTO_FIRST_CHANNEL: Final = 13
    """The board's first channel takes an import while it is unused."""

    HIGHER_ROLES_KEPT: Final = 14
    """A change of a role with ``only_higher`` demotes nobody."""
    TEAM_THREADS: Final = 14
    """A thread's mark as unread stores the marked post. A team's channels use marks and the list position."""

    INBOXES_NEED_PASSWORDS: Final = 15
    """Unless the policy is open, a name without a password gets no messages, and its inbox is protected."""
    REMOVED_TOKENS_KEPT: Final = 15
    """A removal from the board stores the ids of the user's tokens."""
    LONGER_MUTES_KEPT: Final = 15
    """A mute with ``only_higher`` doesn't replace one that ends later."""
    JOIN_LINKS_INHERITED: Final = 15
    """The join links of somebody who leaves a space's staff by choice pass to an owner."""
    AUDIT_NAMES_OUTCOMES: Final = 15
    """The audit log records how a report ended, and the title of a trashed or deleted space."""
    FIRST_SETUP_TAKES_OVER: Final = 15
    """The first setup demotes its channel's owners and moderators, and can remove the earlier accounts."""
    REMOVAL_REVOKES_WEBHOOKS: Final = 15
    """Removing or demoting somebody else, also by moving a channel, revokes their webhooks there."""
    MENTIONS_FOLLOW_LINKS: Final = 15
    """For mentions, a link ends where the page ends it, and not only at the next space."""
    CHANNELS_ENROL_IN_BATCHES: Final = 15
    """``set_roles`` also adds members to a channel that is in no space."""
    GUESTS: Final = 15
    """On a team's board, a space's link creates guests, and a new join rule must say whom it admits."""

    GUESTS_OPEN_NOTHING: Final = 16
    """A guest can't make a channel public or restore a public one, and can leave only their own channels."""
    PRIVATE_DROPS_GUESTS: Final = 16
    """A public channel that becomes private loses its guests, except those whom the command names."""
    OPEN_REPORTS_PREVENT_ERASURE: Final = 16
    """An open report prevents an erasure even if the board has no period for keeping reports."""
    WEBHOOKS_PROTECTED: Final = 16
    """On an invite-only board, a member can't revoke another's webhook in a channel without an owner."""
    REMOVAL_ENDS_SUSPENDED_LINKS: Final = 16
    """Removing or demoting a user revokes the join links of their archived and trashed spaces."""

    REMINDERS_KEEP_LINKS: Final = 16
    """Editing the text of a post's reminder keeps its link."""
    UNSAVE_BY_NUMBER: Final = 16
    """If several saved messages to erased people share a ``seq``, a removal must name one by its number.

    Before this gate, it removed all of them.
    """
    LATER_KEEPS_WAITING: Final = 16
    """A scheduled reply can keep its question waiting."""
    LATER_WEEKDAYS: Final = 16
    """A scheduled post can repeat on several days, which older servers would read as a single day."""
    POLLS_LOCKED: Final = 16
    """If a channel's staff have closed a poll, only the staff can reopen it."""
    SEARCH_EXCLUDES: Final = 16
    """A search understands exclusions and ``is:pinned``, which older servers would take for required words."""
    JOIN_LINKS_HANDED_OVER: Final = 16
    """With ``keep_links``, ``set_roles`` also passes on the join links of the others who leave the staff."""
    IMPORTED_BOTS_REPLACED: Final = 16
    """A webhook can take the name of an imported bot."""
    PRIVATE_POSTS_EXPIRE: Final = 16
    """The leader can purge the expired posts of an inbox or a group conversation."""
