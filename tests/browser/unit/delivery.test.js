import assert from 'node:assert/strict';
import test, { mock } from 'node:test';

import { load, newStore, post } from './page.js';

const { Delivery } = await load('features/conversation/delivery');

mock.timers.enable({ apis: ['setTimeout'] }); // a request's timeout would keep the process alive

const DAY = 86400;
const announcement = (more) =>
  post(1, { user: 'Zé Sá', message: 'No class today', recebido: 2 * DAY, ...more });

test('an announcement goes only to the channels that have no copy and await none', async (context) => {
  const histories = {
    arrived: [announcement({ recebido: 3 * DAY })],
    original: [announcement({ recebido: 2 * DAY - 60 })],
    waiting: [],
    yesterday: [announcement({ recebido: DAY })],
    colleague: [announcement({ user: 'Zé Sá Jr' })],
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

test('a corrected attachment with the same name and size has not been sent yet', async (context) => {
  const contents = { first: 'Friday', fixed: 'Monday', sibling: 'Monday' };
  const withFile = (id, clock, more) =>
    announcement({ clock, arquivos: [{ id, nome: 'exam.txt', tamanho: 6, ...more }] });
  const histories = {
    outdated: [withFile('first', 1)],
    earlierCopy: [withFile('first', 2), withFile('sibling', 3)],
    laterCopy: [withFile('not downloaded', 6)],
    described: [withFile('not downloaded', 7, { descricao: 'The date' })],
  };
  context.mock.method(globalThis, 'fetch', async (url) => {
    const { pathname, searchParams } = new URL(url, 'http://board/');
    const id = pathname.match(/api\/file\/([^/]+)/)?.[1];
    if (id) return new Response(contents[id]);
    return Response.json({ status: 'sucesso', messages: histories[searchParams.get('channel')] });
  });
  const sender = { board: newStore(0), outbox: { changes: () => [], posts: () => [] } };
  const delivery = new Delivery(withFile('fixed', 5), sender);
  await delivery.findArrived(Object.keys(histories));
  assert.deepEqual([...delivery.states().keys()].sort(), ['earlierCopy', 'laterCopy']);
});
