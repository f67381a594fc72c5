// @ts-check
// Shows a draft that has formulas as its readers will see it.

import { element } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { formulasOf } from '../../model/formatting/plain.js';

const PAUSE_MS = 300;
const say = sentenceTable({ preview: 'Preview' }, { preview: 'Prévia' });

/**
 * Adds the preview above a field's row, and returns the function that updates it.
 * @param {HTMLTextAreaElement} field
 * @param {(text: string) => HTMLElement} format
 */
export function formulaPreview(field, format) {
  const box = element('section', { id: 'formula-preview', hidden: true, tabIndex: 0, 'aria-label': say('preview') });
  field.parentElement?.before(box);
  const show = () => {
    const { value } = field;
    box.hidden = !formulasOf(value).length;
    box.replaceChildren();
    if (box.hidden) return;
    box.append(element('small', { className: 'muted' }, say('preview')), format(value));
    box.scrollTop = (box.scrollHeight * field.selectionEnd) / value.length - box.clientHeight / 2;
  };
  /** @type {ReturnType<typeof setTimeout>} */
  let timer;
  return () => {
    clearTimeout(timer);
    if (field.value) timer = setTimeout(show, PAUSE_MS);
    else show();
  };
}
