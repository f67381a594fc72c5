// @ts-check
// The sentences around the message field. Most tell a screen reader of changes that others see.

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  attached: 'Attached: {names}',
  describe: 'Describe',
  removed: 'Removed: {name}',
  answering: 'Replying to',
  crowdQuestion: 'Notify {count} people?',
  crowdHelp: 'This post mentions everybody in {name}. To reach fewer people, mention them by name.',
  crowdWarning: 'This will notify {count} people. Send it again to confirm.',
  crowdSend: 'Notify everybody',
  editCancelled: 'Edit cancelled',
  editEnded: 'Edit finished',
  tickOutdated: 'The post has changed since you ticked it. Check its list again.',
});
