// How replies and events change the store, and what it tells the views.

import assert from 'node:assert/strict';
import test from 'node:test';

import { range } from './board.js';
import { load, message, newStorage, newStore, post, reply } from './page.js';

const { Edits, PendingStates, Store, fileAddress, isAnybodyKnown, isKnown, local, markKnown } = await load(
  'basics/storage', 'state/file-address', 'state/known-users', 'state/pending-states', 'state/store',
  'state/writing/edits',
);

const NAME = '#Área 1';
const GROUP = 'grupo-0123456789ab';
const channelEvent = (settings, more) => ({ event: 'channel', channel: 'Área 1', seq: 3, settings, ...more });

/** Returns a function that takes the names of the store's signals since its last call. */
function signalsOf(store) {
  const signals = [];
  store.onChange(({ event, isShared }) => signals.push(isShared ? `shared ${event}` : event));
  return () => signals.splice(0);
}

test("a change of a channel's kind or of the user's blocks needs a recount, and nothing else does", () => {
  const store = newStore(3);
  const signals = signalsOf(store);
  for (const [change, expected] of [
    [{ fios: ['Área 1', 'B'] }, ['shared recount', 'settings']],
    [{ fios: ['B', 'Área 1'] }, ['settings']],
    [{ anuncios: ['B', 'Área 1'] }, ['shared recount', 'settings']],
    [channelEvent({ anuncios: true, titulo: 'Avisos' }), ['channel']],
    [channelEvent({ fios: true }), ['shared recount', 'channel']],
    [channelEvent({}, { seq: 0 }), ['channel']], // it has no posts
    [{}, ['shared recount', 'settings']],
    [{ autores_bloqueados: ['Eva'] }, ['recount', 'names', 'settings']],
    [{ autores_bloqueados: ['Eva'] }, ['settings']],
    [{ autores_bloqueados: ['Eva'], ganchos_bloqueados: [['B', 'CI']] }, ['recount', 'names', 'settings']],
  ]) {
    if (change.event) store.apply(change);
    else store.setSettings({ canais: {}, ...change });
    assert.deepEqual(signals(), expected, JSON.stringify(change));
  }
});

test('a lost channel is forgotten, and a deleted one also loses its level and read position', () => {
  const settings = { privado: true, titulo: 'T', arquivado: true, anuncios: true, fios: true, espaco: 'Área 1', titulo_espaco: 'S' };
  for (const [lose, isDeleted] of [
    [(store) => store.apply(channelEvent(undefined)), false],
    [(store) => store.setSettings({ canais: {}, avisos: { 'Área 1': 'tudo' } }), false],
    [(store) => store.apply(channelEvent(undefined, { deleted: true })), true],
    [(store) => store.setChannels({ channels: ['Área 1 B'], seqs: [0] }), true],
  ]) {
    const store = newStore(3, { settings: { avisos: { 'Área 1': 'tudo' } }, state: { read: 2 } });
    store.setDetails('Área 1', {});
    store.apply(channelEvent(settings));
    const tables = () => ['channels', 'titles', 'archived', 'announcements', 'threaded', 'spaces', 'spaceTitles', 'details']
      .filter((name) => store[name].has('Área 1'));
    assert.equal(tables().length, 8);
    lose(store);
    assert.deepEqual([tables(), store.unread.count(NAME), store.secret.has('Área 1')], [[], 0, !isDeleted]);
    assert.deepEqual([store.level('Área 1'), store.unread.readTo(NAME)], isDeleted ? ['mencoes', 0] : ['tudo', 2]);
  }
});

test('a channel whose name begins alike keeps its posts, positions and copy when another is deleted', () => {
  const store = newStore(3);
  for (const channel of ['Área 1', 'Área 1 B']) {
    for (const seq of [1, 2, 3]) store.apply({ event: 'post', post: post(seq, { channel }), attention: 0 });
    store.unread.see(`#${channel}`, 1, 1);
  }
  store.apply(channelEvent(undefined, { deleted: true }));
  const kept = [store.unread.positions.all, store.unread.posts, store.recent.places].map((table) => [...table.keys()]);
  assert.deepEqual([kept, store.unread.count('#Área 1 B')], [[['1#Área 1 B'], ['#Área 1 B'], ['#Área 1 B']], 2]);
});

