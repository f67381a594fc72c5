// @ts-check
// Decides which posts of the open conversation count as read: those that were on the screen.

import { isNavigating } from '../../basics/navigation.js';
import { session } from '../../basics/storage.js';
import { namesUser } from '../../model/formatting/mention.js';
import { LIST } from '../../model/places.js';
import { place } from '../../model/posts.js';
import { isInBackground } from '../../widgets/attention.js';

const HOLD = 'unread';

/**
 * Whether the user can't see the posts: the page is in the background or about to change, or something is
 * over them.
 */
export const isCovered = () =>
  isInBackground() ||
  isNavigating() ||
  Boolean(document.getElementById('conversation')?.hasAttribute('inert')) ||
  // This runs in each frame of scrolling, and a selector would search all posts.
  [...document.getElementsByTagName('dialog')].some((dialog) => dialog.matches('[open]:not(.beside)'));

/** The user has left the conversation, so the next visit reads what they marked as unread. */
export const endHold = () => session.remove(HOLD);

export class Reading {
  /** @type {number | null} The line "new posts" follows this number. */
  line = null;
  /** The user got here without jumping over unread posts, or chose to skip them. */
  isInOrder = false;
  /** Posts came while the page was covered or disconnected. */
  wasAway = false;
  /** @type {number | null} The position at which a post was marked as unread. It outlasts a reload. */
  #held = null;
  /** @type {Map<number, {hasBeginning: boolean, hasName: boolean}>} What was seen of the unread mentions. */
  #sights = new Map();

  /**
   * @param {object} conversation
   * @param {string} conversation.name
   * @param {import('../../state/store.js').Store} conversation.board
   * @param {import('../../model/posts.js').Posts} conversation.posts
   * @param {import('./log.js').Log} conversation.log
   * @param {import('../../state/chain.js').Chain | null} conversation.chain
   * @param {boolean} conversation.isThreaded
   * @param {import('../../state/thread-lines.js').ThreadLines} conversation.lines
   * @param {boolean} conversation.foldsReplies
   * @param {number} conversation.drawnTo
   * @param {{key: string, post?: Post, line?: {at: number}}[]} conversation.rows
   */
  constructor(conversation) {
    const { name, board, posts, log, chain, isThreaded } = conversation;
    this.conversation = conversation;
    this.name = name;
    this.board = board;
    this.posts = posts;
    this.log = log;
    this.chain = chain;
    this.isThreaded = isThreaded;
    const [held, position, heldChain] = JSON.parse(session.get(HOLD) ?? '[]');
    // A marked reply may have been read in its thread since.
    const isRead = !board.unread.count(name) && !board.unread.posts.get(name)?.others.length;
    if (held !== name || (board.isLoaded && isRead)) endHold();
    else if (!chain || chain.seq === heldChain) this.#hold(position);
  }

  /** It is null while neither the board nor this browser has told it. */
  get position() {
    const { board: { ready, unread }, chain, name } = this;
    if (!ready && !unread.positions.all.has(name)) return null;
    let start = 0; // in a threaded channel, having seen the list doesn't mean having read a thread
    if (ready && name[0] === '#' && !chain) start = unread.beforeFirst(name, this.#isHidden);
    else if (ready && name[0] === '#' && !this.isThreaded) {
      // In a team's channel, the replies that wait in other threads say nothing about this one.
      start = unread.beforeFirst(name, (_, root) => this.board.readsInThreads(name) && root !== chain?.first);
    }
    return Math.max(start, chain?.first ?? 0, unread.readTo(name, chain?.first));
  }

  /** @type {(seq: number, root?: number) => boolean} Whether an unread post for the user is behind a line. */
  #isHidden = (seq, root) => {
    const { board: { unread }, name, conversation: { foldsReplies, lines } } = this;
    return foldsReplies && unread.isOnlyInThread(name, seq, root) && !lines.whole.has(seq);
  };

