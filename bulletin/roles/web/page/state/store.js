// @ts-check
// What the page knows of the board: channels, people, the user's settings, and what is unread. It makes no requests and draws nothing.
//
// A conversation is named as in the page's address: '#geral' is a channel, '@bia' the private one with bia. A group conversation is a channel.

import { channelLabels } from '../model/formatting/channel-links.js';
import { EVERYTHING, MUTED, defaultLevel } from '../model/levels.js';
import { displayName, setDisplayNames } from '../model/names/directory.js';
import { groupTitler, hasGroupName } from '../model/names/group-title.js';
import { readable } from '../model/names/readable.js';
import { Activity } from './activity.js';
import { Marks } from './unread/marks.js';
import { MentionTally } from './unread/tally.js';
import { LIST, ThreadMarks, UNFOLLOWED, rootOf } from './unread/thread-marks.js';

const NEWCOMER_ANNOUNCEMENTS = 5; // the last posts of each announcement channel that are unread at the first visit

/** @type {<T>(set: Set<T>, item: T, isMember: unknown) => void} */
const toggle = (set, item, isMember) => void (isMember ? set.add(item) : set.delete(item));

export class Store {
  /** Whether the channels are loaded. */
  ready = false;
  /** @type {AccountSettings} */
  settings = {};
  /** @type {Map<string, number>} The last post of each channel that the user may read. */
  channels = new Map();
  /** @type {Set<string>} The private channels, including those of others. */
  secret = new Set();
  /** @type {Map<string, string>} */
  titles = new Map();
  /** @type {Set<string>} */
  archived = new Set();
  /** @type {Set<string>} */
  announcements = new Set();
  /** @type {Set<string>} */
  threaded = new Set();
  /** @type {Map<string, import('../model/levels.js').Level>} The notification levels that the user chose. */
  levels = new Map();
  /** @type {Map<string, string[]>} The members of each of the user's group conversations, by its channel. */
  groups = new Map();
  /** @type {Map<string, Profile>} */
  profiles = new Map();
  /** @type {Set<string>} */
  people = new Set();
  /** @type {Set<string>} */
  removed = new Set();
  /** @type {Set<string>} The people who are online. */
  here = new Set();
  /** @type {Map<string, number[]>} For each sender, the numbers of their undeleted posts in the user's inbox. */
  received = new Map();
  /** @type {Map<string, number>} The read positions that this tab has yet to save. */
  seen = new Map();
  /** @type {Map<string, number>} The read positions that the board is known to have. */
  #saved = new Map();
  /** @type {Set<string>} The conversations whose position is on its way to the board. */
  saving = new Set();
  /** @type {Map<string, number>} For each conversation, the last of the posts that are never unread: expired and imported ones. */
  #floors = new Map();
  /** Whether the event stream is lost. */
  isOffline = false;
  /** Whether the board would push a post that was read, unless it learns that soon. */
  hasReadNotification = false;
  /** @type {Map<string, Set<number>>} For each channel, the unread posts that don't count: the user's own, and deleted ones. */
  #uncounted = new Map();
  /** @type {Map<string, number[]>} The first and the last number of each range of bulk-deleted posts. */
  #bulkDeleted = new Map();
  /** @type {((change: Change) => void)[]} */
  #listeners = [];
  /** @type {ReturnType<typeof groupTitler> | undefined} Cached until the next change. */
  #groupTitle;

  /** @param {string} user */
  constructor(user) {
    this.user = user;
    this.marks = new Marks(user);
    this.read = this.marks.all();
    this.activity = new Activity(user);
    this.threads = new ThreadMarks(this.marks);
    this.mentions = new MentionTally(user, this.people, this.threads);
  }

  /** Whether the user's name has a password, and it was given here. */
  get proven() {
    return 'canais' in this.settings;
  }

  /** @param {(change: Change) => void} listener Called after every change. */
  onChange(listener) {
    this.#listeners.push(listener);
  }

