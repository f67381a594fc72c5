// Draws the clocks: how far each is from the board's time, on an axis where each step outwards is ten times as much.

import { arrange, element, find } from '../basics/dom.js';
import { duration, say } from './cluster.sentences.js';

const TICKS = [-10, -1, -0.1, -0.01, 0, 0.01, 0.1, 1, 10];
const TRAIL = 8;
const trails = new Map(); // name → the latest offsets, the newest first
let rounds = null;

/** Where an offset is on the axis, in per cent. */
function place(seconds) {
  const steps = Math.sign(seconds) * Math.log10(1 + Math.abs(seconds) / 0.001);
  return 50 + 12 * Math.max(-4.1, Math.min(4.1, steps));
}

export function drawClocks(state) {
  const clocks = state.clocks.filter((clock) => clock.rank > 0);
  if (state.rounds !== rounds) {
    for (const { name, offset } of clocks) {
      if (offset !== null) trails.set(name, [offset, ...(trails.get(name) ?? [])].slice(0, TRAIL));
    }
    rounds = state.rounds;
  }
  const rows = clocks.map((clock) => ({ key: clock.name, clock }));
  rows.sort((one, other) => one.key.localeCompare(other.key, undefined, { numeric: true }));
  arrange(find('clocks'), rows, create, update);
  find('time').hidden = !rows.length;
}

function create({ key }) {
  const track = element('div', { className: 'track', 'aria-hidden': 'true' });
  for (const tick of TICKS) track.append(at(element('i', { className: tick ? 'tick' : 'tick middle' }), tick));
  for (let index = TRAIL - 1; index > 0; index--) track.append(element('i', { className: 'trail', hidden: true }));
  track.append(element('i', { className: 'bar' }), element('i', { className: 'dot' }));
  const name = element('h3', {}, element('bdi', {}, key), ' ', element('span', { className: 'state' }));
  return element('li', {}, name, track, element('p', { className: 'muted' }));
}

function at(mark, seconds) {
  mark.style.left = `${place(seconds)}%`;
  return mark;
}

function update(item, { clock }) {
  const { offset, error, round } = clock;
  item.dataset.round = round ?? 'silent';
  item.querySelector('.state').textContent = stateOf(clock);
  item.querySelector('p').textContent = textOf(clock);
  item.querySelector('.track').classList.toggle('empty', offset === null);
  if (offset === null) return;
  at(item.querySelector('.dot'), offset);
  const bar = at(item.querySelector('.bar'), offset - error);
  bar.style.width = `${place(offset + error) - place(offset - error)}%`;
  const trail = trails.get(clock.name) ?? [];
  [...item.querySelectorAll('.trail')].reverse().forEach((mark, index) => {
    mark.hidden = index + 1 >= trail.length;
    if (!mark.hidden) at(mark, trail[index + 1]).style.opacity = 0.5 - (0.4 * index) / TRAIL;
  });
}

function textOf({ offset, error }) {
  if (offset === null) return '';
  return `${say(offset < 0 ? 'late' : 'ahead', { offset: duration(Math.abs(offset)) })} ± ${duration(error)}`;
}

/** What is unusual about a clock. */
function stateOf({ state, round }) {
  if (round === 'silent') return say('noAnswer');
  if (round === 'outlier') return say('outlier');
  return state === 'synchronized' ? '' : say(state);
}

/** The numbers below the axis. */
export function drawAxis() {
  for (const tick of TICKS) {
    const text = tick ? `${tick < 0 ? '−' : '+'}${duration(Math.abs(tick))}` : say('boardTime');
    find('axis').append(at(element('span', { className: tick && Math.abs(tick) !== 1 ? 'minor' : '' }, text), tick));
  }
}
