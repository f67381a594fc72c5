// @ts-check
// The sentences that tell who reacted, and those of a thread's line.

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  andMore: '{names} and {count} more',
  from: 'from {names}',
  newReplies: ['{number} new reply', '{number} new replies'],
  newForYou: ['{number} new reply for you', '{number} new replies for you'],
  marked: 'Marked as unread',
  draft: 'Draft',
  people: ['{number} person', '{number} people'],
});
