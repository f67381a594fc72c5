// @ts-check
// Which posts are unread. The board's `unread` reply says so; this module applies events and reading to it.

import { THREADS_PER_USER_MAX } from '../../basics/limits.js';
import { namesUser } from '../../model/formatting/mention.js';
import { EVERYTHING, NEW_THREADS } from '../../model/levels.js';
import { isTeam } from '../../model/names/teachers.js';
import {
  LIST, UNFOLLOWED, fromThreadKey, parsePlace, placeKey, placeOf, rootOf,
} from '../../model/places.js';
import { isReminder } from '../../model/posts.js';
import { fromBounds, overlaps, sizeOf, sizeOfOverlap, withNumber, without } from '../../model/ranges.js';
import { isForUser, notifies } from './attention.js';
import { Positions } from './positions.js';

const LIVE_ROOTS_MAX = 2000;

/**
 * @typedef {object} UnreadPosts
 * @property {Map<number, number | undefined>} mentions Those meant for the user, with their threads' roots.
 * @property {import('../../model/ranges.js').Ranges} others
 * @property {import('../../model/ranges.js').Ranges} [replies] Includes the replies among `others`, on a
 *   team's board.
 * @property {Set<number>} [named] Includes those of `mentions` that have the user's name.
 * @property {Set<number>} [toAll] Includes those of `mentions` that mention everybody.
 * @property {number[]} [marked] The threads that the user has marked as unread.
 * @property {number} newest The last post that was considered for an alert.
 */

export class Unread {
  /** @type {Map<string, UnreadPosts>} By conversation. */
  posts = new Map();
  /**
   * @type {Map<string, number>} For each thread, the `seq` after which the user follows it, or UNFOLLOWED.
   */
  following = new Map();
  /** Whether the board would push a post that was read, unless it learns that soon. */
  hasReadNotification = false;
  /** @type {Map<string, number[]>} The new posts whose events had no attention flags, by conversation. */
  #undecided = new Map();
  /** @type {Map<string, number | undefined>} The thread roots of the latest live posts, by `placeKey`. */
  #liveRoots = new Map();
  /** The thread whose position is moving past loaded posts only, so that the board need not count. */
  #readInFull = '';
  /**
   * @type {Map<string, number>} On a team's board, the post that was last marked as unread in each channel.
   */
  #markedPosts;

