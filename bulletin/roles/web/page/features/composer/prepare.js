// @ts-check
// Prepares a file for upload: photos are scaled down and rotated upright, and camera metadata is removed.
// For an anonymous post, pictures also lose all other text, and documents need the user's consent.

import { decode, isCanvasReadable, whiteCanvas } from '../../basics/canvas.js';
import { uploadScale } from '../../model/dimensions.js';
import { durationInName } from '../../model/recordings.js';
import { avifHasMetadata, formatOf, isPlainText, videoHasLocation, withoutMetadata } from './metadata.js';

/**
 * @typedef {import('../../state/writing/draft-file.js').Prepared} Prepared
 * @typedef {import('../../state/writing/draft-file.js').Version} Version
 */

const PREVIEW_SIDE = 96; // device pixels, for a device pixel ratio of 2
const JPEG_QUALITY = 0.85;

/** @type {Promise<unknown>} */
let queue = Promise.resolve();

/** @param {File} file Waits for the earlier files, since a photo takes much memory. */
export function prepareInTurn(file) {
  const prepared = queue.then(() => prepare(file));
  queue = Promise.allSettled([prepared]); // a failure is its caller's
  return prepared;
}

/**
 * @param {File} file
 * @returns {Promise<Prepared>}
 */
async function prepare(file) {
  /** @type {Version} */
  const unchanged = { content: file, about: { nome: acceptedName(file.name), tipo: file.type || undefined } };
  const format = await formatOf(file);
  if (format === 'video' && (await videoHasLocation(file))) return uncleaned(unchanged, 'videoHasLocation');
  if (format === 'video') return uncleaned(unchanged);
  if (!format && file.type !== 'image/gif') {
    return (await isPlainText(file)) ? { named: unchanged, anonymous: unchanged } : uncleaned(unchanged);
  }

  // Safari decodes TIFF, but a JPEG of its first page is no substitute for the file.
  const bitmap = format === 'raw' ? null : await decode(file);
  try {
    let preview;
    if (bitmap) {
      const { width, height } = bitmap;
      preview = draw(bitmap, Math.min(1, PREVIEW_SIDE / Math.min(width, height), uploadScale(bitmap)));
      Object.assign(unchanged.about, { largura: width, altura: height });
    }
    return { ...(format ? await cleanPicture(unchanged, format, bitmap) : uncleaned(unchanged)), preview };
  } finally {
    bitmap?.close();
  }
}

/**
 * Returns the versions of a file that the page can't rewrite.
 * @param {Version} version
 * @param {Version['risk']} [risk] What it reveals even in a post that has its author's name.
 * @returns {Prepared}
 */
function uncleaned(version, risk) {
  const anonymousRisk = durationInName(version.about.nome) ? 'recordingIdentifies' : 'fileNamesAuthor';
  return { named: { ...version, risk }, anonymous: { ...version, risk: anonymousRisk } };
}

/**
 * Removes a picture's metadata. It is re-encoded only if that is the only way.
 * @param {Version} original
 * @param {import('./metadata.js').Format} format
 * @param {ImageBitmap | null} bitmap
 * @returns {Promise<Prepared>}
 */
async function cleanPicture(original, format, bitmap) {
  const { content, about } = original;
  if (format === 'avif' && !(await avifHasMetadata(content))) return { named: original, anonymous: original };
  if (format === 'png' || format === 'webp') {
    const stripped = await withoutMetadata(content, format);
    const bare = stripped && (await withoutMetadata(stripped, format, { keepsOnlyPixels: true }));
    if (bare) {
      const versions = { named: { about, content: stripped }, anonymous: { about, content: bare } };
      return stripped === content ? versions : { ...versions, original };
    }
  }
  const jpeg = bitmap && (await asJpeg(bitmap, about.nome));
  return { ...(jpeg ? { named: jpeg, anonymous: jpeg } : uncleaned(original, 'photoNotCleaned')), original };
}

/**
 * @param {ImageBitmap} bitmap
 * @param {string} name
 * @returns {Promise<Version | null>} Null if the browser can't encode it, for lack of memory for example.
 */
async function asJpeg(bitmap, name) {
  if (!isCanvasReadable()) return null;
  const canvas = draw(bitmap, uploadScale(bitmap));
  /** @type {Blob | null} */
  const content = await new Promise((resolve) => canvas.toBlob(resolve, 'image/jpeg', JPEG_QUALITY));
  const nome = name.replace(/\.(?:hei[cf]s?|hif|avif|png|webp)$/i, '.jpg');
  return content && { content, about: { nome, tipo: 'image/jpeg', largura: canvas.width, altura: canvas.height } };
}

/**
 * @param {ImageBitmap} bitmap
 * @param {number} scale
 */
function draw(bitmap, scale) {
  const [width, height] = [bitmap.width, bitmap.height].map((side) => Math.max(1, Math.floor(side * scale + 1e-6)));
  const context = whiteCanvas(width, height);
  context.drawImage(bitmap, 0, 0, width, height);
  return context.canvas;
}

/**
 * Returns a file name that the board accepts: at most 1 KiB, without slashes or control characters.
 * @param {string} name
 */
const acceptedName = (name) => [...name.replace(/[/\p{Cc}]/gu, '_')].slice(-250).join('');
