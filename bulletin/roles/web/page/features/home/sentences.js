// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  home: 'Home',
  announcements: 'New announcements',
  waiting: 'Waiting for an answer',
  private: 'Private messages',
  mine: 'My questions',
  mentions: 'Mentions and replies',
  drafts: 'Drafts in threads',
  thread: 'A thread',
  channels: 'Unread channels',
  more: 'Show more',
  anonymous: 'Show anonymous questions',
  replyTo: 'Reply to “{thread}”',
  resolve: 'Mark as resolved',
  empty: 'You are up to date',
  emptyHelp: 'Announcements, private messages, mentions and replies appear here.',
  offline: 'No connection. Newer messages may be missing.',
  outdated: 'There may be newer messages.',
  unchecked: 'Some questions have not been checked yet, and may be waiting.',
  refresh: 'Refresh',
});
