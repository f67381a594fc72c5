// @ts-check
// Puts the user's posts and changes into the outbox, and handles the board's answers.
// An answer may come much later, so each entry names its own conversation.

import { Refused, RefusedByProxy, read, write } from '../../api/ask.js';
import { retryNow } from '../../api/backoff.js';
import { say } from '../../basics/sentences.js';
import { joined } from '../../basics/storage.js';
import { withLines } from '../../model/files.js';
import { mergeTick } from '../../model/formatting/checkboxes.js';
import { splitMention, withMention } from '../../model/formatting/mention.js';
import { isSamePost, targetOf } from '../../model/pending.js';
import { placeOf } from '../../model/places.js';
import { place } from '../../model/posts.js';
import { durationInName } from '../../model/recordings.js';
import { Outbox, isUploading } from '../../state/writing/outbox.js';
import { say as sayOfChanges } from './sentences.js';

const NEED_SECRET = ['edit', 'delete']; // without a password, it proves who wrote the post
const NO_ACCESS = ['sem_permissao', 'nao_autorizado', 'canal_inexistente', 'usuario_inexistente', 'usuario_removido'];

/**
 * @typedef {import('../../state/writing/outbox.js').Entry} Entry
 * @typedef {import('../../state/writing/outbox.js').PostEntry} PostEntry
 * @typedef {import('../../state/writing/edits.js').Edit} Edit
 * @typedef {import('../../state/writing/outbox.js').Tick} Tick
 *
 * @typedef {object} Hooks
 * @property {() => string} boardId
 * @property {() => import('./composer.js').Composer} composer
 * @property {import('./unsent.js').Unsent} unsent
 * @property {(name: string, number: number) => Post | undefined} loaded Finds a post, if its conversation is
 *   open.
 * @property {(entry: Entry, answer: Replies.Amended) => void} confirmed
 * @property {(problem: string) => void} changed The outbox has changed. A refusal comes with its explanation.
 */

/** @type {(entry: Entry) => string} */
const conversationOf = (entry) => ('to' in entry ? entry.to : entry.name);

/**
 * Returns the post's newest text, with the user's tick of a checkbox applied to it. An edit replaces the
 * whole text, so a tick that waited offline would otherwise undo what another device has written since.
 * @param {import('../../model/pending.js').Target} target
 * @param {Tick} tick
 * @param {string} [ticked]
 */
async function newestWithTick({ channel, dst }, tick, ticked = '') {
  const where = channel ? { channel } : { with: dst };
  const { messages: [post] } = await read('history', { ...where, since: tick.place - 1, limit: 1 });
  // If the post can't be read, send the edit as it is. The board refuses it if the post is gone. But the post
  // may also be in an inbox that the user can't read, and then they may still edit it.
  if (!post || place(post) !== tick.place) return ticked;
  const merged = mergeTick(tick.old, ticked, post.message);
  if (!merged) throw new Refused({ description: sayOfChanges('tickOutdated') });
  return merged;
}

