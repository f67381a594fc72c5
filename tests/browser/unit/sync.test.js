import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { Posts } from '../../../bulletin/roles/web/page/model/posts.js';
import { backOff, retryDelay, retryNow } from '../../../bulletin/roles/web/page/api/backoff.js';
import { coalesced } from '../../../bulletin/roles/web/page/basics/coalesced.js';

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

test('reloaded posts replace their range and fill its gaps, and expired posts are dropped', () => {
  const page = (message, ...numbers) => numbers.map((seq) => ({ type: 'channel', seq, message }));
  const posts = new Posts();
  posts.newest({ messages: page('old', 2, 3, 4, 6, 7), more: true });
  posts.replace(4, 6, page('new', 4, 5, 6), 2);
  assert.deepEqual(posts.items, [...page('old', 3), ...page('new', 4, 5, 6), ...page('old', 7)]);
  assert.equal(posts.atStart, true);
});

test('retries spread out, grow, and never wait much longer than the board asks or eight seconds', (t) => {
  const range = (seconds, failures) => [0, 1].map((chance) => {
    t.mock.method(Math, 'random', () => chance);
    return retryDelay(seconds, failures);
  });
  assert.deepEqual([range(1, 0), range(1, 2), range(1, 100), range(60, 3)], [[500, 1500], [2000, 6000], [4000, 12000], [30000, 90000]]);
});

test('a retry does not wait once the connection is back', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const retry = t.mock.fn();
  backOff(1, 5).then(retry);
  await settled();
  assert.equal(retry.mock.callCount(), 0);
  retryNow();
  await settled();
  assert.equal(retry.mock.callCount(), 1);
});
