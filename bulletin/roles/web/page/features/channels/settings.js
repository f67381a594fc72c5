// The dialog "About this channel", and its forms. A form is shown only to those who can use it.

import { write } from '../../api/ask.js';
import { CLOSE, arrange, element, find, icon } from '../../basics/dom.js';
import { say, wanted } from '../../basics/sentences.js';
import { MUTE_SECONDS, isPermanent } from '../../model/mute-durations.js';
import { displayName } from '../../model/names/directory.js';
import { showBeside } from '../../widgets/panel.js';
import { PeoplePicker } from '../../widgets/people/picker.js';
import { personRow } from '../../widgets/people/row.js';
import { question, reason } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { deleteRecentPosts, deletionOffer } from '../admin/recent-posts.js';
import { say as sayOfModeration } from '../conversation/moderation.js';
import { About } from './about.js';
import { consequences } from './consequences.js';
import { KindChoice } from './kind.js';

const ROLES = { membro: 'member', moderador: 'moderator', dono: 'owner' };
const moment = new Intl.DateTimeFormat(wanted, { dateStyle: 'short', timeStyle: 'short' });

export class Settings {
  /** `topic` knows the channel, its settings, and what this person may change. */
  constructor(topic, board) {
    Object.assign(this, { topic, board });
    this.dialog = find('settings');
    this.kind = new KindChoice(find('settings-kind'));
    this.about = new About(this.dialog, board, topic.pins);
    this.dialog.addEventListener('click', ({ target }) => target.closest('.text a:not([target])') && this.close());
    find('settings-open').onclick = () => this.#open();
    const edit = () => {
      find('settings-form').scrollIntoView();
      find('settings-topic').focus();
    };
    find('settings-edit').onclick = edit;
    find('topic').onclick = () => {
      this.#open();
      if (!topic.settings.topico) edit();
    };
    find('muted').querySelector('select').append(...Object.entries(MUTE_SECONDS).map(([name, value]) => element('option', { value }, say(name))));
    this.pickers = {
      members: this.#picker('members', true, (user) => Object.hasOwn(topic.settings.papel ?? {}, user)), // adding a moderator again would demote them
      muted: this.#picker('muted', false, (user) => user === board.user),
    };
    this.deletion = deletionOffer('muted-delete');
    this.deleted = element('p', { id: 'muted-deleted', className: 'muted', role: 'status' });
    this.pickers.muted.element.after(this.deletion.label);
    find('muted').append(this.deleted);
    this.listAll = element('button', { type: 'button', id: 'list-members', className: 'plain older' });
    this.listAll.onclick = async () => {
      topic.listsAll = true;
      await topic.load();
      find('members').querySelector('ul button')?.focus();
    };
    find('members').querySelector('ul').after(this.listAll);
    this.dialog.addEventListener('close', () => (topic.listsAll = false));
    find('settings-delete').onclick = () => this.#delete();
    this.#onSubmit('settings-form', (channel) => this.#save(channel));
    this.#onSubmit('members', (channel) => this.#setForEach(channel, this.pickers.members, { setting: 'papel', value: 'membro' }));
    this.#onSubmit('muted', (channel) => this.#mute(channel));
  }

