// People whose names begin each other, or need escaping, use one browser.

import assert from 'node:assert/strict';
import test from 'node:test';

import { load, newStore } from './page.js';

const { DraftStorage, Drafts, Edits, Outbox, erase, erasedAmong, fileAddress, local, unsavedPositions } = await load(
  'basics/storage', 'model/names/erased', 'state/file-address', 'state/unread/requests',
  'state/writing/drafts', 'state/writing/draft-storage', 'state/writing/edits', 'state/writing/outbox');

const PEOPLE = ['Zé', 'Zé Sá', 'Zé/Sá', 'Zé Sá & Cia; 100%'];
const PLACE = '#Dúvidas 1';

const newOutbox = (user) => new Outbox(user, { send: () => new Promise(() => {}) });

/** Returns the texts that a person's new page finds. */
const textsOf = (user) => {
  const drafts = new DraftStorage(local, user);
  return [...drafts.places().map((place) => drafts.read(place)), ...newOutbox(user).entries()].map(({ text }) => text);
};

test('everybody finds only their own texts, and takes only those along', (t) => {
  t.mock.method(globalThis, 'setTimeout', () => 0);
  for (const user of PEOPLE) {
    new Drafts(user, { isThreaded: () => true, changed() {} }).chooseAudience('#Outro', 'anonymous');
    new DraftStorage(local, user).write(PLACE, { text: `draft of ${user}` });
    newOutbox(user).add({ text: `post of ${user}` });
    new Edits(user).set({ draft: PLACE, text: user });
  }
  for (const user of PEOPLE) {
    assert.deepEqual(new Edits(user).all(), [{ draft: PLACE, text: user }]);
    assert.deepEqual(textsOf(user), [`draft of ${user}`, `post of ${user}`]);
    erase(user);
    assert.deepEqual(textsOf(user), []);
  }
  assert.deepEqual(local.keys('audience/'), []);
});

test('an unsaved read position has the whole name of its channel', () => {
  const store = newStore(0);
  store.unread.positions.advance(PLACE, 5);
  assert.equal(unsavedPositions(store), '- 0 5 Dúvidas 1');
});

test("the board's fingerprint of a name finds only that name", () => {
  assert.deepEqual(erasedAmong([...PEOPLE, 'zé sá'], { fingerprints: [0x8cfdff80] }), ['Zé Sá']);
});

test("a file's address or the cookie has the whole name", () => {
  for (const user of PEOPLE) {
    const address = () => new URL(fileAddress({ id: 'a'.repeat(32), nome: 'a.txt' }, user), globalThis.location);
    local.set('name', 'somebody else');
    assert.equal(address().searchParams.get('user'), user);
    local.set('name', user);
    assert.equal(address().search, '');
    assert.equal(decodeURIComponent(globalThis.document.cookie.split(';')[0].split('=')[1]), user);
  }
});
