// @ts-check
// The members and the muted people of a channel or a space, with the forms that change them.

import { Refused, read, write } from '../../api/ask.js';
import { CLOSE, arrange, element, icon } from '../../basics/dom.js';
import { ROLES_PER_REQUEST_MAX } from '../../basics/limits.js';
import { dateFormatter, wanted } from '../../basics/locale.js';
import { say } from '../../basics/sentences.js';
import { fold } from '../../basics/text.js';
import { MUTE_SECONDS, isPermanent } from '../../model/mute-durations.js';
import { displayName } from '../../model/names/directory.js';
import { byDisplayName } from '../../model/names/group-title.js';
import { admitsGuests, isEndedGuest } from '../../model/names/guests.js';
import { say as sayOfNames } from '../../model/names/sentences.js';
import { isTeacher } from '../../model/names/teachers.js';
import { ignoreFailure } from '../../state/people-requests.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { fetchLostWebhooks, webhookOffer } from '../../widgets/lost-webhooks.js';
import { leave } from '../../widgets/membership.js';
import { PeoplePicker } from '../../widgets/people/picker.js';
import { personRow } from '../../widgets/people/row.js';
import { question } from '../../widgets/question.js';
import { unsentAfterLeaving } from '../../widgets/waiting-posts.js';
import { askToDeleteRecent, deleteRecentPosts, deletionOffer } from '../admin/recent-posts.js';
import { removeFromSpace, rosterTitle, staffWarning } from '../../widgets/space-buttons.js';
import { removalTexts, say as sayOfModeration } from '../person/moderation.js';
import { say as sayOfReports } from '../reports/sentences.js';
import { attempt, onSubmit } from './forms.js';
import { say as sayOfChannels } from './sentences.js';

/** @type {Record<Role, string>} */
/** @import { SentenceKey } from '../../basics/sentences.js' */

const ROLES = /** @type {const} */ ({ membro: 'member', moderador: 'moderator', dono: 'owner' });
const FEW = 8; // so many need no search, and a public channel lists no more people without a role at first
const ROWS_MAX = 300; // until the user asks for all
const moment = dateFormatter(wanted, { dateStyle: 'short', timeStyle: 'short' });

/** @type {(label: SentenceKey, explained: SentenceKey, user: string, onclick: () => void) => HTMLElement} */
const rowButton = (label, explained, user, onclick) => element('button', {
  type: 'button', className: label === 'unmute' ? 'plain' : 'plain danger',
  'aria-label': say(explained, { name: displayName(user) }), onclick,
}, say(label));

