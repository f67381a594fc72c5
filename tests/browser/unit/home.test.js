import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { REFUSED, UNAVAILABLE, fakeBoard, range } from './board.js';
import { load, newStore, post, reply } from './page.js';

const { BLANK, DraftStorage, HomeState, MUTED, QUOTE_CHARACTERS_MAX, session } =
  await load('basics/limits', 'basics/storage', 'state/home/home', 'state/writing/draft',
    'state/writing/draft-storage', 'model/levels');

const summary = (waiting, last = 0) =>
  ({ replies: last && 1, last, answered: last > 0, waiting_since: waiting });
const SETTINGS = { fios: true, espaco: 'Área 1', papel: { 'Zé Sá': 'dono' } };
const BY_STAFF = { user: 'Zé Sá', staff: true };
const posted = (each, more) => ({ event: 'post', post: each, attention: 0, ...more });
const edited = (each, more) => posted(each, { event: 'edit', ...more });

/** Loads Zé Sá's Home. Question 1 is answered by post 2, and question 3 waits. */
async function openHome(t, { waiting = 1, duringRequest = [], unsent = [] } = {}) {
  const store = newStore(3, { settings: { fios: ['Área 1'], fios_moderados: ['Área 1'] } });
  store.spaces.set('Área 1', 'Área 1');
  const asked = [];
  t.mock.timers.reset();
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(globalThis, 'fetch', async (url) => {
    asked.push(url.match(/api\/(\w+)/)[1]);
    store.applyAll(duringRequest.splice(0));
    const answer = {
      status: 'OK', messages: [], mine: [], announcements: [],
      waiting: [{ post: post(3), summary: summary(3), since: 0 }],
      channels: [{ name: 'Área 1', moderators: ['Zé Sá'], staff: true, waiting, more: false }],
    };
    return { ok: true, json: async () => answer };
  });
  const home = Object.assign(new HomeState(store, () => unsent), { isOpen: true });
  store.signal({ event: 'loaded' });
  await settled();
  return { store, home, asked };
}

const queue = (home) => home.spaces.waiting.map((row) => row.post.seq);

const CASES = [
  ['a question', posted(post(4)), [3, 4]],
  ["the staff's thread", posted(post(4, BY_STAFF)), [3]],
  ['an answer', posted(reply(4, 3, BY_STAFF)), []],
  ["a classmate's reply", posted(reply(4, 3, { user: 'Caíque' })), [3]],
  ['a follow-up', posted(reply(4, 1), { question: post(1), summary: summary(4, 4) }), [3, 1]],
  ['reopening', edited(post(1), { summary: summary(1, 2) }), [3, 1]],
  ['resolving', edited(post(3, { resolved: true })), []],
  ['a deletion', edited(post(3, { deleted: true })), []],
  ['expiry', { event: 'channel', channel: 'Área 1', settings: SETTINGS, apagado_ate: 3 }, []],
  ['a follow-up on a busy board', posted(reply(4, 1), { outdated: true }), [3], ['home']],
  ['a deleted answer', edited(reply(2, 1, { deleted: true }), { summary: summary(1) }), [3], ['home']],
  ['lost events', { event: 'stale', channel: 'Área 1', seq: 9 }, [3], ['home']],
];

for (const [name, event, expected, atNavigation = []] of CASES) {
  test(`the queue follows ${name} without a request`, async (t) => {
    const { store, home, asked } = await openHome(t);
    asked.length = 0;
    store.applyAll([event, event]);
    t.mock.timers.tick(60_000);
    await settled();
    assert.deepEqual([queue(home), asked], [expected, []]);
    home.navigated(false);
    await settled();
    assert.deepEqual(asked, atNavigation);
    assert.deepEqual(queue((await openHome(t, { duringRequest: [event] })).home), expected);
  });
}

test("a classmate's arrival causes no request from a pupil's page", async (t) => {
  const { store, asked } = await openHome(t);
  delete store.settings.fios_moderados; // the board omits an empty list
  store.signal({ event: 'loaded' });
  await settled();
  asked.length = 0;
  store.apply({ event: 'channel', channel: 'Área 1', settings: { ...SETTINGS, papel: { 'Caíque': 'membro' } } });
  t.mock.timers.tick(60_000);
  await settled();
  assert.deepEqual(asked, []);
});

