// @ts-check
// Creates invitation, join and reset links, and shows a link with its QR code.

import { ignoreRefusal, insist, random, write } from '../../api/ask.js';
import { writeOnce } from '../../api/write-once.js';
import { copy, element } from '../../basics/dom.js';
import { isLoopback, publicUrl } from '../../basics/page-url.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { ignoreFailure } from '../../state/people-requests.js';
import { say } from './sentences.js';

const VALID_DAYS = { validDay: 1, validWeek: 7, validMonth: 30 };
const KEY_BYTES = 16;
const COPIED_MS = 2000;

/** @type {Map<string, number>} For each new link's URL, how far the board's date was behind its machine's. */
const daysBehind = new Map();

/**
 * Creates a link. The board stores only its key's hash, so the URL can't be shown again later.
 * @param {{user: string}} author
 * @param {{kind: 'invite' | 'reset' | 'join', which?: string, days?: number, space?: string,
 *   replace?: boolean, like?: string, teacher?: boolean, guest?: boolean, channels?: string[],
 *   guest_until?: number}} fields
 * @returns {Promise<{id: string, url: string, guests?: Replies.GuestTerms}>}
 */
export async function createLink(author, fields) {
  const { link: id, days_behind: days, key, guests } =
    await writeOnce('create_link', { user: author.user, ...fields }, random(KEY_BYTES));
  const url = `${publicUrl()}#${fields.kind}=${key}`;
  if (days) daysBehind.set(url, days);
  return { id, url, guests };
}

/** Returns the menu of how many days a link works. */
export const validityChoice = () => element('select', { 'aria-label': say('validity') },
  ...Object.entries(VALID_DAYS).map(([label, value]) =>
    element('option', { value, selected: value === 7 },
      say(/** @type {keyof typeof VALID_DAYS} */ (label)))));

/**
 * Shows a QR code as large as the window, for a projector. Any click closes it.
 * @param {string} image
 * @param {string} label
 */
function enlarge(image, label) {
  const dialog = element('dialog', { id: 'large-qr', 'aria-label': label, onclick: () => dialog.close(), onclose: () => dialog.remove() },
    element('img', { src: image, alt: say('qrCode') }), element('button', { type: 'button' }, say('close')));
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * Returns a box with a link, its QR code, and buttons to pass it on.
 * @param {{user: string, space?: string}} author
 * @param {string} url
 * @param {string} label
 * @param {string} help
 */
export async function shareBox({ user, space }, url, label, help) {
  const code = element('button', { type: 'button', className: 'plain qr', hidden: true }, say('enlarge'));
  const draw = async () => {
    const { image } = await write('qr', { user, space, text: url });
    code.prepend(element('img', { src: image, alt: say('qrCode') }));
    Object.assign(code, { hidden: false, onclick: () => enlarge(image, label) });
  };
  await draw().catch(ignoreFailure);
  // The link can't be shown again, so it doesn't wait for a busy server's code.
  if (code.hidden) setTimeout(() => insist(draw, () => code.isConnected).catch(ignoreRefusal));
  const field = element('input', { readOnly: true, value: url, onfocus: () => field.select() });
  const copyButton = element('button', { type: 'button', 'aria-live': 'polite' }, say('copyLink'));
  copyButton.onclick = () => {
    copyButton.textContent = sayCommon(copy(url) ? 'copied' : 'notCopied');
    setTimeout(() => (copyButton.textContent = say('copyLink')), COPIED_MS);
  };
  const share = () => navigator.share({ url }).catch((error) => {
    if (error.name !== 'AbortError') throw error; // that one means that the user closed the system's dialog
  });
  const days = daysBehind.get(url);
  return element('div', { className: 'share' },
    element('div', {},
      element('label', {}, label, field),
      element('p', { className: 'muted' }, help),
      days ? element('p', { className: 'caution' }, say('expiresEarly', { number: days })) : '',
      element('p', { className: 'caution', hidden: !isLoopback(url) }, say('onlyThisMachine'), ' ', element('code', {}, 'bulletin start --open')),
      element('div', { className: 'controls' }, copyButton, element('button', { type: 'button', className: 'outlined', hidden: !navigator.share, onclick: share }, say('share')))),
    code);
}
