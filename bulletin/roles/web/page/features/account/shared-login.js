// @ts-check
// Extends a shared computer's login while somebody uses the page, and ends it when nobody does.

import { ignoreRefusal, insist, write } from '../../api/ask.js';
import { coalesced } from '../../basics/coalesced.js';
import { element } from '../../basics/dom.js';
import { idleMsLeft, lastInput, recordInput } from '../../basics/shared-computer.js';
import { panel } from '../../widgets/panel.js';
import { say } from './sentences.js';

const CHECK_INTERVAL_MS = 5000;
const WARNING_MS = 2 * 60_000;
const EXTENSION_INTERVAL_MS = 5 * 60_000;

/**
 * @param {import('./account.js').Account} account
 * @param {() => void} logOut
 */
export function logOutWhenIdle(account, logOut) {
  const stay = element('button', { type: 'button', onclick: () => warning.close() }, say('stayLoggedIn'));
  const warning = panel('idle', say('idleTitle'), element('p', {}, say('idleHelp')), element('footer', {}, stay));
  const { user } = account.board;
  const extend = coalesced(() => insist(() => write('extend_login', { user })).catch(ignoreRefusal));
  let extendedFor = 0;
  let hasEnded = false;

  const check = () => {
    if (hasEnded) return;
    hasEnded = idleMsLeft() <= 0;
    if (hasEnded) return logOut();
    if (idleMsLeft() > WARNING_MS) warning.close();
    else if (!warning.open) warning.showModal();
    if (account.proven && Math.abs(lastInput() - extendedFor) >= EXTENSION_INTERVAL_MS) {
      extendedFor = lastInput();
      extend();
    }
  };
  const onInput = () => {
    if (idleMsLeft() <= 0) check(); // Timers stop during sleep, and whoever wakes the computer may be a stranger.
    else if (Date.now() - lastInput() > CHECK_INTERVAL_MS) recordInput();
  };
  // Nobody is there to confirm the reload that revokes the token.
  addEventListener('beforeunload', (event) => hasEnded && event.stopImmediatePropagation(), true);
  setInterval(check, CHECK_INTERVAL_MS);
  document.addEventListener('visibilitychange', check);
  for (const type of ['pointerdown', 'click', 'keydown', 'input', 'wheel']) {
    addEventListener(type, onInput, { capture: true, passive: true });
  }
}

/** Keeps the browser from saving the contents of text fields, as it does to restore a closed tab. */
export function disableFormHistory() {
  const disable = () => {
    for (const field of document.querySelectorAll(':is(input, textarea):not([autocomplete])')) {
      field.setAttribute('autocomplete', 'off');
    }
  };
  disable();
  addEventListener('focusin', disable, true); // Dialogs add their fields later.
}
