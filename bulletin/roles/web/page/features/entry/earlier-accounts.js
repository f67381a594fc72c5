// @ts-check
// The setup's offer to remove the accounts and bots that anybody could create while the board was open.

import { element } from '../../basics/dom.js';
import { SETUP_REMOVALS_MAX } from '../../basics/limits.js';
import { sentenceTable } from '../../basics/sentence-table.js';

const say = sentenceTable({
  remove: 'Remove the accounts and bots that were created before the setup: {count}',
  help: 'Otherwise they keep their access without an invitation. Your own account stays.',
});

/** @param {Replies.LinkChecked} checked */
export function earlierAccounts({ accounts = [], account_count: count = 0, has_posts: hasPosts, takes_settings: canRemove }) {
  const isPossible = Boolean(canRemove) && count <= SETUP_REMOVALS_MAX;
  // Where somebody has posted, the accounts may be those of a class.
  const box = element('input',
    { type: 'checkbox', id: 'remove-accounts', checked: isPossible && !hasPosts, disabled: !isPossible });
  const rows = accounts.map((name) => element('li', {}, element('bdi', {}, name)));
  const field = element('div', { id: 'earlier-accounts', className: 'affected' },
    element('label', { className: 'tick' }, box,
      element('span', {}, say('remove', { count }), element('small', {}, say('help')))),
    element('ul', { tabIndex: 0 }, ...rows, count > rows.length ? element('li', {}, '…') : ''));
  return {
    field,
    /** @param {string} policy The chosen one. */
    follow(policy) {
      field.hidden = policy === 'aberto' || !count;
    },
    /** The count spares whoever joins while the form is open. */
    fields: () => (box.checked && !field.hidden ? { remove_accounts: count } : {}),
  };
}
