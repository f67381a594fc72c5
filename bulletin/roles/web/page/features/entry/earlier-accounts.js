// @ts-check
// The setup's question about the accounts and bots that anybody could create while the board was open.

import { element } from '../../basics/dom.js';
import { SETUP_REMOVALS_MAX } from '../../basics/limits.js';
import { sentenceTable } from '../../basics/sentence-table.js';

const say = sentenceTable({
  accounts: 'Accounts and bots from before the setup: {count}',
  remove: 'Remove them. Your own account stays.',
  keep: 'Keep them. They need no invitation.',
});

/** @param {Replies.LinkChecked} checked */
export function earlierAccounts({ accounts = [], account_count: count = 0 }) {
  // Neither answer is a safe default: the accounts may be a stranger's, or those of a class.
  const [remove, keep] = ['remove', 'keep'].map((answer) =>
    element('input', { type: 'radio', name: 'earlier_accounts', id: `${answer}-accounts`, required: true }));
  remove.disabled = count > SETUP_REMOVALS_MAX;
  keep.checked = remove.disabled;
  const rows = accounts.map((name) => element('li', {}, element('bdi', {}, name)));
  const field = element('fieldset', { id: 'earlier-accounts', className: 'choice affected' },
    element('legend', {}, say('accounts', { count })),
    element('ul', { tabIndex: 0 }, ...rows, count > rows.length ? element('li', {}, '…') : ''),
    element('label', {}, remove, element('span', {}, say('remove'))),
    element('label', {}, keep, element('span', {}, say('keep'))));
  return {
    field,
    /** @param {string} policy The chosen one. */
    follow(policy) {
      field.disabled = field.hidden = policy === 'aberto' || !count;
    },
    /** The count spares whoever joins while the form is open. */
    fields: () => (remove.checked && !field.hidden ? { remove_accounts: count } : {}),
  };
}
