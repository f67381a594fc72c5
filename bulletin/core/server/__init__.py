"""The server's logic, without sockets or disk I/O. Start reading at :mod:`bulletin.core.server.server`.

::

    server, replica, context    inputs and turns; applying and storing the log; what they share
    config, interfaces          the configuration; what the host process provides
    router, requests            a request from its arrival to its reply; turns it into steps
    request_steps               what a request can wait for
    features, refusals          how a feature adds steps to a request; what a refusal may reveal
    file_requests               the steps of uploads and downloads
    retention, upgrades         the leader's background jobs
    period_scans                purges the posts that are older than the operator's periods
    dates                       whether the time is reliable enough to delete by age
    warnings                    tells administrators of the problems that the role has found
    deletions                   proposes the batches of a permanent deletion
    reference_client, status    the connection to the reference; why the server is not ready
    blobs/                      the contents of attachments, which are replicated outside the log
    feed/, push/                the change feed for pages; Web Push notifications
    later/                      saved posts, reminders and scheduled posts
    mail/                       confirmation codes, reset links and summaries by e-mail
    reading/                    schedules reads, checks their permissions and resolves them
    writing/                    prepares commands, proposes them and publishes their results
    auth/                       passwords, tokens and the throttle against guessing
    admission/                  admission control: rate limits, disk space and board-wide limits
    cluster/                    peers and brokers: bootstrap, membership, snapshots and clocks
    reporting/                  log messages, traces and the counters behind the metrics

Pitfalls:

- **Definite refusals.** A refusal for lack of a leader, time or disk space is definite only on a request's
  first attempt, and only if its command never left this server.
- **Replies don't wait for the tables.** A committed entry is on the disks of a quorum. Only a page of
  history, which is read from the tables, waits until they contain that entry.
- **Process pauses.** Every input and every turn checks the clock first. Requests that queued up in the
  sockets while the process was paused belong to a session that the brokers have abandoned.
"""
