import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';

import { splitMention } from '../../../bulletin/roles/web/page/model/formatting/mention.js';
import { setDisplayNames } from '../../../bulletin/roles/web/page/model/names/directory.js';

const TABLE = JSON.parse(readFileSync(new URL('../../support/reply_mention_cases.json', import.meta.url)));

test('the page hides the same mention as a server', () => {
  setDisplayNames(TABLE.display_names);
  for (const { text, author, mentions, hidden } of TABLE.cases) {
    assert.deepEqual(splitMention(text, author, { mencoes: mentions }), [hidden, text.slice(hidden.length)]);
  }
});

test('the mention that a server reports needs neither a directory nor the author', () => {
  setDisplayNames({});
  for (const { text, hidden } of TABLE.cases) {
    for (const author of [undefined, '(erased)']) {
      assert.equal(splitMention(text, author, { mencoes: [], mencao_resposta: hidden })[0], hidden);
    }
  }
});
