// @ts-check
// Lists, creates and revokes a channel's webhooks. See docs/using/webhooks.md.

import { Refused, random, read } from '../../api/ask.js';
import { writeOnce } from '../../api/write-once.js';
import { element, row } from '../../basics/dom.js';
import { dateFormatter, language, wanted } from '../../basics/locale.js';
import { publicUrl } from '../../basics/page-url.js';
import { sentenceTable } from '../../basics/sentence-table.js';
import { fold } from '../../basics/text.js';
import { displayName, namesOf } from '../../model/names/directory.js';
import { findPeople } from '../../state/people-requests.js';
import { question, reason } from '../../widgets/question.js';
import { secretBox } from '../../widgets/secret.js';
import { say } from './sentences.js';

const day = dateFormatter(wanted, { dateStyle: 'medium' });

const sayStep = sentenceTable({
  forge: 'In GitHub, GitLab, Gitea or Forgejo, open the repository’s Settings → Webhooks, add this URL, and select all events. This channel then sees titles and commit messages, even of a private repository.',
  language: 'For their posts in your language, append this to the URL:',
  others: 'In other programs, choose Slack, and enter this URL.',
});

/** @returns {HTMLElement[]} What to do with a new URL. */
function steps() {
  const [code] = language.split('-');
  const query = element('code', { dir: 'ltr' }, `?lang=${code}`);
  const translated = code === 'en' ? [] : [' ', sayStep('language'), ' ', query];
  return [element('p', {}, sayStep('forge'), ...translated), element('p', {}, sayStep('others'))];
}

export class Webhooks {
  #channel = '';
  #list = element('ul', { className: 'rows' });
  #name = element('input', { required: true, dir: 'auto', autocomplete: 'off', placeholder: say('webhookName'), 'aria-label': say('webhookName') });
  #create = element('button', {}, say('create'));
  /** @type {Map<string, {channel: string, box: HTMLElement}>} The new webhooks' URLs, by id. */
  #urls = new Map();
  #secret = element('div');
  /** They move to the newest URL. */
  #steps = steps();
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
    this.#channel = channel;
    this.#list.replaceChildren();
    this.#showUrls();
    if (channel) this.#report(() => this.#load());
  }

  /** A URL is a credential, so it doesn't stay in the page. */
  close() {
    this.#urls.clear();
    this.show('');
  }

  #showUrls() {
    const urls = [...this.#urls.values()];
    // Those of other channels stay in the dialog, so that closing it asks about them too.
    for (const { channel, box } of urls) box.hidden = channel !== this.#channel;
    this.#secret.replaceChildren(...urls.map(({ box }) => box));
  }

  /** @param {() => Promise<void>} job */
  async #report(job) {
    this.#problem.textContent = '';
    await job().catch((error) => (this.#problem.textContent = reason(error)));
  }

  async #load() {
    const channel = this.#channel;
    const { webhooks, protected: protectedIds = [] } = await read('webhooks', { channel });
    if (channel !== this.#channel) return;
    this.#list.replaceChildren(...webhooks.map((webhook) => this.#row(webhook, !protectedIds.includes(webhook.id))));
  }

  /**
   * @param {Replies.Webhook} webhook
   * @param {boolean} mayRevoke
   */
  #row({ id, name, creator, created }, mayRevoke) {
    const channel = this.#channel;
    const revoke = async () => {
      await writeOnce('revoke_webhook', { user: this.board.user, channel, webhook: id });
      this.#urls.delete(id);
      this.#showUrls();
      if (channel === this.#channel) await this.#load();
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
    if (!mayRevoke) return row(name, detail);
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
    const request = { user: this.board.user, channel, name };
    const { webhook: id, key } = await writeOnce('create_webhook', request, `bib_${random(16)}`);
    const url = new URL(`hooks/${[channel, name, key].map(encodeURIComponent).join('/')}`, publicUrl());
    const box = secretBox(say('address', { name }), url.href, ...this.#steps);
    this.#urls.set(id, { channel, box });
    if (channel !== this.#channel) return;
    this.#name.value = '';
    this.#showUrls();
    box.querySelector('input')?.focus();
    await this.#load();
    box.scrollIntoView({ block: 'nearest' }); // The new row has pushed it down.
  }
}
