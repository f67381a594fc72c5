// @ts-check
// Posts to the board for the experiments: as the person who is logged in, and through the ordinary API.

import { pause, random, timeout } from '../api/ask.js';
import { local, session } from '../basics/storage.js';
import { say } from './sentences.js';

const CHANNEL = 'laboratory';

/** Tells this page's numbered posts from those of other visitors, who may share its name. */
const PAGE = random(2);

/** The name under which the chat of this browser is logged in. */
export const user = () => session.get('name') ?? local.get('name') ?? '';

/** @type {(operation: string, fields: object) => Promise<Record<string, any>>} */
async function call(operation, fields) {
  const body = JSON.stringify({ user: user() || 'lab', channel: CHANNEL, ...fields });
  try {
    return await (await fetch(`api/${operation}`, { method: 'POST', body, signal: timeout(15000) })).json();
  } catch {
    return { erro: 'offline', description: say('offline') };
  }
}

/** @type {EventSource | null} */
let subscription = null;
let count = 0;

/** @type {{id: string, message: string} | null} The post whose outcome is unknown. Sending it again with its id can't double it. */
let unsettled = null;

/** Posts once, or retries the post whose outcome is unknown. Returns what to tell the user. */
export async function post() {
  if (!subscription) {
    // The proxy delivers a post only if a browser follows its channel.
    subscription = new EventSource(`api/events?channel=${CHANNEL}`);
    await Promise.race([new Promise((opened) => subscription?.addEventListener('open', opened)), pause(1)]);
  }
  const fields = unsettled ?? { id: random(12), message: `${say('postText', { number: ++count })} (${PAGE})` };
  let answer = await call('publish', fields);
  if (answer.erro === 'canal_inexistente') {
    answer = await call('channel', {});
    await pause(0.3); // keeps the channel's creation apart from the post in the diagram
    fields.id = random(12); // the board repeats its refusal for the old id
    if (!answer.erro) answer = await call('publish', fields);
  }
  unsettled = answer.erro && answer.definitivo !== true ? fields : null;
  if (!answer.erro) return { outcome: 'posted', text: say('posted', { seq: answer.seq, channel: CHANNEL }) };
  return unsettled ? { outcome: 'unknown', text: say('unknownOutcome') } : { outcome: 'refused', text: answer.description };
}
