// What this browser keeps for this board: the person's name, what was read, drafts, and posts that wait.
//
// Boards below different paths of one host share the browser's storage, so every name in it begins with the path.
// If the storage is full or blocked, the page works all the same. It then forgets these things when it is closed.

const PLACE = new URL('.', location).pathname;
const PREFIX = `bulletin ${PLACE} `;
const OLD = 'bulletin/'; // what names began with before they had the path
const COOKIE = `bulletin-read${location.port}`; // cookies know paths, but no ports
const USER_COOKIE = `bulletin-user${location.port}`;
const COOKIE_MAX = 3300; // nginx allows 4096 bytes for all headers of a response

let over = false; // the person has left: this page writes nothing any more

let isHeld = () => false;

/** From now on, the keys that pass `test` never reach the browser's storage. */
export function holdInMemory(test) {
  isHeld = test;
}

export const joined = (...texts) => texts.filter(Boolean).join('\n');

class Store {
  #held = new Map(); // what the browser didn't take
  #storage = null;

  constructor(kind) {
    try {
      this.#storage = window[kind];
    } catch {
      return; // the person has blocked it
    }
    this.#takeOver();
  }

  get(key) {
    return this.#held.get(key) ?? this.#storage?.getItem(PREFIX + key) ?? null;
  }

  /** False if this lasts only as long as the page. */
  set(key, value) {
    if (over) return true;
    if (isHeld(key)) {
      this.#held.set(key, value);
      return false;
    }
    try {
      this.#storage.setItem(PREFIX + key, value);
    } catch {
      this.#held.set(key, value); // there is no storage, or it is full
      return false;
    }
    this.#held.delete(key);
    return true;
  }

  remove(key) {
    this.#held.delete(key);
    this.#storage?.removeItem(PREFIX + key);
  }

