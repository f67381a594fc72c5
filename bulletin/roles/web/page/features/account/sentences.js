// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  changeName: 'Change display name',
  editProfile: 'Edit profile',
  setAway: 'Set yourself away',
  changeAbsence: 'Change or end your absence',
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
});
