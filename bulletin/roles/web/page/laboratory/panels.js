// @ts-check
// What stands beside the diagram: the servers with their buttons, the story, the posts, the clocks and the clients.

import { arrange, element } from '../basics/dom.js';
import { drawClocks } from '../cluster/cluster.clocks.js';
import { duration, list, say as clusterSay } from '../cluster/cluster.sentences.js';
import { mean, median } from './averages.js';
import { describe, processName, signed, timeText } from './labels.js';
import { isPost } from './path.js';
import { say } from './sentences.js';
import { isStory, roleOf } from './trace.js';
import { byId } from './view.js';

/** @import { Client, LogState, Round, Server, ServerState, TraceEvent } from './types.js' */
/** @import { View } from './view.js' */

const FAULTS = ['killed', 'paused', 'cut', 'slow', 'ahead', 'fast'];
const SQUARES = 7;

/** @type {(parent: Element, selector: string) => HTMLElement} */
const part = (parent, selector) => /** @type {HTMLElement} */ (parent.querySelector(selector));

/** Changes a text only if it differs, so that screen readers and selections are left alone. @type {(node: Element, text: string) => void} */
export function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

/** @param {ServerState[]} servers */
export function showHeadline(servers) {
  const up = servers.filter((server) => !['killed', 'paused', 'starting'].includes(roleOf(server)));
  const connected = up.filter(({ faults }) => !faults.includes('cut'));
  const missing = servers.filter((server) => !connected.includes(server)).map(({ name }) => name);
  const leaders = up.filter((server) => roleOf(server) === 'leader').sort((one, other) => (other.log?.term ?? 0) - (one.log?.term ?? 0));
  const leader = leaders.find((server) => connected.includes(server))?.name;
  const stale = leaders.find(({ name }) => name !== leader)?.name;
  const [count, needed] = [servers.length, Math.floor(servers.length / 2) + 1];
  let [tone, text] = ['good', clusterSay('fine', { leader: leader ?? '' })];
  if (connected.length < needed) [tone, text] = ['bad', say('noQuorum', { alive: connected.length, count, needed })];
  else if (!leader) [tone, text] = ['warning', clusterSay('electing', { needed })];
  else if (stale) [tone, text] = ['warning', say('twoLeaders', { leader, stale })];
  else if (missing.length) [tone, text] = ['warning', say('without', { leader, names: list(missing) })];
  byId('headline').dataset.tone = tone;
  setText(byId('headline'), text);
}

/**
 * Returns the end of a log as squares: the index, and below it the term.
 * @param {LogState | null} log
 * @param {number} end the index of the last square
 */
export function logSquares(log, end) {
  const first = Math.max(2, end - SQUARES + 1); // entry 1 is the board's creation, which no log holds
  const squares = Array.from({ length: SQUARES }, (_, at) => {
    const index = at === 0 && log?.terms.length ? Math.min(first, log.last) : first + at; // a log that is far behind shows where it ends
    const term = log && index <= log.last ? log.terms[log.terms.length - 1 - (log.last - index)] : undefined;
    const entry = index > end ? 'free' : !log || index > log.last ? 'missing' : index <= log.commit ? 'committed' : 'written';
    const shown = index > 999 ? `…${`${index}`.slice(-2)}` : `${index}`;
    const texts = ['free', 'missing'].includes(entry) ? [] : [element('b', {}, shown), element('small', {}, term ? say('termShort', { term }) : '')];
    return element('span', { 'data-entry': entry }, ...texts);
  });
  const committed = log?.commit ? say('committedUpTo', { commit: log.commit }) : '';
  const summary = log ? `${say('logSummary', { last: log.last, term: log.terms.at(-1) ?? log.term })} ${committed}` : clusterSay('noLog');
  return element('div', { className: 'squares', role: 'img', 'aria-label': summary }, ...squares);
}

/**
 * @param {ServerState[]} shown the servers at the moment on view
 * @param {Server[]} present the servers now, which the buttons act on
 * @param {((server: string, fault: string, on: boolean) => void) | null} setFault null for visitors without the secret
 */
