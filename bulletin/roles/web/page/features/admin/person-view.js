// @ts-check
// What an administrator can do about one person.

import { random, read, write } from '../../api/ask.js';
import { element, icon } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { MUTE_SECONDS } from '../../model/mute-durations.js';
import { hasTeachers } from '../../model/names/teachers.js';
import { actionRow } from '../../widgets/action-row.js';
import { lastTeacherWarning } from '../../widgets/last-teacher.js';
import { fetchLostWebhooks, webhookOffer } from '../../widgets/lost-webhooks.js';
import { avatar, paintAvatar } from '../../widgets/people/avatar.js';
import { question } from '../../widgets/question.js';
import { askForDisplayName } from '../account/edit-profile.js';
import { classesRow } from '../classes/person.js';
import { guestRows } from './guest-rows.js';
import { badges, isMuted, muteLabel, shownName } from './people.js';
import { detailsRow } from './profile-rows.js';
import { askToDeleteRecent, deleteRecentPosts, deletionOffer } from './recent-posts.js';
import { askForRemoval } from './removal.js';
import { say } from './sentences.js';
import { createLink, shareBox } from './share.js';

/** The sentences of one permission, which a school or a university calls the teacher's role. */
const INVITING_WORDS = /** @type {const} */ ({
  title: 'inviting', grant: 'allowInviting', revoke: 'forbidInviting', on: 'mayInvite', off: 'mayNotInvite',
});
const TEACHER_WORDS = /** @type {const} */ ({
  title: 'teacher', grant: 'makeTeacher', revoke: 'revokeTeacher',
  on: 'revokeTeacherHelp', off: 'teacherHelp',
});

/**
 * @param {import('./dialog.js').AdminDialog} admin
 * @param {Replies.Profile} person As last loaded.
 * @param {() => void} back Returns to the list.
 * @returns {import('./dialog.js').View}
 */
