// @ts-check
// The groups into which a pasted table's columns sort its rows, with a checkbox for each.

import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';

const say = sentenceTable({
  groups: 'Whom to include, by {heading}',
  subtitles: 'Whom to include, by the subtitle above them',
  emptyGroup: '(empty)',
  otherGroup: '(other)',
  unknownGroups: 'Some words are unknown. Tick whom to include under each heading.',
  tickAll: 'Tick all unknown groups',
});

/** @typedef {Replies.ClassListEntry} Row */

export class GroupChooser {
  /** @type {Row[]} */
  #rows = [];
  /** @type {HTMLInputElement[]} In the order of the reply's groups. */
  #boxes = [];
  /** @type {HTMLElement} */
  element = element('div', { className: 'row-groups' });

  /** @param {(before: Row[], after: Row[]) => void} changed Gets the ticked rows before and after a change. */
  constructor(changed) {
    this.changed = changed;
  }

  /**
   * Shows a table's groups, and returns the rows that are ticked at first.
   * @param {Partial<Replies.ClassListRead>} table
   */
  show({ entries = [], left_out: leftOut = [], groups = [] }) {
    // A row that only its groups leave out can be ticked.
    this.#rows = [...entries, ...leftOut.filter((row) => row.groups).map((row) => ({ ...row, status: '' }))];
    this.#boxes = groups.map(({ chosen }) => element('input', { type: 'checkbox', checked: chosen }));
    const labels = groups.map(({ value, rows }, index) =>
      element('label', { className: 'tick' }, this.#boxes[index], element('bdi', {}, value === '...' ? say('otherGroup') : value || say('emptyGroup')), ' ', element('span', { className: 'muted' }, `(${rows})`)));
    const headings = new Set(groups.map(({ heading }) => heading));
    this.element.replaceChildren(...[...headings].map((heading) =>
      element('fieldset', {}, element('legend', {}, heading === 'subtitle' ? say('subtitles') : say('groups', { heading })), ...labels.filter((_, index) => groups[index].heading === heading))));
    let ticked = this.#ticked();
    const follow = () => this.changed(ticked, (ticked = this.#ticked()));
    this.element.onchange = follow;
    const unknown = this.#boxes.filter((_, index) => groups[index].unknown);
    const onclick = () => {
      for (const box of unknown) box.checked = true;
      follow();
    };
    if (unknown.length) {
      this.element.prepend(element('p', {}, say('unknownGroups'), ' ', element('button', { type: 'button', className: 'plain', onclick }, say('tickAll'))));
    }
    return ticked;
  }

  #ticked() {
    return this.#rows.filter(({ groups = [] }) => groups.every((index) => this.#boxes[index].checked));
  }
}
