import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import './navigator.js';

Object.assign(globalThis, { window: {}, location: new URL('http://board/'), document: { cookie: '', addEventListener() {} } });
const page = '../../../bulletin/roles/web/page/';
const [{ Store }, { markUnread, savePositions, saveReadPositions }, { Posts, rows }, { findConversations, recentConversations }] = await Promise.all(
  ['state/store.js', 'state/unread/read-positions.js', 'model/posts.js', 'features/sidebar/conversations.js'].map((name) => import(page + name)));

const GROUP = 'grupo-0123456789ab';

/** A board with ten posts in #geral, of which bia has read three. */
class Board {
  position = 3;
  /** 'up', 'down', or 'unanswered': the write arrives, but its page is gone. */
  state = 'up';
  pages = [];

  constructor(t) {
    this.name = t.name;
    t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
    t.mock.method(globalThis, 'fetch', async (_, { body }) => {
      if (this.state === 'down') throw new TypeError('offline');
      const { value, only_higher: onlyHigher } = JSON.parse(body);
      this.position = onlyHigher ? Math.max(value, this.position) : value;
      return this.state === 'up' ? { ok: true, json: async () => ({}) } : new Promise(() => {});
    });
  }

  open(device) {
    const store = new Store('bia');
    store.marks.key = store.activity.key = `${this.name} ${device}`;
    store.activity.key += ' activity';
    store.reload();
    saveReadPositions(store);
    store.setSettings({ canais: {}, lido: { geral: this.position } });
    store.setChannels({ channels: ['geral'], seqs: [10] });
    this.pages.push(store);
    return store;
  }

  async tellPages() {
    await settled();
    for (const store of this.pages) store.apply({ event: 'read', conversation: 'geral', seq: this.position });
    await settled();
  }
}

test('a post stays unread although another device has read it and not saved that yet', async (t) => {
  const board = new Board(t);
  const devices = [board.open('laptop'), board.open('phone')];
  for (const store of devices) store.see('#geral', 10);
  markUnread(devices[0], '#geral', 8);
  await board.tellPages();
  await board.tellPages();
  await Promise.all(devices.map(savePositions));
  assert.deepEqual([board.position, ...devices.map((store) => store.unread('#geral'))], [7, 3, 3]);
});

test('a device that was closed while it saved does not save again over a post that was marked as unread', async (t) => {
  const board = new Board(t);
  const phone = board.open('phone');
  phone.see('#geral', 10);
  board.state = 'unanswered';
  savePositions(phone);
  board.state = 'up';
  await markUnread(board.open('laptop'), '#geral', 4);
  const again = board.open('phone');
  await savePositions(again);
  assert.deepEqual([board.position, again.unread('#geral')], [3, 7]);
});

test('what was read or marked as unread without a connection is saved at the next visit', async (t) => {
  const board = new Board(t);
  const offline = async (act) => {
    board.state = 'down';
    await act(board.open('phone'));
    board.state = 'up';
    await savePositions(board.open('phone'));
    return board.position;
  };
  assert.equal(await offline((store) => store.seeAll() ?? savePositions(store)), 10);
  assert.equal(await offline((store) => markUnread(store, '#geral', 6)), 5);
});

test('the first post of a new group counts for the user, and only then is the group listed', (t) => {
  const store = new Board(t).open('phone');
  const described = (channel, seq) => ({ event: 'channel', channel, seq, settings: { grupo: true, privado: true, papel: { ana: 'membro', bia: 'membro', caio: 'membro' } } });
  const levels = [];
  store.onChange(({ event, post }) => event === 'post' && levels.push(store.level(post.channel)));
  store.applyAll([{ event: 'post', post: { channel: GROUP, seq: 1, user: 'ana', recebido: 1 } }, described(GROUP, 1), described('grupo-ffffffffffff', 0)]);
  assert.deepEqual([levels, store.calls(`#${GROUP}`), store.namedChannels()], [['tudo'], 1, ['geral']]);
  assert.deepEqual([recentConversations(store), findConversations(store, 'CAI', 10).names], [[`#${GROUP}`], [`#${GROUP}`]]);
});