export function showServers(shown, present, setFault) {
  const end = Math.max(0, ...shown.map(({ log }) => log?.last ?? 0));
  /** @param {{key: string}} row */
  const create = ({ key }) =>
    element(
      'li',
      { 'data-server': key },
      element('h3', {}, key),
      element('span', { className: 'role' }),
      element('p', { className: 'vote muted' }),
      element('div', { className: 'tail' }),
      element('p', { className: 'faults' }),
      element('div', { className: 'buttons', role: 'group', 'aria-label': key }, ...FAULTS.map((fault) => element('button', { type: 'button', 'data-fault': fault }))),
    );
  /** @type {(item: HTMLElement, row: {server: ServerState, now: Server}) => void} */
  const update = (item, { server, now }) => {
    const { log } = server;
    const role = (item.dataset.role = roleOf(server));
    setText(part(item, '.role'), say(`role.${role}`));
    setText(part(item, '.vote'), !log ? '' : say(log.vote ? 'voted' : 'notVoted', { term: log.term, vote: log.vote ?? '' }));
    const tail = JSON.stringify([log, end]);
    if (item.dataset.tail !== tail) part(item, '.tail').replaceChildren(logSquares(log, end));
    item.dataset.tail = tail;
    setText(part(item, '.faults'), server.faults.filter((fault) => fault !== role).map((fault) => say(`label.${fault}.on`)).join(' · '));
    part(item, '.faults').hidden = Boolean(setFault);
    part(item, '.buttons').hidden = !setFault;
    for (const button of item.querySelectorAll('button')) {
      const fault = button.dataset.fault ?? '';
      const on = now.faults.includes(fault);
      setText(button, say(`button.${fault}.${on ? 'off' : 'on'}`));
      button.title = say(`story.${fault}.${on ? 'off' : 'on'}`, { name: now.name });
      button.className = on ? 'undo' : 'outline';
      button.disabled = fault === 'paused' && now.faults.includes('killed');
      button.onclick = () => setFault?.(now.name, fault, !on);
    }
  };
  arrange(byId('machines'), shown.map((server, index) => ({ key: server.name, server, now: present[index] })), create, update);
}

/**
 * Fills a list with a button for each event, which shows it in the diagram.
 * @param {HTMLElement} parent
 * @param {TraceEvent[]} events
 * @param {(event: TraceEvent) => string} text
 * @param {(event: TraceEvent) => void} onclick
 */
function listEvents(parent, events, text, onclick) {
  /** @param {{event: TraceEvent}} row */
  const create = ({ event }) => {
    const button = element('button', { type: 'button', className: 'plain', onclick: () => onclick(event) }, element('time', {}, timeText(event.time, true)), element('span', {}, text(event)));
    return element('li', { className: `${event.fault ?? event.kind} ${event.on ? 'on' : ''}`, 'data-process': event.process }, button);
  };
  arrange(parent, events.map((event) => ({ key: `${event.n}`, event })), create, undefined);
}

/** Tells the faults, elections and recoveries in the order in which they happened. @param {View} view */
export function showStory(view) {
  const [parent, panel] = [byId('story'), byId('panel-story')];
  const notes = view.events.filter(isStory).slice(-60);
  const isNew = parent.lastElementChild?.getAttribute('data-key') !== `${notes.at(-1)?.n}`;
  listEvents(parent, notes, describe, (event) => view.choose(event));
  if (isNew) panel.scrollTop = panel.scrollHeight;
}

/** Lists the latest posts, and the steps of the chosen one. @param {View} view */
export function showPosts(view) {
  const { chosen, path } = view;
  /** @param {TraceEvent} event */
  const title = (event) => say('postBy', { user: event.user ?? '', channel: event.channel ?? '' });
  const posts = view.events.filter(isPost).slice(-8).reverse();
  listEvents(byId('posts'), posts, title, (event) => view.choose(event, true));
  byId('no-posts').hidden = posts.length > 0;
  byId('path').hidden = !path;
  if (!path || !chosen || byId('path').dataset.key === `${chosen.n}`) return;
  byId('path').dataset.key = `${chosen.n}`;
  setText(byId('path-title'), title(chosen));
  const rows = path.steps.map(({ step, event, took }) => {
    const text = say(`step.${step}`, { name: processName(event), entry: event.entry ?? 0, error: event.error ?? '' });
    const times = [took, event.time - chosen.time];
    return element('tr', { 'data-step': step }, element('th', { scope: 'row' }, text), ...times.map((time) => element('td', {}, duration(time))));
  });
  byId('steps').replaceChildren(...rows);
}

