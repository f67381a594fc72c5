// @ts-check
// Draws one sidebar row for each space. The open space has its channels below, if they are too many for tabs.

import { address } from '../../basics/address.js';
import { arrange, element, patch } from '../../basics/dom.js';
import { hue } from '../../basics/text.js';
import { initials } from '../../model/names/initials.js';
import { newCount, showCount } from '../../widgets/count.js';
import { TABS_MAX } from './channel-groups.js';
import { withDrafts } from './conversations.js';
import { newDraftMark } from './last-line.js';
import { say } from './sentences.js';
import { tabToOpen } from './space-summary.js';

/**
 * @typedef {import('./channel-groups.js').SpaceGroup} SpaceGroup
 * @typedef {(channel: string) => {count: number, isCut: boolean}} Waiting Counts the questions in a channel
 *   that wait for the user. `isCut` means that there may be more.
 */

const YEAR = /\s\(?20\d\d\b\S*/; // as in 'Physics 2027.1', which would give every class the initial 2

const newRow = () => element('li', { className: 'space' }, element('a', {},
  element('span', { className: 'face', 'aria-hidden': 'true' }),
  element('span', { className: 'label' }, element('bdi'), element('small')),
  element('span', { className: 'spoken' }, say('hasUnread')),
  newDraftMark(),
  newCount('calls')), element('ul'));

/**
 * @param {Element | null} list
 * @param {SpaceGroup[]} spaces
 * @param {import('../../state/store.js').Store} board
 * @param {string} current The open conversation.
 * @param {{waiting: Waiting, fill: (list: Element, channels: string[]) => void}} hooks
 */
export function showSpaceRows(list, spaces, board, current, { waiting, fill }) {
  const drafted = withDrafts(board).filter((name) => name !== current);
  /** @type {(row: HTMLElement, space: SpaceGroup) => void} */
  const update = (row, { key, channels }) => {
    const [link, face, title, queue, spoken, draft, badge] = /** @type {NodeListOf<HTMLElement>} */ (
      row.querySelectorAll('a, .face, bdi, small, .spoken, .draft, .count')
    );
    const tabs = channels.map((channel) => `#${channel}`);
    const target = tabToOpen(board, tabs);
    if (link.dataset.opens !== target) link.setAttribute('href', address(target));
    const [isOpen, isLong] = [tabs.includes(current), channels.length > TABS_MAX];
    patch(link, { 'data-opens': target, 'aria-current': (isOpen && !isLong) || null });
    fill(/** @type {Element} */ (row.lastElementChild), isOpen && isLong ? channels : []);

    const name = board.spaceTitle(key);
    if (title.textContent !== name) {
      title.textContent = name;
      face.textContent = initials(name.replace(YEAR, ''));
      face.style.setProperty('--hue', `${hue(key)}`);
    }
    const queues = channels.map(waiting);
    const count = queues.reduce((sum, each) => sum + each.count, 0);
    const isCut = queues.some((each) => each.isCut);
    patch(queue, { textContent: count ? say('waiting', { count: isCut ? `${count}+` : count }) : '' });

    const important = tabs.reduce((sum, tab) => sum + board.unread.important(tab), 0);
    const isUnread = tabs.some(board.unread.count);
    showCount(badge, important, 'unreadForYou');
    link.classList.toggle('unread', isUnread);
    link.classList.toggle('muted', board.archived.has(key) || channels.every(board.isMuted));
    patch(spoken, { hidden: !isUnread || important > 0 });
    patch(draft, { hidden: !tabs.some((tab) => drafted.includes(tab)) });
  };
  arrange(list, spaces, newRow, update);
}
