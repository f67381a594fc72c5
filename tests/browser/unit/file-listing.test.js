import assert from 'node:assert/strict';
import test from 'node:test';

import { Listing } from '../../../bulletin/roles/web/page/features/files/listing.js';

const HANDOUTS = ['lista10.pdf', 'Lista_02.pdf', 'Álgebra.pdf', 'lista 3.pdf'];
const POSTS = ['Redação.odt', ...HANDOUTS, ...Array(1000).fill('foto.jpg')]
  .map((nome, clock) => ({ clock, arquivos: [{ id: clock, nome }] })).reverse();

async function readPage({ limit, before = Infinity, by_staff: byStaff }) {
  const found = POSTS.filter(({ clock, arquivos: [{ nome }] }) =>
    clock < before && (!byStaff || HANDOUTS.includes(nome)));
  return { messages: found.slice(0, limit), more: found.length > limit };
}

test("the staff's old files come with the first page, by name, and later pages repeat nothing", async () => {
  const listing = new Listing(readPage);
  const names = (rows) => rows.map((row) => row.name);
  const handouts = () => names(listing.matching('').filter((row) => row.isByStaff));
  const sorted = ['Álgebra.pdf', 'Lista_02.pdf', 'lista 3.pdf', 'lista10.pdf'];
  await listing.loadOlder();
  assert.deepEqual(handouts(), sorted);
  while (!listing.isComplete) await listing.loadOlder();
  assert.deepEqual(handouts(), sorted);
  assert.equal(listing.matching('').length, POSTS.length);
  assert.deepEqual(names(listing.matching('REDACAO')), ['Redação.odt']);
  assert.deepEqual(names(listing.matching('lista2')), ['Lista_02.pdf']);
});
