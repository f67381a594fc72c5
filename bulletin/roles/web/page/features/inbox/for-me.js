// @ts-check
// "For me": the mentions of the user, and the replies to their posts and in the threads that they follow, newest first.

import { read } from '../../api/ask.js';
import { serialReads } from '../../api/serial-reads.js';
import { postAddress } from '../../basics/address.js';
import { coalesced } from '../../basics/coalesced.js';
import { arrange, element, icon } from '../../basics/dom.js';
import { spread } from '../../basics/spread.js';
import { splitMention } from '../../model/formatting/mention.js';
import { excerpt } from '../../model/formatting/plain.js';
import { placeKey, rootOf } from '../../model/places.js';
import { newCount, showCount } from '../../widgets/count.js';
import { panel, showBeside, uncover } from '../../widgets/panel.js';
import { preview, previewKey } from '../../widgets/posts/preview.js';
import { reason } from '../../widgets/question.js';
import { say } from './sentences.js';

const PAGE = 20;
const UNREAD_LOADED_MAX = 200;
const THREAD_NAME_MAX = 60; // characters
const AT_SIGN = 'M13 10a3 3 0 1 1-6 0 3 3 0 0 1 6 0zM13 7v4a2.1 2.1 0 0 0 4.2 0v-1a7.2 7.2 0 1 0-2.9 5.8';

const threadKey = (/** @type {Post} */ post) => placeKey(`#${post.channel}`, rootOf(post) ?? post.seq);

export class ForMe {
  /** @type {Post[] | null} Null until the board has answered. */
  #posts = null;
  /** @type {Map<string, Post>} The first posts of the listed replies' threads, by `placeKey`. */
  #roots = new Map();
  #wanted = PAGE;
  #loading = Promise.resolve();
  #badge = newCount('calls');
  #list = element('ol', { className: 'previews' });
  #problem = element('p', { className: 'error', role: 'alert' });
  #insist = serialReads(this.#problem);
  #older = element('button', { type: 'button', id: 'for-me-older', className: 'plain', hidden: true, onclick: () => this.#showOlder() }, say('older'));
  #empty = element('div', { className: 'empty', hidden: true }, icon(AT_SIGN), element('h3', {}, say('empty')), element('p', { className: 'muted' }, say('emptyHelp')));

