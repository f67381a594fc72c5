// What happened on the board while this page was not connected, and who is new there.

import { Refused, insist, read } from './ask.js';

export class Absence {
  constructor(board) {
    this.board = board;
    this.lastUser = null; // the board lists people in the order in which they came
    this.searched = new Set(); // channels in which news() has looked since the connection was lost
  }

  begin() {
    this.searched.clear();
  }

  /** Titles of channels, and which ones are archived. `changed`: a channel whose settings are others now, or that is gone. */
  async titles(changed) {
    const { channels, more, titulos: titles = {}, arquivados: archived = [] } = await insist(() => read('channels'));
    Object.assign(this.board, { titles: new Map(Object.entries(titles)), archived: new Set(archived) });
    if (changed && !more && !channels.includes(changed)) this.board.drop(changed);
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

  /** People who are new since the last time. One question at a time, however long it takes. */
  people() {
    this.asking ??= this.#askPeople().finally(() => (this.asking = null));
    return this.asking;
  }

  async #askPeople() {
    for (let more = true; more; ) {
      const page = await insist(() => read('users', this.lastUser === null ? {} : { desde: this.lastUser }));
      for (const name of page.users) this.board.people.add(name);
      this.lastUser = page.users.at(-1) ?? this.lastUser;
      more = page.more;
    }
  }

  /** Finds out which unread posts are news: some call this person, some are their own, and some are gone. */
  async news() {
    const { board } = this;
    const names = [...board.channels.keys()].filter((name) => board.unread(`#${name}`) && !this.searched.has(name));
    for (const channel of names.slice(0, 20)) {
      this.searched.add(channel);
      const page = await insist(() => read('history', { channel, since: board.read[`#${channel}`] ?? 0, limit: 100 }));
      if (page.apagado_ate) board.see(`#${channel}`, page.apagado_ate);
      for (const post of page.messages) board.changed(post);
    }
  }
}
