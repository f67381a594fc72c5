// @ts-check
// Draws a space-time diagram as SVG: a line for each process, and an arrow for each message.

import { label, laneName, timeText } from './labels.js';
import { timeOf } from './layout.js';
import { isPost } from './path.js';
import { say } from './sentences.js';
import { isStory } from './trace.js';

/** @import { Message, TraceEvent } from './types.js' */
/**
 * @typedef {object} Scene
 * @property {number} width
 * @property {string[]} lanes
 * @property {(event: TraceEvent) => string} laneOf
 * @property {Map<TraceEvent, number>} ys
 * @property {Map<TraceEvent, Message>} messages
 * @property {boolean} [timed] whether there is a margin with times
 * @property {boolean} [uncorrected]
 * @property {Map<TraceEvent, string>} [marks] before, after, concurrent, chosen or path; events without a mark fade
 * @property {Map<TraceEvent, string>} [tags] letters that replace the Lamport clocks
 * @property {{lane: string, role: string, from: number, to: number}[]} [spans] when a server led, or was down or cut off
 */

export const HEADER = 34;

/**
 * @param {string} name
 * @param {Record<string, string | number>} [attributes]
 * @param {(Node | string)[]} children
 */
export function shape(name, attributes = {}, ...children) {
  const result = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) result.setAttribute(key, typeof value === 'number' ? value.toFixed(1) : value);
  result.append(...children);
  return result;
}

/** @param {Scene} scene */
export function columns({ width, lanes, timed }) {
  const margin = timed && width > 560 ? 78 : 0;
  const step = (width - margin) / lanes.length;
  return { margin, step, xOf: (/** @type {string} */ lane) => margin + step * (lanes.indexOf(lane) + 0.5) };
}

/** An estimate, since measuring text would force a layout for each label. @param {string} text */
const widthOf = (text) => 7.3 * text.replace(/[\u2068\u2069]/g, '').length;

/**
 * Returns the names above the lines.
 * @param {Scene} scene
 * @param {Record<string, string>} [roles]
 */
export function drawHeader(scene, roles = {}) {
  const { step, xOf } = columns(scene);
  const heads = scene.lanes.map((lane) => {
    const sign = { leader: '★', killed: '✕', paused: '‖' }[roles[lane]] ?? '';
    const room = Math.max(3, Math.floor(step < 66 ? (step - 3) / 6.2 : (step - 4) / 7));
    const full = laneName(lane);
    const isCramped = [...full].length + (lane.startsWith('server') ? 1 : 0) > room; // a server may get a sign
    const name = isCramped ? ({ web: 'web', reference: 'ref.' }[lane] ?? full.replace(/^server(?=\d)/, 's')) : full;
    const text = [...name].length > room ? `${[...name].slice(0, room - 1).join('')}…` : name;
    const width = Math.min(step - 3, 110);
    const box = shape('rect', { x: xOf(lane) - width / 2, y: 4, width, height: HEADER - 8, rx: 7 });
    const kind = `head ${roles[lane] ?? ''} ${step < 66 ? 'narrow' : ''}`;
    return shape('g', { class: kind, 'data-lane': lane }, shape('title', {}, full), box, shape('text', { x: xOf(lane), y: HEADER / 2 }, sign + text));
  });
  return shape('g', {}, ...heads);
}

/**
 * Returns the part of the diagram between two distances from its top.
 * @param {Scene} scene
 * @param {number} top
 * @param {number} bottom
 */
export function drawBody(scene, top, bottom) {
  const { margin, xOf } = columns(scene);
  const [lines, arrows, dots, texts] = [shape('g'), shape('g'), shape('g'), shape('g')];
  for (const lane of scene.lanes) lines.append(shape('path', { class: 'lifeline', d: `M${xOf(lane)} ${top}V${bottom}` }));
  for (const { lane, role, from, to } of scene.spans ?? []) {
    if (from < bottom && to > top) lines.append(shape('path', { class: `span ${role}`, d: `M${xOf(lane)} ${Math.max(from, top)}V${Math.min(to, bottom)}` }));
  }
  let timed = -Infinity;
  for (const [event, y] of scene.ys) {
    const isTimed = margin && y - timed > 64;
    if (isTimed) timed = y;
    const message = scene.messages.get(event);
    const endY = (message?.end && scene.ys.get(message.end)) ?? y;
    if (Math.max(y, endY) < top - 20 || Math.min(y, endY) > bottom + 20) continue;
    const state = scene.marks ? (scene.marks.get(event) ?? 'faded') : '';
    if (isTimed) lines.append(shape('text', { class: 'time', x: 4, y }, timeText(timeOf(event, Boolean(scene.uncorrected)), true)));
    if (message && event === message.send) {
      const [arrow, text] = drawArrow(scene, message, y, endY);
      arrows.append(arrow);
      texts.append(text);
    }
    if (event.type !== 'lost') (event.type === 'local' ? texts : dots).append(drawEvent(scene, event, y, state));
  }
  return shape('g', {}, lines, arrows, dots, texts);
}

/** @type {(scene: Scene, message: Message) => number} Where a message was meant to go. */
function targetOf(scene, { send, end }) {
  const lane = end?.type === 'receive' ? scene.laneOf(end) : (send.to ?? '');
  return columns(scene).xOf(scene.lanes.includes(lane) ? lane : scene.lanes[0]);
}

