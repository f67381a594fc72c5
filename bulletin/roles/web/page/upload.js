// The way of a file to the board: one piece goes after the other.

import { Refused, insist, random, timeout, write } from './ask.js';

const PIECE = 98304; // bytes, as the board wants them
const PATIENCE = 60000; // ms for a piece: a phone may have a weak signal
const ATTEMPTS = 3; // the board drops an idle upload when it needs the space

function base64(piece) {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result.split(',')[1] ?? ''); // nothing follows if the file is empty
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(piece);
  });
}

/**
 * Sends a file. A promise of its id, or of null if `wanted()` became false. A lost piece is sent again, for as long as that takes.
 * started(id) is called before the first piece, told(share) when the board has a part of it, delayed(error) when it has to wait.
 */
export async function upload(user, content, callbacks) {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await sendPieces(user, content, callbacks);
    } catch (error) {
      if (error.code !== 'arquivo_inexistente' || attempt === ATTEMPTS) throw error;
    }
  }
}

async function sendPieces(user, content, { wanted, started, told, delayed }) {
  const file = random(16);
  const count = Math.max(1, Math.ceil(content.size / PIECE));
  for (let part = 1; part <= count; part += 1) {
    if (!wanted()) return null;
    if (part === 1) started(file);
    const data = await base64(content.slice((part - 1) * PIECE, part * PIECE));
    const send = () => write('upload', { user, file, size: content.size, part, data }, { signal: timeout(PATIENCE) });
    const answer = await insist(() => send().catch((error) => {
      delayed(error);
      throw error;
    }), wanted);
    if (!answer) return null;
    told(part / count);
  }
  return file;
}

/** Frees the space of a file that no post names, whether it is complete or not. */
export async function cancelUpload(user, file) {
  try {
    await insist(() => write('cancel_upload', { user, file }, { keepalive: true }));
  } catch (error) {
    if (!(error instanceof Refused)) throw error; // an older server, or an ended login: the file then expires by itself
  }
}