export function personView(admin, person, back) {
  const { name } = person;
  const isMe = name === admin.user;
  const set = (/** @type {SettingName} */ setting, /** @type {number | true | null} */ value) =>
    admin.attempt(() => admin.set(setting, value, name));
  /**
   * Asks first, since the administrator may lose access, or somebody else gains all of it.
   * @type {(act: 'appoint' | 'resign', setting: SettingName, value: true | null,
   *   details?: HTMLElement[]) => void}
   */
  const confirmAndSet = (act, setting, value, details) => {
    const values = { name: shownName(person) };
    const send = () => admin.set(setting, value, name).then(() => admin.reload());
    question({
      title: say(`${act}Question`, values),
      help: say(`${act}Consequence`, values),
      details,
      button: say(act),
      isDestructive: act === 'resign',
      send,
    });
  };

  /**
   * Takes a role away, after a question if a class or a webhook depends on it.
   * @type {(setting: 'convida' | 'administrador', button: string) => Promise<void>}
   */
  const revoke = (setting, button) => admin.attempt(async () => {
    const staysTeacher = person.administrator && person.may_invite; // either role is enough
    const details = staysTeacher ? [] : await lastTeacherWarning(admin.user, [name]);
    const lost = setting === 'administrador' ? await fetchLostWebhooks(name, undefined, 'membro') : [];
    const webhooks = webhookOffer(lost, name);
    details.push(...webhooks.details);
    const send = async () => {
      await write('set', { user: admin.user, setting, which: name, value: null, ...webhooks.fields() });
      admin.refresh();
      await admin.reload();
    };
    if (isMe && setting === 'administrador') confirmAndSet('resign', setting, null, details);
    else if (!details.length) await admin.set(setting, null, name);
    else question({ title: shownName(person), details, button, send, isDestructive: true });
  });

  const classes = classesRow(admin, () => person, () => {
    admin.show(view);
    classes.button.focus();
  });

  /** @type {string[] | undefined} */
  let guestChannels;
  const guest = guestRows(admin, () => person, () => guestChannels);

  const resetLink = element('div', { className: 'wide' });
  const reset = actionRow('reset-link', say('password'), () => admin.attempt(async () => {
    const { url } = await createLink(admin, { kind: 'reset', which: name });
    resetLink.replaceChildren(await shareBox(admin, url, say('resetLink'), say('resetLinkHelp', { name: shownName(person) })));
    resetLink.querySelector('button').focus();
  }));
  reset.row.append(resetLink);

  const duration = element('select', { id: 'mute-duration', 'aria-label': sayCommon('howLong') },
    ...MUTE_SECONDS.map(([label, value]) => element('option', { value, selected: label === 'hour1' }, sayCommon(label))));
  const deletion = deletionOffer('mute-delete');
  let deleted = ''; // says how many posts
  const everything = element('input', { type: 'checkbox', id: 'delete-everything', onchange: () => show() });
  const deletePosts = () => deleteRecentPosts(admin.user, [name], (sentence) => {
    deleted = sentence;
    show();
  }, everything.checked);
  const askToDelete = () =>
    askToDeleteRecent(shownName(person), deletePosts, everything.checked ? say('deleteEverythingHelp') : undefined);
  const mute = actionRow('mute', say('posting'), () => (isMuted(person) ? set('silenciado', null) : admin.attempt(async () => {
    const deletes = deletion.box.checked;
    await admin.set('silenciado', Number(duration.value), name);
    everything.checked = false; // its row was hidden
    deletion.box.checked = false;
    if (deletes) askToDelete();
  })), duration);
  deletion.label.classList.add('wide');
  mute.row.append(deletion.label);

  const posts = actionRow('delete-recent', say('recentPosts'), askToDelete);
  posts.button.classList.add('danger');
  posts.row.append(
    element('label', { className: 'tick wide' }, everything, element('span', {}, say('deleteEverything'))),
  );

  let limit = { isOn: false, isExempt: false };
  const exemption = actionRow('exempt', say('rateLimit'), () =>
    set('sem_limite', limit.isExempt ? null : true),
  );

  const rename = actionRow('rename', say('displayName'), () =>
    askForDisplayName(admin.user, name, say('renameHelp', { name }), () => Promise.all([admin.reload(), admin.refresh()])));

  const details = detailsRow(admin, name);

  const words = hasTeachers() ? TEACHER_WORDS : INVITING_WORDS;
  const inviting = actionRow('allow-inviting', say(words.title), () =>
    (person.may_invite ? revoke('convida', say(words.revoke)) : set('convida', true)));

  const role = actionRow('appoint', say('role'), () => {
    if (!person.administrator) confirmAndSet('appoint', 'administrador', true);
    else revoke('administrador', say('demote'));
  });

  const removal = actionRow('remove-person', say('access'), () => (person.removed ? set('banido', null) : admin.attempt(() => askForRemoval(admin, person, deletePosts))));

  let hasProvider = false;
  let isReleased = false;
  const identity = actionRow('release-identity', say('singleSignOn'), () => question({
    title: say('release'),
    help: say('releaseHelp'),
    button: say('release'),
    isDestructive: true,
    send: async () => {
      await write('sso_release', { user: admin.user, which: name, id: random(16) });
      isReleased = true;
      show();
    },
  }));

  const face = avatar(name);
  const heading = element('h3', { tabIndex: -1, dir: 'auto' });
  const labels = element('div', { className: 'badges' });
  const show = () => {
    const { removed, administrator, has_password: hasPassword } = person;
    paintAvatar(face, name);
    heading.textContent = shownName(person);
    labels.replaceChildren(...badges(person));
    guest.show();
    duration.hidden = deletion.label.hidden = isMuted(person);
    posts.update({
      label: sayCommon('delete'),
      explanation: deleted || say(everything.checked ? 'deleteEverythingHelp' : 'deleteRecentHelp'),
      hidden: !removed && !isMuted(person),
    });
    reset.update({
      label: say('createResetLink'),
      explanation: say(hasPassword ? 'resetHelp' : 'resetHelpNoPassword'),
      hidden: removed || isMe || Boolean(person.owner),
    });
    mute.update({ label: sayCommon(isMuted(person) ? 'unmute' : 'mute'), explanation: isMuted(person) ? muteLabel(person) : say('muteHelp'), hidden: removed || isMe });
    exemption.update({
      label: say(limit.isExempt ? 'endExemption' : 'exempt'),
      explanation: say(limit.isExempt ? 'isExempt' : 'isLimited'),
      hidden: removed || !limit.isOn || !(person.owner || limit.isExempt),
    });
    rename.update({ label: say('rename'), explanation: say(removed ? 'renameRemovedHelp' : 'logsInAs', { name }) });
    inviting.update({
      label: say(person.may_invite ? words.revoke : words.grant),
      explanation: say(!hasPassword ? 'passwordFirst' : person.may_invite ? words.on : words.off),
      disabled: !hasPassword,
      hidden: !person.may_invite && (removed || administrator || Boolean(person.owner || person.guest)),
    });
    role.update({
      label: say(!administrator ? 'appoint' : isMe ? 'resign' : 'demote'),
      explanation: say(hasPassword ? 'administratorHelp' : 'administratorNeedsPassword'),
      disabled: !hasPassword,
      hidden: removed || Boolean(person.owner || person.guest),
    });
    removal.update({ label: say(removed ? 'restore' : 'remove'), explanation: say(removed ? 'restoreHelp' : 'removeHelp'), hidden: isMe });
    identity.update({
      label: say('release'),
      explanation: say(isReleased ? 'released' : 'releaseHelp'),
      hidden: !removed || !hasProvider || Boolean(person.owner),
      disabled: isReleased,
    });
    removal.button.classList.toggle('danger', !removed);
    role.button.classList.toggle('danger', Boolean(person.administrator));
    inviting.button.classList.toggle('danger', Boolean(person.may_invite));
    identity.button.classList.add('danger');
  };
  show();

  /** @type {import('./dialog.js').View} */
  const view = {
    content: element(
      'div',
      { id: 'person' },
      element('button', { type: 'button', id: 'all-people', className: 'plain', onclick: back },
        icon('m12 5-5 5 5 5'), say('allPeople')),
      element('div', { className: 'identity' }, face, element('div', {}, heading, labels)),
      element('ul', { className: 'action-rows' }, classes.row, ...guest.rows,
        ...[reset, mute, posts, exemption, rename, details, inviting, role, removal, identity].map(({ row }) => row)),
    ),
    async load() {
      const [{ people, guest_channels: channels = [] }, { settings }] = await Promise.all([
        read('people', { which: name }),
        read('settings'),
      ]);
      [person] = people;
      guestChannels = channels;
      hasProvider = Boolean(settings.provedor);
      limit = { isOn: settings.limite_ritmo === true, isExempt: settings.sem_limite?.[name] === true };
      show();
      await Promise.all([classes.load(), details.load()]);
    },
  };
  return view;
}