  /**
   * Returns where a row of a team's channel stands, and the `last` post that seeing this row passes.
   * That includes the hidden replies up to the next row, since the reader has already met their lines.
   * @param {string | undefined} key Without one, the result is for what lies above all rows.
   */
  #spanOf(key) {
    const rows = this.conversation.rows.filter(({ post, line }) => post ?? line);
    const index = rows.findIndex((row) => row.key === key);
    const [at, next] = [rows[index], rows[index + 1]].map((row) => row?.post?.seq ?? row?.line?.at);
    return { at: at ?? 0, last: Math.min(Math.ceil(next ?? Infinity) - 1, this.conversation.drawnTo) };
  }

  /** Whether a mark as unread keeps the conversation from being read. Reading on elsewhere ends that. */
  get isHeld() {
    return this.#held === this.board.unread.readTo(this.name);
  }

  get #isAnnouncements() {
    return this.board.announcements.has(this.name.slice(1));
  }

  hold() {
    if (this.chain && this.isThreaded) return; // there, a thread has a mark of its own
    this.#hold(this.board.unread.readTo(this.name));
    if (!this.chain) this.line = this.#held;
  }

  /** @param {number} position */
  #hold(position) {
    this.#held = position;
    session.set(HOLD, JSON.stringify([this.name, position, this.chain?.seq]));
  }

  release() {
    this.#held = null;
    endHold();
  }

  noteAbsence() {
    if (this.wasAway) return;
    this.wasAway = true;
    this.isInOrder = false;
    this.line = this.position;
  }

  /**
   * Records what the screen shows of an unread post that is meant for the user, and returns whether they have
   * now seen its text. They must have seen both its beginning and the mention of their name, which in a long
   * post may be screens apart. If the mention is behind "Show all", the post is unfolded.
   * @param {Post} post
   */
  #hasSeenText(post) {
    const key = `post ${place(post)}`;
    const before = this.log.sightOf(key);
    const hidesName =
      before.isShortened && before.mention === undefined && (post.todos || namesUser(post, this.board.user));
    if (hidesName) this.log.unfoldText(key);
    const { beginning, mention } = hidesName ? this.log.sightOf(key) : before;
    const sight = this.#sights.get(post.seq) ?? { hasBeginning: false, hasName: false };
    sight.hasBeginning ||= beginning;
    sight.hasName ||= mention ?? true;
    this.#sights.set(post.seq, sight);
    return sight.hasBeginning && sight.hasName;
  }

  /**
   * Whether the screen has shown the beginning of a post that mentions the user, but not yet their name.
   * @param {number} seq
   */
  awaitsName(seq) {
    const sight = this.#sights.get(seq);
    return Boolean(sight?.hasBeginning && !sight.hasName);
  }

  /** @param {string | undefined} key Whether this row is an unread mention whose beginning is above the screen, unseen. */
  #isMissedMention(key) {
    const seq = Number(key?.match(/^post (\d+)$/)?.[1]);
    return this.board.unread.mentions(this.name).has(seq) && this.#sights.get(seq)?.hasBeginning === false;
  }

  /** Whether the user has jumped over unread posts, such as by a link. */
  hasSkipped() {
    if (this.isInOrder || !this.posts.items.length) return false;
    const [top] = this.log.inView(this.#isAnnouncements);
    const { posts, board: { user } } = this;
    if (this.#isMissedMention(top)) return true;
    if (!this.conversation.foldsReplies) return posts.hasNewsAbove(top, this.position ?? Infinity, user);
    const { at } = this.#spanOf(top);
    const below = posts.items.find((/** @type {Post} */ { seq }) => seq >= at) ?? posts.items.at(-1);
    return posts.hasNewsAbove(`post ${below.seq}`, this.position ?? Infinity, user);
  }

  /**
   * Marks what is on the screen as read. The position passes neither skipped posts nor an unseen mention, so
   * a mention or an announcement beyond those gets a position of its own. Returns whether the user is back,
   * below posts that they missed.
   * @param {object} options
   * @param {boolean} [options.dismissesMentions] The user asked for all of it to be marked as read.
   * @param {boolean} [options.isLoading] The next page may show that nothing was skipped.
   */
  see({ dismissesMentions, isLoading }) {
    const { board: { ready, unread, user }, name, chain, log } = this;
    /** @type {(Post & {isStandIn?: boolean, isCut?: boolean})[]} */
    const posts = this.posts.items;
    if (this.isHeld || isCovered() || !ready || !posts.length) return false;
    // A link can open a channel before its kind is known. That view is replaced before anybody can read it.
    if (!this.isThreaded && this.board.isThreaded(name)) return false;
    const mentions = unread.mentions(name);
    const inView = unread.important(name) ? log.inView(this.#isAnnouncements) : new Set();
    const seen = posts.filter((post) => !post.isCut && inView.has(`post ${place(post)}`)
      && (!mentions.has(post.seq) || this.#hasSeenText(post)));
    const [isBack, hasSkipped] = [this.wasAway, this.hasSkipped()];
    this.wasAway = false;
    if (isBack && hasSkipped && log.following) return true;
    const [{ foldsReplies }, lastRow] = [this.conversation, log.lastSeen()];
    const last = foldsReplies ? this.#spanOf(lastRow).last : this.posts.numberAt(lastRow, user);
    const shown = seen.filter((post) => post.seq <= last);
    const mayHaveGaps = posts.some((post) => post.isStandIn);
    if (!hasSkipped && !mayHaveGaps) {
      const unseen = [...mentions].filter(
        ([seq, root]) =>
          !dismissesMentions && !shown.some((post) => post.seq === seq) && (!chain || root === chain.first)
          && !this.#isHidden(seq, root),
      );
      const seq = Math.min(last, ...unseen.map(([mention]) => mention - 1));
      this.isInOrder = seq === last;
      if (seq && foldsReplies && !dismissesMentions) {
        unread.seeChannel(name, seq, shown.map((post) => post.seq));
      } else if (seq) unread.see(name, seq, chain?.first, chain ? posts : []);
      if (!chain && seq + 1 < last) unread.see(name, last, LIST); // the ordinary posts after that mention
    }
    for (const post of isLoading ? [] : shown) {
      const needsPosition = this.#isAnnouncements ? unread.has(post) : unread.mentions(name).has(post.seq);
      if (needsPosition) unread.see(name, post.seq, post.seq, [post]);
    }
    return false;
  }
}
