// @ts-check
// Prepares a file for upload: photos are scaled down and rotated upright, and camera metadata is removed.

import { uploadScale } from '../../model/dimensions.js';
import { avifHasMetadata, formatOf, videoHasLocation, withoutMetadata } from './metadata.js';

/**
 * @typedef {object} Prepared
 * @property {Blob} content
 * @property {{nome: string, tipo?: string, largura?: number, altura?: number}} about The file's entry in the post.
 * @property {HTMLCanvasElement} [preview]
 * @property {boolean} [isPhoto] Whether the option to send originals affects this file.
 * @property {'photo' | 'video'} [uncleaned] The content may reveal where it was taken: ask before uploading it.
 */

const PREVIEW_SIDE = 96; // device pixels, for a device pixel ratio of 2
const JPEG_QUALITY = 0.85;

/**
 * @param {File} file
 * @param {boolean} original The user chose to send photos as they are.
 * @returns {Promise<Prepared>}
 */
export async function prepare(file, original) {
  /** @type {Prepared} */
  const unchanged = { content: file, about: { nome: acceptedName(file.name), tipo: file.type || undefined } };
  const format = await formatOf(file);
  if (format === 'video') return (await videoHasLocation(file)) ? { ...unchanged, uncleaned: 'video' } : unchanged;
  if (!format && file.type !== 'image/gif') return unchanged;

  // Safari decodes TIFF, but a JPEG of its first page is no substitute for the file.
  const bitmap = format === 'raw' ? null : await decode(file);
  try {
    if (bitmap) {
      unchanged.preview = draw(bitmap, Math.min(1, PREVIEW_SIDE / Math.min(bitmap.width, bitmap.height), uploadScale(bitmap)));
      Object.assign(unchanged.about, { largura: bitmap.width, altura: bitmap.height });
    }
    const stripped = format ? await strip(file, format) : file;
    if (stripped === file) return unchanged;
    const photo = { ...unchanged, isPhoto: true };
    if (original) return photo;
    if (stripped) return { ...photo, content: stripped };
    return { ...photo, ...((bitmap && (await asJpeg(bitmap, photo.about.nome))) ?? { uncleaned: 'photo' }) };
  } finally {
    bitmap?.close();
  }
}

/**
 * @param {Blob} file
 * @param {import('./metadata.js').Format} format
 * @returns {Promise<Blob | null>} The picture without metadata and with the same pixels; null if it has to be re-encoded.
 */
async function strip(file, format) {
  if (format === 'png' || format === 'webp') return withoutMetadata(file, format);
  return format === 'avif' && !(await avifHasMetadata(file)) ? file : null;
}

/**
 * @param {Blob} file
 * @returns {Promise<ImageBitmap | null>} Null if this browser doesn't know the format, as most don't know HEIC.
 */
async function decode(file) {
  try {
    return await createImageBitmap(file);
  } catch (error) {
    if (error instanceof DOMException || error instanceof RangeError) return null;
    throw error;
  }
}

/**
 * @param {ImageBitmap} bitmap
 * @param {string} name
 * @returns {Promise<Pick<Prepared, 'content' | 'about'> | null>} Null if the browser can't encode it, for lack of memory for example.
 */
async function asJpeg(bitmap, name) {
  if (!isCanvasReadable()) return null;
  const canvas = draw(bitmap, uploadScale(bitmap));
  /** @type {Blob | null} */
  const content = await new Promise((resolve) => canvas.toBlob(resolve, 'image/jpeg', JPEG_QUALITY));
  const nome = name.replace(/\.(?:hei[cf]s?|hif|avif|png|webp)$/i, '.jpg');
  return content && { content, about: { nome, tipo: 'image/jpeg', largura: canvas.width, altura: canvas.height } };
}

/** Against fingerprinting, some browsers add slight noise to a canvas, and others replace its pixels altogether. */
function isCanvasReadable() {
  const context = document.createElement('canvas').getContext('2d');
  if (!context) return false;
  context.fillStyle = 'rgb(100 100 100)';
  context.fillRect(0, 0, 4, 4);
  return context.getImageData(0, 0, 4, 4).data.every((value, index) => index % 4 === 3 || Math.abs(value - 100) < 16);
}

/**
 * @param {ImageBitmap} bitmap
 * @param {number} scale
 */
function draw(bitmap, scale) {
  const canvas = document.createElement('canvas');
  canvas.width = Math.max(1, Math.floor(bitmap.width * scale + 1e-6));
  canvas.height = Math.max(1, Math.floor(bitmap.height * scale + 1e-6));
  const context = canvas.getContext('2d');
  if (!context) throw new DOMException('The browser has no memory for a canvas of this size.');
  context.fillStyle = 'white'; // JPEG would turn transparent pixels black
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = 'high';
  context.drawImage(bitmap, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/**
 * Returns a file name that the board accepts: at most 1 KiB, without slashes or control characters.
 * @param {string} name
 */
const acceptedName = (name) => [...name.replace(/[/\p{Cc}]/gu, '_')].slice(-250).join('');
