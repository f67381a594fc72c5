// @ts-check
// Invitations. Only an invite-only board needs them: to join any other, its address is enough.

import { read, write } from '../../api/ask.js';
import { arrange, element } from '../../basics/dom.js';
import { publicUrl } from '../../basics/page-url.js';
import { displayName } from '../../model/names/directory.js';
import { question } from '../../widgets/question.js';
import { say } from './sentences.js';
import { createLink, shareBox } from './share.js';
import { time } from './times.js';

/** @typedef {{id: string, kind: string, creator: string, expires: number}} Invitation */

const VALID_DAYS = { validDay: 1, validWeek: 7, validMonth: 30 };

/**
 * @param {import('./dialog.js').AdminDialog} admin
 * @returns {import('./dialog.js').View}
 */
export const inviteTab = (admin) => (admin.account.policy === 'convite' ? invitations(admin) : boardAddress(admin));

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

/** @param {import('./dialog.js').AdminDialog} admin */
function invitations(admin) {
  let shownId = '';
  const box = element('div');
  const days = element('select', { 'aria-label': say('validity') },
    ...Object.entries(VALID_DAYS).map(([label, value]) => element('option', { value, selected: value === 7 }, say(/** @type {keyof VALID_DAYS} */ (label)))));
  const create = element('button', { type: 'button', id: 'create-invitation' }, say('createInvitation'));
  create.onclick = () => admin.attempt(async () => {
    const { id, url } = await createLink(admin, { kind: 'invite', days: Number(days.value) });
    box.replaceChildren(await shareBox(admin, url, say('invitationLink'), say('invitationLinkHelp')));
    shownId = id;
    create.className = 'outlined';
    box.querySelector('button').focus();
  });
  const list = element('ul', { id: 'invitations', className: 'action-rows' });
  const active = element('section', { hidden: true }, element('h3', {}, say('activeInvitations')), list);

  /** @param {Invitation} invitation */
  const createRow = ({ id, creator, expires }) => {
    const send = () => admin.attempt(async () => {
      await write('revoke_link', { user: admin.user, link: id });
      if (id === shownId) box.replaceChildren();
    });
    const onclick = () => {
      create.focus(); // the question returns the focus there, since this row may be gone
      question({ title: say('revokeQuestion'), help: say('revokeHelp'), button: say('revoke'), send });
    };
    const until = element('span', { id: `invitation-${id}` }, say('validUntil', { time: time(expires) }));
    return element('li', {},
      element('div', {}, until, element('small', { className: 'muted' }, say('createdBy', { name: creator ? displayName(creator) : say('operator') }))),
      element('button', { type: 'button', className: 'outlined danger', 'aria-describedby': until.id, onclick }, say('revoke')));
  };

  return {
    content: element('div', {}, element('p', {}, say('inviteHelp')), element('div', { className: 'controls' }, days, create), box, active),
    async load() {
      /** @type {{links: Invitation[]}} */
      const { links } = await read('links');
      const rows = links.filter(({ kind }) => kind === 'invite').sort((a, b) => b.expires - a.expires).map((link) => ({ key: link.id, ...link }));
      arrange(list, rows, createRow, undefined);
      active.hidden = !rows.length;
    },
  };
}
