// The sentences of the page about the servers. {name} stands for a value.

import { isPortuguese, language } from '../basics/locale.js';

const ENGLISH = {
  title: 'Servers, live',
  back: 'Board',
  // how the board is, in one sentence
  fine: '{leader} is the leader. All servers are up.',
  silentSome: '{leader} is the leader, and the board is available. No heartbeat from {names}.',
  electing: 'The servers are electing a leader. This takes a moment.',
  tooFew: 'Servers up: {alive} of {count}. Nobody can post until a quorum of {needed} is up.',
  leaderUnknown: 'Servers up: {count}. The leader is not known yet.',
  noServers: 'No server has registered with the reference yet.',
  noReference: 'The reference doesn’t answer, so this page can’t see the servers. The board works without it.',
  newReference: 'The reference has just started, and is waiting for the servers’ heartbeats.',
  logIn: 'This board is for its members. Log in to see its servers.',
  noConnection: 'No connection to this page’s server. Trying again…',
  // the servers
  servers: 'Servers',
  serversHelp: 'The leader appends every post to its log, and the followers replicate it. Heartbeats show that a server is alive. The term increases with each election.',
  leader: 'Leader, term {term}',
  follower: 'Follower',
  candidate: 'Electing',
  silent: 'Silent',
  starting: 'Starting',
  beat: 'Heartbeat every second',
  noBeat: 'No heartbeat for {seconds} s',
  neverBeat: 'No heartbeat yet',
  log: 'Entry {last}',
  behind: '{count} behind',
  uncommitted: '{count} unconfirmed',
  noLog: 'Log state unknown',
  committed: 'confirmed: most servers have it',
  written: 'written, not confirmed yet',
  missing: 'missing',
  scaleOne: '1 square = 1 entry, with one or more posts',
  scale: '1 square = {count} entries, each with one or more posts',
  // what happened
  events: 'What happened',
  quiet: 'Nothing since this page was opened. Elections, and servers that stop or come back, appear here.',
  nowLeads: '{name} is the leader (term {term}).',
  fellSilent: '{name} is silent.',
  isBack: '{name} is back after {seconds} s.',
  caughtUp: '{name} has caught up. Entries replicated: {count}.',
  clockOff: 'The clock of {name} was {offset} off.',
  referenceGone: 'The reference doesn’t answer.',
  referenceBack: 'The reference answers again.',
  // the clocks
  clocks: 'Clocks',
  clocksHelp: 'Clocks drift apart. Every 2 seconds the reference asks all servers for the time, takes the median, and sends each its offset (Berkeley algorithm). The bar around a dot shows the possible error. The scale is logarithmic: each grid line is ten times the previous one.',
  boardTime: 'board’s time',
  ahead: '{offset} ahead',
  late: '{offset} behind',
  unset: 'not set yet',
  free: 'not synchronized',
  outlier: 'not in the median',
  noAnswer: 'no answer',
};

const PORTUGUESE = {
  title: 'Servidores ao vivo',
  back: 'Mural',
  fine: '{leader} é o líder. Todos os servidores funcionam.',
  silentSome: '{leader} é o líder, e o mural funciona. Sem sinal de vida: {names}.',
  electing: 'Os servidores estão elegendo um líder. Leva um instante.',
  tooFew: 'Servidores no ar: {alive} de {count}. Ninguém pode publicar até haver um quórum de {needed}.',
  leaderUnknown: 'Servidores no ar: {count}. O líder ainda não é conhecido.',
  noServers: 'Nenhum servidor se registrou na referência ainda.',
  noReference: 'A referência não responde; por isso esta página não vê os servidores. O mural funciona sem ela.',
  newReference: 'A referência acabou de iniciar. Ela espera os batimentos dos servidores.',
  logIn: 'Este mural é só para quem participa dele. Entre para ver os servidores.',
  noConnection: 'Sem conexão com o servidor desta página. Tentando de novo…',
  servers: 'Servidores',
  serversHelp: 'O líder acrescenta cada mensagem ao seu log, e os seguidores a replicam. Os batimentos mostram que um servidor está ativo. O mandato aumenta a cada eleição.',
  leader: 'Líder, mandato {term}',
  follower: 'Seguidor',
  candidate: 'Em eleição',
  silent: 'Em silêncio',
  starting: 'Iniciando',
  beat: 'Um batimento por segundo',
  noBeat: 'Sem batimento há {seconds} s',
  neverBeat: 'Nenhum batimento ainda',
  log: 'Entrada {last}',
  behind: 'faltam {count}',
  uncommitted: '{count} sem confirmação',
  noLog: 'Estado do log desconhecido',
  committed: 'confirmada: a maioria dos servidores a tem',
  written: 'escrita, ainda sem confirmação',
  missing: 'falta',
  scaleOne: '1 quadrado = 1 entrada, com uma ou mais mensagens',
  scale: '1 quadrado = {count} entradas, cada uma com uma ou mais mensagens',
  events: 'O que aconteceu',
  quiet: 'Nada desde que esta página foi aberta. Eleições, e servidores que param ou voltam, aparecem aqui.',
  nowLeads: '{name} é o líder (mandato {term}).',
  fellSilent: '{name} está em silêncio.',
  isBack: '{name} voltou depois de {seconds} s.',
  caughtUp: '{name} alcançou os outros. Entradas replicadas: {count}.',
  clockOff: 'O relógio de {name} estava errado em {offset}.',
  referenceGone: 'A referência não responde.',
  referenceBack: 'A referência responde de novo.',
  clocks: 'Relógios',
  clocksHelp: 'Os relógios se desviam com o tempo. A cada 2 segundos, a referência pergunta a hora a todos os servidores, calcula a mediana e envia a cada um o seu desvio (algoritmo de Berkeley). A barra em volta do ponto mostra o erro possível. A escala é logarítmica: cada linha vale dez vezes a anterior.',
  boardTime: 'hora do mural',
  ahead: '{offset} adiantado',
  late: '{offset} atrasado',
  unset: 'ainda não acertado',
  free: 'sem sincronização',
  outlier: 'fora da mediana',
  noAnswer: 'sem resposta',
};

export function say(key, values = {}) {
  return (isPortuguese ? PORTUGUESE : ENGLISH)[key].replace(/\{(\w+)\}/g, (_, name) => values[name]);
}

/** Fills in the sentences of cluster.html. */
export function translate() {
  document.documentElement.lang = isPortuguese ? 'pt-BR' : 'en';
  for (const each of document.querySelectorAll('[data-say]')) each.textContent = say(each.dataset.say);
  document.title = `${say('title')} · BulletInBoard`;
}

export const number = (value) => value.toLocaleString(language);

export const list = (names) => new Intl.ListFormat(language).format(names);

/** A duration with its unit, in three digits at most. */
export function duration(seconds) {
  const [value, unit] = seconds >= 120 ? [seconds / 60, 'min'] : seconds >= 1 ? [seconds, 's'] : [1000 * seconds, 'ms'];
  const digits = value >= 100 ? 0 : value >= 10 ? 1 : 2;
  return `${value.toLocaleString(language, { maximumFractionDigits: digits })} ${unit}`;
}
