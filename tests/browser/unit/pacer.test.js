import assert from 'node:assert/strict';
import test from 'node:test';

import { Pacer } from '../../../bulletin/roles/web/page/api/pacer.js';

/** Sends chunks over a link, and returns the milliseconds that each took. */
function send(pacer, roundTrip, mbit) {
  return Array.from({ length: 20 }, () => {
    const elapsed = roundTrip + (pacer.pieces * 98304 * 8) / (mbit * 1000);
    pacer.acknowledged(elapsed);
    return elapsed;
  });
}

test('a fast link gets full chunks, even if it is distant', () => {
  for (const roundTrip of [1, 200]) {
    const pacer = new Pacer();
    send(pacer, roundTrip, 1000);
    assert.equal(pacer.pieces, 10);
  }
});

test('no chunk blocks a link of 10 Mbit/s for long', () => {
  assert.ok(Math.max(...send(new Pacer(), 1, 10)) < 200);
});

test('chunks shrink when the link slows down, and after a failure', () => {
  const [slowed, failed] = [new Pacer(), new Pacer()];
  for (const pacer of [slowed, failed]) send(pacer, 1, 1000);
  send(slowed, 1, 1);
  failed.failed();
  assert.deepEqual([slowed.pieces, failed.pieces], [1, 1]);
});

test('chunks grow to their full size again after every outage', () => {
  const pacer = new Pacer();
  for (let outage = 0; outage < 3; outage += 1) {
    for (let attempt = 0; attempt < 5; attempt += 1) pacer.failed();
    send(pacer, 1, 1000);
    assert.equal(pacer.pieces, 10);
  }
});
