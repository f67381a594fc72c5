// @ts-check
// Lists spaces that the store doesn't hold, such as the classes of which an administrator is no member.

import { write } from '../api/ask.js';
import { SPACES_PER_PAGE } from '../basics/limits.js';
import { readable } from '../model/names/readable.js';

/** @param {Replies.Space} space */
export const titleOf = (space) => readable(space.title || space.name);

/**
 * Returns all pages of the operation `spaces`.
 * @param {string} user
 * @param {{all?: boolean, member?: string, names?: string[], depending_on?: string[]}} selection
 */
export async function fetchSpaces(user, selection) {
  /** @type {Replies.Space[]} */
  const spaces = [];
  if (selection.names) {
    for (let start = 0; start < selection.names.length; start += SPACES_PER_PAGE) {
      const names = selection.names.slice(start, start + SPACES_PER_PAGE);
      spaces.push(...(await write('spaces', { user, ...selection, names })).spaces);
    }
    return spaces;
  }
  for (let more = true; more; ) {
    const page = await write('spaces', { user, ...selection, since: spaces.at(-1)?.name });
    spaces.push(...page.spaces);
    more = page.more;
  }
  return spaces;
}
