// @ts-check
// The setup's offer to revoke the webhooks that anybody could create while the board was open.

import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';

const say = sentenceTable({
  revoke: 'Revoke these webhooks, which were created before the setup',
  help: 'Whoever has a webhook’s URL can go on posting to its channel.',
});

/** @param {Replies.Webhook[]} webhooks */
export function earlierWebhooks(webhooks) {
  const box = element('input', { type: 'checkbox', id: 'revoke-webhooks', checked: true });
  const rows = webhooks.map(({ name, channel }) =>
    element('li', {}, element('bdi', {}, name), ...(channel ? [' · ', element('bdi', {}, `#${channel}`)] : [])));
  const field = element('div', { id: 'earlier-webhooks', className: 'affected' },
    element('label', { className: 'tick' }, box,
      element('span', {}, say('revoke'), element('small', {}, say('help')))),
    element('ul', { tabIndex: 0 }, ...rows));
  let staysOpen = false;
  return {
    field,
    /** @param {string} policy The chosen one. */
    follow(policy) {
      staysOpen = policy === 'aberto';
      field.hidden = staysOpen || !webhooks.length;
    },
    /** It also holds without any webhook, since somebody may create one while the form is open. */
    revokes: () => !staysOpen && Boolean(box.checked),
  };
}