export class Sender {
  /**
   * Called when this tab has sent a post, or can't. One that offers a retry returns true, and the refused
   * post then becomes no draft.
   * @type {((entry: PostEntry, refusal: string) => boolean)[]}
   */
  listeners = [];

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {Hooks} hooks
   */
  constructor(board, hooks) {
    this.board = board;
    this.hooks = hooks;
    /** @type {Outbox} */
    this.outbox = new Outbox(board.user, {
      // Only a reminder's answer lacks a `seq`, and nothing reads it there.
      send: (entry) => /** @type {Promise<Replies.Amended>} */ (this.#send(entry)),
      sent: (entry, answer) => {
        if ('to' in entry) for (const key of entry.uploads ?? []) this.outbox.uploads.forget(key);
        if ('to' in entry && entry.isAnonymous) { // the account's event may take a second
          (board.settings.minhas_anonimas ??= []).push(`${entry.to.slice(1)} ${answer.seq}`);
        }
        hooks.confirmed(entry, answer);
        if ('to' in entry) for (const listener of this.listeners) listener(entry, '');
      },
      refused: (entry, error) => this.#refused(entry, error),
    });
    this.outbox.uploads.sweep(() => this.outbox.posts().flatMap(({ uploads = [] }) => uploads));
    board.onChange(({ event }) => event === 'settings' && !board.isLoaded && this.#applyUnsentMarks());
  }

  /** The offline copy lacks the marks as unread that were set or removed without a connection. */
  #applyUnsentMarks() {
    for (const { name, markedRoot, fields } of this.outbox.changes()) {
      if (markedRoot) this.board.unread.setMarked(name, markedRoot, !fields.remove);
    }
  }

  /** @param {Parameters<Outbox['add']>[0]} content */
  add(content) {
    const id = this.outbox.add({ ...content, board: this.hooks.boardId() || undefined });
    if ('to' in content && content.outcome && content.chain) {
      this.setOutcome({ channel: content.to.slice(1), seq: content.chain }, content.outcome, id);
    }
    if ('to' in content && content.to[0] === '@') this.board.unread.see(content.to, 0);
    this.hooks.changed('');
  }

  /**
   * @param {import('../../model/pending.js').PostChange['operation']} operation
   * @param {import('../../model/pending.js').Target} post
   * @param {import('../../model/pending.js').PostChange['fields']} fields
   * @param {{edit?: Edit, follows?: string, role?: Post['accepted_by'], markedRoot?: number, tick?: Tick}} [more]
   *   An `edit` returns to the composer if the board refuses.
   */
  change(operation, post, fields, more) {
    this.add({ operation, target: targetOf(post), fields, name: placeOf(post, this.board.user), ...more });
  }

  /**
   * Resolves a question, or has it wait for the staff.
   * @param {import('../../model/pending.js').Target} question
   * @param {'solved' | 'waiting'} outcome
   * @param {string} [follows] The id of a reply in the outbox. If that isn't sent, the state stays.
   */
  setOutcome(question, outcome, follows) {
    if (outcome === 'waiting') this.change('keep_waiting', question, {}, { follows });
    else this.change('resolve', question, { remove: false }, { follows });
  }

  /**
   * Marks a thread as unread, or undoes that.
   * @type {(name: string, root: number, isMarked: boolean) => void}
   */
  setThreadUnread = (name, root, isMarked) => {
    this.board.unread.setMarked(name, root, isMarked);
    this.change('mark_thread_unread', { channel: name.slice(1), seq: root }, { remove: !isMarked },
      { markedRoot: root });
  };

  /** @param {string} name Removes the marks of all its threads. */
  unmarkThreads(name) {
    for (const root of this.board.unread.marked(name)) this.setThreadUnread(name, root, false);
  }

  /** @param {Edit} edit */
  saveEdit(edit) {
    const { target, text, original, files, answered } = edit;
    const message = withLines(withMention(text, /** @type {Post} */ (answered), this.board.user), files);
    if (text !== original) this.change('edit', target, { message }, { edit });
  }

  /**
   * @param {PostEntry} entry It returns to the composer.
   * @param {{dropsFiles?: boolean}} options Whether to stop its uploads, and return only the text.
   */
  cancel(entry, { dropsFiles = false } = {}) {
    const current = { ...entry, ...this.outbox.current(entry) };
    if (!this.outbox.discard(entry)) return this.hooks.changed(say('alreadySent'));
    if (dropsFiles) for (const key of entry.uploads ?? []) this.outbox.uploads.cancel(key);
    this.#giveBack(dropsFiles ? { ...entry, files: [] } : current, false);
    this.outbox.flush();
    retryNow(); // the next entry need not wait out this one's backoff
    this.hooks.composer().focus();
    this.hooks.changed(current.mayHaveArrived ? say('mayHaveArrived') : '');
  }

  /** The board was replaced, so nothing that was written for it may be sent. */
  withdrawAll() {
    /** @type {Entry[]} */
    const edits = this.hooks.composer().forgetPosts().map((edit) => ({
      id: this.outbox.newUnpublishedId(), time: Date.now(), name: placeOf(edit.target, this.board.user),
      operation: 'edit', target: edit.target, fields: {}, edit,
    }));
    for (const entry of [...this.outbox.withdraw(this.hooks.boardId()), ...edits]) {
      this.#keepUnsent(entry, say('boardReplaced'));
    }
  }

  /** @param {Entry} entry */
  async #send(entry) {
    const [{ id, board }, { user, secret }] = [entry, this.outbox];
    if ('operation' in entry) {
      const { operation, target, fields, tick } = entry;
      if (tick) fields.message = await newestWithTick(target, tick, fields.message);
      return write(
        operation,
        { user, ...target, ...fields, ...(NEED_SECRET.includes(operation) && { secret }), id },
        { board },
      );
    }
    const { to, text, files = [], reply } = entry;
    const post = { user, message: withLines(text, files), ...(files.length && { files }), reply, secret, id };
    if (entry.isAnonymous) {
      const ids = { id: entry.requestId, public_id: id };
      return write('ask_anonymously', { ...post, ...ids, channel: to.slice(1) }, { board });
    }
    if (to[0] === '@') return write('message', { ...post, dst: to.slice(1) }, { board });
    return write('publish', { ...post, channel: to.slice(1) }, { board });
  }

