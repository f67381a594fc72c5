// @ts-check
// The label of a post that is in the outbox.

import { element } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';

/** @param {(() => void) | undefined} cancel */
export const waitingLabel = (cancel) => [
  say('waiting'),
  element('button', { type: 'button', className: 'plain cancel', onclick: cancel }, say('cancel')),
];
