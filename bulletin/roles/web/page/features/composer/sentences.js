// @ts-check
// What a screen reader says about changes that others see around the message field.

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  attached: 'Attached: {names}',
  removed: 'Removed: {name}',
  answering: 'Replying to',
  editCancelled: 'Edit cancelled',
  editEnded: 'Edit finished',
}, {
  attached: 'Anexado: {names}',
  removed: 'Removido: {name}',
  answering: 'Respondendo a',
  editCancelled: 'Edição cancelada',
  editEnded: 'Edição concluída',
});
