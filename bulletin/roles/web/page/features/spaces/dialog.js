// @ts-check
// A space's dialog: its roster, its join links and its settings.

import { read, write } from '../../api/ask.js';
import { element, find } from '../../basics/dom.js';
import { say as sayCommon } from '../../basics/sentences.js';
import { spread } from '../../basics/spread.js';
import { loadNames } from '../../model/names/directory.js';
import { readable } from '../../model/names/readable.js';
import { ignoreFailure } from '../../state/people-requests.js';
import { lastTeacherWarning } from '../../widgets/last-teacher.js';
import { fetchLostWebhooks, webhookOffer } from '../../widgets/lost-webhooks.js';
import { question } from '../../widgets/question.js';
import { TabbedDialog } from '../../widgets/tabbed-dialog.js';
import { invitations } from '../admin/invite-tab.js';
import { createLink } from '../admin/share.js';
import { Roster } from '../channels/roster.js';
import { removalTexts } from '../person/moderation.js';
import { openCard } from '../person/person-card.js';
import { askForSpace } from './create.js';
import { settingsFromOutside } from './outsider.js';
import { say } from './sentences.js';
import { settingsTab } from './settings-tab.js';

const TABS = /** @type {const} */ (['members', 'links', 'settings']);

/** @extends {TabbedDialog<typeof TABS[number]>} */
export class SpaceDialog extends TabbedDialog {
  /** The space's first channel, which has its name and its roster. */
  channel = '';
  /** @type {ChannelSettings} */
  settings = {};
  listsAll = false;
  #wasOpenedFromOutside = false;
  #reloadSoon = spread(() => this.reload());

