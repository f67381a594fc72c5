// @ts-check
// Says how many active classes need a teacher, and leads to their list.

import { read } from '../../../api/ask.js';
import { element } from '../../../basics/dom.js';
import { sentenceTable } from '../../../basics/sentence-table.js';
import { hasClasses } from '../../../model/names/teachers.js';
import { ignoreFailure } from '../../../state/people-requests.js';
import { titleOf } from '../../../state/space-requests.js';
import { showClassesWithoutTeacher } from '../../admin/menu.js';

const TITLES_MAX = 4;

const say = sentenceTable({
  heading: ['A class needs a teacher', '{number} classes need a teacher'],
  open: 'Show the classes',
});

export class ClassesWithoutTeacher {
  #heading = element('h2', { id: 'home-classes-heading' });
  #titles = element('bdi');
  node = element('section', { id: 'home-classes', hidden: true, 'aria-labelledby': this.#heading.id },
    this.#heading,
    element('p', {}, this.#titles,
      element('button', { type: 'button', onclick: showClassesWithoutTeacher }, say('open'))));

  /** @param {() => unknown} refresh */
  constructor(refresh) {
    // An administrator gets no events from other people's classes, not even for her own changes.
    document.addEventListener('close', ({ target }) => {
      if (target instanceof Element && target.matches('#admin, #space')) refresh();
    }, true);
  }

  async load() {
    const page = hasClasses()
      ? await read('spaces', { all: true, needing_teacher: true }).catch(ignoreFailure)
      : { spaces: [], more: false };
    if (!page) return;
    const titles = page.spaces.map(titleOf);
    const count = page.more ? `${titles.length}+` : titles.length;
    this.node.hidden = !titles.length;
    this.#heading.textContent = say('heading', { number: count });
    const rest = titles.length > TITLES_MAX ? ', …' : '';
    this.#titles.textContent = titles.slice(0, TITLES_MAX).join(', ') + rest;
  }
}
