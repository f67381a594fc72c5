// @ts-check
// Covers the initials of avatars with profile photos. The initials show until a photo has come, and if it fails.

import { element } from '../../basics/dom.js';
import { isShared } from '../../basics/shared-computer.js';
import { withField } from '../../model/files.js';
import { shownProfile } from '../../model/names/profiles.js';
import { fileAddress } from '../../state/file-address.js';
import { queueLoad } from '../posts/load-queue.js';

/** @typedef {HTMLElement & {person?: string, shownPhoto?: string, queuedPhoto?: string}} Face */

/**
 * The most recently loaded photos, by their ids. As long as an element holds a picture, the browser reuses it
 * from memory.
 * @type {Map<string, HTMLImageElement>}
 */
const loaded = new Map();
const LOADED_MAX = 300;
/**
 * The largest width or height of a photo, in pixels. A small file can claim a size that takes a gigabyte to
 * draw.
 */
const SIDE_MAX = 1024;
let me = '';

/**
 * @param {Face} face An avatar whose initials were just drawn.
 * @param {string} person Empty if the face must not get a photo.
 */
export function addPhoto(face, person) {
  update(Object.assign(face, { person, shownPhoto: '' }));
}

/** @param {Face} face */
function update(face) {
  const id = (face.person && shownProfile(face.person)?.photo) || '';
  if (!face.person || id === face.shownPhoto) return;
  const image = loaded.get(id);
  face.querySelector('img')?.remove();
  face.shownPhoto = image ? id : '';
  if (image) face.append(image.cloneNode());
  else if (id && id !== face.queuedPhoto) load(face, id);
}

/**
 * @param {Face} face
 * @param {string} id
 */
function load(face, id) {
  face.queuedPhoto = id;
  const image = element('img', { alt: '', draggable: false });
  image.onload = () => {
    if (Math.max(image.naturalWidth, image.naturalHeight) > SIDE_MAX) return;
    face.queuedPhoto = '';
    loaded.set(id, image);
    for (const old of [...loaded.keys()].slice(0, -LOADED_MAX)) loaded.delete(old);
    updateAll();
  };
  const address = fileAddress(/** @type {Attachment} */ ({ id, nome: 'photo.jpg' }), me);
  const start = () => (image.src = isShared() ? withField(address, 'store=no') : address);
  queueLoad(image, start, { anchor: face, isMinor: true });
}

const updateAll = () => /** @type {NodeListOf<Face>} */ (document.querySelectorAll('.face')).forEach(update);

/**
 * Makes every face on the page follow its person's photo, so that no view has to.
 * @param {import('../../state/store.js').Store} board
 */
export function keepPhotosCurrent(board) {
  me = board.user;
  board.onChange((change) => {
    if ('people' in change || ['names', 'settings', 'erased'].includes(change.event)) updateAll();
  });
}