  /** @param {import('./open.js').Host} host */
  constructor(host) {
    const { board } = host;
    const views = {
      members: () => this.#membersTab(), links: () => this.#linksTab(), settings: () => settingsTab(this),
    };
    super('space', TABS.map((tab) => [tab, say(tab)]), (tab) => views[tab](),
      () => this.#titleOf(this.channel));
    this.host = host;
    this.user = board.user;
    const shows = (/** @type {string} */ channel) => this.dialog.open && channel === this.channel;
    this.roster = new Roster({ board, source: this, shows }, 'space-');
    board.onChange((change) => this.dialog.open && this.#follow(change));
    this.dialog.addEventListener('click', (event) => {
      const user = /** @type {Element} */ (event.target).closest('.person')?.getAttribute('data-user');
      if (!user) return;
      event.stopPropagation(); // the page's own handler would offer to moderate the open channel instead
      // An outsider doesn't know who is muted, so the card offers no moderation.
      const outside = { channel: '', settings: this.settings, owns: false, moderates: false };
      openCard(user, false, board, this.#isOutsider ? outside : this);
    });
    // The card can open a private conversation, which this dialog and the drawer would cover.
    addEventListener('hashchange', () => {
      if (!this.dialog.open || !location.hash.startsWith('#@')) return;
      this.dialog.close();
      find('curtain')?.click();
    });
  }

  get #isOutsider() {
    const { settings, spaces } = this.host.board;
    return Boolean(settings.administrador) && !spaces.has(this.channel);
  }

  /** @param {string} space */
  #titleOf(space) {
    const title = this.#isOutsider && space === this.channel && this.settings.titulo_espaco;
    return title ? readable(title) : this.host.board.spaceTitle(space);
  }

  get owns() {
    return Boolean(this.host.board.settings.administrador) || this.settings.papel?.[this.user] === 'dono';
  }

  get moderates() {
    return this.owns || this.settings.papel?.[this.user] === 'moderador';
  }

  /**
   * @param {string} space
   * @param {typeof TABS[number]} tab
   */
  open(space, tab = 'members') {
    this.#switchTo(space, tab);
    this.select(tab);
  }

  load = () => this.reload();

  /** @param {import('../../widgets/tabbed-dialog.js').View} view It is loaded after the space's settings. */
  show(view) {
    const { channel } = this;
    const load = async () => {
      const settings = this.#isOutsider ? await settingsFromOutside(this.user, channel)
        : (await read('settings', { channel, brief: !this.listsAll })).settings;
      await loadNames(Object.keys(settings.papel ?? {})); // else the rows would be sorted twice
      if (channel !== this.channel) return;
      this.settings = settings;
      this.showTitle();
      this.tabs.get('links').hidden = !this.moderates;
      this.tabs.get('settings').hidden = !this.owns || this.#isOutsider;
      if (this.dialog.querySelector('[role=tab][aria-selected=true][hidden]')) this.select('members');
      else await view.load();
    };
    return super.show({ content: view.content, load });
  }

  askToCreate() {
    askForSpace(this.host, (space) => this.open(space, 'links'));
  }

  /**
   * Also offers to replace the join links, with which the people could return under another name.
   * @param {string} space
   * @param {string[]} people
   */
  async askToRemove(space, people) {
    const { user, host: { board } } = this;
    const [reply, shown, warning, lost] = await Promise.all([
      read('links', { space }).catch(ignoreFailure),
      board.spaces.has(space) ? read('settings', { channel: space, brief: true }).catch(ignoreFailure) : null,
      lastTeacherWarning(user, people, space),
      fetchLostWebhooks(people, space),
    ]);
    const isArchived = board.spaces.has(space) ? board.archived.has(space) : this.settings.arquivado;
    const hasLinks = reply?.links.length !== 0 && !isArchived;
    const mayReplace = hasLinks && !board.isRestricted;
    const replaces = element('input', { type: 'checkbox', id: 'replace-link', checked: mayReplace });
    const isOne = people.length === 1;
    const webhooks = webhookOffer(lost, isOne ? people[0] : undefined);
    const send = async () => {
      for (const which of people) {
        await write('set', { user, channel: space, setting: 'papel', which, value: null, ...webhooks.fields() });
      }
      if (!replaces.checked) return this.reload();
      // As an administrator's own, the new link would be able to do more than a teacher's.
      const old = board.settings.administrador ? (await read('links', { space })).links : [];
      const like = (old.find((each) => each.creates_accounts) ?? old[0])?.id;
      const link = await createLink(this, { kind: 'join', space, replace: true, like });
      replaces.closest('dialog')?.close();
      // Reopening the dialog for the same space would make its roster forget the people chosen to be added.
      if (!this.dialog.open || space !== this.channel) this.#switchTo(space, 'links');
      const view = this.#linksTab();
      this.select('links', view);
      await this.attempt(() => view.share(link));
    };
    const { title, list } = removalTexts(people, this.#titleOf(space));
    const offer = element('label', { className: 'tick' }, replaces, say(isOne ? 'replaceLink' : 'replaceLinkForSeveral'));
    question({
      title,
      help: say(isOne ? 'removeHelp' : 'removeSeveralHelp')
        + (shown?.settings.silencio_oculto ? `\n\n${sayCommon('removalIdentifies')}` : ''),
      details: [...list, ...warning, ...webhooks.details, ...(mayReplace ? [offer] : [])],
      button: sayCommon('remove'),
      isDestructive: true,
      send,
    });
  }

  /**
   * @param {string} space
   * @param {string} tab The others stay hidden until the user's role is known.
   */
  #switchTo(space, tab) {
    Object.assign(this, { channel: space, settings: {}, listsAll: false });
    this.#wasOpenedFromOutside = this.#isOutsider;
    this.roster.reset();
    for (const [name, button] of this.tabs) button.hidden = name !== tab && name !== 'members';
  }

  /** @param {Change} change */
  #follow(change) {
    const { event } = change;
    const staysOutside = this.#wasOpenedFromOutside && this.#isOutsider;
    if (!this.host.board.spaces.has(this.channel) && !staysOutside) this.dialog.close();
    else if (event === 'names' || event === 'people') this.#showRoster();
    else if (['loaded', 'settings'].includes(event) || (event === 'channel' && change.channel === this.channel)) {
      if (this.listsAll) this.#reloadSoon();
      else this.reload();
    }
  }

  #showRoster() {
    this.roster.show();
    if (this.#isOutsider) this.roster.muted.hidden = true;
  }

  #membersTab() {
    const content = element('div', { hidden: true }, ...this.roster.forms);
    const load = async () => {
      this.#showRoster();
      content.hidden = false;
    };
    return { content, load };
  }

  #linksTab() {
    const view = invitations(this, this.host.board, { space: this.channel });
    const caution = element('p', { className: 'caution' });
    const [help, controls] = view.content.children;
    view.content.prepend(caution);
    const load = async () => {
      const { politica: policy, administrador: administers, convida: mayInvite } = this.host.board.settings;
      const isArchived = Boolean(this.settings.arquivado);
      const createsAccounts = policy !== 'convite' || administers || mayInvite;
      const { isRestricted } = this.host.board;
      const limit = isRestricted ? say('onlyTeachersInvite') : createsAccounts ? '' : say('onlyAccounts');
      caution.textContent = isArchived ? say('linksStopped') : limit;
      help.hidden = controls.hidden = isRestricted;
      view.content.querySelector('#create-invitation').disabled = isArchived;
      await view.load();
    };
    return { ...view, load };
  }
}
