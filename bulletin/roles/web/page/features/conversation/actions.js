// The buttons of a post. There is one set of them: it goes to the post below the mouse, or to the one that was tapped or has the focus.

import { element, icon } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { onLongPress } from '../../widgets/long-press.js';

const PIN = 'M7 3h6M8 3v5l-2.5 3.5h9L12 8V3M10 11.5V17';

export const DRAWINGS = {
  react: 'M10 17.2a7.2 7.2 0 1 1 0-14.4 7.2 7.2 0 0 1 0 14.4ZM7 11.8c1.5 2 4.5 2 6 0M7.6 7.8v.4M12.4 7.8v.4',
  reply: 'M8 4.5 3.5 9 8 13.5M3.5 9H12a4.5 4.5 0 0 1 4.5 4.5V15.5',
  showChain: 'M3.5 4h13v9h-7L6 16v-3H3.5zM7 7.2h6M7 9.8h3.5',
  copyLink: 'M8.5 11.5a3.2 3.2 0 0 0 4.6 0l2.7-2.7a3.25 3.25 0 0 0-4.6-4.6l-.9.9M11.5 8.5a3.2 3.2 0 0 0-4.6 0l-2.7 2.7a3.25 3.25 0 0 0 4.6 4.6l.9-.9',
  copyText: 'M7.5 7.5h9v9h-9zM12.5 4.5v-1h-9v9h1',
  markUnread: 'M11 5H3v10.5h14V10M3 5.5l7 5.5 2.6-2M16 3.2a2 2 0 1 0 0 4 2 2 0 0 0 0-4z',
  seenBy: 'M2.5 10q7.5-10 15 0-7.5 10-15 0ZM10 8a2 2 0 1 0 0 4 2 2 0 0 0 0-4z',
  report: 'M5 17.5V3.5h10.5L13 7.2l2.5 3.8H5',
  accept: 'M4.5 10.5l3.7 3.7 7.3-8',
  unaccept: 'M4.5 10.5l3.7 3.7 7.3-8M5 4l11 12',
  reveal: 'M10 9.5a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM4 16.5c1-5.5 11-5.5 12 0',
  pin: PIN,
  unpin: `${PIN}M3.5 3.5l13 13`,
  moreActions: 'M4.5 9.5v1M10 9.5v1M15.5 9.5v1',
  edit: 'M4 16l.8-3.5L13.5 3.8l2.7 2.7L7.5 15.2 4 16Z',
  delete: 'M4 5.5h12M8 5.5V3.5h4v2M5.5 5.5l.7 11h7.6l.7-11M8.5 8.5v5M11.5 8.5v5',
};

export class Actions {
  #bar = element('div', { className: 'actions' });
  #offers = new WeakMap(); // the element of a post: a function that gives what can be done, {name: function of the pressed element}

  constructor(list) {
    list.addEventListener('focusin', ({ target }) => this.#show(target));
    onLongPress(list, (target) => this.openSheet(target));
    let last = '';
    list.addEventListener('mousemove', ({ target, clientX, clientY }) => {
      const here = `${clientX} ${clientY}`;
      // Browsers also tell when the posts move below the mouse. The keyboard may do that: then the buttons stay with the focus.
      if (here !== last && !this.#bar.querySelector(':focus-visible')) this.#show(target);
      last = here;
    });
  }

  set(post, offer) {
    this.#offers.set(post, offer);
    if (post === this.#bar.parentElement) this.#fill(post);
  }

  /** Opens the sheet of the post that contains `target`. */
  openSheet(target) {
    const post = target.closest('.post');
    this.#offers.get(post)?.().moreActions?.(post);
  }

  #show(target) {
    const post = target.closest('.post');
    if (post === this.#bar.parentElement || !this.#offers.has(post)) return;
    this.#fill(post);
    post.append(this.#bar);
  }

  #fill(post) {
    const names = Object.keys(this.#offers.get(post)());
    const focused = this.#bar.contains(document.activeElement);
    if (names.join() === [...this.#bar.children].map((button) => button.dataset.action).join()) return;
    const buttons = names.map((name) => {
      const onclick = () => {
        const owner = this.#bar.parentElement;
        owner.focus({ preventScroll: true }); // a dialog can't return the focus to the button, which hides
        this.#offers.get(owner)()[name](button);
      };
      const button = element('button', { type: 'button', className: 'plain icon', title: say(name), 'aria-label': say(name), onclick }, icon(DRAWINGS[name]));
      button.dataset.action = name;
      return button;
    });
    this.#bar.replaceChildren(...buttons);
    if (focused) post.focus({ preventScroll: true });
  }
}