  /**
   * @param {import('../store.js').Store} store
   * @param {import('./positions.js').Storage} storage
   */
  constructor(store, storage) {
    this.store = store;
    this.#markedPosts = new Map(JSON.parse(storage.get(`marked/${store.user}`) ?? '[]'));
    this.positions = new Positions(store.user, storage, (...change) => this.#moved(...change));
  }

  // Replies and events

  /** @param {AccountSettings} settings */
  setSettings({ seguindo = {}, lido_fios: read = {} }) {
    this.following = new Map(Object.entries(seguindo).map(([key, seq]) => [fromThreadKey(key), seq]));
    this.positions.replace(
      Object.entries(read).map(([key, seq]) => [fromThreadKey(key), [0, seq, true]]),
      (key) => parsePlace(key).root !== undefined);
  }

  /**
   * Takes in the board's count, and returns the conversations with posts that notify and had no event.
   * @param {UnreadReply} reply
   * @param {Positions['all']} asked The positions at the time of the request. The reply may repeat them.
   */
  load({ conversations }, asked) {
    const states = new Map(conversations.map((state) => [(state.private ? '@' : '#') + state.name, state]));
    const before = this.posts;
    this.positions.replace([...states].map(([name, { generation = 0, read }]) => {
      const own = asked.get(name);
      return [name, [generation, read, !own || own[2] || own[0] < generation]];
    }), (key) => parsePlace(key).root === undefined && this.positions.all.get(key) === asked.get(key));
    this.posts = new Map(
      [...states].map(([name, {
        read, ranges = [], mentions = [], roots = [], marked = [], named, to_all: toAll, replies,
      }]) => [
        name,
        {
          mentions: new Map(mentions.map((seq, index) => [seq, roots[index]])),
          others: mentions.reduce((rest, seq) => without(rest, seq), fromBounds(ranges)),
          replies: fromBounds(replies),
          named: new Set(named),
          toAll: new Set(toAll),
          marked,
          newest: Math.max(read, ranges.at(-1) ?? 0, before.get(name)?.newest ?? 0),
        },
      ]),
    );
    for (const name of this.posts.keys()) this.#prune(name);
    for (const [key, [, seq]] of this.positions.all) {
      const counted = asked.get(key)?.[1] ?? 0;
      if (parsePlace(key).root && seq !== counted) this.#moved(key, counted);
    }
    const news = [...states]
      .filter(([name, state]) => this.#hasNews(name, state, before.get(name)?.newest ?? 0))
      .map(([name]) => name);
    // The reply has decided which of the posts that it counted are for the user.
    for (const [name, seqs] of this.#undecided) {
      const { read = 0, ranges = [] } = states.get(name) ?? {};
      const counted = Math.max(read, ranges.at(-1) ?? 0, asked.get(placeKey(name, LIST))?.[1] ?? 0);
      this.#undecided.set(name, seqs.filter((seq) => seq > counted));
    }
    return news;
  }

  /** @param {Unread['posts']} posts From the offline copy. The user may have read on since. */
  restore(posts) {
    this.posts = posts;
    for (const name of posts.keys()) this.#prune(name);
    for (const { name, root } of [...this.positions.all.keys()].map(parsePlace)) {
      if (root) this.#pruneRange(name, root, root);
    }
  }

  /** @type {(name: string, state: Replies.ConversationState, after: number) => boolean} */
  #hasNews = (name, { alert = 0 }, after) => {
    const undecided = this.#undecided.get(name) ?? [];
    return this.count(name) > 0 && this.#has(name, alert) && (alert > after || undecided.includes(alert));
  };

  /**
   * Applies an event, which may be a repetition. Returns whether it brings a post that is new here.
   * @param {BoardEvent} event
   */
  apply(event) {
    if (event.event === 'post' || event.event === 'edit') return this.#applyPost(event);
    if (event.event === 'read') {
      const { conversation, generation = 0, seq } = event;
      this.positions.merge([[this.store.conversationOf(conversation), [generation, seq, true]]]);
    } else if (event.event === 'thread') this.#applyThread(event);
    else if (event.event === 'channel' && event.settings) this.#applyChannel(event);
    return false;
  }

  /** @param {ThreadEvent} event */
  #applyThread({ channel, seq: root, following, read, marked = false }) {
    this.setMarked(`#${channel}`, root, marked);
    const key = placeKey(`#${channel}`, root);
    this.setFollowing(channel, root, following);
    // Posts that were flagged before the user unfollowed may have arrived after the recount for that.
    const roots = following === UNFOLLOWED ? this.posts.get(`#${channel}`)?.mentions.values() : [];
    if ([...(roots ?? [])].includes(root)) this.#recount();
    this.positions.replace(read === null ? [] : [[key, [0, read, true]]], (other) => other === key);
  }

  /** @type {(channel: string, root: number, following: number | null) => void} */
  setFollowing = (channel, root, following) => {
    const key = placeKey(`#${channel}`, root);
    const before = this.following.get(key);
    if (following === null) this.following.delete(key);
    else this.following.set(key, following);
    if (before === undefined ? following === UNFOLLOWED : before !== following) this.#recount();
  };

  /** @type {(name: string, root: number, isMarked: boolean) => void} */
  setMarked = (name, root, isMarked) => {
    const others = this.marked(name).filter((each) => each !== root);
    this.#of(name).marked = isMarked ? [...others, root] : others;
  };

