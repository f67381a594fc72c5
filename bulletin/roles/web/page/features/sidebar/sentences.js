// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  markAllRead: 'Mark everything as read',
  nextUnread: 'Next unread: {name}',
  notes: 'Notes to yourself',
  allReadQuestion: 'Mark everything as read?',
  allReadHelp: 'Unread posts: {count}. Private messages and mentions among them: {calls}.',
  allRead: 'Everything is marked as read',
  markRead: 'Mark as read',
  draft: 'Draft',
  you: 'You',
  archive: 'Archived ({count})',
  files: 'Files',
  members: 'Members',
  tabs: 'Channels of {name}',
  waiting: '{count} waiting',
  hasUnread: '(unread posts)',
}, {
  markAllRead: 'Marcar tudo como lido',
  nextUnread: 'Próxima não lida: {name}',
  notes: 'Suas anotações',
  allReadQuestion: 'Marcar tudo como lido?',
  allReadHelp: 'Mensagens não lidas: {count}. Mensagens privadas e menções entre elas: {calls}.',
  allRead: 'Tudo foi marcado como lido',
  markRead: 'Marcar como lido',
  draft: 'Rascunho',
  you: 'Você',
  archive: 'Arquivados ({count})',
  files: 'Arquivos',
  members: 'Membros',
  tabs: 'Canais de {name}',
  waiting: 'Pendentes: {count}',
  hasUnread: '(mensagens não lidas)',
});