test('questions beyond the listed ones are counted', async (t) => {
  const { store, home } = await openHome(t, { waiting: 250 });
  store.apply(posted(reply(4, 3, BY_STAFF)));
  assert.equal(home.spaces.countWaiting('Área 1').count, 249);
});

for (const [name, event, expected] of [
  ['an edit', edited(post(2), { summary: summary(2) }), 250],
  ["the asker's addition", posted(reply(4, 2), { question: post(2), summary: summary(2, 4) }), 250],
  ['a follow-up to an answer', posted(reply(4, 1), { question: post(1), summary: summary(4, 4) }), 251],
  ['a new question', posted(post(4)), 251],
]) {
  test(`an unlisted question is counted once after ${name}`, async (t) => {
    const { store, home } = await openHome(t, { waiting: 250 });
    store.applyAll([event, event]);
    assert.equal(home.spaces.countWaiting('Área 1').count, expected);
  });
}

test('the replies for the user share a row for their thread', async (t) => {
  const { store, home } = await openHome(t);
  store.applyAll([4, 5].map((seq) => posted(reply(seq, 1), { attention: 1, quoted: post(1) })));
  assert.deepEqual(home.mentions.threads.map((row) => [row.post.seq, row.root.seq, row.count]), [[4, 1, 2]]);
});

test("a group conversation's replies get no row, read or not", async (t) => {
  const { store, home } = await openHome(t);
  store.apply(posted(reply(4, 1), { attention: 1, quoted: post(1) }));
  home.mentions.rows.put({ post: reply(3, 2), isListed: true });
  assert.deepEqual(home.mentions.threads.map((row) => row.count), [1, 0]);
  store.groups.set('Área 1', ['Zé Sá', 'Zé Sá Jr', 'Caíque']);
  assert.deepEqual(home.mentions.threads, []);
});

test('the offline copy gets no post that may have been deleted', async (t) => {
  const { store, home } = await openHome(t);
  assert.equal(home.snapshot().spaces.length, 1);
  store.apply({ event: 'stale', channel: 'Área 1', seq: 3 });
  assert.deepEqual(home.snapshot().spaces, []);
});

test('the offline copy omits the questions that Home does not list', async (t) => {
  const { store, home } = await openHome(t);
  store.applyAll([posted(post(4)), posted(reply(5, 4, BY_STAFF))]);
  assert.deepEqual(home.snapshot().spaces.map((row) => row.post.seq), [3]);
});

test('a member who returns sees no post that may have been deleted meanwhile', async (t) => {
  const { store, home } = await openHome(t);
  store.apply(posted(post(4), { attention: 1 }));
  store.setSettings({ canais: {}, privados: ['Área 1'] });
  store.apply({ event: 'channel', channel: 'Área 1', seq: 4, settings: SETTINGS });
  assert.deepEqual([queue(home), home.mentions.threads], [[], []]);
});

test("a reply's row does not quote a blocked author", async (t) => {
  const { store, home } = await openHome(t);
  store.setBlocks({ autores_bloqueados: ['Zé Sá Jr'] });
  store.apply(posted(reply(4, 1, { user: 'Caíque' }), { attention: 1, quoted: post(1) }));
  assert.deepEqual(home.mentions.threads.map((row) => [row.post.seq, row.root]), [[4, undefined]]);
});

test('offline, the queue follows the outbox, and the copy keeps the question', async (t) => {
  const unsent = [];
  const { store, home } = await openHome(t, { unsent });
  store.isOffline = true;
  const change = (operation, fields = {}) => ({ operation, target: { channel: 'Área 1', seq: 3 }, fields });
  for (const [entry, expected] of [
    [{ to: '#Área 1 B', chain: 3 }, [3]],
    [{ to: '#Área 1', chain: 3 }, []],
    [change('keep_waiting'), [3]],
    [change('react'), [3]],
    [change('resolve'), []],
    [change('resolve', { remove: true }), [3]],
  ]) {
    unsent.push(entry);
    assert.deepEqual([queue(home), home.snapshot().spaces.length], [expected, 1]);
  }
});

