// @ts-check
// Asks which columns of a pasted table hold the name, if its headings don't say so.

import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';

const say = sentenceTable({
  question: 'Which columns hold the name?',
  help: 'Tick all of its parts. A user name tells namesakes apart.',
  find: 'Find these people',
});

/**
 * Nothing is ticked at first, because a column of names may be the guardians'.
 * @param {Replies.ClassListColumn[]} columns
 * @param {(headings: string[]) => void} answer
 * @returns {HTMLElement}
 */
export function nameColumnsQuestion(columns, answer) {
  const offered = [...columns.filter(({ likely }) => likely), ...columns.filter(({ likely }) => !likely)];
  const boxes = offered.map(() => element('input', { type: 'checkbox' }));
  const ticked = () => offered.filter((_, index) => boxes[index].checked).map(({ heading }) => heading);
  const button = element('button', { type: 'button', className: 'outlined', disabled: true, onclick: () => answer(ticked()) }, say('find'));
  const labels = offered.map(({ heading, example }, index) =>
    element('label', { className: 'tick' }, boxes[index], element('bdi', {}, heading), ' ', element('bdi', { className: 'muted' }, example)));
  const onchange = () => (button.disabled = !ticked().length);
  return element('div', { className: 'name-columns', onchange },
    element('div', { className: 'row-groups' },
      element('fieldset', {}, element('legend', {}, say('question')), element('p', { className: 'muted' }, say('help')), ...labels)),
    button);
}
