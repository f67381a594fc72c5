// The loaded part of a conversation, and the rows in which it is shown. Values in, values out.

import { ANONYMOUS_USER } from './names/anonymous.js';

export const PAGE = 80;
const MOST = 320; // posts in the page at a time: more would make scrolling slow

/** @param {Post} post Whether it is a note to oneself that the board delivered. A typed one mentions nobody. */
export const isReminder = ({ src, dst, mencoes: named }) => Boolean(src && src === dst && named?.includes(src));

const isNew = (post, readTo, me) => readTo !== null && !post.imported && !post.em_massa && post.seq > readTo && ((post.src ?? post.user) !== me || isReminder(post));
/** Where a post is in its conversation. Private ones come from two inboxes, so only `clock` orders them. */
export const place = (post) => (post.type === 'user' ? post.clock : post.seq);

/** The time to show, in seconds: when the board received the post, or an imported one's original time. */
export const writtenAt = (post) => (post.imported ? post.timestamp : (post.hora_corrigida ?? post.recebido));

/** Whether unread posts may precede `first`, the first loaded post. Private ones have gaps in their numbers, so that is a guess. */
export const followsNews = (first, readTo, me) => (first.type === 'user' ? isNew(first, readTo, me) : first.seq > readTo + 1);

/** Splits posts into lists. Those in a row with the same kindOf(post) share one, unless it is falsy. */
function runs(posts, kindOf) {
  const result = [];
  let before;
  for (const post of posts) {
    const kind = kindOf(post);
    if (kind && kind === before) result.at(-1).push(post);
    else result.push([post]);
    before = kind;
  }
  return result;
}

const dayOf = (time) => new Date(time * 1000).toDateString();

export class Posts {
  items = [];
  atStart = false; // nothing older exists
  atEnd = false; // nothing newer exists, as far as we know
  spare = 0; // room that live() makes in a full list: dropping one post for each would repaint all others
  /** @type {(post: Post) => boolean} Whether a reply is shown only in its thread. */
  staysInThread = () => false;

  get first() {
    return this.items.length ? place(this.items[0]) : 0;
  }
  get last() {
    return this.items.length ? place(this.items.at(-1)) : 0;
  }

  /** The number up to which everything was read, if the row with this key is the last one that was seen. */
  numberAt(key, me) {
    const index = this.items.findIndex((post) => key === `post ${place(post)}`);
    return this.items.slice(0, index + 1).filter((post) => post.src !== me || isReminder(post)).at(-1)?.seq ?? 0;
  }

  /** Whether someone else wrote something after this number. */
  hasNews(number, me) {
    return this.items.some((post) => isNew(post, number, me));
  }

  /** Whether unread posts precede the row with this key, be they loaded or not. */
  hasNewsAbove(key, readTo, me) {
    const index = this.items.findIndex((post) => key === `post ${place(post)}`);
    if (index < 0) return true;
    if (!this.atStart && followsNews(this.items[0], readTo, me)) return true;
    return this.items.slice(0, index).some((post) => !post.deleted && isNew(post, readTo, me));
  }

  newest(page) {
    Object.assign(this, { items: page.messages, atStart: !page.more, atEnd: true });
  }

  /** A page from somewhere before the end. */
  since(page) {
    const [first] = page.messages;
    const atStart = !first || (first.type === 'channel' && first.seq === 1);
    Object.assign(this, { items: page.messages, atStart, atEnd: !page.more });
  }

  /** A page that ends before a given post. */
  before(page) {
    Object.assign(this, { items: page.messages, atStart: !page.more, atEnd: false });
  }

  older(page) {
    this.items = [...page.messages, ...this.items];
    this.atStart = !page.more;
    this.#dropNewest();
  }

  newer(page) {
    this.items = [...this.items, ...page.messages.filter((post) => place(post) > this.last)];
    this.atEnd = !page.more;
    this.#dropOldest();
  }

  /** A post that just came. False: posts before it are missing. `following`: the reader looks at the newest posts. A reply chain `hasGaps`. */
  live(post, following, hasGaps) {
    if (!this.atEnd || place(post) <= this.last) return true;
    if (post.type === 'channel' && !hasGaps && post.seq !== this.last + 1) return false;
    this.items.push(post);
    if (following) this.#dropOldest(MOST - this.spare);
    else this.#dropNewest();
    return true;
  }

  /** A post that was edited or deleted. False: it is not loaded. */
  changed(post) {
    const index = this.items.findIndex((each) => place(each) === place(post));
    if (index >= 0) this.items[index] = post;
    return index >= 0;
  }

  /** Replaces each post with change(post). False: all stay the same. */
  map(change) {
    const before = this.items;
    this.items = before.map(change);
    return this.items.some((post, index) => post !== before[index]);
  }

