import assert from 'node:assert/strict';
import test from 'node:test';

import { blocks, parts, partsFor, timesCalled } from '../../../bulletin/roles/web/page/model/formatting/markup.js';
import { Random, SEED } from './random.js';

const INHERITED = Object.getOwnPropertyNames(Object.prototype);
const PEOPLE = ['ana', 'ana maria', 'constructor', 'a(b', '[x]'];
const TOKENS = [
  ...['*', '**', '***', '_', '__', '~', '~~', '`', '```', '```py\n', '\n```', '> ', '>', '- ', '1. ', '[', ']', '(', ')', ']('],
  ...[' ', ' ', ' ', ' ', '\n', '\n', '\r\n', '\t', '  ', '\u2028', '.', ',', ':', '\\', '<b>', '&amp;', '$&', '"'],
  ...['a', 'word', 'ação', '日本', 'مريم', '42', '👍🏽', '❤️', '\u202e', '\u200b', '*bold*', '_italic_', '~~struck~~'],
  ...['@', '@ana', '@ana maria', '@a(b', 'https://', 'http://[', 'www.', 'https://a.example/b_c', '[label](https://b.example/c)', '](https://c.example)'],
  ...['constructor', '__proto__', 'toString', 'valueOf'],
];

const partsOf = (text) => blocks(text).flatMap((block) => parts(block, 'ana', PEOPLE));

/** Renders a text with its styles as tags, such as `<bold a>`. */
function tagged(text) {
  const tag = (inside, [style, value]) => `<${style}${value === true ? '' : `=${value}`} ${inside}>`;
  return partsOf(text).map(({ text: inside, ...styles }) => Object.entries(styles).sort().reduce(tag, inside)).join('');
}

function* randomTexts(count, tokens = TOKENS) {
  const random = new Random();
  for (let made = 0; made < count; made += 1) yield Array.from({ length: 1 + random.below(16) }, () => random.pick(tokens)).join('');
}

/** Returns all the text that a reader sees, in order. The address of a labelled link follows its label. */
function rendered(text) {
  const asTyped = (href) => (text.includes(`](${href})`) ? href : href.replace('https://', '')); // www. gets a scheme
  const ofPart = ({ text: inside, href, host }) => inside + (host && href !== inside && href !== `https://${inside}` ? asTyped(href) : '');
  const cellsOf = (block) => block.rows?.flat().map((cell) => ({ text: cell })) ?? block;
  return blocks(text).flatMap(cellsOf).map((block) => (block.mark ?? block.language ?? '') + parts(block, 'ana', PEOPLE).map(ofPart).join('')).join('\n');
}

/** Returns the characters of `whole` that `part` lacks, or null if `part` is not a subsequence of `whole`. */
function dropped(whole, part) {
  const kept = [...part];
  const missing = [...whole].filter((character) => character !== kept[0] || !kept.shift());
  return kept.length ? null : missing.join('');
}

