// @ts-check
// The administrators' dialog: one tab for each of people, invitations, the board's settings and the audit log.

import { write } from '../../api/ask.js';
import { coalesced } from '../../basics/coalesced.js';
import { element } from '../../basics/dom.js';
import { itemForKey } from '../../widgets/arrows.js';
import { boardName } from '../../widgets/board-name.js';
import { panel } from '../../widgets/panel.js';
import { reason } from '../../widgets/question.js';
import { auditTab } from './audit-tab.js';
import { boardTab } from './board-tab.js';
import { inviteTab } from './invite-tab.js';
import { peopleTab } from './people-tab.js';
import { personView } from './person-view.js';
import { say } from './sentences.js';

/**
 * The content of a tab. It is rebuilt whenever the tab is opened.
 * @typedef {object} View
 * @property {HTMLElement} content
 * @property {() => Promise<void>} load Fetches what it shows: at first, and after every change on the board.
 */

const TABS = { people: peopleTab, invite: inviteTab, board: boardTab, audit: auditTab };
/** @typedef {keyof typeof TABS} Tab */
const TAB_NAMES = /** @type {Tab[]} */ (Object.keys(TABS));

export class AdminDialog {
  /** @type {View | null} */
  #view = null;
  #load = coalesced(async () => this.#view?.load().catch((error) => this.#report(error)));
  #isBusy = false;
  #panel = element('div', { id: 'admin-panel', role: 'tabpanel', tabIndex: 0 });
  #problem = element('p', { className: 'error', role: 'alert' });
  #tabs = TAB_NAMES.map((tab) =>
    element('button', { type: 'button', id: `tab-${tab}`, className: 'plain', role: 'tab', 'aria-controls': 'admin-panel', onclick: () => this.open(tab) }, say(`${tab}Tab`)));
  #dialog = panel('admin', '',
    element('div', { role: 'tablist', 'aria-labelledby': 'admin-title', onkeydown: (/** @type {KeyboardEvent} */ event) => this.#onTabKey(event) }, ...this.#tabs),
    this.#problem,
    this.#panel);

  /**
   * @param {import('../account/account.js').Account} account
   * @param {() => unknown} refresh Reloads the account, the channels and the people.
   */
  constructor(account, refresh) {
    this.account = account;
    this.refresh = refresh;
    /** @type {string} */
    this.user = account.board.user;
    this.#dialog.onclose = () => {
      if (this.#dialog.open) return; // the event is late, and the dialog has been opened again
      this.#view = null;
      this.#panel.replaceChildren(); // links are secrets, and don't stay in the page
    };
    account.onChange(() => (account.administers ? this.reload() : this.#dialog.close()));
  }

  /**
   * @param {Tab} tab
   * @param {import('./people.js').Person} [person] Shown in place of the list of people.
   */
  open(tab, person) {
    const chosen = this.#tabs[TAB_NAMES.indexOf(tab)];
    for (const button of this.#tabs) {
      button.setAttribute('aria-selected', button === chosen);
      button.tabIndex = button === chosen ? 0 : -1;
    }
    this.#panel.setAttribute('aria-labelledby', chosen.id);
    if (!this.#dialog.open) this.#dialog.showModal();
    chosen.focus();
    this.show(person ? personView(this, person, () => this.open(tab)) : TABS[tab](this));
  }

  /**
   * Replaces the open tab's content.
   * @param {View} view
   */
  show(view) {
    this.#view = view;
    this.#problem.textContent = '';
    this.#panel.replaceChildren(view.content);
    this.#panel.scrollTop = 0;
    return this.reload();
  }

  /** Loads one at a time, so that an older answer never replaces a newer one. */
  reload() {
    this.#dialog.querySelector('h2')?.replaceChildren(element('bdi', {}, boardName()));
    return this.#load();
  }

  /**
   * Runs what a button does, and then reloads the tab. A refusal is shown above the tab. A second click meanwhile is ignored.
   * @param {() => Promise<unknown>} action
   */
  async attempt(action) {
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#problem.textContent = '';
    try {
      await action();
      await this.reload();
    } catch (error) {
      this.#report(error);
    } finally {
      this.#isBusy = false;
    }
  }

  /**
   * Changes a setting of the board. The value null removes it.
   * @param {string} setting
   * @param {string | number | boolean | null} value
   * @param {string} [which] The user whom it concerns.
   */
  async set(setting, value, which) {
    await write('set', { user: this.user, setting, which, value });
    this.refresh();
  }

  /** @param {unknown} error */
  #report(error) {
    this.#problem.textContent = reason(error);
  }

  /** @param {KeyboardEvent} event */
  #onTabKey(event) {
    const tab = itemForKey(event.key, TAB_NAMES, this.#tabs.indexOf(event.target), 'horizontal');
    if (!tab) return;
    event.preventDefault();
    this.open(tab);
  }
}