/** @type {(scene: Scene, message: Message, y: number, endY: number) => SVGElement[]} */
function drawArrow(scene, message, y, endY) {
  const { step, xOf } = columns(scene);
  const { send, end } = message;
  const [x, target] = [xOf(scene.laneOf(send)), targetOf(scene, message)];
  const side = Math.sign(target - x);
  const hasArrived = end?.type === 'receive';
  const [tipX, tipY] = hasArrived ? [target - 6 * side, endY] : [x + (target - x) - 0.35 * step * side, y + 6];
  const isBackwards = hasArrived && endY < y;
  const marks = scene.marks && [send, end ?? send].map((event) => scene.marks?.get(event) ?? 'faded');
  const mark = !marks ? '' : marks[0] === marks[1] || marks[1] === 'chosen' ? marks[0] : marks[0] === 'chosen' ? marks[1] : 'faded';
  const kind = `${send.group} ${mark} ${isBackwards ? 'backwards' : hasArrived ? '' : end ? 'lost' : 'pending'}`;
  const angle = (180 / Math.PI) * Math.atan2(tipY - y, tipX - x);
  const tip = hasArrived ? 'M0 0l-9 -4v8z' : end ? 'M-4 -4l8 8m0 -8l-8 8' : '';
  const arrow = shape(
    'g',
    { class: `arrow ${kind}` },
    shape('path', { d: `M${x} ${y}L${tipX} ${tipY}` }),
    shape('path', { class: 'tip', d: tip, transform: `translate(${tipX} ${tipY}) rotate(${angle})` }),
  );
  const words = isBackwards ? say('label.backwards', { label: label(send) }) : label(send);
  const width = widthOf(words) * (step < 66 ? 0.85 : 1);
  const middle = Math.max(width / 2, Math.min(scene.width - width / 2, x + side * (9 + width / 2)));
  const text = shape('text', { class: `label ${kind} ${step < 66 ? 'narrow' : ''}`, x: middle, y: y - 8 }, words);
  if (isPost(send) && !scene.tags) text.dataset.post = `${send.n}`;
  return [arrow, text];
}

/** The marks differ in shape, not only in colour. @type {Record<string, string>} */
const SYMBOLS = { before: 'M0 -6.5l6.5 11h-13z', after: 'M0 6.5l6.5 -11h-13z', concurrent: 'M0 -6l6 6l-6 6l-6 -6z', local: 'M-4 -4h8v8h-8z' };

/** @type {(scene: Scene, event: TraceEvent, y: number, state: string) => SVGElement} */
function drawEvent(scene, event, y, state) {
  const { step, xOf } = columns(scene);
  const x = xOf(scene.laneOf(event));
  const kind = `event ${event.type} ${event.group} ${state} ${event.inferred ? 'inferred' : ''} ${step < 66 ? 'narrow' : ''}`;
  const group = shape('g', { class: kind, transform: `translate(${x} ${y})`, 'data-n': `${event.n}` });
  if (isStory(event)) {
    const width = widthOf(label(event)) + 14;
    group.classList.add('note', event.on || ['discarded', 'clockWrong'].includes(event.kind) ? 'bad' : event.kind);
    group.append(shape('rect', { x: -width / 2, y: -10, width, height: 20, rx: 10 }), shape('text', {}, label(event)));
    return group;
  }
  const symbol = SYMBOLS[state] ?? SYMBOLS[event.type];
  if (state === 'chosen') group.append(shape('circle', { class: 'ring', r: 10 }));
  group.append(symbol ? shape('path', { class: 'point', d: symbol }) : shape('circle', { class: 'point', r: 4 }));
  const message = scene.messages.get(event);
  const other = !message ? x - 1 : event.type === 'send' ? targetOf(scene, message) : xOf(scene.laneOf(message.send));
  const passedOn = event.carried === undefined ? '' : `(${event.carried})`;
  const text = scene.tags ? (scene.tags.get(event) ?? '') : message ? `${event.clock ?? passedOn}` : label(event);
  // Opposite the arrow, unless the diagram ends there.
  const fits = other > x ? x - 8 - widthOf(text) * 0.85 > 0 : x + 8 + widthOf(text) * 0.85 < scene.width;
  const isLeft = other > x === fits;
  const offset = state === 'chosen' ? 13 : 8;
  const role = scene.tags ? 'tag' : !message ? 'step' : event.clock === undefined ? 'passed' : 'clock';
  if (role === 'passed' && !fits) return group;
  group.append(shape('text', { class: role, x: isLeft ? -offset : offset, y: fits ? 0 : 12, 'text-anchor': isLeft ? 'end' : 'start' }, text));
  return group;
}

const STYLES = ['fill', 'stroke', 'stroke-width', 'stroke-dasharray', 'stroke-linejoin', 'opacity', 'font-family', 'font-size', 'font-weight', 'text-anchor', 'dominant-baseline', 'paint-order', 'text-decoration'];

/**
 * Returns a picture as an SVG file that needs no stylesheet.
 * @param {SVGElement} picture
 * @param {HTMLElement} parent where it gets its styles
 */
export function standalone(picture, parent) {
  parent.append(picture);
  const parts = [...picture.querySelectorAll('path, text, rect, circle')];
  const styles = parts.map((part) => STYLES.map((name) => getComputedStyle(part).getPropertyValue(name)));
  picture.remove();
  parts.forEach((part, index) => STYLES.forEach((name, at) => part.setAttribute(name, styles[index][at])));
  return new XMLSerializer().serializeToString(picture);
}
