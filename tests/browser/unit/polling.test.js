// The polls that stand in for a silent event stream, and what they cost.

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { load } from './page.js';

const [sources, channels] = [[], []];
Object.assign(globalThis, {
  BroadcastChannel: class {
    number = channels.push(this);
    postMessage = (data) => channels.forEach((other) => other === this || other.onmessage({ data }));
  },
  EventSource: class extends EventTarget {
    number = sources.push(this);
    close() {}
  },
});
const { Stream } = await load('api/stream');

/** Opens tabs. Returns their messages, and a function that lets time pass and counts the polls. */
function setUp(t, tabs = 1) {
  sources.length = channels.length = 0;
  globalThis.document.hidden = false;
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'] });
  let index = 0;
  const { mock } = t.mock.method(globalThis, 'fetch', async (url) => ({
    ok: true,
    json: async () => ({
      status: 'OK', cursor: `a:${++index}`, complete: url.includes('cursor'), deliveries: [],
    }),
  }));
  const received = Array.from({ length: tabs }, () => []);
  for (const messages of received) new Stream('ana', (message) => messages.push(message));
  const pollsIn = async (seconds, each = () => {}) => {
    mock.resetCalls();
    for (let second = 0; second < seconds; second += 1) {
      each(second);
      t.mock.timers.tick(1000);
      await settled();
    }
    return mock.callCount();
  };
  return { received, pollsIn };
}

const keepAlive = (second) =>
  second % 10 || sources.at(-1).dispatchEvent(Object.assign(new Event('alive'), { data: '{}' }));

test('a page polls only while its stream is silent', async (t) => {
  const { pollsIn } = setUp(t);
  assert.equal(await pollsIn(60, keepAlive), 0);
  assert.ok((await pollsIn(60)) > 5);
  assert.equal(await pollsIn(60, keepAlive), 0);
});

test('tabs share their polls, stay online, and rarely retry the stream', async (t) => {
  const { received, pollsIn } = setUp(t, 3);
  const polls = await pollsIn(600);
  assert.ok(polls > 85 && polls < 130, `${polls} polls`);
  assert.ok(sources.length > 3 && sources.length < 10, `${sources.length} streams`);
  for (const messages of received) {
    const [before, last] = messages.filter(({ kind }) => kind === 'changes').slice(-2);
    assert.equal(last.data.since, before.data.cursor);
    assert.ok(messages.every(({ kind }) => kind !== 'lost'));
  }
  globalThis.document.hidden = true;
  assert.ok((await pollsIn(600)) < 28);
});

test('a polling page notices an outage and its end', async (t) => {
  const { received: [messages], pollsIn } = setUp(t);
  await pollsIn(10);
  const outage = t.mock.method(globalThis, 'fetch', async () => Promise.reject(new TypeError('offline')));
  await pollsIn(300);
  assert.deepEqual([messages.at(-1).kind, outage.mock.callCount() < 25], ['lost', true]);
  outage.mock.restore();
  await pollsIn(40);
  assert.equal(messages.findLast(({ kind }) => kind !== 'build').kind, 'changes');
});