export class Roster {
  #search = element('input', {
    type: 'search', dir: 'auto', autocomplete: 'off',
    placeholder: sayOfChannels('findMember'), 'aria-label': sayOfChannels('findMember'),
  });
  #note = element('p', { className: 'muted', role: 'status' });
  #duration = element('select', { 'aria-label': say('howLong') },
    ...MUTE_SECONDS.map(([name, value]) => element('option', { value }, say(name))));
  #longerStays = element('p', { className: 'muted mute-hint' }, sayOfReports('longerStays'));
  #isExpanded = false;

  /**
   * @param {import('./forms.js').ChannelView} view
   * @param {string} prefix Of the elements' ids.
   */
  constructor(view, prefix = '') {
    const { board, source } = (this.view = view);
    /** @type {(id: string, needsPassword: boolean, skips: (user: string) => boolean, more?: object) => PeoplePicker} */
    const picker = (id, needsPassword, skips, more) => new PeoplePicker(board, {
      id: `${prefix}${id}-names`, label: say('person'), needsPassword: () => needsPassword, skips, ...more,
    });
    /** @type {(user: string) => boolean} */
    const needsOwner = (user) => this.#isGuest(user) || Boolean(board.profiles.get(user)?.owner);
    // Adding a moderator again would demote them.
    const isSkipped = (/** @type {string} */ user) =>
      Object.hasOwn(source.settings.papel ?? {}, user) || (!this.#mayEnrol && needsOwner(user));
    this.toAdd = picker('members', true, isSkipped, {
      enrols: true,
      members: {
        loadAll: () => this.#loadAll(),
        roleOf: (/** @type {string} */ user) => source.settings.papel?.[user],
        askToRemove: (/** @type {string[]} */ users) => this.#remove(...users),
      },
      fetchRemoved: async () =>
        (source.settings.espaco ? (await read('space_members', { space: source.settings.espaco })).removed : []),
    });
    this.toMute = picker('muted', false, (user) => user === board.user);
    this.deletion = deletionOffer(`${prefix}muted-delete`);
    this.deleted = element('p', { id: `${prefix}muted-deleted`, className: 'muted', role: 'status' });
    this.expand = element('button', { type: 'button', id: `${prefix}all-members`, className: 'plain older' });
    this.addGuest = element('button', {
      type: 'button', id: `${prefix}add-guest`, className: 'plain older', 'aria-haspopup': 'dialog',
      onclick: async () => (await orOfferReload(import('../../widgets/guests/add.js')))?.askToAddGuest(view),
    }, sayOfNames('addGuest'));
    this.members = element('form', { id: `${prefix}members`, className: 'members' },
      element('h3'),
      element('div', { className: 'add' }, this.toAdd.element, element('button', {}, say('add'))),
      element('p', { className: 'error', role: 'alert' }),
      this.addGuest, this.#search, element('ul', { className: 'rows' }), this.expand, this.#note);
    this.muted = element('form', { id: `${prefix}muted` },
      element('h3', {}, say('muted')), element('ul', { className: 'rows' }),
      element('div', { className: 'add' },
        this.toMute.element, this.deletion.label, this.#duration, element('button', {}, say('mute'))),
      this.#longerStays, element('p', { className: 'error', role: 'alert' }), this.deleted);
    this.forms = [this.members, this.muted];
    onSubmit(this.members, view, (channel) => this.#add(channel));
    onSubmit(this.muted, view, (channel) => this.#mute(channel));
    this.#search.oninput = () => this.#loadAll();
    this.#search.onkeydown = (/** @type {KeyboardEvent} */ event) => {
      if (event.key === 'Enter') event.preventDefault(); // it would submit "Add"
    };
    this.expand.onclick = async () => {
      const rows = this.members.querySelector('.rows').children;
      const listed = rows.length;
      this.#isExpanded = true;
      await this.#loadAll();
      rows[listed]?.querySelector('.person').focus();
    };
  }

  reset() {
    for (const form of this.forms) {
      form.reset();
      form.querySelector('.error').textContent = '';
    }
    for (const picker of [this.toAdd, this.toMute]) picker.clear();
    this.deleted.textContent = '';
    this.#isExpanded = false;
  }

  show() {
    const { board, source: { moderates, settings } } = this.view;
    this.#showMembers();
    this.toAdd.followMembers();
    const until = settings.silenciado ?? {};
    const muted = byDisplayName(Object.keys(until).filter((user) => until[user] > Date.now() / 1000));
    this.muted.hidden = !moderates && !muted.length;
    this.muted.querySelector('.add').hidden = !moderates;
    this.#longerStays.hidden = !moderates || !muted.length;
    this.deletion.label.hidden = !board.settings.administrador;
    this.#fill(this.muted, muted, (user) => until[user], (user) => this.#mutedRow(user, until[user]));
  }

  /** A large channel's brief settings omit the ordinary members. */
  async #loadAll() {
    const { source, shows } = this.view;
    if (source.settings.total_membros && !source.listsAll) {
      source.listsAll = true;
      await source.load();
    }
    if (shows(source.channel)) this.#showMembers();
  }

  get #mayEnrol() {
    const { owns, moderates, settings } = this.view.source;
    return settings.espaco ? moderates : owns;
  }

  #showMembers() {
    const { board, source: { channel, settings } } = this.view;
    const roles = new Map(Object.entries(settings.papel ?? {}));
    const isJoinable = board.isJoinable(channel);
    // In any other public channel, people without a role are members too, unless they are guests.
    const hasEverybody = !settings.privado && !isJoinable;
    const isUnlisted = hasEverybody && !board.directory.isComplete;
    const others = !hasEverybody || isUnlisted ? []
      : [board.user, ...board.others()].filter((user) => !roles.has(user) && !this.#isGuest(user));
    const count = (settings.total_membros ?? roles.size) + others.length;
    /** @type {string[]} */
    const words = fold(this.#search.value).split(/[\s,]+/).filter(Boolean);
    const matching = (/** @type {string[]} */ users) => byDisplayName(
      users.filter((user) => words.every((word) => fold(`${user} ${displayName(user)}`).includes(word))));
    const withRole = (/** @type {Role} */ role) => [...roles.keys()].filter((user) => roles.get(user) === role);
    const found = [withRole('dono'), withRole('moderador'), withRole('membro'), others].flatMap(matching);
    const listed = this.#isExpanded ? found
      : found.slice(0, words.length ? ROWS_MAX : Math.min(ROWS_MAX, roles.size + FEW));
    const total = words.length ? found.length : count;

    this.members.hidden = false;
    this.members.firstChild.textContent =
      isUnlisted ? say('members') : sayOfChannels('memberCount', { count });
    this.members.querySelector('.add').hidden = !(this.#mayEnrol || isJoinable) || board.isRestricted;
    this.addGuest.hidden = !this.#mayEnrol || Boolean(settings.privado) || !admitsGuests(board);
    this.#search.hidden = count <= FEW && !settings.espaco && !words.length;
    this.expand.hidden = this.#isExpanded || listed.length >= total;
    this.expand.textContent = say('allMembers', { number: total });
    this.#note.textContent =
      isUnlisted ? sayOfChannels('allAreMembers') : words.length && !total ? say('nothingFound') : '';
    this.#fill(this.members, listed, (user) => roles.get(user), (user) => this.#row(user, roles.get(user)));
  }

  /**
   * @param {HTMLElement} form
   * @param {string[]} users
   * @param {(user: string) => unknown} stateOf A row is created again when this changes.
   * @param {(user: string) => HTMLElement} create
   */
  #fill(form, users, stateOf, create) {
    const { board: { isRestricted }, source: { owns, moderates } } = this.view;
    const rights = [owns, moderates, isRestricted];
    const rows = users.map((user) =>
      ({ user, key: JSON.stringify([user, displayName(user), this.#titleOf(user), stateOf(user), rights]) }));
    arrange(form.querySelector('.rows'), rows, (/** @type {{user: string}} */ { user }) => create(user));
  }

  /**
   * @param {string} user
   * @param {Role | undefined} role
   */
  #row(user, role) {
    const { board, source } = this.view;
    const title = this.#titleOf(user);
    if (!role) return personRow(user, title);
    // Teachers normally own their classes, and guests are ordinary members, so only another role needs naming.
    const isImplied = role === (this.#isGuest(user) ? 'membro' : 'dono');
    const label = title && isImplied ? title : [title, say(ROLES[role])].filter(Boolean).join(' · ');
    if (user === board.user) {
      if (role === 'membro' && board.forEverybody.has(source.channel)) return personRow(user, label);
      return personRow(user, label, rowButton('leaveChannel', 'leaveChannel', user, () => this.#leave()));
    }
    if (!source.owns && !(this.#mayEnrol && role === 'membro')) return personRow(user, label);
    const remove = rowButton('remove', 'removeWho', user, () => this.#remove(user));
    Object.assign(remove, { className: 'plain icon danger', title: say('remove') })
      .replaceChildren(icon(CLOSE));
    const highest = Object.keys(ROLES).indexOf(board.isRestricted ? role : 'dono'); // only teachers promote
    if (!source.owns || !highest) return personRow(user, label, remove);
    const select = element('select', { 'aria-label': say('roleOf', { name: displayName(user) }) },
      ...Object.entries(ROLES).slice(0, highest + 1).map(([value, name]) =>
        element('option', { value, defaultSelected: value === role },
          value === 'membro' && this.#isGuest(user) ? sayOfNames('guest') : say(name))));
    select.onchange = () => {
      this.#askToChangeRole(user, role, /** @type {Role} */ (select.value));
      select.value = role; // an accepted role gets a new row
    };
    const isInMenu = role === 'membro' && title === sayOfNames('guest');
    return personRow(user, isInMenu ? '' : title, select, remove);
  }

  /** @type {(user: string) => string} */
  #titleOf = (user) => {
    if (isEndedGuest(user)) return sayOfNames('accessEnded');
    return isTeacher(this.view.board.profiles.get(user)) ? sayOfNames('teacher') : this.#isGuest(user) ? sayOfNames('guest') : '';
  };

  /** @type {(user: string) => boolean} */
  #isGuest = (user) => Boolean(this.view.board.profiles.get(user)?.guest);

  /**
   * A stray arrow key also changes a menu.
   * @type {(user: string, before: Role, after: Role) => Promise<void>}
   */
  #askToChangeRole = async (user, before, after) => {
    const { board, source: { channel, settings } } = this.view;
    const webhooks = webhookOffer(await fetchLostWebhooks(user, channel, after), user);
    const promotionHelp = sayOfModeration(after === 'dono' ? 'ownerHelp' : 'moderatorHelp');
    question({
      title: sayOfModeration('roleQuestion', { name: displayName(user), role: say(ROLES[after]) }),
      help: after === 'dono' || before === 'membro' ? promotionHelp : sayOfModeration('demoteHelp'),
      details: [...(after === 'membro' ? await staffWarning(board, settings, user) : []), ...webhooks.details],
      button: sayOfModeration('confirm'),
      send: () => this.#set(channel, 'papel', user, after, webhooks.fields()),
      focusesCancel: true,
    });
  };

  /**
   * @param {string} user
   * @param {number} until
   */
  #mutedRow(user, until) {
    const time = isPermanent(until) ? say('forGood') : say('until', { time: moment.format(until * 1000) });
    const end = () =>
      attempt(this.muted, this.view, (channel) => this.#set(channel, 'silenciado', user, null));
    const controls = this.view.source.moderates ? [rowButton('unmute', 'unmuteWho', user, end)] : [];
    return personRow(user, time, ...controls);
  }

  /** @param {string[]} users */
  async #remove(...users) {
    const { board, source: { channel, settings } } = this.view;
    if (settings.espaco) return removeFromSpace(channel, ...users);
    const webhooks = webhookOffer(await fetchLostWebhooks(users, channel), users.length === 1 ? users[0] : undefined);
    const send = async () => {
      for (const user of users) await this.#set(channel, 'papel', user, null, webhooks.fields());
    };
    const losesOnlyRole = !settings.privado && !users.some(this.#isGuest) && !webhooks.details.length;
    if (losesOnlyRole) return attempt(this.members, this.view, send);
    const { title, list } = removalTexts(users, rosterTitle(board, channel));
    const help = settings.silencio_oculto ? say('removalIdentifies') : '';
    question({ title, help, button: say('remove'), send,
      details: [...list, ...webhooks.details], isDestructive: true });
  }

  /** Says what becomes of the user's join links if they leave. A failed request must not keep them in. */
  async #linkNote() {
    const { board: { user, settings }, source: { moderates, settings: { espaco: space } } } = this.view;
    if (!space || !moderates || settings.administrador) return []; // an administrator's links need no role
    const reply = await read('links', { space }).catch(ignoreFailure);
    const own = reply?.links.find(({ creator }) => creator === user);
    if (!own) return [];
    return [own.heir
      ? element('p', { id: 'link-passes' }, sayOfChannels('linkPasses', { name: displayName(own.heir) }))
      : element('p', { id: 'link-ends', className: 'caution' }, sayOfChannels('linkEnds'))];
  }

  async #leave() {
    const { board, source: { channel, settings } } = this.view;
    if (board.isJoinable(channel)) return attempt(this.members, this.view, () => leave(board, channel));
    const { papel: roles = {}, espaco: space } = settings;
    const owners = Object.keys(roles).filter((user) => roles[user] === 'dono');
    const isLastOwner = owners.length === 1 && owners[0] === board.user;
    const guestHelp = board.settings.visitante && sayOfChannels('guestLeaveHelp');
    const details = await Promise.all([staffWarning(board, settings, board.user), this.#linkNote()]);
    question({
      title: say('leaveQuestion', { name: rosterTitle(board, channel) }),
      help: [isLastOwner && say('lastOwnerHelp'), guestHelp].filter(Boolean).join(' ')
        || (space ? sayOfChannels('leaveSpaceHelp') : say('leaveHelp')),
      details: [...details.flat(), ...unsentAfterLeaving(board, channel)],
      button: say('leaveChannel'),
      isDestructive: true,
      send: () => this.#set(channel, 'papel', board.user, null),
    });
  }

  /** @param {string} channel */
  #add(channel) {
    const { user } = this.view.board;
    return this.#sendChosen(channel, this.toAdd, ROLES_PER_REQUEST_MAX, (members) =>
      write('set_roles', { user, space: channel, members }));
  }

  /** @param {string} channel */
  async #mute(channel) {
    const { user } = this.view.board;
    const [deletes, value] = [this.deletion.box.checked, Number(this.#duration.value)];
    const users = await this.#sendChosen(channel, this.toMute, 1, ([which]) =>
      write('set', { user, channel, setting: 'silenciado', which, value, only_higher: true }));
    if (!users.length || !deletes) return;
    this.deletion.box.checked = false;
    askToDeleteRecent(users.map(displayName).join(', '),
      () => deleteRecentPosts(user, users, (sentence) => (this.deleted.textContent = sentence)));
  }

  /**
   * Sends the chosen people in batches, and returns them. After a refusal, the rest stay in the picker.
   * @param {string} channel
   * @param {PeoplePicker} picker
   * @param {number} batchSize
   * @param {(users: string[]) => Promise<Partial<Replies.RolesChanged>>} send
   */
  async #sendChosen(channel, picker, batchSize, send) {
    if (!(await picker.commit())) return [];
    const users = picker.users();
    /** @type {string[]} */
    const leftOut = [];
    for (let start = 0; start < users.length; start += batchSize) {
      const batch = users.slice(start, start + batchSize);
      leftOut.push(...(await send(batch)).left_out ?? []);
      if (this.view.shows(channel)) picker.remove(...batch);
    }
    await this.view.source.load();
    if (leftOut.length) {
      const names = leftOut.map(displayName).join(', ');
      const sentence = this.view.source.settings.espaco ? 'leftOut' : 'leftOutOfChannel';
      throw new Refused({ description: sayOfChannels(sentence, { names }) });
    }
    return users;
  }

  /**
   * @type {(channel: string, setting: SettingName, which: string, value: unknown,
   *   more?: {keep_webhooks?: boolean}) => Promise<void>}
   */
  #set = async (channel, setting, which, value, more = {}) => {
    await write('set', { user: this.view.board.user, channel, setting, which, value, ...more });
    await this.view.source.load();
  };
}
