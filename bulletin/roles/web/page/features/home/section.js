// @ts-check
// A section of Home: a heading and its first few rows. It is hidden while it is empty.

import { arrange, element, icon, patch } from '../../basics/dom.js';
import { CHECK } from '../../widgets/drawings.js';
import { say } from './sentences.js';

const STEP = 20; // rows

export class Section {
  /** How many more rows than at first the user has asked for. */
  extra = 0;
  #total = element('span', { className: 'total' });
  #list = element('ol');
  #more = element('button', { type: 'button', className: 'plain more' }, say('more'));

  /**
   * @param {string} name
   * @param {string} title
   * @param {() => void} redraw
   */
  constructor(name, title, redraw) {
    this.redraw = redraw;
    this.#more.setAttribute('aria-label', `${say('more')}: ${title}`);
    this.headingId = `home-${name}-heading`;
    this.node = element('section', { id: `home-${name}`, hidden: true, 'aria-labelledby': this.headingId },
      element('h2', { id: this.headingId }, title, ' ', this.#total), this.#list, this.#more);
  }

  /**
   * Returns the rows that are visible.
   * @param {import('./rows.js').Row[]} rows
   * @param {{first?: number, total?: string | number, loadOlder?: () => Promise<unknown>}} options
   */
  show(rows, { first = 5, total = '', loadOlder } = {}) {
    const shown = rows.slice(0, first + this.extra);
    patch(this.node, { hidden: !rows.length && !loadOlder });
    patch(this.#total, { textContent: `${total || ''}` });
    arrange(this.#list, shown, newItem.bind(null, this.headingId), updateItem);
    patch(this.#more, { hidden: shown.length === rows.length && !loadOlder });
    this.#more.onclick = async () => {
      if (shown.length === rows.length) await loadOlder?.();
      this.extra += STEP;
      this.redraw();
      this.focus(shown.length);
    };
    return shown;
  }

  /** @param {number} index */
  focus(index) {
    (this.#list.children[index] ?? this.#list.lastChild)?.firstChild.focus();
  }
}

/**
 * @param {string} headingId
 * @param {import('./rows.js').Row} row
 */
function newItem(headingId, row) {
  const button = { type: 'button', className: 'plain icon', title: say('resolve') };
  // Tab skips headings, and Orca doesn't name the section around a link.
  const link = element('a', { 'aria-describedby': headingId });
  const item = element('li', {}, link, row.toggleResolved ? element('button', button, icon(CHECK)) : '');
  updateItem(item, row); // now, so that the page changes only once for each row
  return item;
}

/**
 * @param {HTMLElement} item Its link stays, and keeps the focus.
 * @param {import('./rows.js').Row} row
 */
function updateItem(item, { href, version, draw, toggleResolved, isResolved }) {
  const [link, button] = [item.children[0], item.querySelector('button')];
  if (link.getAttribute('href') !== href) link.setAttribute('href', href);
  if (button) patch(button, { 'aria-pressed': `${isResolved}` });
  if (button && toggleResolved) button.onclick = toggleResolved;
  if (item.dataset.version === version) return;
  link.replaceChildren(...draw());
  const question = link.querySelector('.excerpt')?.textContent ?? '';
  button?.setAttribute('aria-label', `${say('resolve')}: ${question}`);
  item.dataset.version = version;
}
