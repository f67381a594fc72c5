// @ts-check
// The open space's channels, as tabs in the conversation's header. Each has an address, so they are links.

import { element, find, icon, patch } from '../../basics/dom.js';
import { opensElsewhere, replacePlace } from '../../basics/navigation.js';
import { GROUP_ICON } from '../../model/names/group-title.js';
import { itemForKey } from '../../widgets/arrows.js';
import { openSpace, say as sayOfSpaces } from '../../widgets/space-buttons.js';
import { TABS_MAX, tabsOf } from './channel-groups.js';
import { say } from './sentences.js';
import { rememberTab } from './space-summary.js';

/** @type {(id: string, ...children: (Node | string)[]) => HTMLElement} */
const dialogButton = (id, ...children) =>
  element('button', { type: 'button', id, className: 'plain', 'aria-haspopup': 'dialog' }, ...children);

export class SpaceTabs {
  #list = element('ul');
  #all = element('button', { type: 'button', id: 'all-channels', className: 'plain', 'aria-controls': 'side' });
  #files = dialogButton('space-files', say('files'));
  #about = dialogButton('space-about', icon(GROUP_ICON), element('span', {}, say('members')));
  #bar = element('nav', { id: 'space-tabs', hidden: true }, this.#list, this.#all, this.#files, this.#about);
  /** The open tab's conversation, or '' outside a space. */
  #current = '';

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {(list: Element, channels: string[]) => void} fill Draws the channels' links.
   * @param {(space: string) => void} showFiles
   * @param {() => void} openSidebar
   */
  constructor(board, fill, showFiles, openSidebar) {
    this.#all.onclick = openSidebar;
    this.board = board;
    this.fill = fill;
    this.#list.onclick = (/** @type {MouseEvent} */ event) => {
      const tab = /** @type {Element} */ (event.target).closest('a');
      if (!tab || opensElsewhere(event)) return;
      event.preventDefault();
      replacePlace(tab.hash);
    };
    this.#files.onclick = () => showFiles(board.spaceOf(this.#current));
    this.#about.onclick = () => openSpace(board.spaceOf(this.#current));
    this.#bar.onkeydown = (/** @type {KeyboardEvent} */ event) => this.#moveFocus(event);
    find('about')?.parentElement?.append(this.#bar);
    new ResizeObserver(() => this.#revealCurrent()).observe(this.#bar); // a phone hides the bar in a thread
  }

  /** @param {string} current The open conversation. */
  show(current = '') {
    const { board } = this;
    const [space, before] = [board.spaceOf(current), this.#current];
    this.#current = space && current;
    const tabs = space ? tabsOf(board, space, current) : [];
    const isLong = space && tabsOf(board, space).length > TABS_MAX; // the sidebar lists them
    this.fill(this.#list, isLong ? [current.slice(1)] : tabs);
    patch(this.#all, { hidden: !isLong, textContent: say('allChannels', { count: tabs.length }) });
    const name = board.spaceTitle(space);
    patch(this.#bar, { hidden: !space, 'aria-label': say('tabs', { name }) });
    patch(this.#about, { title: sayOfSpaces('about', { name }) });
    if (!space || current === before) return;
    rememberTab(board, current);
    this.#revealCurrent();
  }

  /** Avoids `scrollIntoView`, which also moves the point from which the Tab key continues. */
  #revealCurrent() {
    const tab = this.#list.querySelector('[aria-current]');
    if (tab) this.#bar.scrollLeft = tab.offsetLeft - (this.#bar.clientWidth - tab.offsetWidth) / 2;
  }

  /** @param {KeyboardEvent} event */
  #moveFocus(event) {
    if (event.altKey || event.metaKey) return; // the browser's Back and Forward
    const items = [...this.#bar.querySelectorAll('a, button')].filter((each) => each.getClientRects().length);
    const next = itemForKey(event.key, items, items.indexOf(event.target), 'horizontal');
    if (!next) return;
    next.focus();
    next.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    event.preventDefault();
  }
}
