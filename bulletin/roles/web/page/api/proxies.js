// @ts-check
// Classifies the outcome of a request: the board answered, an intermediary refused, or nobody answered.
// The library has the same rules in client/web/answers.py.

const RETRY_AFTER_SECONDS_MAX = 300;
const SUCCESS = ['OK', 'sucesso'];
const PROBE = 'api/about';
const PROBE_TIMEOUT_MS = 3000;
const ROUTES_WITHOUT_STATUS = /^api\/(online|qr)\b/;
const BLOCKED_AFTER_FAILURES = 5; // with the outbox's backoff, about 15 s

/**
 * @typedef {object} Outcome
 * @property {'board' | 'tooLarge' | 'blocked' | 'login' | 'none'} kind A proxy has `blocked` this request
 *   alone, or refuses all of them until a new `login`.
 * @property {Response} [response]
 * @property {any} [answer] The board's JSON.
 * @property {boolean} [mayHaveArrived] For `none`.
 * @property {boolean} [mayBeBlocked] For `none`: a firewall may have caused it because of the content.
 */

let pausedUntil = 0;

/** Returns what is left of a proxy's `Retry-After`. */
export const pauseSeconds = () => Math.max(0, pausedUntil - performance.now()) / 1000;

/** @param {Headers} headers Returns 0 if `Retry-After` is missing or malformed. */
function retryAfter(headers) {
  const text = headers.get('Retry-After') ?? '';
  const now = Date.parse(headers.get('Date') ?? '') || Date.now(); // a date is by the proxy's clock
  const seconds = /^\d+$/.test(text) ? Number(text) : (Date.parse(text) - now) / 1000;
  return seconds > 0 ? Math.min(seconds, RETRY_AFTER_SECONDS_MAX) : 0;
}

/** @type {(url: string, request: RequestInit) => Promise<Outcome>} */
const attempt = async (url, request) => {
  if (pauseSeconds()) return { kind: 'none' };
  const wasOnline = navigator.onLine !== false;
  // Following a redirect to a login page of another origin would look like a network error.
  const response = await fetch(url, { ...request, redirect: 'manual' }).catch(() => null);
  if (!response) return { kind: 'none', mayHaveArrived: wasOnline, mayBeBlocked: wasOnline };
  const answer = await response.json().catch(() => null);
  const { ok, status, headers } = response;
  // A proxy's own JSON must not pass for the board's.
  const isSuccess = ok && (SUCCESS.includes(answer?.status) || ROUTES_WITHOUT_STATUS.test(url));
  if (answer && (isSuccess || answer.erro)) return { kind: 'board', response, answer };
  const pause = retryAfter(headers);
  if (pause) pausedUntil = performance.now() + 1000 * pause;
  const isTruncated = ok && !answer && headers.get('Content-Type')?.includes('json');
  const mayHaveArrived = isTruncated || (status >= 500 && ![501, 511].includes(status));
  // Some proxies answer 404 while the web role restarts.
  if (mayHaveArrived || pause || [404, 408, 425, 429].includes(status)) {
    // nginx's rate limits answer 503 by default, and may not apply to the probe.
    const mayBeBlocked = !pause && status !== 503 && (status >= 500 || status === 404);
    return { kind: 'none', mayHaveArrived, mayBeBlocked };
  }
  return { kind: [413, 414, 431].includes(status) ? 'tooLarge' : 'blocked' };
};

/** @type {(url: string, request: RequestInit) => Promise<Outcome>} */
const attemptWithProbe = async (url, request) => {
  const first = await attempt(url, request);
  if (first.kind !== 'blocked') return first;
  // Firewalls and login proxies use the same statuses. Only a harmless request tells them apart.
  const { kind } = await attempt(PROBE, { signal: request.signal, cache: 'no-store' });
  if (kind !== 'board') return { kind: kind === 'blocked' ? 'login' : 'none' };
  return attempt(url, request); // the session may have been renewed in between
};

/** @type {(isNeeded: boolean) => void} */
let reportLogin = () => {};

/** @param {typeof reportLogin} listener Hears whether a proxy needs a new login, which takes a reload. */
export function onProxyLogin(listener) {
  reportLogin = listener;
}

/** @type {Map<string, number>} By request id: the failures in a row after which the board still answered. */
const failuresById = new Map();

async function isBoardUp() {
  const controller = new AbortController(); // the request's own timeout may have passed
  setTimeout(() => controller.abort(), PROBE_TIMEOUT_MS);
  const { response } = await attempt(PROBE, { signal: controller.signal, cache: 'no-store' });
  return Boolean(response?.ok);
}

/**
 * Recognizes a firewall that imitates an outage for one request, for example by hanging up.
 * @type {(id: string, outcome: Outcome) => Promise<boolean>}
 */
const keepsFailingAlone = async (id, { mayBeBlocked }) => {
  const failures = (failuresById.get(id) ?? 0) + 1;
  failuresById.delete(id);
  // Two probes, since a load balancer may alternate between a dead backend and a live one.
  if (!(mayBeBlocked && (await isBoardUp()) && (await isBoardUp()))) return false;
  if (failures < BLOCKED_AFTER_FAILURES) failuresById.set(id, failures);
  return failures >= BLOCKED_AFTER_FAILURES;
};

/** @type {(url: string, request: RequestInit, id?: string) => Promise<Outcome>} A retry has the same `id`. */
export const exchange = async (url, request, id) => {
  const outcome = await attemptWithProbe(url, request);
  if (id && (await keepsFailingAlone(id, outcome))) outcome.kind = 'blocked';
  if (outcome.kind !== 'none') reportLogin(outcome.kind === 'login');
  return outcome;
};
