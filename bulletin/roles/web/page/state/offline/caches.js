// @ts-check
// Fills and empties the caches from which worker.js serves the page and its pictures without a connection.

const PAGE = new URL('.', location.href).href;
const SHELL = `page ${PAGE}`;
const PICTURES = `pictures ${PAGE}`;
/** These are loaded on demand, also offline. */
const LAZY_BUNDLES = [
  'index.features.voice.drafts.bundle.js', 'index.features.channels.settings.bundle.js',
  'index.features.conversation.link-previews.bundle.js',
];

/**
 * @type {(job: () => Promise<unknown>) => Promise<unknown>} Caches need HTTPS, and may be blocked or full.
 */
const ifPossible = async (job) =>
  'caches' in window && job().catch((error) => console.warn('No cache', error));

/** Stores the page's current build. Its HTML comes last, so that it never names files that are missing. */
export const cachePage = () => ifPossible(async () => {
  await navigator.serviceWorker.register('worker.js', { scope: PAGE });
  const [cache, response] = await Promise.all([caches.open(SHELL), fetch(PAGE)]);
  const assets = (await response.clone().text()).match(/assets\/[^"]+/g);
  if (!response.ok || response.redirected || !assets) return;
  const lazy = LAZY_BUNDLES.map((name) => [...assets[0].split('/', 2), name].join('/'));
  const wanted = [...assets, ...lazy, 'icon.svg'].map((path) => PAGE + path);
  const stored = (await cache.keys()).map(({ url }) => url);
  await cache.addAll(wanted.filter((url) => !stored.includes(url)));
  await cache.put(PAGE, response);
  for (const url of stored) if (url !== PAGE && !wanted.includes(url)) await cache.delete(url);
});

/**
 * @param {Set<string>} ids The attachments and photos that may stay. The worker adds pictures only while this cache
 *   exists.
 */
export const keepOnlyPictures = (ids) => ifPossible(async () => {
  const cache = await caches.open(PICTURES);
  for (const { url } of await cache.keys()) {
    if (!ids.has(url.slice(PAGE.length).split('/')[2])) await cache.delete(url);
  }
});

export const clearPrivateCaches = () =>
  ifPossible(() => Promise.all([PICTURES, `pushed ${PAGE}`].map((name) => caches.delete(name))));
