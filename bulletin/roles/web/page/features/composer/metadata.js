// @ts-check
// Finds and removes camera metadata, such as the GPS position, in a file's bytes. Names and media types are often wrong or missing.

/**
 * `raw` stands for TIFF, cameras' raw formats, JPEG XL and JPEG 2000.
 * @typedef {'jpeg' | 'heif' | 'avif' | 'png' | 'webp' | 'raw' | 'video'} Format
 * @typedef {{type: string, start: number, end: number, data: Uint8Array}} Chunk
 */

/** @type {[Format, RegExp][]} The first match wins. Patterns are matched against the file's first bytes, read as Latin-1. */
const SIGNATURES = [
  ['jpeg', /^\xff\xd8\xff/],
  ['png', /^\x89PNG/],
  ['webp', /^RIFF.{4}WEBP/s],
  ['avif', /^.{4}ftyp(?:.{4}){0,6}avi[fs]/s],
  ['heif', /^.{4}ftyp(?:he[iv][cxms]|m[is]f[12])/s],
  ['raw', /^(?:II[*+U]\0|MM\0[*+]|IIR[OS]|MMOR|FUJIFILMCCD|\xff\n|.{4}(?:ftypcrx |JXL \r\n|jP {2}\r\n))/s],
  ['video', /^\0.{3}(?:ftyp|moov|wide|mdat)/s],
];

const METADATA_BYTES_MAX = 16 * 1024 * 1024;
const BOXES_MAX = 100; // a fragmented video has thousands, but its `moov` is among the first
const EXIF_ORIENTATION = 0x0112;
const WEBP_METADATA_FLAGS = 0b1100;
const WEBP_PROFILE_FLAG = 0b100000;
/** The chunks that draw a picture, and hold no text. A colour profile has a name, such as a computer's. */
const PIXEL_CHUNKS = {
  png: /IHDR|PLTE|IDAT|IEND|tRNS|gAMA|cHRM|sRGB|sBIT|cICP|pHYs|bKGD|acTL|fcTL|fdAT/,
  webp: /VP8[ LX]|ALPH|ANIM|ANMF/,
};
/** SVG, RTF, HTML and notebooks are text too, but their editors hide some of it. */
const PLAIN_TEXT_NAME =
  /\.(?:txt|md|tex|log|[ct]sv|ya?ml|css|py|java|[jt]s|[ch](?:pp)?|cs|rs|go|sh|sql|r|m)$/i;

/** @param {Blob} blob */
const bytesOf = async (blob) => new Uint8Array(await blob.arrayBuffer());
/** @param {Uint8Array} bytes */
const viewOf = (bytes) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
/** @param {Uint8Array} bytes Must be short: each byte becomes an argument. */
const characters = (bytes) => String.fromCharCode(...bytes);
/** @param {Blob} blob @param {RegExp} pattern Matched against the content, read as Latin-1. */
const contains = async (blob, pattern) => pattern.test(new TextDecoder('latin1').decode(await bytesOf(blob)));

/**
 * @param {Blob} file
 * @returns {Promise<Format | undefined>} Undefined for a format that cameras don't write.
 */
export async function formatOf(file) {
  const head = characters(await bytesOf(file.slice(0, 36)));
  return SIGNATURES.find(([, signature]) => signature.test(head))?.[0];
}

/**
 * Whether a file has no hidden properties, because an editor shows all of it.
 * @param {File} file
 */