  /**
   * @param {import('../../state/store.js').Store} board
   * @param {HTMLElement} button The sidebar's entry.
   * @param {(post: Post) => void} open Shows a post in its channel.
   */
  constructor(board, button, open) {
    this.board = board;
    this.open = open;
    this.dialog = panel('for-me', say('forMe'), this.#problem, this.#empty, this.#list, this.#older);
    /** Reads the list again, if it is open. */
    this.refresh = coalesced(() => (this.#loading = this.#load()));
    this.refreshSoon = spread(this.refresh);
    button.append(element('span', { className: 'hash' }, icon(AT_SIGN)), element('span', { className: 'label' }, say('forMe')), this.#badge);
    button.onclick = () => {
      this.#posts = null;
      this.#roots.clear();
      this.#wanted = PAGE;
      this.#older.hidden = true;
      this.#problem.textContent = '';
      showBeside(this.dialog);
      this.show();
      this.refresh();
    };
  }

  /**
   * Applies a new, edited or deleted post to the open list. A request instead would come from everybody whom the post is for.
   * @param {Post} post
   * @param {boolean | undefined} isForMe
   * @param {boolean} isEdit
   * @param {Post} [quoted]
   */
  async update(post, isForMe, isEdit, quoted) {
    if (!this.dialog.open) return;
    await this.#loading; // its answer may predate the post
    if (!this.#posts) return;
    const keyOf = (/** @type {Post} */ { seq }) => placeKey(`#${post.channel}`, seq);
    if (this.#roots.has(keyOf(post))) this.#roots.set(keyOf(post), post);
    if (isForMe && quoted && !quoted.responde) this.#roots.set(keyOf(quoted), quoted);
    const posts = this.#posts.filter(({ clock }) => clock !== post.clock);
    const isListed = posts.length < this.#posts.length;
    const isInRange = this.#older.hidden || posts.some(({ clock }) => clock < post.clock);
    if (!isListed && !(isForMe && isInRange)) return;
    if (!post.deleted && (isListed || !isEdit)) posts.push(post);
    // Only the board knows whom an edited post is for, and what follows the last listed one.
    const mayJoinOrLeave = !post.deleted && (!isForMe || (isEdit && !isListed));
    const needsOlder = !posts.length && !this.#older.hidden;
    if (mayJoinOrLeave || needsOlder) this.refreshSoon();
    // A post in a listed thread adds no entry, so it must push out none.
    const joinsThread = !isListed && this.#posts.some((each) => threadKey(each) === threadKey(post));
    if (joinsThread && this.#wanted < UNREAD_LOADED_MAX) this.#wanted += 1;
    if (posts.length > this.#wanted) this.#older.hidden = false;
    this.#posts = posts.sort((a, b) => b.clock - a.clock).slice(0, this.#wanted);
    this.show();
  }

  #unreadCount() {
    const { channels, unread } = this.board;
    return [...channels.keys()].reduce((sum, channel) => sum + unread.mentions(`#${channel}`).size, 0);
  }

  show() {
    const { board } = this;
    showCount(this.#badge, this.#unreadCount(), 'unread');
    if (!this.dialog.open) return;
    const rows = this.#onePerThread().map((post) => {
      const name = `#${post.channel}`;
      const root = this.#roots.get(placeKey(name, post.thread));
      const thread = root && !root.deleted ? excerpt(root, THREAD_NAME_MAX) : '';
      const place = say(thread ? 'replyTo' : post.responde ? 'replyIn' : 'mentionIn', {
        name: board.shown(name),
        thread,
      });
      return { post, name, place, key: previewKey(post, place) };
    });
    arrange(this.#list, rows, (/** @type {typeof rows[0]} */ row) => this.#item(row), (/** @type {HTMLElement} */ item, /** @type {typeof rows[0]} */ { post, name }) => {
      const unread = [...board.unread.mentions(name)]
        .filter(([seq, root]) => seq === post.seq || root === (rootOf(post) ?? post.seq));
      showCount(/** @type {HTMLElement} */ (item.querySelector('.count')), unread.length, 'unread');
    });
    this.#empty.hidden = this.#posts === null || rows.length > 0;
  }

  /** Returns each thread's first unread post, or else its newest. The thread with the newest comes first. */
  #onePerThread() {
    const { channels, unread } = this.board;
    /** @type {Map<string, Post>} */
    const threads = new Map();
    for (const post of this.#posts ?? []) {
      const key = threadKey(post);
      if (channels.has(post.channel ?? '') && (!threads.has(key) || unread.has(post))) threads.set(key, post);
    }
    return [...threads.values()];
  }

  /** @param {{post: Post, name: string, place: string}} row */
  #item({ post, name, place }) {
    const { user: me } = this.board;
    const href = postAddress({ name, post: post.seq }, (each) => this.board.exists(each));
    const message = post.responde ? splitMention(post.message, me, post)[1] : post.message;
    const open = () => {
      uncover(this.dialog);
      this.open(post);
    };
    const link = preview({ ...post, message }, { me, open, place, href });
    link.prepend(newCount('calls'));
    return element('li', {}, link);
  }

  async #showOlder() {
    const shown = this.#list.children.length;
    this.#wanted = (this.#posts?.length ?? 0) + PAGE;
    await this.refresh();
    this.#list.children[shown]?.querySelector('a').focus();
  }

  async #load() {
    if (!this.dialog.open) return;
    /** @type {Post[]} */
    const posts = [];
    let more = true;
    try {
      // One busy thread must not push the others' unread posts out of the list.
      this.#wanted = Math.max(this.#wanted, Math.min(this.#unreadCount(), UNREAD_LOADED_MAX));
      while (more && posts.length < this.#wanted) {
        const before = posts.at(-1)?.clock;
        const range = {
          roots: true,
          limit: Math.min(500, this.#wanted - posts.length),
          ...(before && { before }),
        };
        /** @type {PostPage | null} */
        const page = await this.#insist(() => read('mentions', range), () => this.dialog.open);
        if (!page) return;
        posts.push(...page.messages);
        for (const root of page.quoted ?? []) this.#roots.set(placeKey(`#${root.channel}`, root.seq), root);
        more = page.more && page.messages.length > 0;
      }
    } catch (error) {
      this.#problem.textContent = reason(error); // the next refresh tries again
      return;
    }
    this.#problem.textContent = '';
    this.#posts = posts;
    this.#older.hidden = !more;
    this.show();
  }
}
