// Requests to the board, see docs/reference/http.md.

import { REQUEST_BYTES_MAX as REQUEST_MAX } from '../basics/limits.js';
import { say } from '../basics/sentences.js';
import { backOff } from './backoff.js';
import { fromBatch } from './batch.js';
import { exchange, pauseSeconds } from './proxies.js';

/** No answer, or one that says: send the same request again in `after` seconds. `code` is the board's reason, if it gave one. */
export class Unavailable extends Error {
  constructor(after, code, mayHaveArrived = true) {
    super('unavailable');
    this.after = after;
    this.code = code;
    this.mayHaveArrived = mayHaveArrived;
  }
}

/** The board's etcd is full, so only local reads work. */
class EtcdFull extends Unavailable {}

/** The board explains these refusals to programmers, by the name of a request's field. */
const namesField = ({ erro, motivo }) =>
  erro === 'campo_invalido' && [undefined, 'ausente', 'tipo', 'intervalo', 'valor'].includes(motivo);

/** A final answer: sending the request again won't help. */
export class Refused extends Error {
  constructor(answer) {
    super(namesField(answer) ? say('badValue') : answer.description);
    this.code = answer.erro;
    this.reason = answer.motivo;
    this.similar = answer.parecido;
    this.doubtsLogin = false;
    this.isOtherBoard = false;
  }
}

/** A proxy or firewall refuses this request, and lets others pass. */
export class RefusedByProxy extends Refused {}

/** A reverse proxy refused the request for the size of its body, URL or headers. */
export class TooLargeForProxy extends RefusedByProxy {
  constructor() {
    super({ erro: 'grande_demais', description: say('tooLargeForProxy') });
  }
}

/** A proxy refuses all requests until the user logs in there again. */
export class ProxyLoginNeeded extends Unavailable {
  constructor() {
    super(4, undefined, false);
  }
}

/** For callers that draw conclusions from a refusal. A proxy's says nothing about the board, so they retry. */
export function blockedAsOutage(error) {
  throw error instanceof RefusedByProxy ? new Unavailable(8, undefined, false) : error;
}

/** For reads in the background: if a channel is gone or closed to this person, the list of channels tells. */
export function ignoreRefusal(error) {
  if (!(error instanceof Refused)) throw error;
}

/** Random bytes in hexadecimal. Browsers have crypto.randomUUID only with HTTPS. */
export const random = (bytes) => Array.from(crypto.getRandomValues(new Uint8Array(bytes)), (byte) => byte.toString(16).padStart(2, '0')).join('');

export const pause = (seconds) => new Promise((resolve) => setTimeout(resolve, seconds * 1000));

let me = ''; // the server finds by it what proves the name in this browser
let doubted = () => {};

/** From now on requests are made for this person. doubt() is called if the board wants a password. */
export function askAs(user, doubt) {
  me = user;
  doubted = doubt;
  // When a login ends, every request in the background is refused at once. doubt() handles that for all of them.
  addEventListener('unhandledrejection', (event) => event.reason?.doubtsLogin && event.preventDefault());
}

let prepare = () => {};

/** From now on, `hook(answer)` is awaited before a successful answer is returned. */
export function beforeReply(hook) {
  prepare = hook;
}

let readsHeld = null;

/** Delays all reads until the returned function is called. */
export function holdReads() {
  let release;
  readsHeld = new Promise((resolve) => (release = resolve));
  return () => {
    readsHeld = null;
    release();
  };
}

let postsHeld = null;

/** Delays the replies that contain posts until the returned function is called. Requests are still sent. */
export function holdPosts() {
  let release = () => {};
  postsHeld = new Promise((resolve) => (release = resolve));
  return release;
}

let expectedBoard = '';

/** From now on, writes take effect only on the board with this id. */
export function expectBoard(id) {
  expectedBoard = id;
}

/** A signal that ends a request after some milliseconds. Safari 15 has no AbortSignal.timeout. */
export function timeout(duration) {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), duration);
  return controller.signal;
}

