// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  administrator: 'Administrator',
  teacher: 'Teacher',
  guest: 'Guest',
  guests: ['{number} guest', '{number} guests'],
  accessEnded: 'Access ended',
  addGuest: 'Add a guest',
  moderator: 'Moderator',
  from: '{name}',
  fromAdministrator: 'Administrator {name}',
  fromTeacher: 'Teacher {name}',
  userName: 'User name',
  role: 'Role',
  owner: 'Owner',
  member: 'Member',
  channelOwner: 'Member, and owner of this channel',
  channelModerator: 'Member, and moderator of this channel',
  removed: 'Removed from the board',
  noPassword: 'This name has no password, so anybody may have written under it.',
  webhook: 'A program posts under this name, through a webhook.',
  write: 'Send a private message',
  mayNotWrite: 'This board doesn’t allow private messages between you.',
  group: 'Group conversation',
  onlyYou: 'Only you',
  more: '{count} more',
  you: 'you',
});
