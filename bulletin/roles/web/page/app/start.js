// The start of the page: who is it?

import { Refused, askAs, blockedAsOutage, insist, pause, write } from '../api/ask.js';
import { database } from '../basics/database.js';
import { element, find, ignoreDoubleClicks, refuseBlankFields } from '../basics/dom.js';
import { nextTask } from '../basics/next-task.js';
import { say, translate } from '../basics/sentences.js';
import { applySharedChoice, expireSharedLogin, isShared } from '../basics/shared-computer.js';
import { announceUser, forget, local, onChange, session } from '../basics/storage.js';
import { endLogins } from '../features/account/account.js';
import { startProfile } from '../features/account/profile.js';
import { keepLoginRenewed } from '../features/account/renewal.js';
import { disableFormHistory, logOutWhenIdle } from '../features/account/shared-login.js';
import { offerAdministration } from '../features/admin/menu.js';
import { offerLeftPosts } from '../features/account/left-posts.js';
import { offerBots } from '../features/bots/menu.js';
import { offerEmail } from '../features/email/entries.js';
import { identify } from '../features/entry/entry.js';
import { dropLink, restartOnLinks } from '../features/entry/links.js';
import { logOutOthers } from '../features/entry/other-users.js';
import { showBadges } from '../features/inbox/badges.js';
import { startPasting } from '../features/pasting/paste.js';
import { offerPrivacy } from '../features/privacy/menu.js';
import { offerPush } from '../features/push/menu.js';
import { unsubscribe } from '../features/push/subscription.js';
import { offerSpaces } from '../features/spaces/open.js';
import { offerTrash } from '../features/trash/open.js';
import { arriveFromProvider, offerProviderButton, offerProviderMenu } from '../features/sso/loader.js';
import { startWelcome } from '../features/welcome/welcome.js';
import { findHandlesIn } from '../model/names/handles.js';
import { findTeachersIn } from '../model/names/teachers.js';
import { shareFileLinks } from '../state/file-address.js';
import { isAnybodyKnown, isKnown, markKnown } from '../state/known-users.js';
import { wipeCopy } from '../state/offline/copy.js';
import { savePositions } from '../state/unread/requests.js';
import { closeNotifications, closeOutdatedNotifications, offerNotifications } from '../widgets/attention.js';
import { showBoardName } from '../widgets/board-name.js';
import { offerSound } from '../widgets/chime.js';
import { keepFocus } from '../widgets/focus.js';
import { startKeyboard } from '../widgets/keyboard.js';
import { offerLanguages } from '../widgets/languages.js';
import { startMenu } from '../widgets/menu.js';
import { startOverlays } from '../widgets/overlays.js';
import { keepPhotosCurrent } from '../widgets/people/photos.js';
import { question } from '../widgets/question.js';
import { Chat } from './chat.js';
import { isForNewBuild } from './new-build.js';
import { watchProxyLogin } from './proxy-login.js';

const NAME = 'name';
const AGAIN = 'again';
const LATER = 3000; // ms after which the browser may read what only an installation needs: first come the posts
const SENDING = 2; // seconds that posts have for being sent before the person leaves

let chat = null;

/** Firefox would put what was typed back into the fields, where the next person could find it. */
function reloadWithEmptyForms() {
  for (const form of document.forms) form.reset();
  location.reload();
}

/** Shows the first screen with this name, and there the reason why the board doesn't take it. */
async function startAgain(user) {
  if (isShared()) return leave(user);
  await chat?.copy.wipe();
  session.remove(NAME);
  if (local.get(NAME) === user) local.remove(NAME);
  session.set(AGAIN, user);
  reloadWithEmptyForms();
}

/** Shows the first screen, and nothing of the person who was here, not even the name of a channel in the address. */
async function leave(user) {
  forget(user);
  closeNotifications();
  showBadges(0, false);
  history.replaceState(null, '', location.pathname);
  find('chat').hidden = true;
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
  chat.stop();
  find('left').hidden = false; // this is seen for as long as the page's server is away
  await Promise.all([chat.copy.wipe(), database.wipe()]);
  await unsubscribe(user).catch(console.warn); // if that fails, the subscription still ends with the login
  while (!(await fetch(location.pathname).catch(() => null))?.ok) await pause(1);
  reloadWithEmptyForms();
}

// A key that an input method uses chooses a character, and does nothing else here. Safari says so by the number 229 only.
addEventListener('keydown', (event) => {
  if (event.isComposing || event.keyCode === 229) event.stopImmediatePropagation();
}, true);

