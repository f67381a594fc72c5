// @ts-check
// The sentences that tell who reacted.

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable(
  {
    andMore: '{names} and {count} more',
    onePerson: '1 person',
    people: '{count} people',
  },
  {
    andMore: '{names} e mais {count}',
    onePerson: '1 pessoa',
    people: '{count} pessoas',
  },
);
