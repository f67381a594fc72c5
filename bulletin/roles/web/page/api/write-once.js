// @ts-check
// Writes that create or revoke something, and that the user repeats by hand if the reply is lost.

import { Unavailable, random, write } from './ask.js';

/**
 * Only the latest write is kept. After another one, the same request may be meant to take effect again.
 * @type {{request: string, id: string, key?: string} | null}
 */
let unanswered = null;

/**
 * Like `write`, but a repetition of an unanswered request gets the first one's answer, and its key.
 * @template {keyof Operations} Name
 * @param {Name} name
 * @param {Partial<Operations[Name]['fields']> & {user: string}} fields
 * @param {string} [key] A new secret, for an operation that takes one.
 * @returns {Promise<Operations[Name]['reply'] & {key: string}>}
 */
export async function writeOnce(name, fields, key) {
  const request = JSON.stringify([name, fields]);
  const attempt = unanswered?.request === request ? unanswered : { request, id: random(16), key };
  unanswered = null;
  try {
    const answer = await write(name, /** @type {any} */ ({ ...fields, id: attempt.id, key: attempt.key }));
    return { .../** @type {any} */ (answer), key: attempt.key };
  } catch (error) {
    if (error instanceof Unavailable) unanswered = attempt;
    throw error;
  }
}
