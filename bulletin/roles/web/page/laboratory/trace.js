// @ts-check
// What the recorded events mean: messages, causality and the servers' states. Values in, values out.

/** @import { Message, ServerState, TraceEvent } from './types.js' */

/** Events that are kept of each group, and of the story. */
const KEPT = 2000;

/** The live diagram draws at most this many messages a second. */
export const RATE_MAX = 20;

/** @type {(one: TraceEvent, other: TraceEvent) => number} */
const byTime = (one, other) => one.time - other.time || one.n - other.n;

/** Whether an event is a line of the story: a fault, a step of an election, or a recovery. @param {TraceEvent} event */
export const isStory = (event) => event.type === 'local' && event.group === 'elections';

/**
 * Returns the latest of the old and the new events in order of time, each once.
 * @param {TraceEvent[]} old
 * @param {TraceEvent[]} added
 */
export function merged(old, added) {
  const all = [...new Map([...old, ...added].map((event) => [event.n, event])).values()].sort(byTime);
  /** @type {Record<string, number>} */
  const counts = {};
  /** @param {string} ring */
  const hasRoom = (ring) => (counts[ring] = (counts[ring] ?? 0) + 1) <= KEPT;
  return all.reverse().filter((event) => hasRoom(isStory(event) ? 'story' : event.group)).reverse();
}

/**
 * Joins each send with its receipt or loss. A receipt whose send is no longer known belongs to no message.
 * @param {TraceEvent[]} events in order of time
 * @returns {Map<TraceEvent, Message>} the message of each of its two events
 */
export function messagesOf(events) {
  const [messages, open] = [new Map(), new Map()];
  for (const event of events) {
    if (event.type === 'local') continue;
    // A retry has the same bytes as the original, and so has what the proxy forwards. The latest send counts.
    if (event.type === 'send') open.set(event.message, { send: event });
    const message = open.get(event.message);
    if (!message || message.end) continue;
    if (event.type !== 'send') message.end = event;
    messages.set(event, message);
  }
  return messages;
}

/**
 * Returns the events to draw. It leaves out halves of messages, publications that no browser reads, and a follower's
 * bookkeeping other than its fsync.
 * @param {TraceEvent[]} events
 * @param {Map<TraceEvent, Message>} messages
 */
export function drawable(events, messages) {
  return events.filter((event) => {
    const message = messages.get(event);
    if (event.type !== 'local') return message && (message.end || message.send.to);
    return !['written', 'committed'].includes(event.kind) || event.state?.leader === event.process;
  });
}

/**
 * Thins out events to RATE_MAX messages a second. It keeps the start of every two seconds, so that a post's messages stay
 * together, and all of an election.
 * @param {TraceEvent[]} events
 * @param {Map<TraceEvent, Message>} messages
 */
export function sample(events, messages) {
  const kept = new Set();
  let [period, count] = [0, 0];
  for (const event of events) {
    if (Math.floor(event.time / 2) !== period) [period, count] = [Math.floor(event.time / 2), 0];
    if (event.type === 'send' && event.group !== 'elections') count++;
    const isStart = event.type === 'send' || event.type === 'local';
    if (isStart ? event.group === 'elections' || count <= 2 * RATE_MAX : kept.has(messages.get(event)?.send)) kept.add(event);
  }
  return /** @type {TraceEvent[]} */ ([...kept]);
}

/**
 * Returns each event's vector clock: how many events of each process happened before it, itself included.
 * @param {TraceEvent[]} events in order of time
 * @param {Map<TraceEvent, Message>} messages
 */
export function vectorClocks(events, messages) {
  /** @type {Map<TraceEvent, Record<string, number>>} */
  const vectors = new Map();
  const latest = new Map();
  for (const event of events) {
    const vector = { ...latest.get(event.process) };
    const send = event.type === 'receive' ? messages.get(event)?.send : undefined;
    for (const [process, count] of Object.entries((send && vectors.get(send)) ?? {})) vector[process] = Math.max(vector[process] ?? 0, count);
    vector[event.process] = (vector[event.process] ?? 0) + 1;
    latest.set(event.process, vector);
    vectors.set(event, vector);
  }
  return vectors;
}

/**
 * Tells for each event whether it happened before `chosen`, after it, or concurrently.
 * @param {TraceEvent} chosen
 * @param {TraceEvent[]} events in order of time
 * @param {Map<TraceEvent, Message>} messages
 */
export function relationsTo(chosen, events, messages) {
  const vectors = vectorClocks(events, messages);
  /** @type {(one: TraceEvent, other: TraceEvent) => boolean} */
  const precedes = (one, other) => (vectors.get(one)?.[one.process] ?? Infinity) <= (vectors.get(other)?.[one.process] ?? 0);
  /** @param {TraceEvent} event */
  const relation = (event) => (event === chosen ? 'chosen' : precedes(event, chosen) ? 'before' : precedes(chosen, event) ? 'after' : 'concurrent');
  return new Map(events.map((event) => [event, relation(event)]));
}

/**
 * Returns a server's state after one of its events.
 * @param {ServerState} server
 * @param {TraceEvent} event
 * @returns {ServerState}
 */
export function stateAfter(server, event) {
  if (event.state) return { ...server, log: event.state };
  if (!event.fault) return server;
  const isKill = event.fault === 'killed';
  const others = server.faults.filter((fault) => fault !== event.fault && !(isKill && fault === 'paused'));
  const log = isKill && server.log ? { ...server.log, leader: null } : server.log; // only the log survives
  return { ...server, log, faults: event.on ? [...others, event.fault] : others };
}

/**
 * Returns the servers' states as they were at a time.
 * @param {string[]} names
 * @param {TraceEvent[]} events in order of time
 * @param {number} time
 */
export function statesAt(names, events, time) {
  return names.map((name) => events.filter((event) => event.process === name && event.time <= time).reduce(stateAfter, initialState(name)));
}

/** @type {(name: string) => ServerState} */
export const initialState = (name) => ({ name, faults: [], log: null });

/** @param {ServerState} server */
export function roleOf({ name, faults, log, running = true }) {
  const outage = ['killed', 'paused'].find((fault) => faults.includes(fault));
  if (outage || !log || !running) return outage ?? 'starting';
  return log.leader === name ? 'leader' : log.leader ? 'follower' : 'leaderless';
}
