// @ts-check
// Invitations. Unless the board is invite-only, its address is enough for everybody but teachers.

import { read } from '../../api/ask.js';
import { writeOnce } from '../../api/write-once.js';
import { arrange, element } from '../../basics/dom.js';
import { publicUrl } from '../../basics/page-url.js';
import { displayName } from '../../model/names/directory.js';
import { admitsGuests } from '../../model/names/guests.js';
import { hasTeachers } from '../../model/names/teachers.js';
import { question } from '../../widgets/question.js';
import { guestSection } from './guest-invitation.js';
import { describeLink, spaceLinkTerms } from '../../widgets/guests/terms.js';
import { say } from './sentences.js';
import { createLink, shareBox, validityChoice } from './share.js';
import { time } from './times.js';

/**
 * @param {import('./dialog.js').AdminDialog} admin
 * @returns {import('./dialog.js').View}
 */
export function inviteTab(admin) {
  const { board } = admin.account;
  const others = admin.account.policy === 'convite' ? invitations(admin, board) : boardAddress(admin);
  const teachers = invitations(admin, board, {}, true);
  if (admitsGuests(board)) others.content.lastElementChild.before(...guestSection(admin)); // above the active ones
  const titles = [element('h3', {}, say('teachers')), element('h3', {}, say('otherPeople'))];
  const teacherParts = [titles[0], ...teachers.content.children, titles[1]];
  const showTeachers = () => titles[0].parentNode || others.content.prepend(...teacherParts);
  if (hasTeachers()) showTeachers();
  return {
    content: others.content,
    async load() {
      await Promise.all([others.load(), teachers.load()]);
      if (teachers.hasLinks()) showTeachers(); // so that they can be revoked on any board
    },
  };
}

/** @param {import('./dialog.js').AdminDialog} admin */
function boardAddress(admin) {
  const box = element('div');
  const restrict = element('button', { type: 'button', className: 'outlined', onclick: () => admin.open('board') }, say('changeWhoMayJoin'));
  return {
    content: element('div', {}, box, element('div', { className: 'controls' }, restrict)),
    async load() {
      if (!box.firstChild) box.append(await shareBox(admin, publicUrl(), say('boardAddress'), say('boardAddressHelp')));
    },
  };
}

/**
 * Creates, lists and revokes the board's invitations, or a space's join links.
 * @param {Pick<import('./dialog.js').AdminDialog, 'user' | 'attempt'>} dialog
 * @param {import('../../state/store.js').Store} board
 * @param {{space?: string}} scope
 * @param {boolean} teacher Whether these are the invitations for teachers.
 */
export function invitations(dialog, board, scope = {}, teacher = false) {
  const kind = scope.space ? 'join' : 'invite';
  let shownId = '';
  const box = element('div');
  const opens = element('span', { className: 'link-opens' });
  const days = validityChoice();
  const create = element('button', { type: 'button', id: teacher ? 'invite-teacher' : 'create-invitation' },
    say(teacher ? 'inviteTeacher' : 'createInvitation'));
  const label = teacher ? 'teacherLink' : 'invitationLink';
  /** @param {{id: string, url: string}} link */
  const share = async ({ id, url }) => {
    const author = { user: dialog.user, ...scope };
    box.replaceChildren(await shareBox(author, url, say(label), say(`${label}Help`)));
    shownId = id;
    create.className = 'outlined';
    box.querySelector('button').focus();
  };
  create.onclick = () => dialog.attempt(() =>
    createLink(dialog, { kind, teacher, ...scope, days: Number(days.value) }).then(share));
  const list = element('ul', { id: `${teacher ? 'teacher-' : ''}invitations`, className: 'action-rows' });
  const active = element('section', { hidden: true }, element('h3', {}, say('activeInvitations')), list);

  /** @param {Replies.Link} invitation */
  const createRow = ({ id, creator, expires, usos: uses = 0, guests, creates_accounts: createsAccounts }) => {
    const send = () => dialog.attempt(async () => {
      await writeOnce('revoke_link', { user: dialog.user, link: id, ...scope });
      if (id === shownId) box.replaceChildren();
    });
    const onclick = () => {
      create.focus(); // the question returns the focus there, since this row may be gone
      question({ title: say('revokeQuestion'), help: say('revokeHelp'), button: say('revoke'), send,
        isDestructive: true });
    };
    const until = element('span', { id: `invitation-${id}` }, say('validUntil', { time: time(expires) }));
    return element('li', {},
      element('div', {}, until, element('small', { className: 'muted' }, say('createdBy', { name: creator ? displayName(creator) : say('operator') })),
        teacher || (scope.space && !createsAccounts) ? ''
          : element('small', { className: 'muted' }, describeLink(board, guests, Boolean(scope.space))),
        scope.space ? element('small', { className: 'muted' }, say('uses', { count: uses })) : ''),
      element('button', { type: 'button', className: 'outlined danger', 'aria-describedby': until.id, onclick }, say('revoke')));
  };

  return {
    share,
    hasLinks: () => !active.hidden,
    content: element('div', {}, element('p', {}, say(teacher ? 'inviteTeacherHelp' : 'inviteHelp'), ' ', opens),
      element('div', { className: 'controls' }, days, create), box, active),
    async load() {
      const [{ links }, terms] = await Promise.all([read('links', scope), scope.space ? spaceLinkTerms(board) : undefined]);
      const { politica: policy, administrador: administers, convida: mayInvite } = board.settings;
      const createsAccounts = policy !== 'convite' || administers || mayInvite;
      opens.textContent = createsAccounts && !teacher ? describeLink(board, terms, true) : '';
      const rows = links.filter((link) => link.kind === kind && Boolean(link.teacher) === teacher)
        .sort((a, b) => b.expires - a.expires).map((link) => ({ key: JSON.stringify([link.id, link.usos, link.guests]), ...link }));
      arrange(list, rows, createRow, undefined);
      active.hidden = !rows.length;
    },
  };
}
