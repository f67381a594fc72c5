import assert from 'node:assert/strict';
import test from 'node:test';

import { load } from './page.js';

const { blocks, linkMailAddresses, parts, shortened } =
  await load('model/formatting/markup', 'model/formatting/mail-links', 'model/formatting/shortening');

const PATH = 'a.b(c)/'.repeat(60);
const targets = (all) => all.flatMap((block) => parts(block, '')).flatMap(linkMailAddresses)
  .flatMap(({ href }) => href ?? []);

test('wherever a long post is cut, it links only to whole addresses', () => {
  for (const [filler, link] of [
    ['x ', ` https://example.org/${PATH}`],
    ['x ', ` [the report](https://example.org/${PATH})`],
    ['x ', ` forms.gle/${PATH}`],
    ['x ', `\n\`\`\`\ncurl https://example.org/${PATH}\n\`\`\`\n`],
    ['見て', 'https://example.com.br/abc'],
    ['見て', ':ana@example.com.br,'],
  ]) {
    const shownCounts = new Set();
    for (let length = 2400; length <= 3000; length += 6) {
      const all = blocks(`${filler.repeat(length / 2)}${link}${' y'.repeat(500)}`);
      const shown = targets(shortened(all));
      assert.deepEqual(shown, targets(all).slice(0, shown.length), `${length} ${link}`);
      shownCounts.add(shown.length);
    }
    assert.deepEqual([...shownCounts], [1, 0], link);
  }
});

test('a long word that is no address keeps its beginning', () => {
  assert.equal(shortened(blocks('x'.repeat(5000)))[0].text.length, 3000);
});
