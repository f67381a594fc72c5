// @ts-check
// What the page knows of the board: channels, people, the user's settings, and what is unread. It makes no requests and draws nothing.
//
// A conversation is named as in the page's address: '#geral' is a channel, '@bia' the private one with bia. A group conversation is a channel.

import { FIRST_LEVELS } from '../basics/first-levels.js';
import { local } from '../basics/storage.js';
import { moderatorsIn } from '../model/channel-settings.js';
import { NAME_MAX, channelLabels, withSpace } from '../model/formatting/channel-links.js';
import { EVERYTHING, MENTIONS, MUTED, NEW_THREADS } from '../model/levels.js';
import { displayName, hideDisplayNames } from '../model/names/directory.js';
import { ERASED_CONVERSATION } from '../model/names/erased.js';
import { groupTitler, hasGroupName } from '../model/names/group-title.js';
import { readable } from '../model/names/readable.js';
import { DAY_SECONDS, periodDays } from '../model/periods.js';
import { placeOf, rootOf } from '../model/places.js';
import { Directory } from './directory.js';
import { RecentPosts } from './offline/recent-posts.js';
import { isFromBlocked, withOwnAttention } from './unread/attention.js';
import { Unread } from './unread/unread.js';

/** The fields that the offline copy keeps, apart from people and unread posts. */
const SNAPSHOT = /** @type {const} */ ([
  'settings', 'channels', 'secret', 'titles', 'archived', 'announcements', 'threaded', 'levels', 'groups',
  'latest', 'spaces', 'spaceTitles', 'details', 'upgradeLevel', 'saved', 'joined', 'forEverybody',
]);
const SNAPSHOT_PEOPLE_MAX = 1000; // beyond this, it keeps only those whose names it shows

/** @type {<T>(set: Set<T>, item: T, isMember: unknown) => void} */
const toggle = (set, item, isMember) => void (isMember ? set.add(item) : set.delete(item));

/** @type {(map: Map<string, string>, key: string, value?: string) => void} */
const setOrDelete = (map, key, value) => void (value ? map.set(key, value) : map.delete(key));

export class Store {
  /** Whether the channels are known, from the board or from the offline copy. */
  ready = false;
  /** Whether everything has come from the board. */
  isLoaded = false;
  /**
   * Whether the offline copy, or a load without a cursor, has had to stand in for the real load.
   * It stays true after the real load.
   */
  hasFallback = false;
  /** @type {AccountSettings} */
  settings = {};
  /** @type {Map<string, number>} The last post of each channel that the user may read. */
  channels = new Map();
  /** @type {Set<string>} The user's private channels, and those of others that the page has met. */
  secret = new Set();
  /** @type {Map<string, string>} */
  titles = new Map();
  /** @type {Map<string, string>} Each channel's space. A space is named by the channel with its roster. */
  spaces = new Map();
  /** @type {Map<string, string>} */
  spaceTitles = new Map();
  /** @type {Set<string>} */
  archived = new Set();
  /** @type {Set<string>} */
  announcements = new Set();
  /** @type {Set<string>} */
  threaded = new Set();
  /** @type {Set<string>} The public channels in which the user has a role. It matters only with `hasJoining`. */
  joined = new Set();
  /** @type {Set<string>} The public channels that nobody can leave. */
  forEverybody = new Set();
  /** @type {Map<string, import('../model/levels.js').Level>} The notification levels that the user chose. */
  levels = new Map();
  /** @type {Map<string, string[]>} The members of each of the user's group conversations, by its channel. */
  groups = new Map();
  /**
   * @type {Map<string, {moderators: string[], pins: number[], allowsAnonymous: boolean}>} Those settings of the
   *   channels that were opened, which the page needs offline too.
   */
  details = new Map();
  /** @type {Set<string>} The user's saved posts, by `itemKey` of later.js. */
  saved = new Set();
  /**
   * The saved items behind `saved`, the most recently saved first. The offline copy lacks them.
   * @type {Replies.SavedItem[] | undefined}
   */
  savedItems;
  /**
   * The reminders about posts, by `itemKey`. A reminder stays here after its post is unsaved, so that saving
   * the post again can restore it.
   * @type {Map<string, Replies.ScheduledPost>}
   */
  reminders = new Map();
  /** @type {Replies.ScheduledPost[]} The user's scheduled posts and reminders, the earliest first. */
  scheduled = [];
  /** The board's level, for `supports`. */
  upgradeLevel = 0;
  directory = new Directory(() => this.signal({ event: 'names' }));
  profiles = this.directory.profiles;
  people = this.directory.people;
  removed = this.directory.removed;
  /** @type {Set<string>} The people who are online. In a crowd, only those that `isHere` was asked about. */
  here = new Set();
  /** Whether the board limits who may write privately. */
  get restrictsContact() {
    return (this.settings.contato ?? 'todos') !== 'todos';
  }

