// @ts-check
// Shows the exercises, and reads their answers.

import { element } from '../basics/dom.js';
import { HEADER, drawBody, drawHeader, shape } from './diagram.js';
import { LETTERS, lamportTask, leaderTask, orderTask } from './exercises.js';
import { laneName } from './labels.js';
import { logSquares } from './panels.js';
import { say } from './sentences.js';
import { messagesOf } from './trace.js';
import { byId } from './view.js';

/** @import { Verdict } from './exercises.js' */
/** @import { TraceEvent } from './types.js' */
/** @import { View } from './view.js' */
/** @typedef {{parts: Node[], check: (answers: FormData) => Verdict | null} | null} Question */

const WIDTH = 330;

/**
 * Returns a small diagram, with the same in words for screen readers.
 * @param {TraceEvent[]} events
 * @param {Map<TraceEvent, string>} tags
 * @param {Map<string, number>} [starts] each process's Lamport clock at the top
 */
function figure(events, tags, starts) {
  const messages = messagesOf(events);
  const lanes = [...new Set(events.map(({ process }) => process))].sort();
  const ys = new Map(events.map((event, index) => [event, HEADER + (starts ? 48 : 26) + 22 * index]));
  const scene = { width: WIDTH, lanes, laneOf: (/** @type {TraceEvent} */ event) => event.process, ys, messages, tags };
  const height = Math.max(...ys.values()) + 16;
  const clocks = [...(starts ?? [])].map(([lane, clock]) => shape('text', { class: 'start', x: (WIDTH * (lanes.indexOf(lane) + 0.5)) / lanes.length, y: HEADER + 12 }, `${clock}`));
  const sends = events.filter(({ type }) => type === 'send');
  const words = [
    ...[...(starts ?? [])].map(([lane, clock]) => say('spokenStart', { name: laneName(lane), clock })),
    ...events.map((event) => {
      const number = sends.indexOf(messages.get(event)?.send ?? event) + 1;
      const spoken = say(`spoken.${event.type}`, { name: laneName(event.process), number });
      return `${tags.get(event) ?? ''} ${spoken}`;
    }),
  ];
  return shape('svg', { class: 'drawing', viewBox: `0 0 ${WIDTH} ${height}`, role: 'img', 'aria-label': words.join(' ') }, drawBody(scene, HEADER, height), drawHeader(scene), ...clocks);
}

/** @type {(type: string, value: string, ...content: (Node | string)[]) => HTMLElement} */
const option = (type, value, ...content) => element('label', { className: 'option' }, element('input', { type, name: 'answer', value, required: type === 'radio' }), ...content);

/** @type {(view: View, rule: 'course' | 'paper') => Question} */
function lamportQuestion(view, rule) {
  const task = lamportTask(view.events, Math.random, rule === 'paper');
  if (!task) return null;
  const fields = [...LETTERS].map((letter) => element('label', {}, letter, element('input', { name: 'answer', type: 'number', min: 0, required: true })));
  const tags = new Map(task.events.map((event, index) => [event, LETTERS[index]]));
  const question = element('p', {}, say('ask.lamport'), ' ', element('strong', {}, say(`ask.${rule}`)));
  return {
    parts: [question, figure(task.events, tags, task.starts), element('div', { className: 'numbers' }, ...fields)],
    check: (answers) => task.check(answers.getAll('answer').map(Number)),
  };
}

/** @type {Record<string, (view: View) => Question>} */
const QUESTIONS = {
  lamport: (view) => lamportQuestion(view, 'course'),
  paper: (view) => lamportQuestion(view, 'paper'),
  order(view) {
    const task = orderTask(view.events, Math.random);
    if (!task) return null;
    const options = ['before', 'after', 'concurrent'].map((relation) => option('radio', relation, say(`answer.${relation}`)));
    return {
      parts: [element('p', {}, say('ask.order')), figure(task.events, new Map([[task.a, 'A'], [task.b, 'B']])), ...options],
      check: (answers) => task.check(`${answers.get('answer')}`),
    };
  },
  leader(view) {
    const task = leaderTask(view.events, view.servers, Math.random);
    if (!task) return null;
    const end = Math.max(...task.servers.map(({ log }) => log.last));
    const options = task.servers.map(({ name, log }) => {
      const state = task.down.includes(name) ? element('strong', { className: 'error' }, ` ✕ ${say('role.killed')}`) : '';
      return option('checkbox', name, element('span', {}, name, state), logSquares({ ...log, commit: 0 }, end));
    });
    return { parts: [element('p', {}, say(task.isSupposed ? 'ask.partition' : 'ask.leader')), ...options], check: (answers) => task.check(answers.getAll('answer').map(String)) };
  },
};

/** Makes a new task of the chosen kind from the events on view. @param {View} view */
export function newTask(view) {
  const [form, verdict] = [/** @type {HTMLFormElement} */ (byId('task')), byId('verdict')];
  const question = QUESTIONS[/** @type {HTMLSelectElement} */ (byId('task-kind')).value](view);
  byId('question').replaceChildren(...(question?.parts ?? [element('p', {}, say('noTask'))]));
  byId('check').hidden = !question;
  verdict.replaceChildren();
  verdict.className = '';
  form.onsubmit = (event) => {
    event.preventDefault();
    const [rule, values] = question?.check(new FormData(form)) ?? ['right', {}];
    verdict.className = `verdict ${rule === 'right' ? 'right' : 'wrong'}`;
    verdict.dataset.rule = rule;
    verdict.textContent = say(rule, { ...values, process: laneName(`${values.process}`) });
    verdict.scrollIntoView({ block: 'nearest' });
  };
}
