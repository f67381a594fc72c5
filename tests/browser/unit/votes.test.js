import assert from 'node:assert/strict';
import test from 'node:test';

import { mayCloseOrReopen, withVotes } from '../../../bulletin/roles/web/page/model/votes.js';

const WHERE = { channel: 'geral', seq: 3 };
const POST = { ...WHERE, enquete: { contagens: [1, 0], votantes: 1, votos: { ana: [1] } } };

test("a vote counts once, whether it or its event comes first, and also for a voter called 'constructor'", () => {
  const own = { ...WHERE, votes: { constructor: [2] } };
  const event = { ...own, counts: [1, 1], voters: 2 };
  const expected = { contagens: [1, 1], votantes: 2, votos: { ana: [1], constructor: [2] } };
  for (const events of [[own], [own, event], [event, own]]) assert.deepEqual(events.reduce(withVotes, POST).enquete, expected);
});

test('a vote that is taken back leaves no trace, and other posts stay the same', () => {
  assert.deepEqual(withVotes(POST, { ...WHERE, votes: { ana: [] } }).enquete, { contagens: [0, 0], votantes: 0, votos: {} });
  assert.equal(withVotes(POST, { ...WHERE, channel: 'outro', votes: { ana: [] } }), POST);
});

test('only the staff may reopen a poll that they have closed', () => {
  const users = [{ isAuthor: false, isStaff: true }, { isAuthor: true, isStaff: false }, { isAuthor: false, isStaff: false }];
  const allowed = (closed) => users.map((user) => mayCloseOrReopen(closed, user));
  assert.deepEqual(allowed({ encerrada: true }), [true, true, false]);
  assert.deepEqual(allowed({ encerrada: true, travada: true }), [true, false, false]);
});
