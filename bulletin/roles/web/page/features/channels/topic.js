// What an open channel is about, and who looks after it.

import { Refused, insist, read } from '../../api/ask.js';
import { find } from '../../basics/dom.js';
import { say } from '../../basics/sentences.js';
import { spread } from '../../basics/spread.js';
import { withMarkedNames } from '../../model/formatting/direction.js';
import { withoutMarks } from '../../model/formatting/plain.js';
import { withChannelEvent } from '../../model/channel-settings.js';
import { PINS, placeKey } from '../../model/places.js';
import { involvesGuest } from '../../model/names/guests.js';
import { shownProfile } from '../../model/names/profiles.js';
import { showGuests } from '../../widgets/guests/header.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { openCard } from '../person/open.js';
import { Pins } from '../pins/pins.js';
import { showSpaceButton } from '../../widgets/space-buttons.js';

export class Topic {
  /**
   * changed() is called when it is known who looks after the channel. look(post) shows a post.
   * loaded() gives the posts of the open conversation. openWith(users) opens the conversation with them.
   */
  constructor(board, account, changed, look, loaded, openWith) {
    Object.assign(this, { user: board.user, board, account, changed, openWith });
    this.channel = '';
    this.settings = {};
    this.asked = this.shown = 0;
    this.listsAll = false; // whether the dialog shows all members of a large channel
    this.loadSoon = spread(() => this.load());
    this.pins = new Pins(board.user, find('pinned'), {
      open: look,
      changed: () => this.load(),
      loaded: () => [...((board.isOffline && board.recent.places.get(this.#pinsKey)?.items) || []), ...loaded()],
      keep: (items) => board.isOffline || board.recent.keep(this.#pinsKey, { items }),
    });
    find('settings-open').onclick = () => this.#openDialog();
    find('topic').onclick = async () => {
      if (await this.#openDialog() && !this.settings.topico) this.dialog.edit();
    };
  }

  /** Opens "About this channel", whose scripts are loaded at its first use. Returns whether it did. */
  async #openDialog() {
    const { channel } = this;
    find('composer').inert = !this.dialog; // else a topic that is typed during the download would be posted
    const module = await orOfferReload(import('./settings.js'));
    find('composer').inert = false;
    if (!module || channel !== this.channel) return false;
    this.dialog ??= new module.Settings(this, this.board);
    this.dialog.open();
    return true;
  }

  get #pinsKey() {
    return placeKey(`#${this.channel}`, PINS);
  }

  /** Another conversation: '#geral', or one without a topic. */
  open(name) {
    this.name = name;
    this.channel = name[0] === '#' ? name.slice(1) : '';
    this.settings = {};
    this.listsAll = false;
    this.dialog?.close();
    this.show();
    return this.load();
  }

  async load() {
    const { channel } = this;
    if (!channel) return;
    const asked = ++this.asked;
    this.pushed = {}; // the settings of an event that comes meanwhile, which may be newer than the answer
    try {
      const fields = { channel, brief: !this.listsAll };
      const answer = await insist(() => read('settings', fields), () => channel === this.channel);
      if (!answer || asked < this.shown) return; // an older answer must not come last
      this.shown = asked;
      this.settings = withChannelEvent(answer.settings, this.pushed, this);
      this.show();
    } catch (error) {
      if (!(error instanceof Refused)) throw error; // the posts say so, too
    }
  }

  /** Takes in a change of the store. Events have the settings that are the same for everybody, but not what this person may do. */
  follow({ event, channel, settings, post, streams }) {
    if (event === 'channel' && channel === this.channel && settings) {
      const permissions = () => String([this.settings.privado, this.settings.anuncios, this.settings.arquivado, this.settings.mencao_todos, this.hasOwner, this.settings.silenciado?.[this.user]]);
      const before = permissions();
      this.pushed = settings;
      this.settings = withChannelEvent(this.settings, settings, this);
      if (permissions() !== before) this.load();
      else if (this.listsAll && settings.total_membros) this.loadSoon();
    }
    const allowedAll = this.allowsAll;
    this.allowsAll = Boolean(this.board.settings.fixar_e_chamar);
    if (event === 'board' && this.allowsAll !== allowedAll) this.loadSoon();
    if (event === 'edit') this.pins.revised(post);
    if (event === 'loading') this.isOlderThanLoad = Boolean(this.channel);
    if (event === 'account' || (event === 'loaded' && this.isOlderThanLoad)) this.load();
    if (streams?.includes(this.channel) || (event === 'loaded' && this.isOlderThanLoad)) this.pins.reload();
    if (['settings', 'board', 'channels', 'people', 'names', 'loaded'].includes(event) || (event === 'channel' && channel === this.channel)) this.show(event === 'channel');
  }

  /** Nobody manages a group conversation, not even an administrator. */
  get #isGroup() {
    return this.board.isGroup(`#${this.channel}`);
  }

  get #role() {
    const { proven, administers } = this.account;
    return proven && !this.#isGroup && (administers ? 'dono' : new Map(Object.entries(this.settings.papel ?? {})).get(this.user));
  }

  /** Whether this person may change everything here. */
  get owns() {
    return this.#role === 'dono';
  }

  /** Whether this person may delete what others wrote here, and mute them. */
  get moderates() {
    // Offline, the channel's roles are missing, but the staff must still be able to keep a question waiting.
    return this.owns || this.#role === 'moderador'
      || Boolean(!this.settings.papel && this.board.settings.fios_moderados?.includes(this.channel));
  }

  /** The explanation, if the contact rule or a guest's sight makes the open conversation read-only. */
  get contactNotice() {
    if (!this.board.restrictsContact && !involvesGuest(this.board, this.name)) return undefined;
    this.contactLoading ??= import('../composer/contact-notice.js').then(({ ContactNotice }) => {
      this.contact = new ContactNotice(this.board, this.changed, this.openWith);
      this.changed();
    }, console.warn); // the servers still refuse a post, and say why
    return this.contact?.of(this.name);
  }

  /** Whether this is an announcement channel in which this person can only read and react. */
  get onlyReads() {
    return this.settings.papel
      ? Boolean(this.settings.anuncios) && !this.moderates
      : this.board.isOffline && this.board.announcements.has(this.channel) && !this.moderates;
  }

  get hasOwner() {
    return Object.values(this.settings.papel ?? {}).includes('dono');
  }

  /** Whether this person may say what the channel is about. */
  get describes() {
    return this.moderates || !(this.settings.privado || this.settings.arquivado || this.settings.anuncios || this.hasOwner);
  }

  /** The script for this line is loaded when a private conversation first needs it. */
  #showPartner() {
    const user = this.name?.[0] === '@' ? this.name.slice(1) : '';
    const { about, time_zone: zone, away_until: end } = shownProfile(user);
    if (about || zone || end) {
      this.partnerLoading ??= import('../person/header.js').then((module) => {
        this.partner = module;
        this.#showPartner();
      }, console.warn);
    }
    this.partner?.showPartner(user, () => openCard(user, false, this.board, this));
  }

  show(isEvent = false) {
    const { papel: roles, privado: secret, topico: topic } = this.settings;
    find('private').hidden = !secret || this.#isGroup;
    find('topic').textContent = withMarkedNames(withoutMarks(topic ?? ''))
      || (roles && this.describes ? say('addTopic') : '');
    find('topic').hidden = !find('topic').textContent;
    find('topic').classList.toggle('missing', !topic);
    showSpaceButton(this.board, this.channel);
    this.#showPartner();
    showGuests(this.settings, () => this.#openDialog());
    find('settings-open').hidden = !roles || this.#isGroup;
    if (roles) this.board.setDetails(this.channel, this.settings);
    const copied = this.board.isOffline && !roles && this.board.details.get(this.channel);
    this.pins.follow(this.channel, copied ? { fixados: copied.pins } : this.settings, isEvent);
    this.dialog?.show();
    this.changed();
  }
}
