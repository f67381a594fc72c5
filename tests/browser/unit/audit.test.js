import assert from 'node:assert/strict';
import test from 'node:test';

import { describeEntry } from '../../../bulletin/roles/web/page/features/admin/audit.js';

const SHOWN = { user: (name) => `<${name}>`, channel: (name) => `#${name}` };
const NOW = Date.now() / 1000;
const describe = (fields) => describeEntry({ timestamp: NOW, user: 'ana', canal: '', qual: '', valor: true, ...fields }, SHOWN);

test('every kind of mute reads differently, and names both people', () => {
  const sentences = ['', 'geral'].flatMap((canal) => [NOW + 600, NOW + 1e10, null].map((valor) => describe({ ajuste: 'silenciado', canal, qual: 'bia', valor })));
  assert.equal(new Set(sentences).size, 6);
  for (const sentence of sentences) assert.match(sentence, /<ana>.*<bia>/);
  assert.equal(sentences.filter((sentence) => sentence.includes('#geral')).length, 3);
});

test('an entry of an unknown kind names its setting', () => {
  for (const ajuste of ['futuro', 'constructor']) assert.match(describe({ ajuste }), new RegExp(`<ana>.*${ajuste}`));
});

test('a value that looks like a variant or a placeholder is shown as it is', () => {
  for (const valor of ['off', 'permanent', '{by}', '$&']) assert.ok(describe({ ajuste: 'nome', valor }).includes(`\u2068${valor}\u2069`), valor);
});

test("a space's channel is named by its titles, which only its members' pages know", () => {
  const sentence = describe({ ajuste: 'topico', canal: '7A-chat', channel_title: 'Recreio', in_space: 'Turma' });
  assert.ok(sentence.includes('#Recreio · Turma') && !sentence.includes('7A-chat'), sentence);
});
