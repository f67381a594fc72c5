import assert from 'node:assert/strict';
import test from 'node:test';

import { load, newStore, post } from './page.js';

const { Delivery } = await load('features/conversation/delivery');

const DAY = 86400;
const announcement = (more) =>
  post(1, { user: 'ana', message: 'No class today', recebido: 2 * DAY, ...more });

test('an announcement goes only to the channels that have no copy and await none', async (context) => {
  const histories = {
    arrived: [announcement({ recebido: 3 * DAY })],
    original: [announcement({ recebido: 2 * DAY - 60 })],
    waiting: [],
    yesterday: [announcement({ recebido: DAY })],
    colleague: [announcement({ user: 'bia' })],
    withFile: [announcement({ arquivos: [{ id: 'f', nome: 'a.pdf', tamanho: 1 }] })],
  };
  context.mock.method(globalThis, 'fetch', async (url) => Response.json({
    status: 'sucesso', messages: histories[new URL(url, 'http://board/').searchParams.get('channel')],
  }));
  const queued = [{ to: '#waiting', text: 'No class today' }];
  const outbox = { changes: () => [], posts: () => queued };
  const sender = { board: newStore(0), outbox, add: (entry) => queued.push(entry) };
  const [delivery, channels] = [new Delivery(announcement(), sender), Object.keys(histories)];
  await delivery.findArrived(channels);
  delivery.send(channels, []);
  delivery.send(channels, []);
  assert.deepEqual(queued.map(({ to }) => to), ['#waiting', '#yesterday', '#colleague', '#withFile']);
});