test('the sidebar lists the latest conversations, and older ones only while they are unread', (t) => {
  const store = new Board(t).open('phone');
  const names = Array.from({ length: 40 }, (_, index) => `aluno${index}`);
  store.apply({ event: 'people', people: names.map((name) => ({ name })) });
  store.setInbox(names.slice(0, 30).map((src, index) => ({ src, dst: 'bia', seq: index + 1, recebido: index })));
  store.seeAll();
  store.lower('@aluno2', 0);
  assert.deepEqual(recentConversations(store), [...names.slice(10, 30).reverse(), 'aluno2'].map((name) => `@${name}`));
});

test('deleted posts in a row share a line, unless they have replies, and push no other posts out', () => {
  const posts = new Posts();
  const messages = Array.from({ length: 1000 }, (_, index) => ({ type: 'channel', seq: index + 1, user: 'ana', recebido: 0, deleted: index > 0 && index < 999 }));
  posts.newest({ messages: messages.slice(900), more: true });
  posts.older({ messages: messages.slice(0, 900), more: false });
  const shown = rows(posts, { me: 'bia', readTo: null, waiting: [], hasReplies: ({ seq }) => seq === 2 }).filter(({ post }) => post);
  assert.deepEqual(shown.map(({ post, collapsed }) => [post.seq, collapsed?.length]), [[1, undefined], [2, undefined], [999, 997], [1000, undefined]]);
  assert.deepEqual([posts.atEnd, shown.at(-1).first], [true, true]);
});

test('a group that is left with two people differs from their private conversation, and suggests only its members', () => {
  const store = new Store('bia');
  store.apply({ event: 'people', people: ['bia', 'caio', 'davi'].map((name) => ({ name })) });
  store.setSettings({ canais: { [GROUP]: 1 }, grupos: { [GROUP]: ['bia', 'caio'] } });
  assert.notEqual(store.shown(`#${GROUP}`), store.shown('@caio'));
  assert.deepEqual([`#${GROUP}`, '#geral'].map((name) => store.othersIn(name)), [['caio'], ['caio', 'davi']]);
});

test("a newcomer's starting positions reach other devices, one write at a time", async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'] });
  const lido = {};
  const { mock } = t.mock.method(globalThis, 'fetch', async (_, { body }) => {
    const { which, value } = JSON.parse(body);
    lido[which] = value;
    return { ok: true, json: async () => ({}) };
  });
  const open = (device, seqs) => {
    const store = new Store(device);
    store.setSettings({ canais: {}, lido });
    store.setChannels({ channels: ['geral', 'vazio'], seqs });
    store.apply({ event: 'people', people: [{ name: 'caio' }] });
    return store;
  };
  const phone = open('first device', [10, 0]);
  phone.see('@caio', 0);
  saveReadPositions(phone);
  for (const writes of [1, 2, 3, 3]) {
    t.mock.timers.tick(1500);
    await settled();
    assert.equal(mock.callCount(), writes);
  }
  const laptop = open('second device', [12, 3]);
  assert.deepEqual([laptop.unread('#geral'), laptop.unread('#vazio'), recentConversations(laptop), laptop.unsavedStarts()], [2, 3, ['@caio'], []]);
});

test('groups are sorted by their last post, and named as briefly as tells their members apart', () => {
  const store = new Store('eva');
  const names = { joao: 'João Pedro Oliveira', marta: 'Prof. Marta Reis', vl: 'Vitória Alves Lima', vs: 'Vitória Souza', vas: 'Vitória Alves Souza' };
  store.apply({ event: 'people', people: Object.entries(names).map(([name, shown]) => ({ name, display_name: shown })) });
  const grupos = { a: ['eva', 'joao', 'vl'], b: ['eva', 'joao', 'vs'], c: ['eva', 'marta', 'vas'] };
  store.setSettings({ canais: {}, grupos, grupos_recebido: { a: 1, b: 3, c: 2 } });
  store.setChannels({ channels: ['a', 'b', 'c'], seqs: [1, 1, 1] });
  const members = recentConversations(store).map((name) => store.shown(name).split(/ (?:and|e) /));
  assert.deepEqual(members, [['Vitória Souza', 'João'], ['Prof. Marta', 'Vitória Alves Souza'], ['Vitória Lima', 'João']]);
});
