// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  handles: 'Handles',
  handlesHelp: 'A handle, such as @oncall or @design, mentions a list of people at once.',
  name: 'Name of a new handle',
  create: 'Create handle',
  showPeople: 'People',
  peopleOf: 'People in @{name}',
  remove: 'Delete',
  removeNamed: 'Delete @{name}',
  removeQuestion: 'Delete @{name}?',
  removeHelp: 'Posts and alerts that mention it will no longer notify its people.',
  help: 'Mentioning @{name} notifies those of these people who can read the channel.',
  empty: 'Nobody is in @{name}, so mentioning it notifies nobody.',
  saved: 'Saved the people in @{name}.',
});
