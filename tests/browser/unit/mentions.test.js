import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';

import { blocks, partsFor, timesCalled } from '../../../bulletin/roles/web/page/model/formatting/markup.js';
import { setDisplayNames } from '../../../bulletin/roles/web/page/model/names/directory.js';

const TABLE = JSON.parse(readFileSync(new URL('../../support/mention_cases.json', import.meta.url)));

test('the page finds the same mentions of users and of everybody as the board', () => {
  for (const { text, users, everyone, people: extra } of TABLE.cases) {
    const people = Object.entries({ ...TABLE.people, ...extra });
    setDisplayNames(Object.fromEntries(people.map(([user, shown]) => [user, shown || user])));
    const names = people.map(([user]) => user);
    assert.deepEqual(names.filter((user) => timesCalled(text, user, names)).sort(), [...users].sort(), text);
    assert.equal(timesCalled(text, 'stranger', names, true) > 0, everyone, text);
    assert.equal(timesCalled(text, 'stranger', names, false), 0, text);
  }
});

test("the page finds the same handles as the board, and marks them as the reader's if the post mentions her", () => {
  for (const { text, handles, users, people: extra } of TABLE.handle_cases) {
    const people = Object.entries({ ...TABLE.people, ...extra });
    setDisplayNames(Object.fromEntries(people.map(([user, shown]) => [user, shown || user])));
    for (const mentions of [users, [...users, 'bia']]) {
      const parts = blocks(text).flatMap(partsFor('bia', people.map(([user]) => user), false, mentions, TABLE.handles));
      const found = parts.filter(({ handle }) => handle);
      assert.deepEqual([...new Set(found.map(({ handle }) => handle))], handles, text);
      assert.ok(found.every(({ mention = false }) => mention === mentions.includes('bia')), text);
    }
  }
});

test('handles are completed after people, but first once they are typed in full', async () => {
  const { load } = await import('./page.js');
  const { suggest } = await load('features/composer/suggestions');
  const people = ['ona', 'onb', 'onc', 'ond', 'one', 'oncalla'];
  setDisplayNames(Object.fromEntries(people.map((user) => [user, user])));
  const sources =
    { people: () => people, recent: () => [], mayMentionAll: () => true, handles: () => ['design', 'oncall'] };
  const offered = (typed) => suggest(typed, sources).suggestions.map(({ text }) => text);
  assert.deepEqual(offered('@').slice(3), ['@design', '@oncall', '@all']);
  assert.deepEqual([offered('@on').at(-1), offered('@oncall')], ['@oncall', ['@oncall', '@oncalla']]);
});

test('the name of a removed user does not capture @todos', () => {
  const names = ['ana', 'todos'];
  setDisplayNames({ ana: 'ana', todos: 'todos' }, new Set(['todos']));
  assert.deepEqual([timesCalled('@todos', 'ana', names, true), timesCalled('@todos', 'todos', names)], [1, 0]);
});