test("offline, a reply's row opens its question", async (t) => {
  const { home } = await openHome(t);
  home.mentions.rows.put({ post: reply(4, 3), isListed: true });
  assert.deepEqual(home.standIns('#Área 1', 4).map(({ seq }) => seq), [3, 4]);
});

test('outside spaces, only an announcement channel that is not muted needs a request', async (t) => {
  const { store, asked } = await openHome(t);
  store.spaces.clear();
  const [anuncios, avisos] = [['Área 1'], { 'Área 1': MUTED }];
  for (const [settings, asks] of [[{}, false], [{ anuncios }, true], [{ anuncios, avisos }, false]]) {
    asked.length = 0;
    store.setSettings({ canais: {}, ...settings });
    store.signal({ event: 'loaded' });
    await settled();
    assert.equal(asked.includes('home'), asks);
  }
});

const EMPTY = { waiting: [], mine: [], announcements: [], channels: [] };
const numbers = (rows) => rows.map((row) => row.post.seq);
const announcement = (seq, channel) => post(seq, { channel });

/** Loads the Home of a pupil with questions in 'Área 1', two classes' announcements, and the school's. */
async function pupilsHome(t, answer, messages = []) {
  const board = fakeBoard(t, { home: { ...EMPTY, ...answer }, mentions: { messages } });
  const store = newStore(9, { settings: { fios: ['Área 1'], anuncios: ['7A', '7B', 'Escola'] } });
  const channels = ['Área 1', '7A', '7B', 'Escola'];
  store.setChannels({ channels, seqs: [9, 9, 9, 9], espacos: { 'Área 1': '7A', '7A': '7A', '7B': '7B' } });
  const conversations = channels.map((name) => ({ name, read: 0, ranges: [1, 9], mentions: name === '7A' ? [1] : [] }));
  await store.count(async () => ({ conversations, level: 25 }));
  const home = new HomeState(store, () => []);
  home.navigated(true);
  await board.pass();
  board.take();
  return { board, store, home };
}

test("announcements take turns by space, after the school's, until they are read, muted or archived", async (t) => {
  const announcements = ['Escola', '7B', '7A', '7A', '7A'].map((channel, index) => announcement(index + 1, channel));
  const { store, home } = await pupilsHome(t, { announcements });
  for (const [change, expected] of [
    [() => {}, [1, 5, 2, 4, 3]],
    [() => store.apply(posted(announcement(10, '7B'))), [1, 10, 5, 4, 2, 3]],
    [() => store.apply(posted(post(10))), [1, 10, 5, 4, 2, 3]],
    [() => store.unread.see('#7A', 4), [1, 10, 5, 2]],
    [() => store.levels.set('7B', MUTED), [1, 5]],
    [() => store.archived.add('7A'), [1]],
  ]) {
    change();
    assert.deepEqual(numbers(home.spaces.announcements), expected);
  }
});

test("a pupil's own questions are listed, unresolved ones first, also in the offline copy", async (t) => {
  const own = (seq, more) => ({ post: post(seq, { user: 'Zé Sá', ...more }), summary: summary(seq), since: 0 });
  const { store, home } = await pupilsHome(t, {
    mine: [own(1), own(3, { resolved: true }), own(2)],
    more_mine: true,
    channels: [{ name: 'Área 1', moderators: [], staff: false, waiting: 0 }],
  }, [post(9)]);
  store.applyAll([posted(post(10)), posted(post(11, { user: '(anonymous)', anonymous: true }))]);
  assert.deepEqual([numbers(home.spaces.mine), queue(home), home.spaces.hasMoreOwn], [[2, 1, 3], [], true]);
  store.settings.minhas_anonimas = ['Área 1 11'];
  const offline = new HomeState(store, () => []);
  offline.restore(structuredClone(home.snapshot()));
  assert.deepEqual([numbers(offline.spaces.mine), numbers(offline.mentions.threads)], [[11, 2, 1, 3], [9]]);
});

test("a channel's event removes exactly its expired, deleted and lost posts", async (t) => {
  const announcements = [announcement(1, '7B'), ...[2, 3, 4].map((seq) => announcement(seq, '7A'))];
  const { store, home } = await pupilsHome(t, { announcements });
  for (const [fields, expected] of [
    [{}, [1, 2, 3, 4]],
    [{ apagado_ate: 2 }, [1, 3, 4]],
    [{ em_massa: [4, 9] }, [1, 3]],
    [{ settings: undefined }, [1]],
    [{}, [1]],
  ]) {
    store.apply({ event: 'channel', channel: '7A', settings: { anuncios: true }, ...fields });
    assert.deepEqual(numbers(home.spaces.rows.all), expected);
  }
});

