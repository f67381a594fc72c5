// @ts-check
// Confirms and applies one change to several spaces. After a failure, the same button finishes the rest.

import { Refused } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { titleOf } from '../../state/space-requests.js';
import { fetchLostWebhooks, webhookOffer } from '../../widgets/lost-webhooks.js';
import { question, reason } from '../../widgets/question.js';
import { say } from './sentences.js';

/**
 * @typedef {object} Texts What a confirmation says.
 * @property {string} title
 * @property {string} help
 * @property {HTMLElement[]} details
 * @property {string} button
 * @property {boolean} [isDestructive]
 */

/**
 * Returns the list that a confirmation shows.
 * @param {Replies.Space[]} spaces
 * @param {(space: Replies.Space) => (HTMLElement | string)[]} describe
 */
export const preview = (spaces, describe = () => []) =>
  element('ul', { className: 'class-preview', tabIndex: 0 },
    ...spaces.map((space) => element('li', {}, element('bdi', {}, titleOf(space)), ...describe(space))));

/**
 * Names the webhooks that somebody's removal from these spaces revokes.
 * @param {import('./list.js').ClassList} list
 * @param {string} member It may be empty, if nobody is removed.
 * @param {Replies.Space[]} spaces
 */
export async function webhookOfferFor({ admin }, member, spaces) {
  const channels = new Set(spaces.flatMap((space) => space.channels));
  const all = member && member !== admin.user ? await fetchLostWebhooks(member) : [];
  return webhookOffer(all.filter(({ channel }) => channels.has(channel)), member);
}

/**
 * Changes one space at a time, so that other people's posts wait for at most one.
 * A refusal doesn't hold up the other spaces, but is thrown at the end. An outage is thrown at once.
 * Closing the dialog of `progress` stops the batch before the next space.
 * @param {Replies.Space[]} spaces
 * @param {(space: Replies.Space) => Promise<unknown>} change
 * @param {HTMLProgressElement} progress
 */
export async function changeEach(spaces, change, progress) {
  const refusals = [];
  Object.assign(progress, { hidden: false, value: 0, max: 100 });
  for (const [index, space] of spaces.entries()) {
    if (!progress.closest('dialog[open]')) throw new Refused({ description: say('stopped') });
    try {
      await change(space);
    } catch (error) {
      if (!(error instanceof Refused) || error.doubtsLogin) throw error;
      refusals.push({ title: titleOf(space), reason: error.message });
    }
    const percent = Math.floor((100 * (index + 1)) / spaces.length);
    if (percent !== progress.value) progress.value = percent; // repainting a long preview is slow
  }
  if (!refusals.length) return;
  throw new Refused({ description: say('refused', { count: refusals.length, ...refusals[0] }) });
}

/**
 * Asks, and then runs an action with a progress bar.
 * @param {import('./list.js').ClassList} list Shows a failure too, since the question may have been closed.
 * @param {Texts} texts
 * @param {(progress: HTMLProgressElement) => Promise<unknown>} run
 */
export function askToRun(list, texts, run) {
  const progress = element('progress', { hidden: true, 'aria-label': texts.button });
  const { details } = texts;
  const send = async () => {
    for (const each of details) each.inert = true; // all spaces must get the same choice
    try {
      await list.admin.withoutReloads(() => run(progress));
    } catch (error) {
      list.status.textContent = say('unfinished', { reason: reason(error) });
      throw new Refused({ description: list.status.textContent });
    } finally {
      progress.hidden = true;
      for (const each of details) each.inert = false;
    }
  };
  question({ ...texts, details: [...details, progress], send, focusesCancel: true, busyCancel: say('stop') });
}

/**
 * Asks, and then changes the ticked spaces. Those that fail stay ticked.
 * @param {import('./list.js').ClassList} list
 * @param {Texts & {done: (count: number) => string}} texts `done` reports the result.
 * @param {(space: Replies.Space) => Promise<unknown>} change
 */
export function askToChangeTicked(list, texts, change) {
  const confirmed = new Set(list.chosen.map(({ name }) => name));
  askToRun(list, texts, async (progress) => {
    await list.load(); // somebody may have reopened a class, or withdrawn its approval
    const spaces = list.chosen.filter(({ name }) => confirmed.has(name));
    await changeEach(spaces, (space) => change(space).then(() => list.untick(space.name)), progress);
    list.status.textContent = texts.done(spaces.length);
  });
}
