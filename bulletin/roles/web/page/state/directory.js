// @ts-check
// The cache of people's profiles. It holds everybody on a small board; otherwise an unknown name may exist.

import { setDisplayNames } from '../model/names/directory.js';
import { erasedAmong } from '../model/names/erased.js';

/** Above this, newcomers cause no event; see `core/server/feed/people.py`. */
export const SMALL_BOARD_PEOPLE = 300;

/** A stranger's changes cause no event, so a profile or a miss is checked again when used after this time. */
const PROFILE_TTL_MS = 300_000;
const MISS_TTL_MS = 10_000;

/** @type {(person: Replies.Profile) => Profile} */
export const fullProfile = (person) => ({
  name: person.name,
  display_name: person.display_name ?? '',
  has_password: person.has_password ?? false,
  administrator: person.administrator ?? false,
  removed: person.removed ?? false,
  muted_until: person.muted_until ?? 0,
  owner: person.owner ?? '',
  may_invite: person.may_invite ?? false,
  guest: person.guest ?? false,
  guest_until: person.guest_until ?? 0,
  about: person.about ?? '',
  time_zone: person.time_zone ?? '',
  away_until: person.away_until ?? 0,
  away_note: person.away_note ?? '',
  photo: person.photo ?? '',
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
  /** Counts the resets. */
  generation = 0;
  /** @type {Set<BoardEvent[]>} For each request in flight, the events that its reply may predate. */
  #inFlight = new Set();
  /** @type {Map<string, number>} When the board last described or denied each name. */
  #checkedAt = new Map();

  /** @param {() => void} filled Called after a reply has changed something. */
  constructor(filled) {
    this.filled = filled;
  }

  /** @param {string} user Whether only the board can tell if this user exists. */
  isUnknown = (user) => !this.isComplete && !this.people.has(user) && !this.absent.has(user);

  /** @param {string} user Whether the name is unknown, or its entry has expired. */
  needsLookup = (user) => {
    const age = Date.now() - (this.#checkedAt.get(user) ?? -Infinity);
    return !this.isComplete && age > (this.people.has(user) ? PROFILE_TTL_MS : MISS_TTL_MS);
  };

  /**
   * Replaces the content, and discards the replies in flight, whose events may be lost.
   * @param {Replies.Profile[]} people
   * @param {boolean} isComplete
   */
  reset(people, isComplete) {
    for (const table of [this.profiles, this.people, this.removed, this.absent]) table.clear();
    this.#inFlight.clear();
    this.#checkedAt.clear();
    Object.assign(this, { isComplete, isLive: true, generation: this.generation + 1 });
    this.put(people);
  }

  /** @param {Replies.Profile[]} people */
  put(people) {
    for (const person of people) {
      this.profiles.set(person.name, fullProfile(person));
      this.#checkedAt.set(person.name, Date.now());
      this.people.add(person.name);
      this.absent.delete(person.name);
      if (person.removed) this.removed.add(person.name);
      else this.removed.delete(person.name);
    }
    this.isComplete &&= this.people.size <= SMALL_BOARD_PEOPLE;
    const names = [...this.profiles].map(([name, person]) => [name, person.display_name || name]);
    setDisplayNames(Object.fromEntries(names), this.removed);
  }

  /** @param {Replies.Profile[]} people Renews their entries, and returns whether any has changed. */
  #refresh(people) {
    for (const { name } of people) this.#checkedAt.set(name, Date.now());
    const changed = people.filter(
      (person) => JSON.stringify(fullProfile(person)) !== JSON.stringify(this.profiles.get(person.name)),
    );
    if (changed.length) this.put(changed);
    return changed.length > 0;
  }

  /** @param {string} user The board was asked for this name. Without a profile, it is absent. */
  #markChecked(user) {
    if (this.isUnknown(user)) this.absent.add(user);
    this.#checkedAt.set(user, Date.now());
  }

  /**
   * Makes a request, and caches the people in its reply. Retries it if a reset has discarded the reply.
   * @template {{people: Replies.Profile[]}} Reply
   * @param {() => Promise<Reply>} request
   * @param {string[]} asked Those of these users whom the reply omits don't exist.
   * @returns {Promise<Reply>}
   */
  async fill(request, asked = []) {
    /** @type {BoardEvent[]} */
    const events = [];
    this.#inFlight.add(events);
    try {
      const reply = await request();
      if (!this.#inFlight.has(events)) return await this.fill(request, asked);
      const hasChanged = this.#refresh(reply.people) || asked.some(this.isUnknown);
      for (const user of asked) this.#markChecked(user);
      for (const event of events) this.#update(event);
      if (hasChanged) this.filled();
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
      this.#refresh(event.people);
      this.#markChecked(event.post.user);
    }
    return event.event !== 'strangers' && event.event !== 'created';
  }
}
