// @ts-check
// The first day: the next steps of an administrator or a teacher, and then one offer of notifications.

import { CLOSE, element, find, icon } from '../../basics/dom.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { local } from '../../basics/storage.js';
import { isTeam } from '../../model/names/teachers.js';
import { DRAWINGS } from '../../widgets/drawings.js';
import { openMenuAt } from '../../widgets/menu.js';
import { needsHomeScreen } from '../push/menu.js';

const say = sentenceTable({
  steps: 'Next steps', done: 'Done', dismiss: 'Dismiss',
  invite: 'Invite people', inviteHelp: 'Share a link or a QR code.',
  space: 'Create a class', spaceHelp: 'Announcements, questions and a chat, with one link to join.',
  channel: 'Create a channel', channelHelp: 'For announcements, questions or a private group.',
  post: 'Write a welcome', postHelp: 'It is the first thing that people will read.',
  importFirst: 'If you come from Slack, import your history first.',
  offer: 'Get notified of announcements, mentions and private messages?',
  accept: 'Turn on', decline: 'Not now',
  install: 'To get notifications, tap Share, then “Add to Home Screen”, and open the board from there.',
});

export const STEPS_DISMISSED = 'steps-dismissed';
const CLASS_SIZE = 20;

/**
 * @param {'space' | 'invite' | 'channel' | 'post'} name
 * @param {() => unknown} onclick
 */
const step = (name, onclick) =>
  element('button', { type: 'button', id: `step-${name}`, className: 'plain', onclick },
    element('span', { className: 'done', role: 'img', 'aria-label': say('done') }, icon(DRAWINGS.accept)),
    element('b', {}, say(name)),
    element('small', { className: 'muted' }, say(`${name}Help`)));

/** Returns the menu's control that turns notifications on, if the browser can still be asked. */
function notificationSwitch() {
  if (window.Notification?.permission !== 'default') return null;
  /** @type {NodeListOf<HTMLElement>} */
  const controls = document.querySelectorAll('#notify:not([hidden]), #push-switch[aria-disabled=false]');
  return [...controls].at(-1);
}

function startPost() {
  // A list of threads shows only the title's field. A hidden field doesn't take the focus.
  const focus = () => ['text', 'ask-title'].forEach((id) => find(id)?.focus());
  if (!find('composer')?.hidden) return focus();
  find('lists')?.querySelector('a')?.click(); // Home has no composer
  addEventListener('hashchange', focus, { once: true });
}

function turnOnNotifications() {
  const control = notificationSwitch();
  // The menu shows whether a subscription has worked, and why not. On a phone, it is in the drawer.
  if (control?.id === 'push-switch') {
    find('menu')?.click();
    openMenuAt(control);
  }
  control?.click();
}

/** @param {import('../../state/store.js').Store} board */
export function startWelcome(board) {
  const offered = `notifications-offered/${board.user}`;
  /** @type {(key: string, then?: () => void) => () => void} */
  const dismiss = (key, then) => () => {
    then?.();
    local.set(key, 'yes');
    show();
  };
  const steps = [
    step('space', () => find('new-space')?.click()),
    step('channel', () => find('new-channel')?.click()),
    step('post', startPost),
    step('invite', () => find('open-invite')?.click()),
  ];
  const list = element('section', { id: 'first-steps', hidden: true, 'aria-label': say('steps') },
    element('h2', {}, say('steps')),
    element(
      'button',
      {
        type: 'button',
        className: 'plain icon',
        'aria-label': say('dismiss'),
        onclick: dismiss(STEPS_DISMISSED),
      },
      icon(CLOSE),
    ),
    element('div', {}, ...steps));
  const offer = element(
    'section',
    { id: 'notification-offer', hidden: true, 'aria-labelledby': 'notification-question' },
    element('p', { id: 'notification-question' }, say(needsHomeScreen ? 'install' : 'offer')),
    element('div', { className: 'answers' },
      element('button', { type: 'button', className: 'plain', onclick: dismiss(offered) },
        say(needsHomeScreen ? 'dismiss' : 'decline')),
      needsHomeScreen
        ? ''
        : element('button', { type: 'button', onclick: dismiss(offered, turnOnNotifications) }, say('accept'))),
  );
  find('chain')?.before(list, offer);

  function show() {
    if (!board.isLoaded) return;
    const [hasPosts, hasPeople] = [[...board.channels.values()].some(Boolean), !board.isAlone];
    const hasSpace = board.spaces.size > 0;
    // A school's posts may all be in classes that its administrator can't read.
    const isInUse = (hasPosts && hasPeople) || !board.directory.isComplete || board.people.size >= CLASS_SIZE;
    const isNewAdministrator = board.settings.administrador && !isInUse;
    const isNewTeacher = !isTeam() && board.settings.convida && !board.settings.administrador && !hasSpace;
    [hasSpace, board.channels.size > 1, hasPosts, hasPeople].forEach((isDone, index) => {
      steps[index].firstChild.hidden = !isDone;
      steps[index].hidden = !(index === 0 ? !isTeam() : isNewAdministrator);
    });
    // After a post, the first channel can't take an import's history.
    steps[2].lastChild.textContent = say(isTeam() ? 'importFirst' : 'postHelp');
    list.hidden = !(isNewAdministrator || isNewTeacher) || local.get(STEPS_DISMISSED) !== null;
    offer.hidden = !list.hidden || local.get(offered) !== null || !(needsHomeScreen || notificationSwitch());
  }
  board.onChange(({ event }) =>
    (event === 'loaded' || event === 'settings' || !list.hidden || !offer.hidden) && show());
}
