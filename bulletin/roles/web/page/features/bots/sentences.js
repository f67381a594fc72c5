// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  help: 'A bot is a program with its own name. It reads the public channels, its private messages, ' +
    'and the channels that it is added to.',
  isReserved: 'On this board, only administrators can add bots.',
  reserve: 'Only administrators can add bots',
  name: 'Bot name',
  add: 'Add',
  ownedBy: 'Owner: {name}',
  revoked: 'Revoked. Owner: {name}',
  renew: 'New token',
  revoke: 'Revoke',
  revokeQuestion: 'Revoke the token of {name}?',
  revokeHelp: 'The bot stops at once. Its posts stay, and its owner can give it a new token.',
  token: 'The token of {name}. Copy it now: it is shown only once.',
  program:
    'This program answers !ping. Save it as bot.py, and where BulletInBoard is installed, run: python bot.py',
  copy: 'Copy',
  copyProgram: 'Copy the program',
}, {
  help: 'Um bot é um programa com nome próprio. Ele lê os canais públicos, as mensagens privadas ' +
    'dele e os canais em que for adicionado.',
  isReserved: 'Neste mural, só administradores podem adicionar bots.',
  reserve: 'Só administradores podem adicionar bots',
  name: 'Nome do bot',
  add: 'Adicionar',
  ownedBy: 'Dono: {name}',
  revoked: 'Revogado. Dono: {name}',
  renew: 'Novo token',
  revoke: 'Revogar',
  revokeQuestion: 'Revogar o token de {name}?',
  revokeHelp: 'O bot para na hora. As mensagens dele ficam, e o dono pode gerar um novo token.',
  token: 'O token de {name}. Copie agora: ele só aparece uma vez.',
  program: 'Este programa responde a !ping. Salve como bot.py e, onde o BulletInBoard estiver ' +
    'instalado, execute: python bot.py',
  copy: 'Copiar',
  copyProgram: 'Copiar o programa',
});
