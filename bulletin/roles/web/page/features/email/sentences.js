// @ts-check

import { sentenceTable } from '../../basics/sentence-table.js';

export const say = sentenceTable({
  title: 'E-mail',
  addHelp: 'Add an address to hear of what you miss. Other members never see it.',
  address: 'E-mail address',
  password: 'Your password on this board',
  summaries: 'Send me summaries',
  summariesHelp: 'A few a day at most, and only of unread notifications. They quote teachers’ ' +
    'announcements, and only count the rest.',
  resets: 'Let me reset my password by e-mail',
  resetsHelp: 'Anybody who reads this mailbox can then enter your account.',
  sendCode: 'Send a code',
  checkMail: 'Check your e-mail',
  codeHelp: 'A code is on its way to {address}. If it does not arrive, look in your spam folder.',
  code: 'Code',
  again: 'Correct the address, or send again',
  confirm: 'Confirm',
  confirmed: 'Your address is confirmed.',
  current: 'Your address is {address}. Other members never see it.',
  fromProvider: 'Your address is {address}, from your linked login. Other members never see it.',
  suspended: 'Summaries have stopped, because the mail server does not know this address. Change it, or ' +
    'save to try again.',
  change: 'Change address',
  remove: 'Remove address',
  removeHelp: 'The board will forget {address}, and send it no more mail.',
  removed: 'Your address was removed.',
  saved: 'Your choices were saved.',
  resetTitle: 'Reset your password',
  resetHelp: 'This works if you have added an e-mail address and allowed resets. Otherwise, ask an ' +
    'administrator for a reset link.',
  name: 'The name with which you log in',
  sendLink: 'Send a link',
  resetSent: 'If {name} has allowed resets by e-mail, a link is on its way. At most three are sent in a ' +
    'day, so use the latest. If there is none, even in your spam folder, ask an administrator.',
}, {
  title: 'E-mail',
  addHelp: 'Adicione um endereço para saber o que você perdeu. Os outros membros nunca o veem.',
  address: 'Endereço de e-mail',
  password: 'Sua senha neste mural',
  summaries: 'Enviar resumos',
  summariesHelp: 'No máximo alguns por dia, e só de notificações não lidas. Eles citam os avisos dos ' +
    'docentes e só contam o resto.',
  resets: 'Permitir redefinir minha senha por e-mail',
  resetsHelp: 'Qualquer pessoa que leia essa caixa de e-mail poderá entrar na sua conta.',
  sendCode: 'Enviar código',
  checkMail: 'Confira seu e-mail',
  codeHelp: 'Um código está a caminho de {address}. Se não chegar, procure na pasta de spam.',
  code: 'Código',
  again: 'Corrigir o endereço ou reenviar',
  confirm: 'Confirmar',
  confirmed: 'Seu endereço foi confirmado.',
  current: 'Seu endereço é {address}. Os outros membros nunca o veem.',
  fromProvider: 'Seu endereço é {address}, do seu login vinculado. Os outros membros nunca o veem.',
  suspended: 'Os resumos pararam porque o servidor de e-mail não conhece este endereço. Troque-o, ou ' +
    'salve para tentar de novo.',
  change: 'Trocar endereço',
  remove: 'Remover endereço',
  removeHelp: 'O mural vai esquecer {address} e não enviará mais e-mails para lá.',
  removed: 'Seu endereço foi removido.',
  saved: 'Suas escolhas foram salvas.',
  resetTitle: 'Redefinir sua senha',
  resetHelp: 'Isto funciona se você adicionou um e-mail e permitiu a redefinição. Se não, peça um link de ' +
    'redefinição a um administrador.',
  name: 'O nome com que você entra',
  sendLink: 'Enviar link',
  resetSent: 'Se {name} permitiu a redefinição por e-mail, um link está a caminho. São enviados no máximo ' +
    'três por dia, então use o mais recente. Se não houver nenhum, nem no spam, fale com um ' +
    'administrador.',
});
