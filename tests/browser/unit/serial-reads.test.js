import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { Refused, Unavailable } from '../../../bulletin/roles/web/page/api/ask.js';
import { serialReads } from '../../../bulletin/roles/web/page/api/serial-reads.js';

/** Each text that is typed supersedes the earlier ones. The test settles the requests in `sent`. */
function dialog(t) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const [status, sent] = [{ textContent: '' }, []];
  const ask = serialReads(status);
  let latest;
  const type = (text) => {
    latest = text;
    return ask(() => new Promise((resolve, reject) => sent.push({ text, resolve, reject })), () => text === latest);
  };
  const sentAfter = async (duration) => {
    await settled();
    t.mock.timers.tick(duration);
    await settled();
    return sent.map(({ text }) => text);
  };
  return { status, sent, type, sentAfter };
}

test('of the requests that wait for the one in flight, only the latest is sent', async (t) => {
  const { sent, type, sentAfter } = dialog(t);
  const answers = [];
  for (const text of ['e', 'ex', 'exam']) {
    answers.push(type(text));
    assert.deepEqual(await sentAfter(0), ['e']);
  }
  sent[0].resolve('many');
  assert.deepEqual(await sentAfter(0), ['e', 'exam']);
  sent[1].resolve('few');
  assert.deepEqual(await Promise.all(answers), [null, null, 'few']);
});

test('an overload is reported and retried, a new request skips the delay, and a refusal is final', async (t) => {
  const { status, sent, type, sentAfter } = dialog(t);
  type('ex');
  await settled();
  sent[0].reject(new Unavailable(1));
  assert.deepEqual(await sentAfter(1500), ['ex', 'ex']);
  assert.notEqual(status.textContent, '');
  sent[1].reject(new Unavailable(1));
  const answer = type('exam');
  assert.deepEqual(await sentAfter(0), ['ex', 'ex', 'exam']);
  sent[2].reject(new Refused({}));
  await assert.rejects(answer, Refused);
  assert.equal((await sentAfter(60000)).length, 3);
});

test('a stalled request delays the next one only briefly', async (t) => {
  const { type, sentAfter } = dialog(t);
  type('ex');
  await settled();
  type('exam');
  assert.deepEqual(await sentAfter(5000), ['ex', 'exam']);
});
