// @ts-check
// The card that a click on a person's name opens: who that is, as the board knows them now.

import { ignoreRefusal, read } from '../../api/ask.js';
import { address } from '../../basics/address.js';
import { element } from '../../basics/dom.js';
import { navigate } from '../../basics/navigation.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { displayName, loadNames } from '../../model/names/directory.js';
import { hasEnded, involvesGuest } from '../../model/names/guests.js';
import { profileTexts, say as sayOfProfile } from '../../model/names/profile-texts.js';
import { hasProfiles } from '../../model/names/profiles.js';
import { readable } from '../../model/names/readable.js';
import { say } from '../../model/names/sentences.js';
import { isTeacher } from '../../model/names/teachers.js';
import { findPeople } from '../../state/people-requests.js';
import { panel, showOnce } from '../../widgets/panel.js';
import { avatar } from '../../widgets/people/avatar.js';
import { badge, guestBadge, teacherBadge } from '../../widgets/people/badge.js';
import { reason } from '../../widgets/question.js';
import { personOptionsButtons } from '../privacy/menu.js';
import { moderationButtons } from './moderation.js';

const CHANNEL_ROLES = /** @type {const} */ ({ dono: 'channelOwner', moderador: 'channelModerator' });

/**
 * @param {string} term
 * @param {...(Node | string)} description
 */
const fact = (term, ...description) => [element('dt', { className: 'muted' }, term), element('dd', {}, ...description)];

/**
 * Adds a person's profile to their card. The texts that they wrote take the card's whole width, because a
 * phone leaves little room beside a label.
 * @param {HTMLElement} facts
 * @param {string} user
 */
function addProfile(facts, user) {
  const { about, time_zone: time, away_until: day, away_note: note } = profileTexts(user);
  if (about) facts.before(element('div', { className: 'own-text' }, element('bdi', {}, about)));
  if (time) facts.append(...fact(sayOfProfile('time_zone'), time));
  const until = element('span', { className: 'away' }, sayOfProfile('until', { day }));
  if (day) facts.append(...fact(sayOfProfile('away_until'), until));
  if (note) facts.append(element('dd', { className: 'own-text' }, element('bdi', {}, note)));
}

/**
 * @param {Replies.Profile} person
 * @param {Record<string, Role>} roles The roles in the open channel.
 */
function roleOf(person, roles) {
  const { name, administrator, removed, owner } = person;
  if (removed) return element('strong', { className: 'error' }, say('removed'));
  if (hasEnded(person.guest_until)) return element('strong', { className: 'error' }, say('accessEnded'));
  if (owner) return sayCommon('bot');
  if (administrator) return badge();
  if (isTeacher(person)) return teacherBadge();
  if (person.guest) return guestBadge();
  const [, role] = Object.entries(CHANNEL_ROLES).find(([stored]) => roles[name] === stored) ?? [];
  return say(role ?? 'member');
}

/**
 * @param {string} user
 * @param {boolean} isWebhook Whether a webhook wrote the post. A person may have the same name.
 * @param {import('../../state/store.js').Store} board
 * @param {import('./moderation.js').Channel} open
 * @param {string} warning
 */
export async function openCard(user, isWebhook, board, { channel, settings, owns, moderates }, warning = '') {
  const facts = element('dl', {}, ...fact(say('userName'), element('bdi', {}, readable(user))));
  const note = element('p', { className: 'muted', role: 'status' });
  const dialog = panel('person-card', '', facts, note);
  if (warning) dialog.append(element('p', { className: 'caution' }, warning));
  dialog.querySelector('h2')?.append(avatar(user, { bot: isWebhook }), element('bdi', {}, displayName(user)));
  showOnce(dialog);
  try {
    // The list leaves out a name that a webhook has taken since.
    const [person] = isWebhook ? [] : (await Promise.all([
      read('people', { which: user }),
      hasProfiles(board) && findPeople(board, { names: [user] }), // A cached stranger's profile may be old.
    ]))[0].people;
    if (!person && !isWebhook && board.settings.visitante) { // somebody out of the guest's sight
      note.textContent = say('mayNotWrite');
      return;
    }
    if (person?.owner) await loadNames([person.owner]);
    facts.append(...fact(say('role'), person ? roleOf(person, settings.papel ?? {}) : sayCommon('bot')));
    if (person?.owner) facts.append(...fact(say('owner'), element('bdi', {}, displayName(person.owner))));
    if (person?.removed) return;
    note.textContent = !person ? say('webhook') : person.has_password ? '' : say('noPassword');
    if (!person) return;
    addProfile(facts, user);
    const write = () => {
      dialog.close();
      navigate(address(`@${user}`));
    };
    const verdict = (board.isRestricted || involvesGuest(board, `@${user}`)) &&
      (await read('check_contact', { with: user }).catch(ignoreRefusal));
    const contact = verdict && !verdict.allowed
      ? element('p', { id: 'card-restricted', className: 'muted' }, say('mayNotWrite'))
      : element('button', { type: 'button', id: 'card-write', onclick: write }, say('write'));
    if (!hasEnded(person.guest_until)) dialog.append(contact);
    // Only a member can be removed, and a large channel's brief settings don't name them.
    const complete =
      moderates && settings.total_membros ? (await read('settings', { channel })).settings : settings;
    const actions = element('div', { className: 'entries' },
      ...personOptionsButtons(board, user),
      ...moderationButtons(person, board, { channel, settings: complete, owns, moderates }));
    actions.addEventListener('click', () => dialog.close(), true);
    dialog.append(actions);
  } catch (error) {
    note.textContent = reason(error);
  }
}
