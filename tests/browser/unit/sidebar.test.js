import assert from 'node:assert/strict';
import test from 'node:test';

import { load, message, newStore } from './page.js';

const { Posts, Store, findConversations, recentConversations, rows } = await load(
  'state/store', 'model/posts', 'features/sidebar/conversations',
);

const GROUP = 'grupo-0123456789ab';

test('the first post of a new group counts for the user, and only then is the group listed', () => {
  const store = newStore(10);
  const described = (channel, seq) => ({ event: 'channel', channel, seq, settings: { grupo: true, privado: true, papel: { 'Zé Sá': 'membro', 'Zé Sá Jr': 'membro', 'Caíque': 'membro' } } });
  const levels = [];
  store.onChange(({ event, post }) => event === 'post' && levels.push(store.level(post.channel)));
  store.applyAll([
    { event: 'post', post: { channel: GROUP, seq: 1, user: 'Zé Sá Jr', recebido: 1 } },
    described(GROUP, 1),
    described('grupo-ffffffffffff', 0),
  ]);
  assert.deepEqual(
    [levels, store.unread.calls(`#${GROUP}`), store.namedChannels()],
    [['tudo'], 1, ['Área 1']],
  );
  assert.deepEqual([recentConversations(store), findConversations(store, 'CAI', 10).names], [[`#${GROUP}`], [`#${GROUP}`]]);
});

test('the sidebar lists the latest conversations, and older ones only while they are unread', () => {
  const store = newStore(10);
  const names = Array.from({ length: 40 }, (_, index) => `aluno${index}`);
  store.setPeople(names.map((name) => ({ name })), true);
  store.applyAll(names.slice(0, 30).map((src, index) => ({ event: 'post', post: message(index + 1, src) })));
  store.unread.seeAll();
  store.unread.markUnread('@aluno2', 3, [message(3, 'aluno2')]);
  assert.deepEqual(recentConversations(store), [...names.slice(10, 30).reverse(), 'aluno2'].map((name) => `@${name}`));
});

test('deleted posts in a row share a line, unless they have replies, and push no other posts out', () => {
  const posts = new Posts();
  const messages = Array.from({ length: 1000 }, (_, index) => ({ type: 'channel', seq: index + 1, user: 'Zé Sá', recebido: 0, deleted: index > 0 && index < 999 }));
  posts.newest({ messages: messages.slice(900), more: true });
  posts.older({ messages: messages.slice(0, 900), more: false });
  const shown = rows(posts, { me: 'Zé Sá Jr', readTo: null, waiting: [], hasReplies: ({ seq }) => seq === 2 }).filter(({ post }) => post);
  assert.deepEqual(shown.map(({ post, collapsed }) => [post.seq, collapsed?.length]), [[1, undefined], [2, undefined], [999, 997], [1000, undefined]]);
  assert.deepEqual([posts.atEnd, shown.at(-1).first], [true, true]);
});

test('a group that is left with two people differs from their private conversation, and suggests only its members', () => {
  const store = new Store('Zé Sá Jr');
  store.setPeople(['Zé Sá Jr', 'Caíque', 'davi'].map((name) => ({ name })), true);
  store.setSettings({ canais: { [GROUP]: 1 }, grupos: { [GROUP]: ['Zé Sá Jr', 'Caíque'] } });
  assert.notEqual(store.shown(`#${GROUP}`), store.shown('@Caíque'));
  assert.deepEqual([`#${GROUP}`, '#Área 1'].map((name) => store.othersIn(name)), [['Caíque'], ['Caíque', 'davi']]);
});

test('groups are sorted by their last post, and named as briefly as tells their members apart', () => {
  const store = new Store('eva');
  const names = { joao: 'João Pedro Oliveira', marta: 'Prof. Marta Reis', vl: 'Vitória Alves Lima', vs: 'Vitória Souza', vas: 'Vitória Alves Souza' };
  store.setPeople(Object.entries(names).map(([name, shown]) => ({ name, display_name: shown })), true);
  const grupos = { a: ['eva', 'joao', 'vl'], b: ['eva', 'joao', 'vs'], c: ['eva', 'marta', 'vas'] };
  store.setSettings({ canais: {}, grupos });
  store.setChannels({ channels: ['a', 'b', 'c'], seqs: [0, 0, 0] });
  store.applyAll(
    ['a', 'c', 'b'].map((channel, clock) => ({ event: 'post', post: { channel, seq: 1, clock } })),
  );
  const members = recentConversations(store).map((name) => store.shown(name).split(/ (?:and|e) /));
  assert.deepEqual(members, [['Vitória Souza', 'João'], ['Prof. Marta', 'Vitória Alves Souza'], ['Vitória Lima', 'João']]);
});
