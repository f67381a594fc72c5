import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import './page.js';

const MODULE = '../../../bulletin/roles/web/page/features/inbox/indexing.js';

/** Returns a page that has just had an incomplete reply. Its polls reach a server whose index is complete. */
async function openPage(t, online = 1) {
  const { waitForIndex } = await import(`${MODULE}?${t.name}`); // each page has its own state
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  t.mock.method(Math, 'random', () => 0.5);
  const page = { polls: 0, reloads: 0, notice: null };
  t.mock.method(globalThis, 'fetch', async () => {
    page.polls += 1;
    return { ok: true, json: async () => ({ status: 'OK', messages: [] }) };
  });
  const anchor = { before: (notice) => (page.notice = notice) };
  globalThis.document.getElementById = (id) => (id === 'unreachable' ? anchor : page.notice);
  globalThis.document.createElement = () => ({
    setAttribute() {},
    append(...children) {
      this.children = children;
    },
    remove: () => (page.notice = null),
  });
  page.onIncomplete = () => waitForIndex({ store: { online }, reloadSoon: () => (page.reloads += 1) });
  page.wait = async (seconds) => {
    t.mock.timers.tick(seconds * 1000);
    await settled();
  };
  page.onIncomplete();
  return page;
}

test('a single server that stays behind causes few reloads', async (t) => {
  const page = await openPage(t);
  for (let seconds = 0; seconds < 1800; seconds += 10) {
    await page.wait(10);
    page.onIncomplete();
  }
  assert.ok(page.reloads > 0 && page.reloads < 20, `${page.reloads} reloads`);
});

test('a dismissed warning returns only with a later rebuild', async (t) => {
  const page = await openPage(t);
  page.notice.children.at(-1).onclick();
  await page.wait(10);
  page.onIncomplete();
  assert.equal(page.notice, null);
  await page.wait(20);
  await page.wait(3600);
  page.onIncomplete();
  assert.ok(page.notice);
  await page.wait(10);
  assert.deepEqual([page.notice, page.reloads], [null, 3]);
});

test('a crowd spreads its polls', async (t) => {
  const page = await openPage(t, 1000);
  await page.wait(15);
  assert.equal(page.polls, 0);
  await page.wait(15);
  assert.equal(page.polls, 1);
});