  #open() {
    for (const form of this.dialog.querySelectorAll('form')) form.reset();
    for (const problem of this.dialog.querySelectorAll('.error')) problem.textContent = '';
    for (const picker of Object.values(this.pickers)) picker.clear();
    this.deleted.textContent = '';
    showBeside(this.dialog);
    this.dialog.scrollTop = 0;
    this.about.open(this.topic.channel);
    this.show();
  }

  close() {
    this.dialog.close();
  }

  #shows = (channel) => this.dialog.open && channel === this.topic.channel;

  /** A field that this person has changed stays as it is. Its default is always the board's value, against which a save finds the changes. */
  #fill() {
    const { channel, settings } = this.topic;
    find('settings-title').textContent = this.board.shown(`#${channel}`);
    for (const [name, value] of [['name', settings.titulo || channel], ['topic', settings.topico ?? ''], ['days', `${settings.guardar_dias ?? ''}`]]) {
      const field = find(`settings-${name}`);
      if (field.value === field.defaultValue && field.value !== value) field.value = value;
      if (field.defaultValue !== value) field.defaultValue = value;
    }
    for (const [name, value] of [['archived', settings.arquivado], ['private', settings.privado], ['mention-all', settings.mencao_todos]]) {
      const field = find(`settings-${name}`);
      if (field.checked === field.defaultChecked) field.checked = Boolean(value);
      field.defaultChecked = Boolean(value);
    }
    this.kind.fill(settings);
  }

  show() {
    if (!this.dialog.open) return;
    this.#fill();
    const { owns, moderates, describes, hasOwner, settings } = this.topic;
    find('settings-note').textContent = hasOwner || owns ? '' : say('noOwner');
    this.about.show(this.topic.channel, settings);
    find('settings-form').hidden = find('settings-edit').hidden = !describes;
    find('settings-edit').textContent = say(owns ? 'editChannel' : 'editTopic');
    for (const each of this.dialog.querySelectorAll('.for-owners')) each.hidden = !owns;
    this.deletion.label.hidden = !this.topic.account.administers;
    this.listAll.hidden = !settings.total_membros || this.topic.listsAll;
    this.listAll.textContent = say('allMembers', { count: settings.total_membros ?? 0 });
    const now = Date.now() / 1000;
    const rank = ([, role]) => Object.keys(ROLES).indexOf(role);
    this.#list('members', owns, Object.entries(settings.papel).sort((a, b) => rank(b) - rank(a)), (...entry) => this.#member(...entry));
    this.#list('muted', moderates, Object.entries(settings.silenciado).filter(([, until]) => until > now), (...entry) => this.#muted(...entry));
  }

  /** `may`: this person may change the list. */
  #list(id, may, entries, create) {
    const form = find(id);
    form.hidden = !may && !entries.length && id !== 'members';
    form.querySelector('.add').hidden = !may;
    const rows = entries.map(([name, value]) => ({ key: JSON.stringify([name, displayName(name), value, may]), name, value }));
    arrange(form.querySelector('ul'), rows, ({ name, value }) => create(name, value, may));
  }

  #member(name, role, may) {
    if (name === this.board.user) return personRow(name, say(ROLES[role]), this.#button('leaveChannel', 'leaveChannel', name, () => this.#leave()));
    if (!may) return personRow(name, say(ROLES[role]));
    const set = (value) => this.#do(find('members'), (channel) => this.#set(channel, { setting: 'papel', which: name, value }));
    const roles = Object.entries(ROLES).map(([value, label]) => element('option', { value, defaultSelected: value === role }, say(label)));
    const onchange = async () => {
      await set(select.value);
      select.value = role; // after a refusal; an accepted role has a new row
    };
    const select = element('select', { 'aria-label': say('roleOf', { name: displayName(name) }), onchange }, ...roles);
    const remove = this.#button('remove', 'removeWho', name, () => this.#remove(name));
    Object.assign(remove, { className: 'plain icon', title: say('remove') }).replaceChildren(icon(CLOSE));
    return personRow(name, '', select, remove);
  }

  #muted(name, until, may) {
    const time = isPermanent(until) ? say('forGood') : say('until', { time: moment.format(until * 1000) });
    const end = () => this.#do(find('muted'), (channel) => this.#set(channel, { setting: 'silenciado', which: name, value: null }));
    return personRow(name, time, ...(may ? [this.#button('unmute', 'unmuteWho', name, end)] : []));
  }

  #button(label, explained, name, onclick) {
    return element('button', { type: 'button', className: 'plain', 'aria-label': say(explained, { name: displayName(name) }), onclick }, say(label));
  }

  #remove(user) {
    const { channel, settings } = this.topic;
    const send = () => this.#set(channel, { setting: 'papel', which: user, value: null });
    if (!settings.privado) return this.#do(find('members'), send); // they lose only their role
    const names = { name: displayName(user), channel: this.board.shown(`#${channel}`) };
    question({ title: sayOfModeration('removeQuestion', names), button: say('remove'), send });
  }

  #leave() {
    const { channel, settings } = this.topic;
    const owners = Object.keys(settings.papel).filter((user) => settings.papel[user] === 'dono');
    question({
      title: say('leaveQuestion', { name: this.board.shown(`#${channel}`) }),
      help: say(owners.length === 1 && owners[0] === this.board.user ? 'lastOwnerHelp' : 'leaveHelp'),
      button: say('leaveChannel'),
      send: () => this.#set(channel, { setting: 'papel', which: this.board.user, value: null }),
    });
  }

  #delete() {
    const { channel } = this.topic;
    const name = this.board.shown(`#${channel}`);
    question({
      title: say('deleteChannelQuestion', { name }),
      help: say('deleteChannelHelp'),
      button: say('delete'),
      send: async () => {
        await write('set', { user: this.board.user, channel, setting: 'removido', value: true });
        if (this.#shows(channel)) this.close();
      },
    });
  }

  #picker(id, needsPassword, skips) {
    const picker = new PeoplePicker(this.board, { id: `${id}-names`, label: say('person'), needsPassword: () => needsPassword, skips });
    find(id).querySelector('.add').prepend(picker.element);
    return picker;
  }

  /** Sets something for each chosen person, and returns who that was. After a refusal, the remaining people stay in the picker. */
  async #setForEach(channel, picker, fields) {
    if (!(await picker.commit())) return [];
    const users = picker.users();
    for (const which of users) {
      await write('set', { user: this.board.user, channel, which, ...fields });
      if (this.#shows(channel)) picker.remove(which);
    }
    await this.topic.load();
    return users;
  }

  async #mute(channel) {
    const deletes = this.deletion.box.checked;
    const users = await this.#setForEach(channel, this.pickers.muted, { setting: 'silenciado', value: Number(find('muted').querySelector('select').value) });
    if (!users.length || !deletes) return;
    this.deletion.box.checked = false;
    await deleteRecentPosts(this.board.user, users, (sentence) => (this.deleted.textContent = sentence));
  }

  /** Only what was changed here: somebody else may have changed the rest meanwhile. */
  #changes(channel) {
    const [title, topic, secret, mentionAll, archived, days] = ['name', 'topic', 'private', 'mention-all', 'archived', 'days'].map((name) => find(`settings-${name}`));
    const kind = this.kind.change();
    const named = title.value.trim();
    return [
      title.value !== title.defaultValue && { setting: 'titulo', value: named === channel ? null : named || null },
      topic.value !== topic.defaultValue && { setting: 'topico', value: topic.value.trim() },
      mentionAll.checked !== mentionAll.defaultChecked && { setting: 'mencao_todos', value: mentionAll.checked || null },
      // The channel is private during the change, if it is before or after: the board may refuse a public kind that is only a step on the way.
      secret.checked && !secret.defaultChecked && { setting: 'privado', value: true },
      kind,
      !secret.checked && secret.defaultChecked && { setting: 'privado', value: false },
      archived.checked !== archived.defaultChecked && { setting: 'arquivado', value: archived.checked || null },
      // Last, because it deletes posts: it must not take effect if the rest is refused.
      days.value !== days.defaultValue && { setting: 'guardar_dias', value: Number(days.value) || null },
    ].filter(Boolean);
  }

  /** The form is read before the first request: afterwards it may show another channel. */
  async #save(channel) {
    const changes = this.#changes(channel);
    const send = () => this.#apply(channel, changes);
    const help = consequences(changes, this.topic.settings, this.board).join('\n\n');
    if (help) question({ title: say('saveQuestion', { name: this.board.shown(`#${channel}`) }), help, button: say('save'), send });
    else await send();
  }

  async #apply(channel, changes) {
    for (const change of changes) {
      await this.#set(channel, change);
      if (!this.#shows(channel) || !['anuncios', 'fios'].includes(change.setting)) continue;
      for (const radio of find('settings-kind').elements) radio.defaultChecked = radio.checked; // the next change may be refused
    }
    if (this.#shows(channel)) this.close();
  }

  async #set(channel, fields) {
    await write('set', { user: this.board.user, channel, ...fields });
    await this.topic.load();
  }

  #onSubmit(id, send) {
    const form = find(id);
    form.onsubmit = (event) => {
      event.preventDefault();
      this.#do(form, send);
    };
  }

  /** Changes something. If the board refuses, the form says why. */
  async #do(form, change) {
    const { channel } = this.topic;
    const problem = form.querySelector('.error');
    const used = document.activeElement;
    const label = used.getAttribute('aria-label');
    problem.textContent = '';
    form.inert = true; // one change after the other
    try {
      await change(channel);
    } catch (error) {
      if (this.#shows(channel)) problem.textContent = reason(error);
      else toast(say('changeRefused', { name: this.board.shown(`#${channel}`), reason: reason(error) }));
    }
    form.inert = false;
    if (!this.#shows(channel)) return;
    if (document.activeElement !== used && document.activeElement.form) return; // the person has gone on to another form
    // The list may have a new row for this person, or none any more.
    const same = used.isConnected ? used : [...form.querySelectorAll('[aria-label]')].find((each) => each.getAttribute('aria-label') === label);
    (same ?? form.querySelector('.add input')).focus();
    if (problem.textContent) problem.scrollIntoView({ block: 'nearest' });
  }
}