test('a group is known by its name before the load and after the user has left it', () => {
  const store = newStore(0, { settings: { grupos: { [GROUP]: ['Zé Sá', 'Eva'] } } });
  store.apply({ event: 'post', post: post(1, { channel: GROUP }), attention: 0 });
  assert.deepEqual([...store.latest.keys()], [`#${GROUP}`]);
  store.setSettings({ canais: { [GROUP]: 1 } });
  assert.deepEqual([store.exists(`#${GROUP}`), store.latest.size, store.isGroup(`#${GROUP}`)], [false, 0, true]);
  store.setChannels({ channels: [GROUP], seqs: [1] }); // an ordinary channel with such a name
  assert.deepEqual([`#${GROUP}`, `@${GROUP}`, `#${GROUP}c`, `#x${GROUP}`].filter((name) => store.isGroup(name)), []);
});

test("a conversation's latest post follows its edits, and is read again after a bulk deletion", () => {
  const store = newStore(0);
  const signals = signalsOf(store);
  for (const [event, each, expected] of [
    ['post', message(5), 'text'],
    ['post', { ...message(4), message: 'late' }, 'text'],
    ['edit', { ...message(6), message: 'another' }, 'text'],
    ['edit', { ...message(5), message: 'edited' }, 'edited'],
    ['post', { ...message(7, 'Zé Sá'), dst: 'Zé Sá Jr', message: 'own' }, 'own'],
    ['edit', { ...message(7), message: '', deleted: true, em_massa: true }, ''],
  ]) {
    store.apply({ event, post: each, attention: 0 });
    assert.deepEqual([store.latest.get('@Zé Sá Jr').message, signals().includes('shared recount')], [expected, !expected]);
  }
  store.apply({ event: 'post', post: post(1), attention: 0 });
  assert.equal(store.latest.size, 1);
});

// Between releases, the page may have no new ability to ask for.
Object.assign((await load('basics/first-levels')).FIRST_LEVELS, { novelty: 27 });

test('the count tells the level of the board', async () => {
  for (const [level, expected] of [[26, false], [27, true]]) {
    const store = newStore(0);
    await store.count(async () => ({ conversations: [], level }));
    assert.equal(store.supports('novelty'), expected);
  }
});

test('an offline copy tells the level until the board does, and one from 1.4.0 opens without it', async () => {
  const { fields, ...copy } = newStore(0).snapshot([]);
  delete fields.upgradeLevel;
  for (const [stored, expected] of [[{ upgradeLevel: 27 }, true], [{ hasLevel24: true }, false]]) {
    const store = new Store('Zé Sá', newStorage());
    store.restore({ ...copy, fields: { ...fields, ...stored } });
    assert.deepEqual([store.exists(NAME), store.supports('novelty')], [true, expected]);
    await store.count(async () => ({ conversations: [], level: 26 }));
    store.restore({ ...copy, fields: { ...fields, ...stored } });
    assert.equal(store.supports('novelty'), false);
  }
});

test('presence follows the names in events, and the estimate in a crowd', () => {
  const store = newStore(0);
  for (const [fields, ...expected] of [
    [{ here: ['Eva', 'Ivo'] }, ['Eva', 'Ivo'], 2],
    [{ gone: ['Eva'] }, ['Ivo'], 1],
    [{ crowd: 900 }, ['Ivo'], 900],
    [{ here: ['Eva'] }, ['Eva', 'Ivo'], 900],
    [{ crowd: 0, here: ['Eva'] }, ['Eva'], 1],
  ]) {
    store.apply({ event: 'present', here: [], gone: [], ...fields });
    assert.deepEqual([['Eva', 'Ivo'].filter((user) => store.isHere(user)), store.online], expected);
  }
});

