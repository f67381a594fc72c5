import assert from 'node:assert/strict';
import test from 'node:test';

import { newStorage } from './page.js';
import { address, parseAddress, postAddress } from '../../../bulletin/roles/web/page/basics/address.js';
import { channelLabels, linkChannels } from '../../../bulletin/roles/web/page/model/formatting/channel-links.js';
import { resolveAddress } from '../../../bulletin/roles/web/page/state/address.js';
import { Store } from '../../../bulletin/roles/web/page/state/store.js';

const among = (...names) => (name) => names.includes(name);

test('an address leads back to its conversation and post, whatever the name', () => {
  for (const name of ['#geral', '#a/b', '#a/12', '#@x', '#50%', '#sala 3', '#ação', '#setup=x', '@bia', '@a/1', '##']) {
    const exists = among(name);
    assert.deepEqual(parseAddress(address(name), exists), { name });
    for (const chain of [false, true]) {
      assert.deepEqual(parseAddress(postAddress({ name, post: 12, chain }, exists), exists), { name, post: 12, chain });
    }
  }
});

test('a channel that is called like a link to a post wins, and the post still has a link', () => {
  const exists = among('#geral', '#geral/12');
  assert.deepEqual(parseAddress('#geral/12', exists), { name: '#geral/12' });
  assert.equal(postAddress({ name: '#geral', post: 11 }, exists), '#geral/11');
  assert.deepEqual(parseAddress(postAddress({ name: '#geral', post: 12 }, exists), exists), { name: '#geral', post: 12, chain: false });
});

test('addresses that were typed by hand name a conversation or nothing', () => {
  assert.deepEqual(parseAddress('#100%', among()), { name: '#100%' });
  assert.deepEqual(parseAddress('#geral/0', among()), { name: '#geral/0' });
  for (const hash of ['', '#', '#@']) assert.equal(parseAddress(hash, among()), null);
});

test('only known channels after a # become links, and the text stays as it is', () => {
  const labels = channelLabels(['geral', 'Geral', 'sala', 'sala 3', 't1'], new Map([['t1', 'Turma A']]));
  const cases = {
    'see #geral.': [['#geral', '#geral']],
    '#Geral (#SALA)': [['#Geral', '#Geral'], ['#SALA', '#sala']],
    '#sala 3, #sala 33': [['#sala 3', '#sala%203'], ['#sala', '#sala']],
    '#turma a and #t1/12!': [['#turma a', '#t1'], ['#t1/12', '#t1/12']],
    '#geralmente a#geral ##geral #12 #constructor': [],
  };
  for (const [text, expected] of Object.entries(cases)) {
    const parts = linkChannels({ text }, labels);
    assert.deepEqual(parts.filter((part) => part.href).map((part) => [part.text, part.href]), expected);
    assert.equal(parts.map((part) => part.text).join(''), text);
  }
  assert.deepEqual(linkChannels({ text: '#geral', code: true }, labels), [{ text: '#geral', code: true }]);
});

test('an address like @bia/12 names a post until bia turns out not to exist', () => {
  const store = new Store('ana', newStorage());
  assert.deepEqual(resolveAddress('#@bia/12', store), { name: '@bia', post: 12, chain: false });
  store.directory.absent.add('bia');
  assert.deepEqual(resolveAddress('#@bia/12', store), { name: '@bia/12' });
});
