import assert from 'node:assert/strict';
import test from 'node:test';

import { captionOf } from '../../../bulletin/roles/web/page/model/caption.js';
import { uploadScale } from '../../../bulletin/roles/web/page/model/dimensions.js';
import { avifHasMetadata, formatOf, videoHasLocation, withoutMetadata } from '../../../bulletin/roles/web/page/features/composer/metadata.js';
import { load } from './page.js';
import { Random } from './random.js';

const { prepareInTurn } = await load('features/composer/prepare');

// Files are written as strings with one character for each byte.
const blob = (...runs) => new Blob([Buffer.from(runs.join(''), 'latin1')]);
const read = async (file) => Buffer.from(await file.arrayBuffer()).toString('latin1');
const bigEndian = (number) => String.fromCharCode(...[24, 16, 8, 0].map((shift) => (number >> shift) & 255));
const littleEndian = (number) => [...bigEndian(number)].reverse().join('');

const box = (type, content) => bigEndian(content.length + 8) + type + content;
const pngChunk = (type, data) => `${bigEndian(data.length)}${type}${data}CRC!`;
const png = (...chunks) => `\x89PNG\r\n\x1a\n${pngChunk('IHDR', 'size')}${chunks.join('')}${pngChunk('IDAT', 'pixels')}${pngChunk('IEND', '')}`;
const webpChunk = (type, data) => type + littleEndian(data.length) + data + '\0'.repeat(data.length % 2);
const webp = (...chunks) => `RIFF${littleEndian(4 + chunks.join('').length)}WEBP${chunks.join('')}`;
const exif = (orientation) => `MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0${String.fromCharCode(orientation)}\0\0GPS`;

test('formats that can hold a GPS position are recognized by their content', async () => {
  const cases = [
    ['\xff\xd8\xff\xe1', 'jpeg'],
    [box('ftyp', 'heic\0\0\0\0mif1'), 'heif'],
    [box('ftyp', 'mif1\0\0\0\0heix'), 'heif'],
    [box('ftyp', 'mif1\0\0\0\0mif1avif'), 'avif'],
    [box('ftyp', 'crx \0\0\0\0'), 'raw'],
    ['II*\0', 'raw'],
    ['MM\0*', 'raw'],
    [box('ftyp', 'qt  \0\0\0\0'), 'video'],
    [png(), 'png'],
    [webp(), 'webp'],
    ['The wide world', undefined],
    ['%PDF-1.7', undefined],
    ['', undefined],
  ];
  for (const [content, format] of cases) assert.equal(await formatOf(blob(content)), format, content);
});

test('a PNG loses Exif and XMP, and keeps all else', async () => {
  const diagram = pngChunk('tEXt', 'mxfile\0source');
  const metadata = [pngChunk('eXIf', exif(1)), pngChunk('iTXt', 'XML:com.adobe.xmp\0GPS'), pngChunk('zTXt', 'Raw profile type exif\0GPS')];
  assert.equal(await read(await withoutMetadata(blob(png(diagram, ...metadata)), 'png')), png(diagram));
});

test('a WebP loses Exif and XMP, and its header flags are updated', async () => {
  const pixels = webpChunk('VP8 ', 'odd');
  const tagged = webp(webpChunk('VP8X', '\x1csize'), pixels, webpChunk('EXIF', exif(1)), webpChunk('XMP ', 'GPS'));
  assert.equal(await read(await withoutMetadata(blob(tagged), 'webp')), webp(webpChunk('VP8X', '\x10size'), pixels));
});

