// @ts-check
// The push entries of the avatar menu: the switch, "Send a test", and the explanation where push can't work.

import { Refused, Unavailable, insist, write } from '../../api/ask.js';
import { element, find } from '../../basics/dom.js';
import { isShared } from '../../basics/shared-computer.js';
import { onChange } from '../../basics/storage.js';
import { addToMenu } from '../../widgets/menu.js';
import { followNotifications } from './notifications.js';
import { obstacleTo } from './obstacle.js';
import { say } from './sentences.js';
import { hasPushApi, isPushOn, subscribe, unsubscribe } from './subscription.js';

/** Only Safari on iOS and iPadOS has `standalone` together with a touch screen. Other browsers there say iPhone or iPad. */
const isIosBrowser = !matchMedia('(display-mode: standalone)').matches
  && (/iPhone|iPad/.test(navigator.userAgent) || ('standalone' in navigator && navigator.maxTouchPoints > 0));

/** Whether adding the page to the home screen is what makes push available here. */
export const needsHomeScreen = isSecureContext && isIosBrowser && !hasPushApi;

/**
 * Returns the sentence for an expected failure, and throws any other.
 * @param {unknown} error
 */
function explain(error) {
  if (error instanceof Refused) return error.message;
  if (error instanceof Unavailable) return say('unavailable');
  if (error instanceof DOMException || error instanceof TypeError) return say('browserFailed');
  throw error;
}

class PushMenu {
  /** @param {string} user */
  constructor(user) {
    this.user = user;
    /** @type {string | null | undefined} The id of this browser's token; null without a password; undefined until the board has answered. */
    this.token = undefined;
    this.isBusy = false;
    this.outcome = '';
    this.toggle = element('button', { type: 'button', id: 'push-switch', role: 'switch', 'aria-describedby': 'push-hint' }, say('switch'));
    this.test = element('button', { type: 'button', id: 'push-test', 'data-keep-open': '' }, say('test'));
    this.hint = element('p', { id: 'push-hint', className: 'muted', role: 'status' });
    this.toggle.onclick = () => this.obstacle() || this.run(() => (isPushOn(user) ? this.switchOff() : this.switchOn()));
    this.test.onclick = () => this.run(() => this.sendTest());
  }

  obstacle() {
    if (isShared()) return 'shared';
    const isBlocked = hasPushApi && Notification.permission === 'denied';
    return obstacleTo({ isSecure: isSecureContext, hasPushApi, isIosBrowser, hasPassword: this.token !== null, isBlocked });
  }

  render() {
    const obstacle = this.obstacle();
    const isOn = !obstacle && isPushOn(this.user);
    this.toggle.setAttribute('aria-checked', String(isOn));
    this.toggle.setAttribute('aria-disabled', String(Boolean(obstacle))); // unlike `disabled`, this lets screen readers reach the hint
    this.toggle.style.opacity = obstacle ? '0.6' : '';
    this.test.hidden = !isOn;
    this.hint.textContent = obstacle ? say(obstacle) : this.outcome || (isOn ? '' : say('off'));
    // The button for notifications from an open tab asks for the same permission.
    if (!obstacle && this.token) /** @type {HTMLElement} */ (find('notify')).hidden = true;
  }

  /** @param {() => Promise<string | void>} action Returns a sentence to show, if any. */
  async run(action) {
    if (this.isBusy) return;
    this.isBusy = true;
    try {
      this.outcome = (await action()) ?? '';
    } catch (error) {
      this.outcome = explain(error);
    } finally {
      this.isBusy = false;
      this.render();
    }
  }

  async switchOn() {
    // This comes first, because Safari asks only in direct response to a tap.
    if ((await Notification.requestPermission()) === 'granted') await subscribe(this.user);
  }

  async switchOff() {
    await unsubscribe(this.user);
    await write('push', { user: this.user, subscription: null });
  }

  async sendTest() {
    this.hint.textContent = say('sending');
    await subscribe(this.user);
    const { http_status: status, detail } = await write('test_push', { user: this.user });
    if (status >= 200 && status < 300) return say('sent');
    if (status === 0) return detail ? say('unreachable', { detail }) : say('slow');
    if (status !== 404 && status !== 410) return say('refused', { detail: `${status} ${detail}`.trim() });
    await unsubscribe(this.user);
    return say('expired');
  }

  /**
   * Stores the subscription again when the page starts, since browsers renew it, and after a change of password, since it ends with its token.
   * @param {Record<string, {este?: boolean}>} tokens
   */
  async updateToken(tokens) {
    const token = Object.keys(tokens).find((id) => tokens[id].este) ?? null;
    if (token === this.token) return;
    this.token = token;
    this.render();
    if (token && isPushOn(this.user)) await this.run(async () => void (await insist(() => subscribe(this.user))));
  }
}

/**
 * @param {string} user
 * @param {import('../account/account.js').Account} account
 */
export function offerPush(user, account) {
  const menu = new PushMenu(user);
  addToMenu('preferences', menu.toggle, menu.test, menu.hint);
  menu.render();
  account.onChange(() => menu.updateToken(account.board.settings.ficha ?? {}));
  onChange(() => menu.render());
  find('my-menu')?.addEventListener('opened', () => menu.render()); // the permission may have changed
  if (hasPushApi) followNotifications(user);
}