  /** Whether it does, and the user is no teacher. */
  get isRestricted() {
    return this.restrictsContact && !this.settings.administrador && !this.settings.convida;
  }

  /** Roughly how many people are online, if they are too many for the stream to name; or else 0. */
  crowd = 0;
  /** @type {((user: string) => void) | undefined} Set by `presence.js`. */
  watchPresence;
  /** @type {((name: string) => string) | undefined} Says when a conversation's posts expire. Set by `expiry.js`. */
  describePeriod;
  /** @type {Map<string, Post>} The last post of recent private and group conversations. */
  latest = new Map();
  /** @type {Map<string, number>} The number of the last expired post, in the channels that were opened. */
  lastExpired = new Map();
  /** Whether the event stream is lost. */
  isOffline = false;
  /**
   * @type {BoardEvent[] | null} The events since the unread posts were requested, which the reply may
   *   predate.
   */
  #sinceCount = null;
  #isCounted = false;
  hasSettings = false;
  /** Whether `latest` has missed events since the last count. */
  #isLatestStale = false;
  /** @type {((change: Change) => void)[]} */
  #listeners = [];
  /** @type {ReturnType<typeof groupTitler> | undefined} Cached until the next change. */
  #groupTitle;

  /**
   * @param {string} user
   * @param {import('./unread/positions.js').Storage} storage
   */
  constructor(user, storage = local) {
    this.user = user;
    this.storage = storage;
    this.threaded = new Set(JSON.parse(storage.get(`threaded/${user}`) ?? '[]'));
    this.unread = new Unread(this, storage);
    this.recent = new RecentPosts(user);
  }

  /** Whether the user's name has a password, and it was given here. */
  get proven() {
    return 'canais' in this.settings;
  }

  /** @param {keyof typeof FIRST_LEVELS} ability A board lacks the newest until its upgrade is finished. */
  supports(ability) {
    return this.upgradeLevel >= FIRST_LEVELS[ability];
  }

