// @ts-check
// The sentences for marking conversations as read.

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable(
  { markAllRead: 'Mark everything as read', allRead: 'Everything is marked as read', markRead: 'Mark as read' },
  { markAllRead: 'Marcar tudo como lido', allRead: 'Tudo foi marcado como lido', markRead: 'Marcar como lido' },
);
