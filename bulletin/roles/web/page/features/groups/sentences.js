// @ts-check
// The sentences of "New message" and of group conversations.

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable(
  {
    newMessage: 'New message',
    to: 'To',
    help: 'Choose one person, or several for a group conversation. You can paste a list.',
    openPrivate: 'Open conversation',
    openGroup: 'Open group conversation',
    chooseSomebody: 'Nobody is chosen yet. Type a name, and choose it from the list.',
    needsPassword: 'A group conversation needs a password. Set yours under “Profile” in your menu, '
      + 'or choose one person.',
    tooMany: 'A group conversation can have up to {count} people. Remove some, or create a private channel.',
    members: 'Members: {count}',
    facts: 'Only these people can read it. To talk with other people, write a new message.',
    leave: 'Leave conversation',
    leaveQuestion: 'Leave this conversation?',
    leaveHelp: 'You will lose access to its posts, and nobody can add you again. The others keep what you wrote.',
    missing: 'This group conversation doesn’t exist, or you aren’t in it.',
  },
  {
    newMessage: 'Nova mensagem',
    to: 'Para',
    help: 'Escolha uma pessoa, ou várias para uma conversa em grupo. Você pode colar uma lista.',
    openPrivate: 'Abrir conversa',
    openGroup: 'Abrir conversa em grupo',
    chooseSomebody: 'Ninguém foi escolhido ainda. Digite um nome e escolha-o na lista.',
    needsPassword: 'Uma conversa em grupo exige senha. Defina a sua em “Perfil”, no seu menu, '
      + 'ou escolha uma só pessoa.',
    tooMany: 'Uma conversa em grupo pode ter até {count} pessoas. Remova algumas, ou crie um canal privado.',
    members: 'Membros: {count}',
    facts: 'Só estas pessoas podem lê-la. Para falar com outras, escreva uma nova mensagem.',
    leave: 'Sair da conversa',
    leaveQuestion: 'Sair desta conversa?',
    leaveHelp: 'Você perderá o acesso às mensagens, e ninguém poderá adicionar você de novo. Os outros continuam vendo o que você escreveu.',
    missing: 'Esta conversa em grupo não existe, ou você não participa dela.',
  },
);
