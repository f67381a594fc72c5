// @ts-check
// Names the open conversation in the heading, and in the labels around it.

import { find } from '../basics/dom.js';
import { say } from '../basics/sentences.js';
import { say as sayOfQuestions } from '../features/questions/sentences.js';
import { speak } from '../widgets/attention.js';
import { showBackArrow } from './back-arrow.js';

/**
 * The heading omits the space, which its tooltip names.
 * @param {import('../state/store.js').Store} board
 * @param {{name: string, chain?: {seq: number}, isThreaded: boolean}} conversation
 * @param {{call: (label: string) => void}} composer
 */
export function showHeading(board, { name, chain, isThreaded }, composer) {
  showBackArrow(board, { name, chain, isThreaded });
  const heading = /** @type {HTMLElement} */ (find('title'));
  const [title, fullTitle] = [board.title(name), board.shown(name)];
  if (heading.textContent === title && heading.title === fullTitle) return;
  if (heading.title !== fullTitle) {
    find('spoken')?.replaceChildren(); // it may have the name of a person who was just erased
    speak(fullTitle); // the focus may stay in the message field, or go to one whose name has no channel
  }
  Object.assign(heading, { textContent: title, title: fullTitle });
  const values = { name: fullTitle };
  find('scroller')?.setAttribute('aria-label', say('posts', values));
  const isAsking = isThreaded && !chain;
  composer.call(isAsking ? sayOfQuestions('details') : say(chain ? 'writeReply' : 'write', values));
}
