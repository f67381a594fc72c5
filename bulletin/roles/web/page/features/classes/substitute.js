// @ts-check
// Makes a teacher an owner of the ticked classes, or gives a substitute another person's roles there.

import { read, write } from '../../api/ask.js';
import { element } from '../../basics/dom.js';
import { displayName } from '../../model/names/directory.js';
import { readable } from '../../model/names/readable.js';
import { fetchTeachersAndOwners } from '../purpose/teacher-list.js';
import { askToChangeTicked, preview, webhookOfferFor } from './batch.js';
import { say } from './sentences.js';

/**
 * Returns a menu of the teachers, and of the administrator, who may stand in too.
 * @param {string} user
 * @param {string} [omitted]
 */
async function teacherMenu(user, omitted) {
  const teachers = (await fetchTeachersAndOwners(user)).filter((each) => each.teacher && each.name !== user);
  const options = [...teachers, { name: user, display_name: say('myself') }]
    .filter(({ name }) => name !== omitted)
    .map(({ name, display_name: shown }) =>
      element('option', { value: name }, readable(shown === name ? name : `${shown} (${name})`)));
  return element('select', { id: 'substitute', required: true },
    element('option', { value: '' }, say('choose')), ...options);
}

/**
 * Returns the field of `set_roles` that gives a substitute a role, or keeps a higher one.
 * @param {string} space
 * @param {string} substitute
 * @param {Replies.Space['role']} role
 */
async function enrolment(space, substitute, role) {
  const users = [substitute];
  if (role === 'owner') return { owners: users };
  const { owners, moderators } = await read('space_members', { space });
  if (owners.includes(substitute)) return { owners: users };
  return role === 'moderator' || moderators.includes(substitute) ? { moderators: users } : { members: users };
}

/** @param {import('./list.js').ClassList} list If it lists one person's classes, that person may leave. */
export async function askForTeacher(list) {
  const { admin: { user }, options: { member } } = list;
  const menu = await teacherMenu(user, member);
  const leaves = element('input', { type: 'checkbox', id: 'predecessor-leaves' });
  const details = [preview(list.chosen), element('label', {}, say('teacher'), menu)];
  const webhooks = await webhookOfferFor(list, member ?? '', list.chosen);
  const keepsLinks = list.admin.account.board.supports('JOIN_LINKS_HANDED_OVER');
  if (member) {
    const label = say('alsoRemove', { name: displayName(member) });
    const links = say(keepsLinks ? 'linksPass' : 'linksEnd', { name: displayName(member) });
    const effects = [element('p', { id: 'predecessor-links', className: 'muted' }, links), ...webhooks.details];
    details.push(element('label', { className: 'tick' }, leaves, label), ...effects);
    leaves.onchange = () => effects.forEach((each) => (each.hidden = !leaves.checked));
    leaves.onchange();
  }
  const title = say(member ? 'handOver' : 'assign');
  const effect = member ? say('takesRoles', { name: displayName(member) }) : say('becomesOwner');
  const done = (/** @type {number} */ count) => say('assignDone', { count, name: displayName(menu.value) });
  const texts = { title, help: `${effect} ${say('assignHelp')}`, details, button: say('confirm'), done };
  askToChangeTicked(list, texts, async ({ name: space, approval, role }) => {
    // This approval would end if the creator's role were revoked. A space without one gets none here.
    if (approval === 'creator') {
      await write('set', { user, channel: space, setting: 'aprovado', value: true });
    }
    const remove = member && leaves.checked ? [member] : [];
    const added = await enrolment(space, menu.value, member ? role : 'owner');
    await write('set_roles', { user, space, ...added, remove, keep_links: keepsLinks, ...webhooks.fields() });
  });
}
