// @ts-check

import { spaceSentenceTable } from '../../model/names/teachers.js';

export const say = spaceSentenceTable({
  help: 'Deleted spaces and channels stay here for 30 days. Nobody can read them until they are restored.',
  empty: 'The trash is empty.',
  filter: 'Find in the trash',
  noMatch: 'Nothing in the trash has this name.',
  channelQuestion: 'Move {name} to the trash?',
  spaceQuestion: 'Move the space {name}, with all its channels, to the trash?',
  trashHelp: 'Everybody loses access now. For 30 days you can restore it from Trash, in the menu under '
    + 'your name. Then its posts and files are deleted permanently.',
  move: 'Move to trash',
  moved: 'Moved to the trash',
  space: 'Space',
  channel: 'Channel',
  channelOf: 'Channel of {space}',
  posts: 'Posts: {count}',
  lastPost: 'Last post: {date}',
  members: 'Members: {count}',
  trashed: 'Deleted by {name} on {date}. Kept until {until}.',
  postponed: 'Deleted by {name} on {date}. Its permanent deletion is postponed, because the board '
    + 'was off for a while. Days that the board must still run without a long break: {days}.',
  operator: 'the board’s operator',
  held: 'Only an administrator can restore it.',
  deleting: 'Being deleted permanently…',
  restore: 'Restore',
  restored: 'Restored {name}',
  restoreQuestion: 'Restore {name}?',
  restoreHelp: 'It returns with its posts, files and members.',
  expiryHelp:
    'It limits for how many days posts are kept: {days}. Older posts are deleted once it is restored.',
  delete: 'Delete permanently',
  deleteQuestion: 'Delete {name} permanently?',
  deleteHelp: 'All its posts and files are deleted for everybody. This can’t be undone.',
}, {
  help: 'Deleted classes and channels stay here for 30 days. Nobody can read them until they are restored.',
  spaceQuestion: 'Move the class {name}, with all its channels, to the trash?',
  space: 'Class',
});
