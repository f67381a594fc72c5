import assert from 'node:assert/strict';
import test from 'node:test';

import { onThisPage, publicUrl, setPageUrl } from '../../../bulletin/roles/web/page/basics/page-url.js';

test('links for other people use the announced URL only where the address bar has a loopback one', () => {
  for (const [here, announced, expected] of [
    ['http://127.0.0.1:5559/#geral', 'http://10.0.0.5:5559', 'http://10.0.0.5:5559/'],
    ['http://localhost:5559/#geral', 'http://127.0.0.1:5559', 'http://localhost:5559/'],
    ['http://localhost:5559/', undefined, 'http://localhost:5559/'],
    ['https://school.example/board/#geral', 'http://10.0.0.5:5559', 'https://school.example/board/'],
  ]) {
    globalThis.location = new URL(here);
    setPageUrl(announced);
    assert.equal(publicUrl(), expected);
  }
});

test("a link under the board's announced URL opens in the page in which the user is logged in", () => {
  globalThis.location = new URL('http://127.0.0.1:5559/#avisos');
  setPageUrl('http://10.0.0.5:5559');
  for (const host of ['10.0.0.5', '127.0.0.1']) assert.equal(onThisPage(`http://${host}:5559/#geral/12`), 'http://127.0.0.1:5559/#geral/12');
  for (const href of ['http://10.0.0.5:5559/cluster#x', 'https://other.example/#geral/12']) assert.equal(onThisPage(href), null);
});
