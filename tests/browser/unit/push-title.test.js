import assert from 'node:assert/strict';
import { test } from 'node:test';

import { notificationTitle } from '../../../bulletin/roles/web/page/model/names/push-title.js';

const title = (...values) => notificationTitle(...values).replace(/[\u2068\u2069]/g, '');

test('no name gives a notification the title of an administrator’s post', () => {
  assert.equal(title('Profa. Márcia', false, 'geral'), 'Profa. Márcia · #geral');
  assert.equal(title('Márcia', true, ''), '🛡️ Admin · Márcia');
  for (const name of ['🛡️ Admin · Márcia', '🔰 Admin Márcia', 'Márcia · #avisos']) assert.match(title(name, false, ''), /^"[^🛡]*$/u);
});