test('Home keeps at most 1,000 announcements, and its copy 30 of those that were read', async (t) => {
  const { board, store, home } = await pupilsHome(t, { announcements: range(1, 999).map((seq) => announcement(seq, '7A')) });
  await store.count(async () => ({ conversations: [{ name: '7A', read: 499, ranges: [500, 999] }], home: true }));
  store.channels.set('7A', 999);
  store.apply(posted(announcement(1000, '7A')));
  assert.deepEqual(numbers(home.snapshot().spaces), [...range(500, 1000), ...range(470, 499)]);
  store.apply(posted(announcement(1001, '7A')));
  assert.deepEqual(numbers(home.spaces.rows.all), range(501, 1001));
  await home.refresh();
  assert.deepEqual(board.takeOperations(), ['home']); // one unread announcement was dropped
});

test('Home shows a failure, retries an outage by itself, and a refusal at the next visit', async (t) => {
  const { board, store, home } = await pupilsHome(t, {});
  const { rows } = home.spaces;
  for (const [failure, isRetried] of [[UNAVAILABLE, true], [REFUSED, false]]) {
    board.answers.home = failure;
    store.signal({ event: 'loaded' });
    await board.pass();
    assert.deepEqual([rows.failure.code, rows.isLoading], [failure.erro, isRetried]);
    board.answers.home = EMPTY;
    await board.pass(1);
    assert.equal(rows.failure === undefined, isRetried);
    await home.refresh();
    assert.deepEqual([rows.failure, rows.isLoading, rows.isLoaded], [undefined, false, true]);
  }
});

test('Home reads a list again after exactly the events that may have outdated it', async (t) => {
  const { board, store, home } = await pupilsHome(t, {
    announcements: [post(2, { channel: '7A', user: 'a' })],
    channels: [{ name: 'Área 1', moderators: [], staff: false, waiting: 0 }],
  }, [post(1, { channel: '7A', mencoes: ['b'] })]);
  const questions = { event: 'channel', channel: 'Área 1', settings: { fios: true, espaco: '7A', papel: { eva: 'dono' } } };
  store.unread.see('#7B', 9);
  for (const [change, expected] of [
    [{ event: 'erased', fingerprints: [1] }, []],
    [{ event: 'erased', fingerprints: [0xe40c292c] }, ['home']], // FNV-1a of 'a'
    [{ event: 'erased', fingerprints: [0xe70c2de5] }, ['mentions']], // and of 'b'
    [{ event: 'recount' }, ['mentions']],
    [{ event: 'unread', name: '#7A' }, ['home']],
    [{ event: 'unread', name: '#Área 1' }, []],
    [edited(announcement(5, '7B'), { attention: 1 }), ['mentions']],
    [edited(announcement(5, '7A'), { attention: 1 }), []], // it is unread
    [posted(announcement(20, '7A'), { hasGap: true }), ['home', 'mentions']],
    [questions, []],
    [{ ...questions, em_massa: [1, 2] }, ['home']],
  ]) {
    store.signal(change);
    await board.pass(5);
    board.take();
    await home.refresh();
    assert.deepEqual(board.takeOperations().sort(), expected, JSON.stringify(change));
  }
});

test('offline, a channel shows its listed posts or one mention, and marks those that were cut', async (t) => {
  const long = post(4, { channel: '7A', message: '👍'.repeat(QUOTE_CHARACTERS_MAX) });
  const { home } = await pupilsHome(t, { announcements: [long, announcement(3, '7A'), announcement(5, '7B')] },
    [announcement(1, '7A')]);
  const shown = (seq) => home.standIns('#7A', seq).map((each) => [each.seq, each.isCut, each.message.endsWith('…')]);
  assert.deepEqual([shown(), shown(1)], [[[3, false, false], [4, true, true]], [[1, false, false]]]);
  assert.deepEqual([shown(3), home.standIns('#Área 1', 3)], [shown(), []]);
});

