import assert from 'node:assert/strict';
import { test } from 'node:test';

import { groupLabel, notificationTitle } from '../../../bulletin/roles/web/page/model/names/push-title.js';

const title = (...values) => notificationTitle(...values).replace(/[\u2068\u2069]/g, '');

test('no name gives a notification the title of an administrator’s post', () => {
  assert.equal(title('Profa. Márcia', false, 'geral'), 'Profa. Márcia · #geral');
  assert.equal(title('Márcia', true, ''), '🛡️ Admin · Márcia');
  for (const name of ['🛡️ Admin · Márcia', '🛡️ Márcia', '🔰 Admin Márcia', 'Márcia · #avisos']) assert.match(title(name, false, ''), /^"[^🛡]*$/u);
  assert.equal(title('Ad🛡min', false, 'ａｄｍｉｎ'), '"Ad\ufffdmin" · #"ａｄｍｉｎ"');
});

test('a group is called after three of its members', () => {
  const labels = [['A', 'B', 'C'], ['A', 'B', 'C', 'D']].map(groupLabel);
  assert.deepEqual(labels.map((label) => label.replace(/\u2068(.)\u2069/g, '<$1>')), ['👥 <A>, <B>, <C>', '👥 <A>, <B>, <C>, …']);
});
