import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { Posts } from '../../../bulletin/roles/web/page/posts.js';
import { coalesced } from '../../../bulletin/roles/web/page/sync/refresher.js';

test('requests during a run lead to exactly one more run', async () => {
  const running = [];
  const request = coalesced(() => new Promise((finish) => running.push(finish)));
  request();
  await settled();
  const later = [request(), request()];
  await settled();
  assert.equal(running.length, 1);
  running[0]();
  await settled();
  running[1]();
  await Promise.all(later);
  assert.equal(running.length, 2);
});

test('a failed run is reported, and the next one runs', async () => {
  const outcomes = [() => Promise.reject(new Error('refused')), async () => 'done'];
  const request = coalesced(() => outcomes.shift()());
  await assert.rejects(request(), /refused/);
  assert.equal(await request(), 'done');
});

test('posts that were read again replace their range, fill its gaps, and drop what has expired', () => {
  const page = (message, ...numbers) => numbers.map((seq) => ({ type: 'channel', seq, message }));
  const posts = new Posts();
  posts.newest({ messages: page('old', 2, 3, 4, 6, 7), more: true });
  posts.replace(4, 6, page('new', 4, 5, 6), 2);
  assert.deepEqual(posts.items, [...page('old', 3), ...page('new', 4, 5, 6), ...page('old', 7)]);
  assert.equal(posts.atStart, true);
});