  /** @param {(change: Change) => void} listener Called after every change, until the result is called. */
  onChange(listener) {
    this.#listeners.push(listener);
    return () => void (this.#listeners = this.#listeners.filter((each) => each !== listener));
  }

  /** @param {Change} change */
  signal(change) {
    this.#groupTitle = undefined;
    for (const listener of this.#listeners) listener(change);
  }

  // Replies

  /** @param {AccountSettings} settings Only their blocks are taken. */
  setBlocks({ autores_bloqueados: authors = [], ganchos_bloqueados: webhooks = [] }) {
    const { autores_bloqueados: oldAuthors = [], ganchos_bloqueados: oldWebhooks = [] } = this.settings;
    hideDisplayNames(authors);
    if (`${authors} ${webhooks}` === `${oldAuthors} ${oldWebhooks}`) return;
    Object.assign(this.settings, { autores_bloqueados: authors, ganchos_bloqueados: webhooks });
    if (this.ready) for (const event of /** @type {const} */ (['recount', 'names'])) this.signal({ event });
  }

  /** @param {AccountSettings} settings */
  setSettings(settings) {
    const kinds = this.#kinds();
    this.setBlocks(settings);
    this.settings = settings;
    this.hasSettings = true;
    this.secret = new Set([...this.secret, ...(settings.privados ?? [])]); // the reply omits lost ones
    this.announcements = new Set(settings.anuncios);
    this.threaded = new Set(settings.fios);
    this.joined = new Set(settings.aderidos);
    this.forEverybody = new Set(settings.para_todos);
    this.#rememberThreaded();
    this.levels = new Map(Object.entries(settings.avisos ?? {}));
    for (const user of Object.keys(settings.conversa_silenciada ?? {})) this.levels.set(user, MUTED);
    const groups = new Map(Object.entries(settings.grupos ?? {}));
    for (const channel of this.groups.keys()) if (!groups.has(channel)) this.#drop(channel);
    this.groups = groups;
    const heads = new Map(Object.entries(settings.canais ?? {}));
    const losable = settings.visitante ? this.channels.keys() : this.secret; // a guest can lose a public one too
    for (const channel of losable) if (!heads.has(channel)) this.#hide(channel);
    this.unread.setSettings(settings);
    if (this.ready && this.#kinds() !== kinds) this.signal({ event: 'recount', isShared: true });
    this.signal({ event: 'settings' });
  }

  /**
   * Replaces the channels. Call `setSettings` first.
   * @param {Replies.ChannelNames} list
   */
  setChannels({ channels, seqs, titulos = {}, arquivados = [], espacos = {}, titulos_espacos = {} }) {
    const listed = new Set(channels);
    for (const channel of this.channels.keys()) if (!listed.has(channel)) this.#drop(channel);
    this.channels.clear();
    this.secret = new Set(this.settings.privados);
    channels.forEach((channel, index) => seqs[index] !== null && this.channels.set(channel, seqs[index]));
    this.titles = new Map(Object.entries(titulos));
    this.spaces = new Map(Object.entries(espacos));
    this.spaceTitles = new Map(Object.entries(titulos_espacos));
    this.archived = new Set(arquivados);
    this.ready = true;
    this.signal({ event: 'channels' });
  }

  /**
   * @param {Replies.Profile[]} people
   * @param {boolean} isEverybody
   */
  setPeople(people, isEverybody) {
    this.directory.reset(people, isEverybody);
    this.signal({ event: 'people', people });
  }

  /**
   * @param {() => Promise<UnreadReply>} request Replaces the unread posts with its reply. Calls must not
   *   overlap.
   */
  async count(request) {
    const events = (this.#sinceCount = /** @type {BoardEvent[]} */ ([]));
    const [asked, wasReady] = [new Map(this.unread.positions.all), this.ready];
    const reply = await request().finally(() => (this.#sinceCount = null));
    this.#isCounted = true;
    this.upgradeLevel = reply.level;
    this.#isLatestStale = events.some(({ event }) => event === 'stale');
    const news = this.unread.load(reply, asked);
    this.latest = new Map(reply.latest?.map((post) => [placeOf(post, this.user), post]));
    for (const event of events) {
      this.unread.apply(event);
      if ('post' in event) this.#updateLatest(event);
    }
    this.signal({ event: 'counts', news: wasReady ? news : [] });
  }

  /** @type {(channel: string, settings: ChannelSettings) => void} */
  setDetails = (channel, settings) => {
    const { fixados: pins = [], anonimas: allowsAnonymous = false } = settings;
    this.details.set(channel, { moderators: moderatorsIn(settings), pins, allowsAnonymous });
  };

  /**
   * Whether a post is older than the operator's period. The board deletes such a post within a day, and for a
   * private message no event says so.
   * @param {Post} post
   */
  isExpired = ({ channel, recebido: received }) =>
    received < Date.now() / 1000 - DAY_SECONDS * periodDays(this.settings, !channel || this.groups.has(channel));

  // The offline copy

  dropExpired() {
    for (const [name, post] of this.latest) if (this.isExpired(post)) this.latest.delete(name);
    for (const excerpt of this.recent.places.values()) {
      // Keep the array unless a post has expired. `refill` takes a new array to mean that an event has
      // arrived, and then discards its reply.
      if (excerpt.items.some(this.isExpired)) excerpt.items = excerpt.items.filter((post) => !this.isExpired(post));
      excerpt.roots &&= excerpt.roots.filter((post) => !this.isExpired(post));
    }
  }

  /** @param {Post[]} posts Those that the copy has. */
  snapshot(posts) {
    const parties = [...posts, ...this.latest.values()].flatMap(({ user, dst }) => [user, dst]);
    const shown = new Set([this.user, ...parties, ...[...this.groups.values()].flat()]);
    const people = [...this.profiles.values()].filter(
      ({ name }, index) => index < SNAPSHOT_PEOPLE_MAX || shown.has(name),
    );
    return {
      fields: Object.fromEntries(SNAPSHOT.map((name) => [name, this[name]])),
      people,
      unread: this.unread.posts,
    };
  }

  /** @param {ReturnType<Store['snapshot']>} snapshot Fills in only what a slow load has not brought yet. */
  restore({ fields, people, unread }) {
    const { settings, latest, upgradeLevel } = this;
    Object.assign(this, fields);
    if (this.#isCounted) this.upgradeLevel = upgradeLevel;
    this.setBlocks(this.settings);
    if (!this.people.size) this.directory.put(people);
    if (this.#isCounted) this.latest = latest;
    else this.unread.restore(unread);
    if (this.hasSettings) this.setSettings(settings); // also hides the channels that the user has lost since
    this.dropExpired();
    this.ready = this.hasFallback = true;
    for (const event of /** @type {const} */ (['settings', 'channels'])) this.signal({ event });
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
    for (const event of withOwnAttention(events)) this.apply(event, missed);
  }

  /**
   * @param {BoardEvent} event
   * @param {boolean} missed Whether it happened while the page was disconnected.
   */
  apply(event, missed = false) {
    if (!this.directory.apply(event)) return;
    if ('post' in event && isFromBlocked(event) && !this.isBlocked(event.post)) {
      const { src, user, channel = '' } = event.post;
      (this.settings.ganchos_bloqueados ??= []).push([channel, src ?? user]); // a new bot or webhook
    }
    const hasGap = Boolean(this.#update(event));
    this.#sinceCount?.push(event);
    this.#isLatestStale ||= event.event === 'stale';
    this.recent.apply(event, this.#isLatestStale ? undefined : this.latest);
    if ('post' in event) this.#updateLatest(event);
    this.signal({ ...event, hasGap, isNew: this.unread.apply(event), missed });
  }

  /**
   * @param {BoardEvent} event
   * @returns {boolean | void} Whether the event shows that posts are missing.
   */
  #update(event) {
    switch (event.event) {
      case 'post': return event.post.channel ? this.#advance(event.post.channel, event.post.seq) > 1 : false;
      case 'channel': return this.#updateChannel(event);
      case 'stale': return void (event.channel && this.#advance(event.channel, event.seq ?? 0));
      case 'board': return this.#updateBoard(event.settings);
      case 'present':
        if (event.crowd === 0) this.here.clear(); // the event has all names
        this.crowd = event.crowd ?? this.crowd;
        for (const name of event.here) this.here.add(name);
        for (const name of event.gone) this.here.delete(name);
    }
  }

  /** @type {(channel: string, seq: number) => number} Returns by how many posts the channel has grown. */
  #advance = (channel, seq) => {
    // A late post may be from a channel that the user has lost. A new channel's own event follows its posts.
    if (!this.channels.has(channel)) this.secret.add(channel);
    const last = this.channels.get(channel) ?? 0;
    this.channels.set(channel, Math.max(last, seq));
    return seq - last;
  };

  /** @param {{event: string, post: Post}} event */
  #updateLatest({ event, post }) {
    if (post.channel && !this.groups.has(post.channel)) return;
    const name = placeOf(post, this.user);
    const last = this.latest.get(name)?.clock ?? 0;
    if (event === 'post' ? post.clock < last : post.clock !== last) return;
    this.latest.set(name, post);
    // only the board knows the one before
    if (post.em_massa) this.signal({ event: 'recount', isShared: true });
  }

  /** @param {Partial<AccountSettings>} settings */
  #updateBoard(settings) {
    const kinds = this.#kinds();
    Object.assign(this.settings, settings);
    if (this.#kinds() !== kinds) this.signal({ event: 'recount', isShared: true });
  }

  /** @param {ChannelEvent} event */
  #updateChannel({ channel, deleted, seq = 0, apagado_ate: gone = 0, importado_ate: imported = 0, settings }) {
    toggle(this.secret, channel, settings ? settings.privado : !deleted);
    if (!settings) return deleted ? this.#drop(channel) : this.#hide(channel);
    const kinds = this.#kinds();
    if (this.details.has(channel)) this.setDetails(channel, settings);
    const moderated = new Set(this.settings.fios_moderados);
    toggle(
      moderated,
      channel,
      settings.fios && ['dono', 'moderador'].includes(settings.papel?.[this.user] ?? ''),
    );
    this.settings.fios_moderados = [...moderated];
    toggle(this.archived, channel, settings.arquivado);
    toggle(this.announcements, channel, settings.anuncios);
    toggle(this.threaded, channel, settings.fios);
    if (this.hasJoining) this.#updateMembership(channel, settings);
    this.#rememberThreaded();
    setOrDelete(this.titles, channel, settings.titulo);
    setOrDelete(this.spaces, channel, settings.espaco);
    setOrDelete(this.spaceTitles, channel, settings.espaco === channel ? settings.titulo_espaco : '');
    const isUnknown = !this.channels.has(channel);
    this.channels.set(channel, Math.max(seq, this.channels.get(channel) ?? 0));
    if (seq && this.#kinds() !== kinds) this.signal({ event: 'recount', isShared: true });
    return isUnknown && seq > Math.max(gone, imported);
  }

  /** @type {(channel: string, settings: ChannelSettings) => void} */
  #updateMembership = (channel, { privado: isPrivate, papel: roles = {}, ...settings }) => {
    toggle(this.forEverybody, channel, settings.para_todos && !isPrivate);
    // A large channel's event omits the ordinary members. They get an `account` event when they join or leave.
    const isMember = Object.hasOwn(roles, this.user) || (settings.total_membros && this.joined.has(channel));
    toggle(this.joined, channel, isMember && !isPrivate);
  };

  /**
   * Returns a text that changes whenever the unread posts must be counted again. What is unread in a channel
   * depends on its kind, on whether the user is in it, and on the board's purpose.
   */
  #kinds() {
    const notifying = [...this.levels].filter(([, level]) => level !== MUTED).map(([channel]) => channel);
    const memberships = this.hasJoining ? [this.joined, this.forEverybody, notifying] : [];
    return JSON.stringify([this.#isTeam,
      ...[this.threaded, this.announcements, ...memberships].map((channels) => [...channels].sort())]);
  }

  /** Stores the threaded channels, so that the next visit shows their lists before the board has answered. */
  #rememberThreaded() {
    const [key, value] = [`threaded/${this.user}`, JSON.stringify([...this.threaded])];
    if (value !== (this.storage.get(key) ?? '[]')) this.storage.set(key, value);
  }

  get #isTeam() {
    return this.settings.finalidade === 'equipe';
  }

  /** @param {string} channel The user may not read it. */
  #hide(channel) {
    for (const table of [this.channels, this.titles, this.archived, this.announcements, this.threaded]) table.delete(channel);
    for (const table of [this.spaces, this.spaceTitles, this.details]) table.delete(channel);
    for (const table of [this.joined, this.forEverybody]) table.delete(channel);
    this.latest.delete(`#${channel}`);
    this.recent.drop((name) => name === `#${channel}`);
  }

  /** @param {string} channel It was deleted. */
  #drop(channel) {
    this.#hide(channel);
    for (const table of [this.levels, this.groups]) table.delete(channel);
    this.unread.drop(`#${channel}`);
  }

  // Queries

  /** @param {string} name A channel or a user, which can't have the same name. */
  conversationOf = (name) => (!this.channels.has(name) && this.mayExist(`@${name}`) ? '@' : '#') + name;

  /** Roughly how many people are online. */
  get online() {
    return this.crowd || this.here.size;
  }

  /** @param {string} user Somebody whose presence is shown. */
  isHere(user) {
    this.watchPresence?.(user);
    return this.here.has(user);
  }

  isArchived = (name = '') => name[0] === '#' && this.archived.has(name.slice(1));

  /** Whether the other user of a private conversation was removed from the board. */
  isRemoved = (name = '') => this.isErased(name) || (name[0] === '@' && this.removed.has(name.slice(1)));

  /** An old board may have a user with that name. */
  isErased = (name = '') => name === ERASED_CONVERSATION && !this.people.has(name.slice(1));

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

  /** Whether the user is in a space that is not archived. */
  get isInSpace() {
    return [...this.spaces.keys()].some((name) => this.channels.has(name) && !this.archived.has(name));
  }

  /** Returns a conversation's space, or ''. */
  spaceOf = (name = '') => (name[0] === '#' && this.spaces.get(name.slice(1))) || '';

  isArchivedInSpace = (name = '') => this.isArchived(name) && Boolean(this.spaceOf(name));

  spaceTitle = (/** @type {string} */ space) => readable(this.spaceTitles.get(space) ?? space);

  /** A conversation's title, followed by its space's if it is in one. */
  shown = (/** @type {string} */ name) => withSpace(this.title(name), this.spaceTitle(this.spaceOf(name)));

  /** A conversation's bare title, for places that name its space already. */
  title = (/** @type {string} */ name) => {
    if (this.isGroup(name)) {
      this.#groupTitle ??= groupTitler([...this.groups.values()], this.user);
      return this.#groupTitle(this.groups.get(name.slice(1)));
    }
    return name[0] === '#' ? `#${readable(this.titles.get(name.slice(1)) ?? name.slice(1))}` : displayName(name.slice(1));
  };

  /**
   * Returns what refers to a channel after a # in a text.
   * @param {string} channel
   * @param {string} [here] The text's conversation.
   */
  #label(channel, here) {
    const [title, space] = [this.titles.get(channel) ?? channel, this.spaces.get(channel)];
    if (!space || space === this.spaceOf(here)) return title;
    const label = withSpace(title, this.spaceTitle(space));
    return label.length > NAME_MAX ? channel : label;
  }

  /** @param {string} [here] Returns the channel for each label that a text in this conversation may use. */
  labels(here) {
    const all = this.namedChannels();
    const siblings = all.filter((channel) => this.spaces.get(channel) === this.spaceOf(here));
    return channelLabels(
      all,
      new Map(all.map((channel) => [channel, this.#label(channel)])),
      siblings.map((channel) => [this.#label(channel, here), channel]),
    );
  }

  /**
   * Returns a label for each channel: its title, or its name if that was typed or the title means another.
   * @param {string} typed
   * @param {string} [here]
   */
  suggestedLabels(typed, here) {
    const labels = this.labels(here);
    return this.namedChannels().map((channel) => {
      const label = readable(this.#label(channel, here));
      return channel !== typed && labels.get(label) === channel ? label : readable(channel);
    });
  }

  /** Whether nobody else has joined the board. */
  get isAlone() {
    return this.directory.isComplete && this.people.size < 2;
  }

  /** The cached people to whom the user can write. */
  others = () => [...this.people].filter((name) => name !== this.user && !this.removed.has(name));

  /** @param {string} name A conversation. In a group, only its members can be mentioned. */
  othersIn(name) {
    const members = this.groups.get(name.slice(1));
    return this.others().filter((user) => !members || members.includes(user));
  }

  /** @param {string} name Unlike `exists`, it is also true for a person who was not looked up yet. */
  mayExist = (name) => this.exists(name) || (name[0] === '@' && this.directory.isUnknown(name.slice(1)));

  /** @param {string} name */
  exists(name) {
    if (this.isErased(name)) return this.latest.has(name);
    // A guest keeps a conversation with somebody who has left their sight.
    if (this.settings.visitante && name[0] === '@' && this.latest.has(name)) return true;
    return name[0] === '#' ? this.channels.has(name.slice(1)) : this.people.has(name.slice(1));
  }

  isThreaded = (name = '') => name[0] === '#' && this.threaded.has(name.slice(1));

  /**
   * Whether it is a team's channel, which shows lines for threads in place of their replies.
   * @param {string} name
   */
  foldsReplies = (name) => this.#isTeam && name[0] === '#' && !this.isGroup(name) && !this.isThreaded(name);

  /**
   * Whether the replies for the user are read in their threads, and not in the channel.
   * @param {string} name
   */
  readsInThreads = (name) => this.isThreaded(name) || this.foldsReplies(name);

  /** Whether the user chooses which public channels they are in. */
  get hasJoining() {
    return 'aderidos' in this.settings;
  }

  /** Whether people join and leave a channel. */
  isJoinable = (channel = '') =>
    this.hasJoining && this.channels.has(channel) && !this.secret.has(channel) && !this.forEverybody.has(channel);

  /**
   * Whether the user is outside a joinable channel, where only the posts that are meant for them count as
   * unread. Choosing to be notified there is like joining it.
   */
  isOutside = (channel = '') =>
    this.isJoinable(channel) && !this.joined.has(channel) && (this.levels.get(channel) ?? MUTED) === MUTED;

  /** @param {string | undefined} channel */
  level(channel = '') {
    if (this.isOutside(channel)) return MENTIONS;
    return this.levels.get(channel) ?? this.usualLevel(channel);
  }

  /**
   * @type {(channel: string) => import('../model/levels.js').Level} The board applies the same defaults to
   *   pushes.
   */
  usualLevel = (channel) => {
    if (this.announcements.has(channel) || this.groups.has(channel)) return EVERYTHING;
    return this.settings.fios_moderados?.includes(channel) ? NEW_THREADS : MENTIONS;
  };

  /** @param {Post} post Whether it is in a thread that the user began anonymously. */
  hasAskedAnonymously = (post) =>
    Boolean(this.settings.minhas_anonimas?.includes(`${post.channel} ${rootOf(post)}`));

  /** @param {Post} post */
  isOwn = (post) => (post.anonymous ? this.hasAskedAnonymously(post) : (post.src ?? post.user) === this.user);

  /** @type {(channel?: string) => string[]} Includes the owners. It is empty until the details are loaded. */
  moderatorsOf = (channel = '') => this.details.get(channel)?.moderators ?? [];

  /** @param {Post} post Whether its author is a human owner or moderator of its space now. */
  isByStaff = ({ channel = '', user, bot, imported }) =>
    !bot && !imported && this.spaces.has(channel) && this.moderatorsOf(channel).includes(user);

  /** @param {Post} post Announcements arrive despite a block. */
  isBlocked = ({ src, user, channel = '' }) => !this.announcements.has(channel) && Boolean(
    this.settings.autores_bloqueados?.includes(src ?? user) ||
    this.settings.ganchos_bloqueados?.some(([place, name]) => place === channel && name === (src ?? user)));

  /** Whether a conversation is a private one with a blocked person, or with their bot. */
  isWithBlocked = (name = '') =>
    name[0] === '@' && Boolean(this.settings.autores_bloqueados?.includes(name.slice(1)));

  isMuted = (/** @type {string} */ channel) => this.level(channel) === MUTED;
}