export const isPlainText = async (file) => PLAIN_TEXT_NAME.test(file.name)
  && !(await contains(file.slice(0, 1024), /^(?:%PDF|\{\\rtf)|\0{3}|^PK.{3}\0/s)); // a renamed document

/**
 * The top-level boxes of these types in an MP4, QuickTime or AVIF file. Only box headers are read, so a large video costs little.
 * @param {Blob} file
 * @param {string[]} types
 * @returns {Promise<Blob>} Empty if there is none.
 */
async function boxes(file, ...types) {
  const found = [];
  for (let start = 0, count = 0; start + 16 <= file.size && count < BOXES_MAX; count += 1) {
    const header = await bytesOf(file.slice(start, start + 16));
    const declared = viewOf(header).getUint32(0);
    const size = declared === 1 ? Number(viewOf(header).getBigUint64(8)) : declared || file.size - start;
    if (types.includes(characters(header.subarray(4, 8)))) found.push(file.slice(start, start + size));
    start += size;
  }
  return new Blob(found).slice(-METADATA_BYTES_MAX);
}

/**
 * Whether an MP4 or QuickTime video has location metadata in one of the formats that phones, action cameras and XMP editors write.
 * @param {Blob} file
 */
export const videoHasLocation = async (file) => contains(await boxes(file, 'moov', 'uuid', 'meta'), /\xa9xyz|\0.loci|quicktime\.location|gpmd|GPSLatitude/s);

/**
 * Whether an AVIF image has Exif or XMP data.
 * @param {Blob} file
 */
export const avifHasMetadata = async (file) => contains(await boxes(file, 'meta'), /Exif|application\/rdf\+xml/);

/**
 * A PNG or WebP image without its Exif, XMP and IPTC data. The pixels stay as they are.
 * @param {Blob} file
 * @param {'png' | 'webp'} format
 * @param {{keepsOnlyPixels?: boolean}} options Whether to remove all other text too, such as an author.
 * @returns {Promise<Blob | null>} Null if dropping chunks is not enough: the file is damaged, or its Exif data rotates it.
 */
export async function withoutMetadata(file, format, { keepsOnlyPixels = false } = {}) {
  const bytes = await bytesOf(file);
  const chunks = chunksOf(bytes, format);
  if (!chunks || chunks.some(({ type, data }) => type.toUpperCase() === 'EXIF' && isRotated(data))) return null;
  const kept = chunks.filter((chunk) =>
    (keepsOnlyPixels ? PIXEL_CHUNKS[format].test(chunk.type) : !isMetadata(chunk)));
  const dropsTrailer = keepsOnlyPixels && (chunks.at(-1)?.end ?? Infinity) < bytes.length;
  if (kept.length === chunks.length && !dropsTrailer) return file;
  if (format === 'webp') {
    viewOf(bytes).setUint32(4, kept.reduce((sum, { start, end }) => sum + end - start, 4), true);
    const features = kept.find(({ type }) => type === 'VP8X');
    if (features) features.data[0] &= ~(WEBP_METADATA_FLAGS | (keepsOnlyPixels ? WEBP_PROFILE_FLAG : 0));
  }
  return new Blob([bytes.subarray(0, chunks[0].start), ...kept.map(({ start, end }) => bytes.subarray(start, end))], { type: file.type });
}

/**
 * @param {Uint8Array} bytes
 * @param {'png' | 'webp'} format
 * @returns {Chunk[] | null} Null if the file ends in the middle of a chunk.
 */
function chunksOf(bytes, format) {
  const png = format === 'png';
  /** @type {Chunk[]} */
  const chunks = [];
  for (let start = png ? 8 : 12; start < bytes.length && chunks.at(-1)?.type !== 'IEND'; ) {
    if (start + 8 > bytes.length) return null;
    const [sizeAt, typeAt] = png ? [start, start + 4] : [start + 4, start];
    const size = viewOf(bytes).getUint32(sizeAt, !png);
    const end = start + 8 + size + (png ? 4 : size % 2); // a checksum, or padding
    if (end > bytes.length) return null;
    chunks.push({ type: characters(bytes.subarray(typeAt, typeAt + 4)), start, end, data: bytes.subarray(start + 8, start + 8 + size) });
    start = end;
  }
  return chunks;
}

/**
 * Whether a chunk holds Exif, XMP or IPTC data. Other text chunks are kept, because diagram editors store their source in them.
 * @param {Chunk} chunk
 */
function isMetadata({ type, data }) {
  if (['tEXt', 'zTXt', 'iTXt'].includes(type)) return /^(?:XML:com\.adobe\.xmp|Raw profile type (?!icc)|exif:)/i.test(characters(data.subarray(0, 32)));
  return ['eXIf', 'EXIF', 'XMP '].includes(type);
}

/**
 * Whether Exif data says that the image is to be rotated or mirrored.
 * @param {Uint8Array} data
 */
function isRotated(data) {
  const tiff = viewOf(characters(data.subarray(0, 4)) === 'Exif' ? data.subarray(6) : data);
  if (tiff.byteLength < 8) return false;
  const littleEndian = tiff.getUint8(0) === 'I'.charCodeAt(0);
  const directory = tiff.getUint32(4, littleEndian);
  if (directory + 2 > tiff.byteLength) return false;
  const end = Math.min(tiff.byteLength, directory + 2 + 12 * tiff.getUint16(directory, littleEndian));
  for (let entry = directory + 2; entry + 12 <= end; entry += 12) {
    if (tiff.getUint16(entry, littleEndian) === EXIF_ORIENTATION) return tiff.getUint16(entry + 8, littleEndian) > 1;
  }
  return false;
}
