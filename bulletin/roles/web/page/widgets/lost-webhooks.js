// @ts-check
// Names the webhooks that a removal revokes, and offers to keep them.

import { read } from '../api/ask.js';
import { element } from '../basics/dom.js';
import { sentenceTable } from '../basics/sentence-table.js';
import { displayName } from '../model/names/directory.js';
import { ignoreFailure } from '../state/people-requests.js';

const say = sentenceTable({
  revoked: 'These webhooks, which {name} created, will be revoked:',
  keep: 'Keep them. {name} may still know their URLs.',
});

/**
 * Returns the webhooks that somebody's removal would revoke. A failure must not prevent an urgent removal.
 * @param {import('../state/store.js').Store} board
 * @param {string} person
 * @param {string} [channel] Without it, these are all their webhooks.
 * @returns {Promise<Replies.Webhook[]>}
 */
export async function fetchLostWebhooks(board, person, channel) {
  if (!board.supports('preview_removal')) return []; // Such a board revokes none.
  return (await read('preview_removal', { channel, members: [person] }).catch(ignoreFailure))?.webhooks ?? [];
}

/**
 * Returns the `details` for a question, and the `fields` that carry the answer in the removal's request.
 * @param {Replies.Webhook[]} webhooks
 * @param {string} person
 */
export function webhookOffer(webhooks, person) {
  const values = { name: displayName(person) };
  const keep = element('input', { type: 'checkbox', id: 'keep-webhooks' });
  const rows = webhooks.map(({ name, channel }) =>
    element('li', {}, element('bdi', {}, name), ' · ', element('bdi', {}, `#${channel}`)));
  const section = element('div', { id: 'removed-webhooks', className: 'affected' },
    element('p', {}, say('revoked', values)),
    element('ul', { tabIndex: 0 }, ...rows),
    element('label', { className: 'tick' }, keep, element('span', {}, say('keep', values))));
  return {
    /** @type {HTMLElement[]} */
    details: webhooks.length ? [section] : [],
    fields: () => ({ keep_webhooks: Boolean(keep.checked) }),
  };
}
