// The sentences of the page about the servers. {name} stands for a value.

import { language } from '../basics/locale.js';
import { sentenceTable } from '../basics/sentence-table.js';

export const say = sentenceTable({
  title: 'Server status',
  back: 'Board',
  // how the board is, in one sentence
  fine: '{leader} is the leader. All servers are up.',
  silentSome: '{leader} is the leader, and the board is available. No heartbeat from {names}.',
  apart: '{leader} is the leader, and the board is available. It has no contact with {names}.',
  electing: 'There is no leader, so nobody can post. An election needs {needed} servers that reach each other.',
  noLeader: 'There is no leader, so nobody can post. An election needs a server that reaches etcd.',
  tooFew: 'Voting servers up: {alive} of {count}. Nobody can post until a quorum of {needed} is up.',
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
  candidate: 'No leader',
  silent: 'Silent',
  starting: 'Starting',
  beat: 'Heartbeat every second',
  noBeat: 'No heartbeat for {seconds} s',
  neverBeat: 'No heartbeat yet',
  log: 'Entry {last}',
  behind: '{count} behind',
  uncommitted: '{count} uncommitted',
  noLog: 'Log state unknown',
  committed: 'committed: most servers have it',
  written: 'written, not committed yet',
  missing: 'missing',
  scale: [
    '1 square = 1 entry, with one or more posts',
    '1 square = {number} entries, each with one or more posts',
  ],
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
});

/** Fills in the sentences of cluster.html. */
export function translate() {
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
