// @ts-check
// The sidebar's sections of channels. Spaces, muted channels and the archive can be folded.

import { FILE, arrange, element, find, icon } from '../../basics/dom.js';
import { local } from '../../basics/storage.js';
import { GROUP_ICON } from '../../model/names/group-title.js';
import { newCount, showCount } from '../../widgets/count.js';
import { say as sayOfInbox } from '../inbox/sentences.js';
import { openSpace, say as sayOfSpaces } from '../../widgets/space-buttons.js';
import { say } from './sentences.js';

/** @typedef {import('./channel-groups.js').SpaceGroup} SpaceGroup */

/** @type {(properties: object) => HTMLElement} */
const newToggle = (properties) =>
  element('button', { type: 'button', className: 'plain fold', ...properties },
    element('span', { className: 'hash' }, icon('m8 5 5 5-5 5')),
    element('bdi'), newCount(), newCount('calls'));

export class ChannelSections {
  #muted = newToggle({ id: 'muted-toggle', hidden: true });
  #archive = newToggle({ id: 'archive-toggle' });
  /** @type {WeakSet<HTMLElement>} The toggles that the user opened, of sections that start folded. */
  #opened = new WeakSet();
  #current = '';
  #isFiltered = false;

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {(list: Element | null, channels: string[], titleOf?: (name: string) => string) => void} fill
   * @param {() => void} redraw
   * @param {(space: string) => void} showFiles
   */
  constructor(board, fill, redraw, showFiles) {
    this.showFiles = showFiles;
    this.board = board;
    this.fill = fill;
    this.redraw = redraw;
    find('muted-channels')?.before(this.#muted);
    find('archive')?.prepend(this.#archive);
  }

  /**
   * A folded section still shows the open channel, and what the filter finds.
   * @param {ReturnType<typeof import('./channel-groups.js').groupChannels>} groups
   * @param {string | undefined} current
   * @param {boolean} isFiltered
   */
  show({ active, archived }, current, isFiltered) {
    const { board, fill } = this;
    this.#current = current ?? '';
    this.#isFiltered = isFiltered;
    this.#showSpaces('spaces', active.spaces);
    fill(find('channels'), active.channels.filter((channel) => !board.isMuted(channel)));

    const muted = active.channels.filter(board.isMuted);
    this.#muted.hidden = !muted.length;
    const mutedLabel = sayOfInbox('mutedChannels', { count: muted.length });
    fill(find('muted-channels'), muted.filter(this.#fold(this.#muted, mutedLabel, [])));

    const count = archived.spaces.length + archived.channels.length;
    const all = [...archived.channels, ...archived.spaces.flatMap(({ channels }) => channels)];
    const isVisible = this.#fold(this.#archive, say('archive', { count }), all);
    find('archive')?.toggleAttribute('hidden', !count);
    this.#showSpaces('archived-spaces', archived.spaces.filter(({ channels }) => channels.some(isVisible)));
    fill(find('archived-channels'), archived.channels.filter(isVisible));
  }

  /**
   * @param {string} id
   * @param {SpaceGroup[]} spaces
   */
  #showSpaces(id, spaces) {
    const { board } = this;
    const create = (/** @type {SpaceGroup} */ { key }) => element('section', { className: 'space' },
      element('h2', {}, newToggle({})),
      element('button', { className: 'plain icon', 'aria-haspopup': 'dialog', onclick: () => openSpace(key) },
        icon(GROUP_ICON)),
      element('ul'),
      element('button', { className: 'plain space-files', onclick: () => this.showFiles(key) },
        element('span', { className: 'hash' }, icon(FILE)), say('files')));
    /** @type {(section: HTMLElement, space: SpaceGroup) => void} */
    const update = (section, { key, channels }) => {
      const [toggle, about, files] = section.querySelectorAll('button');
      const name = board.spaceTitle(key);
      about.title = sayOfSpaces('about', { name });
      about.setAttribute('aria-label', about.title);
      const storageKey = board.archived.has(key) ? '' : `folded/${encodeURIComponent(board.user)}/${key}`;
      const isVisible = this.#fold(toggle, name, channels, storageKey);
      files.hidden = this.#isFiltered || toggle.getAttribute('aria-expanded') !== 'true';
      this.fill(section.querySelector('ul'), channels.filter(isVisible), board.title);
    };
    arrange(find(id), spaces, create, update);
  }

  /**
   * Updates a section's toggle, and returns the test for whether a channel in it is visible.
   * @param {HTMLElement} toggle
   * @param {string} label
   * @param {string[]} channels The toggle counts the unread posts of those that it hides.
   * @param {string} storageKey With one, the section starts open, and stays folded after a reload.
   */
  #fold(toggle, label, channels, storageKey = '') {
    const isOpen = this.#isFiltered || (storageKey ? !local.get(storageKey) : this.#opened.has(toggle));
    toggle.setAttribute('aria-expanded', String(isOpen));
    toggle.onclick = () => {
      if (this.#isFiltered) return;
      if (!storageKey) this.#opened[isOpen ? 'delete' : 'add'](toggle);
      else if (isOpen) local.set(storageKey, 'yes');
      else local.remove(storageKey);
      this.redraw();
      if (!isOpen) toggle.closest('.space, #archive')?.scrollIntoView({ block: 'nearest' });
    };
    const isVisible = (/** @type {string} */ channel) => isOpen || this.#current === `#${channel}`;
    const [, text, unreadBadge, callsBadge] = /** @type {HTMLElement[]} */ ([...toggle.children]);
    if (text.textContent !== label) text.textContent = label;
    const { unread } = this.board;
    const hidden = channels.filter((channel) => !isVisible(channel)).map((channel) => `#${channel}`);
    const count = hidden.reduce((sum, name) => sum + unread.count(name), 0);
    const calls = hidden.reduce((sum, name) => sum + unread.calls(name), 0);
    const isProminent = hidden.some((name) => unread.isProminent(name) && unread.count(name));
    toggle.classList.toggle('prominent', isProminent);
    showCount(unreadBadge, count > calls ? count : 0, 'unread');
    showCount(callsBadge, calls, 'unreadForYou');
    return isVisible;
  }
}