  /** All keys with this beginning. */
  keys(beginning = '') {
    const stored = Object.keys(this.#storage ?? {}).filter((key) => key.startsWith(PREFIX)).map((key) => key.slice(PREFIX.length));
    return [...new Set([...stored, ...this.#held.keys()])].filter((key) => key.startsWith(beginning));
  }

  /** Whether something with this beginning would be lost if the page were closed now. */
  risks(beginning) {
    return [...this.#held.keys()].some((key) => key.startsWith(beginning));
  }

  /**
   * All boards of a host once used the same names. The first board that is opened takes over what is there. It may not be the
   * board for which a post waited, so the post becomes a draft. Its conversation is opened, so that the person sees it.
   */
  #takeOver() {
    const waiting = [];
    for (const key of Object.keys(this.#storage ?? {}).filter((each) => each.startsWith(OLD))) {
      const value = this.#storage.getItem(key);
      const name = key.slice(OLD.length);
      this.#storage.removeItem(key);
      if (name.startsWith('waiting/')) waiting.push({ person: name.split('/')[1], ...JSON.parse(value) });
      else if (this.get(name) === null) this.set(name, value);
    }
    for (const { person, to, text } of waiting.sort((a, b) => b.time - a.time)) {
      const draft = `draft/${person}/${to}`;
      this.set(draft, joined(text, this.get(draft)));
      this.set(`last/${decodeURIComponent(person)}`, to);
    }
  }
}

/** For all tabs. */
export const local = new Store('localStorage');
/** For this tab. */
export const session = new Store('sessionStorage');

/** Calls heard(key) when another tab has changed something. */
export function onChange(heard) {
  addEventListener('storage', ({ key }) => {
    if (key?.startsWith(PREFIX)) heard(key.slice(PREFIX.length));
  });
}

/** What connects the tabs of this board. */
export function tabs(name) {
  try {
    return new BroadcastChannel(PREFIX + name);
  } catch {
    return { postMessage() {} }; // blocked together with the storage: each tab is alone
  }
}

/** Where the secret is with which a person changes new posts without a password. */
export const secretOf = (user) => `secret/${user}`;

/** Removes what all tabs share of a person, and marks their login for revocation. */
export function erase(user) {
  const person = encodeURIComponent(user);
  const keys = [`last/${user}`, ...['draft', 'waiting', 'outbox', 'unsent'].flatMap((kind) => local.keys(`${kind}/${person}/`)), `read/${user}`, `board-of-read/${user}`, secretOf(user)];
  keys.push(`saved-read/${user}`, `lowered-read/${user}`, `threads-read/${user}`, `active/${user}`, `positions/${user}`);
  keys.push(...local.keys(`anonymous-outbox/${person}/`), ...local.keys(`audience/${person}/`));
  keys.push(...local.keys(`tab/${person}/`), `notifications-offered/${user}`, `large-board/${user}`,
    `threaded/${user}`, `marked/${user}`, `expiry-notice/${user}`);
  keys.push(...local.keys(`folded/${person}/`)); // left by version 1.1
  if (local.get('name') === user) keys.push('name');
  for (const key of keys) local.remove(key);
  announceUser();
  document.cookie = `${COOKIE}=; Max-Age=0`;
  local.set(`leaving/${user}`, ''); // the first screen ends what proves the name: the board may be away now
}

/** Removes all that this browser keeps of a person. The page must be loaded again after this. */
export function forget(user) {
  erase(user);
  for (const key of session.keys()) session.remove(key);
  over = true;
}

/** Whether cookies are allowed here. `navigator.cookieEnabled` is true in Chromium even if they are not. */
export function keepsCookies() {
  const mark = `${COOKIE}-test=1`;
  document.cookie = mark;
  const kept = document.cookie.includes(mark);
  document.cookie = `${mark}; Max-Age=0`;
  return kept;
}

/**
 * Tells the web role whose files to serve, and returns that name, or null if cookies are blocked.
 * The script in `file_links.py` sets the same cookie.
 */
export function announceUser() {
  const user = local.get('name') ?? '';
  const cookie = `${USER_COOKIE}=${encodeURIComponent(user)}`;
  const isSet = () => document.cookie.split('; ').includes(cookie);
  if (!isSet()) document.cookie = `${cookie}; Path=${PLACE}; SameSite=Strict`;
  return isSet() ? user : null;
}

// Safari deletes the storage after seven days without a visit, but not a cookie that the server has set.

const REMEMBERED_AT = 'remembered-at';
const RENEWAL_MS = 86_400_000;

let remembered = '';

const cookieOf = (user, read) => `${COOKIE}=${new URLSearchParams([['user', user], ...Object.entries(read)])}`;

/** Has the server keep the person's name, and what was read, in a cookie. */
export async function remember(user, read) {
  const cookie = cookieOf(user, read);
  if (over || isHeld(COOKIE) || cookie === remembered || cookie.length > COOKIE_MAX) return;
  const answer = await fetch('remember', { method: 'POST', body: cookie, keepalive: true }).catch(() => null);
  if (answer?.ok) remembered = cookie; // else it is tried again soon
}

const keptCookie = () => document.cookie.split('; ').find((cookie) => cookie.startsWith(`${COOKIE}=`));

/**
 * For a user with a password, whose read positions the board keeps. Without the name, their login would be lost.
 * The cookie is renewed daily, or it would expire before a login that is renewed too.
 */
export async function rememberName(user) {
  const isRecent = Math.abs(Date.now() - Number(local.get(REMEMBERED_AT))) < RENEWAL_MS;
  if (isRecent && keptCookie() === cookieOf(user, {})) return;
  remembered = '';
  await remember(user, {});
  if (remembered) local.set(REMEMBERED_AT, `${Date.now()}`);
}

function restore() {
  const kept = keptCookie();
  if (!kept) return;
  const [[, user], ...read] = new URLSearchParams(kept.slice(COOKIE.length + 1));
  local.set('name', user);
  local.set(`read/${user}`, JSON.stringify(Object.fromEntries(read.map(([name, seq]) => [name, Number(seq)]))));
}

if (local.get('visited') === null && local.get('name') === null) restore();
local.set('visited', 'yes'); // this stays after the person has left: then there is nothing to restore
announceUser(); // the cookie of an earlier user outlives cleared storage
