// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  poll: 'Poll',
  create: 'Create a poll',
  question: 'Question',
  options: 'Options',
  option: 'Option {number}',
  multiple: 'Allow several answers',
  send: 'Post',
  chooseOne: 'Choose one.',
  chooseSeveral: 'Choose one or more.',
  isPublic: 'Everybody sees who voted for what.',
  closed: 'This poll is closed.',
  locked: 'A moderator has closed this poll.',
  close: 'Close poll',
  reopen: 'Reopen poll',
  noVoters: 'No votes yet',
  voters: ['{number} person voted', '{number} people voted'],
  votes: ['{number} vote', '{number} votes'],
  showVotes: 'Show votes',
  votesTitle: 'Votes',
  unlisted: 'and {count} more',
  openLink: 'Open {host}',
});
