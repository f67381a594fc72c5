// The buttons of a post. There is one set of them: it goes to the post below the mouse, or to the one that was tapped or has the focus.

import { element, icon } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { onLongPress } from '../../widgets/long-press.js';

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
