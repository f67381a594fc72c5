// @ts-check
// The people picker's sentences.

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  hint: 'Type or paste names',
  chosen: 'Chosen people',
  count: 'Chosen: {count}',
  suggestions: 'Suggestions',
  remove: 'Remove {name}',
  correct: 'Correct {name}',
  unknown: 'Not found. Check the spelling:',
  partial: 'Incomplete or unconfirmed name. Click it and choose the person:',
  ambiguous: 'This fits several people. Choose one:',
  leftOut: 'Left out until they set a password: {names}',
  ended: 'Left out because their access as a guest has ended: {names}',
  status: 'Unknown status. To add somebody anyway, click the name:',
  inactive: 'Left out because of their status or role: {names}',
  staying: 'These people are members and stay so, despite their status in the list: {names}',
  removeStaying: 'Remove them…',
  returning: 'These people were removed earlier, and will return: {names}',
  staff: 'The list calls these people teachers or assistants, but they become ordinary members: {names}. You can change their roles afterwards.',
  used: 'Columns used: {headings}.',
  guessed: 'Guessed to be a status: {headings}.',
  ignored: 'Columns ignored: {headings}.',
  noPassword: 'no password',
  here: 'here now',
  nobody: 'Nobody else has this name.',
  nobodyReachable: 'Nobody you may write to has that name.',
  outOfReach: 'On this board, you can’t write privately to {name}. Choose somebody from the list.',
  searching: 'Searching…',
  typeMore: 'Type more to find other people.',
  noSearch: 'People can’t be searched right now. Type the exact user name, or try again later.',
  more: 'and {count} more',
});
