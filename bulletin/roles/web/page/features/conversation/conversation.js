// The open conversation: which posts are loaded, and when to load more.

import { ignoreRefusal, insist, read } from '../../api/ask.js';
import { postAddress } from '../../basics/address.js';
import { PAGE_POSTS_MAX as REREAD } from '../../basics/limits.js';
import { navigate, replacePlace } from '../../basics/navigation.js';
import { handleNames } from '../../model/names/handles.js';
import { isTeam } from '../../model/names/teachers.js';
import { withChanges } from '../../model/pending.js';
import { parsePlace, placeKey, placeOf } from '../../model/places.js';
import { PAGE, Posts, followsNews, place, rows } from '../../model/posts.js';
import { withReactions } from '../../model/reactions.js';
import { withVotes } from '../../model/votes.js';
import { Chain } from '../../state/chain.js';
import { savedAfter, savedKey } from '../../state/later.js';
import { ReplyCounts } from '../../state/reply-counts.js';
import { ThreadLines } from '../../state/thread-lines.js';
import { placesWithDrafts } from '../../state/writing/draft-storage.js';
import { Reading, isCovered } from './reading.js';

const SLOW = 2000; // ms without an answer after which the offline copy is shown
// A team's channel loads up to this many posts without scrolling, so that its lines count all their replies.
const AHEAD_MAX = 1500;
const FIRST_PAGE = 50; // posts with which a view opens: the reader waits until all have arrived and are drawn
const DRAW = 100; // ms between two drawings of what others write: a busy channel must leave time for everything else

export class Conversation {
  /**
   * name: '#geral' or '@bia'. changed() is called when there is something else to see.
   * actions(post) gives the buttons of a post, {name: function}; react(post, emoji) adds a reaction, or takes it back; vote(post, choices) votes.
   * pollSwitch(post) returns the function that closes or reopens a poll, if the user may.
   * missing() is called if the post to show doesn't exist. `chain`: the number of a post, if only its reply chain is shown.
   * isReadOnly() says whether the contact rule forbids writing here.
   * `root`: that chain's first post, if it is known.
   * standIns() returns posts to show offline, if the conversation's copy lacks them.
   * `isThreaded`: the channel is.
   */
  constructor(name, { board, log, sender, changed, actions, react, vote, pins, missing, chain, root,
    isThreaded = false, isReadOnly = () => false, standIns = () => [], pollSwitch = () => undefined }) {
    this.pollSwitch = pollSwitch;
    this.standIns = standIns;
    this.linked = null; // the number of the post at which it was started
    this.isReadOnly = isReadOnly;
    Object.assign(this, { name, board, log, sender, changed, actions, react, vote, pins, missing, isThreaded });
    this.open = true; // false after the reader went elsewhere: answers that come later are dropped
    this.posts = new Posts();
    this.posts.spare = PAGE;
    this.posts.staysInThread = (post) => this.foldsReplies && this.lines.hides(post);
    this.lines = new ThreadLines(board, name);
    this.rows = [];
    this.drawnTo = 0; // the last post that the lines account for; reading must not pass it
    this.firstLive = (board.channels.get(name.slice(1)) ?? Infinity) + 1; // the first post of this visit
    this.drafted = null; // the roots of the threads with a draft
    this.chain = chain ? new Chain(name.slice(1), chain, root) : null;
    const hooks = { wanted: () => this.open, changed: () => this.#drawSoon(), head: () => board.channels.get(name.slice(1)) };
    this.counts = name[0] === '#' && !chain ? new ReplyCounts(name.slice(1), this.posts, hooks) : null;
    this.others = new Map(); // posts by their numbers that are answered here, but not loaded
    this.sent = []; // entries of the outbox that are confirmed, while the post itself has not come yet
    this.reading = new Reading(this);
    this.isCopy = false; // the posts are from the offline copy
    this.isOutdated = false; // they lack events, and must not go into that copy
    this.isAtLink = false; // they were loaded for a link to one of them
    this.keepsMark = false; // whether the thread's mark as unread was set after it was opened, if it has one
    this.archived = false;
    this.behind = false;
    this.guessedStart = undefined; // the read position at which it was opened before the board had told its own
    this.isSeeing = false; // see() is running, so a change of the position is not another device's
    this.isOlderThanLoad = false; // it was read before the store's cursor was taken, so it may lack changes
    this.loading = 0;
    this.sought = null; // the reader's last request for a certain post: {isLoading}
    this.starts = 0; // how often start() was called
    this.drawn = 0; // when
    this.drawing = null; // the timer for the next time
    this.queue = Promise.resolve();
  }

  /** The undeleted first post of the open thread in a threaded channel, with the user's pending changes. */
  get question() {
    const root = this.isThreaded && this.chain?.root;
    if (!root || root.deleted || root.responde) return undefined;
    return withChanges(root, this.sender.outbox.changes(), this.board.user);
  }

  /** Whether this is a team's channel, which shows a line for each thread in place of its replies. */
  get foldsReplies() {
    return !this.chain && this.board.foldsReplies(this.name);
  }

  #address = (post, chain) => postAddress({ name: this.name, post, chain }, (each) => this.board.exists(each));

  /** Opens the thread of a reply that was looked for, if replies are folded here. Returns whether it does. */
  #opensThread(posts, number) {
    if (!this.foldsReplies || !posts.some((post) => post.seq === number && post.responde)) return false;
    (location.hash === this.#address(number) ? replacePlace : navigate)(this.#address(number, true));
    return true;
  }

  #read(range) {
    const name = this.name.slice(1);
    const where = this.name[0] === '#' ? { channel: name, quotes: true } : { user: this.board.user, with: name };
    return insist(() => read('history', { ...where, skip_bulk_deleted: true, ...range }), () => this.open);
  }

