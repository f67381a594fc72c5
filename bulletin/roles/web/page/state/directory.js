// @ts-check
// The cache of people's profiles. It holds everybody on a small board; otherwise an unknown name may exist.

import { setDisplayNames } from '../model/names/directory.js';
import { erasedAmong } from '../model/names/erased.js';

/** Above this, newcomers cause no event; see `core/server/feed/people.py`. */
export const SMALL_BOARD_PEOPLE = 300;

/** @typedef {{people: (Partial<Profile> & {name: string})[]}} PeopleReply Empty fields may be omitted. */

/** @type {(person: PeopleReply['people'][0]) => Profile} */
export const fullProfile = (person) => ({
  name: person.name,
  display_name: person.display_name ?? '',
  has_password: person.has_password ?? false,
  administrator: person.administrator ?? false,
  removed: person.removed ?? false,
  muted_until: person.muted_until ?? 0,
  owner: person.owner ?? '',
});

export class Directory {
  /** @type {Map<string, Profile>} */
  profiles = new Map();
  /** @type {Set<string>} The keys of `profiles`. */
  people = new Set();
  /** @type {Set<string>} */
  removed = new Set();
  /** @type {Set<string>} Names that the board has denied, such as those of webhooks. */
  absent = new Set();
  /** Whether it holds everybody. */
  isComplete = false;
  /** Whether it was filled from the board, so that events keep it current. */
  isLive = false;
  /** @type {Set<BoardEvent[]>} For each request in flight, the events that its reply may predate. */
  #inFlight = new Set();

  /** @param {() => void} filled Called after a reply has added something. */
  constructor(filled) {
    this.filled = filled;
  }

  /** @param {string} user Whether only the board can tell if this user exists. */
  isUnknown = (user) => !this.isComplete && !this.people.has(user) && !this.absent.has(user);

  /**
   * Replaces the content, and discards the replies in flight, whose events may be lost.
   * @param {PeopleReply['people']} people
   * @param {boolean} isComplete
   */
  reset(people, isComplete) {
    for (const table of [this.profiles, this.people, this.removed, this.absent]) table.clear();
    this.#inFlight.clear();
    Object.assign(this, { isComplete, isLive: true });
    this.put(people);
  }

  /** @param {PeopleReply['people']} people */
  put(people) {
    for (const person of people) {
      this.profiles.set(person.name, fullProfile(person));
      this.people.add(person.name);
      this.absent.delete(person.name);
      if (person.removed) this.removed.add(person.name);
      else this.removed.delete(person.name);
    }
    this.isComplete &&= this.people.size <= SMALL_BOARD_PEOPLE;
    const names = [...this.profiles].map(([name, person]) => [name, person.display_name || name]);
    setDisplayNames(Object.fromEntries(names), this.removed);
  }

  /**
   * Makes a request, and caches the people in its reply.
   * @template {PeopleReply} Reply
   * @param {() => Promise<Reply>} request
   * @param {string[]} asked Those of these users whom the reply omits don't exist.
   */
  async fill(request, asked = []) {
    /** @type {BoardEvent[]} */
    const events = [];
    this.#inFlight.add(events);
    try {
      const reply = await request();
      const added = reply.people.filter(({ name }) => !this.people.has(name));
      if (this.#inFlight.has(events) && added.length + asked.length > 0) {
        this.put(added);
        for (const user of asked.filter(this.isUnknown)) this.absent.add(user);
        for (const event of events) this.#update(event);
        this.filled();
      }
      return reply;
    } finally {
      this.#inFlight.delete(events);
    }
  }

  /**
   * @param {BoardEvent} event
   * @returns {boolean} False if it is only about people or channels that the page doesn't hold.
   */
  apply(event) {
    for (const events of this.#inFlight) events.push(event);
    return this.#update(event);
  }

  /** @param {BoardEvent} event */
  #update(event) {
    if (event.event === 'people') {
      const wanted = event.people.filter(({ name, administrator }) => administrator || !this.isUnknown(name));
      if (!wanted.length) return false;
      this.put(wanted);
    } else if (event.event === 'erased') {
      for (const user of erasedAmong(this.people, event)) {
        for (const table of [this.profiles, this.people, this.removed]) table.delete(user);
        this.absent.add(user);
      }
      this.put([]);
    } else if ('post' in event && event.people) {
      const added = event.people.filter(({ name }) => !this.people.has(name));
      if (added.length) this.put(added);
      if (this.isUnknown(event.post.user)) this.absent.add(event.post.user);
    }
    return event.event !== 'joined' && event.event !== 'created';
  }
}
