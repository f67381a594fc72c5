// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  // who may join
  whoMayJoin: 'Who may join?',
  convite: 'Invited people',
  conviteHelp: 'They join with a link or QR code. Nobody else can read anything.',
  contas: 'Anybody with a password',
  contasHelp: 'Whoever reaches the board can create an account, and read public channels.',
  aberto: 'Anybody, under any name',
  abertoHelp: 'Passwords are optional. Anybody can use a name that has none.',
  // which channels members may create
  whichChannels: 'Which public channels may members create?',
  todos: 'Any',
  sem_anuncios: 'Any but announcement channels',
  nenhum: 'None, only private channels',
  // setup
  setupTitle: 'Set up your board',
  setupHelp: 'You will be its administrator.',
  boardName: 'Name of the board',
  boardNameHint: 'Your school or team',
  yourName: 'Your name',
  yourPassword: 'Your password',
  passwordHint: 'At least 8 characters',
  shared: 'This is a shared computer',
  sharedHelp: 'No posts are stored here. Closing the browser, or 30 idle minutes, logs you out.',
  showPassword: 'Show the password',
  moreSettings: 'More settings',
  proposed: ['{number} proposed setting will be applied.', '{number} proposed settings will be applied.'],
  setUp: 'Set up the board',
  nameHasPassword: 'The name {name} already has a password. If it is yours, type that password. Otherwise choose another name.',
  similarName: 'There is already someone called {name}. If that is you, type the name exactly like that. Otherwise choose another one.',
  notMe: 'Not me: log in as somebody else',
  notMeHelp: 'Another login deletes the drafts and unsent posts in this browser.',
  // reset
  resetTitle: 'Choose a new password',
  resetHelp: 'It is for your account on {board}, and logs out all your other devices. Any bots of yours stop until you give them new tokens.',
  resetOtherHelp: 'This link is for {name}. Saving logs {name} out of all other devices, and stops their bots. It also logs {known} out of this browser, and deletes their drafts and unsent posts.',
  newPassword: 'after a reset|New password',
  saveAndLogIn: 'Save and log in',
  // login
  invited: 'You are invited. Choose a name and a password to join.',
  join: 'Join',
  loginEnded: 'You were logged out on this device. Log in again.',
  welcomeAccounts: 'Log in, or choose a name and a password if you are new here.',
  welcomeMembers: 'If you have a password on this board, log in with it.',
  welcomeInviteOnly: 'Log in with your name and password. If you are new here, ask for an invitation link.',
  welcomeClosed: 'This board is closed until it is set up. If you started it, open the setup link that it printed. For a course, run “bulletin policy open” on its machine instead.',
  removed: 'You were removed from this board. If that is a mistake, ask an administrator to restore you.',
  notLetIn: 'The name or the password is wrong. Type your full name, as you did when you joined. After five wrong tries, wait a minute. If you are new here, ask for an invitation link.',
  notLetInWithCode: 'The name, the password or the invitation is wrong. If you are a member, type your full name, and wait a minute after five wrong tries. Otherwise ask for a new invitation link.',
  // a link that doesn't work
  deadTitle: 'This link no longer works',
  setupDead: 'A setup link works once, and for one day. If the board is not set up yet, run “bulletin setup” on its machine to get a new one.',
  resetDead: 'The reset link has expired, was used, or was not copied completely. If it came by e-mail, ask for another at the login. Otherwise ask an administrator.',
  inviteDead: 'The invitation has expired, was used up or revoked, or was not copied completely. Ask for a new one. If you have joined already, continue and log in.',
  joinDead: 'The link has expired, was revoked, or was not copied completely. Ask its sender for a new one.',
  proceed: 'Continue to the board',
});