/** @param {Server[]} servers */
export function showClocks(servers) {
  const known = servers.flatMap(({ name, clock }) => (clock ? [{ name, ...clock }] : []));
  const clocks = known.map(({ name, offset, margin }) => ({ name, rank: 1, offset, error: margin ?? 0, round: 'used', state: 'synchronized' }));
  drawClocks({ clocks, rounds: Math.max(0, ...known.map(({ rounds }) => rounds)) });
  const rows = known.map(({ name, skew, before, after }) =>
    element('tr', { 'data-server': name }, element('th', { scope: 'row' }, name), ...[skew, before, after].map((value) => element('td', {}, value === null ? '…' : signed(value)))),
  );
  byId('rounds').replaceChildren(...rows);
}

/**
 * Shows a Berkeley round's readings and their averages: the latest, or that of the frozen moment if rounds are drawn.
 * @param {Round | null} latest
 * @param {View} view
 */
export function showRound(latest, view) {
  const { moment } = view;
  const round = moment && view.groups.has('clocks') ? view.events.filter((event) => event.round && event.time <= moment.time).at(-1)?.round : latest;
  const section = byId('round');
  section.hidden = !round?.readings.length;
  if (!round?.readings.length || section.dataset.time === `${round.time}`) return;
  section.dataset.time = `${round.time}`;
  const readings = [...round.readings].sort((one, other) => one.name.localeCompare(other.name, undefined, { numeric: true }));
  const [clocks, machines] = [readings.map(({ clock }) => clock), readings.map(({ machine }) => machine)];
  /** @type {(key: string, title: string, ...values: (number | null)[]) => HTMLElement} */
  const row = (key, title, ...values) =>
    element('tr', { 'data-row': key }, element('th', { scope: 'row' }, title), ...values.map((value) => element('td', {}, value === null ? '–' : signed(value))));
  setText(byId('round-title'), say('roundTitle', { time: timeText(round.time) }));
  byId('readings').replaceChildren(...readings.map(({ name, clock, machine }) => row(name, name, clock, machine)));
  byId('averages').replaceChildren(row('mean', say('mean'), mean(clocks), mean(machines)), row('median', say('median'), median(clocks), round.median));
  setText(byId('round-result'), say(round.median === null ? 'story.noMedian' : 'roundResult', { change: signed(round.change) }));
}

/** @type {(clients: Client[], view: View) => void} */
export function showClients(clients, view) {
  byId('no-clients').hidden = clients.length > 0;
  /** @param {{key: string}} row */
  const create = ({ key }) => {
    const follow = () => {
      view.followed = key;
      view.freeze(false);
      view.freeze(true); // a live picture may be sampled, and lack this client's messages
      const last = view.drawn.filter((event) => event.name === key && event.type === 'send').at(-1);
      if (last) view.choose(last);
      else view.freeze(false);
    };
    const button = element('button', { type: 'button', className: 'outline', onclick: follow }, say('showLine'));
    return element('li', { 'data-client': key }, element('h3', {}, element('bdi', {}, key)), button, element('div'));
  };
  /** @type {(item: HTMLElement, row: Client) => void} */
  const update = (item, { findings, requests }) => {
    const verdicts = findings.map(({ rule, sent = 0, known = 0 }) => ({ rule, text: say(`finding.${rule}`, { sent, known }) }));
    if (!verdicts.length) verdicts.push(requests > 1 ? { rule: 'none', text: say('noFinding', { requests }) } : { rule: 'few', text: say('oneRequest') });
    if (part(item, 'div').textContent === verdicts.map(({ text }) => text).join('')) return;
    part(item, 'div').replaceChildren(...verdicts.map(({ rule, text }) => element('p', { className: `verdict ${{ none: 'right', few: '', clockBehind: '' }[rule] ?? 'wrong'}`, 'data-rule': rule }, text)));
  };
  const rows = clients.map((client) => ({ key: client.name, ...client }));
  arrange(byId('clients'), rows.sort((one, other) => one.key.localeCompare(other.key)), create, update);
}
