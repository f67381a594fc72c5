// @ts-check
// The tag of an accepted answer. The asker's choice gets no colour or check mark, since it may be wrong.

import { element, icon } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { acceptanceOf } from '../../model/questions.js';
import { DRAWINGS } from '../drawings.js';

/** @param {Post} question */
export const acceptanceTag = (question) =>
  element('span', { className: `tag resolved by-${question.accepted_by ?? 'unknown'}` },
    question.accepted_by === 'asker' ? '' : icon(DRAWINGS.accept), say(acceptanceOf(question)));
