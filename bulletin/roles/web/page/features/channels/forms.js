// @ts-check
// Sends the changes of a form about a channel, and shows a refusal in that form.

import { say } from '../../basics/sentences.js';
import { reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';

/**
 * @typedef {import('../person/moderation.js').Channel} Channel
 *
 * @typedef {object} ChannelView A dialog about a channel or a space.
 * @property {import('../../state/store.js').Store} board
 * @property {Channel & {listsAll: boolean, load: () => Promise<unknown>}} source
 * @property {(channel: string) => boolean} shows Whether it is still open for this channel.
 */

/**
 * @param {HTMLFormElement} form
 * @param {ChannelView} view
 * @param {(channel: string) => Promise<unknown>} change
 */
export async function attempt(form, { board, source: { channel }, shows }, change) {
  const problem = /** @type {HTMLElement} */ (form.querySelector('.error'));
  const used = /** @type {HTMLElement} */ (document.activeElement);
  const label = used.getAttribute('aria-label');
  problem.textContent = '';
  form.inert = true; // one change after the other
  try {
    await change(channel);
  } catch (error) {
    if (shows(channel)) problem.textContent = reason(error);
    else toast(say('changeRefused', { name: board.shown(`#${channel}`), reason: reason(error) }));
  }
  form.inert = false;
  const isInOtherForm = document.activeElement !== used && document.activeElement?.closest('form');
  if (!shows(channel) || isInOtherForm) return;
  // The list may have a new row for this person, or none any more.
  const same = used.isConnected ? used
    : [...form.querySelectorAll('[aria-label]')].find((each) => each.getAttribute('aria-label') === label);
  /** @type {HTMLElement | null} */ (same ?? form.querySelector('.add input'))?.focus();
  if (problem.textContent) problem.scrollIntoView({ block: 'nearest' });
}

/** @type {(...parameters: Parameters<typeof attempt>) => void} */
export const onSubmit = (form, view, change) => {
  form.onsubmit = (event) => {
    event.preventDefault();
    attempt(form, view, change);
  };
};
