// @ts-check
// Says what changes of a channel's settings would do that can't simply be taken back.

import { read } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { unsentAfterClosing } from '../../widgets/waiting-posts.js';
import { byDisplayName } from '../../model/names/group-title.js';
import { say } from './sentences.js';

/**
 * @typedef {import('../../state/store.js').Store} Store
 * @typedef {{setting: SettingName, value: any}} Change
 * @typedef {Pick<Requests.PreviewChange, 'private' | 'keep_days'>} Wanted
 */

/**
 * @param {Store} board
 * @param {string} channel
 * @param {Wanted} wanted
 * @returns {Promise<Partial<Replies.Consequences>>}
 */
async function preview(board, channel, wanted) {
  if (wanted.private === undefined && !wanted.keep_days) return {};
  // A board at level 26 has no preview, so assume that posts are affected. At that level, no guest loses
  // access to a channel that becomes private.
  if (!board.supports('preview_change')) {
    return { publishes: wanted.private === false, deletes: Boolean(wanted.keep_days) };
  }
  return read('preview_change', { channel, ...wanted });
}

/** @param {Partial<Replies.Consequences>} found */
function sentencesAboutThePast(found) {
  const { published_posts: published, deleted_posts: deleted, exposed_to_guests: guests = [] } = found;
  return [
    found.publishes && (published ? say('publishesPosts', { number: published }) : say('becomesPublic')),
    guests.length > 0 && say('guestsSeeMembers', { names: guests.map(displayName).join(', ') }),
    found.deletes && (deleted ? say('deletesPosts', { number: deleted }) : say('deletesOlder')),
  ].filter((sentence) => sentence !== false && sentence !== undefined);
}

/**
 * @param {Store} board
 * @param {ChannelSettings} settings In a large channel, its roles omit the ordinary members.
 * @param {string[]} staying Those who have joined the channel.
 */
function sentencesAboutClosing(board, { papel: roles = {} }, staying = []) {
  const members = new Set([...Object.keys(roles), ...staying]);
  const count = board.others().filter((user) => !members.has(user) && !board.profiles.get(user)?.guest).length;
  const names = byDisplayName(staying).map(displayName).join(', ');
  return [
    say('becomesPrivate', { count: board.directory.isComplete ? count : say('allOthers') }),
    ...(names ? [say('joinedStay', { names })] : []),
    ...(Object.hasOwn(roles, board.user) ? [] : [say('locksYouOut')]),
  ];
}

/**
 * Returns a checkbox for each guest who would lose access, and a function that returns the ticked ones.
 * @param {string[]} guests
 */
function guestOffer(guests) {
  const boxes = guests.map((value) => element('input', { type: 'checkbox', value }));
  const ticks = boxes.map((box) =>
    element('label', { className: 'tick' }, box, element('bdi', {}, displayName(box.value))));
  const section = element('fieldset', { id: 'kept-guests', className: 'ticks' },
    element('legend', {}, say('keepGuests')), ...ticks);
  return {
    /** @type {HTMLElement[]} */
    details: guests.length ? [section] : [],
    kept: () => boxes.filter((box) => box.checked).map((box) => box.value),
  };
}

/**
 * Returns the `help` and the `details` of the question to ask. If `help` is empty, none is needed.
 * `answered` returns the changes, completed by what the user has ticked.
 * @param {Store} board
 * @param {string} channel
 * @param {ChannelSettings} settings As they are now.
 * @param {Change[]} changes
 */
export async function consequences(board, channel, settings, changes) {
  const values = Object.fromEntries(changes.map(({ setting, value }) => [setting, value]));
  const found = await preview(board, channel, { private: values.privado, keep_days: values.guardar_dias });
  const sentences = values.privado ? sentencesAboutClosing(board, settings, found.staying_members) : [];
  const { details, kept } = guestOffer(found.dropped_guests ?? []);
  const unsent = values.arquivado ? unsentAfterClosing(board, [channel]).map((line) => line.textContent) : [];
  return {
    help: [...sentences, ...sentencesAboutThePast(found), ...unsent].join('\n\n'),
    details,
    answered: () =>
      changes.map((change) => (change.setting === 'privado' ? { ...change, keep_guests: kept() } : change)),
  };
}
