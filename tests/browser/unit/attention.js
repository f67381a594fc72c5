// The page's side of tests/browser/test_attention.py. Prints what a page makes of each case's input.

import { json } from 'node:stream/consumers';

import { load, newStorage } from './page.js';

const { Store } = await load('state/store');

/** Loads a page, and lets `learn` tell it of the post. */
async function outcome({ user, name, seq, settings, channels, before }, learn) {
  const store = new Store(user, newStorage());
  store.setSettings(settings);
  await store.count(async () => before);
  store.setChannels(channels);
  const found = { sounds: false, asks: false };
  store.onChange((change) => {
    found.sounds ||= store.unread.notifies(change) || Boolean(change.news?.length);
    found.asks ||= change.event === 'recount';
  });
  await learn(store);
  return { ...found, counts: store.unread.posts.get(name)?.mentions.has(seq) ?? false };
}

const results = [];
for (const each of await json(process.stdin)) {
  results.push({
    live: await outcome(each, (store) => store.applyAll(each.events)),
    missed: await outcome(each, (store) => store.count(async () => each.after)),
  });
}
console.log(JSON.stringify(results));
