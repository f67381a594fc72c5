// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  changeName: 'Change display name',
  changeNameHelp: 'Everybody sees this name, also on your earlier posts. You still log in as {user}.',
  displayName: 'Display name',
  nameTaken: 'This name looks too much like somebody else’s. Choose another one.',
  save: 'Save',
  logOutEverywhere: 'Log out everywhere',
  idleTitle: 'Are you still there?',
  idleHelp: 'This is a shared computer, so you are about to be logged out.',
  stayLoggedIn: 'Stay logged in',
  notPrivate: 'Not private.',
  theyHaveNoPassword: '{name} has no password, so anybody could log in under that name and read this conversation.',
  youHaveNoPassword: 'You have no password, so anybody could log in under your name and read this conversation.',
  neitherHasPassword: 'Neither you nor {name} has a password, so anybody could log in under your names and read this conversation.',
  setPassword: 'Set a password',
}, {
  changeName: 'Mudar o nome de exibição',
  changeNameHelp: 'Todos veem este nome, inclusive nas suas mensagens antigas. Você continua entrando como {user}.',
  displayName: 'Nome de exibição',
  nameTaken: 'Este nome é parecido demais com o de outra pessoa. Escolha outro.',
  save: 'Salvar',
  logOutEverywhere: 'Sair de todos os dispositivos',
  idleTitle: 'Você ainda está aí?',
  idleHelp: 'Este computador é compartilhado, então sua sessão vai terminar em instantes.',
  stayLoggedIn: 'Continuar aqui',
  notPrivate: 'Sem privacidade.',
  theyHaveNoPassword: '{name} não tem senha, então qualquer pessoa pode entrar com esse nome e ler esta conversa.',
  youHaveNoPassword: 'Você não tem senha, então qualquer pessoa pode entrar com o seu nome e ler esta conversa.',
  neitherHasPassword: 'Nem você nem {name} têm senha, então qualquer pessoa pode entrar com esses nomes e ler esta conversa.',
  setPassword: 'Criar uma senha',
});