async function ask(name, { onHeaders, batched, ...request }, id) {
  const headers = { 'Bulletin-Names': 'wire', ...request.headers };
  const { kind, response, answer, mayHaveArrived = false } =
    batched ?? await exchange(`api/${name}`, { signal: timeout(15000), ...request, headers }, id);
  if (kind === 'tooLarge') throw new TooLargeForProxy();
  if (kind === 'blocked') throw new RefusedByProxy({ description: say('blockedByProxy') });
  if (kind === 'login') throw new ProxyLoginNeeded();
  if (kind === 'none') throw new Unavailable(Math.max(1, pauseSeconds()), undefined, mayHaveArrived);
  if (response.ok) {
    onHeaders?.(response.headers);
    if (WITH_POSTS.includes(name.split('?')[0])) await postsHeld;
    await prepare(answer);
    return answer;
  }
  const removed = answer.erro === 'usuario_removido' && answer.campo === 'user';
  const doubtsLogin = (response.status === 401 || removed) && name !== 'login';
  if (doubtsLogin) doubted();
  if (answer.motivo === 'etcd_cheio') throw new EtcdFull(answer.tente_em || 1, answer.erro);
  if (('tente_em' in answer && answer.erro !== 'muitas_tentativas') || [502, 503, 504].includes(response.status)) throw new Unavailable(answer.tente_em || 1, answer.erro);
  throw Object.assign(new Refused(answer), { doubtsLogin, isOtherBoard: response.status === 412 });
}

let noteEtcdFull = () => {};

/** From now on, `hook()` is called whenever a read finds etcd full. Replies may then be stale. */
export function onEtcdFull(hook) {
  noteEtcdFull = hook;
}

/** Calls `send(moreFields)`, and retries it as a local read if etcd is full. */
async function withLocalFallback(name, send) {
  try {
    return await send({});
  } catch (error) {
    if (!(error instanceof EtcdFull)) throw error;
    noteEtcdFull();
    if (name === 'changes') throw error; // a lagging server's cursor would look like a restored board
    return send({ leitura: 'local' });
  }
}

const POSTED_READS = ['find_people', 'search', 'settings', 'unread'];
const WITH_SUMMARIES = [
  'close_matches', 'files', 'history', 'mentions', 'pins', 'search', 'thread', 'threads', 'unanswered',
];
const WITH_POSTS = [...WITH_SUMMARIES, 'reports', 'kept_reports', 'saved'];
const queryOf = (fields) =>
  new URLSearchParams(Object.entries(fields).filter(([, value]) => value !== undefined && value !== null));
const summaryFields = (name) => me && WITH_SUMMARIES.includes(name) && { voter: me, summary_for: me };

/** A large poll lists only the user's own vote, and a popular post only a few of those who reacted, unless `allNames` is set. */
export function read(name, fields = {}, { allNames = false } = {}) {
  const reader = me && { user: me, ...(!allNames && summaryFields(name)) };
  // On a large board, other people's private channels would be most of these lists.
  const scope = ['settings', 'channels'].includes(name) && !fields.which && !fields.channel && { mine: true };
  const all = { ...reader, ...scope, ...fields };
  const get = (batched) => (more) => ask(`${name}?${queryOf({ ...all, ...more })}`, more.leitura ? {} : { batched });
  const send = () => withLocalFallback(name, get());
  const separately = () => (readsHeld ? readsHeld.then(send) : send());
  return fromBatch(name, all, WITH_POSTS.includes(name))?.then((batched) => (batched ? withLocalFallback(name, get(batched)) : separately())) ?? separately();
}

export function write(name, fields, options) {
  const send = (more) => post(name, { ...fields, ...more }, options);
  return POSTED_READS.includes(name) ? withLocalFallback(name, send) : send({});
}

async function post(name, fields, { board = expectedBoard, keepalive = false } = {}) {
  const body = JSON.stringify({ ...summaryFields(name), ...fields }); // a search is posted
  // A server may close the connection while such a body is being sent, which looks like an outage: the outbox would retry for ever.
  if (fields.message && new Blob([body]).size > REQUEST_MAX) throw new Refused({ erro: 'grande_demais', description: say('textTooLong') });
  const headers = { 'Content-Type': 'application/json', ...(board && name !== 'login' && { 'Bulletin-Board': board }) }; // a new board needs a login first
  const pending = POSTED_READS.includes(name) && fromBatch(name, JSON.parse(body));
  return ask(name, { method: 'POST', headers, body, keepalive, batched: pending ? await pending : null }, fields.id);
}

export const writeBytes = (name, fields, body, options) =>
  ask(`${name}?${new URLSearchParams(fields)}`, { method: 'POST', headers: { 'Content-Type': 'application/octet-stream' }, body, ...options });

/** Repeats a request until there is a final answer, or until `wanted()` is false: then the result is null. */
export async function insist(request, wanted = () => true) {
  for (let failures = 0; wanted(); failures += 1) {
    try {
      const answer = await request();
      return wanted() ? answer : null;
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      await backOff(error.after, failures);
    }
  }
  return null;
}
