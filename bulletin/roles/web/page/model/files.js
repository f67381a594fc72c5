// The files of a post, and the lines that stand for them in its text. Values in, values out.

import { wanted } from '../basics/locale.js';
import { publicUrl } from '../basics/page-url.js';
import { captionOf } from './caption.js';
import { overflowOf } from './dimensions.js';
import { readable } from './names/readable.js';
import { recordingLabel } from './recordings.js';

export const path = ({ id, nome }) => `api/file/${id}/${encodeURIComponent(nome).replace(/^\.\.?$/, '_')}`; // browsers resolve . and ..

/** @type {(address: string, field: string) => string} */
export const withField = (address, field) => `${address}${address.includes('?') ? '&' : '?'}${field}`;

export const THUMBNAIL = 128;
export const PREVIEW = 960;

/**
 * Adds a preview's size to a file's address, unless it has none: one address means one download.
 * @type {(file: Attachment, address: string, side?: number) => string}
 */
export function scaled({ tipo, tamanho, largura: width = 0, altura: height = 0 }, address, side = PREVIEW) {
  const isWhole = tamanho < 16_000 || (side === PREVIEW && overflowOf({ width, height }) === 'tall');
  return isWhole || !/^image\/(jpeg|png)$/.test(tipo) ? address : withField(address, `size=${side}`);
}

/**
 * Returns the attributes of a link that opens a PDF in the browser's viewer, or null if there is none for it.
 * @type {(file: Attachment, address: string) => {href: string, target: string} | null}
 */
export const viewerLink = ({ tipo }, address) =>
  (tipo === 'application/pdf' && navigator.pdfViewerEnabled
    ? { href: withField(address, 'view=1'), target: '_blank' } : null);

// The name has only what `encodeURIComponent` leaves, or the letters and symbols that a browser has decoded.
const NAMED_ADDRESS = /(\/api\/file\/[^\s?]+)\?user=((?:[\w%+.!~*'-]|[^\p{ASCII}\p{P}\s]|\([^\s&#()]*\))*)(&?)/gu;

/** Removes the user from each file's address in a text. Earlier releases put it there. */
export const withoutUsers = (text) => text.replace(NAMED_ADDRESS, (_, file, name, more) =>
  file + (more ? '?' : name.match(/[_.!~*']*$/)[0])); // final punctuation belongs to the sentence

/** For clients that know no files: a line with the name and the address of each. */
export const withLines = (text, files) => [text, ...files.map((file) => `${file.nome} ${publicUrl()}${path(file)}`)].filter(Boolean).join('\n');

/** A file's name in a list. A recording is called 'Voice message, 0:23'. */
export const listedName = ({ nome, tipo }) => (tipo?.startsWith('audio/') && recordingLabel(nome)) || readable(nome);

/** @type {(label: string, file: Attachment) => string} */
export const withDescription = (label, { descricao }) => (descricao ? `${label}: ${descricao}` : label);

/** A post in words: what somebody wrote, or else the names of the files. */
export const inWords = (post) => captionOf(post).trim() || (post.arquivos ?? []).map(listedName).join(', ') || post.message;

/** A size in bytes for a person. */
export function size(bytes) {
  const step = bytes < 999.5 ? 0 : bytes < 999500 ? 1 : bytes < 999.5e6 ? 2 : 3;
  const unit = ['byte', 'kilobyte', 'megabyte', 'gigabyte'][step];
  return new Intl.NumberFormat(wanted, { style: 'unit', unit, unitDisplay: step ? 'short' : 'long', maximumSignificantDigits: 3 }).format(bytes / 1000 ** step);
}
