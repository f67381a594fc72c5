// @ts-check
// Asks for a reload when the session at a login proxy has ended. An installed app has no reload button.

import { onProxyLogin } from '../api/proxies.js';
import { element, find } from '../basics/dom.js';
import { say } from '../basics/sentences.js';

export function watchProxyLogin() {
  const banner = element('div', { id: 'proxy-login', role: 'alert' },
    element('p', {}, `${say('proxyLogin')} ${say('outboxKept')}`),
    element('button', { type: 'button', onclick: () => location.reload() }, say('reloadPage')));
  onProxyLogin((isNeeded) => {
    if (!isNeeded) banner.remove();
    else if (!banner.isConnected) find('unreachable')?.before(banner);
  });
}