  /** @param {ChannelEvent} event */
  #applyChannel({ channel, apagado_ate: expired = 0, importado_ate: imported = 0, em_massa: deleted }) {
    const name = `#${channel}`;
    const [generation, seq, isSaved] = this.positions.get(name);
    const floor = Math.max(expired, imported);
    if (floor > seq) this.positions.merge([[name, [generation, floor, isSaved]]]);
    for (const [first, last] of fromBounds(deleted)) this.#remove(name, first, last);
  }

  /** @param {{event: string, post: Post, attention?: number}} event */
  #applyPost(event) {
    const { post } = event;
    if (this.#isOwn(post)) return false;
    const name = placeOf(post, this.store.user);
    const isNew = event.event === 'post' && post.seq > this.#of(name).newest;
    if (isNew) this.#of(name).newest = post.seq;
    const isUnread = this.#put(post, isForUser(event));
    if (isUnread && event.attention === undefined) {
      if (isNew) this.#undecided.set(name, [...(this.#undecided.get(name) ?? []), post.seq]);
      this.store.signal({ event: 'recount', isShared: true });
    }
    return isNew;
  }

  /** @param {Post} post */
  #isOwn = (post) => this.store.isOwn(post) && !isReminder(post);

  /**
   * Counts somebody else's post, and returns false if it is read, deleted, imported or blocked.
   * @param {Post} post
   * @param {boolean} [isMention] If unknown, the post stays what it was.
   */
  #put(post, isMention) {
    const { seq } = post;
    const name = placeOf(post, this.store.user);
    const unread = this.#of(name);
    const wasMention = unread.mentions.has(seq);
    const root = rootOf(post) ?? unread.mentions.get(seq);
    this.#liveRoots.set(placeKey(name, seq), root);
    const [oldest] = this.#liveRoots.keys();
    if (this.#liveRoots.size > LIVE_ROOTS_MAX) this.#liveRoots.delete(oldest);
    this.#remove(name, seq, seq);
    if (post.deleted || post.imported || this.store.isBlocked(post)) return false;
    if (this.#isCovered(name, seq, root)) return false;
    if (isMention ?? wasMention) unread.mentions.set(seq, root);
    else if (!this.store.isOutside(post.channel)) unread.others = withNumber(unread.others, seq);
    if (post.responde && this.store.foldsReplies(name)) unread.replies = withNumber(unread.replies ?? [], seq);
    if (namesUser(post, this.store.user)) (unread.named ??= new Set()).add(seq);
    else unread.named?.delete(seq);
    if (post.todos) (unread.toAll ??= new Set()).add(seq);
    else unread.toAll?.delete(seq);
    this.#prune(name);
    return true;
  }

  /** @param {string} name A conversation that no longer exists. */
  drop(name) {
    this.positions.remove((key) => parsePlace(key).name === name);
    this.posts.delete(name);
    this.#liveRoots.clear();
  }

  // Reading

  /**
   * The user has read a conversation, or a thread or the list of threads, up to a number.
   * @param {string} name
   * @param {number} seq
   * @param {number} [root]
   * @param {Post[]} posts The thread's loaded posts.
   */
  see(name, seq, root = undefined, posts = []) {
    const isFirstMessage = name[0] === '@' && !this.positions.all.has(name); // lists it on other devices
    if (!this.store.ready || (seq <= this.readTo(name, root) && !isFirstMessage)) return;
    const notifying = () => (this.isProminent(name) ? this.count(name) : this.mentions(name).size);
    const before = notifying();
    for (const post of posts) if (post.seq <= seq) this.#remove(name, post.seq, post.seq);
    const key = placeKey(name, root);
    if (root && posts[0]?.seq <= Math.max(root, this.readTo(name, root))) this.#readInFull = key;
    this.positions.advance(key, seq);
    this.#readInFull = '';
    if (root) this.#catchUp(name);
    this.hasReadNotification ||= notifying() < before;
    const inThreads =
      root === undefined ? [] : this.positions.unsaved().filter((each) => each.root !== undefined);
    for (const oldest of inThreads.slice(0, -THREADS_PER_USER_MAX)) {
      // As on the board, the channel's position takes over, but passes no unread mention.
      const firstMention = Math.min(...this.#of(oldest.name).mentions.keys());
      this.positions.advance(oldest.name, Math.min(oldest.seq, firstMention - 1));
      this.positions.remove((each) => each === oldest.key);
    }
  }

  /**
   * The user has scrolled through a team's channel up to a number, which becomes the list position.
   * The channel's own position stops before the first reply for the user, to keep that reply unread.
   * @type {(name: string, seq: number, shown: number[]) => void} The posts in `shown` are on the screen.
   */
  seeChannel = (name, seq, shown) => {
    this.see(name, Math.min(seq, this.firstForUser(name, undefined, shown) - 1));
    this.see(name, seq, LIST);
  };

  /** @param {string} name Moves a team's channel's position past the replies that were read in threads. */
  #catchUp(name) {
    if (!this.store.foldsReplies(name)) return;
    const seq = Math.min(this.readTo(name, LIST), this.firstForUser(name) - 1);
    if (seq > this.readTo(name)) this.positions.advance(name, seq);
  }

  /**
   * Starts at the end of ordinary channels. A user without a password loses their positions at logout, and
   * would otherwise find everything unread that was posted since they joined.
   */
  skipBacklog() {
    for (const [name, { newest }] of this.posts) {
      if (!this.isProminent(name) && newest > this.readTo(name)) this.positions.advance(name, newest);
    }
  }

  /** Marks every conversation as read. */
  seeAll() {
    if (!this.store.ready) return;
    const heads = [...this.store.channels].filter(([channel, seq]) => seq > this.readTo(`#${channel}`));
    // One change for all, since each rewrites the stored positions.
    this.positions.merge(heads.map(([channel, seq]) =>
      [`#${channel}`, [this.positions.get(`#${channel}`)[0], seq, false]]));
    for (const [name, { newest }] of this.posts) {
      if (name[0] === '@' && this.count(name)) this.see(name, newest);
    }
  }

  /**
   * Makes a post, and those after it, unread on all the user's devices.
   * @param {string} name
   * @param {number} seq
   * @param {Post[]} loaded These are counted until the board has answered.
   */
  markUnread(name, seq, loaded = []) {
    const { positions } = this;
    const [generation, before] = positions.get(name);
    const read = Math.min(before, seq - 1);
    // The board removes the saved positions in threads that would keep these posts read.
    const inThreads = positions
      .unsaved()
      .filter((each) => each.root && each.name === name && each.seq > read);
    const covering = inThreads.map(({ key }) => key);
    if (positions.seq(placeKey(name, LIST)) > read) covering.push(placeKey(name, LIST));
    if (!this.store.isThreaded(name)) positions.remove((key) => covering.includes(key));
    positions.merge([[name, [generation + 1, read, false]]]);
    for (const post of loaded) if (!this.#isOwn(post)) this.#put(post);
    this.store.signal({ event: 'unread', name });
  }

  /**
   * Makes a thread unread from one of its posts on, with the later posts that were seen only in the list.
   * Unlike `markUnread`, it keeps what was read between the channel's position and that post.
   * @param {string} name
   * @param {Post} post
   * @param {number} root
   */
  markThreadUnread(name, post, root) {
    const { positions } = this;
    const covering = [...new Set([undefined, LIST, root, post.seq])]
      .map((each) => placeKey(name, each))
      .filter((key) => positions.seq(key) >= post.seq);
    positions.merge(covering.map((key) => [key, [positions.get(key)[0] + 1, post.seq - 1, false]]));
    this.#rememberMark(name, post.seq);
    this.#put(post);
    this.store.signal({ event: 'unread', name });
  }

  /**
   * Remembers on this device which post the user has marked as unread. The board only lowers the channel's
   * read position. That doesn't show that the user has marked a reply, which would otherwise not count as
   * unread.
   * @param {string} name
   * @param {number} seq
   */
  #rememberMark(name, seq) {
    this.#markedPosts.set(name, seq);
    this.store.storage.set(`marked/${this.store.user}`, JSON.stringify([...this.#markedPosts]));
  }

  /** @type {(key: string, before: number, hasNewGeneration?: boolean) => void} */
  #moved = (key, before, hasNewGeneration = false) => {
    const { name, root } = parsePlace(key);
    const seq = this.positions.seq(key);
    const hasFallen = seq < before;
    if (hasFallen && hasNewGeneration && !root && this.store.foldsReplies(name)) this.#rememberMark(name, seq + 1);
    this.#prune(name);
    const mayCoverOthers = root && key !== this.#readInFull;
    if (mayCoverOthers && !this.#pruneRange(name, Math.max(root, before + 1), seq)) return this.#recount();
    if (!this.store.ready || !this.store.mayExist(name)) return;
    const isWhole = root === undefined || (root === LIST && this.positions.all.has(key));
    if (hasFallen && isWhole) this.store.signal({ event: 'unread', name });
    // Only the board knows which posts there are below the old position. After "mark as unread", that may be
    // another device's position, which the board's count has used although this page never heard of it.
    if (hasFallen || hasNewGeneration) this.#recount();
    if (!hasFallen) this.store.signal({ event: 'counts' });
  };

  /**
   * Drops the covered posts in a range. Returns false at a post whose thread only the board knows.
   * @type {(name: string, first: number, last: number) => boolean}
   */
  #pruneRange = (name, first, last) => {
    for (const [low, high] of this.#of(name).others) {
      for (let seq = Math.max(low, first); seq <= Math.min(high, last); seq += 1) {
        const ownRoot = this.#liveRoots.get(placeKey(name, seq));
        if (this.#isCovered(name, seq, ownRoot)) this.#remove(name, seq, seq);
        else if (ownRoot === undefined) return false;
      }
    }
    return true;
  };

  #recount() {
    this.store.signal({ event: 'recount' });
  }

  /** @param {string} name */
  #of(name) {
    /** @type {UnreadPosts} */
    const posts = this.posts.get(name) ?? { mentions: new Map(), others: [], newest: 0 };
    this.posts.set(name, posts);
    return posts;
  }

  /** @type {(name: string, first: number, last: number) => void} */
  #remove = (name, first, last) => {
    const unread = this.#of(name);
    unread.others = without(unread.others, first, last);
    for (const seq of unread.mentions.keys()) if (first <= seq && seq <= last) unread.mentions.delete(seq);
  };

  /**
   * @param {string} name Drops the posts that its positions cover. The list position covers no mention.
   */
  #prune(name) {
    const unread = this.#of(name);
    unread.others = without(unread.others, 0, this.readTo(name, LIST));
    unread.replies &&= without(unread.replies, 0, this.readTo(name));
    for (const [seq, root] of unread.mentions) {
      if (this.#isCovered(name, seq, root)) unread.mentions.delete(seq);
    }
  }

  /**
   * @type {(name: string, seq: number, root?: number) => boolean} A seen mention has a position of its own.
   */
  #isCovered = (name, seq, root) => seq <= this.readTo(name, root) || seq <= this.readTo(name, seq);

  // Queries

  /** @type {(name: string, root?: number) => number} */
  readTo = (name, root) => Math.max(this.positions.seq(name), this.positions.seq(placeKey(name, root)));

  /**
   * Returns the number before a channel's first unread post, or else that of its last post.
   * @param {string} name
   * @param {(seq: number, root?: number) => boolean} [skips] Selects mentions that don't count.
   */
  beforeFirst(name, skips) {
    const { mentions, others } = this.#of(name);
    const seqs = [...mentions].flatMap(([seq, root]) => (skips?.(seq, root) ? [] : seq));
    return Math.min(...seqs, others[0]?.[0] ?? (this.store.channels.get(name.slice(1)) ?? 0) + 1) - 1;
  }

  /**
   * Returns the first unread post for the user in a channel or a thread, or Infinity.
   * A post whose event had no attention flags counts too, until the board has decided.
   * @type {(name: string, root?: number, except?: number[]) => number}
   */
  firstForUser = (name, root, except = []) => Math.min(...[
    ...[...this.mentions(name)].flatMap(([seq, own]) => (!root || own === root ? seq : [])),
    ...(this.#undecided.get(name) ?? []).filter((seq) => seq > this.readTo(name, root)),
  ].filter((seq) => !except.includes(seq)));

  /**
   * Whether the user must open the thread to read one of `mentions`. A team's channel itself shows first
   * posts, and replies with the user's name.
   * @param {string} name
   * @param {number} seq
   * @param {number} [root]
   * @returns {root is number}
   */
  isOnlyInThread = (name, seq, root) => Boolean(root) && this.store.readsInThreads(name)
    && (this.store.isThreaded(name) || (seq !== root && !this.isNamed(name, seq)));

  /** @param {string} name Returns the unread posts for the user that are only in their threads, by root. */
  threadsForUser(name) {
    /** @type {Map<number, number[]>} */
    const threads = new Map();
    for (const [seq, root] of this.mentions(name)) {
      if (!this.isOnlyInThread(name, seq, root)) continue;
      if (!threads.has(root)) threads.set(root, []);
      threads.get(root)?.push(seq);
    }
    return threads;
  }

  /** @type {(name: string, seq: number) => boolean} Whether an unread post has the user's name. */
  isNamed = (name, seq) => Boolean(this.posts.get(name)?.named?.has(seq));

  /** @type {(channel: string, root: number) => number | undefined} */
  followsAfter = (channel, root) => this.following.get(placeKey(`#${channel}`, root));

  /** @param {string} name */
  #isCounted(name) {
    const channel = name.slice(1);
    return (name[0] === '@' || this.store.channels.has(channel)) && !this.store.isMuted(channel);
  }

  /** @type {(name: string) => UnreadPosts['mentions']} A team's muted channel counts those by name. */
  mentions = (name) => {
    const { mentions = new Map(), named } = this.posts.get(name) ?? {};
    if (this.#isCounted(name)) return mentions;
    const isCallable = isTeam() && this.store.channels.has(name.slice(1));
    return new Map(isCallable ? [...mentions].filter(([seq]) => named?.has(seq)) : []);
  };

  /** @type {(name: string) => boolean} Archiving clears the chatter, but not mentions or announcements. */
  #countsChatter = (name) =>
    this.#isCounted(name) && !this.store.isOutside(name.slice(1))
    && (!this.store.isArchived(name) || this.store.announcements.has(name.slice(1)));

  /**
   * Counts the posts that are not meant for the user. In a team's channel, the replies among them appear only
   * in their threads' lines, unless the user has marked one as unread, or asked to be notified of everything.
   * @param {string} name
   */
  #countOthers(name) {
    const { others = [], replies = [] } = this.posts.get(name) ?? {};
    const omitsReplies = this.store.foldsReplies(name) && this.store.levels.get(name.slice(1)) !== EVERYTHING
      && !overlaps(others, this.#markedPosts.get(name) ?? 0);
    return sizeOf(others) - (omitsReplies ? sizeOfOverlap(others, replies) : 0);
  }

  /** @type {(name: string) => number} */
  countPosts = (name) => this.mentions(name).size + (this.#countsChatter(name) ? this.#countOthers(name) : 0);

  /** @type {(name: string) => number} A thread that is marked as unread counts as its first post. */
  count = (name) => {
    const marked = this.#countsChatter(name) ? this.marked(name) : [];
    return this.countPosts(name) + marked.filter((root) => !this.#has(name, root)).length;
  };

  /** @type {(name: string) => number[]} */
  marked = (name) => (this.store.readsInThreads(name) && this.posts.get(name)?.marked) || [];

  /** @type {(name: string) => number} Counts what scrolling through the conversation can read. */
  countOutsideThreads = (name) =>
    this.countPosts(name) - [...this.threadsForUser(name).values()].flat().length;

  /**
   * @param {string} name Whether posts notify there even if they are not meant for the user in particular.
   */
  isProminent(name) {
    return name[0] === '@' || [EVERYTHING, NEW_THREADS].includes(this.store.level(name.slice(1)));
  }

  /** @param {string} name Counts private messages, posts in groups, mentions and replies. */
  forUser(name) {
    const isPersonal = name[0] === '@' || (this.store.isGroup(name) && this.isProminent(name));
    return isPersonal ? this.count(name) : this.mentions(name).size;
  }

  /** @param {string} name Counts the posts for the "@" badge. A team's replies need the name or `@all`. */
  calls(name) {
    if (!this.store.foldsReplies(name)) return this.forUser(name);
    const { named, toAll } = this.posts.get(name) ?? {};
    return [...this.mentions(name)]
      .filter(([seq, root]) => seq === root || named?.has(seq) || toAll?.has(seq)).length;
  }

  /** @type {(name: string) => number} Counts announcements that notify and `forUser`, each post once. */
  important = (name) =>
    (this.store.announcements.has(name.slice(1)) && this.isProminent(name) ? this.count(name)
      : this.forUser(name));

  /**
   * Returns what Home's badge, the menu button, the title and the icons show. Open reports count too.
   * @param {string} [omitted] A conversation that is on the screen.
   */
  badge(omitted) {
    const { isArchived, isArchivedInSpace, settings: { denuncias: reports = 0 } } = this.store;
    const names = [...this.posts.keys()]
      .filter((name) => name !== omitted && !isArchivedInSpace(name) && this.count(name));
    const counts = names.map((name) => (isArchived(name) ? this.forUser(name) : this.important(name)));
    return {
      count: counts.reduce((sum, count) => sum + count, reports),
      hasUnread: names.length > 0,
      hasProminent: names.some((name) => this.isProminent(name)),
    };
  }

  /** @param {Post} post */
  has(post) {
    // An own message has a number of another inbox.
    const { user } = this.store;
    return (post.src !== user || post.dst === user) && this.#has(placeOf(post, user), post.seq);
  }

  /** @type {(name: string, seq: number) => boolean} */
  #has = (name, seq) => {
    const unread = this.posts.get(name);
    return unread !== undefined && (unread.mentions.has(seq) || overlaps(unread.others, seq));
  };

  /** @param {Change} change Whether it brings a new, unread post that calls for an alert. */
  notifies(change) {
    return change.event === 'post' && Boolean(change.isNew) && notifies(change) && this.has(change.post);
  }

  /** Returns the sums of `calls` and of `count` over all conversations. */
  totals() {
    const names = [...this.posts.keys()];
    return {
      calls: names.reduce((sum, name) => sum + this.calls(name), 0),
      count: names.reduce((sum, name) => sum + this.count(name), 0),
    };
  }
}
