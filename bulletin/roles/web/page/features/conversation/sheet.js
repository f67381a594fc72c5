// @ts-check
// The sheet that a long press opens on a phone: a post's actions, and who reacted to it.

import { element, icon } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { displayName } from '../../model/names/directory.js';
import { keyOf, reactionCount } from '../../model/reactions.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { COMMON, inColor } from '../../widgets/emoji/picker.js';
import { showOnce } from '../../widgets/panel.js';
import { shieldOf } from '../../widgets/people/badge.js';
import { renderedExcerpt } from '../../widgets/posts/preview.js';
import { fetchWhoReacted, whoReacted } from './reaction-names.js';

const QUICK = 6; // emoji that fit beside the button for all others on a narrow phone

/**
 * @param {object} options
 * @param {Post} options.post
 * @param {string} options.me
 * @param {HTMLElement} options.anchor The post's element.
 * @param {Record<string, (anchor: HTMLElement) => void>} options.actions What this person may do with the post.
 * @param {(emoji: string, remove: boolean) => void} options.react
 */
export function openSheet({ post, me, anchor, actions, react }) {
  const { react: chooseEmoji, ...others } = actions;
  const reactions = Object.entries(post.reacoes ?? {});
  /**
   * A button that closes the sheet first, so that the action can move the focus.
   * @param {object} properties
   * @param {() => void} act
   * @param {(Node | string)[]} children
   */
  const button = (properties, act, ...children) => {
    const onclick = () => {
      dialog.close();
      act();
    };
    return element('button', { type: 'button', className: 'plain', onclick, ...properties }, ...children);
  };
  /**
   * @param {string} emoji
   * @param {(Node | string)[]} more
   */
  const toggle = (emoji, ...more) => {
    const mine = reactions.some(([each, users]) => keyOf(each) === keyOf(emoji) && users.includes(me));
    return button({ 'aria-pressed': mine, disabled: !chooseEmoji }, () => react(emoji, mine), inColor(emoji), ...more);
  };
  const quick = element('div', { className: 'quick', role: 'group', 'aria-label': say('react') },
    ...COMMON.slice(0, QUICK).map((emoji) => toggle(emoji)),
    button({ className: 'plain icon', 'aria-label': say('otherEmoji') }, () => chooseEmoji(anchor), icon(DRAWINGS.react)));
  const rows = reactions.map(([emoji, users]) => {
    const isPartial = users.length < reactionCount(post, emoji);
    return { emoji, names: element('p', isPartial ? { className: 'many', tabIndex: 0 } : {}, whoReacted(post, emoji)) };
  });
  const reactors = element('ul', { className: 'reactors reactions', 'aria-label': say('whoReacted') }, ...rows.map(({ emoji, names }) =>
    element('li', {}, toggle(emoji, element('span', {}, reactionCount(post, emoji))), names)));
  const offered = /** @type {(keyof typeof DRAWINGS & Parameters<typeof say>[0])[]} */ (Object.keys(others));
  const entries = offered.map((name) =>
    button({ 'data-action': name }, () => others[name](anchor), icon(DRAWINGS[name]), say(name)));

  const dialog = element('dialog', { className: 'sheet', 'aria-label': say('moreActions') },
    element('div', { tabIndex: -1, autofocus: true },
      element('p', { className: 'about-post muted' }, ...shieldOf(post), element('b', {}, displayName(post.src ?? post.user)), ' ', renderedExcerpt(post, 100)),
      ...('react' in actions ? [quick] : []),
      ...(reactions.length ? [reactors] : []),
      element('div', { className: 'entries' }, ...entries, button({ className: 'plain cancel' }, () => {}, say('close')))));
  showOnce(dialog);
  fetchWhoReacted(post, dialog).then((who) => rows.forEach(({ emoji, names }) => names.replaceChildren(who(emoji))));
}
