// @ts-check
// A user's drafts in one of the browser's storages. Attachments aren't stored.

import { local, session } from '../../basics/storage.js';
import { LIST, parsePlace, placeKey } from '../../model/places.js';
import { BLANK, hasText, isSame, merge, narrowest } from './draft.js';

/**
 * @typedef {import('./draft.js').Draft} Draft
 * @typedef {typeof import('../../basics/storage.js').local} Storage
 */

// A draft is one line of JSON, under a key such as 'draft/bia/audience+#duvidas'.
const RECORD = 'audience+';
/** What precedes the place in a record's key, and in each of the keys of version 1.1. */
const BEFORE_PLACE = /^[^/]*\/[^/]*\/(?:audience\+?|0)?/;

/** @type {(user: string) => string[]} Returns the places with a text in this tab, or from a closed one. */
export const placesWithDrafts = (user) =>
  [session, local].flatMap((storage) => new DraftStorage(storage, user).placesWithText());

export class DraftStorage {
  /**
   * @param {Storage} storage
   * @param {string} user
   */
  constructor(storage, user) {
    this.storage = storage;
    this.person = encodeURIComponent(user);
    this.prefix = `draft/${this.person}/`;
  }

  /** Returns the places that have a stored draft, which may lack a text. */
  places() {
    const keys = [this.prefix, `answers/${this.person}/`].flatMap((prefix) => this.storage.keys(prefix));
    return [...new Set(keys.map((key) => key.replace(BEFORE_PLACE, '')))];
  }

  placesWithText = () => this.places().filter((place) => hasText(this.read(place)));

  /** Whether closing the page would lose a text. */
  get isVolatile() {
    return this.placesWithText().some((place) => this.storage.risks(this.prefix + RECORD + place));
  }

  /** @param {string} place Returns where version 1.1 kept the text, answered post, title and audience. */
  #legacyKeys(place) {
    const ofQuestion = parsePlace(place).root ? [] : [placeKey(place, LIST), `audience${place}`];
    const { prefix, person } = this;
    return [prefix + place, `answers/${person}/${place}`, ...ofQuestion.map((part) => prefix + part)];
  }

  /**
   * @param {string} place
   * @returns {Draft}
   */
  read(place) {
    /** @type {string[]} */
    const values = [this.prefix + RECORD + place, ...this.#legacyKeys(place)]
      .map((key) => this.storage.get(key) ?? '');
    // Version 1.1 stored a line for each closed tab.
    const [records, text, answered, titles = '', audiences = ''] = values;
    /** @type {Partial<Draft>[]} */
    const parts = [
      ...titles.split('\n').map((title) => ({ title })),
      { text, audience: narrowest(...audiences.split('\n')) },
      { answered: answered ? JSON.parse(answered) : undefined },
      ...records.split('\n').filter(Boolean).map((record) => JSON.parse(record)),
    ];
    return parts.map((part) => ({ ...BLANK, ...part })).reduce(merge);
  }

  /**
   * @param {string} place
   * @param {Draft} draft
   * @returns {boolean} False if it lasts only as long as the page.
   */
  write(place, { title, text, audience, answered, outcome }) {
    const post = answered && { ...answered, reacoes: undefined };
    const record = { title, text, audience, outcome, answered: post };
    const key = this.prefix + RECORD + place;
    for (const legacy of this.#legacyKeys(place)) this.storage.remove(legacy);
    if (!isSame({ ...BLANK, ...record }, BLANK)) return this.storage.set(key, JSON.stringify(record));
    this.storage.remove(key);
    return true;
  }
}