test("a block covers a person's posts, messages and bots, but no announcements or namesakes", () => {
  const store = newStore(0, { settings: { autores_bloqueados: ['Zé Sá Jr'], anuncios: ['Avisos'] } });
  store.apply({ event: 'post', post: post(1, { user: 'CI', bot: true }), attention: 4 });
  const blocked = [post(2), message(2), post(2, { user: 'CI' })];
  const shown = [post(2, { channel: 'Avisos' }), post(2, { user: 'Zé Sá' }), post(2, { user: 'CI', channel: 'Área 1 B' })];
  assert.deepEqual([...blocked, ...shown].filter(store.isBlocked), blocked);
  assert.deepEqual(['@Zé Sá Jr', '#Zé Sá Jr', '@Zé Sá', undefined].filter((name) => store.isWithBlocked(name)), ['@Zé Sá Jr']);
  assert.equal(store.unread.count(NAME), 0);
});

test("roles follow a channel's events, and tell who is staff", () => {
  const store = newStore(3);
  store.setDetails('Área 1', {});
  assert.deepEqual(store.details.get('Área 1'), { moderators: [], pins: [], allowsAnonymous: false });
  const papel = { 'Zé Sá Jr': 'dono', Eva: 'membro', 'Zé Sá': 'moderador' };
  store.apply(channelEvent({ fios: true, papel, fixados: [2], anonimas: true }));
  assert.deepEqual([store.details.get('Área 1'), store.level('Área 1'), store.isByStaff(post(1)), store.isInSpace],
    [{ moderators: ['Zé Sá', 'Zé Sá Jr'], pins: [2], allowsAnonymous: true }, 'fios', false, false]);
  store.apply(channelEvent({ papel, espaco: 'Área 1' }));
  const posts = [{}, { bot: true }, { imported: true }, { user: 'Eva' }, { user: 'Eva', administrator: true }]
    .map((fields) => post(1, fields));
  assert.deepEqual(posts.map(store.isByStaff), [true, false, false, false, false]);
  assert.deepEqual([store.level('Área 1'), store.isInSpace], ['mencoes', true]);
  store.apply(channelEvent({ papel, espaco: 'Área 1', arquivado: true }));
  assert.deepEqual([store.isInSpace, store.isArchivedInSpace(NAME), store.isArchived('@Área 1')], [false, true, false]);
});

test('an anonymous post is own only in a thread that the user began', () => {
  const store = newStore(0, { settings: { minhas_anonimas: ['Área 1 2'] } });
  const anonymous = { user: '(anonymous)', anonymous: true };
  const own = [post(2, anonymous), reply(3, 2, anonymous), post(4, { user: 'Zé Sá' })];
  assert.deepEqual([...own, post(3, anonymous), reply(5, 2), message(1)].filter(store.isOwn), own);
});

test('a name is a channel, or a person who may be removed or erased', () => {
  const store = newStore(0);
  store.setPeople([{ name: 'Zé Sá' }], true);
  assert.equal(store.isAlone, true);
  store.apply({ event: 'people', people: [{ name: 'Eva', removed: true }] });
  assert.deepEqual([store.isAlone, store.others(), store.exists('@(erased)')], [false, [], false]);
  store.apply({ event: 'post', post: message(1, '(erased)'), attention: 0 });
  assert.deepEqual(['@Eva', '#Eva', '@Zé Sá', '@(erased)'].filter(store.isRemoved), ['@Eva', '@(erased)']);
  assert.deepEqual([store.exists('@(erased)'), ['Eva', 'Área 1', 'Ivo'].map(store.conversationOf)], [true, ['@Eva', NAME, '#Ivo']]);
  store.apply({ event: 'people', people: [{ name: 'Eva' }, { name: '(erased)' }] });
  assert.deepEqual(['@Eva', '@(erased)'].filter(store.isRemoved), []);
  store.setPeople([], false);
  assert.equal(store.isAlone, false);
});

test("the board's event changes the contact rule", () => {
  const store = newStore(0);
  const rules = [undefined, 'turmas', 'todos'].map((contato) => {
    store.apply({ event: 'board', settings: { contato } });
    return store.isRestricted;
  });
  assert.deepEqual([rules, store.proven], [[false, true, false], true]);
});