async function start() {
  expireSharedLogin();
  translate(document);
  showBoardName();
  offerLanguages();
  restartOnLinks((channel) => Boolean(chat?.board.exists(`#${channel}`)));
  ignoreDoubleClicks();
  refuseBlankFields();
  keepFocus();
  shareFileLinks();
  if (navigator.standalone && navigator.maxTouchPoints) { // the installed app on iOS
    import('../features/files/share-sheet.js').then((module) => module.openFilesInShareSheet(), console.warn);
  }
  startPasting();
  // By default, a manifest is requested without the password or cookie that a reverse proxy may ask for.
  setTimeout(() => document.head.append(element('link', { rel: 'manifest', href: 'manifest.json', crossOrigin: 'use-credentials' })), LATER);

  await nextTask(); // loading the modules has already blocked the page for a while
  const known = [session.get(NAME), local.get(NAME)].find((name) => name !== null && isKnown(name));
  if (!known) wipeCopy(); // the page may have been closed during a logout
  if (!isAnybodyKnown()) database.clear(); // unsent files stay for a user who only has to log in again
  offerProviderButton();
  const { user, isChecked, isReset } = await identify(known, session.get(AGAIN) ?? '', await arriveFromProvider());
  if (isChecked) applySharedChoice();
  if (isShared()) wipeCopy(); // the worker stores pictures while an earlier login's cache exists
  const previous = session.get(NAME) ?? session.get(AGAIN) ?? user;
  if (previous !== user) for (const key of session.keys()) session.remove(key);
  session.remove(AGAIN);
  session.set(NAME, user);
  local.set(NAME, user);
  announceUser();
  markKnown(user);
  if (isChecked) {
    dropLink();
    logOutOthers(user);
  }
  insist(endLogins);

  let checking = false;
  const check = async () => {
    if (checking) return;
    checking = true;
    try {
      await insist(() => write('login', { user }).catch(blockedAsOutage));
      dropLink();
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      startAgain(user); // the name has a password now, was removed, or is taken on a new board
    }
    checking = false;
  };
  askAs(user, check);

  watchProxyLogin();
  offerNotifications();
  startMenu();
  startKeyboard(find('text'));
  startOverlays();
  find('chat').hidden = false;
  chat = new Chat(user);
  findTeachersIn(chat.board);
  findHandlesIn(chat.board);
  keepPhotosCurrent(chat.board);
  const refresh = () => chat.loader.reloadLists();
  startProfile(chat.board, refresh);
  offerBots(chat.board);
  offerTrash(chat.board);
  offerSpaces(chat.board, refresh, (name) => {
    chat.go(name);
    chat.sidebar.drawer(false);
  });
  offerProviderMenu(chat.account);
  offerLeftPosts(chat.account);
  offerAdministration(chat.account, refresh);
  offerPush(user, chat.account);
  offerEmail(chat.account, isReset ? chat.account.reviewGrants() : null);
  offerSound();
  offerPrivacy(chat.board);
  startWelcome(chat.board);
  chat.loader.onIncomplete = () =>
    import('../features/inbox/indexing.js').then((module) => module.waitForIndex(chat.loader), console.warn);
  const stopWaiting = chat.board.onChange(() => {
    const { isLoaded, settings } = chat.board;
    if (!isLoaded || !(settings.prazo_privadas || settings.prazo_canais)) return;
    stopWaiting();
    import('../features/expiry/expiry.js').then((module) => module.followPeriods(chat), console.warn);
  });
  closeOutdatedNotifications(chat.board);
  if (isShared()) {
    disableFormHistory();
    logOutWhenIdle(chat.account, () => leave(user));
  } else keepLoginRenewed(chat.account);

  const button = find('leave');
  button.onclick = async () => {
    button.disabled = true;
    button.textContent = say('entering');
    await Promise.race([Promise.all([chat.outbox.flush(), chat.board.proven && savePositions(chat.board)]), pause(SENDING)]);
    button.disabled = false;
    chat.show();
    const count = chat.outbox.entries().length;
    const texts = { title: say('unsent'), help: say('unsentHelp', { count }), button: say('leaveUnsent') };
    if (count) question({ ...texts, send: () => leave(user), isDestructive: true });
    else leave(user);
  };
  const leaveWithOthers = () => isKnown(user) || leave(user);
  onChange(leaveWithOthers);
  addEventListener('pageshow', leaveWithOthers); // the browser may show a page again as it was before
  addEventListener('beforeunload', (event) => {
    const { outbox, composer } = chat;
    if (outbox.isVolatile || local.risks('unsent/') || composer.drafts.own.isVolatile) event.preventDefault();
    if (isForNewBuild(event) && !session.risks(composer.edits.prefix)) return;
    if (composer.edits.all().some(({ text, original }) => text && text !== original)) event.preventDefault();
  });
  if (!isChecked) await check(); // the board may be a new one
}

start();
