import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';

import { closedShortCode, expandShortCodes, suggest } from '../../../bulletin/roles/web/page/features/composer/suggestions.js';
import { excerpt } from '../../../bulletin/roles/web/page/model/formatting/plain.js';
import { setDisplayNames } from '../../../bulletin/roles/web/page/model/names/directory.js';
import { addShortCodes } from '../../../bulletin/roles/web/page/widgets/emoji/table.js';
import { initials } from '../../../bulletin/roles/web/page/model/names/initials.js';
import { fromFirstHit, highlighted, searchTerms } from '../../../bulletin/roles/web/page/model/formatting/highlight.js';
import { splitMention, withMention } from '../../../bulletin/roles/web/page/model/formatting/mention.js';

setDisplayNames({ jp: 'João Pedro' });
const SOURCES = { people: () => ['ana', 'jp'], recent: () => [], mayMentionAll: () => false, channels: () => ['geral', 'Turma A'] };
const offered = (before) => suggest(before, SOURCES).suggestions.map(({ text }) => text);

const TABLE = new URL('../../../bulletin/roles/web/page/widgets/emoji/table.json', import.meta.url);
addShortCodes(JSON.parse(readFileSync(TABLE, 'utf8')));

test('a person is found by either name, and mentioned by the display name', () => {
  for (const typed of ['@jp', 'oi @joao', '(@Ped']) assert.deepEqual(offered(typed), ['@João Pedro']);
  assert.deepEqual(offered('mail@ana'), []);
});

test('a word after a whole name is not completed to a longer name', () => {
  assert.deepEqual(suggest('@ana sim', { ...SOURCES, people: () => ['ana', 'Ana Simões'] }).suggestions, []);
});

test('a name is completed across its spaces, but not after its end', () => {
  for (const typed of ['@joao p', '@ana e @João Ped']) assert.deepEqual(offered(typed), ['@João Pedro']);
  assert.equal(suggest('oi @joao p', SOURCES).typed, '@joao p');
  for (const text of ['@João ', '@João Pedro ', '@João Pedro vem', '@ Ped', '@João\nP']) assert.deepEqual(offered(text), [], text);
  assert.deepEqual(offered('@ana see #tur'), ['#Turma A']);
});

test('channels and emoji are completed', () => {
  assert.deepEqual(offered('see #tur'), ['#Turma A']);
  assert.deepEqual(offered('done :tad'), ['🎉']);
  assert.deepEqual(offered(':thumbs'), ['👍', '👎']);
  assert.deepEqual(closedShortCode('done :tada:'), { typed: ':tada:', emoji: '🎉' });
});

test('pasted short codes are expanded outside code and links', () => {
  const literal = '$(1):x:(2)$ `:x:` a[:100:] 1:100: https://a.example/:x:/b :our_logo:\n    :tada:';
  assert.equal(expandShortCodes(`:thinking_face: :coração::tada: ${literal}`), `🤔 ❤️🎉 ${literal}`);
});

test('a short code after an open dollar waits until the post is sent', () => {
  assert.equal(closedShortCode('$(1):x:'), null);
  assert.equal(expandShortCodes('$5 :tada:'), '$5 🎉');
  assert.equal(closedShortCode('$x$ por R$ 5 :tada:').emoji, '🎉');
});

test('times, smileys, unknown codes and code are not taken for emoji', () => {
  for (const text of ['at 10:100', 'nice :D', 'note:ta', '`a :ta', '```\n:ta']) assert.deepEqual(offered(text), [], text);
  for (const text of ['1:100:', 'a::x:', ':our_logo:', ':constructor:', '`:tada:', '```\n:tada:']) assert.equal(closedShortCode(text), null, text);
});

test('a channel that is typed in full comes first, and a number is no channel', () => {
  const sources = { ...SOURCES, channels: () => ['1ano', 'Avisos projeto', 'projeto', 'projetos'] };
  const labels = (before) => suggest(before, sources).suggestions.map(({ label }) => label);
  assert.deepEqual(labels('see #projeto'), ['projeto', 'projetos', 'Avisos projeto']);
  assert.deepEqual(labels('exercise #1'), []);
  assert.deepEqual(labels('#1a'), ['1ano']);
});

