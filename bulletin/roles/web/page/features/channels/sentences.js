// @ts-check

import { spaceSentenceTable } from '../../model/names/teachers.js';

export const say = spaceSentenceTable({
  noTopic: 'This channel has no topic.',
  public: 'Everybody on the board can read it.',
  private: 'Private: only its members can read it.',
  noOwner: 'It has no owner. Ask an administrator to appoint one.',
  announcements: 'Announcements: only owners and moderators post, and everybody can react.',
  readReceipts: 'Owners and moderators can see how far each member has read here.',
  threads: 'Each post begins a thread, which can be marked as resolved.',
  archived: 'Archived: nobody can post.',
  keepDays: ['Posts are deleted after {number} day.', 'Posts are deleted after {number} days.'],
  keepPosts: ['Only the last post is kept.', 'Only the last {number} posts are kept.'],
  pins: 'Pinned posts',
  files: 'Files',
  showFiles: 'Show this channel’s files',
  webhooks: 'Webhooks',
  webhooksHelp: 'A webhook lets another program post here. It accepts messages in Slack’s format.',
  webhookName: 'Name, such as “alerts”',
  create: 'Create',
  created: 'created {time}',
  createdBy: 'by {name}, {time}',
  address: 'The URL for {name}. Copy it now: it is shown only once.',
  revoke: 'Revoke',
  revokeWhich: 'Revoke {name}',
  revokeQuestion: 'Revoke the webhook {name}?',
  revokeHelp: 'Its URL stops working at once. Its posts stay.',
  nameTaken: 'Somebody here is called {name}. Choose another name for the webhook.',
  becomesPublic:
    'Everybody on the board will be able to read all its posts and files, including the earlier ones.',
  becomesPrivate: 'Only people who were added by name will be able to read it. People who lose access: ' +
    '{count}. To keep somebody in, first use “Add” under “Members”.',
  allOthers: 'everybody else on the board',
  findMember: 'Find a member',
  memberCount: 'Members ({count})',
  leaveSpaceHelp: 'You lose access to all its channels.',
  leftOut: 'Everybody was added except {names}. Send them the join link, or ask an administrator.',
  allAreMembers: 'Everybody on the board is a member.',
  locksYouOut: 'You were not added, so you will lose access too.',
  deletesOlder: 'Older posts will be permanently deleted, with their files. Days that are kept: {count}.',
}, {
  leaveSpaceHelp: 'a class|You lose access to all its channels.',
});
