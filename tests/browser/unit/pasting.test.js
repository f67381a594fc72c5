import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { LOOSE_ACCENT, repair } from '../../../bulletin/roles/web/page/model/pasting/repair.js';

test('pasted text is repaired as in the interactive chat', () => {
  const cases = JSON.parse(readFileSync(new URL('../../support/pasting_cases.json', import.meta.url)));
  for (const { name, pasted, before, text, loose = false } of cases) {
    assert.equal(repair(pasted, before), text, name);
    assert.equal(LOOSE_ACCENT.test(text), loose, name);
  }
});
