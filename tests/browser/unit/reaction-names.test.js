import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { labelChip } from '../../../bulletin/roles/web/page/features/conversation/reaction-names.js';

const POST = { channel: 'geral', seq: 3, clock: 9, reacoes: { '👍': ['bia'] }, contagens_reacoes: { '👍': 40 } };

test('names are fetched once for a resting pointer, and not for one that passes or presses', async (t) => {
  globalThis.window = globalThis;
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const fetch = t.mock.method(globalThis, 'fetch', async () =>
    Response.json({ status: 'OK', messages: [POST] }));
  /** Hovers over a newly rendered button, as after each reaction of another user. */
  const hover = async (duration) => {
    const chip = { isConnected: true, setAttribute() {} };
    labelChip(chip, POST, '👍');
    chip.onpointermove({ pointerType: 'mouse' });
    t.mock.timers.tick(duration);
    await settled();
    return chip;
  };
  (await hover(100)).onpointerleave();
  (await hover(100)).onpointerdown();
  (await hover(1000)).onpointerleave();
  assert.equal(fetch.mock.callCount(), 0);
  await hover(1000);
  await hover(1000);
  assert.equal(fetch.mock.callCount(), 1);
});
