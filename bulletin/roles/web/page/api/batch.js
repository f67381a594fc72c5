// @ts-check
// Sends the opening reads of a visit in one request. Whatever that doesn't answer is asked separately.

import { READS_MAX } from '../basics/limits.js';
import { nextTask } from '../basics/next-task.js';

const PROBE_AFTER_MS = 1500;
const TIMEOUT_MS = 15_000;

/** @typedef {import('./proxies.js').Outcome | null} Outcome */
/**
 * @typedef {object} Read
 * @property {string} operation
 * @property {object} fields
 * @property {number} [after] The index of a read that must not be newer.
 * @property {boolean} [profiles] Asks for the profiles of the users in its reply.
 *
 * @typedef {(people: Replies.Profile[]) => void} Introduce Gets those profiles, before the reply is settled.
 */

class Entry {
  isTaken = false;
  /** @type {(outcome: Outcome) => void} */
  settle = () => {};
  /** @type {Promise<Outcome>} */
  outcome = new Promise((resolve) => (this.settle = resolve));

  /** @param {Read} read */
  constructor(read) {
    this.read = read;
  }
}

/** @type {Entry[]} The reads that the page is expected to make. */
let prefetched = [];
/** @type {Entry[] | null} The reads that it has made, until the batch is sent. */
let joined = null;

/**
 * Returns the batch's outcome for a read, if the read was prefetched or may still join.
 * @type {(operation: string, fields: object, hasPosts?: boolean) => Promise<Outcome> | undefined}
 */
export const fromBatch = (operation, fields, hasPosts = false) => {
  const same = JSON.stringify(fields);
  let entry = prefetched.find(({ read }) => read.operation === operation && JSON.stringify(read.fields) === same);
  if (entry?.isTaken) return void (prefetched = []); // the others would be older than this second reply
  if (!entry && joined && joined.length + prefetched.length < READS_MAX) {
    joined.push((entry = new Entry({ operation, fields, ...(hasPosts && { profiles: true }) })));
  }
  if (entry) entry.isTaken = true;
  return entry?.outcome;
};

/** @param {ReadableStream<Uint8Array>} body */
async function* jsonLines(body) {
  const [reader, decoder] = [body.getReader(), new TextDecoder()];
  let rest = '';
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (rest + decoder.decode(chunk.value, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    yield* lines.map((line) => JSON.parse(line));
  }
}

/**
 * Aborts a silent batch if a later request overtakes it. A timeout would also punish a slow link or a busy board.
 * @param {Read} read
 * @param {AbortController} controller
 * @returns {() => void} Call this when the batch makes progress.
 */
function abortIfOvertaken({ operation, fields }, controller) {
  let isSilent = true;
  const timer = setTimeout(async () => {
    const query = new URLSearchParams(Object.entries(fields));
    const probe = await fetch(`api/${operation}?${query}`, { redirect: 'manual' }).catch(() => null); // the batch may still succeed
    if (isSilent && probe?.ok) controller.abort();
  }, PROBE_AFTER_MS);
  return () => {
    isSilent = false;
    clearTimeout(timer);
  };
}

/**
 * @param {string} user
 * @param {string} board
 * @param {Entry[]} entries
 * @param {(cursor: string) => void} begin
 * @param {Introduce} introduce
 */
async function send(user, board, entries, begin, introduce) {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), TIMEOUT_MS);
  let stopWatching = abortIfOvertaken(entries[0].read, controller);
  try {
    const { ok, body } = await fetch('api/batch', {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'Bulletin-Names': 'wire', 'Bulletin-Board': board },
      body: JSON.stringify({ user, reads: entries.map(({ read }) => read) }),
      redirect: 'manual',
      signal: controller.signal,
    });
    if (!ok || !body) return;
    const waiting = [...entries];
    for await (const line of jsonLines(body)) {
      stopWatching();
      if (line?.profiles) introduce(line.profiles.people);
      if (line?.cursor) {
        // Only until the first reply: the other reads may simply take longer than the probe.
        stopWatching = abortIfOvertaken(entries[0].read, controller);
        begin(line.cursor);
      } else if (!line?.reply) waiting.shift()?.settle(null);
      else waiting.shift()?.settle({ kind: 'board', response: new Response(null, { status: line.status }), answer: line.reply });
      await nextTask(); // several replies come in one chunk, and each may draw a part of the page
    }
  } finally {
    stopWatching();
  }
}

/**
 * Prefetches reads, together with those that the page makes in the current task. Replies arrive in order.
 * @param {string} user
 * @param {string} board The id of the board that the user knows.
 * @param {Read[]} reads The page's own reads follow the first of these.
 * @param {(cursor: string) => Promise<unknown>} load Gets a cursor that no reply predates, or '' if the batch has
 *   failed. Prefetched replies are kept until it settles.
 * @param {Introduce} introduce
 */
export async function loadInBatch(user, board, reads, load, introduce = () => {}) {
  prefetched = reads.map((read) => new Entry(read));
  const [first, ...others] = prefetched;
  const made = (joined = /** @type {Entry[]} */ ([]));
  await new Promise((resolve) => queueMicrotask(() => resolve(null)));
  joined = null;
  const entries = [first, ...made, ...others];
  const cursor = await new Promise((resolve) => {
    // The separate requests tell an outage from a proxy's refusal.
    send(user, board, entries, resolve, introduce).catch(() => {}).then(() => {
      resolve('');
      for (const entry of entries) entry.settle(null);
    });
  });
  try {
    await load(cursor);
  } finally {
    prefetched = [];
  }
}
