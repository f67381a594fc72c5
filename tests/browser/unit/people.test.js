import assert from 'node:assert/strict';
import test from 'node:test';

import './navigator.js';
import { PeopleFinder } from '../../../bulletin/roles/web/page/model/names/finder.js';

const NAMES = { vr: 'Vitória Ramos', ana: 'Ana Lima', Anabela: '', 'caio.lima': '', js: 'Silva, João', davi: 'Davi Vital', lu: 'Lúcia', lucia2: 'Lucia' };
const finder = new PeopleFinder(Object.entries(NAMES).map(([name, shown]) => ({ name, display_name: shown })));
const resolved = (list) => finder.resolve(list).map(({ entry, users }) => (users.length === 1 ? users[0] : [entry, ...users.sort()]));

test('the beginning of any word completes, whatever its case and accents, and the beginning of a name comes first', () => {
  assert.deepEqual(['vit', 'RAMOS vító', '@vr', 'ana', 'tória'].map((typed) => finder.complete(typed)), [['vr', 'davi'], ['vr'], ['vr'], ['ana', 'Anabela'], []]);
});

test('a list may come from a spreadsheet, a mail or a document', () => {
  const lists = ['ana,vr', '\ufeff"Ana Lima";"VITORIA\u00a0 RAMOS"\r\n', '@ana\tvitória\t\n\n', '1. ana\n- Vito\u0301ria Ramos'];
  for (const list of lists) assert.deepEqual(resolved(list), ['ana', 'vr'], list);
  assert.deepEqual(resolved('Silva, João\nana'), ['js', 'ana']);
});

test('unknown and ambiguous entries leave the others alone, and a part of a word names nobody', () => {
  assert.deepEqual(resolved('zeca, lima, anab, davi, LUCIA, ..., constructor'),
    [['zeca'], ['lima', 'ana', 'caio.lima'], ['anab'], 'davi', ['LUCIA', 'lu', 'lucia2'], ['...'], ['constructor']]);
});

test('a name that is a list of other people does not take their place', () => {
  const names = { bia: 'Bia Souza', cl: 'Caio Lima', eva: 'bia, caio', 'Bia Souza;Caio Lima': '' };
  const among = new PeopleFinder(Object.entries(names).map(([name, shown]) => ({ name, display_name: shown })));
  for (const list of ['Bia, Caio', 'Bia Souza;Caio Lima']) assert.ok(among.resolve(list)[0].users.includes('cl'), list);
});
