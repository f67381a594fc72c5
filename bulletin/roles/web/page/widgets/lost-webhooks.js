// @ts-check
// Names the webhooks that a removal, a demotion or a move revokes, and offers to keep them.

import { read } from '../api/ask.js';
import { element } from '../basics/dom.js';
import { sentenceTable } from '../basics/sentence-table.js';
import { displayName } from '../model/names/directory.js';
import { ignoreFailure } from '../state/people-requests.js';

const say = sentenceTable({
  revoked: 'These webhooks, which {name} created, will be revoked:',
  revokedWithRoles: 'These webhooks will be revoked, because their creators lose their roles:',
  keepAll: 'Keep them. Their creators may still know their URLs.',
  keep: 'Keep them. {name} may still know their URLs.',
});

/**
 * Returns the webhooks that somebody's removal would revoke. A failure must not prevent an urgent removal.
 * @param {string | string[]} people
 * @param {string} [channel] Without it, these are all their webhooks.
 * @param {SettingValues['papel']} [role] The role that they get instead of being removed.
 * @returns {Promise<Replies.Webhook[]>}
 */
export async function fetchLostWebhooks(people, channel, role) {
  const members = [people].flat();
  const preview = await read('preview_removal', { channel, members, role }).catch(ignoreFailure);
  return preview?.webhooks ?? [];
}

/**
 * Returns the `details` for a question, and the `fields` that carry the answer in the removal's request.
 * @param {Replies.Webhook[]} webhooks
 * @param {string} [person] Their creator, if they all have the same one.
 */
export function webhookOffer(webhooks, person) {
  const values = { name: person ? displayName(person) : '' };
  const keep = element('input', { type: 'checkbox', id: 'keep-webhooks' });
  const rows = webhooks.map(({ name, channel }) =>
    element('li', {}, element('bdi', {}, name), ' · ', element('bdi', {}, `#${channel}`)));
  const section = element('div', { id: 'removed-webhooks', className: 'affected' },
    element('p', {}, say(person ? 'revoked' : 'revokedWithRoles', values)),
    element('ul', { tabIndex: 0 }, ...rows),
    element('label', { className: 'tick' }, keep, element('span', {}, say(person ? 'keep' : 'keepAll', values))));
  return {
    /** @type {HTMLElement[]} */
    details: webhooks.length ? [section] : [],
    fields: () => ({ keep_webhooks: Boolean(keep.checked) }),
  };
}