test('formatting never throws, and drops only markup characters', () => {
  const comparable = (text) => text.replace(/\s/g, '');
  for (const text of randomTexts(10000)) {
    const lost = dropped(comparable(text), comparable(rendered(text)));
    const message = `seed ${SEED}: ${JSON.stringify(text)} lost ${JSON.stringify(lost)}`;
    assert.match(lost ?? 'invented', /^[*_~`>[\]()]*$/, message);
    for (const mark of '*_~`') assert.equal([...lost].filter((each) => each === mark).length % 2, 0, message);
    for (const user of PEOPLE) assert.ok(timesCalled(text, user, PEOPLE) >= 0, message);
  }
});

test('a line without markup keeps every character, including whitespace', () => {
  const tokens = TOKENS.filter((token) => !/[*_~`>\]\-\n\t\u2028]|\d/.test(token));
  for (const text of randomTexts(2000, tokens)) assert.equal(partsOf(text).map((part) => part.text).join(''), text, `seed ${SEED}`);
});

test('every link uses HTTP or HTTPS, and shows its address or its host', () => {
  for (const text of randomTexts(5000)) {
    const links = partsOf(text).filter((part) => part.href);
    links.forEach(({ text: label, href }, index) => {
      const { protocol, host } = new URL(href);
      const shown = href.endsWith(label) || links.slice(index).find((part) => part.host)?.host === host;
      assert.ok(/^https?:$/.test(protocol) && shown, `seed ${SEED}: ${JSON.stringify(text)}`);
    });
  }
});

test('names of Object.prototype properties are formatted as ordinary words', () => {
  for (const word of INHERITED) assert.equal(tagged(`the ${word} of my_class is *new*`), `the ${word} of my_class is <bold new>`);
});

test('one or two tildes strike text through, and other tildes stay', () => {
  assert.equal(tagged('~old~ new, ~~*both*~~ *~~both~~*'), '<struck old> new, <struck <bold both>> <struck <bold both>>');
  for (const text of ['~/a and ~/b', '~5 to ~7', '~~~a~~~', 'a~~b~~c', '~~ a ~~', '~~a\nb~~']) assert.equal(tagged(text), text);
});

test('a labelled link shows its label and its host', () => {
  const link = (label, href = 'https://a.example/b') => `<href=${href} <host=a.example ${label}>>`;
  const cases = {
    'see [the plan](https://a.example/b).': `see ${link('the plan')}.`,
    '[[FIRING:1] disk](https://a.example/b)': link('[FIRING:1] disk'),
    '[x] [v1.2.3](https://a.example/b)': `[x] ${link('v1.2.3')}`,
    '[a.example](https://a.example/b)': link('a.example'),
    '[Raft](https://a.example/b_(c)_)': link('Raft', 'https://a.example/b_(c)_'),
    '[home](www.a.example)': '<href=https://www.a.example <host=www.a.example home>>',
    '_a_ [*b*](https://a.example/b)': `<italic a> ${link('<bold b>')}`,
    '`[a](b)`': '<code [a](b)>',
  };
  for (const [text, expected] of Object.entries(cases)) assert.equal(tagged(text), expected);
});

test('a label that reads as another address is not linked', () => {
  const labels = ['https://bank.example', 'bank.example', 'log in at BANK.example/login', 'www.bank.example', '10.0.0.1', '*bank*.example', '//bank'];
  labels.push('bank。example', 'bank․example', 'ｂａｎｋ．ｅｘａｍｐｌｅ', 'bank.\u200bexample', 'bаnk.ехample', '\u202eelpmaxe', 'other.example.bank.example', '', ' ', '\u200b');
  for (const label of labels) {
    const links = partsOf(`[${label}](https://other.example/)`).filter((part) => part.href?.includes('other'));
    assert.deepEqual(links, [{ text: 'https://other.example/', href: 'https://other.example/' }], label);
  }
});

test('the real host is shown after an address with a user name, and in ASCII after a label', () => {
  assert.equal(partsOf('https://bank.example@other.example/')[0].host, 'other.example');
  assert.match(partsOf('[bank](https://bаnk.example)')[0].host, /^xn--/);
});

test('only web addresses get a label', () => {
  for (const text of ['[a](javascript:alert(1))', '[a](data:text/html,b)', '[a](/api/logout)', 'f[0](x)']) assert.equal(tagged(text), text);
});

test('an address with an impossibly long host is no link, but its other parts may be long', () => {
  const long = 'あ'.repeat(600);
  assert.equal(tagged(`http://${long}`), `http://${long}`);
  for (const href of [`http://a.example/${long}`, `http://a.example?${long}`, `http://${long}@a.example`]) assert.equal(partsOf(href)[0].href, href);
});

test('the cost of parsing grows linearly with the text, on a board with many users', () => {
  const people = Array.from({ length: 2000 }, (_, index) => `user${index}`);
  // The steps of a regular expression can't be counted. CPU time stands in, since other programs don't add to it.
  const cost = (texts) => {
    const before = process.cpuUsage();
    for (const text of texts) {
      blocks(text).forEach(partsFor('ana', people, true));
      timesCalled(`${text}@`, 'ana', people, true);
    }
    const { user, system } = process.cpuUsage(before);
    return user + system;
  };
  const openings = [
    '*', '*a ', '*a* ', '*a _b ', '*_', '~~a ', '`', '`a ', 'a`b', '```', '````', '- a\n', '>\n', '  \n',
    '\\begin{align}', ' **a', '$a\n', '````a```',
    'http://[', 'www.', 'http://a(', '@ana ', '@`a`', '- @ana\n',
    '[', '](http://a)', '[a](http://a) ', '[a](http://a', '[a.bc](http://a)', '[a](www.aあ',
  ];
  const ordinary = cost(['A *short* line, @ana: www.a.bc/\n'.repeat(2048)]);
  for (const pieces of [...openings.map((each) => [each]), ['[a.bc](www.aあ', ')']]) {
    const ofBytes = (bytes) => pieces.map((each) => each.repeat(bytes / Buffer.byteLength(pieces.join('')))).join('');
    const inParts = 16 * cost([ofBytes(4096)]);
    const whole = cost([ofBytes(65536)]);
    assert.ok(whole < 4 * inParts + ordinary, `${pieces}: ${whole} µs, but ${inParts} µs in 16 parts`);
  }
});
