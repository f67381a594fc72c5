import assert from 'node:assert/strict';
import test from 'node:test';

import { load } from './page.js';

const { applySharedChoice, chooseShared, wasEverShared } = await load('basics/shared-computer');

test('unticking makes a login ordinary again, unless somebody has used the computer as a shared one', () => {
  for (const logsIn of [false, true]) {
    chooseShared(true);
    assert.equal(wasEverShared(), true);
    if (logsIn) applySharedChoice();
    chooseShared(false);
    assert.equal(wasEverShared(), logsIn);
  }
});
