// @ts-check
// Esc, Back and × close a dialog, but ask first if that would drop a written text or an uncopied credential.

import { element, find } from '../basics/dom.js';
import { sentenceTable } from '../basics/sentence-table.js';
import { say as sayCommon } from '../basics/sentences.js';
import { panel, showOnce } from './panel.js';

const say = sentenceTable({
  title: 'Discard what you wrote?',
  keep: 'Keep writing',
  uncopied: 'Close without copying?',
  shownOnce: 'The new URL or token cannot be shown again.',
});

const RETYPED_LENGTH_MAX = 20; // a name or a number is not worth a question
/** A picker turns what is typed or pasted into people, groups to tick, and entries that name nobody. */
const LISTED = '.picker :is(li:not([role=option], .saved), [type=checkbox])';

/** @type {Map<HTMLInputElement | HTMLTextAreaElement, string>} The fields that had the focus, and their first text. */
const originals = new Map();
/** @type {WeakSet<any>} The forms that were submitted, and not changed since. */
const submitted = new WeakSet();

/** @param {Element} dialog */
function hasUnsavedText(dialog) {
  const isRefused = dialog.querySelector('.error:not(:empty)');
  const changed = [...originals.keys()]
    .filter((field) => dialog.contains(field) && (isRefused || !submitted.has(field.form)))
    .filter((field) => field.value.trim() && field.value !== originals.get(field));
  return dialog.querySelectorAll(LISTED).length > 1
    || changed.some(({ type }) => type === 'textarea')
    || changed.map(({ value }) => value).join('').length > RETYPED_LENGTH_MAX;
}

/** @param {Element} dialog */
const hasUncopiedSecret = (dialog) => Boolean(dialog.querySelector('.secret.uncopied'));

/** @param {Element} dialog */
export const wouldLoseText = (dialog) => hasUncopiedSecret(dialog) || hasUnsavedText(dialog);

/** @param {HTMLDialogElement} dialog Closes it, unless the user wants to keep its text. */
export function dismiss(dialog) {
  if (!wouldLoseText(dialog)) return dialog.close();
  find('discard-text')?.remove(); // one Back may close both dialogs
  const [title, help, stay, leave] = hasUncopiedSecret(dialog)
    ? [say('uncopied'), say('shownOnce'), sayCommon('cancel'), sayCommon('close')]
    : [say('title'), '', say('keep'), sayCommon('discard')];
  const keep = element('button', { className: 'plain', onclick: () => asking.close() }, stay);
  const discard = element('button', { className: 'danger' }, leave);
  const asking = panel('discard-text', title, element('p', { className: 'muted' }, help),
    element('footer', { className: 'answers' }, keep, discard));
  discard.onclick = () => {
    asking.close();
    dialog.close();
  };
  asking.onkeydown = (event) => {
    if (event.key !== 'Escape') return;
    event.preventDefault(); // Chromium may close both dialogs at once
    asking.close();
  };
  showOnce(asking);
  keep.focus();
}

export function guardTypedText() {
  addEventListener('focusin', (event) => {
    const field = /** @type {HTMLInputElement} */ (event.target);
    // A revealed password has the type "text" too.
    const isProse = ['text', 'textarea'].includes(field.type) && !field.autocomplete.includes('password');
    if (isProse && field.matches('dialog form *') && !originals.has(field)) originals.set(field, field.value);
  });
  addEventListener('submit', (event) => {
    const form = /** @type {HTMLFormElement} */ (event.target);
    submitted.add(form);
    if (form.method !== 'dialog') return;
    event.preventDefault(); // it is the × of a dialog in index.html
    dismiss(/** @type {HTMLDialogElement} */ (form.closest('dialog')));
  }, true);
  addEventListener('input', ({ target }) => submitted.delete(/** @type {HTMLInputElement} */ (target).form));
  /** @type {HTMLDialogElement | null} The browser is closing it, although it has unsaved text. */
  let forced = null;
  addEventListener('close', (event) => {
    const dialog = /** @type {HTMLDialogElement} */ (event.target);
    if (dialog === forced) {
      forced = null;
      event.stopImmediatePropagation(); // the dialog's own listeners would empty it
      dialog.showModal();
      return dismiss(dialog);
    }
    for (const field of originals.keys()) {
      if (!field.isConnected || dialog.contains(field)) originals.delete(field);
    }
  }, true);
  // Android's Back sends no key. Between two taps, the page may prevent only one `cancel`.
  addEventListener('cancel', (event) => {
    const { target: dialog } = event;
    if (!(dialog instanceof HTMLDialogElement) || !wouldLoseText(dialog)) return;
    event.preventDefault();
    if (event.cancelable) dismiss(dialog);
    else forced = dialog;
  }, true);
}