test('a thread with unread mentions comes first, unless its space is archived', async (t) => {
  const { store, home } = await pupilsHome(t, {}, [announcement(2, '7B'), announcement(1, '7A')]);
  const threads = () => home.mentions.threads.map((row) => [row.post.seq, row.count]);
  assert.deepEqual(threads(), [[1, 1], [2, 0]]);
  store.archived.add('7A');
  assert.deepEqual(threads(), [[2, 0], [1, 0]]);
  store.applyAll([edited(announcement(1, '7A')), edited({ ...announcement(2, '7B'), message: 'new' }, { attention: 1 })]);
  assert.deepEqual(home.mentions.threads.map((row) => row.post.message), ['new']);
});

test("a question's wait begins with the follow-up, or with its reopening", async (t) => {
  const { store, home } = await openHome(t);
  t.mock.method(Date, 'now', () => 90_000);
  const waits = (...events) => store.applyAll(events) ?? home.spaces.waiting.map((row) => [row.post.seq, row.since]);
  assert.deepEqual(waits(posted(reply(4, 3, BY_STAFF)), posted(reply(5, 3, { recebido: 50 }))), [[3, 50]]);
  const followUp = posted(reply(6, 1, { recebido: 40 }), { question: post(1), summary: summary(6, 6) });
  assert.deepEqual(waits(followUp), [[1, 40], [3, 50]]);
  assert.deepEqual(waits(edited(post(1), { summary: summary(7, 7) }), followUp), [[3, 50], [1, 90]]);
  assert.deepEqual([undefined, 'Área 1 B'].map((name) => home.spaces.countWaiting(name)),
    [{ count: 2, isCut: false }, { count: 0, isCut: false }]);
});

/** Opens Home. `write` leaves drafts in threads, and returns the number of reads. */
function homeWithDrafts(t) {
  const board = fakeBoard(t, {
    home: EMPTY,
    mentions: { messages: [] },
    history: ({ since }) => ({ messages: [post(Number(since) + 1)] }),
  });
  const store = newStore(99);
  const drafts = new DraftStorage(session, store.user);
  t.after(() => {
    for (const place of drafts.places()) drafts.write(place, BLANK);
  });
  const home = Object.assign(new HomeState(store, () => []), { isOpen: true });
  const write = async (roots) => {
    for (const root of roots) drafts.write(`${root}#Área 1`, { ...BLANK, text: 'Well' });
    home.refresh();
    await board.pass();
    return board.takeOperations().filter((operation) => operation === 'history').length;
  };
  return { store, home, write, shown: () => home.drafts.threads.map((thread) => thread.post?.seq) };
}

test("a draft shows its thread's first post, which only a new draft reads again", async (t) => {
  const { store, write, shown } = homeWithDrafts(t);
  await write([1]);
  await write([2]);
  assert.deepEqual([await write([2]), shown()], [0, [1, 2]]);
  store.apply(edited(post(1, { deleted: true })));
  assert.deepEqual(shown(), [undefined, 2]);
});

test('a draft does not quote a group conversation', async (t) => {
  const { store, write, shown } = homeWithDrafts(t);
  store.groups.set('Área 1', ['Zé Sá', 'Zé Sá Jr', 'Caíque']);
  await write([1]);
  assert.deepEqual(shown(), [undefined]);
});

test("a draft does not give away the user's anonymous question", async (t) => {
  const { store, write, shown } = homeWithDrafts(t);
  store.settings.minhas_anonimas = ['Área 1 1'];
  await write([1, 2]);
  assert.deepEqual(shown(), [undefined, 2]);
});

test("the offline copy has the first posts of the drafts' threads", async (t) => {
  const { store, home, write } = homeWithDrafts(t);
  await write([2]);
  const offline = new HomeState(store, () => []);
  offline.restore(structuredClone(home.snapshot()));
  assert.deepEqual(offline.drafts.threads.map((thread) => thread.post?.seq), [2]);
});

test('all threads with a draft are listed, but only 30 of their posts are read', async (t) => {
  const { write, shown } = homeWithDrafts(t);
  await write(range(1, 31));
  assert.deepEqual(shown(), [...range(1, 30), undefined]);
  assert.equal(await write([32]), 0);
});
