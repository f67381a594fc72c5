// What happened on the board while this page was not connected, and who is new there.

import { Refused, ignoreRefusal, insist, read } from './ask.js';
import { setDisplayNames } from './names/directory.js';
import { coalesced } from './sync/refresher.js';

const NEWS_CHANNELS = 20; // channels whose unread posts are read at a time
const INBOX_REREAD = 500; // the newest private posts that are checked for deletions

export class Absence {
  constructor(board) {
    this.board = board;
    this.lastUser = null; // the board lists people in the order in which they came
    this.displayNames = new Map();
    this.searched = new Set(); // channels in which news() has looked since the connection was lost
    this.authors = new Set(); // unknown names for which the board was asked once
    this.listsAsked = this.listShown = 0; // request counters: an older answer must not replace a newer one
    this.news = coalesced(() => this.#readNews());
  }

  begin() {
    this.searched.clear();
    this.expirePeople();
  }

  /** Has people() read everybody again: the event about a new display name can get lost. */
  expirePeople() {
    this.peopleExpired = true;
  }

  /** Has news() look again into the channels that it has not seen for the longest time, since a publication can get lost. */
  expireOldest() {
    const unread = [...this.searched].filter((name) => this.board.unread(`#${name}`));
    for (const name of unread.slice(0, NEWS_CHANNELS)) this.searched.delete(name);
  }

  /** Reads the titles of channels, and which ones are archived. The result: the last numbers of the readable ones, and those that are gone. */
  async channels() {
    const known = [...this.board.channels.keys()]; // one that is created during the request may be missing in the answer
    const asked = ++this.listsAsked;
    const { channels, seqs = [], more, titulos: titles = {}, arquivados: archived = [] } = await insist(() => read('channels'));
    if (asked < this.listShown) return { numbers: [], gone: [] }; // a newer answer came first
    this.listShown = asked;
    Object.assign(this.board, { titles: new Map(Object.entries(titles)), archived: new Set(archived) });
    const listed = new Set(channels);
    const numbers = channels.map((name, index) => [name, seqs[index]]).filter(([, seq]) => Number.isInteger(seq));
    return { numbers, gone: more ? [] : known.filter((name) => !listed.has(name)) };
  }

  /** Whether another, new board is in the place of the one that this page knew. Events may be late, the history never is. */
  async isAnotherBoard(lower) {
    const gone = [];
    for (const channel of lower) {
      const known = this.board.channels.get(channel) ?? this.board.read[`#${channel}`];
      try {
        const page = await insist(() => read('history', { channel, limit: 1 }));
        return (page.messages[0]?.seq ?? page.apagado_ate ?? 0) < known;
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
        if (error.code === 'canal_inexistente') gone.push(channel);
        else this.board.channels.delete(channel); // it is private now; the next one tells
      }
    }
    const stays = Object.keys(this.board.read).some((name) => name[0] === '#' && this.board.read[name] && !lower.includes(name.slice(1)));
    if (stays) for (const channel of gone) this.board.drop(channel);
    return gone.length > 0 && !stays;
  }

  /** Private posts up to number `last`, or all if that is unknown. At the first time the newest 500 are enough. */
  async inbox(last = Infinity) {
    let since = this.board.inbox;
    for (let more = last > since; more; ) {
      const range = since ? { since } : {};
      const page = await insist(() => read('history', { user: this.board.user, limit: 500, ...range }));
      for (const post of page.messages) this.board.post(post);
      more = since > 0 && page.more;
      since = page.messages.at(-1)?.seq;
    }
  }

  /** Unread private posts may have been deleted. */
  async unreadInbox() {
    const { board } = this;
    const firsts = [...board.received].map(([person, numbers]) => numbers.find((seq) => seq > (board.read[`@${person}`] ?? 0)) ?? Infinity);
    for (let next = Math.max(Math.min(...firsts), board.inbox - INBOX_REREAD + 1); next <= board.inbox; ) {
      const page = await insist(() => read('history', { user: board.user, since: next - 1, limit: 500 }));
      for (const post of page.messages) board.changed(post);
      next = page.more ? page.messages.at(-1).seq + 1 : Infinity;
    }
  }

  /** People who are new since the last time. One question at a time, however long it takes. */
  people() {
    this.asking ??= this.#askPeople().finally(() => (this.asking = null));
    return this.asking;
  }

  /** An unknown author is a new person, or a webhook, which can't be written to. The result: whether the board was asked. */
  async author(name) {
    if (this.board.people.has(name) || this.authors.has(name)) return false;
    this.authors.add(name);
    await this.asking; // that answer may be older than the post
    await this.people();
    return true;
  }

  async #askPeople() {
    for (let more = true; more || this.peopleExpired; ) {
      if (this.peopleExpired) this.lastUser = null;
      this.peopleExpired = false;
      const page = await insist(() => read('people', this.lastUser === null ? {} : { since: this.lastUser }));
      this.#learn(page.people);
      this.lastUser = page.people.at(-1)?.name ?? this.lastUser;
      more = page.more;
    }
  }

  /** Somebody is new, has another display name, or was removed. */
  async person(name) {
    await this.asking; // an older answer must not come last
    this.#learn((await insist(() => read('people', { which: name }))).people);
  }

  #learn(people) {
    const { board, displayNames } = this;
    for (const { name, display_name: shown, removed } of people) {
      board.people.add(name);
      board.removed[removed ? 'add' : 'delete'](name);
      displayNames.set(name, shown || name);
    }
    setDisplayNames(Object.fromEntries(displayNames), board.removed);
  }

  /** Finds out which unread posts are news: some are this person's own, and some are gone. */
  async #readNews() {
    const { board } = this;
    const names = [...board.channels.keys()].filter((name) => board.unread(`#${name}`) && !this.searched.has(name));
    for (const channel of names.slice(0, NEWS_CHANNELS)) {
      this.searched.add(channel);
      const page = await insist(() => read('history', { channel, since: board.read[`#${channel}`] ?? 0, limit: 100 })).catch(ignoreRefusal);
      if (!page) continue;
      if (page.apagado_ate) board.see(`#${channel}`, page.apagado_ate);
      for (const post of page.messages) board.changed(post);
    }
  }
}