  /** @param {Change} change */
  signal(change) {
    this.#groupTitle = undefined;
    for (const listener of this.#listeners) listener(change);
  }

  // Replies

  /** @param {AccountSettings} settings */
  setSettings(settings) {
    this.settings = settings;
    this.secret = new Set(settings.privados);
    this.announcements = new Set(settings.anuncios);
    this.threaded = new Set(settings.fios);
    this.threads.setSettings(settings);
    this.levels = new Map(Object.entries(settings.avisos ?? {}));
    const groups = new Map(Object.entries(settings.grupos ?? {}));
    for (const channel of this.groups.keys()) if (!groups.has(channel)) this.#drop(channel);
    this.groups = groups;
    this.activity.note(Object.entries(settings.grupos_recebido ?? {}).map(([channel, time]) => [`#${channel}`, time]));
    const heads = new Map(Object.entries(settings.canais ?? {}));
    for (const channel of this.secret) if (!heads.has(channel)) this.#hide(channel);
    if (this.ready) this.#readAsSaved();
    this.signal({ event: 'settings' });
  }

  /**
   * Replaces the channels. Call `setSettings` first.
   * @param {ChannelList} list
   * @param {import('./unread/tally.js').UnreadChannel[]} unread The board's count, which only the first visit needs.
   */
  setChannels({ channels, seqs, titulos = {}, arquivados = [] }, unread = []) {
    const listed = new Set(channels);
    const marked = Object.keys(this.read).filter((name) => name[0] === '#').map((name) => name.slice(1));
    for (const channel of [...this.channels.keys(), ...marked]) if (!listed.has(channel)) this.#drop(channel);
    this.channels.clear();
    channels.forEach((channel, index) => seqs[index] !== null && this.channels.set(channel, seqs[index]));
    this.titles = new Map(Object.entries(titulos));
    this.archived = new Set(arquivados);
    this.ready = true;
    if (this.marks.missing()) this.#markHistoryAsRead(unread);
    this.#readAsSaved();
    this.signal({ event: 'channels' });
  }

  /**
   * @param {Post[]} posts The newest posts in the user's inbox.
   * @param {{channel: string, mentions: number[]}[]} unread The numbers of unread ones by sender, which may be older.
   */
  setInbox(posts, unread = []) {
    this.received.clear();
    const oldest = posts[0]?.seq ?? 0; // a newer one than `posts` has must be news when its event comes
    for (const { channel: sender, mentions } of unread) {
      if (sender !== this.user && mentions[0] < oldest) this.received.set(sender, mentions.filter((seq) => seq < oldest));
    }
    for (const post of posts) this.#receive(post);
    this.#noteActivity(posts);
  }

  /**
   * Leaves the user's own and deleted posts out of the unread counts, and those that were read in their threads.
   * @param {Post[]} posts
   */
  discount(posts) {
    this.#noteActivity(posts);
    for (const post of posts) {
      const { channel, seq, user, deleted } = post;
      if (channel && (deleted || user === this.user || this.#isReadInThread(post))) this.#leaveOut(channel, [seq]);
    }
  }

  /** @param {{channel: string, uncounted?: number[], em_massa?: number[], apagado_ate?: number}[]} unread The own, deleted and expired posts that the board has found. */
  setUncounted(unread) {
    for (const { channel, uncounted, em_massa: bounds, apagado_ate: gone } of unread.filter((each) => this.channels.has(each.channel))) {
      if (gone) this.#readElsewhere({ [`#${channel}`]: gone });
      if (bounds) this.#bulkDeleted.set(channel, bounds);
      if (uncounted) this.#leaveOut(channel, uncounted);
    }
    this.signal({ event: 'counts' });
  }

  /**
   * The numbers that were read are dropped, since the page may be open for weeks.
   * @param {string} channel
   * @param {number[]} numbers
   */
  #leaveOut(channel, numbers) {
    this.#uncounted.set(channel, new Set([...this.#unreadUncounted(channel), ...numbers]));
  }

  /** @param {Post[]} posts */
  #noteActivity(posts) {
    for (const { src, em_massa: isFlood } of posts) if (isFlood && src) this.activity.forget(`@${src}`);
    const personal = posts.filter(({ channel, em_massa: isFlood }) => !isFlood && (!channel || this.groups.has(channel)));
    this.activity.note(personal.map(({ channel, src, dst, recebido }) => [channel ? `#${channel}` : `@${src === this.user ? dst : src}`, recebido]));
  }

  // Events

  /**
   * @param {BoardEvent[]} events A batch. It has a new group's first posts before the event that tells that it is a group.
   * @param {boolean} missed
   */
  applyAll(events, missed = false) {
    for (const event of events) {
      if (event.event === 'channel' && event.settings?.grupo) this.groups.set(event.channel, Object.keys(event.settings.papel ?? {}));
    }
    for (const event of events) this.apply(event, missed);
  }

  /**
   * @param {BoardEvent} event
   * @param {boolean} missed Whether it happened while the page was disconnected.
   */
  apply(event, missed = false) {
    this.signal({ ...event, ...this.#update(event), missed });
  }

  /**
   * @param {BoardEvent} event
   * @returns {{isNew?: boolean, hasGap?: boolean, needsRecount?: boolean} | void}
   */
  #update(event) {
    if (event.event === 'post' && !event.post.channel) this.#noteActivity([event.post]);
    switch (event.event) {
      case 'post': return event.post.channel ? this.#append(event.post, event.post.channel) : { isNew: this.#receive(event.post) };
      case 'edit': return this.#revise(event.post);
      case 'channel':
        this.#bulkDeleted.set(event.channel, event.em_massa ?? []);
        return this.#updateChannel(event);
      case 'thread': return this.#updateThread(event);
      case 'stale': return void (event.channel && this.#advance(event.channel, event.seq ?? 0));
      case 'people': return this.#updatePeople(event.people);
      case 'board': return void Object.assign(this.settings, event.settings);
      case 'read': return this.#readOnBoard(this.#conversationOf(event.conversation), event.seq);
      case 'present':
        for (const name of event.here) this.here.add(name);
        for (const name of event.gone) this.here.delete(name);
    }
  }

  /**
   * @param {Post} post
   * @param {string} channel
   */
  #append(post, channel) {
    const hasGap = post.seq > (this.channels.get(channel) ?? 0) + 1;
    const isNew = this.#advance(channel, post.seq);
    this.discount([post]);
    return { isNew, hasGap };
  }

  /**
   * Returns whether the channel's last post was unknown.
   * @param {string} channel
   * @param {number} seq
   */
  #advance(channel, seq) {
    const last = this.channels.get(channel) ?? 0;
    this.channels.set(channel, Math.max(last, seq));
    return seq > last;
  }

  /**
   * Returns whether a private message is one to the user that was unknown.
   * @param {Post} post
   */
  #receive({ src = '', dst, seq, deleted }) {
    const received = this.received.get(src) ?? [];
    if (dst !== this.user || src === this.user || deleted || received.includes(seq)) return false;
    this.received.set(src, [...received, seq].sort((a, b) => a - b));
    return true;
  }

