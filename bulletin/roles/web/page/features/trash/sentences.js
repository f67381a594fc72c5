// @ts-check

import { spaceSentenceTable } from '../../model/names/teachers.js';

export const say = spaceSentenceTable({
  help: 'Deleted spaces and channels stay here for 30 days. Nobody can read them until they are restored.',
  empty: 'The trash is empty.',
  filter: 'Find in the trash',
  noMatch: 'Nothing in the trash has this name.',
  channelQuestion: 'Move {name} to the trash?',
  spaceQuestion: 'Move the space {name}, with all its channels, to the trash?',
  trashHelp: 'Everybody loses access now. For 30 days you can restore it from Trash, in the menu under '
    + 'your name. Then its posts and files are deleted permanently.',
  move: 'Move to trash',
  moved: 'Moved to the trash',
  space: 'Space',
  channel: 'Channel',
  channelOf: 'Channel of {space}',
  posts: 'Posts: {count}',
  lastPost: 'Last post: {date}',
  members: 'Members: {count}',
  trashed: 'Deleted by {name} on {date}. Kept until {until}.',
  postponed: 'Deleted by {name} on {date}. Its permanent deletion is postponed, because the board '
    + 'was off for a while. Days that the board must still run without a long break: {days}.',
  operator: 'the board’s operator',
  held: 'Only an administrator can restore it.',
  deleting: 'Being deleted permanently…',
  restore: 'Restore',
  restored: 'Restored {name}',
  restoreQuestion: 'Restore {name}?',
  restoreHelp: 'It returns with its posts, files and members.',
  expiryHelp:
    'It limits for how many days posts are kept: {days}. Older posts are deleted once it is restored.',
  delete: 'Delete permanently',
  deleteQuestion: 'Delete {name} permanently?',
  deleteHelp: 'All its posts and files are deleted for everybody. This can’t be undone.',
  noTrashYet: 'This board has no trash until its upgrade is finished. Delete it anyway.',
}, {
  help: 'Espaços e canais apagados ficam aqui por 30 dias. Ninguém pode lê-los até que sejam restaurados.',
  empty: 'A lixeira está vazia.',
  filter: 'Procurar na lixeira',
  noMatch: 'Nada na lixeira tem este nome.',
  channelQuestion: 'Mover {name} para a lixeira?',
  spaceQuestion: 'Mover o espaço {name}, com todos os canais, para a lixeira?',
  trashHelp: 'Todos perdem o acesso agora. Por 30 dias, você pode desfazer isso em Lixeira, no menu do '
    + 'seu nome. Depois, as mensagens e os arquivos são apagados definitivamente.',
  move: 'Mover para a lixeira',
  moved: 'Movido para a lixeira',
  space: 'Espaço',
  channel: 'Canal',
  channelOf: 'Canal de {space}',
  posts: 'Mensagens: {count}',
  lastPost: 'Última mensagem: {date}',
  members: 'Membros: {count}',
  trashed: 'Apagado por {name} em {date}. Guardado até {until}.',
  postponed: 'Apagado por {name} em {date}. A exclusão definitiva foi adiada, pois o mural ficou um '
    + 'tempo desligado. Dias que o mural ainda precisa funcionar sem uma pausa longa: {days}.',
  operator: 'quem opera o mural',
  held: 'Só um administrador pode restaurar este item.',
  deleting: 'Sendo apagado definitivamente…',
  restore: 'Restaurar',
  restored: '{name} saiu da lixeira',
  restoreQuestion: 'Restaurar {name}?',
  restoreHelp: 'As mensagens, os arquivos e os membros também voltam.',
  expiryHelp:
    'Há um limite de dias para guardar as mensagens: {days}. As mais antigas são apagadas ao restaurar.',
  delete: 'Apagar definitivamente',
  deleteQuestion: 'Apagar {name} definitivamente?',
  deleteHelp: 'Todas as mensagens e arquivos são apagados, para todos. Não é possível desfazer.',
  noTrashYet: 'Este mural só terá lixeira quando a atualização terminar. Apagar mesmo assim.',
}, {
  help: 'Deleted classes and channels stay here for 30 days. Nobody can read them until they are restored.',
  spaceQuestion: 'Move the class {name}, with all its channels, to the trash?',
  space: 'Class',
}, {
  help: 'Turmas e canais apagados ficam aqui por 30 dias. Ninguém pode lê-los até que sejam restaurados.',
  spaceQuestion: 'Mover a turma {name}, com todos os canais, para a lixeira?',
  space: 'Turma',
});
