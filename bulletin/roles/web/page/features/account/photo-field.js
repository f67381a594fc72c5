// @ts-check
// The part of the profile's dialog that chooses or removes a photo. Nothing leaves the device before Save.

import { random, writeBytes } from '../../api/ask.js';
import { decode, isCanvasReadable, whiteCanvas } from '../../basics/canvas.js';
import { element } from '../../basics/dom.js';
import { PHOTO_BYTES_MAX } from '../../basics/limits.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { avatar } from '../../widgets/people/avatar.js';
import { addPhoto } from '../../widgets/people/photos.js';

const SIDE = 192; // pixels
const JPEG_QUALITIES = [0.85, 0.5]; // the second is for a picture that is as detailed as noise

const say = sentenceTable({
  choose: 'Choose a photo',
  remove: 'Remove photo',
  chosen: 'This photo will be shown once you save.',
  removed: 'Your initials will be shown once you save.',
  unreadable: 'This browser can’t open that file as a picture. Choose a JPEG or PNG file.',
  noCanvas: 'This browser blocks the cropping of pictures. Allow canvas data for this site, or use another browser.',
});

/**
 * Returns the square in a picture's centre. Drawing it anew drops all metadata, such as where it was taken.
 * @param {ImageBitmap} bitmap The picture, which this function closes to free its memory.
 */
function crop(bitmap) {
  const [context, side] = [whiteCanvas(SIDE, SIDE), Math.min(bitmap.width, bitmap.height)];
  context.drawImage(bitmap, (bitmap.width - side) / 2, (bitmap.height - side) / 2, side, side, 0, 0, SIDE, SIDE);
  bitmap.close();
  return context.canvas;
}

/**
 * Returns the new file's id.
 * @param {string} user
 * @param {HTMLCanvasElement} canvas
 */
async function uploadPhoto(user, canvas) {
  let jpeg = new Blob();
  for (const quality of JPEG_QUALITIES) {
    jpeg = await new Promise((resolve) => canvas.toBlob(/** @type {BlobCallback} */ (resolve), 'image/jpeg', quality));
    if (jpeg.size <= PHOTO_BYTES_MAX) break;
  }
  const file = random(16);
  await writeBytes('upload', { user, file, size: jpeg.size, part: 1 }, jpeg);
  return file;
}

/**
 * @param {string} user
 * @param {string} stored The id of the present photo, if there is one.
 * @returns {{field: HTMLElement, value: () => Promise<string>}} `value` uploads a new photo, and returns the id.
 */
export function photoField(user, stored) {
  let id = stored;
  /** @type {HTMLCanvasElement | null} A chosen photo that is not uploaded yet. */
  let chosen = null;
  let opening = Promise.resolve();
  const face = avatar(user);
  const status = element('p', { role: 'status' });
  const input = element('input', { type: 'file', accept: 'image/*', hidden: true });
  const choose = element('button', { type: 'button', name: 'choose', className: 'plain', onclick: () => input.click() }, say('choose'));
  const remove = element('button', { type: 'button', name: 'remove', className: 'plain', hidden: !id }, say('remove'));

  /** @param {HTMLCanvasElement | null} canvas */
  const show = (canvas) => {
    [id, chosen, remove.hidden] = ['', canvas, !canvas];
    addPhoto(face, ''); // it no longer follows the stored photo
    face.firstElementChild?.remove();
    face.append(canvas ?? '');
    Object.assign(status, { className: 'muted', textContent: say(canvas ? 'chosen' : 'removed') });
  };
  /** @param {File} file */
  const open = async (file) => {
    const bitmap = await decode(file);
    if (bitmap && isCanvasReadable()) show(crop(bitmap));
    else Object.assign(status, { className: 'error', textContent: say(bitmap ? 'noCanvas' : 'unreadable') });
  };
  input.onchange = () => {
    const [file] = input.files;
    input.value = ''; // or choosing the same file again would cause no event
    if (file) opening = opening.then(() => open(file));
  };
  remove.onclick = () => {
    choose.focus();
    show(null);
  };
  return {
    field: element('div', { id: 'profile-photo' }, input, face, choose, remove, status),
    async value() {
      await opening;
      if (chosen) [id, chosen] = [await uploadPhoto(user, chosen), null];
      return id;
    },
  };
}
