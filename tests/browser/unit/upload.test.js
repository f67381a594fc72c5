import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import test from 'node:test';

import { upload } from '../../../bulletin/roles/web/page/api/upload.js';

const PIECE = 98304;

/**
 * Uploads to a fake board, without the pauses between attempts.
 * @param {import('node:test').TestContext} t
 * @param {{size: number, slice: (start: number, end: number) => Blob}} content
 * @param {(body: ArrayBuffer) => Response | void} intercept may answer in the board's place, or throw
 * @returns {Promise<{stored: Buffer, delays: number}>}
 */
async function send(t, content, intercept = () => {}) {
  const stored = Buffer.alloc(content.size);
  let delays = 0;
  t.mock.method(performance, 'now', () => 0);
  t.mock.method(globalThis, 'setTimeout', (resume, duration) => duration <= 12000 && setImmediate(resume));
  t.mock.method(globalThis, 'fetch', async (address, { body }) => {
    const response = intercept(body);
    if (response) return response;
    stored.set(new Uint8Array(body), (Number(new URLSearchParams(address.split('?')[1]).get('part')) - 1) * PIECE);
    return Response.json({ status: 'OK' });
  });
  try {
    await upload('ana', content, { wanted: () => delays < 100, started() {}, told() {}, delayed: () => (delays += 1) });
  } finally {
    t.mock.restoreAll();
  }
  return { stored, delays };
}

const tooLarge = () => new Response('<h1>Too large</h1>', { status: 413 });
const tooLargeInJson = () => Response.json({ message: 'Too large' }, { status: 413 });

function disconnect() {
  throw new TypeError('connection closed');
}

test('files of sizes around a piece and a chunk arrive whole', async (t) => {
  for (const size of [0, 1, PIECE - 1, PIECE, PIECE + 1, 3 * PIECE, 25 * PIECE, 25 * PIECE + 1]) {
    const bytes = randomBytes(size);
    assert.ok((await send(t, new Blob([bytes]))).stored.equals(bytes));
  }
});

test('chunks soon stay below the limit of a reverse proxy', async (t) => {
  const bytes = randomBytes(80 * PIECE);
  for (const refuse of [tooLarge, tooLargeInJson, disconnect]) {
    for (const pieces of [1, 2, 5, 9]) {
      const { stored, delays } = await send(t, new Blob([bytes]), (body) => (body.byteLength > pieces * PIECE ? refuse() : undefined));
      assert.ok(stored.equals(bytes));
      assert.equal(delays, 2);
    }
  }
});

test('the upload fails if a reverse proxy refuses a single piece', async (t) => {
  await assert.rejects(send(t, new Blob([randomBytes(PIECE)]), tooLarge), { code: 'grande_demais' });
});

test('the upload fails if the file changes and the browser reads on, as Firefox does', async (t) => {
  const original = randomBytes(20 * PIECE);
  const edited = Buffer.from(original);
  edited[2 * PIECE] ^= 1;
  for (const changed of [edited, randomBytes(original.length), original.subarray(0, 9 * PIECE), original.subarray(0, -1)]) {
    let bytes = original;
    const file = { size: original.length, slice: (start, end) => new Blob([bytes.subarray(start, end)]) };
    const change = (body) => {
      if (body.byteLength > 2 * PIECE) bytes = changed;
    };
    await assert.rejects(send(t, file, change), { name: 'NotReadableError' });
  }
});
