// @ts-check
// One person's classes, from which an administrator moves a pupil, or hands a teacher's classes over.

import { Refused, write } from '../../api/ask.js';
import { element, icon } from '../../basics/dom.js';
import { hasClasses } from '../../model/names/teachers.js';
import { fetchSpaces, titleOf } from '../../state/space-requests.js';
import { actionRow } from '../../widgets/action-row.js';
import { shownName } from '../admin/people.js';
import { askToRun, changeEach, preview, webhookOfferFor } from './batch.js';
import { ClassList } from './list.js';
import { say } from './sentences.js';
import { askForTeacher } from './substitute.js';

/** @typedef {import('./list.js').Admin} Admin */

const TITLES_MAX = 20;

/**
 * Shows a list in place of the open view.
 * @param {ClassList} list
 * @param {{title: string, help: string, back: () => unknown}} step
 */
function showStep(list, { title, help, back }) {
  const heading = element('h3', { tabIndex: -1 }, title);
  const content = element('div', { id: 'class-step' },
    element('button', { type: 'button', id: 'step-back', className: 'plain', onclick: back },
      icon('m12 5-5 5 5 5'), say('back')),
    element('div', {}, heading, element('small', { className: 'muted' }, help)), list.element);
  list.admin.show({ content, load: () => list.load() });
  heading.focus();
}

/**
 * Adds a person to all new classes before removing them from any, so that a failure locks them out of none.
 * @param {string} user
 * @param {string} member
 * @param {{leaves: Replies.Space[], joins: Replies.Space[], removal: {keep_webhooks: boolean}}} classes
 * @param {HTMLProgressElement} progress
 */
async function move(user, member, { leaves, joins, removal }, progress) {
  const current = await fetchSpaces(user, { all: true, member });
  const enrolled = new Set(current.map(({ name }) => name));
  // Adding an assistant again would demote them.
  await changeEach(joins.filter(({ name }) => !enrolled.has(name)), async ({ name: space }) => {
    const reply = await write('set_roles', { user, space, members: [member] });
    if (reply.left_out?.length) throw new Refused({ description: say('leftOut') });
  }, progress);
  await changeEach(leaves.filter(({ name }) => enrolled.has(name)),
    ({ name: space }) => write('set_roles', { user, space, remove: [member], ...removal }), progress);
}

/**
 * @param {ClassList} own The person's classes. Those to leave are ticked.
 * @param {Replies.Profile} person
 * @param {() => void} back
 */
function chooseNewClasses(own, person, back) {
  const { admin, chosen: leaves } = own;
  const name = shownName(person);
  const ask = async () => {
    const classes = { leaves, joins: list.chosen };
    const details = /** @type {const} */ (['leaves', 'joins']).map((side) => element('div', {},
      element('strong', {}, say(side, { count: classes[side].length })),
      classes[side].length ? preview(classes[side]) : ''));
    const webhooks = await webhookOfferFor(list, person.name, leaves);
    details.push(...webhooks.details);
    const title = say('moveQuestion', { name });
    askToRun(list, { title, help: say('moveHelp'), details, button: say('confirm') }, async (progress) => {
      await move(admin.user, person.name, { ...classes, removal: webhooks.fields() }, progress);
      for (const space of leaves) own.untick(space.name);
      own.status.textContent = say('moved', { left: leaves.length, joined: classes.joins.length });
      if (list.element.isConnected) back();
    });
  };
  const allowsNone = leaves.length > 0;
  /** @type {ClassList} */
  const list = new ClassList(admin,
    [{ id: 'finish-move', label: say('proceed'), run: ask, isOffered: () => true, allowsNone }],
    { only: (space) => !leaves.some((each) => each.name === space.name) });
  showStep(list, { title: say('joinsTitle', { name }), help: say('joinsHelp'), back });
}

/**
 * @param {Admin} admin
 * @param {Replies.Profile} person
 * @param {() => unknown} back
 */
function showClasses(admin, person, back) {
  const teaches = hasClasses() && Boolean(person.may_invite || person.administrator);
  // Somebody whose teacher's role was revoked still owns classes.
  const ownsClass = () => list.spaces.some(({ role, approval }) => role === 'owner' && approval !== 'none');
  const help = say(teaches ? 'handOverHelp' : 'leavesHelp');
  const show = () => showStep(list, { title: shownName(person), help, back });
  /** @type {ClassList} */
  const list = new ClassList(admin, [
    {
      id: 'hand-over',
      label: say('handOver'),
      run: () => admin.attempt(() => askForTeacher(list)),
      isOffered: () => teaches || (hasClasses() && ownsClass()),
    },
    {
      id: 'move-person',
      label: say('move'),
      run: () => chooseNewClasses(list, person, show),
      isOffered: () => !teaches,
      allowsNone: true,
    },
  ], { member: person.name });
  show();
}

/**
 * Returns the row of a person's page that names their active classes.
 * @param {Admin} admin
 * @param {() => Replies.Profile} person Returns the profile as last loaded.
 * @param {() => unknown} back Shows the person's page again.
 */
export function classesRow(admin, person, back) {
  const title = say(hasClasses() ? 'classes' : 'spaces');
  const { row, button, update } = actionRow('person-classes', title, () => showClasses(admin, person(), back));
  /** @param {string} explanation */
  const show = (explanation) =>
    update({ label: say('change'), explanation, hidden: person().removed || !person().has_password });
  show('…');
  const load = async () => {
    const spaces = await fetchSpaces(admin.user, { all: true, member: person().name });
    const titles = spaces.filter((space) => !space.archived).map(titleOf);
    show(titles.slice(0, TITLES_MAX).join(', ') + (titles.length > TITLES_MAX ? ', …' : '') || say('none'));
  };
  return { row, button, load };
}
