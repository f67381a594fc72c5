// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  markAllRead: 'Mark everything as read',
  nextUnread: 'Next unread: {name}',
  nextThread: 'Next unread thread',
  notes: 'Notes to yourself',
  allReadQuestion: 'Mark everything as read?',
  allReadHelp: 'Unread posts: {count}. Private messages and mentions among them: {calls}.',
  allRead: 'Everything is marked as read',
  markRead: 'Mark as read',
  draft: 'Draft',
  you: 'You',
  archive: 'Archived ({count})',
  starred: 'Starred',
  star: 'Star',
  starFailed: 'The star was not saved. {reason}',
  allChannels: 'All {count} channels',
  files: 'Files',
  members: 'Members',
  tabs: 'Channels of {name}',
  waiting: '{count} waiting',
  hasUnread: '(unread posts)',
});
