// @ts-check
// Lists, adds and revokes the user's bots. Administrators see everybody's.

import { random, read, write } from '../../api/ask.js';
import { writeOnce } from '../../api/write-once.js';
import { element, row } from '../../basics/dom.js';
import { publicUrl } from '../../basics/page-url.js';
import { displayName } from '../../model/names/directory.js';
import { panel } from '../../widgets/panel.js';
import { question, reason } from '../../widgets/question.js';
import { copyButton, secretBox } from '../../widgets/secret.js';
import { say } from './sentences.js';
import { snippet } from './snippet.js';

async function readBots() {
  /** @type {Replies.Bot[]} */
  const bots = [];
  for (let more = true; more;) {
    const page = await read('bots', { since: bots[bots.length - 1]?.name ?? '' });
    bots.push(...page.bots);
    more = page.more;
  }
  return bots;
}

export class BotsDialog {
  #list = element('ul', { className: 'rows' });
  #name = element('input', {
    id: 'bot-name',
    required: true,
    dir: 'auto',
    autocomplete: 'off',
    placeholder: say('name'),
    'aria-label': say('name'),
  });
  #submit = element('button', {}, say('add'));
  #form = element('form', { hidden: true }, element('div', { className: 'add' }, this.#name, this.#submit));
  #reserved = element('input', { type: 'checkbox', id: 'reserve-bots' });
  #reserve = element('label', { className: 'tick', hidden: true }, this.#reserved, say('reserve'));
  /** @type {Map<string, HTMLElement>} The new tokens' boxes, by bot. */
  #tokens = new Map();
  #secret = element('div');
  #note = element('p', {});
  #problem = element('p', { className: 'error', role: 'alert' });

  /** @param {string} user */
  constructor(user) {
    this.user = user;
    this.#form.onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      this.#change(() => this.#add(this.#name.value.trim().normalize()));
    };
    this.#reserved.onchange = () =>
      this.#change(() => write('set', { user, setting: 'robos_reservados', value: this.#reserved.checked }));
  }

  open() {
    const dialog = panel('bots', say('title'), element('p', { className: 'muted' }, say('help')),
      this.#note, this.#form, this.#problem, this.#secret, this.#list, this.#reserve);
    dialog.onclose = () => dialog.remove(); // a token doesn't stay in the page
    dialog.showModal();
    this.#change(async () => {});
  }

  /** @param {() => Promise<unknown>} job Whatever its outcome, the dialog then shows the board's state. */
  async #change(job) {
    const report = (/** @type {unknown} */ error) => (this.#problem.textContent ||= reason(error));
    this.#problem.textContent = '';
    this.#submit.disabled = true;
    await job().catch(report);
    await this.#load().catch(report);
    this.#submit.disabled = false;
  }

  async #load() {
    const { administrador: administers, robos_reservados: isReserved, visitante: isGuest } =
      (await read('settings')).settings;
    const bots = await readBots();
    const mayAdd = administers || !(isReserved || isGuest);
    this.#note.textContent = mayAdd || isGuest ? '' : say('isReserved');
    this.#form.hidden = !mayAdd;
    this.#reserve.hidden = !administers;
    this.#reserved.checked = isReserved;
    this.#list.replaceChildren(...bots.map((bot) => this.#row(bot, mayAdd)));
  }

  /**
   * @param {Replies.Bot} bot
   * @param {boolean} mayAdd
   */
  #row({ name, owner, revoked }, mayAdd) {
    const send = async () => {
      await writeOnce('revoke_bot', { user: this.user, name });
      this.#tokens.get(name)?.remove();
      await this.#load();
    };
    const label = say(revoked ? 'renew' : 'revoke');
    const onclick = revoked
      ? () => this.#change(() => this.#add(name))
      : () =>
          question({ title: say('revokeQuestion', { name }), help: say('revokeHelp'), button: label, send,
            isDestructive: true });
    const hidden = revoked && !(mayAdd && owner === this.user);
    const button = element('button',
      { type: 'button', className: 'plain', 'aria-label': `${label}: ${name}`, hidden, onclick }, label);
    button.classList.toggle('danger', !revoked);
    return row(name, say(revoked ? 'revoked' : 'ownedBy', { name: displayName(owner) }), button);
  }

  /** @param {string} name */
  async #add(name) {
    const { key } = await writeOnce('add_bot', { user: this.user, name }, `bib_${random(24)}`);
    this.#name.value = '';
    const program = snippet(String(publicUrl()).replace(/\/$/, ''), key);
    const box = secretBox(say('token', { name }), key,
      element('p', {}, say('program')),
      element('pre', { tabIndex: 0, dir: 'ltr' }, program),
      element('div', { className: 'add' }, copyButton(say('copyProgram'), () => `${program}\n`)));
    this.#tokens.get(name)?.remove();
    this.#tokens.set(name, box);
    this.#secret.prepend(box);
    box.querySelector('input')?.focus();
  }
}