test('nothing is completed in code, but a nested list is no code', () => {
  for (const text of ['```java\n@An', '`@an', 'class A:\n    @an', 'a[1, :ta']) assert.deepEqual(offered(text), [], text);
  for (const text of ['a[:100:', 'm[0][1, :x:']) assert.equal(closedShortCode(text), null, text);
  for (const text of ['- a\n  - @an', '`a` @an', 'a[1] @an', '[@an']) assert.deepEqual(offered(text), ['@ana'], text);
});

test('a reply mentions the author once, and that mention can be hidden again', () => {
  const post = { type: 'channel', user: 'jp' };
  assert.equal(withMention('sim', post, 'ana'), '@jp sim');
  assert.deepEqual(splitMention('@jp > sim', 'jp'), ['@jp ', '> sim']);
  for (const typed of ['@João Pedro sim', '@João Pedro\u00a0sim']) {
    assert.equal(withMention(typed, post, 'ana'), '@João Pedro\u00a0sim');
  }
  assert.equal(withMention('@jp\n> sim', post, 'ana'), '@jp\u00a0\n> sim');
  for (const stored of [undefined, { mencao_resposta: '@jp\u00a0' }]) {
    assert.deepEqual(splitMention('@jp\u00a0sim', 'jp', stored), ['', '@jp\u00a0sim']);
  }
  assert.equal(withMention('sim', post, 'jp'), 'sim');
  assert.equal(withMention('sim', { type: 'user', user: 'jp' }, 'ana'), 'sim');
  assert.deepEqual(splitMention('@jpx sim', 'jp'), ['', '@jpx sim']);
});

test('the mention of a reply never merges with the typed text', (t) => {
  setDisplayNames({ ana: 'ana', maria: 'Ana Maria', todos: 'todos' }, new Set(['todos']));
  t.after(() => setDisplayNames({ jp: 'João Pedro' }));
  const post = { type: 'channel', user: 'ana' };
  for (const text of ['Maria vem?', 'maria', '> @bia disse', '- um', '* um', '1) um', '• um', '/**\n * @bia', '    @Test', '@ana maria, vem?', 'Marias', 'sim']) {
    const sent = withMention(text, post, 'jp');
    assert.deepEqual(splitMention(sent, 'ana'), [/^(Marias|sim|@)/.test(text) ? '@ana ' : '@ana\n', text]);
  }
  assert.deepEqual(splitMention('@ana maria, vem?', 'ana'), ['', '@ana maria, vem?']);
  assert.equal(withMention('sim', { ...post, user: 'here', bot: true }, 'jp'), 'sim');
  assert.equal(withMention('sim', { ...post, user: 'todos' }, 'jp'), 'sim');
});

test('an excerpt has no formatting marks', () => {
  const message = '*Prova* _amanhã_\n> cap. `3`\n- [lista](https://a.example/b)\n```py\nx = 2*3*4\n```';
  assert.equal(excerpt({ message }, 100), 'Prova amanhã cap. 3 • lista x = 2*3*4');
});

test('a flood of combining marks is cut, but real accents and emoji stay', () => {
  for (const marks of ['\u0301\u0316', '\u0301\u200c', '\u0301\uff9e']) assert.equal(excerpt({ message: `z${marks.repeat(16000)} end` }, 100), `z${marks.repeat(15)} end`);
  const message = 'Vie\u0323\u0302t 👩🏽‍❤️‍👨🏿 क्षत्रिय';
  assert.equal(excerpt({ message }, 100), message);
});

test('the excerpt of a reply leaves out its leading mention', () => {
  assert.equal(excerpt({ type: 'channel', responde: 1, message: '@João Pedro sim, @jp' }, 100), 'sim, @jp');
  assert.equal(excerpt({ type: 'channel', message: '@jp sim' }, 100), '@jp sim');
});

