import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';

import { durationLimit, record } from '../../../bulletin/roles/web/page/features/voice/recorder.js';
import { durationInName, formatDuration, recordingName }
  from '../../../bulletin/roles/web/page/model/recordings.js';

globalThis.document = Object.assign(new EventTarget(), { hidden: false });

/** Gives the fake browser wake locks, and returns those that are held. */
function fakeWakeLocks(context) {
  const held = new Set();
  navigator.wakeLock = {
    async request(type) {
      const lock = { type, release: async () => held.delete(lock) };
      held.add(lock);
      return lock;
    },
  };
  context.after(() => delete navigator.wakeLock);
  return held;
}

function setHidden(hidden) {
  globalThis.document.hidden = hidden;
  globalThis.document.dispatchEvent(new Event('visibilitychange'));
}

/** Starts a recording in a fake browser. `ready` resolves once it runs. */
function start({ types = ['audio/webm'], isSecure = true, refusal, sound = 'opus', secondsMax = 300 } = {}) {
  const track = { isLive: false, stop: () => (track.isLive = false) };
  globalThis.isSecureContext = isSecure;
  navigator.mediaDevices = {
    async getUserMedia() {
      if (refusal) throw new DOMException('', refusal);
      track.isLive = true;
      return { getTracks: () => [track] };
    },
  };
  globalThis.MediaRecorder = class {
    static isTypeSupported = (type) => types.includes(type);
    start = () => (this.state = 'recording');
    stop = () => setTimeout(() => {
      this.ondataavailable({ data: new Blob([sound]) });
      this.onstop();
    });
  };
  const stopper = new AbortController();
  let started;
  const ready = new Promise((resolve) => (started = resolve));
  return { track, stopper, ready, done: record({ signal: stopper.signal, secondsMax, started }) };
}

test('a name gives the length back, and other names give none', () => {
  for (let seconds = 1; seconds <= 300; seconds += 1) {
    assert.equal(durationInName(recordingName('Voz', seconds, 'ogg')), seconds);
  }
  assert.equal(durationInName('aula (2).ogg'), 0);
  assert.deepEqual([0, 59.9, 600, 3661].map(formatDuration), ['0:00', '0:59', '10:00', '1:01:01']);
});

test('the microphone is released before the file is ready, and Ogg is preferred', async () => {
  const { track, stopper, ready, done } = start({ types: ['audio/webm', 'audio/ogg'] });
  await ready;
  assert.ok(track.isLive);
  stopper.abort();
  assert.ok(!track.isLive);
  assert.equal((await done).type, 'audio/ogg');
});

test('a microphone that is granted after a cancellation is released', async () => {
  const { track, stopper, done } = start();
  stopper.abort();
  assert.deepEqual([await done, track.isLive], [null, false]);
});

test('a recording ends at its limit, which a low limit for files shortens', async () => {
  const { track, done } = start({ secondsMax: 0.001 });
  assert.deepEqual([await (await done).text(), track.isLive], ['opus', false]);
  assert.deepEqual([undefined, 25e6, 1e6, 0].map((bytes) => durationLimit(bytes)), [300, 300, 200, 0]);
});

test('the screen stays on during a recording, also after the page was hidden', async (context) => {
  const held = fakeWakeLocks(context);
  const { stopper, ready, done } = start();
  await ready;
  const types = () => [...held].map(({ type }) => type);
  const first = types();
  held.clear(); // as browsers do for a hidden page
  setHidden(true);
  setHidden(false);
  const second = types();
  stopper.abort();
  await done;
  setHidden(false);
  await setImmediate();
  assert.deepEqual([first, second, types()], [['screen'], ['screen'], []]);
});

test('the wake lock is released after a failure, the limit, or a cancellation', async (context) => {
  const held = fakeWakeLocks(context);
  await assert.rejects(start({ refusal: 'NotAllowedError' }).done, { code: 'denied' });
  await start({ secondsMax: 0.001 }).done;
  const { stopper, done } = start();
  stopper.abort();
  await done;
  await setImmediate();
  assert.equal(held.size, 0);
});

test('a refused wake lock does not stop the recording', async (context) => {
  fakeWakeLocks(context);
  navigator.wakeLock.request = () => Promise.reject(new DOMException('', 'NotAllowedError'));
  const warn = context.mock.method(console, 'warn', () => {});
  assert.equal(await (await start({ secondsMax: 0.001 }).done).text(), 'opus');
  assert.equal(warn.mock.callCount(), 1);
});

test('each failure names its cause', async () => {
  for (const [code, browser] of Object.entries({
    insecure: { isSecure: false },
    unsupported: { types: [] },
    noFiles: { secondsMax: 0 },
    denied: { refusal: 'NotAllowedError' },
    missing: { refusal: 'NotFoundError' },
    failed: { refusal: 'NotReadableError' },
    empty: { sound: '', secondsMax: 0.001 },
  })) {
    const { track, done } = start(browser);
    await assert.rejects(done, { code });
    assert.ok(!track.isLive);
  }
});
