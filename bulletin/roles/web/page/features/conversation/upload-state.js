// @ts-check
// The progress of a post in the outbox whose files are still uploading.

import { element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { isUploading } from '../../state/writing/outbox.js';
import { kindOf } from '../../widgets/posts/pictures.js';

/** @typedef {import('../../state/writing/outbox.js').PostEntry} PostEntry */

/** @param {import('../../state/writing/uploads.js').Upload} [upload] */
export const explainDelay = (upload) =>
  upload?.delay ? say(upload.delay.code === 'disco_cheio' ? 'diskFull' : 'waitingForBoard') : '';

/**
 * @param {HTMLElement} row
 * @param {PostEntry} entry
 * @param {import('../composer/sender.js').Sender} sender
 */
export function showUploadState(row, entry, sender) {
  const { files = [], uploads: keys = [] } = entry;
  const uploads = keys.map((key) => sender.outbox.uploads.all.get(key));
  const pictures = uploads.filter((_, index) => kindOf(files[index]) === 'picture');
  row.querySelectorAll('img').forEach((image, index) => {
    if (image.src || !pictures[index]) return;
    image.src = URL.createObjectURL(pictures[index].content);
    image.onload = image.onerror = () => URL.revokeObjectURL(image.src);
  });
  if (!isUploading(entry)) return row.querySelector('.upload')?.remove();
  const cancel = () => sender.cancel(entry, { dropsFiles: true });
  const line =
    row.querySelector('.upload') ??
    row.appendChild(
      element(
        'p',
        { className: 'upload muted' },
        element('progress', { 'aria-label': say('uploading') }),
        element('span'),
        element('button', { type: 'button', className: 'plain', onclick: cancel }, say('cancel')),
      ),
    );
  const [progress, state] = line.children;
  progress.max = files.reduce((sum, { tamanho }) => sum + tamanho, 1);
  progress.value = files.reduce(
    (sum, { id, tamanho }, index) => sum + tamanho * (id ? 1 : (uploads[index]?.share ?? 0)),
    0,
  );
  state.textContent = uploads.map(explainDelay).find(Boolean) ?? say('uploading');
}
