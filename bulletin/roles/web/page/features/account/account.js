// What the board keeps of this person for all devices: a password, and settings.

import { Refused, blockedAsOutage, read, write } from '../../api/ask.js';
import { enter, objection } from '../../api/passwords.js';
import { find } from '../../basics/dom.js';
import { setPageUrl } from '../../basics/page-url.js';
import { say } from '../../basics/sentences.js';
import { isShared, wantsShared } from '../../basics/shared-computer.js';
import { keepsCookies, local } from '../../basics/storage.js';
import { showBoardName } from '../../widgets/board-name.js';
import { showPrivacyLink } from '../../widgets/privacy-link.js';
import { orOfferReload } from '../../widgets/lazy.js';
import { panel, showOnce } from '../../widgets/panel.js';
import { question } from '../../widgets/question.js';
import { toast } from '../../widgets/toast.js';
import { devices } from './devices.js';

/** What the person's list of devices calls this browser. */
export const device = () => `${say('browser')} ${navigator.userAgentData?.platform ?? navigator.platform}`.trim().slice(0, 60);

/** The fields that describe this browser in a login. */
export const loginFields = (shared = wantsShared()) => ({ device: device(), ...(shared && { shared }) });

/** A cookie proves a name that has a password. */
export function requireCookies() {
  if (!keepsCookies()) throw new Refused({ description: say('needsCookies') });
}

/** Revokes the token in this browser's cookie for a user. Returns whether there was one. */
export async function endLogin(user) {
  try {
    const { settings } = await read('settings', { user }).catch(blockedAsOutage);
    const [token] = Object.entries(settings.ficha ?? {}).find(([, { este: mine }]) => mine) ?? [];
    if (token) await write('set', { user, setting: 'ficha', which: token }).catch(blockedAsOutage);
    return Boolean(token);
  } catch (error) {
    if (!(error instanceof Refused)) throw error; // it has ended already
    return false;
  }
}

/** Ends what proves the names of people who have left this browser, so that nobody else can use them here. */
export async function endLogins() {
  for (const key of local.keys('leaving/')) {
    await endLogin(key.slice('leaving/'.length));
    local.remove(key);
  }
}

export class Account {
  /** loginChanged() is called after this browser has got another token. */
  constructor(board, loginChanged) {
    this.board = board;
    this.loginChanged = loginChanged;
    find('devices-open').onclick = () => showOnce(panel('devices', say('devices'), devices(board.user)));
    board.onChange(({ event }) => {
      if (event !== 'settings' && event !== 'board') return;
      find('devices-open').hidden = !board.proven;
      setPageUrl(board.settings.pagina);
      showBoardName(board.settings.nome);
      showPrivacyLink(board.settings.privacidade);
    });
  }

  /** The name has a password, and it was given here. */
  get proven() {
    return this.board.proven;
  }

  get administers() {
    return Boolean(this.board.settings.administrador);
  }

  get policy() {
    return this.board.settings.politica;
  }

  /** The public channels that this person may create. */
  get channelPolicy() {
    return this.administers ? 'todos' : this.board.settings.criar_canais;
  }

  /** listener() is called after every change of the board's people or settings. */
  onChange(listener) {
    this.board.onChange(({ event }) => ['settings', 'board', 'people'].includes(event) && 'politica' in this.board.settings && listener());
  }

  /** Offers to revoke what the user's new password has left valid. */
  async reviewGrants() {
    await (await orOfferReload(import('./take-back.js')))?.reviewGrants(this.board.user);
  }

  /** Gives the name a password, or another one. */
  changePassword(changed) {
    const { user } = this.board;
    const had = this.proven;
    const field = (label, autocomplete) => ({ label: say(label), type: 'password', autocomplete });
    question({
      title: say(had ? 'changePassword' : 'choosePassword'),
      help: say(had ? 'changePasswordHelp' : 'choosePasswordHelp', { name: user }),
      user,
      fields: [
        ...(had ? [field('oldPassword', 'current-password')] : []),
        field('newPassword', 'new-password'),
        field('repeatPassword', 'new-password'),
      ],
      button: say('save'),
      send: async (...typed) => {
        const repeated = typed.pop();
        const chosen = typed.at(-1);
        requireCookies();
        const problem = objection(chosen, repeated);
        if (problem) throw new Refused({ description: problem });
        const passwords = had ? { password: typed[0], new_password: chosen } : { password: chosen };
        await enter({ user, ...passwords, ...loginFields(isShared()) });
        await this.loginChanged();
        changed();
        toast(say('passwordSaved'));
        if (had) this.reviewGrants();
      },
    });
  }
}
