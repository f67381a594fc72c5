"""Schedules reads, checks their permissions and resolves them.

::

    reads, read_queue               make a read wait for the entries that it must reflect; refuse an excess
    table_barriers                  the same wait for programs that read the tables, as a backup does
    unwritten                       the newest posts, which are not in the tables yet
    queries, read_access            resolves a query from memory or the database; who may ask it
    search_filters, search_dates    parse the filters of a search, and their dates
    staffing                        finds the classes that lack a teacher
    erased_conversation             the conversation with erased people

The resolvers, by subject::

    channel_queries, thread_queries      pins and attachments; a channel's threads
    unread_queries, home_queries         mentions and unread posts; ``home``
    author_queries, receipt_queries      an author's own posts; who has seen an announcement
    people_queries, directory_queries    people; finding them
    contact_queries, teacher_queries     who may write privately; the teachers
    space_queries, trash_queries         spaces; the trash
    report_queries, import_queries       reports of posts; imports
    bot_queries, grant_queries           bots; a user's bots, webhooks and links
    webhook_queries, removal_queries     webhooks; the effects of removing somebody
    consequence_queries                  the effects of changing a channel's privacy or retention
    period_queries                       the posts that are older than one of the operator's periods
    public_channel_queries               the public channels that people can browse
    handle_queries                       the people of a handle, such as ``@oncall``
    sso_queries                          single sign-on
"""
