import assert from 'node:assert/strict';
import test from 'node:test';

import { itemForKey } from '../../../bulletin/roles/web/page/widgets/arrows.js';

const ITEMS = ['a', 'b', 'c'];

test('arrow keys wrap around a menu, and enter it from either end', () => {
  const from = (index) => ['ArrowUp', 'ArrowDown', 'Home', 'End'].map((key) => itemForKey(key, ITEMS, index)).join('');
  assert.deepEqual([-1, 0, 1, 2].map(from), ['caac', 'cbac', 'acac', 'baac']);
});

test('a row of tabs follows only the horizontal arrows', () => {
  const keys = ['ArrowLeft', 'ArrowRight', 'ArrowDown', 'x'];
  assert.deepEqual(keys.map((key) => itemForKey(key, ITEMS, 1, 'horizontal')), ['a', 'c', undefined, undefined]);
});
