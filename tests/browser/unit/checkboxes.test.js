// Which list items are checkboxes, and how a tick changes a post's source.

import assert from 'node:assert/strict';
import test from 'node:test';

import { load } from './page.js';

const { blocks, direction, mergeTick, parts, questionBlocks, withCheckboxes, withTick } =
  await load('model/formatting/checkboxes', 'model/formatting/direction', 'model/formatting/markup', 'model/questions');

const boxes = (text) => withCheckboxes(blocks(text)).filter(({ box }) => box)
  .map(({ box, text: label }) => `${box.isTicked ? '☑' : '☐'} ${label}`);
const tick = (text, index, blocksOf = blocks) => withTick(text, { index, isTicked: true }, blocksOf);

test('an item of any list may begin with a checkbox', () => {
  assert.deepEqual(boxes('To do:\n- [ ] a\n  * [x] b\n1. [X] c\n- d'), ['☐ a', '☑ b', '☑ c']);
});

test('other brackets stay text', () => {
  for (const text of ['[ ] a', '- [ ]', '- [] a', '- [y] a', '- a [ ] b', '- [x](https://example.org)',
    '```\n- [ ] a\n```', '- `[ ] a`', '> - [ ] a']) assert.deepEqual(boxes(text), [], text);
});

test('an item with a checkbox still mentions people', () => {
  const [item] = withCheckboxes(blocks('- [ ] @ana calls'));
  assert.deepEqual(parts(item, 'ana').filter(({ mention }) => mention).map(({ text }) => text), ['@ana']);
});

test('a tick changes one character, whatever else looks like a checkbox', () => {
  const before = '```\n- [ ] a\n```\n> - [ ] a\nsee - [ ] a\r\n- [ ] a - [ ] a\r\n';
  assert.equal(tick(`${before}- [ ] a\n- [ ] a`, 1), `${before}- [x] a\n- [ ] a`);
  assert.equal(withTick('- [X] a\n- [X] b', { index: 1, isTicked: false }, blocks), '- [X] a\n- [ ] b');
});

test('every kind of item can be ticked', () => {
  const list = 'To do:\n• [ ] a\n2) [ ] b\n  a. [ ] c\n  iv. [ ] d\n\t-   [ ] e';
  assert.equal(boxes(list).length, 5);
  assert.equal([4, 3, 2, 1, 0].reduce((text, index) => tick(text, index), list), list.replaceAll('[ ]', '[x]'));
});

test('a tick does not turn a right-to-left list around', () => {
  assert.equal(direction('- [x] שלום'), 'rtl');
});

test('the title of a question is no checkbox', () => {
  assert.equal(tick('- [ ] a\n- [ ] b', 0, questionBlocks), '- [ ] a\n- [x] b');
});

test('a box that is ticked already, or gone, changes nothing', () => {
  for (const index of [0, 2]) assert.equal(tick('- [x] a\n- [ ] b', index), '- [x] a\n- [ ] b');
});

test('a tick that waited keeps what another device has written', () => {
  const merge = (newest) => mergeTick('- [ ] a\n- [ ] b', '- [ ] a\n- [x] b', newest);
  assert.equal(merge('New:\n- [ ] c\n- [ ] b\n- [x] a'), 'New:\n- [ ] c\n- [x] b\n- [x] a');
  assert.equal(merge('- [x] a\n- [x] b'), '- [x] a\n- [x] b');
  for (const newest of ['- [ ] a\n- [ ] be', '- [ ] b\n- [ ] b', '']) assert.equal(merge(newest), null, newest);
});

test('one of two equal items is ticked only in an unchanged post', () => {
  const [old, ticked] = ['- [ ] a\n- [ ] a', '- [ ] a\n- [x] a'];
  assert.deepEqual([old, ticked, '- [ ] a'].map((newest) => mergeTick(old, ticked, newest)), [ticked, ticked, null]);
});
