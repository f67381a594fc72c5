// @ts-check

import { sentenceTable } from '../i18n/table.js';

export const say = sentenceTable({
  administrator: 'Administrator',
  from: '{name}',
  fromAdministrator: 'Administrator {name}',
  userName: 'User name',
  role: 'Role',
  owner: 'Owner',
  member: 'Member',
  channelOwner: 'Member, and owner of this channel',
  channelModerator: 'Member, and moderator of this channel',
  removed: 'Removed from the board',
  noPassword: 'This name has no password, so anybody may have written under it.',
  webhook: 'A program posts under this name, through a webhook.',
  write: 'Send a private message',
}, {
  administrator: 'Admin',
  from: '{name}',
  fromAdministrator: 'Admin {name}',
  userName: 'Nome de usuário',
  role: 'Papel',
  owner: 'Dono',
  member: 'Membro',
  channelOwner: 'Membro e dono deste canal',
  channelModerator: 'Membro e moderador deste canal',
  removed: 'Acesso removido',
  noPassword: 'Este nome não tem senha, então qualquer pessoa pode ter escrito com ele.',
  webhook: 'Um programa publica com este nome, por um webhook.',
  write: 'Enviar mensagem privada',
});