test('avatars have two initials where two fit', () => {
  const expected = { 'Ana da Silva': 'AS', ana: 'An', 'joão.pedro': 'JP', '(Érica)': 'Ér', x: 'X', 山田太郎: '山', '👩‍🔬 lab': '👩‍🔬', '???': '?' };
  for (const [name, letters] of Object.entries(expected)) assert.equal(initials(name), letters);
});

test('search hits are word prefixes without regard to case and accents, and filters are no hits', () => {
  const excluding = searchTerms('pre-pay "a -pay b" -pay -pay-day run', [{ filtro: '-pay' }, { filtro: '-pay-day' }]);
  assert.deepEqual(excluding.map(({ words }) => words.join(' ')), ['pre pay', 'a pay b', 'run']);
  const terms = searchTerms('from:"ana maria" LICAO in:geral "de mat', [{ filtro: 'from:"ana maria"' }, { filtro: 'in:geral' }]);
  const pieces = highlighted('Ana: a lição de matemática, em geral, é automática', terms);
  assert.deepEqual(pieces.filter(({ hit }) => hit).map(({ text }) => text), ['lição', 'de matemática']);
});

test('search hits are what the board matches: phrases, folded letters, emoji and scripts without spaces', () => {
  const text = 'A final exam, an example: Straße in Łódź, 明日の会議です 🎉 final example.com/a';
  const cases = {
    '"exam"': ['exam'],
    '"final exam" exam': ['final exam', 'example', 'example'],
    a: ['A', 'a'],
    'example.com': ['example.com'],
    'strasse LODZ': ['Straße', 'Łódź'],
    会議: ['会議'],
    '🎉': ['🎉'],
  };
  for (const [query, hits] of Object.entries(cases)) {
    const pieces = highlighted(text, searchTerms(query));
    assert.deepEqual(pieces.filter(({ hit }) => hit).map((piece) => piece.text), hits, query);
    assert.equal(pieces.map((piece) => piece.text).join(''), text);
  }
});

test('a hit far into a long post is brought into view', () => {
  const shown = fromFirstHit(`${'word '.repeat(500)}needle`, searchTerms('needle'));
  assert.match(shown, /^… (word ){3,5}needle$/);
  assert.equal(fromFirstHit('a\nb\nc\nthe needle', searchTerms('needle')), '… the needle');
  const shownOf = (text, query) => fromFirstHit(text, searchTerms(query));
  assert.equal(shownOf(`${'word '.repeat(40)}\nthe needle`, 'needle'), '… the needle');
  assert.equal(shownOf('see the needle\nhere', 'needle'), 'see the needle\nhere');
  const short = 'The test of the robotics club is on Friday';
  assert.equal(shownOf(short, 'friday'), short);
  assert.equal(shownOf(`${'語'.repeat(30)}針`, '針'), `… ${'語'.repeat(24)}針`);
  assert.equal(shownOf(`${'語'.repeat(90)}針`, '針'), `… ${'語'.repeat(24)}針`);
  assert.equal(shownOf('a.org/Plano%20A%C3%A7%C3%A3o', 'acao'), 'a.org/Plano Ação');
  assert.equal(shownOf('a.org/Plano%20Anual', 'Plano%20Anual'), 'a.org/Plano%20Anual');
});

test('a number is marked however it is grouped', () => {
  const hits = (text, query) => highlighted(text, searchTerms(query)).filter(({ hit }) => hit).map((piece) => piece.text);
  assert.deepEqual(hits('ligue (11) 98765-4321 às 14h30', '11987654321 14:30'), ['11) 98765-4321', '14h30']);
  assert.deepEqual(hits('ligue 11987654321', '(11) 98765-4321'), ['11987654321']);
  assert.deepEqual(hits('nota 3.4', '34'), []);
  const times = ['09:00', '9:00', '9h', '09h00', '9hs', '9:00h'];
  for (const time of times) for (const query of times) assert.deepEqual(hits(`às ${time} em ponto`, query), [time], query);
});
