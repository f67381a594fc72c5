// @ts-check
// Makes tasks from recorded events, and corrects the answers. Values in, values out.
//
// A verdict is the key of a sentence, with its values. A task's `check` returns null for a right answer.

import { initialState, messagesOf, relationsTo, stateAfter } from './trace.js';

/** @import { LogState, TraceEvent } from './types.js' */
/** @typedef {[string, Record<string, string | number>]} Verdict */
/** @typedef {() => number} Random */

export const LETTERS = 'ABCDEF';

/** @type {<T>(items: T[], random: Random) => T} */
const pick = (items, random) => items[Math.floor(random() * items.length)];

/**
 * Returns the events of a few recent messages between two to four processes, or null if too few were seen.
 * @param {TraceEvent[]} events
 * @param {number} count
 * @param {Random} random
 */
function excerpt(events, count, random) {
  // The proxy has no Lamport clock, and the broker passes the clients' messages on unread.
  const stamped = [...new Set(messagesOf(events).values())]
    .filter(({ send, end }) => end?.type === 'receive' && send.clock !== undefined && end.clock !== undefined)
    .slice(-120);
  if (stamped.length < count) return null;
  const start = Math.floor(random() * (stamped.length - count + 1));
  const window = stamped.slice(start, start + count + 3);
  while (window.length > count) window.splice(Math.floor(random() * window.length), 1);
  const chosen = new Set(window.flatMap(({ send, end }) => [send, end]));
  return events.filter((event) => chosen.has(event));
}

/**
 * "Which Lamport clocks belong here?" The clocks start at small random values, since the real ones count hidden messages, too.
 * @param {TraceEvent[]} all
 * @param {Random} random
 */
export function lamportTask(all, random) {
  const events = excerpt(all, 3, random);
  if (!events) return null;
  const messages = messagesOf(events);
  const starts = new Map(events.map(({ process }) => [process, 1 + Math.floor(random() * 20)]));
  const clocks = new Map(starts);
  /** @type {{own: number, carried: number, clock: number}[]} */
  const solution = [];
  for (const event of events) {
    const own = clocks.get(event.process) ?? 0;
    const carried = event.type === 'send' ? own + 1 : solution[events.indexOf(messages.get(event)?.send ?? event)].clock;
    solution.push({ own, carried, clock: Math.max(own, carried) });
    clocks.set(event.process, Math.max(own, carried));
  }
  /** @type {(answers: number[]) => Verdict | null} Later clocks depend on the first wrong one, so only that is explained. */
  const check = (answers) => {
    const index = solution.findIndex(({ clock }, at) => answers[at] !== clock);
    if (index < 0) return null;
    const { own, carried, clock } = solution[index];
    const rule = events[index].type === 'send' ? 'ruleSend' : answers[index] === clock + 1 ? 'ruleNoIncrement' : 'ruleReceive';
    return [rule, { letter: LETTERS[index], process: events[index].process, own, carried }];
  };
  return { events, starts, check };
}

/**
 * "Which of these two events happened before the other?" The answer is A's relation to B.
 * @param {TraceEvent[]} all
 * @param {Random} random
 */
export function orderTask(all, random) {
  const events = excerpt(all, 4, random);
  if (!events) return null;
  const messages = messagesOf(events);
  const pairs = events.flatMap((b) =>
    [...relationsTo(b, events, messages)]
      .filter(([a]) => a.process !== b.process && messages.get(a) !== messages.get(b))
      .map(([a, relation]) => ({ a, b, relation })),
  );
  const wanted = pick([...new Set(pairs.map((pair) => pair.relation))], random); // each answer is equally likely
  const { a, b, relation } = pick(pairs.filter((pair) => pair.relation === wanted), random);
  const [first, second] = relation === 'before' ? 'AB' : 'BA';
  /** @type {(answer: string) => Verdict | null} */
  const check = (answer) => (answer === relation ? null : relation === 'concurrent' ? ['ruleConcurrent', {}] : ['ruleChain', { first, second }]);
  return { events, a, b, check };
}

/** @type {(one: LogState, other: LogState) => boolean} Raft's rule for granting a vote. */
const isUpToDate = (one, other) => ((one.terms.at(-1) ?? 0) - (other.terms.at(-1) ?? 0) || one.last - other.last) >= 0;

/**
 * "Who may become leader now?" The logs are those of a real moment, at which the task lets some servers die.
 * @param {TraceEvent[]} events
 * @param {string[]} names
 * @param {Random} random
 */
export function leaderTask(events, names, random) {
  /** @type {Map<string, {name: string, log: LogState}[]>} */
  const moments = new Map();
  let states = names.map(initialState);
  for (const event of events.filter((each) => each.state)) {
    states = states.map((server) => (server.name === event.process ? stateAfter(server, event) : server));
    const logs = states.flatMap(({ name, log }) => (log?.terms.length ? [{ name, log }] : []));
    if (logs.length === names.length) moments.set(logs.map(({ log }) => `${log.last} ${log.terms.at(-1)}`).join(), logs);
  }
  if (!moments.size) return null;
  const recent = [...moments.values()].slice(-30);
  const uneven = recent.filter((logs) => logs.some(({ log }) => !isUpToDate(log, logs[0].log) || !isUpToDate(logs[0].log, log)));
  const servers = pick(uneven.length ? uneven : recent, random); // with equal logs, there is little to decide
  const leader = servers.find(({ name, log }) => log.leader === name)?.name ?? names[0];
  const down = pick([[leader], [leader], [], [...new Set([leader, pick(names, random)])]], random);
  const alive = servers.filter(({ name }) => !down.includes(name));
  const needed = Math.floor(names.length / 2) + 1;
  /** @type {(chosen: string[]) => Verdict | null} */
  const check = (chosen) => {
    for (const { name, log } of servers) {
      const votes = down.includes(name) ? 0 : alive.filter((voter) => isUpToDate(log, voter.log)).length;
      if (votes >= needed === chosen.includes(name)) continue;
      const rule = votes >= needed ? 'ruleMayWin' : !votes ? 'ruleDown' : alive.length < needed ? 'ruleQuorum' : 'ruleBehind';
      return [rule, { name, votes, needed }];
    }
    return null;
  };
  return { servers, down, check };
}
