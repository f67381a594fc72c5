import assert from 'node:assert/strict';
import test from 'node:test';

import { load } from './page.js';

const { rememberName, withoutUsers } = await load('basics/storage', 'model/files');

const DAY_MS = 86_400_000;
const FILE = 'https://board/api/file/ab/lista%203.pdf';

test("removing the name from a file's address leaves the text around it", () => {
  const texts = ['[@](@)', '`@` ok', '<@>', '**@**', '_@_', '"@"', '(@)', '@,@', 'See @.', '@?', '@。これは', '|@|b|'];
  for (const name of ['bia', 'z%C3%A9', 'zé', 'Ana%20(7A)', "d'Ávila", 'ana.b_2']) {
    for (const text of texts) {
      const cleaned = (query) => withoutUsers(text.replaceAll('@', `${FILE}?user=${name}${query}`));
      assert.equal(cleaned(''), text.replaceAll('@', FILE));
      assert.equal(cleaned('&view=1'), text.replaceAll('@', `${FILE}?view=1`));
    }
  }
  assert.equal(withoutUsers(`${FILE}?user=Ana%20B.&view=1`), `${FILE}?view=1`);
});

test("the name's cookie is renewed daily, and replaces another user's", async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: 1000 * DAY_MS });
  const { mock } = t.mock.method(globalThis, 'fetch', async (_, { body }) => {
    globalThis.document.cookie = body;
    return { ok: true };
  });
  await rememberName('ana');
  await rememberName('ana');
  assert.equal(mock.callCount(), 1);
  t.mock.timers.tick(2 * DAY_MS);
  await rememberName('ana');
  assert.equal(mock.callCount(), 2);
  await rememberName('bia');
  assert.match(globalThis.document.cookie, /user=bia$/);
});
