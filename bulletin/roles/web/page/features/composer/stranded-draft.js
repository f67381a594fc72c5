// @ts-check
// Shows a draft where the composer is hidden, as in an archived channel, so that it can be copied or discarded.

import { element, patch } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { copyButton } from '../../widgets/secret.js';

const say = sentenceTable({ stranded: 'Your draft can’t be sent here.' });

/** @param {() => void} discard */
export function strandedDraft(discard) {
  const quote = element('blockquote', { dir: 'auto', tabIndex: 0 });
  const copy = copyButton(sayCommon('copyText'), () => quote.textContent ?? '');
  copy.className = 'plain';
  const box = element('div', { id: 'stranded-draft', hidden: true }, element('p', {}, say('stranded')), quote,
    element('footer', {}, copy,
      element('button', { type: 'button', className: 'plain danger', onclick: discard }, sayCommon('discard'))));
  /** @param {(string | undefined)[]} parts */
  const show = (parts) => {
    const textContent = parts.filter(Boolean).join('\n\n');
    patch(quote, { textContent });
    patch(box, { hidden: !textContent });
    patch(copy, { textContent: sayCommon('copyText') });
  };
  return { element: box, show };
}
