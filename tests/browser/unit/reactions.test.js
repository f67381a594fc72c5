import assert from 'node:assert/strict';
import test from 'node:test';

import { reactionCount, withReactions } from '../../../bulletin/roles/web/page/model/reactions.js';

const TARGET = { channel: 'geral', seq: 3 };
const SUMMARY = { ...TARGET, reacoes: { '👍': ['bia'], '❤': ['caio'] }, contagens_reacoes: { '👍': 40, '❤': 2 } };
const after = (...events) => events.reduce((post, event) => withReactions(post, { ...TARGET, added: {}, removed: {}, ...event }), SUMMARY);
const shown = (post) => Object.fromEntries(Object.keys(post.reacoes ?? {}).map((emoji) => [emoji, reactionCount(post, emoji)]));

test('an event that the summary already includes changes no count', () => {
  const counts = SUMMARY.contagens_reacoes;
  assert.deepEqual(shown(after({ added: { '👍': ['davi'] }, removed: { '❤': ['eva'] }, counts })), counts);
});

test('an event that is older than the summary is corrected by the next', () => {
  const counts = SUMMARY.contagens_reacoes;
  const older = { added: { '🎉': ['davi'] }, counts: { '👍': 40, '🎉': 1 } };
  assert.deepEqual(shown(after(older, { added: { '❤': ['caio', 'eva'] }, removed: { '🎉': ['davi'] }, counts })), counts);
});

test('an own reaction counts once, whether its confirmation or its event comes first', () => {
  const own = { added: { '❤\ufe0f': ['ana'] } };
  const event = { ...own, counts: { '👍': 40, '❤\ufe0f': 3 } };
  for (const order of [[own], [own, event], [event, own]]) assert.deepEqual(shown(after(...order)), event.counts);
  const undo = { removed: own.added };
  assert.equal(shown(after(event, undo, undo))['❤\ufe0f'], 2);
});

test('an emoji stays until its unlisted users have gone too', () => {
  const listed = { removed: { '❤': ['caio'] }, counts: { '👍': 40, '❤': 1 } };
  assert.deepEqual(shown(after(listed)), listed.counts);
  assert.deepEqual(shown(after(listed, { removed: { '❤': ['eva'] }, counts: { '👍': 40 } })), { '👍': 40 });
});

test('the last reaction leaves no trace, and a deleted post or another one stays the same', () => {
  const [post, event] = [{ ...TARGET, reacoes: { '❤️': ['Zé Sá'] } }, { ...TARGET, added: {}, removed: { '❤': ['Zé Sá'] } }];
  assert.deepEqual(withReactions(post, event), { ...TARGET, reacoes: undefined });
  for (const fields of [{ deleted: true }, { seq: 4 }, { channel: 'geral 2' }, { dst: 'Zé Sá' }]) {
    assert.deepEqual(withReactions({ ...post, ...fields }, event), { ...post, ...fields });
  }
});
