// The way of a file to the board: one chunk of pieces goes after the other.

import { PIECE_BYTES as PIECE } from '../basics/limits.js';
import { Refused, TooLargeForProxy, Unavailable, insist, random, timeout, write, writeBytes } from './ask.js';
import { Pacer, boardDuration } from './pacer.js';
import { CheckedReader } from './reader.js';

const PATIENCE = 60000; // ms for a piece: a phone may have a weak signal
const ATTEMPTS = 3; // the board drops an idle upload when it needs the space

/**
 * Sends a file. A promise of its id, or of null if `wanted()` became false. A lost piece is sent again, for as long as that takes.
 * started(id) is called before the first piece, told(share, reply) when the board has a part of it, delayed(error) when it has to wait.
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
  const pacer = new Pacer();
  const reader = new CheckedReader(content);
  let sent = 0;
  let reply;
  async function sendChunk() {
    const end = Math.min(count, sent + pacer.pieces);
    // A Blob as the body would make an unreadable file look like a network error, which is retried for ever.
    const data = await reader.read(sent * PIECE, end * PIECE);
    let atBoard;
    const options = { signal: timeout(PATIENCE), onHeaders: (headers) => (atBoard = boardDuration(headers)) };
    const begun = performance.now();
    try {
      reply = await writeBytes('upload', { user, file, size: content.size, part: sent + 1 }, data, options);
    } catch (failure) {
      if (failure.code === 'grande_demais' && pacer.pieces === 1) throw failure;
      const error = failure instanceof TooLargeForProxy ? new Unavailable(1) : failure; // a smaller chunk may pass
      pacer.failed();
      delayed(error);
      throw error;
    }
    pacer.acknowledged(performance.now() - begun, atBoard);
    return end;
  }
  if (wanted()) started(file);
  while (sent < count) {
    sent = await insist(sendChunk, wanted);
    if (sent === null) return null;
    told(sent / count, reply);
  }
  await reader.verify();
  return wanted() ? file : null;
}

/** Frees the space of a file that no post names, whether it is complete or not. */
export async function cancelUpload(user, file) {
  try {
    await insist(() => write('cancel_upload', { user, file }, { keepalive: true }));
  } catch (error) {
    if (!(error instanceof Refused)) throw error; // an ended login: the file then expires by itself
  }
}