test('for an anonymous post, a picture loses all text, and a document needs consent', async () => {
  globalThis.createImageBitmap = () => Promise.reject(new DOMException('no decoder'));
  const pixels = webpChunk('VP8 ', 'odd');
  const texts = ['tEXt', 'zTXt', 'iTXt', 'iCCP', 'caBX'].map((type) => pngChunk(type, 'Author\0bia'));
  const profiled = webp(webpChunk('VP8X', '\x30size'), webpChunk('ICCP', 'bia'), pixels);
  const cases = [ // name, content, and what is sent anonymously without consent
    ['a.png', png(...texts), png()],
    ['cropped.png', `${png()}bia`, png()],
    ['a.webp', profiled, webp(webpChunk('VP8X', '\x10size'), pixels)],
    ['Main.JAVA', 'class Main {}', 'class Main {}'],
    ['a.pdf', '%PDF-1.7'], ['renamed.txt', '%PDF-1.7'], ['a.docx', 'PK\x03\x04\x14\0'], ['a.svg', '<svg/>'],
    ['a.ipynb', '{}'], ['a.gif', 'GIF89a'], ['a.mp4', box('ftyp', 'isom\0\0\0\0')], ['unknown', 'data'],
  ];
  for (const [name, content, expected] of cases) {
    const { named, anonymous } = await prepareInTurn(Object.assign(blob(content), { name }));
    assert.deepEqual([await read(named.content), named.risk], [content, undefined], name);
    assert.equal(anonymous.risk ? undefined : await read(anonymous.content), expected, name);
  }
});

test('a picture with an Exif rotation is not stripped, since it would be shown sideways', async () => {
  assert.equal(await withoutMetadata(blob(png(pngChunk('eXIf', exif(6)))), 'png'), null);
  assert.equal(await withoutMetadata(blob(webp(webpChunk('EXIF', `Exif\0\0${exif(8)}`))), 'webp'), null);
});

test('a damaged picture never throws, and a truncated one never keeps its GPS position', async () => {
  const random = new Random();
  for (const [format, whole] of [['png', png(pngChunk('eXIf', exif(1)))], ['webp', webp(webpChunk('VP8X', '\x08'), webpChunk('EXIF', exif(1)))]]) {
    for (let length = 0; length < whole.length; length += 1) {
      await withoutMetadata(blob(whole.slice(0, length), String.fromCharCode(random.below(256)), whole.slice(length + 1)), format);
      const result = await withoutMetadata(blob(whole.slice(0, length)), format);
      assert.doesNotMatch(result ? await read(result) : '', /GPS/);
    }
  }
});

test('a GPS position is found in the metadata of a video, and only there', async () => {
  const video = (frames, metadata) => blob(box('ftyp', 'isom\0\0\0\0'), box('mdat', frames), box('moov', box('udta', metadata)));
  for (const entry of [box('\xa9xyz', '+48.8+002.2/'), box('loci', 'Paris'), 'com.apple.quicktime.location.ISO6709']) {
    assert.equal(await videoHasLocation(video('frames', entry)), true, entry);
    assert.equal(await videoHasLocation(video(entry, 'an encoder')), false, entry);
  }
  assert.equal(await videoHasLocation(new Blob([video('frames', ''), blob(box('uuid', 'other data'), box('uuid', '<exif:GPSLatitude>'))])), true);
});

test('an AVIF has metadata if it lists an Exif item', async () => {
  const avif = (item) => blob(box('ftyp', 'avif\0\0\0\0'), box('meta', box('infe', item)), box('mdat', 'pixels'));
  assert.deepEqual([await avifHasMetadata(avif('Exif')), await avifHasMetadata(avif('av01'))], [true, false]);
});

test('photos shrink, and long screenshots keep their width as far as a canvas allows', () => {
  const width = (...size) => Math.floor(size[0] * uploadScale({ width: size[0], height: size[1] }));
  assert.deepEqual([width(4096, 3072), width(800, 600), width(1440, 3200), width(1080, 12000), width(12000, 1080)], [2048, 800, 1440, 1080, 12000]);
  assert.equal(width(1080, 30000), 777);
});

test('only the fallback line of an attachment is hidden from the caption', () => {
  const arquivos = [{ id: 'ab12', nome: 'my plan.txt' }];
  const line = 'my plan.txt http://board/api/file/ab12/my%20plan.txt';
  const cases = [
    [`Look\n${line}`, 'Look'],
    ['Look\nmy plan.txt', 'Look'],
    [line, ''],
    ['my plan.txt\nis the one', 'my plan.txt\nis the one'],
    ['Edited by a client that dropped the line', 'Edited by a client that dropped the line'],
    [`my plan.txt\n${line}`, 'my plan.txt'],
    [`Get http://board/api/file/ab12/x today\n${line}`, 'Get http://board/api/file/ab12/x today'],
    [`${line} is outdated`, `${line} is outdated`],
  ];
  for (const [message, caption] of cases) assert.equal(captionOf({ message, arquivos }), caption);
});
