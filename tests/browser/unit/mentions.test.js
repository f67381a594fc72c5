import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';

import { timesCalled } from '../../../bulletin/roles/web/page/model/formatting/markup.js';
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

test('the name of a removed user does not capture @todos', () => {
  const names = ['ana', 'todos'];
  setDisplayNames({ ana: 'ana', todos: 'todos' }, new Set(['todos']));
  assert.deepEqual([timesCalled('@todos', 'ana', names, true), timesCalled('@todos', 'todos', names)], [1, 0]);
});