  /** The board's present posts from place `first` to `last` replace the loaded ones. Those up to `gone` have expired. */
  replace(first, last, messages, gone = 0) {
    const [from, to] = [Math.max(first, this.first), Math.min(last, this.last)]; // the loaded part may have moved meanwhile
    if (gone && gone + 1 >= this.first) this.atStart = true;
    const within = (post) => place(post) >= from && place(post) <= to;
    const kept = this.items.filter((post) => !within(post) && place(post) > gone);
    this.items = [...kept, ...messages.filter(within)].sort((a, b) => place(a) - place(b));
  }

  /**
   * Deleted posts and hidden replies in a row count as one. Else they could leave the screen empty, and pages
   * would be loaded and dropped for ever.
   */
  #lines = () => runs(this.items, (post) => post.deleted || this.staysInThread(post));

  #dropOldest(kept = MOST) {
    if (this.items.length <= MOST || this.#lines().length <= MOST) return;
    this.items = this.#lines().slice(-kept).flat();
    this.atStart = false;
  }

  #dropNewest() {
    if (this.items.length <= MOST || this.#lines().length <= MOST) return;
    this.items = this.#lines().slice(0, MOST).flat();
    this.atEnd = false;
  }
}

const GROUP = 5 * 60; // seconds between posts of a person that are shown together

/**
 * What to show, from top to bottom: {key, kind, …}. `kind` is beginning, day, new, post, line or waiting.
 * `readTo` is the number up to which the person had read (null: no line). `waiting` are entries of the outbox.
 * Deleted posts in a row share the row of the last one, whose `collapsed` has their keys. One that hasReplies(post) keeps its own.
 * Replies that stay in their thread get no row. `lines` stand for them: see state/thread-lines.js.
 */
export function rows(posts, { me, readTo, waiting, isChain, hasReplies = () => false, lines = [] }) {
  const result = [];
  let previous = null;
  let line = false;
  const days = new Set();
  /** Adds a day's heading and the line "new posts" if they precede a row. Returns whether either does. */
  const separate = (key, time, isUnread) => {
    const [length, day] = [result.length, time ? dayOf(time) : previous?.day];
    if (day !== previous?.day) {
      // The times of imported posts can step back, so a day may begin twice.
      result.push({ kind: 'day', key: days.has(day) ? `day ${day} ${key}` : `day ${day}`, time });
      days.add(day);
    }
    if (isUnread && !line) result.push({ kind: 'new', key: 'new' });
    line ||= isUnread;
    previous = { ...previous, day };
    return result.length > length;
  };
  const add = (kind, key, author, time, rest) => {
    const isSeparated = separate(key, time, kind === 'post' && isNew(rest.post, readTo, me));
    const isReply = Boolean(rest.post?.responde ?? rest.entry?.reply);
    // Each post of a webhook is an event of its own: a failed build must not look like part of the one before.
    const first = isSeparated || isReply || Boolean(rest.post?.bot || rest.post?.anonymous) || previous.author !== author || previous.bot !== rest.post?.bot || (kind === 'post' && previous.administrator !== rest.post.administrator) || previous.imported !== rest.post?.imported || time - previous.time > GROUP;
    result.push({ kind, key, author, time, first, ...rest });
    previous = { author, time, day: previous.day, bot: rest.post?.bot,
      administrator: rest.post?.administrator, imported: rest.post?.imported };
  };
  if (posts.atStart && !isChain) result.push({ kind: 'beginning', key: 'beginning' });
  const standsAlone = (post) => hasReplies(post) || (isChain && !post.responde);
  // A line between two posts is shown if either is loaded.
  const due = lines.filter(({ at }) =>
    (posts.atStart || at > posts.first - 1) && (posts.atEnd || at < posts.last + 1));
  const addLinesAbove = (seq) => {
    while (due.length && due[0].at <= seq) {
      const [thread, above] = [due.shift(), result.at(-1)?.post];
      const reply = posts.items.find((post) => post.seq === thread.at);
      const isSeparated =
        separate(thread.key, reply && writtenAt(reply), readTo !== null && thread.at > readTo);
      const below = !isSeparated && above?.seq === thread.root && !above.deleted ? above : undefined;
      result.push({ kind: 'line', key: thread.key, line: thread, below });
      previous.author = null;
    }
  };
  const shown =
    posts.items.filter((post) => !posts.staysInThread(post) && (!post.em_massa || standsAlone(post)));
  for (const run of runs(shown, (post) => post.deleted && !standsAlone(post))) {
    const post = run.at(-1);
    addLinesAbove(post.seq);
    add('post', `post ${place(post)}`, post.src ?? post.user, writtenAt(post), { post });
    if (run.length === 1) continue;
    result.at(-1).collapsed = run.map((each) => `post ${place(each)}`);
    previous.author = null; // the row shows none
  }
  if (posts.items.length) addLinesAbove(Infinity);
  if (posts.atEnd || !posts.items.length) {
    const there = new Set(posts.items.map((post) => post.id));
    for (const entry of waiting) {
      const author = entry.isAnonymous ? ANONYMOUS_USER : me;
      if (!there.has(entry.id)) add('waiting', `waiting ${entry.id}`, author, entry.time / 1000, { entry });
    }
  }
  return result;
}
