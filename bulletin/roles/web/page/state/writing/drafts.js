// Drafts. Each tab has its own, so that two tabs can write in one conversation.
// A tab that is closed leaves them to the next one that opens the conversation.

import { joined, local, session } from '../../basics/storage.js';
import { LIST, parsePlace, placeKey } from '../../model/places.js';

/** @param {string} name Names the part of its draft that says who may see a question, and its author. */
export const audienceKey = (name) => `audience${name}`;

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
    this.#adopt(name);
    return session.get(this.prefix + name) ?? '';
  }

  /**
   * Takes the draft that a tab has left, unless this tab has its own. A question's title, details and
   * audience move together, or a confidential text could be sent with its author's name.
   * @param {string} part
   */
  #adopt(part) {
    const { name, root } = parsePlace(part);
    const texts = root ? [part] : [name, placeKey(name, LIST)];
    if (texts.some((each) => session.get(this.prefix + each))) return;
    for (const each of root ? texts : [...texts, audienceKey(name)]) {
      const key = this.prefix + each;
      if (local.get(key) === null) continue;
      session.set(key, joined(local.get(key), session.get(key)));
      local.remove(key);
    }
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
