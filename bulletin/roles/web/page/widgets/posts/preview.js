// @ts-check
// A post in short, as a button that leads to it: for search results and pins.

import { FILE, element, icon } from '../../basics/dom.js';
import { dateFormatter, wanted } from '../../basics/locale.js';
import { captionOf } from '../../model/caption.js';
import { THUMBNAIL, listedName, scaled, withDescription } from '../../model/files.js';
import { isFolded, masked } from '../../model/folding.js';
import { withMarkedNames } from '../../model/formatting/direction.js';
import { beginningWithFormulas, splitFormulas } from '../../model/formatting/formulas.js';
import { fromFirstHit, highlighted } from '../../model/formatting/highlight.js';
import { excerpt, formulasOf, withoutMarks } from '../../model/formatting/plain.js';
import { displayName } from '../../model/names/directory.js';
import { isByGuest } from '../../model/names/guests.js';
import { isByTeacher } from '../../model/names/teachers.js';
import { writtenAt } from '../../model/posts.js';
import { fileAddress } from '../../state/file-address.js';
import { avatar, botTag } from '../people/avatar.js';
import { badgeOf } from '../people/badge.js';
import { firstFrame } from './animation.js';
import { importedTag } from './imported.js';
import { queuePicture } from './load-queue.js';
import { kindOf } from './pictures.js';
import { formula, render, withFormulas } from './rendered.js';

const MICROPHONE = 'M7.5 5a2.5 2.5 0 0 1 5 0v4a2.5 2.5 0 0 1-5 0zM4.5 9a5.5 5.5 0 0 0 11 0M10 14.5v3';
const LENGTH = 400; // characters
const thisYear = dateFormatter(wanted, { day: 'numeric', month: 'short', hour: 'numeric', minute: '2-digit' });
const earlier = dateFormatter(wanted, { dateStyle: 'medium' });

/** @param {Date} date */
export const moment = (date) => (date.getFullYear() === new Date().getFullYear() ? thisYear : earlier).format(date);

/**
 * Returns the beginning of a post on one line, with its formulas rendered.
 * @param {Post} post
 * @param {number} length
 */
export function renderedExcerpt(post, length) {
  const formulas = formulasOf(captionOf(post)).map((source) => source.replace(/\s+/g, ' '));
  const result = withFormulas(excerpt(post, length), (source) => formulas.includes(source));
  result.className = 'compact-math';
  return result;
}

/**
 * A small picture of an attachment, or a file symbol.
 * @param {Attachment} file
 * @param {string} me
 */
export function thumbnail(file, me) {
  const symbol = element('span', { className: 'thumbnail' }, icon(kindOf(file) === 'audio' ? MICROPHONE : FILE));
  if (kindOf(file) !== 'picture') return symbol;
  const image = element('img', { className: 'thumbnail', alt: '', decoding: 'async' });
  queuePicture(image, scaled(file, fileAddress(file, me), THUMBNAIL));
  image.onerror = () => image.replaceWith(symbol);
  image.onload = () => {
    if (image.src.startsWith('data:') || /jpeg|png/.test(file.tipo ?? '')) return;
    // It may be animated, and has no room for a button that stops it.
    image.replaceWith(Object.assign(firstFrame(image, THUMBNAIL), { className: image.className }));
  };
  return image;
}

/**
 * @param {Post} post
 * @param {object} options
 * @param {string} options.me
 * @param {() => void} options.open
 * @param {string} [options.place] The conversation, if the list has several.
 * @param {import('../../model/formatting/highlight.js').Phrase[]} [options.terms] What to highlight.
 */
export function preview(post, { me, open, place, terms = [] }) {
  /** @param {string} text */
  const marked = (text) => highlighted(text, terms).map((piece) => (piece.hit ? element('mark', {}, piece.text) : piece.text));
  post = masked(post);
  const author = post.src ?? post.user;
  const text = beginningWithFormulas(fromFirstHit(withoutMarks(captionOf(post)).replace(/\n\s*/g, '\n').trim(), terms), LENGTH);
  // Code has lost its backticks, so it may look like a formula now. A hit is only visible in the source.
  const formulas = formulasOf(captionOf(post)).map((source) => source.replace(/\n\s*/g, '\n'));
  const isRendered = (/** @type {string} */ source) =>
    formulas.includes(source) && !highlighted(source, terms).some(({ hit }) => hit);
  const words = splitFormulas(withMarkedNames(text), isRendered)
    .flatMap((piece, index) => (index % 2 ? formula : marked)(piece));
  const files = (post.arquivos ?? []).map((file) => element('span', {}, thumbnail(file, me), element('bdi', {}, ...marked(withDescription(listedName(file), file)))));
  return element('button', { type: 'button', className: 'plain preview', onclick: open },
    avatar(author, post),
    element('span', { className: 'byline' },
      element('b', {}, element('bdi', {}, displayName(author))), ...botTag(post), ...badgeOf(post), ' ',
      element('span', { className: 'muted' }, ...(place ? [withFormulas(place), ' · '] : []), moment(new Date(writtenAt(post) * 1000))), ...importedTag(post).flatMap((tag) => [' ', tag])),
    ...(text ? [render(element('span', { className: 'excerpt', dir: 'auto' }, ...words))] : []),
    ...(files.length ? [element('span', { className: 'attachments' }, ...files)] : []));
}

/**
 * Identifies what a preview shows, so that a list can keep those that haven't changed.
 * @param {Post} post
 * @param {unknown[]} more
 */
export const previewKey = (post, ...more) => JSON.stringify([post.clock, post.editada, isFolded(post), displayName(post.src ?? post.user), isByTeacher(post), isByGuest(post), ...more]);
