import assert from 'node:assert/strict';
import test from 'node:test';

import { complete } from '../../../bulletin/roles/web/page/basics/text.js';
import { PeopleFinder } from '../../../bulletin/roles/web/page/model/names/finder.js';

const NAMES = { vr: 'Vitória Ramos', ana: 'Ana Lima', Anabela: '', 'caio.lima': '', js: 'Silva, João', davi: 'Davi Vital', lu: 'Lúcia', lucia2: 'Lucia' };
const finder = new PeopleFinder(Object.entries(NAMES).map(([name, shown]) => ({ name, display_name: shown })));

test('the beginning of any word completes, whatever its case and accents, and the beginning of a name comes first', () => {
  assert.deepEqual(['vit', 'RAMOS vító', '@vr', 'ana', 'tória'].map((typed) => finder.complete(typed)), [['vr', 'davi'], ['vr'], ['vr'], ['ana', 'Anabela'], []]);
});

test('an exact user name comes first, even if it looks like a line of a list', () => {
  for (const name of ['1. Vitória Ramos', '- Vitória Ramos', 'VITORIA RAMOS']) {
    const among = new PeopleFinder([{ name: 'vr', display_name: 'Vitória Ramos' }, { name }]);
    assert.equal(among.complete(name)[0], name);
  }
});

test('a name with other marks is suggested', () => {
  const pairs = [['Văn Hùng', 'Văn Hưng'], ['कमल', 'कोमल'], ['ハン', 'パン'], ['Łukasz', 'lukasz']];
  for (const [name, other] of pairs) {
    assert.deepEqual(new PeopleFinder([{ name: 'x', display_name: name }]).complete(other), ['x']);
  }
});

test('suggestions ignore punctuation and decoration', () => {
  const name = '🌸Júlia D’Ávila🌸';
  const among = new PeopleFinder([{ name: 'jd', display_name: name }, { name: 'Pedro Alves' }]);
  for (const typed of ['avila', 'davila', "d'av", 'julia']) {
    assert.deepEqual(among.complete(typed), ['jd'], typed);
    assert.deepEqual(complete([name, 'Pedro Alves'], typed), [name], typed);
  }
});

test("a whole name precedes the servers' order, which precedes the alphabet, and symbols alone match literally", () => {
  const among = new PeopleFinder(['Zé Sá Jr', 'Zé Sá', 'Zé Alves', 'Maria Zé', '***'].map((name) => ({ name })));
  assert.deepEqual(among.complete('ze'), ['Zé Alves', 'Zé Sá', 'Zé Sá Jr', 'Maria Zé']);
  assert.deepEqual(among.complete('ze', ['Maria Zé', 'Eva', 'Zé Sá Jr']), ['Maria Zé', 'Zé Sá Jr', 'Zé Alves', 'Zé Sá']);
  assert.deepEqual([among.complete(' @ze sa', ['Zé Sá Jr']), among.complete('*')], [['Zé Sá', 'Zé Sá Jr'], ['***']]);
});
