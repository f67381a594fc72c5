// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  home: 'Home',
  announcements: 'New announcements',
  waiting: 'Waiting for an answer',
  questions: 'Unread in threads',
  private: 'Private messages',
  mine: 'My questions',
  mentions: 'Mentions and replies',
  more: 'Show more',
  anonymous: 'Show anonymous questions',
  replyTo: 'Reply to “{thread}”',
  resolve: 'Mark as resolved',
  empty: 'You are up to date',
  emptyHelp: 'Announcements, private messages, mentions and replies appear here.',
  offline: 'No connection. Newer messages may be missing.',
  outdated: 'There may be newer messages.',
  refresh: 'Refresh',
}, {
  home: 'Início',
  announcements: 'Novos avisos',
  waiting: 'Aguardando resposta',
  questions: 'Não lidas nos tópicos',
  private: 'Mensagens privadas',
  mine: 'Minhas perguntas',
  mentions: 'Menções e respostas',
  more: 'Mostrar mais',
  anonymous: 'Mostrar perguntas anônimas',
  replyTo: 'Resposta a “{thread}”',
  resolve: 'Marcar como resolvida',
  empty: 'Tudo em dia',
  emptyHelp: 'Avisos, mensagens privadas, menções e respostas aparecem aqui.',
  offline: 'Sem conexão. Podem faltar mensagens recentes.',
  outdated: 'Pode haver mensagens mais recentes.',
  refresh: 'Atualizar',
});