test('until the load, a channel is threaded if it was at the last visit', () => {
  const storage = newStorage({ 'positions/Zé Sá': [['0#Área 1 B', [0, 3, true]]] });
  newStore(3, { storage, settings: { fios: ['Área 1'] } });
  const store = new Store('Zé Sá', storage);
  const threaded = () => [NAME, '#Área 1 B', '@Área 1'].filter((name) => store.isThreaded(name));
  assert.deepEqual(threaded(), [NAME]);
  store.setSettings({});
  assert.deepEqual(threaded(), []);
});

test('the offline copy has 1,000 people, and any others whom it shows', () => {
  const store = newStore(0, { settings: { grupos: { [GROUP]: ['1005'] } } });
  store.setPeople([...range(1, 1006), 'Zé Sá'].map((name) => ({ name: `${name}` })), false);
  store.apply({ event: 'post', post: message(1, '1004'), attention: 0 });
  const { people } = store.snapshot([post(1, { user: '1002' }), { ...message(2, 'Zé Sá'), dst: '1003' }]);
  assert.deepEqual(people.slice(999).map(({ name }) => name), ['1000', '1002', '1003', '1004', '1005', 'Zé Sá']);
});

test("a question keeps the state that the user chose until the board's event, or for three seconds", (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const [store, changed] = [newStore(3), t.mock.fn()];
  const states = new PendingStates(store, changed);
  const change = (operation, seq = 1) => ({ operation, target: { channel: 'Área 1', seq }, fields: { message: 'b' } });
  const shown = (seq) => states.apply({ post: post(seq) }, []).post;
  for (const each of [change('resolve'), change('resolve', 2), change('edit', 3)]) states.confirmed(each);
  store.apply({ event: 'post', post: post(2), attention: 0 });
  store.apply({ event: 'edit', post: post(1), attention: 0 });
  t.mock.timers.tick(2999);
  states.confirmed(change('resolve', 4));
  assert.deepEqual([1, 2, 3].map(shown), [post(1), post(2, { resolved: true }), post(3)]);
  t.mock.timers.tick(1);
  assert.deepEqual([shown(2).resolved, shown(4).resolved, changed.mock.callCount() > 0], [undefined, true, true]);
  for (const [question, unsent, since] of [
    [post(1), change('keep_waiting'), 1],
    [post(1, { staff: true }), change('keep_waiting'), 0],
    [post(1), change('keep_waiting', 2), 0],
    [post(1), change('resolve'), 0],
  ]) {
    assert.equal(states.apply({ post: question, waiting_since: 0 }, [change('delete'), unsent]).waiting_since, since);
  }
});

test('edits in progress belong to one user and one conversation', () => {
  const [own, other] = ['Zé Sá', 'Zé Sá/Jr'].map((user) => new Edits(user));
  const edits = [NAME, '#Área 1 B'].map((draft) => ({ draft, text: draft }));
  for (const edit of edits) own.set(edit);
  other.set({ draft: NAME, text: 'other' });
  assert.deepEqual([new Edits('Zé Sá').all(), own.get(NAME)], [edits, edits[0]]);
  own.delete(NAME);
  assert.deepEqual([own.all(), own.get(NAME), other.get(NAME).text], [[edits[1]], null, 'other']);
});

test('a user is known once marked, and keeps the positions of an earlier version', () => {
  assert.equal(isAnybodyKnown(), false);
  markKnown('Zé Sá Jr');
  assert.deepEqual([isAnybodyKnown(), isKnown('Zé Sá Jr'), isKnown('Zé Sá')], [true, true, false]);
  local.set('read/Eva', JSON.stringify({ [NAME]: 7 }));
  markKnown('Eva');
  assert.deepEqual(['Eva', 'Zé Sá Jr'].map((user) => new Store(user).unread.readTo(NAME)), [7, 0]);
});

test("a file's address names the user, unless the cookie does", () => {
  for (const [loggedIn, query] of [['Zé Sá', ''], ['Zé Sá Jr', '?user=Z%C3%A9%20S%C3%A1']]) {
    local.set('name', loggedIn);
    assert.equal(fileAddress({ id: 'f', nome: 'a #1.pdf' }, 'Zé Sá'), `api/file/f/a%20%231.pdf${query}`);
  }
});
