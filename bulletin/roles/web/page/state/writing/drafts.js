// Drafts. Each tab has its own, so that two tabs can write in one conversation.
// A tab that is closed leaves them to the next one that opens the conversation.

import { joined, local, session } from '../../basics/storage.js';

export class Drafts {
  /** current() is the open conversation. */
  constructor(user, current) {
    this.prefix = `draft/${encodeURIComponent(user)}/`;
    const left = []; // A question has several parts, so the open conversation's text is not enough.
    const leave = () => {
      left.push(...session.keys(this.prefix).map((key) => key.slice(this.prefix.length)));
      this.#leave();
    };
    const comeBack = () => [current(), ...left.splice(0)].forEach((name) => name && this.get(name));
    addEventListener('pagehide', leave);
    addEventListener('pageshow', (event) => event.persisted && comeBack());
    if (!matchMedia('(pointer: coarse)').matches) return;
    // A phone ends a page in the background without telling it.
    document.addEventListener('visibilitychange', () => (document.hidden ? leave() : comeBack()));
  }

  get(name) {
    const key = this.prefix + name;
    const left = local.get(key);
    if (session.get(key) === null && left !== null) {
      session.set(key, left);
      local.remove(key);
    }
    return session.get(key) ?? '';
  }

  set(name, text) {
    if (text) session.set(this.prefix + name, text);
    else session.remove(this.prefix + name);
  }

  /** Takes a text that was sent out of its draft. */
  remove(name, text) {
    if (text) this.set(name, this.get(name).replace(text, ''));
  }

  /** A text that the board refused comes back, before what was written since. */
  giveBack(name, text) {
    this.set(name, joined(text, this.get(name)));
  }

  #leave() {
    for (const key of session.keys(this.prefix)) {
      const text = joined(local.get(key), session.get(key));
      if (local.set(key, text)) session.remove(key);
      else {
        session.set(key, text);
        local.remove(key);
      }
    }
  }
}
