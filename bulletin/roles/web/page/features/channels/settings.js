// The dialog "About this channel", and its forms. A form is shown only to those who can use it.

import { write } from '../../api/ask.js';
import { find } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { periodDays } from '../../model/periods.js';
import { showBeside } from '../../widgets/panel.js';
import { question } from '../../widgets/question.js';
import { spaceSection } from '../../widgets/space-buttons.js';
import { toast } from '../../widgets/toast.js';
import { say as sayOfModeration } from '../person/moderation.js';
import { askToTrash } from '../trash/open.js';
import { About } from './about.js';
import { consequences } from './consequences.js';
import { onSubmit } from './forms.js';
import { KindChoice } from './kind.js';
import { Roster } from './roster.js';
import { say as sayOfChannels } from './sentences.js';

export class Settings {
  /** `topic` knows the channel, its settings, and what this person may change. */
  constructor(topic, board) {
    Object.assign(this, { topic, board });
    this.dialog = find('settings');
    this.kind = new KindChoice(find('settings-kind'));
    this.view = { board, source: topic, shows: this.#shows };
    this.roster = new Roster(this.view);
    this.space = spaceSection(board);
    find('settings-form').before(...this.roster.forms, this.space.element);
    this.about = new About(this.dialog, board, topic.pins);
    this.dialog.addEventListener('click', ({ target }) => target.closest('.text a:not([target])') && this.close());
    find('settings-edit').onclick = () => this.edit();
    this.dialog.addEventListener('close', () => (topic.listsAll = false));
    find('settings-delete').onclick = () => this.#delete();
    onSubmit(find('settings-form'), this.view, (channel) => this.#save(channel));
  }

  open() {
    find('settings-form').reset();
    for (const problem of this.dialog.querySelectorAll('.error')) problem.textContent = '';
    this.roster.reset();
    showBeside(this.dialog);
    this.dialog.scrollTop = 0;
    this.about.open(this.topic.channel);
    this.show();
  }

  edit() {
    find('settings-form').scrollIntoView();
    find('settings-topic').focus();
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
    for (const [name, value] of [['archived', settings.arquivado], ['private', settings.privado], ['mention-all', settings.mencao_todos],
      ['anonymous', settings.anonimas]]) {
      const field = find(`settings-${name}`);
      if (field.checked === field.defaultChecked) field.checked = Boolean(value);
      field.defaultChecked = Boolean(value);
    }
    const ceiling = periodDays(this.board.settings, false);
    find('settings-days').placeholder = ceiling < Infinity ? ceiling : say('never');
    this.kind.fill(settings);
  }

  show() {
    if (!this.dialog.open) return;
    this.#fill();
    const { owns, describes, hasOwner, settings } = this.topic;
    find('settings-note').textContent = hasOwner || owns ? '' : say('noOwner');
    this.about.show(this.topic.channel, settings);
    find('settings-form').hidden = find('settings-edit').hidden = !describes;
    find('settings-edit').textContent = say(owns ? 'editChannel' : 'editTopic');
    for (const each of this.dialog.querySelectorAll('.for-owners')) each.hidden = !owns;
    const [{ isRestricted }, isReadOnly] = [this.board, Boolean(this.topic.contactNotice)];
    find('settings-private').parentElement.hidden ||= isRestricted || Boolean(this.board.settings.visitante && settings.privado);
    find('settings-name').parentElement.hidden ||= isRestricted && isReadOnly;
    find('settings-topic').parentElement.hidden = isRestricted && isReadOnly;
    find('settings-edit').hidden ||= isRestricted && isReadOnly;
    find('settings-form').hidden ||= isRestricted && isReadOnly && !owns;
    this.dialog.querySelector('#webhooks .add').hidden = isReadOnly;
    this.space.show(this.topic);
    const space = settings.espaco;
    this.#showDeletion(space === this.topic.channel);
    if (!space) return this.roster.show();
    // The space's dialog has the roster, and archives the whole space.
    for (const each of [...this.roster.forms, find('settings-private').parentElement]) each.hidden = true;
    find('settings-archived').parentElement.hidden ||=
      space === this.topic.channel || this.board.archived.has(space);
  }

  /** A space's first channel can only be deleted with the space. */
  #showDeletion(isFirst) {
    const [heading, help, button] = find('settings-danger').children;
    heading.textContent = button.textContent = isFirst ? sayOfChannels('deleteSpace') : say('deleteChannel');
    help.textContent = isFirst ? sayOfChannels('deleteSpaceHelp') : say('deleteChannelHelp');
  }

  #delete() {
    const { channel } = this.topic;
    askToTrash(this.board, channel, () => this.#shows(channel) && this.close());
  }

  /** Only what was changed here: somebody else may have changed the rest meanwhile. */
  #changes(channel) {
    const [title, topic, secret, mentionAll, archived, days] = ['name', 'topic', 'private', 'mention-all', 'archived', 'days'].map((name) => find(`settings-${name}`));
    const kind = this.kind.change();
    const anonymous = find('settings-anonymous');
    const named = title.value.trim();
    return [
      title.value !== title.defaultValue && { setting: 'titulo', value: named === channel ? null : named || null },
      topic.value !== topic.defaultValue && { setting: 'topico', value: topic.value.trim() },
      mentionAll.checked !== mentionAll.defaultChecked && { setting: 'mencao_todos', value: mentionAll.checked || null },
      // The channel is private during the change, if it is before or after: the board may refuse a public kind that is only a step on the way.
      secret.checked && !secret.defaultChecked && { setting: 'privado', value: true },
      kind,
      anonymous.checked !== anonymous.defaultChecked && { setting: 'anonimas', value: anonymous.checked },
      !secret.checked && secret.defaultChecked && { setting: 'privado', value: false },
      archived.checked !== archived.defaultChecked && { setting: 'arquivado', value: archived.checked || null },
      // Last, because it deletes posts: it must not take effect if the rest is refused.
      days.value !== days.defaultValue && { setting: 'guardar_dias', value: Number(days.value) || null },
    ].filter(Boolean);
  }

  /** The form is read before the first request: afterwards it may show another channel. */
  async #save(channel) {
    const changes = this.#changes(channel);
    const { help, details, answered } = await consequences(this.board, channel, this.topic.settings, changes);
    const send = () => this.#apply(channel, answered());
    if (!help) return send();
    const name = this.board.shown(`#${channel}`);
    const texts = { title: say('saveQuestion', { name }), help, button: say('save') };
    question({ ...texts, details, send, focusesCancel: true, isDestructive: true });
    // The form lost the focus while it waited for the preview. `attempt` gives the focus back when this
    // function returns, which works only once the question has closed.
    await new Promise((resolve) => find('question').addEventListener('close', resolve, { once: true }));
  }

  async #apply(channel, changes) {
    for (const change of changes) {
      await this.#set(channel, change);
      if (!this.#shows(channel) || !['anuncios', 'fios'].includes(change.setting)) continue;
      for (const radio of find('settings-kind').elements) radio.defaultChecked = radio.checked; // the next change may be refused
    }
    if (!this.#shows(channel)) return;
    if (this.dialog.querySelector('.secret')) toast(sayOfModeration('saved')); // a new webhook's URL must stay
    else this.close();
  }

  async #set(channel, fields) {
    await write('set', { user: this.board.user, channel, ...fields });
    await this.topic.load();
  }
}
