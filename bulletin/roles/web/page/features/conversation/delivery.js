// @ts-check
// Sends copies of an announcement, and finds out which channels have one.
//
// A copy is an ordinary post, with no link to its original. It is recognized by its content, in the outbox or
// in the channel. That also works after a reload, and on another device.

import { random, read } from '../../api/ask.js';
import { captionOf } from '../../model/caption.js';
import { withChanges } from '../../model/pending.js';
import { writtenAt } from '../../model/posts.js';

const POSTS_SEARCHED = 20; // in each channel
const READS_AT_ONCE = 6;
// The post may itself be a copy of an earlier one. But yesterday's "No class today" is another announcement.
const EARLIER_SECONDS_MAX = 3600;

/** @typedef {import('../../state/writing/outbox.js').PostEntry} PostEntry */

/** @type {(text: string, files?: Attachment[]) => string} */
const fingerprint = (text, files = []) =>
  JSON.stringify([text, files.map(({ nome, tamanho }) => [nome, tamanho])]);

export class Delivery {
  /** @type {Map<string, string>} By channel: why the board has refused the copy, or '' if it has arrived. */
  outcomes = new Map();

  /**
   * @param {Post} post
   * @param {import('../composer/sender.js').Sender} sender
   */
  constructor(post, sender) {
    this.post = post;
    this.sender = sender;
    this.text = captionOf(withChanges(post, sender.outbox.changes(), sender.board.user));
    this.files = post.arquivos ?? [];
    this.fingerprint = fingerprint(this.text, this.files);
  }

  /** @param {PostEntry} entry */
  isCopy = ({ text, files }) => fingerprint(text, files) === this.fingerprint;

  /** @returns {Map<string, 'waiting' | 'sent' | 'refused'>} By channel. */
  states() {
    const states = new Map();
    for (const [channel, refusal] of this.outcomes) states.set(channel, refusal ? 'refused' : 'sent');
    for (const { to } of this.sender.outbox.posts().filter(this.isCopy)) states.set(to.slice(1), 'waiting');
    return states;
  }

  /** @param {string[]} channels Asks the board which of them have a copy. */
  async findArrived(channels) {
    const earliest = writtenAt(this.post) - EARLIER_SECONDS_MAX;
    const isSame = (/** @type {Post} */ post) => !post.deleted && this.sender.board.isOwn(post)
      && writtenAt(post) >= earliest && fingerprint(captionOf(post), post.arquivos) === this.fingerprint;
    for (let start = 0; start < channels.length; start += READS_AT_ONCE) {
      await Promise.all(channels.slice(start, start + READS_AT_ONCE).map(async (channel) => {
        const { messages } = await read('history', { channel, limit: POSTS_SEARCHED });
        if (messages.some(isSame)) this.outcomes.set(channel, '');
      }));
    }
  }

  /**
   * Queues a copy for each channel that has none.
   * @param {string[]} channels
   * @param {Blob[]} contents Those of the attachments.
   */
  send(channels, contents) {
    const [{ sender, text }, states] = [this, this.states()];
    const files = this.files.map((file) => ({ ...file, id: '' }));
    for (const channel of channels) {
      if (states.has(channel) && states.get(channel) !== 'refused') continue;
      this.outcomes.delete(channel);
      // A file belongs to one post, so each copy has its own uploads.
      const uploads = contents.map(() => random(16));
      uploads.forEach((key, index) => sender.outbox.uploads.start(key, contents[index]));
      sender.add({ to: `#${channel}`, text, ...(files.length && { files, uploads }) });
    }
  }
}