  /** @param {Post} post */
  #revise(post) {
    this.discount([post]);
    const { src = '', dst, seq, deleted } = post;
    if (!deleted || dst !== this.user) return;
    const left = this.received.get(src)?.filter((other) => other !== seq) ?? [];
    if (left.length) this.received.set(src, left);
    else this.received.delete(src);
  }

  /** @param {ChannelEvent} event */
  #updateChannel({ channel, deleted, seq = 0, apagado_ate: gone = 0, importado_ate: imported = 0, settings }) {
    toggle(this.secret, channel, settings ? settings.privado : !deleted);
    if (!settings) return deleted ? this.#drop(channel) : this.#hide(channel);
    toggle(this.archived, channel, settings.arquivado);
    toggle(this.announcements, channel, settings.anuncios);
    toggle(this.threaded, channel, settings.fios);
    if (settings.titulo) this.titles.set(channel, settings.titulo);
    else this.titles.delete(channel);
    const isUnknown = !this.channels.has(channel);
    this.#advance(channel, seq);
    const history = Math.max(gone, imported);
    this.#floors.set(`#${channel}`, history);
    this.#readElsewhere({ [`#${channel}`]: history });
    return { hasGap: isUnknown && seq > history };
  }

  /** @param {ThreadEvent} event */
  #updateThread(event) {
    const { channel, seq: root, following, read } = event;
    const [followed, position] = [this.threads.followsAfter(channel, root), this.threads.position(channel, root)];
    this.threads.apply(event);
    const hasToggled = (followed === UNFOLLOWED) !== (following === UNFOLLOWED);
    return { needsRecount: hasToggled || (root !== LIST && read !== null && read > position && this.mentions.hasUnplaced(channel, this.read[`#${channel}`] ?? 0, read)) };
  }

  /** @param {Profile[]} people */
  #updatePeople(people) {
    for (const person of people) {
      this.profiles.set(person.name, person);
      this.people.add(person.name);
      toggle(this.removed, person.name, person.removed);
    }
    setDisplayNames(Object.fromEntries([...this.profiles].map(([name, person]) => [name, person.display_name || name])), this.removed);
  }

  /** @param {string} channel The user may not read it. */
  #hide(channel) {
    for (const table of [this.channels, this.titles, this.archived, this.announcements, this.threaded]) table.delete(channel);
  }

  /** @param {string} channel It was deleted. */
  #drop(channel) {
    this.#hide(channel);
    for (const table of [this.#uncounted, this.levels, this.groups]) table.delete(channel);
    for (const table of [this.#floors, this.#saved, this.seen]) table.delete(`#${channel}`);
    this.mentions.drop(channel);
    this.threads.drop(channel);
    if (!(`#${channel}` in this.read)) return;
    this.#mark({ [`#${channel}`]: undefined });
    this.marks.setOnBoard({ [`#${channel}`]: undefined });
  }

  // Read positions

  /**
   * Everything up to this number was on the screen.
   * @param {string} name
   * @param {number} seq
   */
  see(name, seq) {
    if (!this.ready) return;
    if (seq > Math.max(this.#saved.get(name) ?? 0, this.seen.get(name) ?? 0)) this.seen.set(name, seq);
    if (seq <= (this.read[name] ?? -1)) return;
    this.hasReadNotification ||= (name[0] === '#' && this.level(name.slice(1)) === EVERYTHING ? this.unread(name) : this.calls(name)) > 0;
    this.#mark({ [name]: seq });
  }

  /** Marks every conversation as read. */
  seeAll() {
    for (const [channel, seq] of this.channels) if (seq > (this.read[`#${channel}`] ?? 0)) this.see(`#${channel}`, seq);
    for (const [sender, numbers] of this.received) if (this.unread(`@${sender}`)) this.see(`@${sender}`, numbers.at(-1) ?? 0);
    this.signal({ event: 'counts' });
  }

  /**
   * Makes the posts after this number unread.
   * @param {string} name
   * @param {number} seq
   */
  lower(name, seq) {
    if (seq >= (this.read[name] ?? 0)) return this.signal({ event: 'unread', name });
    if (this.proven) this.marks.setLowered(name, true);
    this.#mark({ [name]: seq });
  }

  /**
   * @param {string} name
   * @param {number} seq
   */
  #readOnBoard(name, seq) {
    this.#followLowered({ [name]: seq });
    this.noteSaved(name, seq);
  }

  /** @param {Record<string, number>} positions The board's. One that has gone down was marked as unread on another device. */
  #followLowered(positions) {
    const [known, unsaved] = [this.marks.onBoard(), this.marks.lowered()];
    const told = Object.entries(positions).filter(([name, seq]) => seq !== known[name] && !unsaved.includes(name) && !this.saving.has(name));
    if (!told.length) return;
    this.marks.setOnBoard(Object.fromEntries(told));
    const lowered = told.filter(([name, seq]) => seq < known[name]);
    if (lowered.length) this.#mark(Object.fromEntries(lowered.map(([name, seq]) => [name, Math.max(seq, this.#floors.get(name) ?? 0)])));
  }

  /**
   * A thread, or the list of threads, was on the screen up to this number. Returns whether that is further than before.
   * @param {string} channel
   * @param {number} root
   * @param {number} seq
   * @param {Post[]} posts The thread's loaded posts.
   */
  seeThread(channel, root, seq, posts = []) {
    const name = `#${channel}`;
    const notifying = () => (this.level(channel) === EVERYTHING ? this.unread(name) : this.calls(name));
    const before = notifying();
    for (const post of posts) this.mentions.place(post, root);
    if (!this.channels.has(channel) || seq <= this.threadReadTo(channel, root)) return false;
    const evicted = this.threads.see(channel, root, seq);
    // The channel's position takes over, as on the board, or replies that were read would become unread again.
    if (!this.proven) for (const old of evicted) this.#readElsewhere({ [`#${old.channel}`]: old.seq });
    this.discount(posts.filter((post) => post.seq > this.countedFrom(channel)));
    this.hasReadNotification ||= notifying() < before;
    return true;
  }

  /**
   * @param {string} channel
   * @param {number} root
   */
  threadReadTo(channel, root) {
    return Math.max(this.read[`#${channel}`] ?? 0, this.threads.position(channel, root));
  }

  /**
   * @param {Post} post
   * @param {string} name Its conversation.
   */
  hasRead(post, name) {
    return post.seq <= (this.read[name] ?? 0) || this.#isReadInThread(post);
  }

  /** @param {Post} post */
  #isReadInThread(post) {
    const root = rootOf(post) ?? this.mentions.rootOf(post);
    if (!post.channel || !root) return false;
    const isListed = root === post.seq && this.isThreaded(`#${post.channel}`) && !this.mentions.has(post) && this.threads.covers(post.channel, LIST, post.seq);
    return isListed || this.threads.covers(post.channel, root, post.seq);
  }

  /**
   * The board has this read position.
   * @param {string} name
   * @param {number} seq
   */
  noteSaved(name, seq) {
    if (this.marks.lowered().includes(name)) return;
    this.#saved.set(name, Math.max(seq, this.#saved.get(name) ?? 0));
    if ((this.seen.get(name) ?? 0) <= seq) this.seen.delete(name);
    this.#readElsewhere({ [name]: seq });
  }

  /** Another tab may have read more, or marked a post as unread. */
  reload() {
    const before = this.read;
    this.read = this.marks.all();
    this.threads.reload();
    for (const [name, seq] of Object.entries(this.read).filter(([each, now]) => now < before[each])) {
      this.seen.delete(name);
      this.#saved.set(name, seq);
      this.signal({ event: 'unread', name });
    }
  }

  /** Returns the conversations for which only this browser knows where the unread posts start. Those that have some come first. */
  unsavedStarts() {
    if (!this.proven || this.isOffline || this.marks.missing()) return [];
    const pending = new Set([...this.seen.keys(), ...this.saving, ...this.marks.lowered()]);
    return Object.keys(this.read)
      .filter((name) => !this.#saved.has(name) && !pending.has(name) && this.exists(name) && !this.archived.has(name.slice(1)))
      .sort((a, b) => this.unread(b) - this.unread(a));
  }

  /**
   * At the first visit, a channel without a saved position starts at its end, or before the first unread post for the user.
   * @param {import('./unread/tally.js').UnreadChannel[]} unread
   */
  #markHistoryAsRead(unread) {
    const firstMentions = new Map(unread.map(({ channel, mentions }) => [channel, mentions[0]]));
    const history = [...this.channels].map(([channel, last]) => {
      const end = Math.max(0, last - (this.announcements.has(channel) ? NEWCOMER_ANNOUNCEMENTS : 0));
      return [`#${channel}`, Math.min(end, (firstMentions.get(channel) ?? Infinity) - 1)];
    });
    this.#mark({ ...Object.fromEntries(history), ...this.#savedPositions() });
  }

  #readAsSaved() {
    const saved = this.#savedPositions();
    const stored = Object.keys(this.proven ? (this.settings.lido ?? {}) : {}).map(this.#conversationOf);
    this.#followLowered(Object.fromEntries(stored.map((name) => [name, saved[name]])));
    for (const [name, seq] of Object.entries(saved)) {
      this.noteSaved(name, seq);
      if (this.read[name] > seq) this.seen.set(name, this.read[name]); // it was read offline
    }
  }

  /** The read positions that the board keeps. Those of a name without a password may be anybody's. */
  #savedPositions() {
    const { lido = {}, novos = [], importados = {} } = this.settings;
    /** @type {Record<string, number>} */
    const saved = Object.fromEntries(novos.map((channel) => [`#${channel}`, 0]));
    for (const [name, seq] of this.proven ? Object.entries(lido) : []) saved[this.#conversationOf(name)] = seq;
    for (const [channel, seq] of Object.entries(importados)) saved[`#${channel}`] = Math.max(seq, saved[`#${channel}`] ?? 0);
    return saved;
  }

  /** @param {string} name A channel or a user, which can't have the same name. */
  #conversationOf = (name) => (this.channels.has(name) || this.secret.has(name) ? '#' : '@') + name;

  /** @param {Record<string, number>} positions */
  #readElsewhere(positions) {
    // A private conversation has the position 0 while only the user has written in it.
    const further = Object.entries(positions).filter(([name, seq]) => seq > (this.read[name] ?? (name[0] === '@' ? -1 : 0)));
    if (further.length) this.#mark(Object.fromEntries(further));
  }

  /** @param {Record<string, number | undefined>} changes */
  #mark(changes) {
    this.marks.set(changes);
    this.reload();
  }

  /**
   * Returns up to where a conversation was read, or null at the first visit.
   * @param {string} name
   */
  readTo(name) {
    return this.marks.missing() ? null : (this.read[name] ?? 0);
  }

  // Queries

  /**
   * Whether a conversation is a group. Before the load, and after the user has left it, only its name tells.
   * @param {string} name
   */
  isGroup(name) {
    const channel = name.slice(1);
    return name[0] === '#' && (this.groups.has(channel) || (hasGroupName(channel) && !this.channels.has(channel)));
  }

  /** The channels that people know by a name: all but the groups. */
  namedChannels = () => [...this.channels.keys()].filter((channel) => !this.groups.has(channel));

  /** What people see of a conversation's name. */
  shown = (/** @type {string} */ name) => {
    if (this.isGroup(name)) {
      this.#groupTitle ??= groupTitler([...this.groups.values()], this.user);
      return this.#groupTitle(this.groups.get(name.slice(1)));
    }
    return name[0] === '#' ? `#${readable(this.titles.get(name.slice(1)) ?? name.slice(1))}` : displayName(name.slice(1));
  };

  /** What stands for each channel after a # in a text. */
  labels = () => channelLabels(this.namedChannels(), this.titles);

  /** The people to whom the user can write. */
  others = () => [...this.people].filter((name) => name !== this.user && !this.removed.has(name));

  /** @param {string} name A conversation. In a group, only its members can be mentioned. */
  othersIn(name) {
    const members = this.groups.get(name.slice(1));
    return this.others().filter((user) => !members || members.includes(user));
  }

  /** @param {string} name */
  exists(name) {
    return name[0] === '#' ? this.channels.has(name.slice(1)) : this.people.has(name.slice(1));
  }

  /** @param {string} name Until the board has told, a channel whose list of threads was read here is taken to have one still. */
  isThreaded(name) {
    const channel = name.slice(1);
    return name[0] === '#' && (this.threaded.has(channel) || (!this.ready && this.threads.position(channel, LIST) > 0));
  }

  /** @param {string | undefined} channel */
  level(channel = '') {
    return this.levels.get(channel) ?? this.usualLevel(channel);
  }

  usualLevel = (/** @type {string} */ channel) => defaultLevel(this.announcements.has(channel) || this.groups.has(channel));

  isMuted = (/** @type {string} */ channel) => this.level(channel) === MUTED;

  /** @param {string} name */
  unread(name) {
    const read = this.read[name] ?? 0;
    const stream = name.slice(1);
    if (name[0] === '@') return (this.received.get(stream) ?? []).filter((seq) => seq > read).length;
    if (this.archived.has(stream) || this.isMuted(stream)) return 0;
    const forUser = this.threaded.has(stream) ? this.mentions.countAfter(stream, read) : 0;
    return Math.max(forUser, (this.channels.get(stream) ?? 0) - this.countedFrom(stream) - this.#countUncounted(stream));
  }

  /** @param {string} channel */
  #countUncounted(channel) {
    const [bounds, read] = [this.#bulkDeleted.get(channel) ?? [], this.countedFrom(channel)];
    const ranges = bounds.flatMap((first, index) => (index % 2 ? [] : [[Math.max(first, read + 1), bounds[index + 1]]]));
    const others = this.#unreadUncounted(channel).filter((seq) => !ranges.some(([first, last]) => first <= seq && seq <= last));
    return ranges.reduce((sum, [first, last]) => sum + Math.max(0, last - first + 1), others.length);
  }

  /** @param {string} channel Up to the position in its list of threads, only posts for the user count as unread. */
  countedFrom(channel) {
    return this.threaded.has(channel) ? this.threadReadTo(channel, LIST) : (this.read[`#${channel}`] ?? 0);
  }

  /** @param {string} channel Whether it has unread posts, or may have unread replies that its number leaves out. */
  mayHaveUnread(channel) {
    return this.unread(`#${channel}`) > 0 || (this.threaded.has(channel) && (this.channels.get(channel) ?? 0) > (this.read[`#${channel}`] ?? 0));
  }

  mayHaveAnyUnread() {
    return this.news().calls > 0 || [...this.channels.keys()].some((channel) => this.mayHaveUnread(channel));
  }

  /** @param {string} channel */
  #unreadUncounted(channel) {
    return [...(this.#uncounted.get(channel) ?? [])].filter((seq) => seq > this.countedFrom(channel));
  }

  /**
   * Returns how many unread posts are for the user in particular: private messages, posts in groups, mentions and replies.
   * @param {string} name
   */
  calls(name) {
    return this.isGroup(name) && this.level(name.slice(1)) === EVERYTHING ? this.unread(name) : this.addressed(name);
  }

  /**
   * Returns how many unread posts are private messages, mentions or replies to the user.
   * @param {string} name
   */
  addressed(name) {
    const unread = this.unread(name);
    return name[0] === '@' || !unread ? unread : Math.min(unread, this.mentions.countAfter(name.slice(1), this.read[name] ?? 0));
  }

  /** Returns the number of all posts for the user in particular, and whether any channel has unread posts. */
  news() {
    const channels = [...this.channels.keys()].map((channel) => `#${channel}`);
    const names = [...channels, ...[...this.received.keys()].map((person) => `@${person}`)];
    return { calls: names.reduce((sum, name) => sum + this.calls(name), 0), unread: channels.some((name) => this.unread(name)) };
  }
}