  /** Whether this is somebody else's thread that the user has never read, loaded from its first post. */
  #isUnopenedThread() {
    const { board, chain, posts: { items: [top] } } = this;
    return this.isThreaded && Boolean(chain) && top?.seq === chain.first && !board.isOwn(top) && !board.unread.positions.seq(placeKey(this.name, chain.first));
  }

  /** One request after the other, so that the posts stay without gaps. range() may be null: nothing to do any more. */
  #load(range, add) {
    this.loading += 1;
    const done = this.queue.then(async () => {
      const wanted = range();
      const asked = wanted && (this.chain ? insist(() => this.chain.read(wanted), () => this.open) : this.#read(wanted));
      const page = await Promise.resolve(asked).finally(() => (this.loading -= 1));
      if (page) this.#keepQuotes(page);
      if (page) add(page);
    });
    this.queue = done.catch(() => {}); // the next request runs all the same; who waits for `done` gets the error
    return done;
  }

  #keepQuotes({ messages, quoted = [], apagado_ate: gone }) {
    if (gone) this.board.lastExpired.set(this.name, gone);
    for (const post of quoted) this.others.set(post.seq, post);
    for (const { responde } of messages) if (responde <= gone) this.others.set(responde, { deleted: true });
  }

  /** The post with this number, which another one answers. Undefined: it has not come yet. */
  answered(number) {
    const here = this.posts.items.find((post) => place(post) === number);
    if (here) this.others.set(number, here); // new posts push it out of the list before its replies
    if (this.others.has(number)) return this.others.get(number);
    if (!this.board.ready) return undefined; // it would have to be read again after the load
    this.others.set(number, undefined);
    this.#read({ since: number - 1, limit: 1 }).then((page) => this.others.get(number) ?? this.#quoted(number, page), ignoreRefusal);
    return undefined;
  }

  #quoted(number, page) {
    const post = page?.messages[0];
    this.others.set(number, post && place(post) === number ? post : { deleted: true }); // it was too old for the channel
    this.#drawSoon();
  }

  /** Shows the post with this number. */
  look(number) {
    if (this.#opensThread(this.posts.items, number)) return;
    const sought = { isLoading: !this.posts.items.some((post) => place(post) === number) };
    this.sought = sought;
    this.reading.isInOrder = this.reading.wasAway = false;
    if (!sought.isLoading) return this.log.toPost(`post ${number}`);
    this.#open({ since: number - 1 }, null, number).finally(() => {
      sought.isLoading = false;
      if (this.open) this.moved();
    });
  }

  /** Opens at the post with this number, or else at the first unread one, or else at the newest ones. */
  async start(number = null) {
    this.starts += 1;
    this.linked = number;
    this.show(); // what is waiting to be sent, even without a connection
    if (this.board.isOffline) this.showCopy();
    else setTimeout(() => this.showCopy(), SLOW);
    if (this.chain && !this.chain.root) await insist(() => this.chain.loadRoot(), () => this.open);
    // A thread's line in a team's channel names the first of its replies.
    if (this.starts === 1 && isTeam() && this.chain?.root && this.chain.seq !== this.chain.root.seq) number ??= this.chain.seq;
    if (number) return this.#open({ since: number - 1 }, null, number);
    this.guessedStart = this.board.isLoaded ? undefined : this.reading.position;
    return this.#open({}, this.reading.position);
  }

  /** Closes it. Returns what resume() needs, once the reader is back from a thread. */
  leave() {
    this.open = false;
    const { name, posts, others, lines, isAtLink, reading: { line }, counts } = this;
    return { name, posts, others, lines, isAtLink, line, counts,
      place: !this.chain && posts.items.length && this.log.place() };
  }

  /** Shows the conversation as the reader left it. Its posts have missed events, so they are loaded again. */
  resume({ posts: { items, atStart, atEnd }, others, lines, isAtLink, line, counts, place: where }) {
    Object.assign(this.posts, { items, atStart, atEnd });
    Object.assign(this, { others, lines, isAtLink, isCopy: true, isOutdated: true });
    this.reading.line = line;
    if (this.reading.isHeld) this.#keepUnread(); // a reply may have been marked in the thread
    this.counts?.takeOver(counts);
    this.#draw();
    this.log.restore(where);
    return this.#open({ limit: 1 });
  }

  /** Replaces the loaded posts. Without `since` or `before` in the range, the newest ones are read. */
  #open(range, readTo = null, number = null) {
    const { sought, starts } = this;
    return this.#load(() => ({ limit: FIRST_PAGE, ...range }), (page) => {
      const wasCopy = this.isCopy;
      this.isCopy = false;
      if (wasCopy) this.#refresh().catch(ignoreRefusal);
      if (wasCopy && !number) return; // the reader keeps their place
      if (readTo !== null && sought !== this.sought) return; // a post that was chosen meanwhile wins over the first unread one
      if (readTo !== null && starts !== this.starts) return; // so does a newer read position
      if (number && !page.messages.some((post) => place(post) === number)) {
        this.missing();
        if (!this.posts.items.length) this.#open({}).catch(ignoreRefusal);
        return;
      }
      if (number && this.open && this.#opensThread(page.messages, number)) return;
      const earlier = readTo !== null && !('since' in range) && this.#earlierNews(page, readTo);
      if (earlier) {
        this.#open(earlier, readTo).catch(ignoreRefusal);
        return;
      }
      this.isAtLink = Boolean(number);
      if ('since' in range) this.posts.since(page);
      else if ('before' in range) this.posts.before(page);
      else this.posts.newest(page);
      this.reading.isInOrder = !page.messages.length;
      this.reading.line = this.posts.hasNews(readTo, this.board.user) ? readTo : null;
      this.#draw();
      if (number) this.log.toPost(`post ${number}`);
      else this.log.start();
      const opensAtQuestion = this.#isUnopenedThread() || (this.question?.accepted && this.reading.line === null);
      if (readTo !== null && opensAtQuestion && this.log.above() > 0) {
        // A loaded question is shown at once, or the replies that are in view now would count as read.
        if (this.posts.first === this.chain.first) this.log.toStart();
        else this.toBeginning().catch(ignoreRefusal);
      }
      this.moved();
      if (number || readTo !== null) this.#showMention(number);
    });
  }

  /**
   * If the view opens at a long post that mentions the reader below the screen, scrolls down to their name.
   * This applies only to the linked or first unread post, so that no other post is skipped.
   */
  #showMention(linked) {
    const { board, reading } = this;
    const seq = linked ?? this.posts.items.find((post) => board.unread.has(post))?.seq;
    if (!reading.awaitsName(seq)) return;
    this.log.toMention(`post ${seq}`);
    this.moved();
  }

  /** The range to read next, if the unread posts begin before this page. A private conversation can only be searched backwards. */
  #earlierNews({ messages: [first, second], more }, readTo) {
    if (!more || !second || !followsNews(first, readTo, this.board.user)) return null;
    return this.name[0] === '#' ? { since: Math.max(0, readTo - 10) } : { before: place(second) };
  }

  /** Fetches what is missing after the last post. A reader who is further up gets it when scrolling down. `back`: after an absence. */
  catchUp(back = false) {
    if (this.behind) return;
    this.behind = true; // until the request is sent: what comes later needs another one
    const range = () => {
      this.behind = false;
      return this.posts.atEnd ? { since: this.posts.last, limit: PAGE } : null;
    };
    this.#load(range, (page) => {
      const { following } = this.log;
      if ((back || isCovered()) && page.messages.some((post) => place(post) > this.posts.last)) this.reading.noteAbsence();
      if (following && page.messages.length) this.reading.isInOrder = false;
      this.posts.newer(page);
      this.show();
      if (page.more && following) back ? this.start() : this.#open({}); // too much to let all of it pass by
    }).catch(ignoreRefusal);
  }

  /** Takes in a change of the store. */
  follow(change) {
    const { event, post, quoted, missed } = change;
    const channel = this.name[0] === '#' ? this.name.slice(1) : '';
    if (post && placeOf(post, this.board.user) !== this.name) return;
    if (event === 'loading' || (event === 'stale' && (change.channel ?? '') === channel)) {
      this.isOutdated = true;
    }
    if (event === 'channels' && this.board.isOffline) this.showCopy();
    if (quoted && post.responde < this.posts.first && !this.others.get(quoted.seq)) this.others.set(quoted.seq, quoted);
    if (event === 'post' && missed) this.catchUp(true);
    else if (event === 'post') this.#live(post);
    else if (event === 'edit') this.#revised(post);
    else if (event === 'reactions' && (change.channel ?? '') === channel) this.#afterLoads(() => this.posts.map((each) => withReactions(each, change)));
    else if (event === 'votes') this.#afterLoads(() => this.posts.map((each) => withVotes(each, change)));
    else if (event === 'channel' && change.channel === channel && change.apagado_ate) this.#afterLoads(() => this.#expire(change.apagado_ate));
    else if ((event === 'channels' || event === 'counts') && this.board.ready) this.#correctStart();
    else if (event === 'unread' && change.name === this.name) this.#keepUnread();
    else if (event === 'loading') this.isOlderThanLoad = true;
    else if (event === 'loaded' ? this.isOlderThanLoad : change.streams?.includes(channel)) this.#refresh().catch(ignoreRefusal);
    if (event === 'loaded' && this.posts.items.length) this.#drawSoon(); // asks for the quoted posts
    if (event === 'settings' && this.posts.items.length) this.#drawSoon(); // a block folds posts
    if (event === 'later' || event === 'board') this.#drawSoon(); // the board may have another handle
    const changesLines = change.news || (event === 'thread' && change.channel === channel);
    if (changesLines && this.foldsReplies) this.#drawSoon();
    if (post?.responde) this.counts?.follow(post, event === 'edit');
    if (change.channel === channel && change.importado_ate > this.posts.last) this.catchUp(true);
  }

  /** A post was marked as unread, here or on another device. */
  #keepUnread() {
    this.reading.hold();
    if (this.foldsReplies) this.lines = new ThreadLines(this.board, this.name);
    this.#drawSoon();
  }

  /** Another device may have read further than this browser knew, or marked a post as unread. */
  #correctStart() {
    if (this.board.isLoaded || this.guessedStart === undefined || this.isSeeing) return;
    if (this.reading.position === this.guessedStart) return;
    this.lines = new ThreadLines(this.board, this.name);
    this.start().catch(ignoreRefusal);
  }

  #live(post, isLoading = this.loading > 0) {
    const { posts, chain } = this;
    if (chain?.root && post.thread && post.thread !== chain.first) return;
    const isInChain = () => post.thread === chain.first || posts.items.some(({ seq }) => seq === post.responde);
    if (chain && !(post.responde && (isLoading || !posts.atStart || isInChain()))) return;
    if (isCovered()) this.reading.noteAbsence();
    if (this.log.following) this.reading.isInOrder = false; // many at once may push each other out of view
    if (isLoading) this.queue.then(() => this.open && place(post) > posts.last && this.#live(post, false));
    else if ((!chain || isInChain()) && posts.live(post, this.log.following, Boolean(chain))) this.#drawSoon();
    else this.catchUp();
  }

  /** Changes the loaded posts. A page that is on its way may have them as they were before. change() returns whether they look different. */
  #afterLoads(change) {
    this.queue.then(() => change() && this.#drawSoon());
  }

  /** A post was edited or deleted. */
  #revised(post) {
    this.#afterLoads(() => this.#replace(post));
  }

  #replace(post) {
    const isQuoted = this.others.has(place(post));
    if (isQuoted) this.others.set(place(post), post);
    if (this.chain?.root?.seq === post.seq) this.chain.root = post;
    return this.posts.changed(post) || isQuoted || this.chain?.root === post;
  }

  /** The channel has dropped its posts up to this number. */
  #expire(gone) {
    this.board.lastExpired.set(this.name, gone);
    const quoted = [...this.others].filter(([number, post]) => number <= gone && !post?.deleted);
    for (const [number] of quoted) this.others.set(number, { deleted: true });
    if (gone < this.posts.first || !this.posts.items.length) return quoted.length > 0;
    this.posts.replace(0, 0, [], gone);
    if (!this.posts.items.length) this.#open({ since: 0 }).catch(ignoreRefusal);
    return true;
  }

  /** Shows this person's own change of a post without waiting for its event. */
  readAgain(post) {
    return this.#load(() => ({ since: place(post) - 1, limit: 1 }), (page) => page.messages.some((each) => this.#replace(each)) && this.#drawSoon());
  }

  /** Reads all loaded posts again, since their events are lost. */
  async #refresh() {
    const outdated = [...this.others];
    this.catchUp(true);
    await this.queue;
    this.counts?.expire();
    this.isOutdated &&= this.posts.items.length > 0;
    if (!this.posts.items.length) return this.others.clear();
    if (this.chain) await insist(() => this.chain.loadRoot(), () => this.open);
    await this.#reread(this.posts.first, this.posts.last);
    for (const [number, post] of outdated) if (this.others.get(number) === post) this.others.delete(number);
    if (!this.open) return;
    this.isOutdated = false;
    if (!this.posts.items.length && !this.posts.atEnd) await this.#open({ since: 0 }); // all that were loaded have expired
    else this.moved(); // the reader may have reached an end meanwhile
  }

  async #reread(first, last) {
    for (let next = first; next <= last && this.open; ) {
      await this.#load(() => ({ since: next - 1, before: last + 1, limit: REREAD }), ({ messages, more, apagado_ate: gone }) => {
        const end = more && messages.length ? place(messages.at(-1)) : last;
        this.posts.replace(next, end, messages, gone);
        next = end + 1;
        this.#drawSoon();
      });
    }
  }

  #drawSoon() {
    this.drawing ??= setTimeout(() => {
      this.drawing = null;
      if (this.open) this.show();
    }, Math.max(0, this.drawn + DRAW - performance.now()));
  }

  /** The board has an entry of the outbox. It is shown until its post comes as an event. */
  confirmed(entry) {
    this.sent.push(entry);
  }

  /**
   * `skips`: the reader chooses to skip what is unread. Unseen mentions stay, unless they had marked them as
   * unread.
   */
  async toNewest(skips = true) {
    const { isHeld } = this.reading;
    if (!this.posts.atEnd) await this.#open({});
    if (!this.open) return;
    this.log.toEnd();
    this.reading.release();
    this.reading.isInOrder = skips;
    if (skips && isHeld) this.reading.see({ dismissesMentions: true });
    this.moved();
  }

  async toBeginning() {
    if (!this.posts.atStart && this.name[0] === '#') await this.#open({ since: 0 });
    if (this.open) this.log.toStart();
  }

  /** The reader scrolled, or came back to the window. */
  moved() {
    const room = 2 * this.log.height();
    if (!this.loading && this.posts.items.length) {
      if (!this.posts.atStart && this.log.above() < room) {
        this.#load(() => ({ before: this.posts.first, limit: PAGE }), (page) => this.#extend(() => this.posts.older(page)));
      } else if (!this.posts.atEnd && (this.log.below() < room || this.#loadsAhead)) {
        this.#load(() => ({ since: this.posts.last, limit: PAGE }), (page) => this.#extend(() => this.posts.newer(page)));
      }
    }
    this.see();
    this.changed();
  }

  /** Whether to load the next page although the reader is far from it: see AHEAD_MAX. */
  get #loadsAhead() {
    return this.lines.all.size > 0 && !this.isAtLink && this.rows.length < 2 * PAGE
      && this.posts.items.length < AHEAD_MAX;
  }

  #extend(change) {
    const { log, posts } = this;
    const wasAtEnd = posts.atEnd;
    change();
    log.following &&= wasAtEnd; // else the list would scroll through all following pages by itself
    this.show();
    log.following ||= posts.atEnd && log.below() < 1;
    requestAnimationFrame(() => this.open && this.moved());
  }

  see() {
    this.isSeeing = true;
    const isBack =
      !this.sought?.isLoading && this.reading.see({ isLoading: this.loading > 0 && !this.isCopy });
    this.isSeeing = false;
    if (isBack) this.start().catch(ignoreRefusal);
    // Reading the offline copy also moves the position, which needs no correction.
    if (this.board.ready && this.guessedStart !== undefined) this.guessedStart = this.reading.position;
  }

  /** Shows the offline copy of the posts, unless the board has answered. */
  showCopy() {
    const { board, chain, posts, reading } = this;
    const known = chain ? chain.root : board.latest.get(this.name);
    const listed = board.isOffline || (this.linked && !chain) ? this.standIns() : [];
    const single = board.isOffline ? known ?? (chain ? listed[0] : undefined) : undefined;
    const saved = board.recent.find(this.name, chain?.seq, single);
    const hasLinked = (items = []) => items.some((post) => place(post) === this.linked);
    const lacksListed =
      hasLinked(listed) ? !hasLinked(saved?.items) : listed.length > (saved?.items.length ?? 0);
    const copy = lacksListed
      ? { items: listed.map((post) => ({ ...post, isStandIn: true })), atStart: Boolean(chain), atEnd: true }
      : saved;
    if (!copy || !this.open || this.isCopy || posts.items.length || posts.atEnd) return;
    if (copy.isUnopened && !board.isOffline) return; // the board's answer opens at the first unread post
    Object.assign(posts, { items: [...copy.items], atStart: copy.atStart, atEnd: copy.atEnd });
    for (const root of copy.roots ?? []) this.others.set(root.seq, root);
    if (chain) chain.root ??= (this.isThreaded && !copy.atStart && single) || copy.items[0];
    this.isCopy = this.isOutdated = true;
    reading.line = posts.hasNews(reading.position, board.user) ? reading.position : null;
    this.#draw();
    if (hasLinked(posts.items)) this.log.toPost(`post ${this.linked}`);
    else this.log.start();
    this.moved();
  }

  show() {
    this.#draw();
    this.see();
    this.changed();
  }

  #draw() {
    this.drawn = performance.now();
    const there = new Set(this.posts.items.map((post) => post.id));
    this.sent = this.sent.filter((entry) => !there.has(entry.id));
    const belongs = (entry) => entry.to === this.name && (!this.chain || entry.reply === this.chain.root?.seq || this.posts.items.some((post) => post.seq === entry.reply));
    const waiting = [...this.sent, ...this.sender.outbox.entries()].filter(belongs);
    const { name, board, actions, react } = this;
    const archived = this.archived || this.isReadOnly(); // either disables reactions and votes
    const { user: me, people } = board;
    this.counts?.update();
    const lines = this.#updateLines();
    const isCurrent = this.open && board.isLoaded && board.exists(name) && !this.loading && !this.isOutdated;
    const isAside = this.isAtLink && !this.posts.atEnd; // an old post must not replace the recent ones
    if (isCurrent && !isAside && this.posts.items.length) {
      const roots = lines.map(({ root }) => this.others.get(root))
        .filter((post) => post?.seq < this.posts.first);
      board.recent.keep(placeKey(name, this.chain?.first), { ...this.posts, roots });
    }
    const saved = savedAfter(board, this.sender.outbox.changes());
    const context = {
      me, people, channels: board.labels(name), name: board.shown(name), isChannel: name[0] === '#', archived, actions, react,
      sender: this.sender,
      here: name,
      handles: name[0] === '#' ? handleNames() : [],
      isGroup: board.isGroup(name),
      period: board.describePeriod?.(name) ?? '',
      answered: (number) => this.answered(number),
      vote: (post, choices) => this.vote(post, choices).then(() => this.queue).then(() => this.open && this.show()),
      look: (number) => this.look(number),
      isPinned: (post) => this.pins.has(post),
      isSaved: (post) => !post.deleted && saved.has(savedKey(post)),
      pollSwitch: this.pollSwitch,
      repliesTo: (post) => this.counts?.of(post),
      linkToReplies: (post) => {
        const [count, hasDraft] = [this.counts?.of(post), context.hasDraft(post.seq)];
        const hasLineBelow = rootsAboveLines.has(post.seq); // the line replaces the link
        return (count || hasDraft) && !hasLineBelow
          && { count, hasDraft, href: context.threadAddress(post.seq) };
      },
      threadAddress: (root) => this.#address(lines.find((line) => line.root === root)?.opensAt ?? root, true),
      hasDraft: (root) => this.foldsReplies && this.drafted.has(root),
      // In a crowd, a live reply must not make every page ask for its thread's first post.
      subjectOf: ({ root, at }) =>
        (board.crowd && at >= this.firstLive ? this.others.get(root) : this.answered(root)),
      chainRoot: this.chain?.root?.seq,
      question: this.question,
      isByStaff: board.isByStaff,
      hasAskedAnonymously: board.hasAskedAnonymously,
    };
    const [readTo, isChain] = [this.reading.line, Boolean(this.chain)];
    this.rows = rows(this.posts, { me, readTo, waiting, isChain, hasReplies: context.repliesTo, lines });
    const rootsAboveLines = new Set(this.rows.map((row) => row.below?.seq));
    this.log.show(this.rows, context);
  }

  /** Returns the lines of a team's channel. */
  #updateLines() {
    if (!this.foldsReplies) return [];
    const { board, lines, name, posts } = this;
    this.drafted ??= new Set(placesWithDrafts(board.user).map(parsePlace).filter((each) => each.name === name)
      .map(({ root }) => root));
    if (board.ready && posts.items.length) {
      lines.update(posts.items, this.reading.position, this.log.inUse);
      this.drawnTo = posts.last;
    }
    return lines.shown;
  }
}
