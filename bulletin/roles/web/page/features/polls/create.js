// @ts-check
// The dialog that posts a poll.

import { Refused, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { OPTIONS_MAX, OPTIONS_MIN } from '../../basics/limits.js';
import { question } from '../../widgets/question.js';
import { say } from './sentences.js';

/**
 * @param {{user: string, channel: string, reply?: number}} fields Who posts the poll, and where.
 * @param {() => string} newId
 * @param {() => void} posted
 * @param {(text: string) => Promise<string>} warnOfCrowd Returns a warning if the text mentions too many people.
 */
export function createPoll(fields, newId, posted, warnOfCrowd) {
  const text = element('input', { required: true, dir: 'auto', autocomplete: 'off' });
  const multiple = element('input', { type: 'checkbox' });
  const list = element('fieldset', { className: 'poll-options' }, element('legend', {}, say('options')));
  /** @type {HTMLInputElement[]} */
  const inputs = [];
  const addInput = () => {
    const label = say('option', { number: inputs.length + 1 });
    const input = element('input', { required: inputs.length < OPTIONS_MIN, dir: 'auto', autocomplete: 'off', placeholder: label, 'aria-label': label });
    inputs.push(input);
    list.append(input);
  };
  while (inputs.length < OPTIONS_MIN) addInput();
  list.oninput = () => inputs.length < OPTIONS_MAX && inputs.at(-1)?.value.trim() && addInput();
  // Enter in an option means "next", and would otherwise post half a poll, which can't be edited.
  for (const part of [text, list]) {
    part.onkeydown = (/** @type {KeyboardEvent & {target: HTMLInputElement}} */ event) => {
      const next = inputs[inputs.indexOf(event.target) + 1];
      if (event.key !== 'Enter' || event.isComposing || !next) return;
      event.preventDefault();
      next.focus();
    };
  }
  const attempt = { content: '', id: '' };
  let wasWarned = false;
  const send = async () => {
    const warning = wasWarned ? '' : await warnOfCrowd(text.value);
    wasWarned ||= Boolean(warning);
    if (warning) throw new Refused({ description: warning });
    if (!text.isConnected) return; // the dialog was cancelled during the count
    const poll = { question: text.value, options: inputs.map((input) => input.value.trim()).filter(Boolean), multiple: multiple.checked };
    // The first attempt may have succeeded without an answer, so the same poll keeps its id.
    if (attempt.content !== JSON.stringify(poll)) Object.assign(attempt, { content: JSON.stringify(poll), id: newId() });
    await write('poll', { ...fields, ...poll, id: attempt.id });
    posted();
  };
  const details = [element('label', {}, say('question'), text), list, element('label', { className: 'tick' }, multiple, say('multiple'))];
  question({ title: say('create'), help: say('isPublic'), details, button: say('send'), send });
  text.focus();
}
