// @ts-check
// The administrators' dialog: tabs for people, classes, invitations, the board's settings and the audit log.

import { write } from '../../api/ask.js';
import { find } from '../../basics/dom.js';
import { hasClasses } from '../../model/names/teachers.js';
import { boardName } from '../../widgets/board-name.js';
import { openSpace } from '../../widgets/space-buttons.js';
import { TabbedDialog } from '../../widgets/tabbed-dialog.js';
import { say as sayOfClasses } from '../classes/sentences.js';
import { classesTab } from '../classes/tab.js';
import { auditTab } from './audit-tab.js';
import { boardTab } from './board-tab.js';
import { inviteTab } from './invite-tab.js';
import { peopleTab } from './people-tab.js';
import { personView } from './person-view.js';
import { say } from './sentences.js';

/** @typedef {import('../../widgets/tabbed-dialog.js').View} View */

const TABS = { people: peopleTab, classes: classesTab, invite: inviteTab, board: boardTab, audit: auditTab };
/** @typedef {keyof typeof TABS} Tab */
/** @typedef {Tab | 'withoutTeacher'} Page A tab, or the classes that need a teacher. */
const TAB_NAMES = /** @type {Tab[]} */ (Object.keys(TABS));

/** @param {Tab} tab */
const labelOf = (tab) =>
  (tab === 'classes' ? sayOfClasses(hasClasses() ? 'classes' : 'spaces') : say(`${tab}Tab`));

/** @extends {TabbedDialog<Tab>} */
export class AdminDialog extends TabbedDialog {
  #runningBatches = 0;

  /**
   * @param {import('../account/account.js').Account} account
   * @param {() => unknown} refresh Reloads the account, the channels and the people.
   */
  constructor(account, refresh) {
    super('admin', TAB_NAMES.map((tab) => [tab, labelOf(tab)]), (tab) => TABS[tab](this), boardName);
    this.account = account;
    this.refresh = refresh;
    /** @type {string} */
    this.user = account.board.user;
    account.onChange(() => {
      if (!account.administers) this.dialog.close();
      else if (!this.#runningBatches) this.reload();
    });
    // A card in a roster can open a private conversation, which this dialog would cover.
    addEventListener('hashchange', () => location.hash.startsWith('#@') && this.dialog.close());
  }

  reload() {
    const label = labelOf('classes'); // the board's purpose may have changed
    if (this.tabs.get('classes').textContent !== label) this.tabs.get('classes').textContent = label;
    return super.reload();
  }

  /** @param {() => Promise<unknown>} batch The tab is reloaded at its end, and not after each change. */
  async withoutReloads(batch) {
    this.#runningBatches += 1;
    try {
      await batch();
    } finally {
      this.#runningBatches -= 1;
      this.reload();
    }
  }

  /** @param {string} space Its dialog opens above this one. */
  async openRoster(space) {
    await openSpace(space);
    find('space')?.addEventListener('close', () => this.reload(), { once: true });
  }

  /**
   * @param {Page} tab
   * @param {Replies.Profile} [person] Shown in place of the list of people.
   */
  open(tab, person) {
    // A roster may be above this dialog.
    if (this.dialog.open) /** @type {HTMLDialogElement | null} */ (find('space'))?.close();
    if (tab === 'withoutTeacher') this.select('classes', classesTab(this, 'needy'));
    else this.select(tab, person && personView(this, person, () => this.open(tab)));
  }

  /**
   * Changes a setting of the board. The value null removes it.
   * @param {SettingName} setting
   * @param {string | number | boolean | null} value
   * @param {string} [which] The user whom it concerns.
   */
  async set(setting, value, which) {
    await write('set', { user: this.user, setting, which, value });
    this.refresh();
  }
}
