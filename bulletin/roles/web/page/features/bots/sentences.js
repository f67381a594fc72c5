// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  title: 'Bots',
  help: 'A bot is a program with its own name. It reads the public channels, its private messages, ' +
    'and the channels that it is added to.',
  isReserved: 'On this board, only administrators can add bots.',
  reserve: 'Only administrators can add bots',
  name: 'Bot name',
  add: 'a bot|Add',
  ownedBy: 'Owner: {name}',
  revoked: 'Revoked. Owner: {name}',
  renew: 'New token',
  revoke: 'Revoke',
  revokeQuestion: 'Revoke the token of {name}?',
  revokeHelp: 'The bot stops at once. Its posts stay, and its owner can give it a new token.',
  token: 'The token of {name}. Copy it now: it is shown only once.',
  program:
    'This program answers !ping. Save it as bot.py, and where BulletInBoard is installed, run: python bot.py',
  copyProgram: 'Copy the program',
});