  /** @type {(entry: Entry, error: Refused) => void} */
  #refused = (entry, error) => {
    const why = this.#explain(entry, error);
    if ('to' in entry && this.listeners.map((listener) => listener(entry, why)).includes(true)) {
      for (const key of entry.uploads ?? []) this.outbox.uploads.cancel(key);
      return this.hooks.changed('');
    }
    if (error.isOtherBoard || error instanceof DOMException || this.#mayLackComposer(entry, error)) {
      this.#keepUnsent(entry, why);
      return this.hooks.changed('');
    }
    if ('to' in entry) this.#giveBack(entry, error.code === 'arquivo_inexistente');
    else if (
      entry.edit &&
      !this.outbox.changes().some((later) => later.edit && isSamePost(later.target, entry.target))
    ) {
      this.hooks.composer().giveBackEdit(entry.edit);
    }
    // A refused file is back in the draft, where its row gives the reason.
    this.hooks.changed(this.#refusal(entry, 'to' in entry && isUploading(entry) ? say('fileRefused') : why));
  };

  /** @type {(entry: Entry, error: Refused) => string} */
  #explain = (entry, error) => {
    if (error instanceof DOMException) return say('fileNotKept');
    if (error.isOtherBoard) return say('boardReplaced');
    if (entry.mayHaveArrived && error instanceof RefusedByProxy) {
      return `${error.message} ${say('mayHaveArrived')}`;
    }
    if (error.code !== 'sem_permissao') return error.message;
    if (this.board.isArchived(conversationOf(entry))) return say('isArchived');
    const isTooLate = 'operation' in entry && NEED_SECRET.includes(entry.operation) && !this.board.proven;
    return isTooLate ? say('tooLate') : error.message;
  };

  /** @type {(entry: Entry, reason: string) => string} */
  #refusal = (entry, reason) =>
    say('to' in entry ? 'refused' : 'changeRefused', {
      name: this.board.shown(conversationOf(entry)),
      reason,
    });

  /**
   * Whether the field in which a text was written may be gone. The refusal can arrive before the event that
   * says so.
   * @type {(entry: Entry, error: Refused) => boolean}
   */
  #mayLackComposer = (entry, { code, reason }) => {
    const [{ board }, name] = [this, conversationOf(entry)];
    if ('operation' in entry && !entry.edit) return false;
    if ('to' in entry && entry.chain && code === 'mensagem_inexistente') return true;
    if (reason === 'sem_anonimas') return false;
    if (code && NO_ACCESS.includes(code)) return true;
    return board.isArchived(name) || (board.isLoaded && !board.mayExist(name));
  };

  /** @type {(entry: Entry, why: string) => void} */
  #keepUnsent = (entry, why) => {
    const { text: typed, files = [], uploads = [] } = 'to' in entry ? entry : { text: entry.edit?.text };
    const text = joined(typed, ...files.map(({ nome }) => nome));
    uploads.forEach(async (key, index) => {
      const name = files[index].nome; // unlike other attachments, a recording has no original on the device
      const content = durationInName(name) && (await this.outbox.uploads.content(key));
      if (content) this.hooks.unsent.offerFile(entry.id, name, content);
      this.outbox.uploads.cancel(key);
    });
    const key = text ? entry.id : conversationOf(entry);
    this.hooks.unsent.add({ key, time: entry.time, reason: this.#refusal(entry, why), text });
  };

  /** @type {(entry: PostEntry, haveFilesExpired: boolean) => void} */
  #giveBack = (entry, haveFilesExpired) => {
    const { to, text, reply, chain } = entry;
    const parent = reply ? this.hooks.loaded(to, reply) : undefined;
    const [mention, typed] = splitMention(text, to[0] === '#' ? parent?.user : undefined);
    // A plain reply in a thread has the root as its parent, and must not gain a mention of its author.
    const answered = reply === chain && !mention ? undefined : parent;
    this.hooks.composer().giveBack({ ...entry, text: typed }, { answered, haveFilesExpired });
  };
}
