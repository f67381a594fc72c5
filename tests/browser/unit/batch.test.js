// The opening batch: which reads it answers, and which are left to separate requests.

import assert from 'node:assert/strict';
import test from 'node:test';
import { fromBatch, loadInBatch } from '../../../bulletin/roles/web/page/api/batch.js';

const READS = [{ operation: 'settings', fields: {} }, { operation: 'unread', fields: {}, after: 0 }];
const line = (text) => `{"status":200,"reply":{"text":"${text}"}}\n`;
const textOf = async (outcome) => (await outcome)?.answer.text;

/** Answers the batch a byte at a time. */
function respond(t, text, status = 200) {
  const bytes = [...new TextEncoder().encode(text)].map((byte) => Uint8Array.of(byte));
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(globalThis, 'fetch', async () => new Response(ReadableStream.from(bytes), { status }));
}

test('a read of the same task joins the batch, and prefetched replies last for one load', async (t) => {
  respond(t, `{"cursor":"a:1"}\n${line('ajustes')}${line('olá')}${line('contas')}`);
  const loaded = loadInBatch('ana', 'a', READS, async (cursor) => {
    assert.equal(cursor, 'a:1');
    assert.equal(fromBatch('unread', { other: true }), undefined);
    assert.equal(await textOf(fromBatch('settings', {})), 'ajustes');
  });
  assert.equal(await textOf(fromBatch('history', {})), 'olá');
  await loaded;
  assert.equal(fromBatch('unread', {}), undefined);
});

test('a count is not taken from the batch after the settings were read again', async (t) => {
  respond(t, `{"cursor":"a:1"}\n${line('ajustes')}${line('contas')}`);
  await loadInBatch('ana', 'a', READS, async () => {
    await fromBatch('settings', {});
    assert.deepEqual([fromBatch('settings', {}), fromBatch('unread', {})], [undefined, undefined]);
  });
});

for (const [fault, text, status, wanted] of [
  ['a refusal', '{"erro":"nao_encontrado"}\n', 404, ''],
  ["a proxy's login page", '<html>\n</html>\n', 200, ''],
  ['a response that is cut short', '{"cursor":"a:1"}\nnull\n{"status":2', 200, 'a:1'],
]) {
  test(`reads are left to separate requests after ${fault}`, async (t) => {
    respond(t, text, status);
    const loaded = loadInBatch('ana', 'a', READS, async (cursor) => assert.equal(cursor, wanted));
    assert.equal(await fromBatch('history', {}), null);
    await loaded;
  });
}

/** Starts a batch whose lines, and whose probes' responses, the test delivers. */
async function startSlowBatch(t) {
  const batch = { probes: [] };
  const flush = () => new Promise(setImmediate);
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(globalThis, 'fetch', async (url, { signal }) => {
    if (url !== 'api/batch') return new Promise((resolve) => batch.probes.push(resolve));
    return new Response(new ReadableStream({
      start(stream) {
        batch.write = (text) => flush(stream.enqueue(new TextEncoder().encode(text)));
        signal.onabort = () => stream.error(signal.reason);
      },
    }));
  });
  batch.wait = (ms) => flush(t.mock.timers.tick(ms));
  batch.answerProbes = (status) => flush(batch.probes.forEach((resolve) => resolve(new Response(null, { status }))));
  loadInBatch('ana', 'a', READS, async (cursor) => (batch.cursor = cursor));
  fromBatch('history', {}).then((outcome) => (batch.history = outcome && outcome.answer.text));
  await flush();
  return batch;
}

for (const cursor of ['', 'a:1']) {
  test(`a batch that stalls ${cursor ? 'after' : 'before'} its cursor is given up within 2 s`, async (t) => {
    const batch = await startSlowBatch(t);
    if (cursor) await batch.write(`{"cursor":"${cursor}"}\n`);
    await batch.wait(1999);
    await batch.answerProbes(200);
    assert.deepEqual([batch.cursor, batch.history], [cursor, null]);
  });
}

test('a batch is kept while other requests are as slow, or refused', async (t) => {
  const batch = await startSlowBatch(t);
  await batch.wait(3000);
  await batch.write('{"cursor":"a:1"}\n');
  await batch.answerProbes(200);
  await batch.wait(3000);
  await batch.answerProbes(503);
  await batch.write(line('ajustes'));
  await batch.wait(3000);
  await batch.write(line('olá'));
  assert.deepEqual([batch.cursor, batch.history, batch.probes.length], ['a:1', 'olá', 2]);
});
