// Loads the page's modules in Node, with a stand-in for the browser.
//
// The names are awkward on purpose. The user is 'Zé Sá', and posts are by 'Zé Sá Jr', whose name begins alike.
// The channel 'Área 1' ends like the board's name for a thread.

Object.assign(globalThis, {
  window: {},
  isSecureContext: false,
  location: new URL('http://board/'),
  document: { cookie: '', addEventListener() {}, hasFocus: () => true, querySelector: () => null,
    getElementById: () => null, getElementsByTagName: () => [] },
  addEventListener() {},
  requestAnimationFrame() {},
  matchMedia: () => ({ matches: false }),
});

/** Returns the exports of all these modules. */
export const load = async (...names) =>
  Object.assign(
    {},
    ...(await Promise.all(names.map((name) => import(`../../../bulletin/roles/web/page/${name}.js`)))),
  );

const { Store } = await load('state/store');

/** Returns the storage of another browser. */
export function newStorage(values = {}) {
  const items = new Map(Object.entries(values).map(([key, value]) => [key, JSON.stringify(value)]));
  return { get: (key) => items.get(key) ?? null, set: (key, value) => items.set(key, value) };
}

/** Returns Zé Sá's loaded store with the channel 'Área 1'. `state` is the board's count for it. */
export function newStore(last, { settings, state, storage = newStorage() } = {}) {
  const store = new Store('Zé Sá', storage);
  const { read = 0 } = state ?? {};
  const conversations = [{ name: 'Área 1', read, ranges: last > read ? [read + 1, last] : [], ...state }];
  store.unread.load({ conversations }, new Map(store.unread.positions.all));
  store.setSettings({ canais: {}, ...settings });
  store.setChannels({ channels: ['Área 1'], seqs: [last] });
  store.isLoaded = true;
  return store;
}

export const post = (seq, more = {}) => ({
  type: 'channel', channel: 'Área 1', user: 'Zé Sá Jr', seq, clock: seq, message: 'text', recebido: 1, ...more,
});
export const reply = (seq, thread, more = {}) => post(seq, { responde: thread, thread, ...more });
export const message = (seq, src = 'Zé Sá Jr') =>
  post(seq, { type: 'user', channel: undefined, user: src, src, dst: 'Zé Sá' });

/** The event that brings 1,000 people online. */
export const CROWD = { event: 'present', here: Array.from({ length: 1000 }, (_, n) => `u${n}`), gone: [] };
