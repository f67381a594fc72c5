// @ts-check
// Posts and changes that were not sent and can't return to the composer. They are shown in every conversation until the user discards them.

import { arrange, copy, element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { local, onChange } from '../../basics/storage.js';

/**
 * @typedef {object} Item
 * @property {string} key An item replaces an earlier one with the same key.
 * @property {number} time
 * @property {string} reason Where it was meant to go, and why it didn't.
 * @property {string} text Empty for a change such as a vote.
 */

export class Unsent {
  /** @type {{key: string, download: string, href: string}[]} */
  #files = [];

  /**
   * @param {string} user
   * @param {HTMLElement} list
   * @param {() => void} discarded Moves the focus, whose button is gone.
   */
  constructor(user, list, discarded) {
    this.prefix = `unsent/${encodeURIComponent(user)}/`;
    this.list = list;
    this.discarded = discarded;
    onChange((/** @type {string} */ key) => key.startsWith(this.prefix) && this.#show());
    this.#show();
  }

  /** @param {Item} item */
  add(item) {
    local.set(this.prefix + item.key, JSON.stringify(item));
    this.#show();
    this.list.scrollTop = this.list.scrollHeight;
  }

  /**
   * Lets the user save an item's file for as long as this page is open.
   * @type {(key: string, name: string, content: Blob) => void}
   */
  offerFile = (key, name, content) => {
    const href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
    this.#files.push({ key, download: name, href });
    this.list.replaceChildren(); // arrange() would keep the row as it is
    this.#show();
  };

  #show() {
    /** @type {Item[]} */
    const items = local.keys(this.prefix).map((key) => JSON.parse(local.get(key))).filter(Boolean);
    this.list.hidden = !items.length;
    arrange(this.list, items.sort((a, b) => a.time - b.time), (/** @type {Item} */ item) => this.#row(item));
  }

  /** @param {Item} item */
  #row({ key, reason, text }) {
    const copyButton = element('button', { type: 'button', className: 'plain', hidden: !text, 'aria-live': 'polite' }, say('copyText'));
    copyButton.onclick = () => (copyButton.textContent = say(copy(text) ? 'copied' : 'notCopied'));
    const links = this.#files.filter((file) => file.key === key)
      .map(({ download, href }) => element('a', { download, href, title: download }, say('saveFile')));
    const discard = () => {
      for (const { href } of links) URL.revokeObjectURL(href);
      local.remove(this.prefix + key);
      this.#show();
      this.discarded();
    };
    return element('li', {},
      element('p', { role: 'alert' }, reason),
      element('blockquote', { dir: 'auto', tabIndex: 0, hidden: !text }, text),
      element('footer', {}, ...links, copyButton,
        element('button', { type: 'button', className: text ? 'plain danger' : 'plain', onclick: discard },
          say(text ? 'discard' : 'close'))));
  }
}
