// @ts-check
// Lists, creates and revokes a channel's webhooks. See docs/using/webhooks.md.

import { Refused, random, read, write } from '../../api/ask.js';
import { copy, element, row } from '../../basics/dom.js';
import { dateFormatter, wanted } from '../../basics/locale.js';
import { publicUrl } from '../../basics/page-url.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { fold } from '../../basics/text.js';
import { displayName, namesOf } from '../../model/names/directory.js';
import { findPeople } from '../../state/people-requests.js';
import { question, reason } from '../../widgets/question.js';
import { say } from './sentences.js';

const day = dateFormatter(wanted, { dateStyle: 'medium' });

export class Webhooks {
  #channel = '';
  #list = element('ul', { className: 'rows' });
  #name = element('input', { required: true, dir: 'auto', autocomplete: 'off', placeholder: say('webhookName'), 'aria-label': say('webhookName') });
  #create = element('button', {}, say('create'));
  #secret = element('div', { className: 'secret' });
  #problem = element('p', { className: 'error', role: 'alert' });
  section = element('form', { id: 'webhooks', hidden: true },
    element('h3', {}, say('webhooks')),
    element('p', { className: 'muted facts' }, say('webhooksHelp')),
    this.#list, this.#secret, element('div', { className: 'add' }, this.#name, this.#create), this.#problem);

  /** @param {import('../../state/store.js').Store} board */
  constructor(board) {
    this.board = board;
    this.section.onsubmit = async (/** @type {Event} */ event) => {
      event.preventDefault();
      this.#create.disabled = true;
      await this.#report(() => this.#add(this.#name.value.trim()));
      if (this.#problem.textContent) this.#problem.scrollIntoView({ block: 'nearest' });
      this.#create.disabled = false;
    };
  }

  /** @param {string} channel Empty if this person may not manage webhooks. */
  show(channel) {
    this.section.hidden = !channel;
    if (channel === this.#channel) return;
    this.close();
    this.#channel = channel;
    if (channel) this.#report(() => this.#load());
  }

  /** A URL is a credential, so it doesn't stay in the page. */
  close() {
    this.#channel = '';
    this.#secret.replaceChildren();
    this.#list.replaceChildren();
  }

  /** @param {() => Promise<void>} job */
  async #report(job) {
    this.#problem.textContent = '';
    await job().catch((error) => (this.#problem.textContent = reason(error)));
  }

  async #load() {
    const channel = this.#channel;
    const { webhooks } = await read('webhooks', { channel });
    if (channel === this.#channel) this.#list.replaceChildren(...webhooks.map((webhook) => this.#row(webhook)));
  }

  /** @param {Replies.Webhook} webhook */
  #row({ id, name, creator, created }) {
    const channel = this.#channel;
    const revoke = async () => {
      await write('revoke_webhook', { user: this.board.user, channel, webhook: id });
      if (channel !== this.#channel) return;
      this.#secret.replaceChildren();
      await this.#load();
    };
    const onclick = () =>
      question({
        title: say('revokeQuestion', { name }),
        help: say('revokeHelp'),
        button: say('revoke'),
        isDestructive: true,
        send: revoke,
      });
    const detail = say(creator ? 'createdBy' : 'created', { name: displayName(creator), time: day.format(created * 1000) });
    return row(name, detail, element('button', { type: 'button', className: 'plain danger',
      'aria-label': say('revokeWhich', { name }), onclick }, say('revoke')));
  }

  /** @param {string} name */
  async #add(name) {
    // The board would let a webhook take over a name that has no password, and lock its owner out.
    await findPeople(this.board, { called: name });
    const taken = [...this.board.people].flatMap(namesOf).find((each) => fold(each) === fold(name));
    if (taken) throw new Refused({ description: say('nameTaken', { name: taken }) });
    const channel = this.#channel;
    const key = `bib_${random(16)}`;
    await write('create_webhook', { user: this.board.user, channel, name, key });
    if (channel !== this.#channel) return;
    this.#name.value = '';
    this.#showAddress(name, new URL(`hooks/${[channel, name, key].map(encodeURIComponent).join('/')}`, publicUrl()).href);
    await this.#load();
  }

  /**
   * @param {string} name
   * @param {string} url
   */
  #showAddress(name, url) {
    const field = element('input', { id: 'webhook-url', value: url, readOnly: true, onfocus: () => field.select() });
    const button = element('button', { type: 'button' }, say('copy'));
    button.onclick = () => (button.textContent = sayCommon(copy(url) ? 'copied' : 'notCopied'));
    this.#secret.replaceChildren(element('label', { htmlFor: field.id }, say('address', { name })), element('div', { className: 'add' }, field, button));
    field.focus();
  }
}
