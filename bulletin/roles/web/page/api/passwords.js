// Choosing a password, and logging in with it.

import { say } from '../basics/sentences.js';
import { Refused, Unavailable, pause, random, read, write } from './ask.js';

const CHARACTERS = 8; // at least; scripts may set shorter passwords

/** Why a new password must be typed again, or an empty text. An accent counts as part of its letter, whichever way a device sends it. */
export function objection(password, repeated = password) {
  const letters = password.normalize().replace(/[\p{M}\p{Cf}]/gu, '');
  if ([...letters].length < CHARACTERS) return say('passwordShort', { count: CHARACTERS });
  return password.normalize() === repeated.normalize() ? '' : say('passwordsDiffer');
}

/** Whether the name has a password; undefined if the board doesn't say: one for the invited says nothing before the login. */
export async function hasPassword(user) {
  try {
    return (await read('settings', { user })).settings.senha;
  } catch (error) {
    if (!(error instanceof Refused || error instanceof Unavailable)) throw error;
    return undefined;
  }
}

/** Logs in. If many people do so at the same moment, this waits for its turn. */
export async function enter(fields) {
  const id = random(16); // a second try gets the first answer
  for (;;) {
    try {
      return await write('login', { id, ...fields });
    } catch (error) {
      if (error.code !== 'sobrecarregado') throw error;
      await pause(error.after);
    }
  }
}
