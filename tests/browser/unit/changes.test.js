import assert from 'node:assert/strict';
import test from 'node:test';

import { targetOf, withChanges } from '../../../bulletin/roles/web/page/model/pending.js';

const POST = { channel: 'geral', seq: 3, message: 'a', enquete: { contagens: [0, 0], votantes: 0, votos: {} } };
const change = (operation, fields, post = POST) => ({ operation, target: targetOf(post), fields });

test('the latest change wins, also if the post already has it', () => {
  const changes = [
    change('edit', { message: 'b' }), change('edit', { message: 'c' }),
    change('vote', { options: [1] }), change('vote', { options: [2] }),
    change('react', { emoji: '👍' }), change('react', { emoji: '🎉' }), change('react', { emoji: '👍', remove: true }),
    change('resolve', { remove: false }),
  ];
  const shown = withChanges(POST, changes, 'ana');
  assert.deepEqual([shown.message, shown.enquete.contagens, shown.reacoes, shown.resolved], ['c', [0, 1], { '🎉': ['ana'] }, true]);
  assert.deepEqual(withChanges(shown, changes, 'ana'), shown);
});

test('a deleted post, and one with the same number elsewhere, stay as they are', () => {
  const changes = [change('edit', { message: 'b' }), change('edit', { message: 'b' }, { dst: 'bia', seq: 3 })];
  for (const post of [{ ...POST, deleted: true }, { ...POST, channel: 'outro' }, { dst: 'ana', seq: 3 }]) assert.equal(withChanges(post, changes, 'ana'), post);
});

test("a question's state follows the last change of it, and an edit or a deletion is marked as pending", () => {
  const [resolved, open] = [{ resolved: true, accepted: 4, accepted_by: 'asker' }, { resolved: false, accepted: 0, accepted_by: undefined }];
  const [edit, deletion] = [change('edit', { message: 'b' }), change('delete', {})];
  for (const [each, expected] of [
    [{ ...change('accept', { seq: 5 }), role: 'staff' }, { accepted: 5, accepted_by: 'staff' }],
    [change('accept', { remove: true }), open],
    [change('resolve', { remove: true }), open],
    [change('keep_waiting', {}), open],
    [change('follow', { remove: true }), {}],
    [edit, { message: 'b', pending: edit }],
    [deletion, { pending: deletion }],
  ]) assert.deepEqual(withChanges({ ...POST, ...resolved }, [each], 'ana'), { ...POST, ...resolved, ...expected });
  assert.equal(withChanges(POST, [change('accept', { seq: 5 })], 'ana').resolved, true);
});
