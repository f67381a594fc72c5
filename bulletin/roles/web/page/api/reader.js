// @ts-check
// Reads a file for an upload, and notices if it changes meanwhile. Chromium and WebKit then refuse to read it, but Firefox returns the new bytes.

/**
 * A checksum against accidents. `crypto.subtle` would need HTTPS.
 * @param {ArrayBuffer} data
 */
function checksum(data) {
  const words = new Int32Array(data, 0, Math.floor(data.byteLength / 4));
  let sum = 0;
  for (let index = 0; index < words.length; index += 1) sum = mix(sum, words[index]);
  return new Uint8Array(data, words.byteLength).reduce(mix, sum);
}

/**
 * @param {number} sum
 * @param {number} value
 */
function mix(sum, value) {
  const product = Math.imul(sum ^ value, 0x9e3779b1);
  return product ^ (product >>> 15);
}

export class CheckedReader {
  /** @type {Map<string, {start: number, end: number, sum: number}>} */
  #ranges = new Map();

  /** @param {Blob} content */
  constructor(content) {
    this.content = content;
  }

  /**
   * @param {number} start
   * @param {number} end may be beyond the end of the file
   * @throws {DOMException} the file is unreadable, has shrunk, or had other bytes in this range before
   */
  async read(start, end) {
    const data = await this.content.slice(start, end).arrayBuffer();
    const key = `${start}-${end}`;
    const sum = checksum(data);
    const isWhole = data.byteLength === Math.min(end, this.content.size) - start;
    if (!isWhole || sum !== (this.#ranges.get(key)?.sum ?? sum)) throw new DOMException('The file has changed', 'NotReadableError');
    this.#ranges.set(key, { start, end, sum });
    return data;
  }

  /**
   * Reads everything again, to make sure that all of it is from one version of the file.
   * @throws {DOMException} it is not
   */
  async verify() {
    if (this.#ranges.size === 1) return;
    for (const { start, end } of this.#ranges.values()) await this.read(start, end);
  }
}
