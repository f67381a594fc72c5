// @ts-check
// What the page shows in place of a conversation that doesn't exist, or that the user may not read.

import { ignoreRefusal, insist, read } from '../../api/ask.js';
import { address } from '../../basics/address.js';
import { find } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { loadNames } from '../../model/names/directory.js';
import { ERASED_CONVERSATION } from '../../model/names/erased.js';
import { reason } from '../../widgets/question.js';
import { say as sayOfGroups } from '../groups/sentences.js';
import { createChannel } from './new-channel.js';
import { say as sayOfChannels } from './sentences.js';

/** @type {string | undefined} */
let shown;
let calls = 0;

/**
 * Changes the address if the open conversation is gone: a group that the user left, or an erased person's.
 * @param {string} name
 * @param {import('../../state/store.js').Store} board
 * @param {string} event
 */
export function redirectIfGone(name, board, event) {
  if (board.mayExist(name)) return;
  if (board.isGroup(name)) history.replaceState(history.state, '', '#');
  else if (event === 'erased') history.replaceState(history.state, '', address(ERASED_CONVERSATION));
}

/**
 * @param {string | undefined} name There is none on a board without channels.
 * @param {import('../../state/store.js').Store} board
 * @param {() => void} created Called after the user has created the channel.
 */
export async function showMissing(name, board, created) {
  const [heading, help, button] = /** @type {HTMLElement[]} */ ([...(find('nothing')?.children ?? [])]);
  const channel = name?.[0] === '#' ? name.slice(1) : '';
  const isGroup = board.isGroup(name ?? '');
  const call = (calls += 1);
  if (name !== shown) {
    heading.textContent = help.textContent = '';
    button.hidden = true;
  }
  shown = name;
  if (name?.[0] === '@') loadNames([name.slice(1)]); // the miss may have expired
  if (channel && !isGroup && !board.isLoaded) return; // the offline copy lacks a channel that was just joined
  if (board.settings.visitante && !isGroup && name?.[0] !== '@') { // a guest isn't told which channels exist
    heading.textContent = sayOfChannels(name ? 'notForGuest' : 'guestWithoutChannels');
    help.textContent = '';
    button.hidden = true;
    return;
  }
  let isClosed = false;
  /** @type {'privateChannel' | 'inTrash'} */
  let closed = 'privateChannel';
  if (channel && !isGroup) { // the feed doesn't say what becomes of other people's private channels
    const found = await insist(() => read('channels', { which: channel }), () => call === calls)
      .catch(ignoreRefusal);
    if (call !== calls) return;
    isClosed = found?.in_trash || found?.seqs[found.channels.indexOf(channel)] === null;
    if (found?.in_trash) closed = 'inTrash';
  }
  const noPerson = board.isErased(name) ? 'erasedPerson' : 'noPerson';
  const sentence = !name ? 'emptyBoard' : isClosed ? closed : channel ? 'noChannel' : noPerson;
  heading.textContent = isGroup ? sayOfGroups('missing') : say(sentence, { name: name?.slice(1) ?? '' });
  help.textContent = name || board.isRestricted ? '' : say('emptyBoardHelp');
  button.hidden = board.isRestricted || isClosed || isGroup || (Boolean(name) && !channel);
  const wanted = channel || say('firstChannel');
  button.textContent = say('createIt', { name: wanted });
  if (document.activeElement === document.body) button.focus();
  button.onclick = () =>
    createChannel(wanted, board).then(created, (error) => (help.textContent = reason(error)));
}
